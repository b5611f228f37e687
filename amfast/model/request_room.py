"""How much a request of the API may hold, given what the node's budget of memory has granted it."""

from __future__ import annotations

from typing import Final

LEAST_BYTES: Final = 2 << 20
"""A request may always take this much, so that a full node still answers."""
ANSWER_COPIES: Final = 6
"""An answer that is not streamed takes so many times its size until it is sent."""


def room_bytes(granted_bytes: int) -> int:
    return max(granted_bytes, LEAST_BYTES)


def answer_bytes(granted_bytes: int) -> int:
    """The size at which an answer that is not streamed has to end."""
    return room_bytes(granted_bytes) // ANSWER_COPIES
