"""What a request may take: one of a few places for GETs, and a time (docs/alertmanager/api.md, Limits)."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Iterator
from functools import partial
from typing import Final

from amfast.model.metric import Family
from amfast.runtime.clock import Clock
from amfast.web.message import Handler, Request, Response, text_error

_HTML = (("Content-Type", "text/html; charset=utf-8"),)
SMALL_BYTES: Final = 64 * 1024
"""A shared answer that is not longer leaves this process's memory at once, and needs no place."""
WAIT_S: Final = 10.0
"""In line for a place. Whoever does not read an answer keeps one for longer."""
WAITING_MAX: Final = 1000


class Limits:
    """Wraps handlers. A GET holds its place until its response has left this process's memory.

    Whoever finds none waits in line: many pages ask at one time when something has changed.
    """

    def __init__(self, *, gets_max: int, timeout_s: float | None, timeout_text: str, clock: Clock) -> None:
        self._gets_max = gets_max
        self._timeout_s = timeout_s
        self._timeout_text = timeout_text
        self._clock = clock
        self._gets = 0
        self._line: dict[asyncio.Future[bool], None] = {}
        self._refused = 0

    def wrap(self, handler: Handler, *, is_shared: bool = False) -> Handler:
        """The handler within the limits. Who waits for an answer that ``is_shared`` by many needs no place for that."""

        def limited(request: Request) -> Response | Awaitable[Response]:
            if request.method != "GET":
                result = handler(request)
                return self._bounded(result) if isinstance(result, Response) else self._timed(result)
            if is_shared:
                result = handler(request)
                return result if isinstance(result, Response) else self._shared(result)
            if self._gets >= self._gets_max:
                return self._in_line(handler, request)
            self._gets += 1
            return self._placed(handler, request)

        return limited

    def _placed(
        self, handler: Handler, request: Request, waited_s: float = 0.0
    ) -> Response | Awaitable[Response]:
        """The answer to who has a place, which is given back when it is sent."""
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

    async def _in_line(self, handler: Handler, request: Request) -> Response:
        began_us = self._clock.monotonic_us()
        if not await self._enter():
            return self._refuse()
        result = self._placed(handler, request, (self._clock.monotonic_us() - began_us) / 1e6)
        return result if isinstance(result, Response) else await result

    async def _shared(self, awaitable: Awaitable[Response]) -> Response:
        response = await self._timed(awaitable)
        if response.parts is not None or len(response.body) > SMALL_BYTES:
            if not await self._enter():
                return self._refuse()
            response.when_sent(self._leave)
        return response

    async def _enter(self) -> bool:
        """Take a place, perhaps after a while; False if there is none."""
        if self._gets < self._gets_max:
            self._gets += 1
            return True
        if len(self._line) >= WAITING_MAX:
            return False
        waiter: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        self._line[waiter] = None
        wait_s = WAIT_S if self._timeout_s is None else min(WAIT_S, self._timeout_s)
        timer = self._clock.call_later(wait_s, partial(_answer, waiter, has_place=False))
        try:
            return await waiter
        except asyncio.CancelledError:
            if waiter.done() and not waiter.cancelled() and waiter.result():
                self._leave()
            raise
        finally:
            timer.cancel()
            self._line.pop(waiter, None)

    def _leave(self) -> None:
        """Give the place to who has waited longest, if anybody does."""
        while self._line:
            waiter = next(iter(self._line))
            del self._line[waiter]
            if _answer(waiter, has_place=True):
                return
        self._gets -= 1

    def _refuse(self) -> Response:
        self._refused += 1
        text = f"Limit of concurrent GET requests reached ({self._gets_max}), try again later.\n"
        return text_error(503, text)

    def _bounded(self, response: Response, used_s: float = 0.0) -> Response:
        """Parts that are still to be made have what is left of the time."""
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

    def metrics(self) -> Iterator[Family]:
        yield Family(
            "alertmanager_http_requests_in_flight",
            "gauge",
            "GET requests being answered.",
            [(("get",), float(self._gets))],
            ("method",),
        )
        yield Family(
            "alertmanager_http_concurrency_limit_exceeded_total",
            "counter",
            "GET requests refused because too many were being answered.",
            [(("get",), float(self._refused))],
            ("method",),
        )


def _answer(waiter: asyncio.Future[bool], *, has_place: bool) -> bool:
    """Whether somebody still waits there."""
    if waiter.done():
        return False
    waiter.set_result(has_place)
    return True
