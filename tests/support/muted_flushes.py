"""Silences, and a pipeline that keeps the alerts of a flush to try them on."""

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from tests.support.alert_side import Nobody
from tests.support.virtual import VirtualClock

EQUAL, REGEXP, NOT_EQUAL, NOT_REGEXP = range(4)


class Flushed(Nobody):
    """A pipeline that keeps the alerts it was given last."""

    has_receivers = True
    alerts: Alerts

    async def __call__(self, flush: Flush) -> None:
        self.alerts = flush.alerts
        await super().__call__(flush)


def silence(clock: VirtualClock, *specs: tuple[int, str, str]) -> Silence:
    now_ns = clock.now_ns()
    return Silence(
        "", (tuple(MatcherSpec(*spec) for spec in specs),), now_ns, now_ns + 1000 * NS, 0, "", "", {}
    )
