"""Keeps what a ``range`` has printed for each alert, so that a text which is too long is not rendered anew.

To fit ``{{ range .Alerts }}{{ .Labels.pod | title }}{{ end }}`` to a limit, a receiver runs it with 400 alerts, then
perhaps with 32, 177 and 178. The body of the loop is run once for each alert, and the later runs reuse its *row*.
That is right if the body reads nothing that differs between these runs, and changes no variable outside it.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct, structs

from amfast._ext.template.render_budget import RenderRun
from amfast.template.alert_lists import AlertList, FlushedAlerts, TemplateAlert
from amfast.template.meter import Meter
from amfast.template.nodes import RangeNode, VariableNode

_OF_WHOLE_GROUP: Final = (
    "Receiver",
    "GroupLabels",
    "CommonLabels",
    "CommonAnnotations",
    "ExternalURL",
    "GroupKey",
    "Aggregation",
)
"""These fields of the data stay as they are when it lists fewer alerts."""
_ROW_BYTES: Final = 130
"""A row takes this much beside its text."""
_STEPS_TO_REUSE: Final = 3


def stands_alone(loop: RangeNode, outer_names: Iterable[str], *, is_root_data: bool) -> bool:
    """Return whether a loop prints the same for an alert in any list. With ``is_root_data``, ``$`` is the data."""
    if loop.pipe.assigns or len(loop.pipe.variables) > 1:
        return False
    outside = set(outer_names)
    harmless = [["$", field] for field in _OF_WHOLE_GROUP] if is_root_data else []
    return all(names[0] not in outside or names[:2] in harmless for names in _variables_in(loop.body))


def _variables_in(part: object) -> Iterator[list[str]]:
    if isinstance(part, VariableNode):
        yield part.names
    elif isinstance(part, Struct | list):
        for child in structs.astuple(part) if isinstance(part, Struct) else part:
            yield from _variables_in(child)


class RowsOfLoop:
    """Gives the alerts to one loop that :func:`stands_alone`."""

    def __init__(self, meter: Meter) -> None:
        self._meter = meter

    def __call__(self, run: RenderRun, alerts: Iterable[TemplateAlert]) -> Iterable[TemplateAlert]:
        if (
            isinstance(alerts, AlertList)
            and isinstance(alerts.source, FlushedAlerts)
            and self._may_run_again(alerts)
        ):
            # A text may define a template anew, which the loop then calls.
            rows = alerts.source.rows.setdefault((self, id(run.definitions)), {})
            return self._without_row(alerts.source, alerts.positions, rows, run.output)
        return alerts

    def _may_run_again(self, alerts: AlertList) -> bool:
        """Whether a search for the number of alerts that fit is under way, or may follow."""
        has_limit = self._meter.size_max < self._meter.output_max
        return alerts.unabridged is not None or (has_limit and len(alerts.positions) > 1)

    def _without_row(
        self, source: FlushedAlerts, positions: Iterable[int], rows: dict[int, str], output: list[str]
    ) -> Iterator[TemplateAlert]:
        """Print the rows that are known. Yield each other alert, and keep what the loop then prints."""
        meter = self._meter
        for position in positions:
            if meter.until_check >= 0 and (row := rows.get(position)) is not None:
                output.append(row)
                meter.until_check -= _STEPS_TO_REUSE
                continue
            start, varying_uses = len(output), meter.varying_uses
            yield source[position]
            if meter.varying_uses == varying_uses and source.room_for_rows > 0:
                rows[position] = row = "".join(output[start:])
                source.room_for_rows -= _ROW_BYTES + len(row)
