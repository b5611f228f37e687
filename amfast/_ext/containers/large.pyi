"""Containers for a million items that do not stall the event loop."""

from collections.abc import Hashable, Iterable, Iterator
from types import GenericAlias
from typing import Any, final

@final
class LargeDict[K: Hashable, V]:
    """A mapping that is split into parts, because a dict of a million items stalls the loop for 40 ms as it grows."""

    def __class_getitem__(cls, item: object, /) -> GenericAlias: ...
    def get(self, key: K) -> V | None: ...
    def __getitem__(self, key: K, /) -> V: ...
    def __setitem__(self, key: K, value: V, /) -> None: ...
    def pop(self, key: K) -> V | None:
        """Remove an item, if it exists."""

    def __contains__(self, key: object, /) -> bool: ...
    def __iter__(self) -> Iterator[K]:
        """Iterate over the keys. If the mapping changes meanwhile, each key that stays still comes exactly once."""

    def __len__(self) -> int: ...
    @property
    def parts(self) -> tuple[dict[K, V], ...]:
        """Return the parts, so that the caller can scan or free them one at a time."""

def fit(items: dict[Any, Any]) -> None:
    """Shrink a dict that has lost most of its items. Python does that only after as many others have been added."""

def large_list[T](items: Iterable[T]) -> list[T]:
    """Return a list that the garbage collector ignores, as scanning a hundred thousand items takes it 50 ms.

    The list must therefore never become part of a reference cycle.
    """
