"""What the file of alerts is made of: whatever is taken is written so that it can be read."""

import contextlib
import json
import tempfile
from collections.abc import Sequence
from copy import replace
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from amfast._ext.alerts.alert_rows import dump, restore
from amfast._ext.alerts.table import Table
from amfast.model.alert import Alert
from amfast.model.group_name import GroupName
from amfast.model.timestamp import NS, ZERO_NS
from amfast.storage.alerts import HEADER, AlertsFile, Contents
from amfast.storage.frames import CONTENT_BYTES_MAX, frame, frames_of
from tests.support.alert_restarts import LOG, at_once
from tests.support.alert_side import make_store, post, stored
from tests.support.alerts import alert
from tests.support.virtual import START_NS, VirtualClock, run_virtual

HOUR_NS = 3600 * NS


# Alerts


def test_an_alert_without_an_end_keeps_that_its_end_was_a_guess() -> None:
    async def main(clock: VirtualClock) -> None:
        store, other = make_store(clock), make_store(clock)
        post(store, alert(i="1"), alert(i="2", ends=60))
        _, data = dump(store.table, clock.now_ns(), 0, 100)
        assert restore(other.table, data, clock.now_ns(), clock.now_ns(), 0) == (2, 0)
        assert [seen.timeout for seen in stored(other)] == [seen.timeout for seen in stored(store)]
        assert {seen.labels["i"]: seen.timeout for seen in stored(other)} == {"1": True, "2": False}

    run_virtual(main)


labels = st.dictionaries(
    st.text(st.characters(exclude_categories=["Cs"]), min_size=1, max_size=5),
    st.text(st.characters(exclude_categories=["Cs"]), min_size=1, max_size=8),
    min_size=1,
    max_size=6,
)


@given(
    sets=st.lists(
        st.tuples(labels, labels), max_size=12, unique_by=lambda both: tuple(sorted(both[0].items()))
    )
)
@settings(max_examples=30)
def test_any_alerts_come_back_as_they_were(sets: list[tuple[dict[str, str], dict[str, str]]]) -> None:
    async def main(clock: VirtualClock) -> None:
        store, other = make_store(clock), make_store(clock, seed=7)
        sorted_of = lambda texts: dict(sorted(texts.items(), key=lambda pair: pair[0].encode()))  # noqa: E731
        base = alert(ends=60)
        post(
            store,
            *(
                Alert(sorted_of(names), sorted_of(notes), base.starts_at, base.ends_at, base.updated_at)
                for names, notes in sets
            ),
        )
        start, data = dump(store.table, clock.now_ns(), 0, 100)
        assert start == 0
        assert restore(other.table, data, clock.now_ns(), clock.now_ns() + 1, 0) == (len(store), 0)
        assert stored(other) == stored(store)

    run_virtual(main)


days = st.sampled_from(
    ["0000-01-01", "0000-12-31", "0001-01-01", "1969-12-31", "2027-01-15", "2262-04-12", "9999-12-31"]
)
zones = st.one_of(
    st.just("Z"),
    st.builds("{}{:02}:{:02}".format, st.sampled_from("+-"), st.integers(0, 24), st.integers(0, 60)),
)
moments = st.builds(
    "{}T{}{}".format, days, st.sampled_from(["00:00:00", "00:00:00.000000001", "23:59:59.999999999"]), zones
)


@given(times=st.lists(st.tuples(moments, moments), min_size=1, max_size=30))
@settings(max_examples=50)
def test_whatever_times_are_posted_every_alert_comes_back(times: list[tuple[str, str]]) -> None:
    async def main(clock: VirtualClock) -> None:
        store, other = make_store(clock), make_store(clock, seed=7)
        items = [
            {"labels": {"i": str(number)}, "startsAt": start, "endsAt": end}
            for number, (start, end) in enumerate(times)
        ]
        store.post(json.dumps(items).encode(), HOUR_NS)
        _, data = dump(store.table, -(10**20), 0, 100)
        posted = {seen.labels["i"]: seen for seen in stored(store)}
        assert restore(other.table, data, START_NS, START_NS, 0) == (len(posted), 0)
        for found in stored(other):
            was = posted[found.labels["i"]]
            assert found.starts_at == was.starts_at._replace(ns=brought_into_range(was.starts_at.ns))
            assert found.ends_at == was.ends_at._replace(ns=brought_into_range(was.ends_at.ns))

    run_virtual(main)


def brought_into_range(ns: int) -> int:
    """Released versions read times from the year 1 to a day after the year 9999."""
    seconds, rest = divmod(ns, NS)
    return ZERO_NS + 1 if ns < ZERO_NS else min(seconds, 253402387200) * NS + rest


def written(*texts: str, rows: Sequence[Sequence[int]]) -> bytes:
    """A slice with pairs that are called by their value, and rows as numbers."""
    out = bytearray()
    for number in (len(texts), *(part for text in texts for part in (1, 120, len(text), *text.encode()))):
        out += varint(number)
    for row in rows:
        out += b"".join(map(varint, row))
    return bytes(out)


def varint(number: int) -> bytes:
    return bytes((number & 127 | 128,)) + varint(number >> 7) if number > 127 else bytes((number,))


def row(label: int, starts_s: int = 1) -> list[int]:
    """The row of an alert with one label and no annotations that ends in 2096, and was updated in 1970."""
    starts = 2 * starts_s if starts_s >= 0 else -2 * starts_s - 1
    return [0, starts, 0, 0, 2 * 4 * 10**9, 0, 0, 2, 0, 0, 1, label, 0, 0]


def restored(data: bytes) -> tuple[dict[str, int], int]:
    """By label, when the alerts of a slice began, in seconds; and how many rows are lost."""

    async def main(clock: VirtualClock) -> tuple[dict[str, int], int]:
        store = make_store(clock)
        count, lost = restore(store.table, data, clock.now_ns(), clock.now_ns(), 0)
        found = {seen.labels["x"]: seen.starts_at.ns // NS for seen in stored(store)}
        assert len(found) == count
        return found, lost

    return run_virtual(main)


def test_times_that_released_versions_wrote_and_could_not_read_are_read() -> None:
    year_0 = ZERO_NS // NS - 3600
    assert restored(written("a", "b", "c", rows=[row(0), row(1, year_0), row(2)])) == (
        {"a": 1, "b": year_0, "c": 1},
        0,
    )


@pytest.mark.parametrize(
    "wrong",
    [
        row(1, 10**12),
        row(9),
        [*row(1)[:2], 10**9, *row(1)[3:]],
        [*row(1)[:10], 0, 0, 0],
        [*row(1)[:10], 2, 1, 1, 0, 0],
        [*row(1)[:12], 1, 9, 0],
        [*row(1)[:13], 9],
    ],
)
def test_a_row_that_makes_no_sense_costs_itself(wrong: list[int]) -> None:
    assert restored(written("a", "b", "c", rows=[row(0), wrong, row(2)])) == ({"a": 1, "c": 1}, 1)


def test_a_row_that_ends_too_early_costs_what_follows() -> None:
    assert restored(written("a", "b", rows=[row(0), row(1), row(1)])[:-3]) == ({"a": 1, "b": 1}, 1)


def test_large_alerts_are_written_in_slices_that_every_version_reads() -> None:
    async def main(clock: VirtualClock) -> None:
        store, other = make_store(clock), make_store(clock, seed=7)
        sizes = [700_000] * 12 + [5 << 20, 10, 10]
        post(
            store,
            *(
                alert(i=str(i), ends=60, annotations={"a": chr(65 + i) * size})
                for i, size in enumerate(sizes)
            ),
        )
        start, lengths = -1, []
        while start:
            start, data = dump(store.table, clock.now_ns(), max(start, 0), 100)
            lengths.append(len(data) >> 20)
            assert restore(other.table, data, clock.now_ns(), clock.now_ns() + 1, 0)[1] == 0
        assert lengths == [0] * 12 + [5, 0]
        assert stored(other) == stored(store)

    run_virtual(main)


@given(data=st.binary(max_size=200), place=st.integers(0, 10_000), change=st.integers(0, 255))
@settings(max_examples=100)
def test_whatever_a_slice_holds_it_is_taken_or_refused(data: bytes, place: int, change: int) -> None:
    async def main(clock: VirtualClock) -> None:
        store = make_store(clock)
        post(store, alert(i="1", ends=60, annotations={"a": "b"}), alert(i="2", j="ü"))
        _, whole = dump(store.table, clock.now_ns(), 0, 100)
        changed = bytearray(whole)
        changed[place % len(whole)] = change
        for hostile in (data, bytes(changed), whole[: place % len(whole)]):
            other = make_store(clock)
            with contextlib.suppress(ValueError):
                restore(other.table, hostile, clock.now_ns(), clock.now_ns(), 300 * NS)
            stored(other)
            list(other.table.sources(0, 100))
            other.table.collect(clock.now_ns() + 10**15, 0, 1000)
            other.table.sweep(0, 1000)

    run_virtual(main)


def test_what_a_slice_lists_already_is_not_taken_twice() -> None:
    async def main(clock: VirtualClock) -> None:
        store = make_store(clock)
        post(store, alert(i="1", ends=60, annotations={"a": "b"}))
        _, data = dump(store.table, clock.now_ns(), 0, 100)
        assert restore(store.table, data, clock.now_ns(), clock.now_ns(), 0) == (0, 0)
        assert len(store) == 1

    run_virtual(main)


def test_the_limit_per_alertname_holds_for_what_is_read_too() -> None:
    async def main(clock: VirtualClock) -> None:
        store, limited = make_store(clock), make_store(clock, limit=2)
        post(store, *(alert(alertname="a", i=str(number), ends=60) for number in range(5)))
        _, data = dump(store.table, clock.now_ns(), 0, 100)
        assert restore(limited.table, data, clock.now_ns(), clock.now_ns(), 0) == (2, 0)
        assert len(limited) == 2

    run_virtual(main)


# Timers


def with_timers(clock: VirtualClock, folder: Path, timers: dict[GroupName, int]) -> AlertsFile:
    store = make_store(clock)
    contents = Contents(
        store.dump, store.restore, lambda: iter(timers.items()), lambda: iter(()), lambda *_: None
    )
    return AlertsFile(folder, contents, clock=clock, log=LOG, run=at_once)


@given(
    timers=st.dictionaries(
        st.tuples(st.text(max_size=20), st.lists(st.text(max_size=20), max_size=3).map(tuple)),
        st.sampled_from([1, START_NS, 2**63 - 1, 2**63, 2**64]),
        max_size=20,
    )
)
@settings(max_examples=50)
def test_the_timers_of_all_groups_come_back(timers: dict[GroupName, int]) -> None:
    async def main(clock: VirtualClock) -> None:
        with tempfile.TemporaryDirectory() as folder, pytest.MonkeyPatch.context() as patch:
            patch.setattr("amfast.storage.alerts.CONTENT_BYTES_MAX", 100)
            await with_timers(clock, Path(folder), timers).write()
            found = await with_timers(clock, Path(folder), {}).restore()
            assert found.is_complete
            assert found.timers == {name: min(due_ns, 2**63 - 1) for name, due_ns in timers.items()}

    run_virtual(main)


def test_a_start_that_is_short_of_memory_leaves_out_timers_and_says_so(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(clock: VirtualClock) -> None:
        await with_timers(clock, tmp_path, {("route", (str(i),)): START_NS for i in range(1000)}).write()
        file = with_timers(clock, tmp_path, {})
        answers = iter([1000, 600, 500])
        file._contents = replace(file._contents, affordable_bytes=lambda: next(answers, 0))
        found = await file.restore()
        assert found.is_complete
        assert 0 < len(found.timers) < 1000
        assert "some saved timers" in caplog.text

    run_virtual(main)


def test_names_of_groups_that_are_long_together_are_written_in_several_frames(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.storage.alerts.CONTENT_BYTES_MAX", 1000)

    async def main(clock: VirtualClock) -> None:
        sizes = [10] * 50 + [2000, 300, 300]
        file = with_timers(
            clock, tmp_path, {(str(i), ("x" * size,)): START_NS for i, size in enumerate(sizes)}
        )
        await file.write()
        with (tmp_path / "alerts").open("rb") as written:
            lengths = [len(content) for content in frames_of(written, HEADER) if content[:1] == b"G"]
        assert len([length for length in lengths if length > 1000]) == 1, "which nobody can cut"
        assert len(lengths) < 10

    run_virtual(main)


def test_a_timer_that_makes_no_sense_costs_itself(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    timers = [["a", [], 1], None, ["b", "c", 1], ["b", ["c"], 0], ["b", ["c"], 1.5], [], ["d", ["e"], 2]]
    contents = [b"M1", b"G" + json.dumps(timers).encode(), b"G[1]", b'G[["f", [], 3]]', b"E"]
    (tmp_path / "alerts").write_bytes(HEADER + b"".join(map(frame, contents)))

    async def main(clock: VirtualClock) -> None:
        found = await with_timers(clock, tmp_path, {}).restore()
        assert found.timers == {("a", ()): 1, ("d", ("e",)): 2, ("f", ()): 3}
        assert len(caplog.records) == 1
        assert caplog.records[0].attrs["groups_kept"] == 3  # type: ignore[attr-defined]

    run_virtual(main)


def test_a_frame_that_is_longer_than_released_versions_write_now_is_read(tmp_path: Path) -> None:
    whole = HEADER + frame(bytes(CONTENT_BYTES_MAX + 1)) + frame(b"E")
    (tmp_path / "alerts").write_bytes(whole)
    with (tmp_path / "alerts").open("rb") as file:
        reader = frames_of(file, HEADER)
        assert [len(content) for content in reader] == [CONTENT_BYTES_MAX + 1, 1]
        assert reader.damages == []


# Tables


def test_tables_stay_sound_when_rows_of_a_file_come_and_go() -> None:
    async def main(clock: VirtualClock) -> None:
        store = make_store(clock)
        post(store, *(alert(i=str(number), ends=60, annotations={"n": str(number)}) for number in range(100)))
        _, data = dump(store.table, clock.now_ns(), 0, 1000)
        table = Table(3)
        for _ in range(3):
            assert restore(table, data, clock.now_ns(), clock.now_ns(), 0) == (100, 0)
            table.collect(clock.now_ns() + 100 * NS, 0, 10_000)
            table.sweep(0, 10_000)
            assert (len(table), len(table.pool)) == (0, 0)

    run_virtual(main)
