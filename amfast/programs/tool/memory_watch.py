"""Ends the tool before it gets a node killed with which it shares a limit on memory.

``kubectl exec`` runs the tool in the node's container, and when a container passes its limit, the kernel kills all its
processes. That is most likely in a flood, when the node has little to spare and somebody lists 100,000 alerts.
A thread watches, because a ``MemoryError`` could be caught, and a replay would then report on half of its work.
"""

import os
import sys
import threading
import time
from typing import Final

from amfast.memory.limit import OF_CGROUP, KernelMemory

SMALL_BYTES: Final = 32 << 20
"""A command that needs less than this always runs, as do `cluster` and `silence add`. A node needs more."""
SHARE: Final = 2 / 3
"""The tool may take this part of what the others leave. The rest is for what it takes between two polls."""
_POLL_S: Final = 0.02


def watch_memory(memory: KernelMemory, name: str) -> None:
    """Begin to watch, if the tool's cgroup has a limit and a process that may be a node."""
    limit = memory.limit()
    if limit is not None and limit.source == OF_CGROUP and limit.others_bytes > SMALL_BYTES:
        threading.Thread(target=_watch, args=(memory, name), daemon=True).start()


def _watch(memory: KernelMemory, name: str) -> None:
    most_bytes = SMALL_BYTES
    while True:
        time.sleep(_POLL_S)
        if (own_bytes := memory.own_bytes()) <= most_bytes:
            continue
        most_bytes = own_bytes
        limit = memory.limit()
        if limit is not None and own_bytes > SHARE * limit.capacity_bytes:
            sys.stderr.write(
                f"{name}: error: stopped at {own_bytes >> 20} MiB of memory, because the other processes here take "
                f"{limit.others_bytes >> 20} of the {limit.limit_bytes >> 20} MiB of {limit.source}, and the kernel "
                "could kill them; ask for less, as with matchers, or run it elsewhere\n\n"
            )
            sys.stderr.flush()
            os._exit(1)
