from typing import Self, final

@final
class Pool:
    """Pairs of names and values that many alerts have in common, each stored once with counted references."""

    recycled: int
    """This number grows when the number of a freed pair is reused."""

    def __new__(cls, seed: int = 0) -> Self:
        """``seed`` (64 bit) makes the slots of the hash table unknown to senders."""

    def __len__(self) -> int:
        """Return the number of pairs in the pool."""
