"""``/api/v2/acknowledgements``, which Alertmanager does not have (docs/on-call.md)."""

import asyncio
from collections.abc import Awaitable, Callable
from copy import replace
from functools import partial
from typing import Final, NamedTuple

from amfast.matching.budget import Budget
from amfast.matching.matcher import MatchType, written
from amfast.model.duration import DurationError, parse_duration
from amfast.model.error_code import ErrorCode
from amfast.model.silence import NO_COMMENT, Silence, SilenceRefused
from amfast.model.timestamp import NS, Time, format_ms
from amfast.oncall.acknowledgements import AT_MOST_NS, NewAcknowledgement, NotConfirmed, OnlyMuted, TakenBack
from amfast.web.api import json_in
from amfast.web.api.filters import BadParameter
from amfast.web.api.large_queries import Answer, LargeQueries
from amfast.web.errors import RequestRefused, body_unreadable, required, short_body
from amfast.web.json_out import error_response, json_response, unless_empty
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of
from amfast.web.ports import AlertFilter, Decisions, SilenceStore

_NAME_MAX: Final = 200
_EXAMPLES: Final = 5
LONGEST_NS: Final = 366 * 24 * 3600 * NS
_MUTES: Final = ("silenced", "inhibited", "muted")
_COVERS_NO_OTHERS: Final = {"firingAlerts": 0, "combinations": 0, "examples": []}
_FIELDS: Final = ("createdBy", "comment", "atMost")


class _PostedAcknowledgement(NamedTuple):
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
        posted = _read_body(short_body(request), user)
        params = params_of(request.target.query)
        posted = posted._replace(author=request.grants.author(posted.author))
        also = [
            state
            for state in (*_MUTES, "recovered", "onlyFiring")
            if params.last(state) and params.flag(state)
        ]
        is_confirmed = bool(params.last("confirm")) and params.flag("confirm")

        async def acknowledge(selection: AlertFilter) -> Response:
            acknowledgements = await self._decisions.acknowledge(
                selection, *posted, user, also=also, is_confirmed=is_confirmed, grants=request.grants
            )
            if not acknowledgements:
                where = ""
                if selection.takes_receivers is not None:
                    where = " in a route to that receiver"
                return error_response(
                    404, f"no such alert fires{where}, so there is nothing to acknowledge", ErrorCode.NO_ALERT
                )
            return json_response(200, list(map(_acknowledged, acknowledgements)))

        return self._change(request, acknowledge)

    def _delete(self, request: WebRequest) -> Answer:
        async def unacknowledge(selection: AlertFilter) -> Response:
            ended = await self._decisions.unacknowledge(selection, _who_takes_back(request), request.grants)
            if not ended:
                return error_response(404, "no such alert fires and is acknowledged", ErrorCode.NO_ALERT)
            return json_response(200, list(map(_taken_back, ended)))

        return self._change(request, unacknowledge)

    def _change(self, request: WebRequest, change: Callable[[AlertFilter], Awaitable[Response]]) -> Answer:
        async def once_written(selection: AlertFilter) -> Response:
            try:
                response = await change(selection)
            except OnlyMuted as error:
                return error_response(404, str(error), ErrorCode.ONLY_MUTED)
            except NotConfirmed as error:
                return json_response(409, f"{error} (confirm=true acknowledges it all the same)")
            except SilenceRefused as error:
                return error_response(400, str(error), error.code)
            await self._silences.wait_written()
            return response

        # The change is completed even if the client does not wait for the response.
        return self._large.answer(
            partial(self._selection, request), lambda selection: asyncio.shield(once_written(selection))
        )

    def _selection(self, request: WebRequest, budget: Budget | None) -> AlertFilter:
        selection = self._read_filter(request, budget)
        if not (selection.matchers or selection.group_id or selection.words or selection.takes_receivers):
            raise BadParameter("name the alerts with filter, or their group with id")
        return replace(selection, without=frozenset(params_of(request.target.query).many("without")))


def _who_takes_back(request: WebRequest) -> str:
    """Whom the history names. That is always the user, with the person for whom a rule lets it act."""
    named = request.grants.author(params_of(request.target.query).last("by")[:_NAME_MAX])
    if request.granted is not None and request.user and named not in ("", request.user):
        return f"{request.user} for {named}"
    return request.user or named


def _read_body(body: bytes, user: str) -> _PostedAcknowledgement:
    """Raises RequestRefused."""
    fields = dict.fromkeys(_FIELDS, "")
    try:
        for name, value in json_in.pairs(json_in.first_value(body.strip() or b"{}"), "the body"):
            if name not in fields:
                raise json_in.JsonBodyError(f"{name[:40]!r} is none of {', '.join(_FIELDS)}")  # noqa: TRY301
            fields[name] = "" if value is None else json_in.text(value, name)
        at_most_ns = parse_duration(fields["atMost"]) if fields["atMost"] else AT_MOST_NS
    except json_in.JsonBodyError as error:
        raise body_unreadable("acknowledgement", str(error)) from None
    except DurationError as error:
        raise body_unreadable("acknowledgement", f"atMost: {error}") from None
    if not NS <= at_most_ns <= LONGEST_NS:
        raise RequestRefused(400, 400, "an acknowledgement must last between 1s and 366d")
    if not (author := fields["createdBy"] or user):
        raise required("createdBy")
    return _PostedAcknowledgement(author, fields["comment"] or NO_COMMENT, at_most_ns)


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
    not_allowed = unless_empty("notAllowed", ended.not_allowed)
    return brief(ended.silence) | {"restores": ended.restores, **not_allowed}


def _acknowledged(outcome: NewAcknowledgement) -> dict[str, object]:
    alerts, receivers = outcome.not_notified
    return brief(outcome.silence) | {
        "endsAt": format_ms(Time(outcome.silence.ends_at_ns)),
        "alerts": len(outcome.silence.named_alerts or ()),
        "leftOut": outcome.left_out,
        **unless_empty("notAllowed", outcome.not_allowed),
        **unless_empty("heartbeats", outcome.heartbeats),
        **unless_empty("recovered", outcome.recovered),
        **unless_empty("stillRinging", outcome.still_ringing),
        "notNotified": {"alerts": len(alerts), "examples": alerts[:_EXAMPLES], "receivers": receivers},
        "replaces": outcome.replaces,
        "alsoCovers": _COVERS_NO_OTHERS,
    }
