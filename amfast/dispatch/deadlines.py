"""When flushes under way are given up."""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Callable, Iterator
from typing import Final, Generic, TypeVar

from amfast.model.clock import Clock, Timer

APART_US: Final = 10_000
"""Those that are due so close to one another are seen to together."""
AT_ONCE: Final = 4
"""Thousands may hang, and so be late, at one time. Each then takes a third of a millisecond to tell of it."""

_NEVER_US: Final = 1 << 62

T = TypeVar("T")


class Deadlines(Generic[T]):
    """Nearly all flushes end long before their time, so one timer does for all of them."""

    def __init__(self, clock: Clock, give_up: Callable[[T], None]) -> None:
        self._buckets: dict[int, dict[T, int]] = {}
        """The monotonic time of each flush, by that time in units of :data:`APART_US`."""
        self._numbers: list[int] = []
        """Of the buckets, in order. None of them is empty."""
        self._clock = clock
        self._give_up = give_up
        self._timer: Timer | None = None
        self._next_us = _NEVER_US
        """When the next look at them is due."""

    def add(self, flush: T, due_us: int) -> None:
        """Give it up then, unless it has ended."""
        number = due_us // APART_US
        bucket = self._buckets.get(number)
        if bucket is None:
            bucket = self._buckets[number] = {}
            insort(self._numbers, number)
        bucket[flush] = due_us
        if due_us < self._next_us:
            self._look_at(due_us)

    def discard(self, flush: T, due_us: int) -> None:
        """Hear that a flush has ended that was added with this time."""
        number = due_us // APART_US
        bucket = self._buckets.get(number)
        if bucket is not None:
            bucket.pop(flush, None)
            if not bucket:
                del self._buckets[number]
                del self._numbers[bisect_left(self._numbers, number)]

    def latest_first(self) -> Iterator[T]:
        """Those that are under way. Any may end meanwhile."""
        for number in self._numbers[::-1]:
            yield from reversed(list(self._buckets.get(number, ())))

    def clear(self) -> None:
        """Give up nothing any more."""
        self._buckets.clear()
        self._numbers.clear()
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        self._next_us = _NEVER_US

    def _look_at(self, due_us: int) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._next_us = due_us
        wait_s = (due_us - self._clock.monotonic_us()) / 1e6
        self._timer = self._clock.call_later(max(wait_s, 0.0), self._look)

    def _look(self) -> None:
        self._timer = None
        self._next_us = _NEVER_US
        now_us = self._clock.monotonic_us()
        for _ in range(AT_ONCE):
            if not self._numbers:
                return
            flush, due_us = next(iter(self._buckets[self._numbers[0]].items()))
            if due_us > now_us:
                self._look_at(max(due_us, now_us + APART_US))
                return
            self.discard(flush, due_us)
            self._give_up(flush)
        self._look_at(now_us)
