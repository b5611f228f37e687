"""Has Python look for cycles among few objects at a time, as nothing else goes on meanwhile."""

from __future__ import annotations

import gc
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Final

from amfast._ext.runtime.allocator import give_back, young_objects

YOUNG_OBJECTS: Final = 1_500
"""So many new objects are looked through at once, which takes a millisecond. Hardly any is part of a cycle."""
LEFT_OBJECTS: Final = 1_000
"""So few are left for later. To count more again and again would take longer than to look through them once."""
YOUNG_ROUNDS: Final = 0 if sys.version_info < (3, 14) else 20
"""How often that is done before Python looks once more at what was left. After many rounds this would take a twentieth
of a second. Since Python 3.14 it looks at a part of all objects each time, which is the smaller the higher this is."""
OLD_ROUNDS: Final = (1 << 31) - 1
"""How often it does that before it looks at all objects: never, as that may take a second. See :class:`LeakGuard`."""
GUARD_INTERVAL_S: Final = 6 * 3600
GROWTH: Final = 1.5
LEAKED_OBJECTS: Final = 1_000
"""If fewer are found, memory has grown for another reason."""


def settle() -> None:
    """Have Python never look again for cycles among the objects that exist after the start."""
    gc.collect()
    gc.freeze()
    give_back()
    gc.set_threshold(YOUNG_OBJECTS, YOUNG_ROUNDS, OLD_ROUNDS)


def collect_young() -> None:
    """Look through the new objects, if there are enough.

    Python goes by how many more objects there are than before. While new ones replace old ones, as with each flush, it
    lets any number of them pile up, and at last looks through all at once.
    """
    if gc.isenabled() and young_objects() > LEFT_OBJECTS:
        gc.collect(1 if gc.get_count()[1] > YOUNG_ROUNDS else 0)


def resident_pages() -> int:
    """The memory of this process; 0 where the system does not tell."""
    try:
        return int(Path("/proc/self/statm").read_bytes().split()[1])
    except OSError:
        return 0


class LeakGuard:
    """Has Python look through all objects after all, if memory keeps growing.

    What happens often leaves no cycles. But the templates of an earlier configuration do, and rare errors in libraries.
    """

    def __init__(self, memory: Callable[[], int] = resident_pages) -> None:
        self._memory = memory
        self._needed: int | None = None
        """The memory that the node is known to need."""

    async def look(self) -> None:
        """To be called every :data:`GUARD_INTERVAL_S`."""
        taken = self._memory()
        if (
            self._needed is None
            or taken < self._needed
            or (taken > GROWTH * self._needed and gc.collect() < LEAKED_OBJECTS)
        ):
            self._needed = taken
