"""Single patterns match what RE2 says, and a set of them proposes every one that matches."""

import random
from collections.abc import Callable

import pytest
import re2
from hypothesis import given, settings
from hypothesis import strategies as st

from amfast.matching import pattern_set
from amfast.matching.budget import Budget
from amfast.matching.pattern_set import PatternSet
from amfast.matching.regex import Pattern, PatternError, literals_of
from tests.support.expressions import choice, expression, values, values_of_choice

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


@settings(max_examples=200)
@given(PATTERNS, st.lists(VALUES, min_size=1, max_size=10))
def test_a_pattern_matches_what_re2_says(text: str, some: list[str]) -> None:
    try:
        pattern = Pattern(text)
    except PatternError:
        assert literals_of(text) is None
        return
    assert [pattern.matches(value) for value in some] == [re2_says(text, value) for value in some]


@pytest.mark.parametrize("seed", range(5))
def test_the_literals_of_an_expression_are_the_values_that_it_matches(seed: int) -> None:
    rng, lists = random.Random(seed), 0
    parts = [*"ab|||()^$é\n-", "(?:", r"\|", r"\\", r"\.", r"\)", r"\$", r"\n", r"\_", "."]
    for _ in range(2000):
        text = "".join(rng.choices(parts, k=rng.randint(0, 7)))
        if (literals := literals_of(text)) is not None:
            lists += 1
            for value in (*literals, *["".join(rng.choices("ab|\\.)$\n", k=size)) for size in (0, 1, 1, 2)]):
                assert Pattern(text).matches(value) is (value in literals), (text, value)
    assert lists > 200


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


@pytest.mark.parametrize("seed", range(2))
def test_nested_patterns_match_what_re2_says(seed: int) -> None:
    rng = random.Random(seed)
    for _ in range(300):
        text = rng.choice(["", "^", "(?i)"]) + nested(rng, 3) + rng.choice(["", "$"])
        try:
            pattern = Pattern(text)
        except PatternError:
            continue
        for _ in range(10):
            value = "".join(rng.choices([*"abkKSs12-.\né\u017f", "aa", "bb"], k=rng.randint(0, 8)))
            assert pattern.matches(value) is re2_says(text, value), (text, value)


def test_a_long_list_of_names_is_found_in_a_long_message() -> None:
    names = "|".join(f"host-{number:04}.example.org" for number in range(1000))
    pattern = Pattern(f".*({names}).*")
    message = "the connection was closed; " * 1000
    assert not pattern.matches(message)
    assert pattern.matches(f"{message}host-0500.example.org{message}")
    assert not pattern.matches(f"{message}host-0500.example.org{message}\n"), "a dot is no newline"
    assert Pattern(f"({names})").matches("host-0999.example.org")


def test_a_large_expression_of_many_alternatives_matches() -> None:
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


def test_a_value_and_a_pattern_of_a_million_characters_take_linear_time() -> None:
    """Each would take minutes if every place was tried."""
    value = "a" * 1_000_000
    for text in (".*" + "a" * 60 + ".b.*", ".*a.*" * 1000 + "b", ".*" * 5000 + "b"):
        assert not Pattern(text).matches(value)


def set_of(*texts: str) -> PatternSet:
    patterns = PatternSet()
    for text in texts:
        patterns.add(Pattern(text))
    return patterns


def proposed(patterns: PatternSet, value: str, steps: int = 1 << 30) -> set[str]:
    return {one.text for one in patterns.candidates(value, Budget(steps))}


ODD = [
    "a)|(b", "a)(b", "(?i)k", "(?s).*", "(?m)a$\n^b", "", "[[:x]", "[[:alpha:]]+", r"\p{Letter}+", r"\Qa\E", ".",
    "[^a]", "a?" * 5000, "a\\z\U000f0001", "a$\U000f0900|b", "(" * 998 + "a" + ")" * 998, "(?P<n>a)", "(?P<n>b)",
]  # fmt: skip
"""These reach beyond their group, look like the union, or are refused or compiled slowly by RE2."""
ODD_VALUES = ["", "a", "ab", "xb", "a\nb", "\n", "\u212a", "x", "\ud800", "a\udcff", "\ufffd", "a\U000f0001"]
DRAWS: list[tuple[Callable[[random.Random], str], Callable[[str], list[str]]]] = [
    (expression, values),
    (choice, values_of_choice),
    (lambda rng: "".join(rng.choices(PIECES + CLASSES, k=rng.randint(1, 6))), lambda _text: WORDS),
    (lambda rng: rng.choice(ODD), lambda _text: ODD_VALUES),
]


@pytest.mark.parametrize("seed", range(4))
def test_a_set_never_leaves_out_a_pattern_that_matches(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """That holds while patterns come and go, and however few steps the search may take."""
    rng = random.Random(seed)
    monkeypatch.setattr(pattern_set, "SHARD_PATTERNS", rng.choice([2, 7, 1024]))
    patterns, added, matched = PatternSet(), list[Pattern](), 0
    for _ in range(120):
        if added and rng.random() < 0.4:
            patterns.remove(added.pop(rng.randrange(len(added))))
        draw, values_of = rng.choice(DRAWS)
        try:
            added.append(Pattern(draw(rng)))
        except PatternError:
            continue
        patterns.add(added[-1])
        for value in [*rng.sample(values_of(added[-1].text), 6), rng.choice(ODD_VALUES)]:
            matching = {one.text for one in added if one.matches(value)}
            found = proposed(patterns, value, rng.choice([0, 50, 1000, 1 << 30, 1 << 30]))
            assert matching <= found <= {one.text for one in added}, value
            matched += len(matching)
    assert matched > 100
    for pattern in added:
        patterns.remove(pattern)
    assert (len(patterns), proposed(patterns, "a", 0)) == (0, set())


def test_a_set_proposes_no_more_than_what_matches_with_or_without_plain_text() -> None:
    shapes = ("node{n}-[0-9]+", "[a-z]+-{n}", "(?i).*RACK{n}[0-9a-f]*.*", r"\d{{{n}}}")
    patterns = set_of(*[shape.format(n=number) for number in range(100, 900) for shape in shapes])
    assert proposed(patterns, "node123-7") == {"node123-[0-9]+"}
    assert proposed(patterns, "db-123") == {"[a-z]+-123"}
    assert proposed(patterns, "eu/Rack123f/7") == {"(?i).*RACK123[0-9a-f]*.*"}
    assert proposed(patterns, "7" * 345) == {r"\d{345}"}
    assert proposed(patterns, "db-12") == set()


def test_a_set_whose_search_takes_too_long_proposes_everything() -> None:
    patterns, budget = set_of(".*disk.*", ".*rack.*"), Budget(1000)
    assert len(patterns.candidates("x" * 1_000_000, budget)) == 2
    assert -100 < budget.left <= 0, "it has stopped in time"


def test_patterns_that_come_and_go_leave_no_empty_unions_behind() -> None:
    patterns, every = PatternSet(), [Pattern(f"host{number}-.*") for number in range(10_000)]
    for pattern in every:
        patterns.add(pattern)
    for number, pattern in enumerate(every):
        if number % 100:
            patterns.remove(pattern)
    assert proposed(patterns, "host700-a") == {"host700-.*"}
    assert len(patterns.unions or ()) == 1
