"""Refuses a query with too many matchers, and keeps the event loop going where they take long to read or search."""

from collections.abc import Awaitable, Callable, Sized
from contextlib import suppress
from functools import partial
from typing import Final
from urllib.parse import unquote_plus

from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.matcher import MatcherMode
from amfast.matching.regex import may_be_large
from amfast.matching.search_thread import SearchThread
from amfast.runtime.clock import Clock
from amfast.web.api.filters import BadParameter, check_matcher_counts, prepare_filter, receiver_pattern
from amfast.web.json_out import json_response
from amfast.web.message import Handler, Response, WebRequest
from amfast.web.params import params_of

Answer = Response | Awaitable[Response]

LARGE_QUERY_BYTES: Final = 2048
"""Escapes take long to read, and every other byte of an expression may be one."""


class LargeQueries:
    """Moves the work on a query into a thread if it is large. All other queries are answered without a task."""

    def __init__(self, clock: Clock, mode: MatcherMode, alerts: Sized) -> None:
        self._thread = SearchThread(clock)
        self._mode = mode
        self._alerts = alerts

    def wrap(self, handler: Handler, *, filters_alerts: bool = True) -> Handler:
        """Count the matchers of a query, and parse those of a large one, before the handler reads them."""

        def answer(request: WebRequest) -> Answer:
            query = request.target.query
            if not query:
                return handler(request)
            alerts = len(self._alerts) if filters_alerts else 0
            if len(query) > LARGE_QUERY_BYTES or may_be_large(unquote_plus(query)):
                # Nothing is parsed or compiled again as long as the result of the thread refers to it.
                return self._later(partial(self._prepare, query, alerts), lambda _compiled: handler(request))
            try:
                check_matcher_counts(params_of(query), alerts)
            except BadParameter as error:
                return json_response(400, str(error))
            return handler(request)

        return answer

    def _prepare(self, query: str, alerts: int) -> object:
        """Raises BadParameter for too many matchers. The handler says what else is wrong."""
        params = params_of(query)
        check_matcher_counts(params, alerts)
        compiled: list[object] = [
            prepare_filter(params.many(name), self._mode) for name in ("filter", "receiver_matchers")
        ]
        with suppress(BadParameter):
            compiled.append(receiver_pattern(params))
        return compiled

    def answer[T](self, read: Callable[[Budget | None], T], respond: Callable[[T], Answer]) -> Answer:
        """Respond to what is read from a query. Reading may match expressions, and may raise BadParameter."""
        try:
            parsed = read(Budget())
        except BadParameter as error:
            return json_response(400, str(error))
        except OverBudgetError:
            return self._later(partial(read, None), respond)
        return respond(parsed)

    async def _later[T](self, read: Callable[[], T], respond: Callable[[T], Answer]) -> Response:
        try:
            parsed = await self._thread.run(read)
        except BadParameter as error:
            return json_response(400, str(error))
        response = respond(parsed)
        return response if isinstance(response, Response) else await response
