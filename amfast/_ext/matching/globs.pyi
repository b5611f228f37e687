from collections.abc import Callable, Iterable
from typing import TypeVar

_T = TypeVar("_T")

def globs_of(text: str) -> tuple[list[bytes], bool] | None:
    """The globs of which a value must match one to match a regular expression; None where nothing can be said.

    In a glob the byte 0xFF stands for any characters, 0xFE for one, none of them a newline; all else for itself. With
    True, the expression is valid and matches whatever one of them matches. Otherwise they only say which texts there
    must be in a value, in which order, letters of both cases and newlines counting as the same as any.
    """

def without_cycles(texts: _T) -> _T:
    """The same list or set of texts. Python does not look through it for cycles, which would take milliseconds."""

def any_matches(globs: list[bytes], otherwise: Callable[[str], bool], value: str) -> bool:
    """Whether a glob matches all of a value; ``otherwise`` is asked about one with more than 1024 characters."""

def any_matches_long(globs: Iterable[bytes], value: str) -> bool:
    """Whether a glob matches all of a value, in linear time for those that say all of an expression.

    Other threads go on meanwhile.
    """

def has_gaps(globs: list[bytes]) -> bool:
    """Whether any of them stands for more than one text."""

def are_never_empty(globs: list[bytes]) -> bool:
    """Whether a value must have at least one character to match, whichever of them."""
