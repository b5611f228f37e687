"""Matchers in the form in which one node sends them to another."""

from collections.abc import Iterable

from msgspec import Struct

from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.regex import CompileBudget


class SentMatcher(Struct, frozen=True):
    """A matcher that is not compiled yet. It does not depend on the grammar that either node has chosen."""

    type: MatchType
    name: str
    value: str


def specs_of(matchers: Iterable[Matcher]) -> list[SentMatcher]:
    """Return matchers as they travel."""
    return [SentMatcher(matcher.type, matcher.name, matcher.value) for matcher in matchers]


def matchers_from(specs: Iterable[SentMatcher]) -> list[Matcher]:
    """Undo :func:`specs_of`, within the effort that one request may take. Raises ValueError."""
    effort = CompileBudget()
    matchers = []
    for spec in specs:
        matchers.append(Matcher(spec.type, spec.name, spec.value))
        effort.take(matchers[-1].pattern)
    return matchers
