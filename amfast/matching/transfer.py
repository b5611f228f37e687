"""Matchers in the form in which one node sends them to another."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.regex import CompileBudget


def specs_of(matchers: Iterable[Matcher]) -> list[tuple[int, str, str]]:
    """Return values that JSON can hold. They do not depend on the grammar that either node has chosen."""
    return [(matcher.type.value, matcher.name, matcher.value) for matcher in matchers]


def matchers_from(specs: Iterable[Any]) -> list[Matcher]:
    """Undo :func:`specs_of`, within the effort that one request may take. Raises ValueError and TypeError."""
    effort = CompileBudget()
    matchers = []
    for kind, *texts in specs:
        matchers.append(Matcher(MatchType(kind), *[str(text).encode().decode() for text in texts]))
        effort.take(matchers[-1].pattern)
    return matchers
