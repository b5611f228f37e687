"""Sets of small numbers, stored as the bits of an integer."""

def with_bits(numbers: list[int], count: int) -> int:
    """Return an integer with these bits set. They are smaller than ``count``, and may be repeated."""

def bits_of(bitset: int) -> list[int]:
    """Return the positions of the set bits, the lowest first."""
