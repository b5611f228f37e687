"""Whether a value matches plain text with gaps: it is compared with one glob after the other, unless many may match."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Final

from amfast._ext.matching.finder import Finder
from amfast._ext.matching.globs import any_matches, any_matches_long
from amfast._ext.matching.regex_search import Regex
from amfast.matching.regex_threads import COMPARED_CHARS, searches

FEW: Final = 4
"""Globs that are tried one after the other; of more, those that may match are found first."""
CHARS_A_STEP: Final = 32
"""That are compared with a glob in the time of a step of a program."""
READ_STEPS: Final = 10
"""In whose time a character of an expression is read."""
SLOWER: Final = 16
"""So many times as long it may take to compare a glob in which a byte stands for any character."""
_ANY: Final = b"\xfe"


class GlobSearch:
    """That for one expression, which is nothing but globs."""

    __slots__ = ("_finder", "_globs", "_text", "comparisons")

    def __init__(self, text: str, globs: list[bytes]) -> None:
        self._text = text
        self._globs = globs
        self.comparisons = len(globs) * (SLOWER if _ANY in b"".join(globs) else 1)
        """As many of plain text take as long as it takes to compare all."""
        self._finder: Finder[bytes | None] | None = None
        if len(globs) > FEW:
            self._finder = Finder()
            self._finder.add(None, globs, None)

    @property
    def matches(self) -> Callable[[str], bool]:
        """What sees whether a value matches; a short one is not worth a call of Python."""
        if self._finder is None:
            return partial(any_matches, self._globs, self)
        return partial(self._finder.finds_in_short, self)

    def __call__(self, value: str) -> bool:
        """Whether a long value matches. For what takes long see :class:`RegexThreads`."""
        return searches.matches(self._text, value, self.apart, self.comparisons * len(value))

    def apart(self, value: str, _most: int) -> bool:
        """As a call, for a thread that has the time."""
        globs = self._candidates(value)
        chars = len(globs) * len(value)
        steps = chars // CHARS_A_STEP - READ_STEPS * len(self._text)
        if (
            chars > COMPARED_CHARS and steps > 0
        ):  # a program looks for all at once, and gets as much time as they take
            with suppress(ValueError):  # it is too large for one
                found = Regex(f"^(?:{self._text})$".encode()).matches(value, steps, is_apart=True)
                if found is not None:
                    return found
        return any_matches_long(globs, value)

    def _candidates(self, value: str) -> list[bytes]:
        if self._finder is None:
            return self._globs
        return [glob for glob in self._finder.candidates(value) if glob is not None]
