"""Containers of a million things that do not hold up the event loop."""

from collections.abc import Hashable, Iterable, Iterator
from types import GenericAlias
from typing import Generic, TypeVar, final

_K = TypeVar("_K", bound=Hashable)
_V = TypeVar("_V")
_T = TypeVar("_T")

@final
class LargeDict(Generic[_K, _V]):
    """As a dict. One of a million things would hold up everything else for 40 ms when it grows."""

    def __class_getitem__(cls, item: object, /) -> GenericAlias: ...
    def get(self, key: _K) -> _V | None: ...
    def __getitem__(self, key: _K, /) -> _V: ...
    def __setitem__(self, key: _K, value: _V, /) -> None: ...
    def pop(self, key: _K) -> _V | None:
        """Take out a thing, if it is there."""

    def __contains__(self, key: object, /) -> bool: ...
    def __iter__(self) -> Iterator[_K]:
        """The keys. It may change meanwhile: each that stays comes once, and others may or may not."""

    def __len__(self) -> int: ...
    @property
    def parts(self) -> tuple[dict[_K, _V], ...]:
        """Everything that is in it, to be looked through a part at a time, or let go of when it is no longer used."""

def large_list(things: Iterable[_T]) -> list[_T]:
    """A list through which Python does not look for cycles, which takes it 50 ms with a hundred thousand things.

    So it must not come to be part of one.
    """
