"""Describes the messages of recorded events to protobuf (docs/development/alertmanager/storage.md, Events)."""

from typing import TYPE_CHECKING, Final

from amfast.matching.matcher import MatchType
from amfast.runtime import extras

if TYPE_CHECKING:
    from google.protobuf.message import Message

MATCH_TYPES: Final[dict[int, str]] = {
    MatchType.EQUAL: "TYPE_EQUAL",
    MatchType.REGEXP: "TYPE_REGEXP",
    MatchType.NOT_EQUAL: "TYPE_NOT_EQUAL",
    MatchType.NOT_REGEXP: "TYPE_NOT_REGEXP",
}
REASONS: Final = {
    "first notification": "NOTIFY_REASON_FIRST_NOTIFICATION",
    "new alerts added": "NOTIFY_REASON_NEW_ALERTS_IN_GROUP",
    "some alerts resolved": "NOTIFY_REASON_NEW_RESOLVED_ALERTS",
    "all alerts resolved": "NOTIFY_REASON_ALL_ALERTS_RESOLVED",
    "repeat interval elapsed": "NOTIFY_REASON_REPEAT_INTERVAL_ELAPSED",
}
_ENUMERATIONS: Final = {"MatchType": MATCH_TYPES.values(), "Reason": REASONS.values()}

_MESSAGES: Final = {
    "Event": "Seconds timestamp, string instance, Data data, int64 clusterPosition",
    "Data": "Startup alertmanagerStartupEvent, Shutdown alertmanagerShutdownEvent, OfAlert alertCreated, "
    "OfGroup alertResolved, OfGroup alertGrouped, Notification notification, OfSilence silenceCreated, "
    "OfSilence silenceUpdated, OfSilence silenceMutedAlert, Inhibited inhibitionMutedAlert",
    "Startup": "string version, string buildContext",
    "Shutdown": "",
    "OfAlert": "Alert alert",
    "OfGroup": "Grouped alert, Group groupInfo",
    "Notification": "*Grouped alerts, *Grouped firingAlerts, *Grouped resolvedAlerts, *Grouped mutedAlerts, "
    "Group groupInfo, Seconds repeatInterval, Reason reason, uint64 flushId, Integration integration",
    "OfSilence": "Silence silence, Muted mutedAlert",
    "Inhibited": "*Rule inhibitRules, Muted mutedAlert, *uint64 inhibitingFingerprints",
    "Alert": "uint64 fingerprint, string name, {labels} labels, {labels} annotations, Seconds startsAt, "
    "Seconds endsAt, bool resolved",
    "Grouped": "uint64 {alert_id}, Alert details",
    "Group": "string groupKey, {labels} groupLabels, string groupId, string receiverName, *Matcher matchers, "
    "string groupUuid",
    "Integration": "string name, int64 index",
    "Silence": "string id, *Matcher matchers, {labels} annotations, Seconds startsAt, Seconds endsAt, "
    "Seconds updatedAt, string createdBy, string comment, *MatcherSet matcherSets",
    "Muted": "{labels} labels, uint64 fingerprint",
    "Rule": "*Matcher sourceMatchers, *Matcher targetMatchers, *string equalLabels, string name",
    "MatcherSet": "*Matcher matchers",
    "Matcher": "MatchType type, string name, string pattern, string rendered",
    "LabelSet": "*Pair labels",
    "Pair": "string key, string value",
    "Seconds": "int64 seconds, int32 nanos",
}
"""Fields, like the values of enumerations, are numbered from 1 in their order. A star makes a list.

On the wire, a map is a list of ``Pair``, and a ``Timestamp`` or ``Duration`` is ``Seconds``.
"""


def check_protobuf() -> None:
    """Load the library. Raises AmfastError if it is not installed."""
    modules = (f"google.protobuf.{name}" for name in ("descriptor_pb2", "descriptor_pool", "message_factory"))
    extras.load("kafka", "a Kafka output with the format protobuf needs the package protobuf", *modules)


def event_class(is_v2: bool) -> type[Message]:
    """Return the class of an event. It writes exactly the fields that it is given."""
    from google.protobuf import descriptor_pb2, descriptor_pool, message_factory  # noqa: PLC0415 - an extra

    field = descriptor_pb2.FieldDescriptorProto
    file = descriptor_pb2.FileDescriptorProto(name="events.proto", syntax="proto2")
    for name, values in _ENUMERATIONS.items():
        file.enum_type.add(
            name=name, value=[{"name": value, "number": n} for n, value in enumerate(values, 1)]
        )
    labels, alert_id = ("*Pair", "fingerprint") if is_v2 else ("LabelSet", "hash")
    for name, declarations in _MESSAGES.items():
        message = file.message_type.add(name=name)
        words = declarations.format(labels=labels, alert_id=alert_id).replace(",", "").split()
        for number, (kind, field_name) in enumerate(zip(words[::2], words[1::2], strict=True), 1):
            label = field.LABEL_REPEATED if kind.startswith("*") else field.LABEL_OPTIONAL
            added = message.field.add(name=field_name, number=number, label=label)
            if kind.islower():
                added.type = field.Type.Value(f"TYPE_{kind.lstrip('*').upper()}")
                added.options.packed = kind == "*uint64"
            else:
                added.type_name = kind.lstrip("*")
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("Event"))
