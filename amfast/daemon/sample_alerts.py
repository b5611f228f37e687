"""The alerts for a test notification: made-up ones, or those of a file."""

import json
import re
from codecs import BOM_UTF8
from collections.abc import Iterator, Mapping
from operator import itemgetter
from typing import Final

from amfast._ext.alerts.alert_parser import AlertParser, BodyEmpty, BodyError, BodyInvalid
from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.alerts.table import Table
from amfast.dispatch.route import Route
from amfast.model.alert import make_alert
from amfast.model.errors import AmfastError
from amfast.model.flush_alerts import Alerts
from amfast.model.goquote import quote
from amfast.model.labels import Labels
from amfast.model.timestamp import Time, format_nano
from amfast.web.api.uri import is_request_uri

_EQUALITY: Final = re.compile(r'(?<=[{, ])([A-Za-z_]\w*)="([^"\\]+)"')
"""This finds a label of a group, or an equality matcher of a route, whose value needs no escapes."""
_SEED: Final = 1
_FOR_LONG_NS: Final = 3600 * 10**9
_MANY: Final = 100_000
_LABELS: Final = {"alertname": "TestAlert", "severity": "warning", "instance": "test"}
_ANNOTATIONS: Final = {
    "summary": "This is a test",
    "description": "Somebody tries whether notifications arrive. There is nothing to do.",
}


def body_of(labels: Mapping[str, str], annotations: Mapping[str, str]) -> bytes:
    """The made-up alert as it would be posted, with these changes."""
    alert = {"labels": {**_LABELS, **labels}, "annotations": {**_ANNOTATIONS, **annotations}}
    return json.dumps([alert]).encode()


def listed(content: bytes) -> bytes:
    """The alerts of a file as a list. It may also hold a webhook's body, an answer of Prometheus, or one alert."""
    content = content.removeprefix(BOM_UTF8)
    try:
        document = json.loads(content)
    except ValueError, RecursionError:
        return content  # The parser of alerts reports the error.
    if not isinstance(document, dict):
        return content
    data = document.get("data")
    holder = data if isinstance(data, dict) else document
    alerts = holder.get("alerts", [document])
    if not isinstance(alerts, list) or not all(isinstance(alert, dict) for alert in alerts):
        return content
    return json.dumps([{"startsAt": alert.get("activeAt"), **alert} for alert in alerts]).encode()


def resolved(body: bytes, now_ns: int) -> bytes:
    """Make the alerts of a body resolved as of ``now_ns``. Raises AmfastError."""
    try:
        alerts = json.loads(body)
        return json.dumps([{**alert, "endsAt": format_nano(Time(now_ns, 0))} for alert in alerts]).encode()
    except (ValueError, TypeError, RecursionError) as error:
        raise AmfastError(f"the alerts cannot be read: {error}") from None


def alerts_of(body: bytes, now_ns: int) -> Alerts:
    """The alerts of a body of ``POST /api/v2/alerts``, as one group. Raises AmfastError."""
    table = Table(_SEED)
    places = Places(table)
    places.begin([])
    rows = GroupRows(places, "test", lambda _rows: b"")
    intake = AlertParser(table, classic_names=False, is_uri=is_request_uri)
    try:
        posted = intake.post(body, now_ns, 0, _FOR_LONG_NS)
    except BodyEmpty:
        raise AmfastError("there is no alert") from None
    except BodyError as error:
        raise AmfastError(f"the alerts cannot be read: {error}") from None
    except BodyInvalid as error:
        raise AmfastError(f"alert {error.args[0]} has no labels, or a generatorURL that is no URL") from None
    if posted.complaints:
        text, name = posted.complaints[0]
        quoted_name = "" if name is None else quote(name)
        raise AmfastError(f"an alert is invalid: {text}{quoted_name}")
    for stored in places.take_unplaced():
        places.put(stored, (rows,), b"[]", ("test",))
    while not rows.sort(_MANY):
        pass
    snapshot = Snapshot(rows, now_ns, make_alert)
    while not snapshot.read(_MANY, True):
        pass
    alerts = snapshot.alerts()
    if not alerts:
        raise AmfastError("there is no alert")
    return alerts


def route_to(receiver: str, root: Route, labels: Labels) -> Route:
    """The route that a test notification takes, as the labels of routes may choose an address.

    That is one which would take such an alert, or else the one on whose way the labels fulfil most matchers.
    """

    def scored(route: Route, score: int) -> Iterator[tuple[int, Route]]:
        score += sum(matcher.matches_labels(labels, None) for matcher in route.matchers)
        if route.options.receiver == receiver:
            yield score, route
        for child in route.children:
            yield from scored(child, score)

    for route in root.match(labels):
        if route.options.receiver == receiver:
            return route
    return max(scored(root, 0), key=itemgetter(0), default=(0, root))[1]


def labels_in_key(group_key: str) -> dict[str, str]:
    """The labels that the key of a group shows its alerts to have, except their name."""
    pairs = _EQUALITY.findall(group_key)
    return {name: value for name, value in pairs if name != "alertname"}
