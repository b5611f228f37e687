"""When flushes under way are given up."""

from collections.abc import Callable, Iterator
from types import GenericAlias
from typing import Generic, TypeVar, final

_T = TypeVar("_T")

AT_ONCE: int
"""Thousands may hang, and so be late, at one time. Each then takes a third of a millisecond to tell of it."""

@final
class Deadlines(Generic[_T]):
    """Nearly all flushes end long before their time, so one timer does for all of them."""

    def __init__(self, clock: object, give_up: Callable[[_T], None]) -> None: ...
    def __class_getitem__(cls, item: object, /) -> GenericAlias: ...
    def add(self, flush: _T, due_us: int) -> None:
        """Give it up at this monotonic time, unless it has ended."""

    def discard(self, flush: _T, due_us: int) -> None:
        """Hear that a flush has ended that was added with this time."""

    def latest_first(self) -> Iterator[_T]:
        """Those that are under way. Any may end meanwhile."""

    def clear(self) -> None:
        """Give up nothing any more."""
