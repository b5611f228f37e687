"""``/api/v2/explain``: why an alert was notified, or was not."""

from collections.abc import Awaitable
from typing import Final

from amfast.history.query import LAST_NS
from amfast.matching.matcher import Matcher, MatcherMode
from amfast.model.timestamp import DAY_S, NS, Time, format_ms, parse_rfc3339
from amfast.runtime.clock import Clock
from amfast.web.api.filters import OF_FILTER, BadParameter, parse_filter, read_limit
from amfast.web.json_out import json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of
from amfast.web.ports import ClusterReader, Explain

ALERTS: Final = 10
"""This many alerts are explained unless the client sets a limit."""
ALERTS_MAX: Final = 100
AHEAD_NS: Final = 366 * DAY_S * NS
_BEHIND_NS: Final = 60 * NS
"""A time that lies this little in the past means now, because the clocks of client and node differ."""


class ExplainApi:
    """Serves the node's explanations of alerts."""

    def __init__(
        self, explain: Explain, members: ClusterReader | None, clock: Clock, mode: MatcherMode
    ) -> None:
        self._members = members
        self._explain = explain
        self._clock = clock
        self._mode = mode

    def get(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Explain up to ``limit`` alerts that fit ``filter``: now, as of ``at``, or in the ``firing`` of a time."""
        params = params_of(request.target.query)
        try:
            matchers = parse_filter(params.many("filter"), self._mode, OF_FILTER)
            limit = read_limit(params, ALERTS, ALERTS_MAX)
            at_ns = _at(params.last("at"), self._clock.now_ns())
            firing_ns = _firing(params.last("firing"))
        except BadParameter as error:
            return json_response(400, str(error))
        if not matchers:
            return json_response(400, 'which alert? Its labels are to be given as filter=name="value"')
        if firing_ns is None:
            return self._answer(matchers, limit, at_ns)
        if at_ns is not None:
            return json_response(400, "give either at or firing")
        return self._answer_of_firing(matchers, limit, firing_ns)

    async def _answer_of_firing(self, matchers: list[Matcher], limit: int, firing_ns: int) -> Response:
        total, alerts = await self._explain(matchers, limit, firing_ns=firing_ns)
        # Beyond their histories, the other members know only of the last firing.
        if self._members is not None and not any("firedAgainAt" in alert for alert in alerts):
            return await self._answer(matchers, limit, None)
        now = format_ms(Time(self._clock.now_ns()))
        return json_response(200, {"alerts": alerts, "time": now, "total": total})

    async def _answer(self, matchers: list[Matcher], limit: int, at_ns: int | None) -> Response:
        now = format_ms(Time(self._clock.now_ns()))
        if self._members is not None and at_ns is None:
            return json_response(200, {**await self._members.explain(matchers, limit), "time": now})
        total, alerts = await self._explain(matchers, limit, at_ns=at_ns)
        at_field = {} if at_ns is None else {"at": format_ms(Time(at_ns))}
        return json_response(200, {"alerts": alerts, **at_field, "time": now, "total": total})


def _firing(text: str) -> int | None:
    """Parse the parameter ``firing``. Raises BadParameter."""
    if not text:
        return None
    try:
        return min(max(parse_rfc3339(text).ns, 0), LAST_NS - NS)
    except ValueError:
        raise BadParameter("firing must be a time such as 2026-12-20T03:00:00Z") from None


def _at(text: str, now_ns: int) -> int | None:
    """Parse the parameter ``at``. Raises BadParameter."""
    if not text:
        return None
    try:
        at_ns = parse_rfc3339(text).ns
    except ValueError:
        raise BadParameter("at must be a time such as 2026-12-20T03:00:00Z") from None
    if at_ns < now_ns - _BEHIND_NS:
        raise BadParameter("at lies in the past: the history has what happened then")
    if at_ns > now_ns + AHEAD_NS:
        raise BadParameter("at must be at most 366 days ahead")
    return max(at_ns, now_ns)
