"""Helps with work that would block the event loop: it runs in a thread, or as a generator of short steps."""

from collections import deque
from collections.abc import Awaitable, Callable, Generator, Iterable, Iterator
from itertools import islice
from typing import Any, Final, Protocol, cast

from amfast._ext.containers.large import LargeDict

STEP_ITEMS: Final = 100
"""Long work handles this many alerts, groups or silences between two pauses.

Steps are short, so that the pacer can stop close to the end of its budget.
"""
STEP_BYTES: Final = 64 << 10
"""Long work reads or writes this many bytes between two pauses."""


class RunInThread(Protocol):
    """Runs a function off the event loop and returns its result, as ``asyncio.to_thread`` does."""

    def __call__[T](self, work: Callable[[], T], /) -> Awaitable[T]: ...


def exhaust(work: Iterator[None]) -> None:
    """Run all steps without a pause."""
    for _ in work:
        pass


def completed[T](work: Generator[None, None, T]) -> T:
    """Run all steps without a pause, and return the result."""
    while True:
        try:
            next(work)
        except StopIteration as end:
            return cast("T", end.value)


async def in_steps[T](work: Generator[None, None, T], pause: Callable[[], Awaitable[None]]) -> T:
    """Run the work with a pause after each step, and return its result."""
    while True:
        try:
            next(work)
        except StopIteration as end:
            return cast("T", end.value)
        await pause()


def batches[T](items: Iterable[T]) -> Iterator[list[T]]:
    """Yield the items of any iterable in lists, one for each step."""
    remaining = iter(items)
    while batch := list(islice(remaining, STEP_ITEMS)):
        yield batch


def emptying(
    container: LargeDict[Any, Any] | dict[Any, Any] | list[Any] | deque[Any],
) -> Generator[None]:
    """Empty a container in steps, because freeing many objects at once blocks the event loop too."""
    if isinstance(container, LargeDict):
        for part in container.parts:
            yield from emptying(part)
        return
    while container and isinstance(container, list):
        del container[-STEP_ITEMS:]
        yield
    pop = container.popitem if isinstance(container, dict) else container.pop
    while container:
        for _ in range(min(len(container), STEP_ITEMS)):
            pop()
        yield
