"""Lets the event loop go on where expressions in a query are large, or searched for in large labels."""

from __future__ import annotations

from collections.abc import Awaitable
from contextlib import suppress
from typing import Final
from urllib.parse import unquote_plus

from amfast.matching.matcher import MatcherMode
from amfast.matching.regex_threads import LongSearchError, searches
from amfast.runtime.clock import Clock
from amfast.web.apart import apart, is_large
from amfast.web.filters import BadParameter, parse_filter, receiver_pattern
from amfast.web.message import Handler, Request, Response
from amfast.web.params import params_of

LARGE_QUERY_BYTES: Final = 2048
"""Escapes take long to read, and every other byte of an expression may be one."""


def patient(handler: Handler, clock: Clock, mode: MatcherMode) -> Handler:
    """The handler, for requests that change nothing: it is asked again if it could not answer yet."""

    def answer(request: Request) -> Response | Awaitable[Response]:
        query = request.target.query
        if len(query) > LARGE_QUERY_BYTES or (query and is_large(unquote_plus(query))):
            return _once_read(handler, request, clock, mode)
        try:
            result = handler(request)
        except LongSearchError:
            return _asked_again(handler, request, clock)
        return result if isinstance(result, Response) else _awaited(result, handler, request, clock)

    return answer


async def _once_read(handler: Handler, request: Request, clock: Clock, mode: MatcherMode) -> Response:
    def read() -> object:
        params = params_of(request.target.query)
        texts = *params.many("filter"), *params.many("receiver_matchers")
        with suppress(BadParameter):  # the handler says what is wrong
            return parse_filter(texts, mode), receiver_pattern(params)
        return None

    kept = await apart(read, clock)  # as long as the expressions are here they are not read again
    response = await _asked_again(handler, request, clock)
    del kept
    return response


async def _awaited(
    answering: Awaitable[Response], handler: Handler, request: Request, clock: Clock
) -> Response:
    try:
        return await answering
    except LongSearchError:
        return await _asked_again(handler, request, clock)


async def _asked_again(handler: Handler, request: Request, clock: Clock) -> Response:
    while True:
        await clock.sleep(0)
        await searches.settled(clock)
        with suppress(LongSearchError):
            result = handler(request)
            return result if isinstance(result, Response) else await result
