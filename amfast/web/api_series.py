"""``/api/v2/series``, which Alertmanager does not have (docs/maintenance.md)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from amfast.model.json_text import encode_for_html
from amfast.model.silence import REPEAT, UNTIL
from amfast.model.timestamp import Time, format_ms
from amfast.oncall.series import Planned
from amfast.runtime.slices import batches
from amfast.web.api_on_call import brief
from amfast.web.filters import read_limit
from amfast.web.json_out import json_in_portions
from amfast.web.large_queries import Answer, LargeQueries
from amfast.web.message import Request, Response
from amfast.web.params import params_of
from amfast.web.ports import Decisions

WINDOWS: Final = 3
WINDOWS_MAX: Final = 62


class SeriesApi:
    """Lists the series of maintenance windows."""

    def __init__(self, decisions: Decisions, large: LargeQueries) -> None:
        self._decisions = decisions
        self._large = large

    def get_series(self, request: Request) -> Answer:
        """List each series once, with the times of its next windows."""
        params = params_of(request.target.query)
        return self._large.answer(lambda _: read_limit(params, WINDOWS, WINDOWS_MAX, "windows"), self._series)

    async def _series(self, windows: int) -> Response:
        return json_in_portions(_portions(await self._decisions.planned(windows)))


def _portions(series: Sequence[Planned]) -> Iterator[bytes]:
    yield b"["
    for number, some in enumerate(batches(series)):
        text = encode_for_html(list(map(_planned, some)))[1:-1]
        yield (b"," if number else b"") + text.encode("utf-8", "replace")
    yield b"]\n"


def _planned(one: Planned) -> dict[str, object]:
    annotations = one.silence.annotations
    return {
        "id": one.id,
        **brief(one.silence),
        "repeat": annotations[REPEAT],
        "until": annotations.get(UNTIL, ""),
        "windows": [
            {"startsAt": format_ms(Time(starts_ns)), "endsAt": format_ms(Time(ends_ns))}
            for starts_ns, ends_ns in one.times_ns
        ],
    }
