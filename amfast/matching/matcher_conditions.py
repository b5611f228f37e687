"""Matchers as the compiled index takes them: silences, inhibition rules and routes are all found through it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Final

from amfast._ext.matching.globs import are_never_empty
from amfast._ext.matching.matcher_index import Index, Trial, label_values, told_apart
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.regex import Pattern, PatternError

__all__ = [
    "LITERALS_MAX",
    "Condition",
    "Index",
    "Need",
    "Needs",
    "Pair",
    "Trial",
    "conditions",
    "conditions_of",
    "filed_by",
    "label_values",
    "told_apart",
]

Pair = tuple[str, str]
"""The name and the value of a label."""
Need = tuple[str, str | Pattern]
"""A pair, or a name and a pattern that the value matches."""
Condition = tuple[str, str, bool, Callable[[str], bool] | None, tuple[Need, ...] | None]
"""Name, value, whether it must not be so, the test in place of the value, what alone can fulfil it."""
Needs = tuple[tuple[Need, ...], ...]
"""What a list of matchers needs: the pairs of each that has any."""

_NEGATIVE: Final = (MatchType.NOT_EQUAL, MatchType.NOT_REGEXP)
_REGEXP: Final = (MatchType.REGEXP, MatchType.NOT_REGEXP)

LITERALS_MAX: Final = 256
"""Values of one matcher, each of which is filed; a longer list counts as a pattern."""


def conditions(matchers: Sequence[Matcher]) -> list[Condition]:
    """What an :class:`Index` is given of a list of matchers."""
    return [
        (
            matcher.name,
            matcher.value,
            matcher.negative,
            None if matcher.pattern is None else matcher.pattern.matches,
            _pairs(matcher),
        )
        for matcher in matchers
    ]


def conditions_of(specs: Iterable[tuple[int, str, str]]) -> list[Condition]:
    """As :func:`conditions`, of matchers as silences hold them: type, name, value. Raises PatternError."""
    found: list[Condition] = []
    for kind, name, value in specs:
        negative = kind in _NEGATIVE
        if kind in _REGEXP:
            values = None if negative else filed_by(value)
            pairs = None if values is None else tuple([(name, one) for one in values])
            found.append((name, value, negative, Pattern(value).matches, pairs))
        else:
            found.append((name, value, negative, None, ((name, value),) if value and not negative else None))
    return found


def _pairs(matcher: Matcher) -> tuple[Need, ...] | None:
    """The pairs of which a label set must have one; None for a matcher that a missing label fulfils."""
    if matcher.type is MatchType.EQUAL:
        return ((matcher.name, matcher.value),) if matcher.value else None
    if matcher.type is MatchType.REGEXP:
        values = filed_by(matcher.value)
        if values is not None:
            return tuple([(matcher.name, value) for value in values])
    return None


def filed_by(text: str) -> tuple[str | Pattern, ...] | None:
    """The few values of a regular expression to file it by, or itself; None for one that is to be tried always."""
    pattern = Pattern.unchecked(text)
    literals = pattern.literals
    if literals is not None and len(literals) <= LITERALS_MAX:
        # The empty value is also that of a label that is not there.
        return None if "" in literals else tuple(literals)
    return None if _may_be_empty(pattern) else (pattern,)


def _may_be_empty(pattern: Pattern) -> bool:
    if not pattern.is_plain and pattern.globs is not None and are_never_empty(pattern.globs):
        return False  # it need not even be compiled
    try:
        return pattern.matches("")
    except PatternError:
        return True
