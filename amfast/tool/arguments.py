"""Parses matchers and labels in arguments, as amtool does."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Final

from amfast.cli.flags import FEATURES
from amfast.matching.matcher import (
    Matcher,
    MatcherError,
    MatcherMode,
    MatcherPatternError,
    MatchType,
    parse_matcher,
)
from amfast.model.errors import AmfastError
from amfast.model.goquote import quote

_MODES: Final = {"classic-mode": MatcherMode.CLASSIC, "utf8-strict-mode": MatcherMode.UTF8}


class ArgumentParser:
    """Parses arguments in the mode that ``--enable-feature`` chooses.

    ``warn`` is called for arguments that another mode would read differently. All methods raise AmfastError.
    """

    def __init__(self, features: str, warn: Callable[[str], object]) -> None:
        self.mode = _mode(features)
        self._warn = warn

    def filters(self, words: Sequence[str]) -> list[str]:
        """Matchers for the node to parse. The first argument may be an alertname alone."""
        if not words or self._first(words[0]) is not None:
            return list(words)
        return [f"alertname={quote(words[0])}", *words[1:]]

    def matchers(self, words: Sequence[str]) -> list[Matcher]:
        """Matchers that are parsed here."""
        if not words:
            return []
        first = self._first(words[0]) or Matcher(MatchType.EQUAL, "alertname", words[0])
        return [first, *map(self.matcher, words[1:])]

    def matcher(self, word: str) -> Matcher:
        """Parse one matcher."""
        try:
            return parse_matcher(word, self.mode, self._warn)
        except MatcherError as error:
            raise AmfastError(str(error)) from None

    def _first(self, word: str) -> Matcher | None:
        """The first argument as a matcher, or None if it is an alertname.

        amtool also takes a matcher with an invalid expression for an alertname, and then silences nothing.
        """
        try:
            return parse_matcher(word, self.mode, self._warn)
        except MatcherPatternError as error:
            raise AmfastError(str(error)) from None
        except MatcherError:
            return None

    def labels(self, matchers: Iterable[Matcher], what: str) -> Mapping[str, str]:
        """Labels: matchers whose only operator is ``=``. ``what`` names them in errors."""
        found = {}
        for matcher in matchers:
            if matcher.type is not MatchType.EQUAL:
                raise AmfastError(f"{what} must be specified as key=value pairs")
            found[matcher.name] = matcher.value
        return found

    def pairs(self, words: Sequence[str], what: str) -> Mapping[str, str]:
        """Names and values. None of the arguments may be an alertname alone."""
        return self.labels(map(self.matcher, words), what)


def in_json(matcher: Matcher) -> dict[str, Any]:
    """A matcher in the form of the API."""
    return {
        "name": matcher.name,
        "value": matcher.value,
        "isRegex": matcher.pattern is not None,
        "isEqual": not matcher.negative,
    }


def _mode(features: str) -> MatcherMode:
    if not features:
        return MatcherMode.FALLBACK

    names = features.split(",")
    for name in names:
        if name not in FEATURES:
            raise AmfastError(
                f"unknown option '{name}' for --enable-feature, known are {', '.join(FEATURES)}"
            )
    modes = [_MODES[name] for name in names if name in _MODES]
    if len(set(modes)) > 1:
        raise AmfastError("--enable-feature cannot have both classic-mode and utf8-strict-mode")
    return modes[0] if modes else MatcherMode.FALLBACK
