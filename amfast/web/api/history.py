"""``/api/v2/history``: what fired, who was notified, what failed and what was muted, the newest first."""

import re
from collections.abc import Awaitable
from typing import Final

from amfast.history.query import (
    GROUPS_MAX,
    IDS_A_TIME,
    LAST_NS,
    SHOWN,
    STEPS_MAX,
    Counting,
    HistoryQuery,
    NoHistory,
    Position,
    TooMuch,
)
from amfast.matching.matcher import MatcherMode
from amfast.model.duration import parse_duration
from amfast.model.entry_kinds import KINDS
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.runtime.clock import Clock
from amfast.web.api.filters import (
    OF_FILTER,
    BadParameter,
    parse_filter,
    read_limit,
    read_words,
    receiver_pattern,
)
from amfast.web.json_out import JSON_HEADERS, json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import Params, params_of
from amfast.web.ports import HistoryReader

ENTRIES: Final = 50
ENTRIES_MAX: Final = 1000
ALERTS_MAX: Final = 10_000
STEPS: Final = 24
_DAY_NS: Final = 24 * 3600 * NS
_OFF: Final = "the history is switched off (--history.size=0)"
_AFTER = re.compile(r"([0-9]{1,19})|([0-9]{1,19})\.([0-9]{1,31})")
"""A page begins after the entry with an id, or after a position."""


class HistoryApi:
    """Parses a query and passes it to the history."""

    def __init__(self, history: HistoryReader | None, clock: Clock, mode: MatcherMode) -> None:
        self._history = history
        self._clock = clock
        self._mode = mode

    def get(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Return a page of entries."""
        if self._history is None:
            return json_response(404, _OFF)
        params = params_of(request.target.query)
        try:
            question = read_question(params, self._mode, self._clock.now_ns())
        except BadParameter as error:
            return json_response(400, str(error))
        return self._answer(self._history, question)

    def get_counts(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Return the numbers of entries in steps of time, and the noisiest alerts."""
        if self._history is None:
            return json_response(404, _OFF)
        params = params_of(request.target.query)
        now_ns = self._clock.now_ns()
        try:
            matchers = parse_filter(params.many("filter"), self._mode, OF_FILTER)
            until_ns = _time(params, "until", now_ns, now_ns)
            since_ns = _time(params, "since", now_ns, max(until_ns - _DAY_NS, 0))
            steps = read_limit(params, STEPS, STEPS_MAX, name="steps")
            words, receiver = read_words(params), _receiver(params)
        except BadParameter as error:
            return json_response(400, str(error))
        if since_ns >= until_ns:
            return json_response(400, "since must be before until")
        groups = list(dict.fromkeys(params.many("group")))
        if len(groups) > GROUPS_MAX:
            return json_response(400, f"group may be given up to {GROUPS_MAX} times")
        question = Counting(matchers, since_ns, until_ns, steps, groups, words=words, receiver=receiver)
        return self._answer(self._history, question)

    async def _answer(self, history: HistoryReader, question: HistoryQuery | Counting) -> Response:
        try:
            if isinstance(question, Counting):
                return json_response(200, await history.count(question))
            return Response(200, await history.answer(question), JSON_HEADERS)
        except TooMuch:
            text = "this takes too long to look for: ask for a shorter time, or for labels with ="
            return json_response(422, text)
        except NoHistory as error:
            return json_response(503, str(error))


def read_question(params: Params, mode: MatcherMode, now_ns: int) -> HistoryQuery:
    """Parse the query. Raises BadParameter for the first invalid parameter."""
    receiver = _receiver(params)
    kinds = list(dict.fromkeys(params.many("event")))
    if unknown_kinds := [kind for kind in kinds if kind not in KINDS]:
        raise BadParameter(f"there is no event {unknown_kinds[0][:64]!r}, but {', '.join(KINDS)}")
    return HistoryQuery(
        matchers=parse_filter(params.many("filter"), mode, OF_FILTER),
        receiver=receiver,
        group_id=params.last("group"),
        kinds=kinds,
        since_ns=_time(params, "since", now_ns, 0),
        until_ns=_time(params, "until", now_ns, LAST_NS),
        before=_after(params.last("after")),
        limit=read_limit(params, ENTRIES, ENTRIES_MAX),
        alerts=read_limit(params, SHOWN, ALERTS_MAX, name="alerts"),
        words=read_words(params),
        is_joined=bool(params.last("join")) and params.flag("join"),
    )


def _receiver(params: Params) -> str:
    pattern = receiver_pattern(params)
    return "" if pattern is None else pattern.text


def _after(text: str) -> Position | int | None:
    if not text:
        return None
    match = _AFTER.fullmatch(text)
    if match is None:
        raise BadParameter('after must be the "next" of another page, or the id of an entry')
    if entry_id := match[1]:
        return min(int(entry_id), LAST_NS - IDS_A_TIME)
    return Position(min(int(match[2]), LAST_NS), int(match[3]))


def _time(params: Params, name: str, now_ns: int, default: int) -> int:
    """Parse a time, or a duration before now. It is clamped to the times that the history can hold."""
    text = params.last(name)
    if not text:
        return default
    try:
        return min(max(parse_rfc3339(text).ns, 0), LAST_NS)
    except ValueError:
        pass
    try:
        return max(now_ns - parse_duration(text), 0)
    except ValueError:
        raise BadParameter(
            f"{name} must be a time such as 2026-12-18T22:03:35Z, or how long ago, as 24h"
        ) from None
