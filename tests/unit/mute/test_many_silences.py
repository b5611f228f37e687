"""Many silences that come or go at once: the event loop goes on meanwhile, and nobody is notified of what they mute."""

import asyncio
import itertools
import logging
from copy import replace
from random import Random
from typing import Final

import pytest

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import (
    EntryFields,
    decode_entries,
    decode_silences,
    encode_entry,
    encode_full_state,
    encode_silence,
    record_batches,
)
from amfast.events import Recording, Silenced
from amfast.model.labels import Labels
from amfast.model.mutes_found import NO_MUTES
from amfast.model.silence import MatcherSpec, Silence
from amfast.mute import silences as module
from amfast.mute.silences import Silences
from amfast.runtime.slices import STEP_ITEMS
from amfast.runtime.work_queue import WorkQueue
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert
from tests.support.flushes import silencer
from tests.support.nodes import Nodes
from tests.support.states import marshalled, silencing
from tests.support.virtual import VirtualClock, run_virtual

HOUR_NS: Final = 3600 * 10**9
PODS: Final = [f"pod{number}xy" for number in (*range(12), 99)]
CONFIG: Final = """
route: {receiver: page, group_by: [pod], group_wait: 2s, group_interval: 60s}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""


def record(silence_id: str, pod: str, now_ns: int, ends_s: float = 3600, kept_ns: int = HOUR_NS) -> bytes:
    ends_ns = now_ns + int(ends_s * 1e9)
    matchers = ((MatcherSpec(1, "pod", f"{pod}.*"),),)
    return encode_silence(
        Silence(silence_id, matchers, now_ns, ends_ns, now_ns, "me", "", {}), ends_ns + kept_ns
    )


def many(count: int, now_ns: int, **more: float) -> bytes:
    return b"".join(record(f"id-{number}", f"pod{number}x", now_ns, **more) for number in range(count))  # type: ignore[arg-type]


class LateQueue(WorkQueue):
    """Begins its work two seconds late, as on a busy event loop."""

    async def _run_all(self) -> None:
        await self._clock.sleep(2)
        await super()._run_all()


def build(clock: VirtualClock, queue: WorkQueue | None = None) -> Silences:
    ids = (f"new-{number}" for number in itertools.count())
    return Silences(
        clock=clock, retention_ns=HOUR_NS, new_id=lambda: next(ids), log=logging.getLogger(), queue=queue
    )


def filed(silences: Silences, gauge: str = "matcher_index_size") -> int:
    """How many are found by their matchers, or what another gauge counts."""
    (family,) = [one for one in silences.metrics() if one.name == f"alertmanager_silences_{gauge}"]
    ((_, count),) = family.samples
    return int(count)  # type: ignore[call-overload]


async def sizes_of_slices(silences: Silences, gauge: str = "matcher_index_size") -> list[int]:
    """By how many the silences that a gauge counts change each time the event loop goes around."""
    before, changes = filed(silences, gauge), []
    while not silences.are_indexed:
        await asyncio.sleep(0)
        now = filed(silences, gauge)
        changes.append(abs(now - before))
        before = now
    return changes


def test_many_silences_are_known_at_once_and_found_a_slice_at_a_time() -> None:
    async def main(clock: VirtualClock) -> None:
        queue = WorkQueue(clock)
        silences = build(clock, queue)
        data = many(10 * STEP_ITEMS, clock.now_ns())
        assert silences.merge(data) == 10 * STEP_ITEMS
        assert marshalled(silences) == data
        changes = await sizes_of_slices(silences)
        assert (sum(changes), max(changes)) == (10 * STEP_ITEMS, STEP_ITEMS)
        assert silencing(silences, {"pod": "pod999xy"}) == ("id-999",)

    run_virtual(main)


def test_many_silences_are_forgotten_a_slice_at_a_time_but_not_what_a_peer_has_changed_meanwhile() -> None:
    async def main(clock: VirtualClock) -> None:
        queue = WorkQueue(clock)
        silences = build(clock, queue)
        silences.merge(many(10 * STEP_ITEMS, clock.now_ns()))
        await silences.wait_indexed()
        await clock.sleep(7201)
        assert silences.collect_garbage() == 0, "the clock may be wrong"
        await clock.sleep(3601)
        assert silences.collect_garbage() == 10 * STEP_ITEMS
        silences.merge(record("id-999", "pod999x", clock.now_ns()))
        changes = await sizes_of_slices(silences, "state_size")
        assert (sum(changes), max(changes)) == (10 * STEP_ITEMS - 1, STEP_ITEMS)
        assert [one.id for one in silences.list()] == ["id-999"]

    run_virtual(main)


ALIKE: Final = 300
"""Silences that say something else of the same label, but do not say what it is."""


def alike(number: int, now_ns: int) -> Silence:
    matchers = (MatcherSpec(0, "pod", "a"), MatcherSpec(3, "zone", f"z{number}.*"))
    return Silence("", (matchers,), now_ns, now_ns + HOUR_NS, 0, "me", "", {})


def test_the_history_hears_of_an_alert_once_however_many_silences_mute_it() -> None:
    async def main(clock: VirtualClock) -> None:
        silences, recording = build(clock), Recording()
        heard: list[Silenced] = []
        recording.to_history = heard.append  # type: ignore[assignment]
        for number in range(ALIKE):
            silences.set(alike(number, clock.now_ns()))
        labels: list[Labels] = [{"pod": "a", "number": str(number)} for number in range(3)]
        alerts = PlainAlerts(tuple(alert(**some) for some in labels), clock.now_ns())
        mutes = await silencer(silences, clock, recording).muted(
            alerts, clock.now_ns(), NO_MUTES, is_recorded=True
        )
        assert mutes.positions == [0, 1, 2]
        assert [hashed for event in heard for hashed in event.hashes] == [
            alert_hash(alert(**some).labels) for some in labels
        ]
        assert len(list(heard[0].silences)) == ALIKE
        assert len(heard) == 1, "or each would take kilobytes"
        found = [silencing(silences, some) for some in labels]
        assert found[0] is found[1] is found[2]

    run_virtual(main)


def test_a_flush_waits_until_all_silences_that_came_are_found() -> None:
    with Nodes(CONFIG) as nodes:
        (node,) = nodes.nodes
        app, busy_s = node.app, 30
        go_on = asyncio.Event()
        nodes.loop.at(nodes.loop.now_us, app._queue.add, go_on.wait)  # the queue has much else to do
        nodes.post({"pod": "pod500x"}, {"pod": "other"})
        nodes.loop.at(nodes.loop.now_us, app.silences.merge, many(2 * STEP_ITEMS + 400, node.now_ns()))
        nodes.pass_s(busy_s)
        assert nodes.notified == []
        nodes.loop.at(nodes.loop.now_us, go_on.set)
        nodes.pass_s(60)
        assert [one.group for one in nodes.notified] == ['{}:{pod="other"}']


def test_a_node_that_is_stopped_keeps_all_that_has_come() -> None:
    with Nodes(CONFIG) as nodes:
        (node,) = nodes.nodes
        assert node.app.peer is not None
        far_ns = node.now_ns() + HOUR_NS
        entries = [
            EntryFields(b"{}:{%d}" % number, "page", "webhook", 0, 1, (1,), (), b"", b"", far_ns)
            for number in range(5000)
        ]
        state = b"".join([encode_entry(entry, far_ns) for entry in entries])
        channels = node.app.peer._node.channels
        nodes.loop.at(nodes.loop.now_us, channels.receive_full_state, encode_full_state([("nfl", state)]))
        nodes.restart(0)
        assert len(decode_entries(marshalled(node.app.nflog))) == 5000


def drawn(rng: Random, now_ns: int) -> bytes:
    """A silence from a peer. Some are old, some have other matchers than before, and some need not be kept any more."""
    number = rng.randrange(14)
    return record(
        f"id-{number}",
        f"pod{number if rng.random() < 0.9 else 99}x",
        now_ns - rng.choice([0, 0, 10**9, HOUR_NS // 4]),
        ends_s=rng.choice([-100, 1, 100, 5000]) if number < 12 else -4000,
        kept_ns=rng.choice([1, 2]) * HOUR_NS,
    )


async def merge(silences: Silences, data: bytes, clock: VirtualClock, *, in_slices: bool) -> None:
    if not in_slices:
        silences.merge(data)
        return
    with pytest.raises(ValueError, match="past the end"):
        silences.merge(data + b"\x09")
    for portion in record_batches(data, 600):
        silences.merge(portion)
        await clock.sleep(0)


@pytest.mark.parametrize("seed", range(10))
def test_many_at_once_come_to_the_same_as_one_after_the_other(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(module, "CHECKED_MAX", 2)
    monkeypatch.setattr("amfast.mute.stored_silences.STEP_ITEMS", 2)
    monkeypatch.setattr("amfast.mute.stored_silences.STEP_BYTES", 300)
    rng = Random(seed)

    async def main(clock: VirtualClock) -> None:
        queue = LateQueue(clock)
        plain, tested, versions = build(clock), build(clock, queue), itertools.count()
        for _ in range(40):
            way, old = rng.random(), f"id-{rng.randrange(12)}"
            if way < 0.1:
                assert plain.expire(old) == tested.expire(old)
            elif way < 0.2:
                assert plain.collect_garbage() == tested.collect_garbage()
                await tested.wait_indexed()
            elif way < 0.3 and (known := plain.get(old)) is not None:
                later = replace(known, ends_at_ns=clock.now_ns() + HOUR_NS, comment=str(rng.random()))
                assert plain.set(later) == tested.set(later)
            else:
                some = [drawn(rng, clock.now_ns() - next(versions)) for _ in range(rng.choice([1, 3, 8]))]
                for one in some:
                    plain.merge(one)
                await merge(tested, b"".join(some), clock, in_slices=rng.random() < 0.5)
            assert decode_silences(marshalled(tested)) == decode_silences(marshalled(plain))
            assert list(tested.list()) == list(plain.list())
            await clock.sleep(rng.choice([0, 0, 1, 3, 100, 4000]))
            if not tested.are_indexed and rng.random() < 0.5:
                await tested.wait_indexed()
            found, known_ids = (
                {pod: silencing(one, {"pod": pod}) for pod in PODS} for one in (tested, plain)
            )
            if tested.are_indexed:
                assert found == known_ids
            assert all(set(found[pod]) <= set(known_ids[pod]) for pod in PODS)

    run_virtual(main)
