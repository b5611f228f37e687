from collections.abc import Iterable, Iterator
from typing import Self, final

@final
class HashTable:
    """A set of hashes of 64 bits, signed or not. Each may have a number of 32 bits. None can be removed."""

    def __new__(cls, hashes: Iterable[int] = ()) -> Self: ...
    def __len__(self) -> int: ...
    def __contains__(self, key: object, /) -> bool: ...
    def __iter__(self) -> Iterator[int]:
        """Yield the hashes as signed numbers. None may be added meanwhile."""

    def add(self, key: int) -> bool:
        """Add a hash, and return whether it is new."""

    def update(self, hashes: Iterable[int]) -> None: ...
    def put(self, key: int, number: int) -> None:
        """Add a hash, and set its number."""

    def number_of(self, key: int) -> int:
        """0 if the hash is missing or has got no number."""

    def has_any(self, hashes: Iterable[int]) -> bool: ...
    def has_all(self, hashes: Iterable[int]) -> bool: ...
