"""Parses matchers and labels in arguments, as amtool does."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

from amfast.cli.features import FEATURES
from amfast.matching.matcher import (
    Matcher,
    MatcherError,
    MatcherMode,
    MatcherPatternError,
    MatchType,
    parse_matcher,
    parse_matchers,
)
from amfast.model.errors import AmfastError
from amfast.model.goquote import quote
from amfast.programs.tool.formats import printable

_LIST: Final = re.compile(r"\s*(?P<name>[\w:.-]*)\s*(?P<list>\{.*?(?P<end>\})?)\s*", re.DOTALL)
_MODES: Final = {"classic-mode": MatcherMode.CLASSIC, "utf8-strict-mode": MatcherMode.UTF8}


class ArgumentParser:
    """Parses arguments in the mode that ``--enable-feature`` chooses.

    ``warn`` is called for arguments that another mode would read differently. With ``splits``, one argument may have
    several matchers, as in ``{a="b",c="d"}`` and ``HostDown{c="d"}``; without it, such an argument gets a ``hint``.
    All methods raise AmfastError.
    """

    def __init__(
        self,
        features: str,
        warn: Callable[[str], object],
        hint: Callable[[str], object],
        *,
        splits: bool = True,
    ) -> None:
        self.mode = _mode(features)
        self._warn = warn
        self._hint = hint
        self._splits = splits

    def filters(self, words: Sequence[str]) -> list[str]:
        """Matchers for the node to parse. The first argument may be an alertname alone."""
        words = self._split(words)
        if not words or self._first(words[0]) is not None:
            return list(words)
        return [f"alertname={quote(words[0])}", *words[1:]]

    def matchers(self, words: Sequence[str]) -> list[Matcher]:
        """Matchers that are parsed here."""
        words = self._split(words)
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

    def _split(self, words: Sequence[str]) -> list[str]:
        """The arguments with one matcher in each."""
        return [part for word in words for part in self._parts(word)]

    def _parts(self, word: str) -> list[str]:
        listed = _LIST.fullmatch(word)
        if not self._splits:
            if listed:
                self._hint(
                    f"Warning: amtool does not read {printable(word)} as matchers: "
                    "give each as an argument, without braces\n"
                )
            return [word]
        if not listed:
            # Only the strict grammar tells a list without braces from a value that has commas.
            with suppress(MatcherError):
                if len(several := parse_matchers(word, MatcherMode.UTF8)) > 1:
                    return list(map(str, several))
            return [word]
        try:
            matchers = None
            if listed["end"]:
                matchers = parse_matchers(listed["list"], self.mode, self._warn)
        except MatcherError as error:
            raise AmfastError(f"{word}: {error}") from None
        if matchers is None or not (matchers or listed["name"]):
            raise AmfastError(f'{word} is no list of matchers: write it like \'{{a="b",c="d"}}\'')
        named = []
        if listed["name"]:
            named = [Matcher(MatchType.EQUAL, "alertname", listed["name"])]
        return list(map(str, [*named, *matchers]))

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

    def labels(self, matchers: Iterable[Matcher], description: str) -> Mapping[str, str]:
        """Labels: matchers whose only operator is ``=``. ``description`` names them in errors."""
        labels = {}
        for matcher in matchers:
            if matcher.type is not MatchType.EQUAL:
                raise AmfastError(f"{description} must be specified as key=value pairs")
            labels[matcher.name] = matcher.value
        return labels

    def pairs(self, words: Sequence[str], description: str) -> Mapping[str, str]:
        """Names and values. None of the arguments may be an alertname alone."""
        return self.labels(map(self.matcher, self._split(words)), description)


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
