"""Matchers of labels: what routes, silences, inhibition rules and API filters are made of."""

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from enum import Enum, IntEnum
from functools import lru_cache
from typing import Final

from amfast.matching.budget import Budget
from amfast.matching.matcher_grammar import (
    RESERVED,
    SIMPLE,
    MatcherError,
    Parsed,
    parse_classic,
    parse_classic_one,
    parse_utf8,
)
from amfast.matching.regex import Pattern, PatternError
from amfast.model.goquote import quote
from amfast.model.labels import Labels

__all__ = [
    "MatchType",
    "Matcher",
    "MatcherError",
    "MatcherMode",
    "MatcherPatternError",
    "format_matchers",
    "matcher_order",
    "parse_matcher",
    "parse_matchers",
    "valid_label_name",
    "written",
]


class MatcherPatternError(MatcherError):
    """A matcher whose regular expression does not compile."""


class MatchType(IntEnum):
    """The operators, numbered as on the wire (docs/development/alertmanager/storage.md, Messages)."""

    EQUAL = 0
    REGEXP = 1
    NOT_EQUAL = 2
    NOT_REGEXP = 3


class MatcherMode(Enum):
    """Which grammar is read (docs/development/alertmanager/configuration.md, Matchers)."""

    FALLBACK = "fallback"
    """Both: the UTF-8 grammar unless only the classic one understands the text, or they disagree."""
    CLASSIC = "classic"
    UTF8 = "utf8"


_TYPES = {
    "=": MatchType.EQUAL,
    "!=": MatchType.NOT_EQUAL,
    "=~": MatchType.REGEXP,
    "!~": MatchType.NOT_REGEXP,
}
_OPERATORS = {match_type: operator for operator, match_type in _TYPES.items()}
_RANK = {match_type: rank for rank, match_type in enumerate(_OPERATORS)}
_NEGATIVE = frozenset({MatchType.NOT_EQUAL, MatchType.NOT_REGEXP})
_REGEXP = frozenset({MatchType.REGEXP, MatchType.NOT_REGEXP})

_REMEMBERED: Final = 1024
_REMEMBERED_CHARS: Final = 4096
"""A longer matcher is not remembered, as each filter of a request may have a mebibyte."""
_CLASSIC_NAME = re.compile(r"[a-zA-Z_][a-zA-Z0-9_]*")


@dataclass(frozen=True, slots=True)
class Matcher:
    """One condition on one label; a label that is not there has the empty value.

    Raises MatcherError when built with a regular expression that does not compile. A method that is given a
    budget raises OverBudgetError where :meth:`Pattern.matches` does.
    """

    type: MatchType
    name: str
    value: str
    pattern: Pattern | None = field(init=False, repr=False, compare=False)
    """The compiled regular expression of ``=~`` and ``!~``."""
    negative: bool = field(init=False, repr=False, compare=False)
    """Whether the operator is ``!=`` or ``!~``."""

    def __post_init__(self) -> None:
        pattern = None
        if self.type in _REGEXP:
            try:
                pattern = Pattern(self.value)
            except PatternError as error:
                raise MatcherPatternError(f"error parsing regexp: {error}") from None
        object.__setattr__(self, "pattern", pattern)
        object.__setattr__(self, "negative", self.type in _NEGATIVE)

    def matches(self, value: str, budget: Budget | None = None) -> bool:
        """Whether ``value`` fulfils the condition."""
        hit = value == self.value if self.pattern is None else self.pattern.matches(value, budget)
        return hit is not self.negative

    def matches_labels(self, labels: Labels, budget: Budget | None = None) -> bool:
        """Whether the label set fulfils the condition."""
        value = labels.get(self.name, "")
        hit = value == self.value if self.pattern is None else self.pattern.matches(value, budget)
        return hit is not self.negative

    def matches_filter(self, labels: Labels, budget: Budget | None = None) -> bool:
        """As :meth:`matches_labels`, with the exceptions of API filters.

        With an empty value, a positive matcher takes a missing label, a negative one any label that is there.
        See docs/development/alertmanager/api.md, Listing alerts.
        """
        if not self.value and (self.name in labels) is self.negative:
            return True
        return self.matches_labels(labels, budget)

    def __str__(self) -> str:
        """See :func:`written`."""
        return written(self.type, self.name, self.value)


def written(match_type: MatchType, name: str, value: str) -> str:
    """A matcher's canonical text, part of group keys (docs/development/alertmanager/configuration.md, Matchers)."""
    if not RESERVED.isdisjoint(name):
        return f"{quote(name)}{_OPERATORS[match_type]}{quote(value)}"
    escaped = value.replace("\\", "\\\\").replace("\n", "\\n").replace('"', '\\"')
    return f'{name}{_OPERATORS[match_type]}"{escaped}"'


def matcher_order(matcher: Matcher) -> tuple[str, str, int]:
    """Sort key: name, value, then the operators as ``=``, ``!=``, ``=~``, ``!~``."""
    return matcher.name, matcher.value, _RANK[matcher.type]


def format_matchers(matchers: Iterable[Matcher]) -> str:
    """The list as one text: ``{a="b",c=~"d"}``."""
    return "{" + ",".join(map(str, matchers)) + "}"


def valid_label_name(name: str, mode: MatcherMode) -> bool:
    """Whether alerts, silences, group_by and the like may use the name in this mode."""
    if mode is MatcherMode.CLASSIC:
        return _CLASSIC_NAME.fullmatch(name) is not None
    return bool(name) and _is_unicode(name)


def _ignore(_warning: str) -> None:
    """Drop a warning."""


def parse_matchers(
    text: str, mode: MatcherMode, warn: Callable[[str], object] = _ignore
) -> tuple[Matcher, ...]:
    """Read a list of matchers in the order written; braces around it are optional.

    ``warn`` is given a line for text that works now but would be refused, or read differently, by the
    UTF-8 grammar alone. Raises MatcherError.
    """
    return _parse(text, mode, warn, parse_classic)


def parse_matcher(text: str, mode: MatcherMode, warn: Callable[[str], object] = _ignore) -> Matcher:
    """Read exactly one matcher, without braces except in classic mode. Raises MatcherError."""
    if mode is not MatcherMode.CLASSIC and (text.startswith("{") or text.endswith("}")):
        raise MatcherError(f"unexpected open or close brace: {text}")
    matchers = _parse(text, mode, warn, lambda whole: [parse_classic_one(whole)], count=1)
    return matchers[0]


def _parse(
    text: str,
    mode: MatcherMode,
    warn: Callable[[str], object],
    classic: Callable[[str], list[Parsed]],
    count: int | None = None,
) -> tuple[Matcher, ...]:
    if not _is_unicode(text):
        raise MatcherError("matcher is not valid UTF-8")
    is_short = len(text) <= _REMEMBERED_CHARS
    read_simple = simple_matcher if is_short else simple_matcher.__wrapped__
    if (simple := read_simple(text)) is not None:
        return (simple,)
    if mode is MatcherMode.CLASSIC:
        return _build(classic(text))
    try:
        matchers = _build(parse_utf8(text))
        if count not in (None, len(matchers)):
            raise MatcherError(f"expected {count} matcher, found {len(matchers)}")  # noqa: TRY301 - one way out
    except MatcherError as error:
        if mode is MatcherMode.UTF8:
            raise
        matchers = _build(classic(text))
        better = ",".join(map(str, matchers))
        warn(f"matchers {text!r} are read by the classic grammar only ({error}); write them as {better!r}")
        return matchers
    if mode is MatcherMode.UTF8:
        return matchers
    try:
        classic_matchers = _build(classic(text))
    except MatcherError:
        return matchers
    if classic_matchers != matchers:
        warn(f"matchers {text!r} mean different things in the two grammars; the classic one is used")
    return classic_matchers


@lru_cache(_REMEMBERED)
def simple_matcher(text: str) -> Matcher | None:
    """The matcher in a text that both grammars read alike, as nearly all. It is cached, as the same texts recur.

    Raises MatcherError: its regular expression does not compile.
    """
    parts = SIMPLE.fullmatch(text)
    if parts is None or not _is_unicode(text):
        return None
    name, operator, quoted, bare = parts.groups()
    value = bare if quoted is None else quoted
    return Matcher(_TYPES[operator], name, value)


def _build(parsed: Iterable[Parsed]) -> tuple[Matcher, ...]:
    return tuple(Matcher(_TYPES[operator], name, value) for operator, name, value in parsed)


def _is_unicode(text: str) -> bool:
    """False for text with lone surrogates, which UTF-8 cannot encode."""
    if text.isascii():
        return True
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True
