"""Silences, and a pipeline that keeps the alerts of a flush to try them on."""

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from tests.support.virtual import VirtualClock

EQUAL, REGEXP, NOT_EQUAL, NOT_REGEXP = range(4)


class Flushed:
    """A pipeline that keeps the alerts it was given last."""

    has_receivers = True
    has_short_way = False
    min_age_ns = 0
    alerts: Alerts

    async def __call__(self, _flush: Flush, alerts: Alerts) -> frozenset[int]:
        self.alerts = alerts
        return frozenset()


def silence(clock: VirtualClock, *specs: tuple[int, str, str]) -> Silence:
    now_ns = clock.now_ns()
    return Silence(
        "", (tuple(MatcherSpec(*spec) for spec in specs),), now_ns, now_ns + 1000 * NS, 0, "", "", {}
    )
