"""Finds out how much memory the process may have, and how much of it the kernel counts as taken.

A limit may be that of the process's cgroup, of a cgroup above it, or of the machine. Other processes share each of
them, so the one that counts is the one that leaves the least to this process. Only memory that the kernel cannot take
back is counted: the cache of files is not.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path, PurePosixPath
from typing import Final, Protocol

from amfast.model.named_tuple import NamedTuple

OF_CGROUP: Final = "its cgroup"
_KIB: Final = 1024
_BLOCK_BYTES: Final = 72
"""The objects of groups and flushes have at least this size on average."""
_OWN_FIELDS: Final = "RssAnon:", "RssShmem:", "VmPTE:"
_V1_FIELDS: Final = "total_rss", "total_shmem"
_V2_FIELDS: Final = "anon", "shmem", "sock", "kernel_stack", "pagetables", "slab_unreclaimable"
_V2_LIMITS: Final = "memory.max", "memory.high"
"""Above ``memory.high`` the kernel kills nobody, but without swap it slows the process down to nearly a halt."""
_NO_V1_LIMIT: Final = 1 << 62
"""Version 1 shows a number near 2**63 for a cgroup without a limit."""


class MemoryLimit(NamedTuple):
    """A limit, and what other processes take of it."""

    limit_bytes: int
    others_bytes: int
    source: str
    """Where the limit is set, in an operator's words."""

    @property
    def capacity_bytes(self) -> int:
        """What is left for this process."""
        return self.limit_bytes - self.others_bytes


class Memory(Protocol):
    """The memory of the machine, as one process sees it."""

    def own_bytes(self) -> int:
        """What this process takes now. Asking costs some microseconds."""
        ...

    def reusable_bytes(self, own_bytes: int, /) -> int:
        """A low estimate of how much of ``own_bytes`` is free for Python's objects.

        Python returns memory only in whole arenas, and after a flood a few objects are left in each.
        """
        ...

    def limit(self) -> MemoryLimit | None:
        """The limit that leaves this process the least; None if none is known. Asking reads several files."""
        ...


class KernelMemory:
    """Reads ``/proc`` and the cgroup's files below ``root``. ``flag_bytes`` takes the place of the machine's memory."""

    def __init__(self, flag_bytes: int | None = None, root: Path = Path("/")) -> None:
        self._flag_bytes = flag_bytes
        self._root = root
        self._status = root / "proc/self/status"
        self._most_blocks = self._own_at_most_blocks = self._least_own_since = 0
        self._cgroups = list(_cgroup_folders(root))

    def own_bytes(self) -> int:
        return _sum_of(_numbers_in(self._status), _OWN_FIELDS) * _KIB

    def reusable_bytes(self, own_bytes: int) -> int:
        blocks = sys.getallocatedblocks()
        self._least_own_since = min(self._least_own_since, own_bytes)
        returned_bytes = self._own_at_most_blocks - self._least_own_since
        reusable_bytes = (self._most_blocks - blocks) * _BLOCK_BYTES - returned_bytes
        if reusable_bytes <= 0:
            self._most_blocks, self._own_at_most_blocks, self._least_own_since = blocks, own_bytes, own_bytes
        return max(reusable_bytes, 0)

    def limit(self) -> MemoryLimit | None:
        return min(self._limits(self.own_bytes()), key=lambda limit: limit.capacity_bytes, default=None)

    def _limits(self, own_bytes: int) -> Iterator[MemoryLimit]:
        for folder in self._cgroups:
            if (limit_and_use := _limit_and_use(folder)) is not None:
                limit_bytes, used_bytes = limit_and_use
                yield MemoryLimit(limit_bytes, max(used_bytes - own_bytes, 0), OF_CGROUP)
        if self._flag_bytes is not None:
            yield MemoryLimit(self._flag_bytes, 0, "--memory.limit")
        elif "MemAvailable:" in (machine := _numbers_in(self._root / "proc/meminfo")):
            total_bytes = _sum_of(machine, ("MemTotal:", "SwapTotal:")) * _KIB
            free_bytes = _sum_of(machine, ("MemAvailable:", "SwapFree:")) * _KIB
            yield MemoryLimit(total_bytes, max(total_bytes - free_bytes - own_bytes, 0), "the machine")


def _cgroup_folders(root: Path) -> Iterator[Path]:
    """Yield the folders of the process's cgroup and of those above it, as far up as they are mounted."""
    paths = {}
    for line in _text_of(root / "proc/self/cgroup").splitlines():
        _, controllers, path = line.split(":", 2)
        if not controllers or "memory" in controllers.split(","):
            paths["cgroup" if controllers else "cgroup2"] = PurePosixPath(path)
    for line in _text_of(root / "proc/self/mountinfo").splitlines():
        mount, _, system = line.partition(" - ")
        kind, *_, options = system.split(" ")
        if kind not in paths or (kind == "cgroup" and "memory" not in options.split(",")):
            continue
        mounted_path, mount_point = mount.split(" ")[3:5]
        # A container may see the host's name of its cgroup, although only that cgroup is mounted.
        is_below = paths[kind].is_relative_to(mounted_path) and ".." not in paths[kind].parts
        below = paths[kind].relative_to(mounted_path) if is_below else PurePosixPath()
        for path_below in (below, *below.parents):
            yield root / mount_point.lstrip("/") / path_below


def _limit_and_use(folder: Path) -> tuple[int, int] | None:
    """The limit of a cgroup and what all its processes take, in bytes; None if it has no limit."""
    stat_file = folder / "memory.stat"
    limits = [int(text) for name in _V2_LIMITS if (text := _text_of(folder / name).strip()).isdecimal()]
    if limits:
        return min(limits), _sum_of(_numbers_in(stat_file), _V2_FIELDS)
    # In version 1 a cgroup shows the limits of its parents too, even if those are not mounted.
    if not (folder / "memory.limit_in_bytes").exists():
        return None
    stat = _numbers_in(stat_file)
    limit_bytes = stat.get("hierarchical_memory_limit", _NO_V1_LIMIT)
    return (limit_bytes, _sum_of(stat, _V1_FIELDS)) if limit_bytes < _NO_V1_LIMIT else None


def _text_of(file: Path) -> str:
    """The text of a file of the kernel; empty if this system lacks it or hides it."""
    try:
        return file.read_bytes().decode(errors="surrogateescape")
    except OSError:
        return ""


def _numbers_in(file: Path) -> dict[str, int]:
    """The lines of a file that begin with a name and a number."""
    rows = (line.split()[:2] for line in _text_of(file).splitlines())
    return {row[0]: int(row[-1]) for row in rows if row and row[-1].isdecimal()}


def _sum_of(numbers: dict[str, int], names: tuple[str, ...]) -> int:
    return sum(numbers.get(name, 0) for name in names)
