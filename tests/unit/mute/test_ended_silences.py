"""A silence that has ended is kept for days. It must soon cost nothing, and mute again if it turns out to hold."""

import gc
import tracemalloc
import weakref
from copy import replace

import pytest

from amfast.matching.matcher import simple_matcher
from amfast.matching.regex import PATTERNS_REMEMBERED, Pattern
from amfast.model.silence import MatcherSpec
from amfast.model.timestamp import NS
from amfast.mute.silences import CHECKED_MAX, ENDED_SILENCE_NS
from amfast.mute.stored_silences import record_of
from tests.support.nodes import Nodes
from tests.support.silences import HOUR_NS, JOB_A, build, wish
from tests.support.states import silencing
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route: {receiver: page, group_by: [job], group_wait: 10s}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""


def test_new_alerts_are_not_checked_against_ended_silences_which_stay_listed() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock, retention_ns=2 * HOUR_NS)
        ended = silences.set(wish(clock, ends_s=60))
        active = silences.set(wish(clock, ends_s=9000))
        pending = silences.set(wish(clock, starts_s=8000, ends_s=9000))
        await clock.sleep(120)
        silences.collect_garbage()
        assert ended in silences.matching({"job": "a"}), "an escalation has yet to learn when it ended"
        await clock.sleep(ENDED_SILENCE_NS / NS)
        silences.collect_garbage()
        assert silences.matching({"job": "a"}) == (active, pending)
        assert [one.id for one in silences.list()] == [ended, active, pending]

    run_virtual(main)


def test_a_node_frees_the_expressions_of_ended_silences() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post({"job": "ended-1"}, ends_in_s=9000)
        nodes.silence('job=~"lasting-.*"', for_s=9000)
        nodes.pass_s(60)
        nodes.silence('job=~"ended-.*"', for_s=600)
        pattern = weakref.ref(Pattern("ended-.*"))
        nodes.pass_s(1800 + ENDED_SILENCE_NS / NS)
        simple_matcher.cache_clear()
        for number in range(PATTERNS_REMEMBERED):
            Pattern(f"newer-{number}.*")
        assert pattern() is None


@pytest.mark.parametrize("count", [1, 2 * CHECKED_MAX])
def test_ended_silences_mute_again_when_a_peer_had_extended_them(count: int) -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock, retention_ns=2 * HOUR_NS)
        matchers = ((MatcherSpec(1, "job", "a.*"),),)
        ids = tuple(silences.set(wish(clock, matcher_sets=matchers)) for _ in range(count))
        ends_at_ns = clock.now_ns() + 2 * HOUR_NS
        extended = [
            replace(one, ends_at_ns=ends_at_ns, updated_at_ns=one.updated_at_ns + NS)
            for one in silences.list()
        ]
        await clock.sleep(120 + ENDED_SILENCE_NS / NS)
        silences.collect_garbage()
        assert silences.matching({"job": "a"}) == ()
        silences.merge(b"".join(record_of(one, ends_at_ns + HOUR_NS).data for one in extended))
        assert silencing(silences, {"job": "a"}) == ids

    run_virtual(main)


def test_a_silence_that_seemed_ended_while_the_clock_was_ahead_mutes_when_it_is_right_again() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.silence('job="a"', for_s=7200)
        wall = nodes.nodes[0].wall
        wall.wrong_ns += 3 * HOUR_NS
        nodes.pass_s(1800)
        wall.wrong_ns -= 3 * HOUR_NS
        nodes.pass_s(5)
        nodes.post({"job": "a"}, ends_in_s=3600)
        nodes.pass_s(60)
        assert not nodes.notified


def _held_bytes(before: tracemalloc.Snapshot) -> int:
    gc.collect()  # This also empties the lists of free objects.
    return sum(line.size_diff for line in tracemalloc.take_snapshot().compare_to(before, "filename"))


def test_a_silence_holds_little_beside_its_record_and_less_once_it_has_ended() -> None:
    async def main(clock: VirtualClock) -> None:
        count = 500
        silences = build(clock, retention_ns=9 * HOUR_NS)
        before = tracemalloc.take_snapshot()
        for number in range(count):
            silences.set(wish(clock, matcher_sets=((MatcherSpec(0, "instance", f"host-{number}"),),)))
        assert _held_bytes(before) < 1000 * count
        for number in range(count):
            assert silencing(silences, {"instance": f"host-{number}"})
        assert len(list(silences.list())) == count
        await clock.sleep(120 + ENDED_SILENCE_NS / NS)
        silences.collect_garbage()
        silences.collect_garbage()
        assert _held_bytes(before) < 650 * count

    tracemalloc.start()
    try:
        run_virtual(main)
    finally:
        tracemalloc.stop()


def test_an_expression_in_use_holds_little_and_nothing_of_that_after_its_silence_has_ended() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        matchers = (*JOB_A, MatcherSpec(1, "cluster", "eu-.*|other-1234"))
        ended = silences.set(wish(clock, matcher_sets=(matchers,)))
        for number in range(20):
            assert silences.matching({"job": "a", "cluster": "other-1234", "n": str(number)}) == (ended,)
        program = Pattern("eu-.*|other-1234")._program
        assert program is not None
        silences.collect_garbage()
        assert 0 < program.kept_bytes < 2000
        await clock.sleep(120)
        silences.collect_garbage()
        assert program.kept_bytes == 0
        assert silences.matching({"job": "a", "cluster": "eu-1"}) == (ended,)

    run_virtual(main)
