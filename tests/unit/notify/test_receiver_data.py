"""What integrations keep in the log, in the form in which Alertmanager writes it."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast._ext.codec import pb
from amfast.notify.log.receiver_data import texts_in, with_texts
from tests.support.official_records import texts
from tests.unit.notify.nflog_files import FROM_GO, FROM_GO_TEXTS, official


def test_an_entry_of_alertmanager_is_understood_and_changed_as_it_would_change_it() -> None:
    (entry,) = pb.decode_entries(FROM_GO)
    assert texts_in(entry.receiver_data) == FROM_GO_TEXTS
    changed = with_texts(entry.receiver_data, {"threadTs": "2", "long": "x" * 300, "share": "all"})
    assert official(changed) == {
        "updates": ("", -3, 0.0),
        "threadTs": ("2", 0, 0.0),
        "long": ("x" * 300, 0, 0.0),
        "share": ("all", 0, 0.0),
    }


@given(st.dictionaries(texts, texts, max_size=3), st.dictionaries(texts, texts, max_size=3))
def test_texts_come_back_whatever_was_there_before(old: dict[str, str], new: dict[str, str]) -> None:
    assert texts_in(with_texts(with_texts(b"", old), new)) == new


def test_texts_of_all_lengths_come_back() -> None:
    for length in (*range(110, 140), 300, 17_000):
        data = with_texts(b"", {"a": "x" * length})
        assert texts_in(data * 2) == {"a": "x" * length}
        assert official(data) == {"a": ("x" * length, 0, 0.0)}


def test_half_a_character_is_not_passed_on() -> None:
    assert texts_in(with_texts(b"", {"ts": "1\ud83d"})) == {"ts": "1?"}


@pytest.mark.parametrize("inner", [b"\x0a\x05", b"\x0a\x01\xff", b"\x12\x02\x0a\x05", b"\x12\x01\x10"])
def test_what_cannot_be_read_counts_for_nothing_and_is_not_passed_on(inner: bytes) -> None:
    data = b"\x42" + bytes([len(inner)]) + inner
    assert texts_in(data) == {}
    assert with_texts(data, {}) == b""
