"""Finds the heartbeats, which always fire and therefore are no problems."""

from collections import defaultdict
from collections.abc import Generator, Sequence
from typing import Final

from amfast._ext.alerts.table import Table
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.matcher_index import fulfils_any
from amfast.model.own_alerts import USUAL_HEARTBEATS, is_own_alert
from amfast.runtime.slices import STEP_ITEMS

_ROWS_SCANNED: Final = 50 * STEP_ITEMS


def heartbeat_rows(table: Table, expected: Sequence[Sequence[Matcher]]) -> Generator[None, None, bytes]:
    """Return a byte for each row of the table up to the last heartbeat, which is 1 for a heartbeat.

    An entry of ``expect`` counts only if it spells out an alertname. One that takes any alert of a cluster as a sign of
    life would otherwise hide them all.
    """
    by_name: dict[str, list[Sequence[Matcher]]] = defaultdict(list, {name: [()] for name in USUAL_HEARTBEATS})
    for matchers in expected:
        for matcher in matchers:
            if matcher.name == "alertname" and matcher.type is MatchType.EQUAL:
                by_name[matcher.value].append(matchers)
    marks = bytearray()
    for name, matcher_sets in by_name.items():
        start = -1
        while start:
            start, alerts = table.having([("alertname", name)], max(start, 0), _ROWS_SCANNED)
            for alert in alerts:
                if fulfils_any(matcher_sets, alert.labels) and not is_own_alert(alert.labels):
                    marks += bytes(max(alert.row + 1 - len(marks), 0))
                    marks[alert.row] = 1
                yield
            if start:
                yield
    return bytes(marks)
