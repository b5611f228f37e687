"""Sets of small numbers, kept as the bits of one."""

def with_bits(numbers: list[int], count: int) -> int:
    """A number with these bits set. They are smaller than ``count``, and may come twice."""

def bits_of(some: int) -> list[int]:
    """The bits that are set, the lowest first."""
