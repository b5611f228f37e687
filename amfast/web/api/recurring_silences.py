"""``/api/v2/series``, which Alertmanager does not have (docs/reference/commands.md)."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from functools import partial
from typing import Final

from amfast.model.error_code import ErrorCode
from amfast.model.json_text import encode_for_html
from amfast.model.silence import REPEAT, UNTIL, SilenceNotFound, SilenceRefused
from amfast.model.timestamp import Time, format_ms
from amfast.oncall.recurring_edits import WindowChange
from amfast.oncall.recurring_silences import Planned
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
    """Lists the recurring silences, and finishes or skips single windows."""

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
        return self._change(self._decisions.recurring_edits.finish, _id_in(request), request)

    def skip(self, request: WebRequest) -> Awaitable[Response]:
        """Leave out the next window of a recurring silence. Raises RequestRefused."""
        return self._change(self._decisions.recurring_edits.skip, _id_in(request), request)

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
        answer: dict[str, object] = {"seriesID": change.recurring_id}
        for name, window in ("window", change.window), ("next", change.next_window):
            if window is not None:
                answer[name] = {"silenceID": window.id, **_times(window.starts_at_ns, window.ends_at_ns)}
        return json_response(200, answer)


def _id_in(request: WebRequest) -> str:
    """The ID in the body of a request. Raises RequestRefused."""
    try:
        for name, value in json_in.pairs(json_in.first_value(short_body(request)), "the body"):
            if name == "id":
                return json_in.text(value, "id")
    except json_in.JsonBodyEmpty:
        raise required("id") from None
    except json_in.JsonBodyError as error:
        raise body_unreadable("series", str(error)) from None
    raise required("id")


def _times(starts_ns: int, ends_ns: int) -> dict[str, str]:
    return {"startsAt": format_ms(Time(starts_ns)), "endsAt": format_ms(Time(ends_ns))}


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
        "repeat": annotations[REPEAT],
        "until": annotations.get(UNTIL, ""),
        "windows": [_times(*times_ns) for times_ns in recurring.times_ns],
    }
