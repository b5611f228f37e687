"""Containers for a million items that do not stall the event loop."""

from collections.abc import Hashable, Iterable, Iterator
from types import GenericAlias
from typing import Generic, TypeVar, final

_K = TypeVar("_K", bound=Hashable)
_V = TypeVar("_V")
_T = TypeVar("_T")

@final
class LargeDict(Generic[_K, _V]):
    """A mapping that is split into parts, because a dict of a million items stalls the loop for 40 ms as it grows."""

    def __class_getitem__(cls, item: object, /) -> GenericAlias: ...
    def get(self, key: _K) -> _V | None: ...
    def __getitem__(self, key: _K, /) -> _V: ...
    def __setitem__(self, key: _K, value: _V, /) -> None: ...
    def pop(self, key: _K) -> _V | None:
        """Remove an item, if it exists."""

    def __contains__(self, key: object, /) -> bool: ...
    def __iter__(self) -> Iterator[_K]:
        """Iterate over the keys. If the mapping changes meanwhile, each key that stays still comes exactly once."""

    def __len__(self) -> int: ...
    @property
    def parts(self) -> tuple[dict[_K, _V], ...]:
        """Return the parts, so that the caller can scan or free them one at a time."""

def large_list(items: Iterable[_T]) -> list[_T]:
    """Return a list that the garbage collector ignores, as scanning a hundred thousand items takes it 50 ms.

    The list must therefore never become part of a reference cycle.
    """
