"""The tags of lists: whoever has the list with the same tag has the same list."""

import random

import pytest

from amfast.matching.matcher import Matcher, MatchType
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.web.ports import AlertFilter
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.random_matchers import VALUES, any_labels
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route: {receiver: d, group_by: [a], routes: [{matchers: [b="1"], receiver: e, continue: true}]}
receivers: [{name: d}, {name: e}]
inhibit_rules: [{source_matchers: [c="1"], target_matchers: [c="2"], equal: [d]}]
"""
WANTED = [
    AlertFilter(),
    AlertFilter(matchers=(Matcher(MatchType.EQUAL, "a", "1"),)),
    AlertFilter(silenced=False, muted=False),
    AlertFilter(words=("x.y",), takes_receivers=lambda names: "e" in names),
]


class History:
    """What may happen to alerts, by chance."""

    def __init__(self, clock: VirtualClock, rng: random.Random) -> None:
        self.clock = clock
        self.rng = rng
        self.side = AlertSide(clock, CONFIG)

    async def go_on(self) -> None:
        rng, side = self.rng, self.side
        happens = rng.choice((self.post, self.post, self.post, self.silence, self.mute, self.wait, self.wait))
        await happens()
        if rng.random() < 0.1:
            await side.store.collect_garbage()

    async def post(self) -> None:
        now_s = self.clock.elapsed_s
        post(
            self.side.store,
            *(
                alert(
                    starts=self.rng.choice((0, now_s)),
                    ends=now_s + self.rng.choice((-1, 0, 10, 10, 60)),
                    annotations=self.rng.choice(({}, {"n": self.rng.choice(VALUES)})),
                    **any_labels(self.rng) or {"a": "1"},
                )
                for _ in range(self.rng.randint(1, 3))
            ),
        )

    async def silence(self) -> None:
        known = [one.id for one in self.side.silences.list()]
        if known and self.rng.random() < 0.5:
            self.side.silences.expire(self.rng.choice(known))
            return
        begins_ns = self.clock.now_ns() + self.rng.choice((0, 5)) * NS
        specs = ((MatcherSpec(0, self.rng.choice("abcd"), self.rng.choice(VALUES)),),)
        self.side.silences.set(Silence("", specs, begins_ns, begins_ns + 20 * NS, 0, "me", "", {}))

    async def mute(self) -> None:
        groups = list(self.side.dispatcher.groups())
        if groups:
            self.rng.choice(groups).rows.muted_by = self.rng.choice(((), ("night",)))

    async def wait(self) -> None:
        await self.clock.sleep(self.rng.choice((0.001, 1, 7, 30)))


@pytest.mark.parametrize("seed", range(2))
def test_lists_with_the_same_tag_are_the_same(seed: int) -> None:
    async def scenario(clock: VirtualClock) -> None:
        history = History(clock, random.Random(seed))
        await history.side.dispatcher.run()
        views = history.side.queries
        known: dict[tuple[int, bool, str], bytes] = {}
        kept = 0
        for _ in range(150):
            await history.go_on()
            for number, wanted in enumerate(WANTED):
                for in_groups in (False, True):
                    tag = await views.tag(wanted, in_groups=in_groups)
                    body = b"".join(views.groups(wanted) if in_groups else views.alerts(wanted))
                    kept += (number, in_groups, tag) in known
                    assert known.setdefault((number, in_groups, tag), body) == body
        assert kept > 100

    run_virtual(scenario)


def test_a_list_that_others_are_sent_again_for_keeps_its_tag() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        post(side.store, alert(a="1", ends=300), alert(a="2", ends=300))
        wanted = AlertFilter(matchers=(Matcher(MatchType.EQUAL, "a", "1"),))
        tag = await side.queries.tag(wanted, in_groups=False)
        await clock.sleep(10)
        post(side.store, alert(a="2", ends=310))
        assert await side.queries.tag(wanted, in_groups=False) == tag
        post(side.store, alert(a="1", ends=310))
        assert await side.queries.tag(wanted, in_groups=False) != tag

    run_virtual(scenario)


def test_a_silence_that_came_and_went_while_a_list_was_written_changes_its_tag() -> None:
    """The list may show the silence in one part and not in another."""

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        post(side.store, *(alert(a=str(number), ends=300) for number in range(5000)))
        tag = await side.queries.tag(AlertFilter(), in_groups=False)
        portions = side.queries.alerts(AlertFilter())
        next(portions)
        now_ns = clock.now_ns()
        specs = ((MatcherSpec(1, "a", ".+"),),)
        silence = side.silences.set(Silence("", specs, now_ns, now_ns + NS, 0, "me", "", {}))
        written = b"".join(portions)
        side.silences.expire(silence)
        assert b"suppressed" in written
        assert b"suppressed" not in b"".join(side.queries.alerts(AlertFilter()))
        assert await side.queries.tag(AlertFilter(), in_groups=False) != tag

    run_virtual(scenario)
