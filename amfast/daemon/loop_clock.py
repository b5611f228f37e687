"""The clock of a running node: the system's wall time and the event loop's own time."""

import asyncio
import time
from collections.abc import Callable

from amfast._ext.http.request_timer import monotonic_us
from amfast.daemon.garbage import collect_young
from amfast.runtime.clock import Timer
from amfast.runtime.pacer import Pacer


class LoopClock:
    """A :class:`amfast.runtime.clock.Clock` for the event loop that runs when it is made."""

    def __init__(self) -> None:
        loop = asyncio.get_running_loop()
        pacer = Pacer(loop, monotonic_us, collect_young)
        self.pause, self.queue_up = pacer.pause, pacer.queue_up
        self.call_later: Callable[..., Timer] = loop.call_later

    # No method wraps these functions, ``pause`` or ``call_later``: requests, notifications and probes call them often.
    now_ns = staticmethod(time.time_ns)
    monotonic_us = staticmethod(monotonic_us)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


class FlushClock(LoopClock):
    """The clock of flushes. It has its own queue, so that requests do not wait behind thousands of groups."""

    async def sleep(self, seconds: float) -> None:
        """Sleep and then pause, because the sleeps of thousands of flushes may end at the same time."""
        await asyncio.sleep(seconds)
        await self.pause()


def local_offset_s(wall_ns: int) -> int:
    """Return how many seconds the time zone of this machine is ahead of UTC at a wall time."""
    return time.localtime(wall_ns // 1_000_000_000).tm_gmtoff
