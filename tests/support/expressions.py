"""Random regular expressions and values, and what Go says of them (``tests/vectors/expressions.json``)."""

import random
from pathlib import Path
from string import ascii_lowercase
from typing import Final

VECTORS: Final = Path(__file__).parent.parent / "vectors" / "expressions.json"

THINGS = r"""a b c ab é б Б k s S ſ K 0 _ - . ß ẞ Ω θ ϴ 漢 😀 ^ $ (?i) (?m) (?s) (?U) (?-i) {,3} {01} } ]
\d \D \w \W \s \S \b \B \A \z \pL \PL \p{Greek} \p{Lu} \p{^Lu} \P{^Lu} \p{Letter} \p{Any} \p{ASCII} \p{assigned}
\pC \pN \p{LC} \Q.*\E \x41 \x{62} \101 \07 \a \n \t \. \- \_ [abc] [^a] [a-c] [\d_] [[:alpha:]] [[:^digit:]]
[[:word:]\-] []a] [^]a] [a-] [-a] [\w] [^\W\d] [\pL] [^\PL] [К-я] [\x{0}-\x{10ffff}] [^\x{0}-\x{10ffff}] [[:ascii:]]
[[:cntrl:]] [[:space:]] [[:punct:]]""".split()  # noqa: RUF001, SIM905
SIGNS = r"""( (?: ) ) | | * + ? *? {2} {0} {1,3} {2,} {0,2} {1000} {1001} {500} { [ [^ (?i: (?im-s: (?P<n> (?<n> (?P<n
(?x) (? \ \Z \p{foo} \Q \E \x{} \x{110000} \1 \q \C \é [[:foo:]] [c-a] [a-\d]""".split()  # noqa: SIM905
GROUPS = ["", "", "?:", "?i:", "?s:", "?m:", "?-i:"]
COUNTS = ["*", "+", "?", "*?", "{2}", "{0,2}", "{1,}", "{2,}", "{0}", "{3}", "{1,2}"]
CHARS = [*"aabbccABCkKsS09_- \n\t.", *"éÉбБſKßẞΩΩθϴϑ漢😀\x01\x7f\ufffd\u0345ιµμ"]  # noqa: RUF001


def expression(rng: random.Random) -> str:
    """A random expression. Three quarters of them are valid."""
    if rng.random() < 0.3:
        return "".join(rng.choices([*THINGS, *SIGNS], k=rng.randint(1, 8)))
    return _part(rng, rng.randint(1, 4))


def _part(rng: random.Random, depth: int) -> str:
    if depth == 0 or rng.random() < 0.4:
        return rng.choice(THINGS)
    one, other = _part(rng, depth - 1), _part(rng, depth - 1)
    kind = rng.random()
    if kind < 0.3:
        return one + other
    if kind < 0.5:
        return f"({one}|{other})"
    if kind < 0.6:
        return f"{one}|{other}"
    return f"({rng.choice(GROUPS)}{one}){rng.choice(COUNTS)}"


def values(text: str) -> list[str]:
    """The values that an expression is tried with, always the same for one expression."""
    rng = random.Random(text)
    return ["", *("".join(rng.choices(CHARS, k=rng.choice([1, 1, 2, 2, 3, 4, 6]))) for _ in range(15))]


BEGINNINGS = [
    "a",
    "a",
    "a",
    "b",
    "b",
    "[ab]",
    ".",
    ".*",
    "a*",
    "b+",
    "a?",
    "(?i:A)",
    r"\b",
    "^",
    "$",
    "a{1,2}",
    " ",
]
AROUND = ["{}", "({})", ".*({})", ".*({}).*", "({})*", "({})+b", "a?({}){{2}}", "({})?a", "b|({})"]


def choice(rng: random.Random, depth: int = 2) -> str:
    """An expression with many alternatives, of which most begin like another one."""

    def part() -> str:
        return f"({choice(rng, depth - 1)})" if depth and rng.random() < 0.05 else rng.choice(BEGINNINGS)

    alternatives = ["".join(part() for _ in range(rng.randint(0, 5))) for _ in range(rng.randint(3, 9))]
    return rng.choice(AROUND).format("|".join(alternatives))


def values_of_choice(text: str) -> list[str]:
    """The values for an expression of :func:`choice`, made of the few characters that it uses."""
    rng = random.Random(text)
    return ["".join(rng.choices("aaaabbbA \n", k=size)) for size in range(8) for _ in range(1 + size)]


def words(rng: random.Random, count: int) -> list[str]:
    """Random words of eight letters, like names of hosts or the words of a message."""
    return ["".join(rng.choices(ascii_lowercase, k=8)) for _ in range(count)]
