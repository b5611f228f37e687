"""The queue of the outputs that send events over the network."""

import asyncio
import logging
from collections import deque
from collections.abc import Sequence
from typing import Final

from amfast.telemetry.recorder.metrics import RecorderCounts

QUEUE_MAX: Final = 1024


class Queued:
    """A bounded queue. When it is full, further events are dropped, counted and logged."""

    def __init__(
        self, name: str, counts: RecorderCounts, log: logging.Logger, queue_max: int = QUEUE_MAX
    ) -> None:
        self.name = name
        self._counts = counts
        counts.output_drops[name] += 0  # The series then exists from the start.
        self._log = log
        self._queue_max = queue_max
        self._waiting: deque[bytes] = deque()
        self._wakeup = asyncio.Event()
        """This is set when another event waits, or when no more will come."""
        self._is_closing = False

    async def write(self, payloads: Sequence[bytes]) -> str:
        """Queue as many payloads as fit, and drop the rest. A drop is not reported as a failure."""
        room = max(self._queue_max - len(self._waiting), 0)
        self._waiting.extend(payloads[:room])
        if len(payloads) > room:
            self._drop(len(payloads) - room, "the queue is full")
        self._wakeup.set()
        return ""

    def _drop(self, count: int, reason: str) -> None:
        self._counts.output_drops[self.name] += count
        attrs = {"output": self.name, "events": count, "err": reason}
        self._log.warning("Events dropped", extra={"attrs": attrs})
