"""A long value that has the texts of many expressions holds up nobody, and what matches is found."""

from __future__ import annotations

import random
from collections.abc import Iterator
from threading import get_ident

import pytest
import re2

from amfast._ext.matching.finder import Finder
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.matcher_conditions import Index, conditions
from amfast.matching.regex import Pattern
from amfast.matching.regex_candidates import Candidates
from amfast.matching.regex_threads import AT_A_TIME, LongSearchError, searches
from tests.support.virtual import VirtualClock, run_virtual
from tests.support.waiting import wait_until

SHAPES = [
    ".*{a}.*{b}.*",
    ".*{a}.*",
    "{a}.*{b}",
    ".*{a}.*nothing",
    ".*({a}|{b}|x1|x2|x3|x4).*{c}.*",
    ".*{a}(-[0-9]+)*.*{b}.*",
    "(?i).*{a}.*{b}.*",
    "(?s).*{a}.*{c}.*",
    "[a-z ]*{a}.*",
    "({a}|{b}|{c})",
]
"""Of expressions; three words come into each."""


def index_of(texts: list[str]) -> Index[str]:
    index: Index[str] = Index()
    for text in texts:
        index.add(text, conditions([Matcher(MatchType.REGEXP, "message", text)]))
    return index


@pytest.fixture
def on_event_loop(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """This thread is that of the event loop, and nothing was found yet."""
    monkeypatch.setattr(searches, "event_loop", get_ident())
    monkeypatch.setattr(searches, "_known", {})
    yield
    wait_until(lambda: not searches.are_under_way)


@pytest.mark.parametrize("size", [300, 3_000, 60_000, 300_000])
@pytest.mark.parametrize("seed", range(3))
def test_those_are_found_that_re2_finds(seed: int, size: int) -> None:
    rng = random.Random(seed * size)
    words = ["".join(rng.choices("abcdeé012-", k=rng.randint(1, 10))) for _ in range(200)]
    texts = list(
        {rng.choice(SHAPES).format(**dict(zip("abc", rng.sample(words, 3), strict=True))) for _ in range(100)}
    )
    index = index_of(texts)
    for gap in (" ", " ", "\n"):
        value = gap.join(rng.choices(words[: rng.choice([20, 200])], k=size // 6))
        expected = {text for text in texts if re2.search(f"^(?:{text})$", value)}
        for _ in range(2):
            assert set(index.matching({"message": value})) == expected


TEXTS = pytest.mark.parametrize(
    "text",
    [".*disk{}.*full{}.*", ".*disk{}(-[0-9]+)*.*full{}.*", ".*(a|b|c|d|disk{}).*full{}.*"],
)


def asked(text: str, count: int) -> tuple[Index[str], dict[str, str], list[str]]:
    """An index of many expressions, labels that have a text of each of them, and the two that match."""
    texts = [text.format(number, number) for number in range(count)]
    value = " ".join(f"disk{number}" for number in range(count)).ljust(90_000) + " full2 full1"
    return index_of(texts), {"message": value}, [texts[1], texts[2]]


@pytest.mark.usefixtures("on_event_loop")
@TEXTS
def test_the_event_loop_tries_a_few_expressions_itself(text: str) -> None:
    index, labels, expected = asked(text, 3)
    assert sorted(index.matching(labels)) == expected


@pytest.mark.usefixtures("on_event_loop")
@TEXTS
def test_the_event_loop_leaves_many_expressions_to_threads(text: str) -> None:
    index, labels, expected = asked(text, 200)
    with pytest.raises(LongSearchError):
        index.matching(labels)
    wait_until(lambda: not searches.are_under_way)
    assert sorted(index.matching(labels)) == expected


@pytest.mark.usefixtures("on_event_loop")
@TEXTS
def test_who_is_in_haste_hears_that_more_was_found(monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    monkeypatch.setattr(searches, "hasty", get_ident())
    index, labels, expected = asked(text, 200)
    before = searches.unanswered, searches.corrected
    assert index.matching(labels) == []
    assert searches.unanswered > before[0]
    wait_until(lambda: not searches.are_under_way)
    assert searches.corrected > before[1]
    assert sorted(index.matching(labels)) == expected


@pytest.mark.usefixtures("on_event_loop")
@TEXTS
def test_also_what_must_not_match_is_left_to_threads_once_a_turn_has_taken_long(text: str) -> None:
    async def main(clock: VirtualClock) -> None:
        index: Index[int] = Index()
        for number in range(200):
            matcher = Matcher(MatchType.NOT_REGEXP, "message", text.format(number, number))
            index.add(number, conditions([Matcher(MatchType.EQUAL, "a", "b"), matcher]))
        labels = asked(text, 200)[1] | {"a": "b"}
        with pytest.raises(LongSearchError):
            index.matching(labels)
        found = await searches.patiently(lambda: index.matching(labels), clock)
        assert sorted(found) == [number for number in range(200) if number not in (1, 2)]

    run_virtual(main)


@pytest.mark.usefixtures("on_event_loop")
def test_what_was_found_is_known_also_when_another_expression_came() -> None:
    """Or no answer would be complete where silences come faster than they are searched for."""
    index, labels, expected = asked(".*disk{}.*full{}.*", 200)
    with pytest.raises(LongSearchError):
        index.matching(labels)
    wait_until(lambda: not searches.are_under_way)
    known = len(searches._known)
    index.add("new", conditions([Matcher(MatchType.REGEXP, "message", ".*disk.*")]))
    with pytest.raises(LongSearchError):
        index.matching(labels)
    wait_until(lambda: not searches.are_under_way)
    assert len(searches._known) == known + 1 + AT_A_TIME, "the new one, and that each part was gone through"
    assert sorted(index.matching(labels)) == [*expected, "new"]


def test_an_expression_that_is_none_is_left_to_who_tries_it() -> None:
    patterns = [Pattern.unchecked(text) for text in (".*a{2000}", ".*b.*", ".*c.*")]
    value = "b" * 1_000_000
    assert Candidates(patterns, value).matching(value) == patterns[:2]


def test_a_value_has_a_piece_of_whatever_matches_it() -> None:
    finder: Finder[str] = Finder()
    for text in (".*disk7.*full.*", ".*disk8.*", "disk.*", ".*"):
        finder.add(text, Pattern(text).globs, None, text)
    assert set(finder.candidates("a disk7 is gone")) == {".*disk7.*full.*", ".*"}
