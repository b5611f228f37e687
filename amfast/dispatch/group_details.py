"""What the API's list of groups and the history show of a group besides its alerts."""

from collections.abc import Generator

from amfast._ext.alerts.grouping import GroupRows
from amfast.dispatch.flush import DetachedGroup, Flush, FlushPipeline, RenderLabels
from amfast.dispatch.route import Route
from amfast.dispatch.snapshots import take_snapshot
from amfast.model.duration import format_duration
from amfast.model.group_name import GroupName
from amfast.model.json_text import encode
from amfast.model.labels import Labels
from amfast.runtime.clock import Clock

LABELS_SHOWN_US = 5_000_000
"""Route labels that were rendered for a list are reused for this long."""


def recorded_route(route: Route, pipeline: FlushPipeline) -> bytes:
    """What the history keeps of a route with each alert, as a JSON object without its opening brace.

    After a reload, only this record says for how long an alert had to wait, and whether it could reach anybody.
    """
    options = route.options
    fields: dict[str, object] = {
        "receiver": options.receiver,
        "groupWait": format_duration(options.group_wait_ns),
        "groupInterval": format_duration(options.group_interval_ns),
        **pipeline.recorded_settings,
    }
    return encode(fields)[1:].encode("utf-8", "replace")


class GroupDetails:
    """Writes the JSON that follows a group's alerts. It refers to no group, so that no group is part of a cycle."""

    def __init__(
        self, route: Route, clock: Clock, render_labels: RenderLabels, route_json: bytes = b""
    ) -> None:
        self.route_json = route_json
        """See :func:`recorded_route`."""
        self._route = route
        self._clock = clock
        self._render_labels = render_labels
        self._shown: dict[tuple[str, ...], Labels] = {}
        """The labels of the route by group, as they were rendered since a monotonic time."""
        self._shown_since_us = 0

    def name_of(self, values: tuple[str, ...]) -> GroupName:
        """The name under which the history knows the group with these values."""
        return self._route.name, values

    def __call__(self, rows: GroupRows) -> bytes | Generator[None, None, bytes]:
        """The last part of a group's JSON, or a generator that computes it in steps."""
        labels = self._route.group_labels(rows.values)
        if self._route.options.labels_are_templates:
            return self._in_steps(rows, labels)
        return self._json(labels, self._route.options.labels)

    def _in_steps(self, rows: GroupRows, labels: Labels) -> Generator[None, None, bytes]:
        rendered = yield from self._rendered(rows, labels)
        return self._json(labels, rendered)

    def _json(self, labels: Labels, route_labels: Labels) -> bytes:
        shown = {
            "labels": dict(labels),
            "receiver": {"name": self._route.options.receiver},
            "routeLabels": dict(route_labels),
        }
        return encode(shown)[1:].encode("utf-8", "replace")

    def _rendered(self, rows: GroupRows, labels: Labels) -> Generator[None, None, Labels]:
        """The route labels, rendered over the alerts of this moment or of shortly before."""
        now_us = self._clock.monotonic_us()
        if now_us - self._shown_since_us >= LABELS_SHOWN_US:
            self._shown = {}
            self._shown_since_us = now_us
        shown = self._shown.get(rows.values)
        if shown is None:
            route = self._route
            now_ns = self._clock.now_ns()
            snapshot = yield from take_snapshot(rows, now_ns)
            flush = Flush(
                DetachedGroup(),
                snapshot.alerts(),
                receiver=route.options.receiver,
                group_key=route.group_key(labels),
                group_labels=labels,
                repeat_interval_ns=route.options.repeat_interval_ns,
                now_ns=now_ns,
                route_labels=route.options.labels,
                aggregation=route.aggregation,
            )
            shown, _problems = yield from self._render_labels(flush)
            self._shown[rows.values] = shown
        return shown
