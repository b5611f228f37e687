"""Members that continue a recurring silence, together or apart."""

import logging

from amfast.model.silence import REPEAT, UNTIL, MatcherSpec, Silence
from amfast.model.timestamp import NS, Time, format_ms
from amfast.mute.silences import Silences
from amfast.oncall.recurring_silences import RecurringSilences
from amfast.runtime.slices import exhaust
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock

DAY_S = 86_400


class Member:
    """The silences of one node, which others get only by :func:`meet`."""

    def __init__(self, clock: VirtualClock) -> None:
        log, ids = logging.getLogger("test"), iter(range(id(self), 1 << 63))
        self.clock = clock
        self.silences = Silences(
            clock=clock, retention_ns=5 * DAY_S * NS, new_id=lambda: str(next(ids)), log=log
        )
        self.recurring_silences = RecurringSilences(self.silences, clock, log)

    def plan(self, days: int = 30) -> None:
        """Silence for an hour each day, from an hour after now."""
        starts_ns = self.clock.now_ns() // (3600 * NS) * 3600 * NS + 3600 * NS
        start, end = (format_ms(Time(starts_ns + hours * 3600 * NS))[11:16] for hours in (0, 1))
        notes = {
            REPEAT: f"daily {start}-{end} UTC",
            UNTIL: format_ms(Time(starts_ns + days * DAY_S * NS))[:10],
        }
        matchers = ((MatcherSpec(0, "job", "backup"),),)
        self.silences.set(Silence("", matchers, starts_ns, starts_ns + 3600 * NS, 0, "ada", "backups", notes))

    def having(self, state: str) -> list[Silence]:
        return [one for one in self.silences.list() if one.state(self.clock.now_ns()) == state]


def meet(*members: Member) -> None:
    for _ in range(2):
        for member in members:
            for other in members:
                member.silences.merge(marshalled(other.silences))
            exhaust(member.recurring_silences.check())


async def run_apart(clock: VirtualClock, hours: float, *members: Member) -> None:
    for _ in range(int(hours * 2)):
        await clock.sleep(1800)
        for member in members:
            exhaust(member.recurring_silences.check())
