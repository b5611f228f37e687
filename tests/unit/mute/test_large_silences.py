"""Silences whose expressions a thread reads: no alert is notified because its silence was still being read."""

import asyncio
import itertools
import logging
from collections.abc import Callable
from functools import partial
from random import Random
from typing import Final

import pytest

from amfast._ext.codec.pb import encode_silence
from amfast.model.silence import MatcherSpec, Silence
from amfast.mute.large_silences import SMALL_BYTES_MAX
from amfast.mute.silences import Silences
from tests.support.nodes import Nodes
from tests.support.states import marshalled, silencing
from tests.support.virtual import VirtualClock, run_virtual

HOUR_NS: Final = 3600 * 10**9
READING_S: Final = 5
OTHERS: Final = "|".join(f"other-{number}" for number in range(SMALL_BYTES_MAX // 8))
CONFIG: Final = """
route: {receiver: page, group_by: [pod], group_wait: 2s, group_interval: 60s}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""


def record(silence_id: str, now_ns: int, *matchers: MatcherSpec, ends_s: float = 3600) -> bytes:
    """A silence as peers and files say it."""
    ends_ns = now_ns + int(ends_s * 1e9)
    silence = Silence(silence_id, (matchers,), now_ns, ends_ns, now_ns, "me", "why", {})
    return encode_silence(silence, ends_ns + HOUR_NS)


def large(value: str) -> MatcherSpec:
    return MatcherSpec(1, "pod", f"{value}|{OTHERS}")


async def read_slowly[T](work: Callable[[], T], /) -> T:
    await asyncio.sleep(READING_S)
    return work()


def have_read_slowly(silences: Silences) -> None:
    """Have threads take long, on virtual time."""
    silences.large.on_unread = lambda: asyncio.ensure_future(silences.large.read_all(read_slowly))


@pytest.mark.parametrize("way", ["gossip", "file"])
def test_a_flush_waits_for_all_silences_that_are_still_being_read(way: str) -> None:
    with Nodes(CONFIG) as nodes:
        (node,) = nodes.nodes
        silences = node.app.silences
        have_read_slowly(silences)
        nodes.post({"pod": "a"}, {"pod": "b"}, {"pod": "c"})
        nodes.pass_s(1)
        data = b"".join(record(f"id-{pod}", node.now_ns(), large(pod)) for pod in "ab")
        nodes.loop.at(nodes.loop.now_us, silences.merge if way == "gossip" else silences.load, data)
        nodes.pass_s(2 * READING_S - 1)
        assert nodes.notified == [], "the flush was due while the first was read"
        nodes.pass_s(120)
        assert [one.group for one in nodes.notified] == ['{}:{pod="c"}']


def test_a_silence_that_comes_while_a_flush_looks_for_others_is_waited_for() -> None:
    with Nodes(CONFIG) as nodes:
        (node,) = nodes.nodes
        silences = node.app.silences
        have_read_slowly(silences)
        nodes.post({"pod": "a"})
        for number in range(3):  # each comes while the one before is read
            data = record(f"id-{number}", node.now_ns(), large("a" if number == 2 else "x"))
            nodes.loop.at(nodes.loop.now_us, silences.merge, data)
            nodes.pass_s(READING_S - 1)
        nodes.pass_s(60)
        assert nodes.notified == []


def test_matchers_that_were_replaced_while_the_ones_before_were_read_mute_nothing_more() -> None:
    async def main(clock: VirtualClock) -> None:
        silences = Silences(clock=clock, retention_ns=HOUR_NS, new_id=str, log=logging.getLogger())
        have_read_slowly(silences)
        for matcher in (large("a"), MatcherSpec(0, "pod", "b"), MatcherSpec(0, "pod", "c")):
            silences.merge(record("id", clock.now_ns(), matcher))
            await clock.sleep(1)
        for _ in range(2):
            assert [pod for pod in "abc" if silencing(silences, {"pod": pod})] == ["c"]
            await clock.sleep(2 * READING_S)

    run_virtual(main)


@pytest.mark.parametrize("seed", range(8))
def test_large_silences_hold_as_if_they_had_been_read_at_once(seed: int) -> None:
    rng = Random(seed)

    async def main(clock: VirtualClock) -> None:
        ids = itertools.count()
        make = partial(
            Silences,
            clock=clock,
            retention_ns=HOUR_NS,
            new_id=lambda: f"new-{next(ids)}",
            log=logging.getLogger(),
        )
        plain, tested = make(), make()
        have_read_slowly(tested)
        for _ in range(30):
            silence_id, pod, way = f"id-{rng.randrange(5)}", rng.choice("abc"), rng.random()
            wrong = MatcherSpec(1, "pod", f"({OTHERS}")
            matcher = rng.choice([large(pod), large(pod), wrong, MatcherSpec(0, "pod", pod)])
            data = record(silence_id, clock.now_ns(), matcher, ends_s=rng.choice([1, 100]))
            for one in (plain, tested):
                if way < 0.1:
                    one.expire(silence_id)
                elif way < 0.2:
                    one.collect_garbage()
                else:
                    one.merge(data)
            await clock.sleep(rng.choice([0, 1, READING_S, 100, 4000]))
            known = {pod: silencing(plain, {"pod": pod}) for pod in "abc"}
            if tested.large.are_read:
                assert {pod: silencing(tested, {"pod": pod}) for pod in "abc"} == known
            for pod in "abc":
                assert set(silencing(tested, {"pod": pod})) <= set(known[pod])
        await tested.large.wait_read()
        assert [silencing(tested, {"pod": pod}) for pod in "abc"] == [
            silencing(plain, {"pod": pod}) for pod in "abc"
        ]
        assert marshalled(tested) == marshalled(plain)

    run_virtual(main)
