"""Waits for what must come, and for longer than any machine is busy with other things."""

import asyncio
import time
from collections.abc import Callable

PATIENCE_S = 60.0
_POLL_S = 0.005
_PAUSE_MAX_S = 0.1

may_sleep = True
"""The quick tier turns this off."""


def _pause(began_s: float) -> None:
    """Poll less often the longer it takes, as each poll takes the processor from what is waited for."""
    time.sleep(min(max(time.monotonic() - began_s, _POLL_S), _PAUSE_MAX_S))


def wait_until(is_so: Callable[[], object], what: str = "it did not come about") -> None:
    """Wait for something that threads or other processes do."""
    deadline = time.monotonic() + PATIENCE_S
    while not is_so():
        assert time.monotonic() < deadline, what
        _pause(deadline - PATIENCE_S)


async def until(is_so: Callable[[], object], what: str = "it did not come about") -> None:
    """Wait until a condition holds, while the event loop goes on."""
    deadline = time.monotonic() + PATIENCE_S
    while not is_so():
        assert time.monotonic() < deadline, what
        await asyncio.sleep(_POLL_S)


async def loop_iterations(count: int) -> None:
    """Let the event loop run so many times, in each of which it serves all sockets that are ready."""
    for _ in range(count):
        await asyncio.sleep(0)


def eventually[T](poll: Callable[[], T], what: str, within_s: float = PATIENCE_S) -> T:
    """The first true value `poll` returns; AssertionError naming `what` when `within_s` seconds pass first.

    A `poll` that raises OSError (connection refused, reset) or an AssertionError counts as not yet.
    """
    deadline = time.monotonic() + within_s
    last: object = None
    while True:
        try:
            seen = poll()
        except (OSError, AssertionError) as error:
            last = error
        else:
            if seen:
                return seen
            last = seen
        if time.monotonic() >= deadline:
            raise AssertionError(f"not within {within_s:g} s: {what} (last seen: {last!r})")
        _pause(deadline - within_s)


def stays_quiet(seconds: float) -> None:
    """Let real time pass where it is the subject: how long a fault lasts, or when a duplicate would have come."""
    assert may_sleep, "the quick tier must not depend on real time: wait for a condition, or use virtual time"
    time.sleep(seconds)
