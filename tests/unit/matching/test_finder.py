"""Expressions read as globs and by their positions, alone and by the thousand, beside RE2."""

from __future__ import annotations

import random
import time
from threading import Thread

import pytest
import re2
from hypothesis import given, settings
from hypothesis import strategies as st

from amfast._ext.matching.finder import Finder
from amfast._ext.matching.globs import globs_of
from amfast._ext.matching.glushkov import matcher_of
from amfast._ext.matching.regex_set import RegexSet
from amfast.matching.regex import Pattern, PatternError, _large, _Search
from amfast.matching.regex_threads import STEPS_MAX

PIECES = [
    "a", "b", "ab", "aab", "A", "é", "\u017f", "k", "node", "abcdefghijklmnop", "\n", "-", ".", ".*", ".+", ".?", "*",
    "+", "?", "|", "(", ")", "(?:", "(?i)", "(?i:", "(?s)", "(?s:.)", "(?P<n>", "[ab]", "[.]", "[^a]", "[a-c]",
    "[[:alpha:]]", "{2}", "{", "}", "]", "^", "$", r"\.", r"\-", r"\n", r"\d", r"\bb", r"\pL", r"\Qa.\E", r"\x61",
    r"\C",
]  # fmt: skip
CLASSES = [
    r"\w", r"\W", r"\s", r"\S", r"[\d-]", r"[\w.-]", r"[^\W]", r"[é-\w]", "[[:]", "[]a]", "[^]k]", "[a-", "[b-a]",
    "[^k]", r"[\pL]",
    "{0}", "{2,}", "{,2}", "{0,2}", "{1,12}", "{20}", "{1,40}", "{1001}", "{3,2}", "(?-i)", "(?m)", "(?z)",
    "(a|)", "a*", "b+", "K", r"\_",
]  # fmt: skip
PATTERNS = st.lists(st.sampled_from(PIECES), max_size=8).map("".join)
WORDS = [
    "a", "b", "ab", "aab", "A", "B", "é", "\u017f", "K", "\u212a", "k", "s", "node", "NODE", "abcdefghijklmnop", "\n",
    ".", "-", "1",
]  # fmt: skip
VALUES = st.lists(st.sampled_from(WORDS), max_size=7).map("".join)


def re2_says(pattern: str, value: str) -> bool:
    options = re2.Options()
    options.log_errors = False
    return re2.compile(f"^(?:{pattern})$".encode(), options).search(value.encode()) is not None


@settings(max_examples=400)
@given(PATTERNS, st.lists(VALUES, min_size=1, max_size=10))
def test_a_pattern_matches_what_re2_says(text: str, values: list[str]) -> None:
    try:
        pattern = Pattern(text)
    except PatternError:
        known = globs_of(text)
        assert known is None or not known[1], "what is taken without RE2 is valid"
        return
    assert [pattern.matches(value) for value in values] == [re2_says(text, value) for value in values]


@pytest.mark.parametrize("seed", range(20))
def test_what_is_matched_by_positions_matches_what_re2_says(seed: int) -> None:
    rng = random.Random(seed)
    for _ in range(500):
        text = "".join(rng.choices(PIECES + CLASSES, k=rng.randint(1, 8)))
        elsewhere: list[str] = []
        matcher = matcher_of(text, elsewhere.append)
        expressions = RegexSet()
        is_read = expressions.add(2, text)
        values = ["".join(rng.choices([*WORDS, " ", "_"], k=rng.randint(0, 6))) for _ in range(10)]
        try:
            expected = [re2_says(text, value) for value in values]
        except re2.error:
            assert matcher is None, "what is taken without RE2 is valid"
            continue
        assert matcher is None or is_read
        for value, is_match in zip(values, expected, strict=True):
            assert not is_read or not is_match or expressions.candidates(value) == [2], (text, value)
            if matcher is not None and value.isascii():
                assert matcher(value) is is_match, (text, value)
                assert expressions.candidates(value) == [2] * is_match
        assert all(not value.isascii() for value in elsewhere)


THINGS = [
    "a",
    "b",
    "k",
    "S",
    "1",
    "-",
    r"\.",
    "[a-c]",
    "[^a]",
    r"\d",
    r"\w",
    ".",
    "[bk1]",
    r"\S",
    r"[^\d]",
    r"[\w-]",
]
GROUPS = ["({}|{})", "(?:{}{})", "(?i:{}{})", "(?s:{}{})", "((?i){}{})", "({}{}|)", "{}{}"]
COUNTS = ["", "", "*", "+", "?", "{2}", "{1,3}", "{0,2}", "{2,}", "*?", "{12}", "{12}", "{12}", "{1,30}"]


def nested(rng: random.Random, depth: int) -> str:
    """A valid pattern, or one that repeats too often."""
    if depth == 0 or rng.random() < 0.4:
        return rng.choice(THINGS) + rng.choice(COUNTS)
    group = rng.choice(GROUPS).format(nested(rng, depth - 1), nested(rng, depth - 1))
    return group + rng.choice(COUNTS) if group.endswith(")") else group


@pytest.mark.parametrize("seed", range(10))
def test_nested_patterns_match_what_re2_says_alone_and_together(seed: int) -> None:
    rng = random.Random(seed)
    for _ in range(60):
        expressions = RegexSet()
        texts = [rng.choice(["", "^", "(?i)"]) + nested(rng, 3) + rng.choice(["", "$"]) for _ in range(8)]
        patterns = {}
        for number, text in enumerate(texts):
            try:
                patterns[number] = Pattern(text)
            except PatternError:
                continue
            if not expressions.add(number, text):
                del patterns[number]
        for _ in range(8):
            value = "".join(rng.choices([*"abkKSs12-.\né\u017f", "aa", "bb"], k=rng.randint(0, 8)))
            found = expressions.candidates(value)
            for number, pattern in patterns.items():
                is_match = re2_says(pattern.text, value)
                assert pattern.matches(value) is is_match, (pattern.text, value)
                assert number in found or not is_match, (pattern.text, value)


@pytest.mark.parametrize("text", ["(a|b{70}){2}", "(a|b{70}){2,}", "(a|(b{9}){9}){1,3}", "(a|b{30}c{40})+"])
def test_a_pattern_with_more_positions_than_there_is_room_for_is_found(text: str) -> None:
    expressions = RegexSet()
    assert expressions.add(0, text)
    assert matcher_of(text, bool) is None
    for value in ("aa", "a" + "b" * 70):
        assert not re2_says(text, value) or expressions.candidates(value) == [0]


def test_many_patterns_without_text_cost_no_test_where_none_matches() -> None:
    tried: list[str] = []
    finder: Finder[str] = Finder()
    for number in range(1000):
        a, b, c = number % 10, number // 10 % 10, number // 100
        text = f"[a-z]{{{a}}}-[0-9]{{{b}}}[.][a-f]{{{c}}}-?"
        pattern = Pattern(text)
        finder.add(
            text, pattern.globs, lambda value, text=text: tried.append(text) or re2_says(text, value), text
        )  # type: ignore[func-returns-value]
    assert finder.matching("node-123.beef") == ("[a-z]{4}-[0-9]{3}[.][a-f]{4}-?",)
    assert finder.matching("Node-123.beef") == ()
    assert len(tried) < 5, "of 1000"


def finder_of(*texts: str) -> Finder[str]:
    finder: Finder[str] = Finder()
    for text in texts:
        pattern = Pattern(text)
        finder.add(text, pattern.globs, None if pattern.is_plain else pattern.matches, text)
    return finder


def test_a_short_value_is_ruled_out_at_a_glance_also_where_it_begins_as_patterns_do() -> None:
    finder = finder_of(*[f"api-.*-{number:04}" for number in range(1000)])
    assert finder.rules_out(b"web-a-0007")
    assert finder.rules_out(b"api-a-7777")
    assert not finder.rules_out(b"api-a-0007")
    assert not finder.rules_out(b"w" * 257), "a glance does not go through a long one"


def test_a_glance_follows_only_ways_that_the_automaton_has_gone() -> None:
    finder = finder_of(r"[a-z]+\d", r"\d.\d")
    assert not finder.rules_out(b"abc")
    assert [finder.finds(value) for value in ("abc", "abc1", "1é1", "1éé")] == [False, True, True, False]
    assert finder.rules_out(b"wxyz")
    assert finder.rules_out("2üü".encode())
    assert not finder.rules_out(b"xy2")
    assert not finder.rules_out("2ü2".encode())


def test_a_glance_gives_up_where_many_patterns_would_have_to_be_compared() -> None:
    finder = finder_of(*[f".*{word}.*{word}.*" for word in range(1000, 1060)])
    value = "-".join(map(str, range(1000, 1050)))
    assert finder.rules_out(value[:50].encode())
    assert not finder.rules_out(value.encode())
    assert finder.matching(value) == ()
    assert finder.matching(f"{value}-1049") == (".*1049.*1049.*",)


@pytest.mark.parametrize("seed", range(20))
def test_of_many_patterns_those_are_found_that_match_also_after_removals(seed: int) -> None:
    rng = random.Random(seed)
    finder: Finder[str] = Finder()
    here: dict[str, Pattern] = {}
    for _ in range(150):
        if here and rng.random() < 0.3:
            finder.remove(gone := rng.choice(list(here)))
            del here[gone]
        text = "".join(rng.choices(PIECES, k=rng.randint(1, 8)))
        try:
            pattern = Pattern(text)
        except PatternError:
            continue
        if text not in here:
            here[text] = pattern
            finder.add(text, pattern.globs, None if pattern.is_plain else pattern.matches, text)
        value = "".join(rng.choices(WORDS, k=rng.randint(0, 7)))
        expected = sorted(text for text in here if re2_says(text, value))
        assert not (expected and finder.rules_out(value.encode()))
        assert sorted(finder.matching(value)) == sorted(finder.matching(value)) == expected
        assert not (expected and finder.rules_out(value.encode())), "also when the automaton has seen it"
        assert finder.finds(value) is bool(expected)
    for text in here:
        finder.remove(text)
    assert len(finder) == 0
    assert finder.matching("ab") == ()
    with pytest.raises(KeyError):
        finder.remove("ab")


@pytest.mark.parametrize("seed", range(5))
def test_a_text_is_found_at_any_place_of_a_long_value(seed: int) -> None:
    rng = random.Random(seed)
    texts = {
        "".join(rng.choices("0123456789é", k=size))
        for size in range(1, 13)
        for _ in range(rng.choice([1, 9]))
    }
    finder: Finder[str] = Finder()
    for text in texts:
        finder.add(text, globs_of(f".*{text}.*")[0], None)  # type: ignore[index]
    background = "".join(rng.choices("abcdefgh ", k=40_000))
    for text in texts:
        size = len(background)
        for place in (*range(12), *range(size - 12, size + 1), *rng.sample(range(size), 5)):
            value = f"{background[:place]}{text}{background[place:]}"
            assert set(finder.matching(value)) == {one for one in texts if one in text}


def test_only_patterns_that_share_text_with_a_value_are_tried() -> None:
    tried: list[str] = []
    finder: Finder[str] = Finder()
    patterns = [
        text.format(n=number)
        for number in range(100, 300)
        for text in ("node{n}-[0-9]+", "[a-z]+-{n}", "(?i).*RACK{n}[0-9a-f]*.*", ".*[a-z](x|y{n}z)[a-z].*")
    ]
    for text in patterns:
        globs = globs_of(text)
        assert globs is not None
        finder.add(text, globs[0], lambda value, text=text: tried.append(text) or re2_says(text, value))  # type: ignore[func-returns-value]
    assert finder.matching("node123-7") == ("node123-[0-9]+",)
    assert finder.matching("db-123") == ("[a-z]+-123",)
    assert finder.matching("eu/Rack123f/7") == ("(?i).*RACK123[0-9a-f]*.*",)
    assert len(tried) < 10, "of 800"


def test_a_long_list_of_names_is_found_in_a_long_message() -> None:
    names = "|".join(f"host-{number:04}.example.org" for number in range(1000))
    pattern = Pattern(f".*({names}).*")
    message = "the connection was closed; " * 1000
    assert not pattern.matches(message)
    assert pattern.matches(f"{message}host-0500.example.org{message}")
    assert not pattern.matches(f"{message}host-0500.example.org{message}\n"), "a dot is no newline"
    assert Pattern(f"({names})").matches("host-0999.example.org")


def test_a_pattern_is_compared_once_with_a_value_that_has_a_piece_of_it_at_many_places() -> None:
    """Each time would take as long as the value is, and all together minutes."""
    finder: Finder[int] = Finder()
    for number in range(20):
        finder.add(number, globs_of(f".*disk{number:03}:.*nothing{number}.*")[0], None)  # type: ignore[index]
    value = "disk007: " * 100_000
    assert finder.matching(value) == ()
    assert finder.matching(f"{value}nothing7") == (7,)


def test_a_value_and_a_pattern_of_a_million_characters_take_linear_time() -> None:
    """Each would take minutes if every place was tried."""
    value = "a" * 1_000_000
    for text in (
        ".*" + "a" * 500_000 + "b.*",
        ".*" + "a" * 60 + ".b.*",
        ".*a.*" * 1000 + "b",
        ".*" * 5000 + "b",
    ):
        assert not Pattern(text).matches(value)


def test_a_large_expression_of_many_alternatives_is_taken_in_parts() -> None:
    def hosts(text: str) -> str:
        return "|".join(text.format(n=number) for number in range(5000))

    for pattern in (
        hosts("host-{n:04}:[0-9]+"),
        f"({hosts('host-{n:04}')}):[0-9]+",
        f"host-(?:({hosts('{n:04}:[0-9]+')}))",
        f"(?i)({hosts('Host-{n:04}')}):[0-9]+",
    ):
        found = Pattern(pattern)
        assert found.matches("host-0123:9100")
        assert not found.matches("host-0123:x")
        assert not found.matches("host-5000:9100")
    for pattern in (f"({hosts('a{n}[0-9]')}", f"{hosts('a{n}[0-9]')})", f"{hosts('a{n}[0-9]')}|["):
        with pytest.raises(PatternError):
            Pattern(pattern)


def test_other_threads_go_on_while_a_large_expression_is_filed() -> None:
    globs = [f"host-{number:05}\xff".encode("latin-1") for number in range(60_000)]

    def turns() -> int:
        """How often this thread has had its turn before another one had filed all."""
        filing = Thread(target=Finder().add, args=("a", globs, None))
        filing.start()
        had = 0
        while filing.is_alive():
            time.sleep(1e-6)
            had += 1
        return had

    assert [turns() for _ in range(30)].count(0) <= 2, "the system may have had other things to do"


def test_a_large_expression_is_left_to_threads_until_one_has_searched_for_it() -> None:
    _large.__init__()  # what other tests have left there takes the memory that states may have
    search = _Search("|".join(f"h?ost-{number:05}[0-9]+" for number in range(50_000)))
    search.compile()
    assert search.soon("host-1") is None
    assert search.soon("rack-1") is None, "it would be tried in vain for each value"
    assert search.apart("host-1", STEPS_MAX) is False
    assert search.soon("host-2") is False
    assert search.soon("rack-1") is False
