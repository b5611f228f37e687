"""Episodes outlive the rows of their alerts, and two nodes come to the same ones."""

import json
from contextlib import suppress
from random import Random

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.alerts.store import AlertStore
from amfast.model.timestamp import NS, Time, format_nano
from tests.support.alert_side import make_store
from tests.support.virtual import VirtualClock, run_virtual

LABELS = {"alertname": "Down"}
FINGERPRINT = label_fingerprint(LABELS)


def report(store: AlertStore, clock: VirtualClock, ends_in_s: int) -> None:
    starts, ends = (format_nano(Time(clock.now_ns() + seconds * NS)) for seconds in (-9000, ends_in_s))
    store.post(json.dumps([{"labels": LABELS, "startsAt": starts, "endsAt": ends}]).encode(), 0)


def age_s(store: AlertStore, clock: VirtualClock) -> int | None:
    episode = store.episodes.of(FINGERPRINT)
    return episode and round((clock.now_ns() - episode.began_ns) / NS)


def test_an_episode_goes_on_after_its_resolved_alert_was_collected_and_is_forgotten_when_it_ends() -> None:
    async def main(clock: VirtualClock) -> None:
        store = make_store(clock)
        for expected_s in (0, 300):
            report(store, clock, 240)
            assert age_s(store, clock) == expected_s
            await clock.sleep(100)
            report(store, clock, 0)
            assert await store.collect_garbage() == 1
            await clock.sleep(200)
        await clock.sleep(101)
        await store.collect_garbage()
        assert age_s(store, clock) is None

    run_virtual(main)


def test_the_earlier_start_wins_unless_its_episode_had_ended() -> None:
    async def main(clock: VirtualClock) -> None:
        first, soon, late = (make_store(clock) for _ in range(3))
        report(first, clock, 100)
        await clock.sleep(100)
        _, records = first.episodes.dump(0)
        await clock.sleep(250)
        report(soon, clock, 900)
        await clock.sleep(100)
        report(late, clock, 900)
        assert [store.episodes.merge(records) for store in (soon, late)] == [1, 0]
        assert [age_s(store, clock) for store in (soon, late)] == [450, 0]

    run_virtual(main)


def test_damaged_records_are_refused_and_never_begin_in_the_future() -> None:
    async def main(clock: VirtualClock) -> None:
        store, random = make_store(clock), Random(1)
        report(store, clock, 100)
        _, records = store.episodes.dump(0)
        for _ in range(2000):
            damaged = bytearray(records)
            damaged[random.randrange(len(damaged))] = random.randrange(256)
            with suppress(ValueError):
                store.episodes.merge(bytes(damaged[: random.choice((23, 24, 24))]))
            assert age_s(store, clock) >= 0

    run_virtual(main)
