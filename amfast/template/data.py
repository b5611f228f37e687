"""Makes the data that templates see from a notification (docs/reference/templates.md, The data)."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Iterator
from dataclasses import field
from functools import partial
from itertools import repeat
from typing import Any, ClassVar, Final

from amfast._ext.template.keyvalues import Pair, sorted_names, sorted_pairs, sorted_values, with_status
from amfast.model.dataclass import dataclass
from amfast.model.flush_alerts import Alerts as FlushAlerts
from amfast.model.flush_alerts import Moment
from amfast.model.labels import Labels
from amfast.model.news import MessageListing, news_in, order_in_list
from amfast.model.notification import Need, Notification, receiver_seen
from amfast.model.severity import urgency_of
from amfast.runtime.slices import STEP_ITEMS
from amfast.template import gotime
from amfast.template.values import BOOL, STRING, STRINGS, TYPES, Function, GoKind, StructField, Type


def _method(name: str, result: Type, call: Callable[..., Any], *parameters: Type) -> Function:
    return Function(name, parameters, result, call)


# Names and values. Lists and maps have classes of their own, by which compiled templates know their types.


WORDS: Final = Type("template.Strings", GoKind.SLICE, elem=STRING, is_exact=True)
PAIR: Final = Type(
    "template.Pair",
    GoKind.STRUCT,
    fields=(StructField("Name", STRING, "name", "Name"), StructField("Value", STRING, "value", "Value")),
    is_exact=True,
)
PAIRS: Final = Type("template.Pairs", GoKind.SLICE, elem=PAIR, is_exact=True)
KV: Final = Type("template.KV", GoKind.MAP, key=STRING, elem=STRING, is_exact=True)
TYPES[Pair] = PAIR


class Words(list[str]):
    """A list of label names or label values."""

    __slots__ = ()
    go_type = WORDS


class Pairs(list[Pair]):
    """Labels or annotations in order."""

    __slots__ = ()
    go_type = PAIRS


class KeyValues(dict[str, str]):
    """Labels or annotations."""

    __slots__ = ()
    go_type = KV


def _text(pairs: Iterable[Pair]) -> str:
    return ", ".join([f"{pair.name}={pair.value}" for pair in pairs])


def _without(labels: Labels, names: Iterable[str]) -> KeyValues:
    remaining = KeyValues(labels)
    for name in names:
        remaining.pop(name, None)
    return remaining


WORDS.methods["Join"] = _method("Join", STRING, lambda words, separator: separator.join(words), STRING)
PAIRS.methods.update(
    Names=_method("Names", WORDS, lambda pairs: Words([pair.name for pair in pairs])),
    Values=_method("Values", WORDS, lambda pairs: Words([pair.value for pair in pairs])),
    String=_method("String", STRING, _text),
)
KV.methods.update(
    SortedPairs=_method("SortedPairs", PAIRS, lambda labels: Pairs(sorted_pairs(labels))),
    Remove=_method("Remove", KV, _without, STRINGS),
    Names=_method("Names", WORDS, lambda labels: Words(sorted_names(labels))),
    Values=_method("Values", WORDS, lambda labels: Words(sorted_values(labels))),
    String=_method("String", STRING, lambda labels: _text(sorted_pairs(labels))),
)


# Alerts.


@dataclass(slots=True)
class TemplateAlert:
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
    """This decides the order of the alerts, and what a message keeps that is cut."""

    @property
    def urgency(self) -> int:
        """See :func:`amfast.model.severity.urgency_of`."""
        return urgency_of(self.labels.get("severity", ""))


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
ALERT.methods["IsNews"] = _method(
    "IsNews", BOOL, lambda alert: alert.is_news and alert.need is not Need.ACKNOWLEDGED
)


class PlainAlerts(list[TemplateAlert]):
    """A selection of alerts, as ``Firing`` and ``Resolved`` return it. It has no methods."""

    __slots__ = ()
    go_type = PLAIN_ALERTS


class TemplateAlerts(list[TemplateAlert]):
    """The alerts of a notification."""

    __slots__ = ()
    go_type = ALERTS


class RecoveredAlerts(TemplateAlerts):
    """The alerts of a message that lists only recoveries while its group still fires, as with ``only_changes``.

    Many templates say that all is over when ``.Alerts.Firing`` is empty, so it holds the worst alert that still fires.
    """

    __slots__ = ("worst_firing",)

    def __init__(self, resolved: Iterable[TemplateAlert], worst_firing: TemplateAlert) -> None:
        super().__init__(resolved)
        self.worst_firing = worst_firing


def firing_of(alerts: TemplateAlerts) -> PlainAlerts:
    """Return what templates get from ``.Alerts.Firing``."""
    if isinstance(alerts, RecoveredAlerts):
        return PlainAlerts([alerts.worst_firing])
    return PlainAlerts(with_status(alerts, "firing"))


def _with_status(status: str) -> Callable[[Iterable[TemplateAlert]], PlainAlerts]:
    return lambda alerts: PlainAlerts(with_status(alerts, status))


ALERTS.methods.update(
    Firing=_method("Firing", PLAIN_ALERTS, firing_of),
    ListedFiring=_method("ListedFiring", PLAIN_ALERTS, _with_status("firing")),
    Resolved=_method("Resolved", PLAIN_ALERTS, _with_status("resolved")),
)


# The whole notification.


@dataclass(slots=True, kw_only=True)
class Data:
    """The dot of a template, which must not be changed. In Go it is a pointer, which shows only in errors."""

    go_type: ClassVar[Type]

    receiver: str = ""
    status: str = ""
    alerts: TemplateAlerts = field(default_factory=TemplateAlerts)
    notification_reason: str = ""
    group_labels: KeyValues = field(default_factory=KeyValues)
    common_labels: KeyValues = field(default_factory=KeyValues)
    common_annotations: KeyValues = field(default_factory=KeyValues)
    route_labels: KeyValues = field(default_factory=KeyValues)
    external_url: str = ""
    route_labels_rendered: bool = False
    """If this is true, ``route_labels`` are already rendered. Otherwise they are templates."""
    mark: object = field(default_factory=object, init=False, compare=False, repr=False)
    """This object identifies the data, so that a template can reuse its last output for it."""


@dataclass(slots=True, kw_only=True)
class DataItself(Data):
    """The dot of a template where Go passes the struct and not a pointer, as amtool does."""


DATA: Final = Type(
    "template.Data",
    GoKind.STRUCT,
    fields=(
        StructField("Receiver", STRING, "receiver", "receiver"),
        StructField("Status", STRING, "status", "status"),
        StructField("Alerts", ALERTS, "alerts", "alerts"),
        StructField("NotificationReason", STRING, "notification_reason", "notification_reason"),
        StructField("GroupLabels", KV, "group_labels", "groupLabels"),
        StructField("CommonLabels", KV, "common_labels", "commonLabels"),
        StructField("CommonAnnotations", KV, "common_annotations", "commonAnnotations"),
        StructField("RouteLabels", KV, "route_labels", "routeLabels"),
        StructField("ExternalURL", STRING, "external_url", "externalURL"),
        StructField("routeLabelsRendered", BOOL, "route_labels_rendered"),
    ),
    is_exact=True,
)
POINTER: Final = Type("*template.Data", GoKind.POINTER, elem=DATA, is_exact=True)
Data.go_type = POINTER
DataItself.go_type = DATA
_ALL_UNANSWERED: Final = repeat(Need.UNANSWERED)


def data_in_steps(
    notification: Notification, *, listing: MessageListing | None = None, route_labels_rendered: bool = True
) -> Generator[None, None, Data]:
    """Make what templates see of a notification. The cost grows with its alerts, so call this only on demand.

    ``listing`` is what ``max_alerts`` leaves. The generator yields wherever the caller may pause.
    """
    listed, common_of = listing or (notification.alerts, notification.group_alerts)
    hashes = listed.hashes
    are_news = map(news_in(notification).__contains__, hashes)
    needs = map(notification.need_of, hashes) if notification.needs else _ALL_UNANSWERED
    conversion = listed.convert(partial(_alert, are_news, needs))
    while not conversion.advance(STEP_ITEMS):
        yield
    labels: Labels = conversion.common_labels
    annotations: Labels = conversion.common_annotations
    if common_of is not listed:
        labels, annotations = common_of.common()
    alerts = TemplateAlerts(conversion.objects)
    if notification.needs:
        alerts.sort(key=lambda alert: order_in_list(alert.need, is_firing=alert.status == "firing"))
    if notification.lists_only_recoveries:
        alerts = RecoveredAlerts(alerts, (yield from _worst_firing(notification.group_alerts)))
    return Data(
        receiver=receiver_seen(notification.receiver),
        status="firing" if notification.group_alerts.firing else "resolved",
        alerts=alerts,
        notification_reason=notification.reason,
        group_labels=KeyValues(notification.group_labels),
        common_labels=KeyValues(labels),
        common_annotations=KeyValues(annotations),
        route_labels=KeyValues(notification.route_labels),
        external_url=notification.external_url,
        route_labels_rendered=route_labels_rendered,
    )


def _worst_firing(group: FlushAlerts) -> Generator[None, None, TemplateAlert]:
    firing = group.still_firing().convert(partial(_alert, repeat(False), _ALL_UNANSWERED))
    while not firing.advance(STEP_ITEMS):
        yield
    return min(firing.objects, key=lambda alert: alert.urgency)


class AlertsAsked(Exception):  # noqa: N818 - no error, but a reason to begin anew
    """A template needs the alerts, which an :class:`Outline` does not have."""


class Outline(Data):
    """The data of a notification without its alerts, which take longest to make."""

    __slots__ = ()

    @classmethod
    def of(cls, notification: Notification) -> Outline:
        """Return the data of a notification whose route labels are still templates."""
        labels, annotations = notification.alerts.common()
        return cls(
            receiver=receiver_seen(notification.receiver),
            status="firing" if notification.alerts.firing else "resolved",
            notification_reason=notification.reason,
            group_labels=KeyValues(notification.group_labels),
            common_labels=KeyValues(labels),
            common_annotations=KeyValues(annotations),
            route_labels=KeyValues(notification.route_labels),
            external_url=notification.external_url,
        )

    @property
    def alerts(self) -> TemplateAlerts:
        raise AlertsAsked

    @alerts.setter
    def alerts(self, _none: TemplateAlerts) -> None:
        """Ignore the default that the constructor assigns."""


def _alert(
    are_news: Iterator[bool],
    needs: Iterator[Need],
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
        next(are_news),
        next(needs),
    )
