"""Regular expressions that are compiled when they are first used."""

from __future__ import annotations

import re

import pytest

from amfast.model.lazy_regex import pattern


def test_they_find_what_the_library_finds() -> None:
    word = pattern(r"(?P<first>\w)\w*", re.ASCII)
    for _ in range(2):
        found = word.fullmatch("word")
        assert found is not None
        assert found["first"] == "w"
    assert word.sub("-", "a bé") == "- -é"
    assert (word.pattern, word.flags, word.groupindex) == (r"(?P<first>\w)\w*", re.ASCII, {"first": 1})


def test_a_wrong_one_is_told_when_it_is_used() -> None:
    wrong = pattern("(")
    with pytest.raises(re.error, match="unterminated"):
        wrong.match("")
