"""The requests with which people acknowledge, undo and plan (docs/on-call.md)."""

from datetime import UTC, datetime
from typing import NamedTuple
from urllib.parse import urlencode

from tests.blackbox.plan import LABELS, Acknowledgement, Maintenance, Undo


class ApiCall(NamedTuple):
    method: str
    target: str
    body: object = None


def answering(answer: Acknowledgement | Undo) -> ApiCall:
    query = {"filter": f'{LABELS[answer.attribute]}="{answer.value}"'}
    if isinstance(answer, Undo):
        return ApiCall("DELETE", f"/api/v2/acknowledgements?{urlencode(query)}")
    if answer.team:
        query["receiver"] = answer.team
    body = {"createdBy": "operator", "atMost": f"{answer.at_most_s}s"}
    return ApiCall("POST", f"/api/v2/acknowledgements?{urlencode(query)}", body)


def planning(maintenance: Maintenance, epoch_s: float) -> ApiCall:
    """Return the request that begins a recurring silence. ``epoch_s`` is the wall time at which the run began."""
    begin, end = (datetime.fromtimestamp(epoch_s + at_s, UTC) for at_s in maintenance.span)
    body = {
        "matchers": [{"name": LABELS[maintenance.attribute], "value": maintenance.value, "isRegex": False}],
        "createdBy": "operator",
        "comment": "Planned work",
        "annotations": {
            "amfast_repeat": f"daily {begin:%H:%M}-{end:%H:%M} UTC",
            "amfast_until": f"{begin.year}-12-31",
        },
    }
    return ApiCall("POST", "/api/v2/silences", body)
