"""How much a request of the API may hold, given what the node's budget of memory has granted it."""

from __future__ import annotations

from amfast.memory import LEAST_BYTES
from amfast.memory.estimates import ANSWER_COPIES


def room_bytes(granted_bytes: int) -> int:
    return max(granted_bytes, LEAST_BYTES)


def answer_bytes(granted_bytes: int) -> int:
    """The size at which an answer that is not streamed has to end."""
    return room_bytes(granted_bytes) // ANSWER_COPIES
