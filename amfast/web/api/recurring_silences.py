"""``/api/v2/series``, which Alertmanager does not have (docs/reference/commands.md)."""

import datetime as dt
from collections.abc import Awaitable, Callable, Iterator, Sequence
from functools import partial
from typing import Any, Final

from amfast.model.error_code import ErrorCode
from amfast.model.json_text import encode_for_html
from amfast.model.schedule import Window
from amfast.model.silence import REPEAT, UNTIL, SilenceNotFound, SilenceRefused
from amfast.model.timestamp import Time, format_ms
from amfast.oncall.recurring_edits import WindowChange
from amfast.oncall.recurring_silences import Planned
from amfast.oncall.window_plan import as_window
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches, in_steps
from amfast.web.api import json_in
from amfast.web.api.filters import read_limit
from amfast.web.api.large_queries import Answer, LargeQueries
from amfast.web.api.on_call import brief
from amfast.web.errors import body_unreadable, required, short_body
from amfast.web.json_out import error_response, json_in_portions, json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of
from amfast.web.ports import Decisions, SilenceStore

WINDOWS: Final = 3
WINDOWS_MAX: Final = 62


class RecurringSilencesApi:
    """Lists the recurring silences, and finishes, skips or moves single windows."""

    def __init__(self, decisions: Decisions, store: SilenceStore, large: LargeQueries, clock: Clock) -> None:
        self._store = store
        self._clock = clock
        self._decisions = decisions
        self._large = large

    def get_recurring_silences(self, request: WebRequest) -> Answer:
        """List each recurring silence once, with the times of its next windows."""
        params = params_of(request.target.query)
        listed = partial(self._listed, params.last("id"))
        return self._large.answer(lambda _: read_limit(params, WINDOWS, WINDOWS_MAX, "windows"), listed)

    async def _listed(self, any_id: str, windows: int) -> Response:
        planned = await self._decisions.planned(windows)
        if not any_id:
            return json_in_portions(
                _portions([recurring for recurring in planned if not recurring.has_ended])
            )
        recurring_id = await in_steps(self._decisions.recurring_edits.search(any_id), self._clock.pause)
        matching = [
            _planned(recurring) | {"foundBy": any_id, "hasEnded": recurring.has_ended}
            for recurring in planned
            if recurring.id == recurring_id
        ]
        return json_response(200, matching)

    def finish(self, request: WebRequest) -> Awaitable[Response]:
        """End the running window of a recurring silence. Raises RequestRefused."""
        return self._change(self._decisions.recurring_edits.finish, _WindowRequest(request).id(), request)

    def skip(self, request: WebRequest) -> Awaitable[Response]:
        """Leave out the window of a day, or else the next one. Raises RequestRefused."""
        body = _WindowRequest(request)
        any_id = body.id()
        skip = partial(self._decisions.recurring_edits.skip, day=body.day() if body.has("day") else None)
        return self._change(skip, any_id, request)

    def unskip(self, request: WebRequest) -> Awaitable[Response]:
        """Bring a skipped window back. Raises RequestRefused."""
        body = _WindowRequest(request)
        any_id = body.id()
        return self._change(partial(self._decisions.recurring_edits.unskip, day=body.day()), any_id, request)

    def move(self, request: WebRequest) -> Awaitable[Response]:
        """Give the window of a day other times. Raises RequestRefused."""
        body = _WindowRequest(request)
        any_id, moved = body.id(), Window(body.day(), body.time_ns("startsAt"), body.time_ns("endsAt"))
        return self._change(partial(self._decisions.recurring_edits.move, moved=moved), any_id, request)

    async def _change(
        self, act: Callable[[str, str], WindowChange], any_id: str, request: WebRequest
    ) -> Response:
        recurring_id = await in_steps(self._decisions.recurring_edits.search(any_id), self._clock.pause)
        try:
            self._decisions.recurring_edits.check_scope(recurring_id or any_id, request.grants)
            change = act(recurring_id or any_id, request.user or "")
        except SilenceNotFound:
            return error_response(404, "no series has this ID", ErrorCode.UNKNOWN_RECURRING_SILENCE)
        except SilenceRefused as error:
            return error_response(400, str(error), error.code)
        await self._store.wait_written()
        answer: dict[str, object] = {
            "seriesID": change.recurring_id,
            "window": {"silenceID": change.silence_id, **_times(change.window)},
        }
        if change.next_window is not None:
            answer["next"] = {"silenceID": change.next_window.id, **_times(as_window(change.next_window))}
        if change.single_id:
            answer["singleID"] = change.single_id
        return json_response(200, answer)


class _WindowRequest:
    """The fields in the body of a request. Whatever reads them raises RequestRefused."""

    def __init__(self, request: WebRequest) -> None:
        try:
            self._fields = dict(json_in.pairs(json_in.first_value(short_body(request)), "the body"))
        except json_in.JsonBodyEmpty:
            raise required("id") from None
        except json_in.JsonBodyError as error:
            raise body_unreadable("series", str(error)) from None

    def has(self, name: str) -> bool:
        return name in self._fields

    def id(self) -> str:
        return self._read("id", json_in.text)

    def day(self) -> dt.date:
        try:
            return dt.date.fromisoformat(self._read("day", json_in.text))
        except ValueError:
            raise body_unreadable("series", "day must be a date such as 2027-06-30") from None

    def time_ns(self, name: str) -> int:
        return self._read(name, json_in.time).ns

    def _read[T](self, name: str, read: Callable[[Any, str], T]) -> T:
        if self._fields.get(name) is None:
            raise required(name)
        try:
            return read(self._fields[name], name)
        except json_in.JsonBodyError as error:
            raise body_unreadable("series", str(error)) from None


def _times(window: Window) -> dict[str, object]:
    day, starts_ns, ends_ns = window
    return {
        "day": day.isoformat(),
        "startsAt": format_ms(Time(starts_ns)),
        "endsAt": format_ms(Time(ends_ns)),
    }


def _portions(planned: Sequence[Planned]) -> Iterator[bytes]:
    yield b"["
    for number, batch in enumerate(batches(planned)):
        text = encode_for_html(list(map(_planned, batch)))[1:-1]
        comma = b"," if number else b""
        yield comma + text.encode("utf-8", "replace")
    yield b"]\n"


def _planned(recurring: Planned) -> dict[str, object]:
    annotations = recurring.latest.annotations
    return {
        "id": recurring.id,
        **brief(recurring.silence),
        "later": brief(recurring.latest),
        "repeat": annotations[REPEAT],
        "until": annotations.get(UNTIL, ""),
        "windows": [
            _times(window) | ({"isMoved": True} if window in recurring.moved else {})
            for window in recurring.windows
        ],
        "skipped": list(map(_times, recurring.skipped)),
    }
