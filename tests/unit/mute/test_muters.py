"""A flush asks which of its alerts are muted, while other work goes on and silences change."""

import asyncio
import json
import random

import pytest

from amfast.dispatch.snapshots import take_snapshot
from amfast.events import Recording
from amfast.model.mutes_found import NO_MUTES
from amfast.model.silence import MatcherSpec, Silence
from amfast.mute.recorded import RecordingSilences
from amfast.runtime.slices import STEP_ITEMS, completed
from tests.models.flush_alerts import PlainAlerts
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.flushes import HOUR_NS, muters, silencer
from tests.support.group_rows import sorted_rows
from tests.support.virtual import VirtualClock, run_virtual


def silence(side: AlertSide, matcher: MatcherSpec) -> str:
    now_ns = side.clock.now_ns()
    return side.silences.set(Silence("", ((matcher,),), now_ns, now_ns + HOUR_NS, 0, "me", "why", {}))


def numbered(count: int, clock: VirtualClock) -> PlainAlerts:
    return PlainAlerts(tuple(alert(i=str(i)) for i in range(count)), clock.now_ns())


async def iterations(task: asyncio.Future) -> int:
    """How often the event loop goes round until the task is done."""
    count = 0
    while not task.done():
        await asyncio.sleep(0)
        count += 1
    return count


def test_many_alerts_are_checked_once_each_with_pauses_in_between(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        side, keys = AlertSide(clock), []
        monkeypatch.setattr(side.silences, "known", lambda key: keys.append(key) or ())
        alerts = numbered(5 * STEP_ITEMS, clock)
        task = asyncio.ensure_future(
            silencer(side.silences, clock).muted(alerts, 0, NO_MUTES, is_recorded=False)
        )
        assert await iterations(task) >= 5
        assert task.result().positions == []
        assert len(keys) == len(set(keys)) == len(alerts)

    run_virtual(main)


def test_there_is_a_pause_after_each_alert_that_many_silences_mute() -> None:
    async def main(clock: VirtualClock) -> None:
        side, alerts = AlertSide(clock), numbered(10, clock)
        for _ in range(STEP_ITEMS + 1):
            silence(side, MatcherSpec(1, "i", ".+"))
        for _ in ("first asked", "cached"):
            muting = silencer(side.silences, clock).muted(alerts, clock.now_ns(), NO_MUTES, is_recorded=False)
            task = asyncio.ensure_future(muting)
            assert await iterations(task) >= len(alerts) == len(task.result().positions)

    run_virtual(main)


@pytest.mark.parametrize("silenced", [0, 1999], ids=["asked_before", "asked_later"])
def test_a_silence_that_is_made_while_a_flush_looks_for_others_holds_for_it(silenced: int) -> None:
    async def main(clock: VirtualClock) -> None:
        side, now_ns = AlertSide(clock), clock.now_ns()
        post(side.store, *(alert(i=str(i), ends=900) for i in range(2000)))
        (members,) = sorted_rows(side.dispatcher)
        alerts = completed(take_snapshot(members, now_ns)).alerts()
        silences = RecordingSilences(side.silences, side.mutes.silence_marks, clock, Recording())
        task = asyncio.ensure_future(silences.muted(alerts, now_ns, NO_MUTES, is_recorded=False))
        await asyncio.sleep(0)
        assert not task.done()
        clock.skew_ns = 1000
        silence(side, MatcherSpec(0, "i", alerts.labels_at(silenced)["i"]))
        assert (await task).positions == [silenced]

    run_virtual(main)


def test_a_silence_that_is_expired_while_a_flush_looks_for_others_holds_for_none_of_them() -> None:
    """Otherwise the notification would have some of the alerts, and the next one all."""

    async def main(clock: VirtualClock) -> None:
        side, now_ns = AlertSide(clock), clock.now_ns()
        silence_id = silence(side, MatcherSpec(1, "i", ".+"))
        alerts = numbered(2 * STEP_ITEMS, clock)
        task = asyncio.ensure_future(
            silencer(side.silences, clock).muted(alerts, now_ns, NO_MUTES, is_recorded=False)
        )
        await asyncio.sleep(0)
        assert not task.done()
        clock.skew_ns = 1000
        side.silences.expire(silence_id)
        assert (await task).positions == []

    run_virtual(main)


def with_rules(clock: VirtualClock, rules: list[dict[str, list[str]]]) -> AlertSide:
    config = {"route": {"receiver": "d"}, "receivers": [{"name": "d"}], "inhibit_rules": rules}
    return AlertSide(clock, json.dumps(config))


@pytest.mark.parametrize("seed", range(15))
def test_alerts_that_are_decided_together_get_the_verdict_that_each_would_get_alone(seed: int) -> None:
    rng = random.Random(seed)
    conditions = ['="x"', '="y"', '!="x"', '=""', '!=""', '=~"x|z"', '!~"y.*"']

    def matchers() -> list[str]:
        return [name + rng.choice(conditions) for name in rng.sample("abcde", rng.randint(1, 2))]

    rules = [
        {"source_matchers": matchers(), "target_matchers": matchers(), "equal": rng.sample("abcde", 2)}
        for _ in range(rng.randint(1, 2))
    ]

    async def main(clock: VirtualClock) -> None:
        side, now_ns, recording, kept = with_rules(clock, rules), clock.now_ns(), Recording(), []
        recording.to_history = kept.append
        for pod in range(STEP_ITEMS + 20):
            labels = {name: rng.choice("xyz") for name in rng.sample("abcde", 3)}
            post(side.store, alert(ends=900, pod=str(pod), **labels))
        (members,) = sorted_rows(side.dispatcher)
        alerts = completed(take_snapshot(members, now_ns)).alerts()
        alone = [at for at in range(len(alerts)) if side.inhibitor.inhibiting(alerts.labels_at(at))]
        inhibitions = muters(side.inhibitor, side.silences, clock, recording).inhibitions
        for _ in ("first flush", "second flush"):
            assert (await inhibitions.muted(alerts, now_ns, NO_MUTES, is_recorded=True)).positions == alone
        recorded = sorted(hashed for event in kept for hashed in event.hashes)
        assert recorded == sorted(alerts.hashes[position] for position in alone)

    run_virtual(main)


def test_a_rule_is_tried_once_for_all_alerts_that_it_cannot_tell_apart() -> None:
    async def main(clock: VirtualClock) -> None:
        rule = {"source_matchers": ["zone=core"], "target_matchers": ["severity=info"]}
        side, now_ns = with_rules(clock, [rule]), clock.now_ns()
        targets = [alert(ends=900, severity="info", zone=str(zone)) for zone in range(50)]
        post(side.store, alert(ends=900, zone="core"), *targets)
        (members,) = sorted_rows(side.dispatcher)
        alerts = completed(take_snapshot(members, now_ns)).alerts()
        inhibitions = muters(side.inhibitor, side.silences, clock).inhibitions
        assert len((await inhibitions.muted(alerts, now_ns, NO_MUTES, is_recorded=False)).positions) == 50
        assert side.inhibitor.targets.tried == 1

    run_virtual(main)
