"""The file of a run."""

import gzip
import stat
from pathlib import Path

import pytest

from amfast.model.errors import AmfastError
from amfast.programs.shadow.journal import continued, read_journal
from amfast.programs.shadow.observed import Observed


def events_of(path: Path) -> list[object]:
    events: list[object] = []
    with continued(path, events.append):
        return events


def test_a_file_that_was_cut_anywhere_goes_on_after_its_whole_events(tmp_path: Path) -> None:
    path = tmp_path / "run.gz"
    with continued(path, bool) as journal:
        header_bytes = path.stat().st_size
        for number in range(5):
            journal.add(["event", number])
            journal.flush()
    whole = path.read_bytes()
    for size in range(header_bytes, len(whole) + 1):
        path.write_bytes(whole[:size])
        with continued(path, bool) as journal:
            journal.add(["later"])
        *kept, last = events_of(path)
        assert (kept, last) == ([["event", number] for number in range(len(kept))], ["later"])
    assert len(kept) == 5
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


@pytest.mark.parametrize("content", [b"route: {}\n", gzip.compress(b"other\nlines\n")], ids=["text", "gzip"])
def test_another_file_is_refused_and_stays_as_it_is(tmp_path: Path, content: bytes) -> None:
    path = tmp_path / "alertmanager.yml"
    path.write_bytes(content)
    with pytest.raises(AmfastError, match="is not the file of a shadow"):
        events_of(path)
    assert [file.read_bytes() for file in tmp_path.iterdir()] == [content]


def test_a_second_shadow_cannot_write_the_same_file(tmp_path: Path) -> None:
    with continued(tmp_path / "run.gz", bool), pytest.raises(AmfastError, match="another shadow writes"):
        events_of(tmp_path / "run.gz")


def test_a_file_can_be_read_while_a_shadow_writes_it(tmp_path: Path) -> None:
    events: list[object] = []
    with continued(tmp_path / "run.gz", bool) as journal:
        journal.add(["event"])
        journal.flush()
        read_journal(tmp_path / "run.gz", events.append)
        journal.add(["later"])
    assert (events, events_of(tmp_path / "run.gz")) == ([["event"]], [["event"], ["later"]])


def test_an_event_that_makes_no_sense_is_named_by_its_line(tmp_path: Path) -> None:
    with continued(tmp_path / "run.gz", bool) as journal:
        journal.add(["ended", 1, 2, 3])
    with (
        pytest.raises(AmfastError, match="line 2 is damaged"),
        continued(tmp_path / "run.gz", Observed().take),
    ):
        pass
