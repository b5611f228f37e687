"""``/api/v2/alerts`` and ``/api/v2/alerts/groups`` (docs/development/alertmanager/api.md, Listing alerts)."""

import asyncio
from collections.abc import Awaitable, Collection, Iterator
from copy import replace
from functools import partial
from typing import Final

from amfast._ext.alerts.alert_parser import BodyEmpty, BodyError, BodyInvalid, PostedAlerts
from amfast.matching.budget import Budget
from amfast.matching.matcher import MatcherMode
from amfast.model.goquote import quote
from amfast.model.metric import Family
from amfast.web.api.filters import OF_FILTER, read_filter, read_labels_asked, read_page, receiver_filter
from amfast.web.api.large_queries import LargeQueries
from amfast.web.errors import RequestRefused, body_unreadable, required, wrong_format
from amfast.web.json_out import JSON_HEADERS, json_in_portions, json_response
from amfast.web.message import Part, Response, WebRequest, text_error
from amfast.web.params import params_of
from amfast.web.ports import AlertFilter, AlertReader, AlertSink, StatusReader
from amfast.web.upload import UploadBrokenOff

_EVERYTHING: Final = AlertFilter()
_LIVE: Final = "&live=true"
"""A client that follows the event stream ends its query for a summary with this."""
_BODY_ERRORS: Final = BodyEmpty, BodyError, BodyInvalid
type _Complaints = list[tuple[str, str | None]]


def _refusal(error: ValueError) -> RequestRefused:
    """Translate a parser's error into the API's."""
    if isinstance(error, BodyEmpty):
        return required("alerts")
    if isinstance(error, BodyInvalid):
        return _invalid(*error.args)
    return body_unreadable("alerts", str(error))


def _reason(error: ValueError) -> str:
    """Describe a parser's error for others than the sender. A URL is left out, as it may have a password."""
    if isinstance(error, BodyInvalid):
        _, url = error.args
        return "an alert has no labels" if url is None else "the generatorURL of an alert is no URL"
    return "the body is empty" if isinstance(error, BodyEmpty) else str(error)


class AlertsApi:
    """Receives and lists alerts."""

    def __init__(
        self,
        *,
        sink: AlertSink,
        reader: AlertReader,
        status: StatusReader,
        mode: MatcherMode,
        large: LargeQueries,
    ) -> None:
        self._sink = sink
        self._reader = reader
        self._status = status
        self._mode = mode
        self._large = large
        self._firing = 0
        self._resolved = 0
        self._invalid = 0

    def post(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Store every valid alert, and report the invalid ones to the client. Raises RequestRefused."""
        timeout_ns = self._status.resolve_timeout_ns()
        try:
            posted = self._sink.try_post(request.body, timeout_ns) if request.upload is None else None
        except _BODY_ERRORS as error:
            self._note_invalid(request, _reason(error))
            raise _refusal(error) from None
        if posted is None:
            request.body = bytes(request.body)  # The connection then keeps the same copy.
            # Storing continues even if the client does not wait for the response.
            return asyncio.shield(asyncio.ensure_future(self._post_large(request, timeout_ns)))
        if posted.has_recent or self._sink.is_behind:
            return asyncio.shield(asyncio.ensure_future(self._answer_later(request, posted)))
        return self._answer(request, posted)

    async def _answer_later(self, request: WebRequest, posted: PostedAlerts) -> Response:
        await self._sink.catch_up()
        if posted.has_recent:
            await self._sink.saved()
        return self._answer(request, posted)

    async def _post_large(self, request: WebRequest, timeout_ns: int) -> Response:
        upload = request.upload
        complaints: _Complaints = []
        has_recent = False

        def count(part: PostedAlerts) -> None:
            nonlocal has_recent
            has_recent = has_recent or part.has_recent
            self._firing += part.firing
            self._resolved += part.resolved
            self._invalid += len(part.complaints or ())
            if upload is None or not complaints:  # The answer to an upload could have any length.
                complaints.extend(part.complaints or ())

        body, read_on = (bytes(request.body), None) if upload is None else (b"", upload.read_on)
        try:
            await self._sink.post_in_parts(body, timeout_ns, count, read_on)
        except UploadBrokenOff as broken:
            return text_error(broken.status, broken.text.decode())
        except _BODY_ERRORS as error:
            self._note_invalid(request, _reason(error))
            raise _refusal(error) from None
        if has_recent:
            await self._sink.saved()
        return self._complain(request, complaints) if complaints else Response(200)

    def _answer(self, request: WebRequest, posted: PostedAlerts) -> Response:
        self._firing += posted.firing
        self._resolved += posted.resolved
        if not posted.complaints:
            return Response(200)
        self._invalid += len(posted.complaints)
        return self._complain(request, posted.complaints)

    def _complain(self, request: WebRequest, complaints: _Complaints) -> Response:
        texts = [text if name is None else text + quote(name) for text, name in complaints]
        self._note_invalid(request, texts[0])
        return json_response(400, "\n".join(texts))

    def _note_invalid(self, request: WebRequest, reason: str) -> None:
        self._sink.note_invalid(request.client.address if request.client else "", reason)

    def get(self, request: WebRequest) -> Response | Awaitable[Response]:
        """List alerts by fingerprint."""
        return self._large.answer(
            partial(self.read_filter, request), partial(self._list, request, in_groups=False)
        )

    def get_groups(self, request: WebRequest) -> Response | Awaitable[Response]:
        """List aggregation groups with the alerts that the filters leave in them."""
        return self._large.answer(
            partial(self.read_filter, request), partial(self._list, request, in_groups=True)
        )

    async def _list_once_loaded(
        self, request: WebRequest, selection: AlertFilter, *, in_groups: bool
    ) -> Response:
        await self._reader.wait_loaded()
        response = self._list(request, selection, in_groups=in_groups)
        return response if isinstance(response, Response) else await response

    def _list(
        self, request: WebRequest, selection: AlertFilter, *, in_groups: bool
    ) -> Response | Awaitable[Response]:
        if not self._reader.is_loaded:
            return self._list_once_loaded(request, selection, in_groups=in_groups)
        response = json_in_portions(self._portions(selection, in_groups=in_groups))
        if response.parts is None or request.header(b"if-none-match") is None:
            return response
        return self._tagged(selection, in_groups=in_groups)

    async def _tagged(self, selection: AlertFilter, *, in_groups: bool) -> Response:
        """Return a streamed list with an ``ETag``, which has to be computed before the list is sent."""
        tag = await self._reader.tag(selection, in_groups=in_groups)
        response = json_in_portions(self._portions(selection, in_groups=in_groups))
        response.headers = (*response.headers, ("ETag", f'W/"{tag}"'))
        return response

    def _portions(self, selection: AlertFilter, *, in_groups: bool) -> Iterator[Part]:
        if in_groups:
            return self._reader.groups(selection)
        return self._reader.alerts(selection)

    def get_summary(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Return a page of the summary of groups, the worst first."""
        query = request.target.query
        summary = partial(
            self._reader.summary, query=query.removesuffix(_LIVE), is_live=query.endswith(_LIVE)
        )
        return self._large.answer(
            lambda budget: (
                _with_acknowledged(self.read_filter(request, budget, OF_FILTER)),
                read_page(params_of(query)),
            ),
            lambda arguments: _as_json(summary(*arguments)),
        )

    def get_labels(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Return the labels that alerts have, as suggestions for a matcher."""
        return self._large.answer(
            lambda budget: (
                self.read_filter(request, budget, OF_FILTER),
                read_labels_asked(params_of(request.target.query)),
            ),
            lambda arguments: _as_json(self._reader.labels(*arguments)),
        )

    def get_silenced(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Return how many of the requested alerts each silence matches."""
        return self._large.answer(
            partial(self.read_filter, request, error_prefix=OF_FILTER),
            lambda selection: _as_json(self._reader.silenced(selection)),
        )

    def read_filter(self, request: WebRequest, budget: Budget | None, error_prefix: str = "") -> AlertFilter:
        """The alerts that a query selects. Raises BadParameter."""
        if not request.target.query:
            return _EVERYTHING
        params = params_of(request.target.query)
        read_at = self._in_force()
        selection = read_filter(params, self._mode, self._status.receivers, budget, error_prefix)
        if (takes := selection.takes_receivers) is None:
            return selection

        def takes_in_force(names: Collection[str]) -> bool:
            """An answer that begins again after a reload has to go by the new receivers and their labels."""
            nonlocal read_at, takes
            if read_at != self._in_force():
                read_at = self._in_force()
                takes = receiver_filter(params, self._mode, self._status.receivers, None)
            return takes is None or takes(names)

        return replace(selection, takes_receivers=takes_in_force)

    def _in_force(self) -> tuple[int, bool]:
        """This changes at the beginning and at the end of each reload."""
        return self._reader.reloads, self._reader.is_loaded

    def metrics(self) -> Iterator[Family]:
        received = (
            (("firing", "v2"), float(self._firing)),
            (("resolved", "v2"), float(self._resolved)),
        )
        yield Family(
            "alertmanager_alerts_received_total",
            "counter",
            "Alerts received, valid or not.",
            received,
            ("status", "version"),
        )
        yield Family(
            "alertmanager_alerts_invalid_total",
            "counter",
            "Alerts received that were refused as invalid.",
            [(("v2",), float(self._invalid))],
            ("version",),
        )


def _with_acknowledged(selection: AlertFilter) -> AlertFilter:
    """Keep acknowledged alerts in a summary of the active ones, unless the query says otherwise."""
    is_implied = selection.acknowledged is None and selection.active
    return replace(selection, acknowledged=True) if is_implied else selection


async def _as_json(text: Awaitable[bytes]) -> Response:
    return Response(200, await text, JSON_HEADERS)


def _invalid(index: int, url: str | None) -> RequestRefused:
    if url is None:
        return required(f"{index}.labels")
    return wrong_format(f"{index}.generatorURL", "body", "uri", url)
