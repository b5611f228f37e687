"""Keeps the event loop going where the expressions of a request take long to compile or to search."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from typing import Final, TypeVar
from urllib.parse import unquote_plus

from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.matcher import MatcherMode
from amfast.matching.regex import may_be_large
from amfast.matching.search_thread import SearchThread
from amfast.runtime.clock import Clock
from amfast.web.filters import BadParameter, parse_filter, receiver_pattern
from amfast.web.json_out import json_response
from amfast.web.message import Handler, Request, Response
from amfast.web.params import params_of

T = TypeVar("T")
Answer = Response | Awaitable[Response]

LARGE_QUERY_BYTES: Final = 2048
"""Escapes take long to read, and every other byte of an expression may be one."""


class LargeQueries:
    """Moves the work on a query into a thread if it is large. All other queries are answered without a task."""

    def __init__(self, clock: Clock, mode: MatcherMode) -> None:
        self._thread = SearchThread(clock)
        self._mode = mode

    def wrap(self, handler: Handler) -> Handler:
        """Have the expressions of a large query compiled before the handler reads them."""

        def answer(request: Request) -> Answer:
            query = request.target.query
            if len(query) > LARGE_QUERY_BYTES or (query and may_be_large(unquote_plus(query))):
                # Patterns are not compiled again as long as the result of the thread refers to them.
                return self._later(partial(self._compile, query), lambda _patterns: handler(request))
            return handler(request)

        return answer

    def _compile(self, query: str) -> object:
        params = params_of(query)
        texts = *params.many("filter"), *params.many("receiver_matchers")
        with suppress(BadParameter):  # The handler says what is wrong.
            return parse_filter(texts, self._mode), receiver_pattern(params)
        return None

    def answer(self, read: Callable[[Budget | None], T], respond: Callable[[T], Answer]) -> Answer:
        """Respond to what is read from a query. Reading may match expressions, and may raise BadParameter."""
        try:
            found = read(Budget())
        except BadParameter as error:
            return json_response(400, str(error))
        except OverBudgetError:
            return self._later(partial(read, None), respond)
        return respond(found)

    async def _later(self, read: Callable[[], T], respond: Callable[[T], Answer]) -> Response:
        try:
            found = await self._thread.run(read)
        except BadParameter as error:
            return json_response(400, str(error))
        response = respond(found)
        return response if isinstance(response, Response) else await response
