"""``/api/v2/history``: what fired, who was notified, what failed and what was muted, the newest first."""

from __future__ import annotations

import re
from collections.abc import Awaitable
from typing import Final

from amfast.history.query import KINDS, SHOWN, HistoryQuery, NoHistory, TooMuch
from amfast.matching.matcher import MatcherMode
from amfast.model.duration import parse_duration
from amfast.model.timestamp import parse_rfc3339
from amfast.runtime.clock import Clock
from amfast.web.filters import BadParameter, parse_filter, receiver_pattern
from amfast.web.json_out import JSON_HEADERS, json_response
from amfast.web.message import Request, Response
from amfast.web.params import Params, params_of
from amfast.web.ports import HistoryReader

ENTRIES: Final = 50
ENTRIES_MAX: Final = 1000
ALERTS_MAX: Final = 10_000
_NUMBER = re.compile(r"[0-9]{1,18}")


class HistoryApi:
    """Parses a query and passes it to the history."""

    def __init__(self, history: HistoryReader | None, clock: Clock, mode: MatcherMode) -> None:
        self._history = history
        self._clock = clock
        self._mode = mode

    def get(self, request: Request) -> Response | Awaitable[Response]:
        """Return a page of entries."""
        if self._history is None:
            return json_response(404, "the history is switched off (--history.size=0)")
        try:
            question = read_question(params_of(request.target.query), self._mode, self._clock.now_ns())
        except BadParameter as error:
            return json_response(400, str(error))
        return self._answer(self._history, question)

    async def _answer(self, history: HistoryReader, question: HistoryQuery) -> Response:
        try:
            return Response(200, await history.answer(question), JSON_HEADERS)
        except TooMuch:
            text = "this takes too long to look for: ask for a shorter time, or for labels with ="
            return json_response(422, text)
        except NoHistory as error:
            return json_response(503, str(error))


def read_question(params: Params, mode: MatcherMode, now_ns: int) -> HistoryQuery:
    """Parse the query. Raises BadParameter for the first invalid parameter."""
    receiver = receiver_pattern(params)
    kinds = params.many("event")
    if strange := [kind for kind in kinds if kind not in KINDS]:
        raise BadParameter(f"there is no event {strange[0]!r}, but {', '.join(KINDS)}")
    after = params.last("after")
    if after and not _NUMBER.fullmatch(after):
        raise BadParameter('after must be the "next" of another page')
    return HistoryQuery(
        matchers=parse_filter(params.many("filter"), mode),
        takes_receiver=None if receiver is None else receiver.matches,
        group_id=params.last("group"),
        kinds=kinds,
        since_ns=_time(params, "since", now_ns),
        until_ns=_time(params, "until", now_ns),
        before=int(after) if after else None,
        limit=_count(params, "limit", ENTRIES, ENTRIES_MAX),
        alerts=_count(params, "alerts", SHOWN, ALERTS_MAX),
    )


def _count(params: Params, name: str, default: int, most: int) -> int:
    text = params.last(name) or str(default)
    if not _NUMBER.fullmatch(text) or not 1 <= int(text) <= most:
        raise BadParameter(f"{name} must be a number from 1 to {most}")
    return int(text)


def _time(params: Params, name: str, now_ns: int) -> int | None:
    """Parse a parameter that is either a time or a duration before now."""
    text = params.last(name)
    if not text:
        return None
    try:
        return parse_rfc3339(text).ns
    except ValueError:
        pass
    try:
        return now_ns - parse_duration(text)
    except ValueError:
        raise BadParameter(
            f"{name} must be a time such as 2026-12-18T22:03:35Z, or how long ago, as 24h"
        ) from None
