"""Finds out how much memory the process has, and how much it may have.

The limit is the lowest of its cgroups, ``--memory.limit`` and the machine's total memory. What else runs in the node's
own container or unit counts against the limit of that, because the kernel would kill them together. Other neighbours,
swap and the cache of files do not count.
"""

import ctypes
import mmap
import os
import re
import struct
import sys
from collections.abc import Iterator
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from amfast.memory.estimates import OBJECT_BYTES

OF_CGROUP: Final = "its cgroup"
_USED: Final = "anon|shmem|sock|kernel_stack|pagetables|slab_unreclaimable|total_rss|total_shmem"
"""These are the fields of ``memory.stat`` that the kernel cannot take back. The last two are of version 1."""
_LIMITS: Final = {"cgroup": ("memory.limit_in_bytes",), "cgroup2": ("memory.max", "memory.high")}
"""Above ``memory.high`` the kernel kills nobody, but without swap it slows the process down to nearly a halt."""
_NUMBER: Final = r"([0-9]{1,20})\b"
_STATM: Final = re.compile(rf"\d+ {_NUMBER} {_NUMBER}")
_LIMIT: Final = re.compile(rf"\b{_NUMBER}")
_USED_LINE: Final = re.compile(rf"\n(?:{_USED})[ \t]+{_NUMBER}")
_INHERITED_LINE: Final = re.compile(rf"\nhierarchical_memory_limit[ \t]+{_NUMBER}")
_READ_BYTES: Final = 8192
_NONE_IN_VERSION_1: Final = 1 << 62
"""Version 1 shows a number near 2**63 for a cgroup without a limit."""
_SYSINFO: Final = struct.Struct("l9LH2LI8x")
"""The answer of sysinfo(2), of which two fields give the machine's memory."""
_TOTAL_RAM, _MEM_UNIT = 4, 13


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


class _Cgroup(NamedTuple):
    """The paths of a cgroup's files, and whether the cgroup is the node's own."""

    limits: list[str]
    stat: str
    is_own: bool


class KernelMemory:
    """Reads ``/proc`` and the cgroup's files below ``root``. It takes what it cannot read for absent."""

    def __init__(self, flag_bytes: int | None = None, root: Path = Path("/")) -> None:
        self._statm = str(root / "proc/self/statm")
        self._most_blocks = self._own_at_most_blocks = self._least_own_since = 0
        self._cgroups = list(_cgroups(root))
        fixed = (
            MemoryLimit(flag_bytes or 0, 0, "--memory.limit"),
            MemoryLimit(_machine_bytes(root), 0, "the machine"),
        )
        self._fixed_limits = [limit for limit in fixed if limit.limit_bytes]

    def own_bytes(self) -> int:
        """What this process takes now; 0 if that cannot be measured. Asking costs some microseconds."""
        # Of the resident pages, those of files are taken away. gVisor names none of those, which errs on the safe side.
        pages = _STATM.match(_text_of(self._statm))
        return (int(pages[1]) - int(pages[2])) * mmap.PAGESIZE if pages else 0

    def reusable_bytes(self, own_bytes: int) -> int:
        """A low estimate of how much of ``own_bytes`` is free for objects, as Python returns only whole arenas."""
        blocks = sys.getallocatedblocks()
        self._least_own_since = min(self._least_own_since, own_bytes)
        returned_bytes = self._own_at_most_blocks - self._least_own_since
        reusable_bytes = (self._most_blocks - blocks) * OBJECT_BYTES - returned_bytes
        if reusable_bytes <= 0:
            self._most_blocks, self._own_at_most_blocks, self._least_own_since = blocks, own_bytes, own_bytes
        return max(reusable_bytes, 0)

    def limit(self) -> MemoryLimit | None:
        """The limit that leaves this process the least; None if none is known. Asking reads several files."""
        if not (own_bytes := self.own_bytes()):
            return None
        limits = (*self._cgroup_limits(own_bytes), *self._fixed_limits)
        return min(limits, key=lambda limit: limit.capacity_bytes, default=None)

    def _cgroup_limits(self, own_bytes: int) -> Iterator[MemoryLimit]:
        for number, cgroup in enumerate(self._cgroups):
            limits = list(map(int, _LIMIT.findall(" ".join(map(_text_of, cgroup.limits)))))
            if not limits or (number and min(limits) >= _NONE_IN_VERSION_1):
                continue
            stat = "\n" + _text_of(cgroup.stat)
            # In version 1 a cgroup shows the limits of its parents too, even if those are not mounted.
            limit_bytes = min([*limits, *map(int, _INHERITED_LINE.findall(stat))])
            if 0 < limit_bytes < _NONE_IN_VERSION_1:
                used_bytes = sum(map(int, _USED_LINE.findall(stat))) if cgroup.is_own else 0
                yield MemoryLimit(limit_bytes, max(used_bytes - own_bytes, 0), OF_CGROUP)


def _machine_bytes(root: Path) -> int:
    """Return 0 if unknown. LXC shows a container its own memory in meminfo, but ``ProcSubset=pid`` hides that file."""
    total = re.search(rf"(?m)^MemTotal:[ \t]+{_NUMBER}", _text_of(root / "proc/meminfo"))
    if total and int(total[1]):
        return int(total[1]) << 10
    # os.sysconf makes the same call, but glibc then returns an arbitrary number if a sandbox rejects the call.
    sysinfo = getattr(ctypes.CDLL(None), "sysinfo", None)
    answer = ctypes.create_string_buffer(_SYSINFO.size)
    if sysinfo is None or sysinfo(answer) != 0:
        return 0
    values: tuple[int, ...] = _SYSINFO.unpack(answer.raw)
    return values[_TOTAL_RAM] * values[_MEM_UNIT]


def _cgroups(root: Path) -> Iterator[_Cgroup]:
    """Yield the process's cgroup, which is the node's own, and each above it.

    The topmost is its own too: if that has a limit at all, it is that of a container.
    """
    memberships = re.findall(r"(?m)^\d+:([^:\n]*):(.*)", _text_of(root / "proc/self/cgroup"))
    paths = {
        "cgroup" if controllers else "cgroup2": PurePosixPath(path)
        for controllers, path in memberships
        if not controllers or "memory" in controllers.split(",")
    }
    mounts = re.findall(
        r"(?m)^(?:\S+ ){3}(\S+) (\S+) .* - (cgroup2?) .* (\S+)$", _text_of(root / "proc/self/mountinfo")
    )
    for mounted_path, mount_point, kind, options in mounts:
        # The controller of memory belongs to version 1, if that has it.
        if kind != min(paths, default="") or (kind == "cgroup" and "memory" not in options.split(",")):
            continue
        # A container may see the host's name of its cgroup, although only that cgroup is mounted.
        is_below = paths[kind].is_relative_to(mounted_path) and ".." not in paths[kind].parts
        own = paths[kind].relative_to(mounted_path) if is_below else PurePosixPath()
        for path in (own, *own.parents):
            folder = root / mount_point.lstrip("/") / path
            limits = [str(folder / name) for name in _LIMITS[kind]]
            yield _Cgroup(limits, str(folder / "memory.stat"), is_own=path == own or not path.parts)


def _text_of(file: Path | str) -> str:
    """The text of a file of the kernel; empty if this system lacks it or hides it."""
    # The node reads several of these files every two seconds, and a file object would double the cost.
    content = b""
    try:
        descriptor = os.open(file, os.O_RDONLY)
        try:
            while part := os.read(descriptor, _READ_BYTES):
                content += part
        finally:
            os.close(descriptor)
    except OSError:
        return ""
    return content.decode(errors="surrogateescape")
