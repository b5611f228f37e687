"""Reports the metrics of this process, under the names that all Prometheus clients use."""

import contextlib
import os
import resource
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from amfast.model.metric import Family, single

_PROC: Final = Path("/proc")
_STAT: Final = _PROC / "self/stat"
_FILES: Final = _PROC / "self/fd"
_NETSTAT: Final = _PROC / "self/net/netstat"
_UNLIMITED: Final = 2**64 - 1
"""Other Prometheus clients show this value where there is no limit."""
# Fields of /proc/self/stat behind the name of the program, which may hold spaces (proc(5)).
_USER, _SYSTEM, _START, _VIRTUAL, _RESIDENT = 11, 12, 19, 20, 21


class ProcessMetrics:
    """Reads the metrics of this process from ``/proc``. A system without it has none."""

    def __init__(self, now_ns: int) -> None:
        self._ticks = os.sysconf("SC_CLK_TCK")
        self.started_ns = 0
        """The process was started at this wall time."""
        with contextlib.suppress(OSError):
            after_boot_ns = int(_stat_fields()[_START]) * 10**9 // self._ticks
            # /proc/stat has the time of the boot too, but systemd's ProcSubset=pid hides that file.
            booted_ns = now_ns - time.clock_gettime_ns(time.CLOCK_BOOTTIME)
            self.started_ns = booted_ns + after_boot_ns

    def metrics(self) -> Iterator[Family]:
        with contextlib.suppress(OSError):
            yield from self._used()
        with contextlib.suppress(OSError, ValueError):
            yield from _traffic()

    def _used(self) -> Iterator[Family]:
        stat = _stat_fields()
        cpu_s = (int(stat[_USER]) + int(stat[_SYSTEM])) / self._ticks
        files, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
        memory, _ = resource.getrlimit(resource.RLIMIT_AS)
        memory = _UNLIMITED if memory == resource.RLIM_INFINITY else memory
        yield single("process_cpu_seconds_total", "counter", "CPU time that this process has used.", cpu_s)
        yield single("process_max_fds", "gauge", "Files and connections that it can have open.", files)
        yield single("process_open_fds", "gauge", "Files and connections that it has open.", _open_files())
        resident = int(stat[_RESIDENT]) * resource.getpagesize()
        yield single("process_resident_memory_bytes", "gauge", "Memory that it uses.", resident)
        started_s = self.started_ns / 1e9
        yield single("process_start_time_seconds", "gauge", "When it was started.", started_s)
        yield single(
            "process_virtual_memory_bytes", "gauge", "Address space that it uses.", int(stat[_VIRTUAL])
        )
        yield single("process_virtual_memory_max_bytes", "gauge", "Address space that it may use.", memory)


def _open_files() -> int:
    """Since Linux 6.2 the folder's size is that number. Reading it lets a busy thread run before each entry."""
    return _FILES.stat().st_size or sum(1 for _ in _FILES.iterdir())


def _stat_fields() -> list[bytes]:
    return _STAT.read_bytes().rpartition(b")")[2].split()


def _traffic() -> Iterator[Family]:
    """Yield the traffic of the whole network namespace, because the system does not count it by process."""
    names, values = (
        line.split() for line in _NETSTAT.read_bytes().split(b"\n") if line.startswith(b"IpExt:")
    )
    counted = dict(zip(names, values, strict=True))
    for name, field, text in (
        ("receive", b"InOctets", "Bytes of IP packets received by this machine or container."),
        ("transmit", b"OutOctets", "Bytes of IP packets sent by this machine or container."),
    ):
        yield single(f"process_network_{name}_bytes_total", "counter", text, int(counted[field]))
