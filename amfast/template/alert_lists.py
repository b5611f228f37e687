"""The lists of alerts that templates see. They hold positions, and an alert's object is made when it is read.

A list may be *abridged*: a message has room for 56 of 2,000 alerts. ``range`` and ``toJson`` then give the 56, and what
the template says about the list is true of the 2,000: ``len`` prints 2000, ``gt (len .Alerts) 100`` holds, and
``if .Alerts.Resolved`` asks about the group. Whatever works with positions goes by the 56, so that commas stay right:
``eq $i $last`` and ``len (slice $.Alerts $i)`` in a comparison. :class:`amfast.template.values.Count` has both numbers.
Only amfast abridges. What ``max_alerts`` or ``only_changes`` leaves is all that a template counts, as in Alertmanager.
"""

from array import array
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from itertools import compress, filterfalse
from typing import ClassVar, Final, Self

from msgspec import Struct

from amfast._ext.template.render_budget import running
from amfast.model.flush_alerts import Alerts as FlushAlerts
from amfast.model.flush_alerts import AlertsJson, Moment
from amfast.model.news import KnownAlerts, Ranking, standings_of
from amfast.model.notification import Need, Notification
from amfast.template import gotime
from amfast.template.labels import KV, KeyValues
from amfast.template.meter import pause
from amfast.template.values import BOOL, STRING, Count, Function, GoKind, LazySlice, StructField, Type

_KEPT_BYTES: Final = 3 << 20
"""The objects that a message keeps for its next texts may take this much, so that a large group is never held whole."""
_OBJECT_BYTES: Final = 1500
"""The object of an alert takes about this much, without the values of its annotations."""
_STEPS_TO_MAKE: Final = 40


class TemplateAlert(Struct):
    """One alert, which must not be changed. While it fires, ``ends_at`` is the zero time."""

    go_type: ClassVar[Type]

    status: str
    labels: KeyValues
    annotations: KeyValues
    starts_at: gotime.GoTime
    ends_at: gotime.GoTime
    generator_url: str
    fingerprint: str
    is_news: bool = True
    """See :mod:`amfast.model.news`. Templates get it from a method, so that alerts print and encode as in Go."""
    need: Need = Need.UNANSWERED


ALERT: Final = Type(
    "template.Alert",
    GoKind.STRUCT,
    fields=(
        StructField("Status", STRING, "status", "status"),
        StructField("Labels", KV, "labels", "labels"),
        StructField("Annotations", KV, "annotations", "annotations"),
        StructField("StartsAt", gotime.TIME, "starts_at", "startsAt"),
        StructField("EndsAt", gotime.TIME, "ends_at", "endsAt"),
        StructField("GeneratorURL", STRING, "generator_url", "generatorURL"),
        StructField("Fingerprint", STRING, "fingerprint", "fingerprint"),
    ),
    is_exact=True,
)
PLAIN_ALERTS: Final = Type("[]template.Alert", GoKind.SLICE, elem=ALERT, is_exact=True)
ALERTS: Final = Type("template.Alerts", GoKind.SLICE, elem=ALERT, is_exact=True)
TemplateAlert.go_type = ALERT


class AlertSource(dict[int, TemplateAlert]):
    """Alerts by their positions."""

    __slots__ = ()

    def with_status(self, positions: Sequence[int], status: str) -> Sequence[int]:
        """Return those of the positions whose alerts have a status."""
        return [position for position in positions if self[position].status == status]

    def stored_json(self, positions: Sequence[int], *, by_name: bool) -> AlertsJson | None:  # noqa: ARG002 - for a flush
        """Return a writer of the JSON that the table holds of some alerts, or None if only their objects have it."""
        return None


class FlushedAlerts(AlertSource):
    """The alerts of a flush. As a dict it has only those that were read lately."""

    __slots__ = (
        "_alerts",
        "_held_bytes",
        "_known",
        "_notification",
        "kept_bytes",
        "prepare",
        "room_for_rows",
        "rows",
    )

    def __init__(self, alerts: FlushAlerts, notification: Notification, known: KnownAlerts) -> None:
        self._alerts = alerts
        self._notification = notification
        self._known = known
        self._held_bytes = 0
        self.kept_bytes = _KEPT_BYTES
        self.prepare: Callable[[TemplateAlert], None] | None = None
        """This may change each object before a template sees it."""
        self.rows: dict[Hashable, dict[int, str]] = {}
        """What each loop has printed, by position. See ``rows.py``."""
        self.room_for_rows = _KEPT_BYTES // 3

    def keep_at_most(self, kept_bytes: int) -> None:
        """Keep fewer objects and rows, as memory is short."""
        self.kept_bytes = min(self.kept_bytes, kept_bytes)
        self.room_for_rows = min(self.room_for_rows, kept_bytes // 3)

    def forget(self) -> None:
        """Drop what was kept for the next texts."""
        self.clear()
        self.rows.clear()

    def __missing__(self, position: int) -> TemplateAlert:
        alert = self._alerts.made_at(position, _alert)
        alert_hash = self._alerts.hashes[position]
        alert.is_news = alert_hash not in self._known.by_firing[alert.status == "firing"]
        alert.need = self._notification.needs.get(alert_hash, Need.UNANSWERED)
        if self.prepare is not None:
            self.prepare(alert)
        if (meter := running()) is not None:
            meter.until_check -= _STEPS_TO_MAKE
        if self._held_bytes > self.kept_bytes:
            self.clear()
            self._held_bytes = 0
        self._held_bytes += _OBJECT_BYTES + sum(map(len, alert.annotations.values()))
        self[position] = alert
        return alert

    def with_status(self, positions: Sequence[int], status: str) -> Sequence[int]:
        alerts = self._alerts
        if not (alerts.resolved and alerts.firing):
            return positions if (status == "firing") == bool(alerts.firing) else ()
        if status == "firing":
            return array("I", filterfalse(alerts.has_ended, positions))
        return array("I", compress(positions, map(alerts.has_ended, positions)))

    def stored_json(self, positions: Sequence[int], *, by_name: bool) -> AlertsJson | None:
        return self._at(positions).json(by_name=by_name) if self.prepare is None else None

    def has_name(self, alertname: str) -> bool:
        """Return whether any alert has a name, without making their objects."""
        return alertname in self._alerts.values_of("alertname")

    def ranking(self, positions: Sequence[int]) -> Ranking:
        """Rank the alerts at some positions, without making their objects."""
        return Ranking(positions, standings_of(self._at(positions), self._notification, self._known), pause)

    def _at(self, positions: Sequence[int]) -> FlushAlerts:
        return self._alerts if positions == range(len(self._alerts)) else self._alerts.at(positions)


def _alert(
    labels: dict[str, str],
    annotations: dict[str, str],
    starts_at: Moment,
    ends_at: Moment | None,
    generator_url: str,
    fingerprint: int,
) -> TemplateAlert:
    return TemplateAlert(
        "resolved" if ends_at else "firing",
        KeyValues(labels),
        KeyValues(annotations),
        gotime.GoTime.of(*starts_at),
        gotime.GoTime.of(*ends_at) if ends_at else gotime.ZERO,
        generator_url,
        f"{fingerprint:016x}",
    )


class AlertList(LazySlice):
    """Some alerts of a source. Python's ``len`` and iteration give the listed ones."""

    __slots__ = ("is_slice", "positions", "source", "unabridged")

    def __init__(self, alerts: Iterable[TemplateAlert] = ()) -> None:
        self.source = AlertSource(enumerate(alerts))
        self.positions: Sequence[int] = range(len(self.source))
        self.unabridged: AlertList | None = None
        """What the list would be if the message had room for all alerts; None if it has."""
        self.is_slice = False

    @classmethod
    def at(cls, source: AlertSource, positions: Sequence[int], unabridged: AlertList | None = None) -> Self:
        alerts = cls.__new__(cls)
        alerts.source, alerts.positions, alerts.unabridged = source, positions, unabridged
        alerts.is_slice = False
        return alerts

    def __len__(self) -> int:
        return len(self.positions)

    def __iter__(self) -> Iterator[TemplateAlert]:
        return map(self.source.__getitem__, self.positions)

    def __bool__(self) -> bool:
        if self.unabridged is None or self.is_slice:
            return len(self.positions) > 0
        return len(self.unabridged) > 0

    def __getitem__(self, index: int) -> TemplateAlert:
        """Return a listed alert. A template that has counted the group may also ask for one beyond them."""
        if index >= len(self.positions) and self.unabridged is not None:
            return self.unabridged[index]
        return self.source[self.positions[index]]

    def count(self) -> int:
        if self.unabridged is None:
            return len(self.positions)
        return Count(len(self.positions), len(self.unabridged), is_of_slice=self.is_slice)

    def sliced(self, start: int, end: int) -> Self:
        whole = self.unabridged
        if whole is not None:
            # After the first 200, of which only 136 had room, "and N more" has to count from the 136.
            first = start.in_all if type(start) is Count else min(start, len(self))
            whole = whole.sliced(first, Count.printed(end))
        part = self.at(self.source, self.positions[start:end], whole)
        part.is_slice = True
        return part


class PlainAlerts(AlertList):
    """A selection of alerts, as ``Firing`` and ``Resolved`` return it. It has no methods."""

    __slots__ = ()
    go_type = PLAIN_ALERTS


class TemplateAlerts(AlertList):
    """The alerts of a notification."""

    go_type = ALERTS

    worst_firing: PlainAlerts | None = None
    """The worst alert that fires, if the group fires and the list has only recoveries, as with ``only_changes``.

    Many templates say that all is over when they find nothing in ``.Alerts.Firing``, so that holds this alert.
    """
    _firing: Sequence[int] | None = None
    _resolved: Sequence[int] | None = None

    def listed_firing(self) -> PlainAlerts:
        if self._firing is None:
            self._firing = self.source.with_status(self.positions, "firing")
        return PlainAlerts.at(self.source, self._firing)

    def listed_resolved(self) -> PlainAlerts:
        if self._resolved is None:
            self._resolved = self.source.with_status(self.positions, "resolved")
        return PlainAlerts.at(self.source, self._resolved)

    def firing(self) -> PlainAlerts:
        listed = self.listed_firing() if self.worst_firing is None else self.worst_firing
        if isinstance(self.unabridged, TemplateAlerts):
            return PlainAlerts.at(listed.source, listed.positions, self.unabridged.firing())
        return listed

    def resolved(self) -> PlainAlerts:
        listed = self.listed_resolved()
        if isinstance(self.unabridged, TemplateAlerts):
            listed.unabridged = self.unabridged.listed_resolved()
        return listed

    def ranking(self) -> Ranking:
        """Return the positions of the alerts of a flush by how much they matter."""
        assert isinstance(self.source, FlushedAlerts)  # noqa: S101 - only tools have others, and they cut nothing
        return self.source.ranking(self.positions)

    def abridged(self, ranking: Ranking, most: int) -> TemplateAlerts:
        """Return at most so many of the alerts, those that matter most first."""
        whole = self if self.unabridged is None else self.unabridged
        fewer = TemplateAlerts.at(self.source, ranking.first(most), whole)
        fewer.worst_firing = self.worst_firing
        if self.worst_firing is None and ranking.worst_firing and len(fewer) and not fewer.listed_firing():
            # The only room went to an alert that ended before it was notified, but the group must not seem to be over.
            fewer.worst_firing = PlainAlerts.at(self.source, ranking.worst_firing)
        return fewer


ALERT.methods["IsNews"] = Function(
    "IsNews", (), BOOL, lambda alert: alert.is_news and alert.need is not Need.ACKNOWLEDGED
)
ALERTS.methods.update(
    Firing=Function("Firing", (), PLAIN_ALERTS, TemplateAlerts.firing),
    Resolved=Function("Resolved", (), PLAIN_ALERTS, TemplateAlerts.resolved),
    ListedFiring=Function("ListedFiring", (), PLAIN_ALERTS, TemplateAlerts.listed_firing),
    ListedResolved=Function("ListedResolved", (), PLAIN_ALERTS, TemplateAlerts.listed_resolved),
)
