"""Cuts long texts into parts, because Python runs no other thread during one operation on a text."""

from typing import Final

PART_CHARS: Final = 1 << 16
"""Most operations take a tenth of a millisecond for a part of this length, and some a whole one."""


def parts_of(text: str) -> list[str]:
    """The text, or its parts if it is long."""
    if len(text) <= PART_CHARS:
        return [text]
    return [text[start : start + PART_CHARS] for start in range(0, len(text), PART_CHARS)]
