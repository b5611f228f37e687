"""Posts events to a server, one in a request or several in a JSON array."""

import asyncio
import contextlib
import logging
from collections import deque
from collections.abc import Awaitable, Callable
from typing import Final
from urllib.parse import urlsplit

from amfast.config.http import HttpConfig
from amfast.config.observability import WebhookOutput as WebhookConfig
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks
from amfast.telemetry.recorder.metrics import RecorderCounts
from amfast.telemetry.recorder.outputs import CLOSE_S, RecordedEvent, form_of
from amfast.telemetry.recorder.queued import Queued

Post = Callable[[str, bytes, float, HttpConfig], Awaitable[str]]
"""This posts a body to a URL within some seconds. It returns the reason if that failed, or an empty text."""

_TIMEOUT_NS: Final = 10_000_000_000
_WORKERS: Final = 4
_ATTEMPTS: Final = 3
_PAUSE_NS: Final = 500_000_000
_PAUSE_MAX_S: Final = 30.0
_BATCH_EVENTS: Final = 100
_BATCH_BYTES: Final = 1 << 20
_BATCH_WAIT_NS: Final = 100_000_000
_NS: Final = 1e9


class WebhookSink(Queued):
    """Posts events with several requests at the same time."""

    def __init__(
        self, config: WebhookConfig, post: Post, *, clock: Clock, counts: RecorderCounts, log: logging.Logger
    ) -> None:
        self._url = "" if config.url is None else config.url.reveal()
        super().__init__(f"webhook:{config.name or shown_url(self._url)}", counts, log)
        self._form = form_of(config.name)
        self._http = config.http_config or HttpConfig()
        self._timeout_s = (config.timeout_ns or _TIMEOUT_NS) / _NS
        self._attempts = config.max_retries if config.max_retries > 0 else _ATTEMPTS
        self._pause_s = (config.retry_backoff_ns or _PAUSE_NS) / _NS
        self._batch = _Batching(config) if config.batch else None
        self._post = post
        self._clock = clock
        self._turn = asyncio.Lock()
        """The worker that waits for more events for its request holds this lock."""
        workers = config.workers if config.workers > 0 else _WORKERS
        self._tasks = Tasks(clock)
        self._workers = [self._tasks.keep(self._work) for _ in range(workers)]

    def encode(self, entry: RecordedEvent) -> bytes:
        return entry.in_form(self._form)

    async def close(self, within_s: float = CLOSE_S) -> None:
        """Post the remaining events within the time limit. Attempts that are still running after it are cancelled."""
        self._is_closing = True
        self._wakeup.set()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(within_s):
                await asyncio.wait(self._workers)
        cut_off = sum(worker.cancel() for worker in self._workers)
        if cut_off:
            attrs = {"output": self.name, "requests": cut_off}
            self._log.warning("Posting events was cut off", extra={"attrs": attrs})
        await asyncio.gather(*self._workers, return_exceptions=True)
        self._workers.clear()  # The traceback of a cancelled task refers back to this output.
        if self._waiting:
            self._drop(len(self._waiting), "the output ends")
            self._waiting.clear()

    async def _work(self) -> None:
        while True:
            async with self._turn:
                body = await self._next()
            if body is None:
                return
            await self._deliver(body)

    async def _next(self) -> bytes | None:
        """Return the body of the next request; None if none is left and none will come."""
        while not self._waiting:
            if self._is_closing:
                return None
            self._wakeup.clear()
            await self._wakeup.wait()
        if self._batch is None:
            return self._waiting.popleft()
        await self._wait_for_more(self._batch)
        return self._batch.take(self._waiting)

    async def _wait_for_more(self, batch: _Batching) -> None:
        """Return when a request is full, or its waiting time is over."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(batch.wait_s):
                while not self._is_closing and not batch.is_full(self._waiting):
                    self._wakeup.clear()
                    await self._wakeup.wait()

    async def _deliver(self, body: bytes) -> None:
        pause_s = self._pause_s
        for attempt in range(1, self._attempts + 1):
            problem = await self._post(self._url, body, self._timeout_s, self._http)
            if not problem:
                return
            attrs = {"output": self.name, "attempt": attempt, "err": problem}
            self._log.warning("Posting events failed", extra={"attrs": attrs})
            if attempt < self._attempts:
                await self._clock.sleep(min(pause_s, _PAUSE_MAX_S))
                pause_s *= 2
        attrs = {"output": self.name, "attempts": self._attempts}
        self._log.error("Events given up, the server did not take them", extra={"attrs": attrs})


class _Batching:
    """Decides how many events go into one request: as many as fit, but at least one."""

    def __init__(self, config: WebhookConfig) -> None:
        self._events = config.batch_max_events or _BATCH_EVENTS
        self._bytes = config.batch_max_bytes or _BATCH_BYTES
        self.wait_s = (config.batch_flush_interval_ns or _BATCH_WAIT_NS) / _NS

    def is_full(self, waiting: deque[bytes]) -> bool:
        return self._fitting(waiting)[1]

    def take(self, waiting: deque[bytes]) -> bytes:
        count, _ = self._fitting(waiting)
        return b"[" + b",".join(waiting.popleft() for _ in range(count)) + b"]"

    def _fitting(self, waiting: deque[bytes]) -> tuple[int, bool]:
        """Return how many waiting events go into one request, and whether it is full then."""
        size = 2  # The brackets of the array take two bytes.
        for count, event in enumerate(waiting):
            added_bytes = len(event) + (count > 0)
            if count == self._events or (count and size + added_bytes > self._bytes):
                return count, True
            size += added_bytes
        return len(waiting), len(waiting) >= self._events or size >= self._bytes


def shown_url(url: str) -> str:
    """Return the server of a URL. The rest may be secret, and many people can see metrics."""
    try:
        parts = urlsplit(url)
    except ValueError:
        return "<invalid>"
    path = parts.path if parts.path in ("", "/") else "/<secret>"
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{path}"
