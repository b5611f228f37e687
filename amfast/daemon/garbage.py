"""Gives freed memory back, and keeps Python's cycle collector to few objects at a time, as it stops the event loop."""

import gc
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Final

from amfast._ext.runtime.allocator import give_back, young_objects

IS_INCREMENTAL: Final = (3, 14) <= sys.version_info < (3, 14, 5)
"""Only these Pythons have the incremental collector. Earlier and later ones collect by generations."""
YOUNG_OBJECTS: Final = 1_500 if IS_INCREMENTAL else 3_000
"""The collector examines this many new objects at once, in a millisecond or two. Hardly any is part of a cycle."""
LEFT_OBJECTS: Final = 1_000
"""Fewer new objects than this are left for later. Counting more repeatedly would cost more than examining them."""
YOUNG_ROUNDS: Final = 20 if IS_INCREMENTAL else -1
"""The survivors of young collections are examined again after more than this many. With -1 they become old at once.

The incremental collector examines a share of all objects each time, which a higher number makes smaller.
"""
OLD_ROUNDS: Final = (1 << 31) - 1
"""Python never starts a full collection, which may take a second. :class:`LeakGuard` starts one if it is needed."""
GIVE_BACK_INTERVAL_S: Final = 20
GUARD_INTERVAL_S: Final = 6 * 3600
GROWTH: Final = 1.5
LEAKED_OBJECTS: Final = 1_000
"""If a full collection frees fewer objects than this, memory has grown for another reason than cycles."""


def freeze_after_start() -> None:
    """Exempt the objects that exist after the start from all later collections."""
    gc.collect()
    gc.freeze()
    give_back()
    gc.set_threshold(YOUNG_OBJECTS, YOUNG_ROUNDS, OLD_ROUNDS)


def collect_young() -> None:
    """Collect the young generation if it is large enough.

    Python goes by how many more objects there are than before. While new ones replace old ones, as with each flush, it
    lets any number of them pile up, and at last examines all at once.
    """
    if gc.isenabled() and young_objects() > LEFT_OBJECTS:
        gc.collect(1 if gc.get_count()[1] >= YOUNG_ROUNDS else 0)


async def give_back_freed() -> None:
    """Give the free pages of the heap back to the system. The node calls this every :data:`GIVE_BACK_INTERVAL_S`.

    By itself the C library only shortens the heap. But the texts of new alerts come to lie behind the buffers of
    messages and lists, so the heap would stay as large as it was in its busiest moment.
    """
    give_back()


def resident_pages() -> int:
    """The resident memory of this process in pages, or 0 where the system does not report it."""
    try:
        return int(Path("/proc/self/statm").read_bytes().split()[1])
    except OSError:
        return 0


class LeakGuard:
    """Starts a full collection if memory keeps growing.

    Neither frequent work nor a reload leaves cycles, but libraries and their rare errors do.
    """

    def __init__(self, memory: Callable[[], int] = resident_pages) -> None:
        self._memory = memory
        self._needed: int | None = None
        """The memory that the node is known to need."""

    async def poll(self) -> None:
        """Collect if memory has grown by half. The node calls this every :data:`GUARD_INTERVAL_S`."""
        in_use = self._memory()
        if self._needed is None or in_use < self._needed:
            self._needed = in_use
        elif in_use > GROWTH * self._needed:
            freed_objects = gc.collect()
            if freed_objects < LEAKED_OBJECTS:
                self._needed = in_use
