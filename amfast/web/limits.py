"""Limits the number of concurrent GETs and the time of a request (docs/development/alertmanager/api.md, Limits)."""

import asyncio
from collections.abc import Awaitable, Iterator
from functools import partial
from typing import Final

from amfast.model.metric import Family
from amfast.runtime.clock import Clock
from amfast.web.message import Handler, Response, WebRequest, text_error

_HTML = (("Content-Type", "text/html; charset=utf-8"),)
SMALL_BYTES: Final = 64 * 1024
"""A shared response up to this size leaves the process's memory at once, and needs no slot."""
WAIT_S: Final = 10.0
"""A GET waits this long for a slot. A client that does not read its response holds one for longer."""
WAITING_MAX: Final = 1000


class RequestLimits:
    """Wraps handlers. A GET holds a slot until its response has left the process's memory.

    A request that finds no free slot waits in a queue, because many browsers ask at once after a change.
    """

    def __init__(self, *, gets_max: int, timeout_s: float | None, timeout_text: str, clock: Clock) -> None:
        self._gets_max = gets_max
        self._timeout_s = timeout_s
        self._timeout_text = timeout_text
        self._clock = clock
        self.gets = 0
        self._queue: dict[asyncio.Future[bool], None] = {}
        self.refused = 0

    def wrap(self, handler: Handler, *, is_shared: bool = False) -> Handler:
        """Wrap a handler in the limits. A request needs no slot while it waits for a response that ``is_shared``."""

        def limited(request: WebRequest) -> Response | Awaitable[Response]:
            if request.method != "GET":
                result = handler(request)
                if isinstance(result, Response):
                    return self._bounded(result)
                return self._timed(result)
            if is_shared:
                result = handler(request)
                return result if isinstance(result, Response) else self._shared(result)
            if self.gets >= self._gets_max:
                return self._queued(handler, request)
            self.gets += 1
            return self._in_slot(handler, request)

        return limited

    def _in_slot(
        self, handler: Handler, request: WebRequest, waited_s: float = 0.0
    ) -> Response | Awaitable[Response]:
        """Answer a request that holds a slot, and release the slot when the response is sent."""
        try:
            result = handler(request)
        except BaseException:
            self._leave()
            raise
        if isinstance(result, Response):
            result.when_sent(self._leave)
            return self._bounded(result, waited_s)
        return self._held(self._timed(result, waited_s))

    async def _held(self, awaitable: Awaitable[Response]) -> Response:
        try:
            response = await awaitable
        except BaseException:
            self._leave()
            raise
        response.when_sent(self._leave)
        return response

    async def _queued(self, handler: Handler, request: WebRequest) -> Response:
        began_us = self._clock.monotonic_us()
        if not await self._enter():
            return self._refuse()
        result = self._in_slot(handler, request, (self._clock.monotonic_us() - began_us) / 1e6)
        return result if isinstance(result, Response) else await result

    async def _shared(self, awaitable: Awaitable[Response]) -> Response:
        response = await self._timed(awaitable)
        if response.parts is not None or len(response.body) > SMALL_BYTES:
            if not await self._enter():
                return self._refuse()
            response.when_sent(self._leave)
        return response

    async def _enter(self) -> bool:
        """Wait for a slot, and return whether one became free in time."""
        if self.gets < self._gets_max:
            self.gets += 1
            return True
        if len(self._queue) >= WAITING_MAX:
            return False
        waiter: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        self._queue[waiter] = None
        wait_s = WAIT_S if self._timeout_s is None else min(WAIT_S, self._timeout_s)
        timer = self._clock.call_later(wait_s, partial(_answer, waiter, has_slot=False))
        try:
            return await waiter
        except asyncio.CancelledError:
            if waiter.done() and not waiter.cancelled() and waiter.result():
                self._leave()
            raise
        finally:
            timer.cancel()
            self._queue.pop(waiter, None)

    def _leave(self) -> None:
        """Pass the slot to the request that has waited longest, if there is one."""
        while self._queue:
            waiter = next(iter(self._queue))
            del self._queue[waiter]
            if _answer(waiter, has_slot=True):
                return
        self.gets -= 1

    def _refuse(self) -> Response:
        self.refused += 1
        text = f"Limit of concurrent GET requests reached ({self._gets_max}), try again later.\n"
        return text_error(503, text)

    def _bounded(self, response: Response, used_s: float = 0.0) -> Response:
        """Limit a streamed response to the time that the request has left."""
        if response.parts is not None and self._timeout_s is not None:
            response.seconds_left = max(self._timeout_s - used_s, 0.0)
        return response

    async def _timed(self, awaitable: Awaitable[Response], used_s: float = 0.0) -> Response:
        if self._timeout_s is None:
            return await awaitable
        start_us = self._clock.monotonic_us()
        task = asyncio.ensure_future(awaitable)
        timer = self._clock.call_later(max(self._timeout_s - used_s, 0.0), task.cancel)
        try:
            await asyncio.wait((task,))
        finally:
            timer.cancel()
            task.cancel()
        if task.cancelled():
            return Response(503, f"{self._timeout_text}\n".encode(), _HTML)
        return self._bounded(task.result(), used_s + (self._clock.monotonic_us() - start_us) / 1e6)

    def metrics(self, *others: RequestLimits) -> Iterator[Family]:
        """Yield the sums of these limits and the others."""
        gets = sum(limits.gets for limits in (self, *others))
        refused = sum(limits.refused for limits in (self, *others))
        yield Family(
            "alertmanager_http_requests_in_flight",
            "gauge",
            "GET requests being answered.",
            [(("get",), float(gets))],
            ("method",),
        )
        yield Family(
            "alertmanager_http_concurrency_limit_exceeded_total",
            "counter",
            "GET requests refused because too many were being answered.",
            [(("get",), float(refused))],
            ("method",),
        )


def _answer(waiter: asyncio.Future[bool], *, has_slot: bool) -> bool:
    """Wake a waiter, and return whether it was still waiting."""
    if waiter.done():
        return False
    waiter.set_result(has_slot)
    return True
