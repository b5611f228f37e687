"""Makes the data that templates see from a notification (docs/reference/templates.md, The data)."""

from dataclasses import dataclass, field
from operator import attrgetter
from typing import ClassVar, Final

from amfast.model.flush_alerts import Alerts as FlushAlerts
from amfast.model.news import KnownAlerts, MessageListing, in_order_of_need
from amfast.model.notification import Notification, receiver_seen
from amfast.model.severity import urgency_of
from amfast.template import meter
from amfast.template.alert_lists import ALERTS, FlushedAlerts, PlainAlerts, TemplateAlerts
from amfast.template.labels import KV, KeyValues
from amfast.template.values import BOOL, STRING, Function, GoKind, StructField, Type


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
    group_key: str = ""
    aggregation: str = ""
    route_labels_rendered: bool = False
    """If this is true, ``route_labels`` are already rendered. Otherwise they are templates."""
    steps_max: int = field(default=0, compare=False, repr=False)
    """A rendering of this data may take so many steps, or ``meter.STEPS_MAX`` if this is 0."""
    output_max: int = field(default=meter.OUTPUT_MAX, compare=False, repr=False)
    """A rendering of this data may give so many characters."""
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
    # As methods, these two stay out of ``toJson .`` and of what ``{{ . }}`` prints, which are those of 0.35.1.
    methods={
        "GroupKey": Function("GroupKey", (), STRING, attrgetter("group_key")),
        "Aggregation": Function("Aggregation", (), STRING, attrgetter("aggregation")),
    },
    is_exact=True,
)
POINTER: Final = Type("*template.Data", GoKind.POINTER, elem=DATA, is_exact=True)
Data.go_type = POINTER
DataItself.go_type = DATA


def data_of(
    notification: Notification, *, listing: MessageListing | None = None, route_labels_rendered: bool = True
) -> Data:
    """Make what templates see of a notification. ``listing`` is what ``max_alerts`` leaves."""
    group = notification.group_alerts
    listed, common_of = listing or (notification.alerts, group)
    labels, annotations = common_of.common()
    return Data(
        receiver=receiver_seen(notification.receiver),
        status="firing" if group.firing else "resolved",
        alerts=_alerts(notification, listed),
        notification_reason=notification.reason,
        group_labels=KeyValues(notification.group_labels),
        common_labels=KeyValues(labels),
        common_annotations=KeyValues(annotations),
        route_labels=KeyValues(notification.route_labels),
        external_url=notification.external_url,
        group_key=notification.group_key,
        aggregation=notification.aggregation,
        route_labels_rendered=route_labels_rendered,
        steps_max=steps_for(len(listed)),
    )


def steps_for(alerts: int) -> int:
    """Return the steps that a rendering of so many alerts may take."""
    return meter.STEPS_MAX + alerts * meter.STEPS_PER_ALERT


def _alerts(notification: Notification, listed: FlushAlerts) -> TemplateAlerts:
    known = KnownAlerts(notification)
    positions = in_order_of_need(listed, notification) if notification.needs else range(len(listed))
    alerts = TemplateAlerts.at(FlushedAlerts(listed, notification, known), positions)
    group = notification.group_alerts
    if notification.lists_only_recoveries:
        of_group = FlushedAlerts(group, notification, known)
        firing = of_group.with_status(range(len(group)), "firing")
        urgencies = bytes(map(urgency_of, group.values_of("severity")))
        alerts.worst_firing = PlainAlerts.at(of_group, [min(firing, key=urgencies.__getitem__)])
    return alerts
