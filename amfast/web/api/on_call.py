"""``/api/v2/acknowledgements``, which Alertmanager does not have (docs/on-call.md)."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from amfast.matching.budget import Budget
from amfast.matching.matcher import MatchType, written
from amfast.model.duration import DurationError, parse_duration
from amfast.model.silence import NO_COMMENT, Silence, SilenceRefused
from amfast.model.timestamp import NS, Time, format_ms
from amfast.oncall.acknowledgements import AT_MOST_NS, Made, NotConfirmed, OnlyMuted, TakenBack
from amfast.web.api import json_in
from amfast.web.api.filters import BadParameter
from amfast.web.api.large_queries import Answer, LargeQueries
from amfast.web.errors import RequestRefused, body_unreadable, required, short_body
from amfast.web.json_out import json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of
from amfast.web.ports import AlertFilter, Decisions, SilenceStore

_NAME_MAX: Final = 200
_EXAMPLES: Final = 5
LONGEST_NS: Final = 366 * 24 * 3600 * NS
_MUTES: Final = ("silenced", "inhibited", "muted")
_COVERS_NO_OTHERS: Final = {"firingAlerts": 0, "combinations": 0, "examples": []}
_FIELDS: Final = ("createdBy", "comment", "atMost")


class _Wish(NamedTuple):
    author: str
    comment: str
    at_most_ns: int


class OnCallApi:
    """Acknowledges the alerts that a query selects, and takes that back."""

    def __init__(
        self,
        decisions: Decisions,
        silences: SilenceStore,
        read_filter: Callable[[WebRequest, Budget | None], AlertFilter],
        large: LargeQueries,
    ) -> None:
        self._decisions = decisions
        self._silences = silences
        self._read_filter = read_filter
        self._large = large
        self.post = large.wrap(self._post)
        self.delete = large.wrap(self._delete)

    def _post(self, request: WebRequest) -> Answer:
        user = request.user or ""
        wish, params = _read_wish(short_body(request), user), params_of(request.target.query)
        wish = wish._replace(author=request.grants.author(wish.author))
        also = [state for state in (*_MUTES, "recovered") if params.last(state) and params.flag(state)]
        is_confirmed = bool(params.last("confirm")) and params.flag("confirm")

        async def acknowledge(wanted: AlertFilter) -> Response:
            made = await self._decisions.acknowledge(
                wanted, *wish, user, also=also, is_confirmed=is_confirmed, grants=request.grants
            )
            if not made:
                where = "" if wanted.takes_receivers is None else " in a route to that receiver"
                return json_response(404, f"no such alert fires{where}, so there is nothing to acknowledge")
            return json_response(200, list(map(_made, made)))

        return self._change(request, acknowledge)

    def _delete(self, request: WebRequest) -> Answer:
        async def unacknowledge(wanted: AlertFilter) -> Response:
            ended = await self._decisions.unacknowledge(wanted, _who_takes_back(request), request.grants)
            if not ended:
                return json_response(404, "no such alert fires and is acknowledged")
            return json_response(200, list(map(_taken_back, ended)))

        return self._change(request, unacknowledge)

    def _change(self, request: WebRequest, change: Callable[[AlertFilter], Awaitable[Response]]) -> Answer:
        async def once_kept(wanted: AlertFilter) -> Response:
            try:
                response = await change(wanted)
            except OnlyMuted as error:
                return json_response(404, str(error))
            except NotConfirmed as error:
                return json_response(409, f"{error} (confirm=true acknowledges it all the same)")
            except SilenceRefused as error:
                return json_response(400, str(error))
            await self._silences.wait_written()
            return response

        # The change is completed even if the client does not wait for the response.
        return self._large.answer(
            partial(self._selection, request), lambda wanted: asyncio.shield(once_kept(wanted))
        )

    def _selection(self, request: WebRequest, budget: Budget | None) -> AlertFilter:
        wanted = self._read_filter(request, budget)
        if not (wanted.matchers or wanted.group_id or wanted.words or wanted.takes_receivers):
            raise BadParameter("name the alerts with filter, or their group with id")
        return replace(wanted, without=frozenset(params_of(request.target.query).many("without")))


def _who_takes_back(request: WebRequest) -> str:
    """Whom the history names. That is always the user, with the person for whom a rule lets it act."""
    named = request.grants.author(params_of(request.target.query).last("by")[:_NAME_MAX])
    if request.granted is not None and request.user and named not in ("", request.user):
        return f"{request.user} for {named}"
    return request.user or named


def _read_wish(body: bytes, user: str) -> _Wish:
    """Raises RequestRefused."""
    given = dict.fromkeys(_FIELDS, "")
    try:
        for name, value in json_in.pairs(json_in.first_value(body.strip() or b"{}"), "the body"):
            if name not in given:
                raise json_in.JsonBodyError(f"{name[:40]!r} is none of {', '.join(_FIELDS)}")  # noqa: TRY301
            given[name] = "" if value is None else json_in.text(value, name)
        at_most_ns = parse_duration(given["atMost"]) if given["atMost"] else AT_MOST_NS
    except json_in.JsonBodyError as error:
        raise body_unreadable("acknowledgement", str(error)) from None
    except DurationError as error:
        raise body_unreadable("acknowledgement", f"atMost: {error}") from None
    if not NS <= at_most_ns <= LONGEST_NS:
        raise RequestRefused(400, 400, "an acknowledgement must last between 1s and 366d")
    if not (author := given["createdBy"] or user):
        raise required("createdBy")
    return _Wish(author, given["comment"] or NO_COMMENT, at_most_ns)


def brief(silence: Silence) -> dict[str, object]:
    """What an answer says of each silence."""
    specs = [spec for specs in silence.matcher_sets for spec in specs]
    return {
        "silenceID": silence.id,
        "matchers": [written(MatchType(spec.type), spec.name, spec.pattern) for spec in specs],
        "createdBy": silence.created_by,
        "comment": silence.comment,
    }


def _taken_back(ended: TakenBack) -> dict[str, object]:
    not_allowed = {"notAllowed": ended.not_allowed} if ended.not_allowed else {}
    return brief(ended.silence) | {"restores": ended.restores, **not_allowed}


def _made(made: Made) -> dict[str, object]:
    alerts, receivers = made.not_notified
    return brief(made.silence) | {
        "endsAt": format_ms(Time(made.silence.ends_at_ns)),
        "alerts": len(made.silence.named_alerts or ()),
        "leftOut": made.left_out,
        **({"notAllowed": made.not_allowed} if made.not_allowed else {}),
        **({"recovered": made.recovered} if made.recovered else {}),
        "notNotified": {"alerts": len(alerts), "examples": alerts[:_EXAMPLES], "receivers": receivers},
        "replaces": made.replaces,
        "alsoCovers": _COVERS_NO_OTHERS,
    }
