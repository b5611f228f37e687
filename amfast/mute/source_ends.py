"""Knows which alerts that may inhibit others end next."""

from collections.abc import Callable, Iterator
from heapq import heappop, heappush, heapreplace
from typing import Final

from amfast._ext.containers.large import LargeDict
from amfast.mute.inhibition_buckets import InhibitionSource
from amfast.runtime.slices import STEP_ITEMS, batches, emptying

EXPIRED_MAX: Final = 10 * STEP_ITEMS
"""One call of :meth:`SourceEnds.expire` looks at this many entries."""
NEVER: Final = 1 << 80
"""The end of an alert without one."""

_End = tuple[int, int]
"""A time and the key of a source."""


class SourceEnds:
    """A heap of the ends of sources. An entry whose time is not its source's ``queued_ns`` is outdated, and dropped."""

    def __init__(self, sources: LargeDict[int, InhibitionSource]) -> None:
        self._sources = sources
        self._heap: list[_End] = []
        self._new_heap: list[_End] | None = None
        """One that is being made without the entries that do not count."""

    def __len__(self) -> int:
        return len(self._heap)

    @property
    def next_ns(self) -> int:
        """No source ends before. It may be too early."""
        return self._heap[0][0] if self._heap else NEVER

    def add(self, source: InhibitionSource) -> None:
        """Queue a source for the time that it has noted."""
        heappush(self._heap, (source.queued_ns, source.key))
        if self._new_heap is not None:
            heappush(self._new_heap, (source.queued_ns, source.key))

    def expire(self, now_ns: int, forget: Callable[[int], object]) -> bool:
        """Call ``forget`` with the keys of sources that have ended. The result is False if more are left."""
        heap = self._heap
        for _ in range(EXPIRED_MAX):
            if not heap or heap[0][0] > now_ns:
                return True
            end_ns, key = heap[0]
            source = self._sources.get(key)
            if source is None or source.queued_ns != end_ns:
                heappop(heap)
            elif source.end_ns > now_ns:
                source.queued_ns = source.end_ns
                heapreplace(heap, (source.end_ns, key))
                if self._new_heap is not None:
                    heappush(self._new_heap, (source.end_ns, key))
            else:
                heappop(heap)
                forget(key)
        return False

    def tidy(self) -> Iterator[None]:
        """Drop entries that do not count, if there are many, in steps.

        Alerts that come and go, each time with an end far away, leave more behind than there are sources.
        """
        if len(self._heap) <= 2 * len(self._sources) + EXPIRED_MAX:
            return
        heap = self._new_heap = []
        for part in self._sources.parts:
            for keys in batches(list(part)):
                for key in keys:
                    source = self._sources.get(key)
                    if source is not None:
                        heappush(heap, (source.queued_ns, key))
                yield
        old, self._heap, self._new_heap = self._heap, heap, None
        yield from emptying(old)
