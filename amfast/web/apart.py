"""Reads in a thread what is so large that the event loop would stand still."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from threading import Thread
from typing import Final, TypeVar

from amfast.matching.regex import may_be_large
from amfast.runtime.clock import Clock

LARGE_BYTES: Final = 16 * 1024
_LOOK_EVERY_S: Final = 0.002

T = TypeVar("T")


def is_large(text: str) -> bool:
    """Whether it may take milliseconds to read a text with regular expressions."""
    return len(text) > LARGE_BYTES or may_be_large(text)


async def apart(read: Callable[[], T], clock: Clock) -> T:
    """What a thread has read. Raises what it raises."""
    outcome: Future[T] = Future()

    def run() -> None:
        try:
            outcome.set_result(read())
        except Exception as error:  # noqa: BLE001 - it is for who waits
            outcome.set_exception(error)

    thread = Thread(target=run, daemon=True)
    thread.start()
    while thread.is_alive():
        await clock.sleep(_LOOK_EVERY_S)
    return outcome.result()
