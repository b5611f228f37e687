"""Waits for what must come, and for longer than any machine is busy with other things."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable

PATIENCE_S = 60.0
_LOOK_S = 0.005


def wait_until(is_so: Callable[[], object], what: str = "it did not come about") -> None:
    """Wait for something that threads or other processes do."""
    deadline = time.monotonic() + PATIENCE_S
    while not is_so():
        assert time.monotonic() < deadline, what
        time.sleep(_LOOK_S)


async def until(is_so: Callable[[], object], what: str = "it did not come about") -> None:
    """Wait until a condition holds, while the event loop goes on."""
    deadline = time.monotonic() + PATIENCE_S
    while not is_so():
        assert time.monotonic() < deadline, what
        await asyncio.sleep(_LOOK_S)
