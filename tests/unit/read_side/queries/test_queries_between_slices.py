"""Long answers are made in slices. Whatever comes and goes between two of them, each answer is whole."""

import json
import random
from collections.abc import Awaitable, Callable

import pytest

from amfast.matching.matcher import Matcher, MatchType
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS, format_nano
from amfast.web.ports import AlertFilter, LabelsAsked, SummaryPage
from tests.support.alert_side import FAR_NS, AlertSide, Nobody
from tests.support.alerts import at
from tests.support.seed import SEED
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route: {receiver: d, group_by: [g], routes: [{receiver: e, matchers: [b=1], continue: true}]}
receivers: [{name: d}, {name: e}]
inhibit_rules: [{source_matchers: [b=2], target_matchers: [b=3], equal: [c]}]
"""
ALERTS_MAX = 12_000


class Life:
    """A node that much happens to while it answers."""

    def __init__(self, clock: VirtualClock, seed: int) -> None:
        self._rng = random.Random(seed)
        self._clock = clock
        self._slept = clock.sleep
        self._count = 0
        self.interruptions = 0
        self.side = AlertSide(clock, CONFIG, {"d": Nobody(), "e": Nobody()})
        self.come(self._rng.choice((4000, 6000)))

    def come(self, count: int) -> None:
        rng, now_s = self._rng, self._clock.elapsed_s
        starts = format_nano(at(0))
        ends = [format_nano(at(now_s + in_s)) for in_s in (5, 60, 3600)]
        for start in range(0, min(count, ALERTS_MAX - self._count), 5000):
            # The body is written directly, because to make each alert as a value first takes longer than all answers.
            alerts = [
                {
                    "startsAt": starts,
                    "endsAt": rng.choice(ends),
                    "labels": {
                        "a": str(self._count + number),
                        "b": str(rng.randrange(5)),
                        "c": str(rng.randrange(200)),
                        "g": str(rng.randrange(rng.choice((1, 30, 900)))),
                    },
                }
                for number in range(start, min(start + 5000, count))
            ]
            self.side.store.post(json.dumps(alerts).encode(), FAR_NS)
        self._count += count

    def silence(self) -> None:
        rng, now_ns = self._rng, self._clock.now_ns()
        specs = (MatcherSpec(1, rng.choice("abcg"), rng.choice(("1", "1.*", "2|3", "[0-9]+"))),)
        ends_ns = now_ns + rng.choice((1, 1000)) * NS
        self.side.silences.set(Silence("", (specs,), now_ns, ends_ns, 0, "", "", {}))

    async def collect(self) -> None:
        """Forget what is over, or all that will be soon, and give the room back."""
        table, now_ns = self.side.store.table, self._clock.now_ns() + self._rng.choice((0, 100, 10_000)) * NS
        start = -1
        while start:
            start, _ = table.collect(now_ns, max(start, 0), 20_000)
        start = -1
        while start:
            start = table.sweep(max(start, 0), 20_000)
        for _ in table.fit():
            pass

    async def between_slices(self, seconds: float) -> None:
        """Take the place of a sleep between two slices."""
        await self._slept(seconds)
        if seconds == 0 and self._rng.random() < 0.3:
            self.interruptions += 1
            self._clock.sleep = self._slept  # type: ignore[method-assign]
            await self._rng.choice(
                [
                    *[lambda: self._do(self.come, self._rng.choice((10, 1000, 5000)))] * 3,
                    *[lambda: self._do(self.silence)] * 2,
                    *[self.collect] * 4,
                    *[lambda: self._slept(self._rng.choice((1, 31, 301)))] * 2,
                ]
            )()
            self._clock.sleep = self.between_slices  # type: ignore[method-assign]

    async def _do(self, what: Callable[..., None], *args: int) -> None:
        what(*args)

    def wanted(self) -> AlertFilter:
        rng = self._rng
        matchers = [Matcher(MatchType.REGEXP, "a", ".*1.*")] if rng.random() < 0.5 else []
        active, silenced, inhibited = (rng.random() < 0.8 for _ in range(3))
        words = ("1",) if rng.random() < 0.3 else ()
        return AlertFilter(matchers, active=active, silenced=silenced, inhibited=inhibited, words=words)


async def listed(life: Life, what: str) -> bytes:
    portions = []
    for portion in getattr(life.side.queries, what)(life.wanted()):
        portions.append(portion)
        await life.between_slices(0)
    return b"".join(portions)


async def counted(life: Life) -> bytes:
    await life.side.queries.count()
    return json.dumps([family.name for family in life.side.queries.metrics()]).encode()


ASKING: dict[str, Callable[[Life], Awaitable[bytes]]] = {
    "alerts": lambda life: listed(life, "alerts"),
    "groups": lambda life: listed(life, "groups"),
    "summary": lambda life: life.side.queries.summary(life.wanted(), SummaryPage(50)),
    "worst alerts": lambda life: life.side.queries.summary(
        life.wanted(), SummaryPage(5, None, 5), "the same"
    ),
    "labels": lambda life: life.side.queries.labels(life.wanted(), LabelsAsked("1", "", 20)),
    "silences": lambda life: life.side.queries.silenced(life.wanted()),
    "metrics": counted,
}


@pytest.mark.parametrize("what", ASKING)
def test_each_answer_is_whole_whatever_happens_meanwhile(what: str) -> None:
    async def main(clock: VirtualClock) -> None:
        life = Life(clock, SEED)
        await life.side.dispatcher.run()
        clock.sleep = life.between_slices  # type: ignore[method-assign]
        for _ in range(2):
            assert json.loads(await ASKING[what](life)) is not None
        assert life.interruptions > 0
        clock.sleep = life._slept  # type: ignore[method-assign]
        await life.side.dispatcher.stop()

    run_virtual(main)
