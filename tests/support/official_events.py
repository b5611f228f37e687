"""The messages of the event recorder, described to the official protobuf library."""

from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, duration_pb2, message_factory, timestamp_pb2

F = descriptor_pb2.FieldDescriptorProto
KINDS = {"string": F.TYPE_STRING, "uint64": F.TYPE_UINT64, "int64": F.TYPE_INT64, "uint32": F.TYPE_UINT32,
         "bool": F.TYPE_BOOL}  # fmt: skip
MESSAGES = {
    "Event": {1: ".google.protobuf.Timestamp timestamp", 2: "string instance", 3: ".EventData data",
              4: "uint32 cluster_position"},
    "EventData": {
        1: ".Startup alertmanager_startup_event", 2: ".Shutdown alertmanager_shutdown_event",
        3: ".OfAlert alert_created", 4: ".OfGroup alert_resolved", 5: ".OfGroup alert_grouped",
        6: ".Notification notification", 7: ".OfSilence silence_created", 8: ".OfSilence silence_updated",
        9: ".SilenceMuted silence_muted_alert", 10: ".InhibitionMuted inhibition_muted_alert",
    },
    "Startup": {1: "string version", 2: "string build_context"},
    "Shutdown": {},
    "Pair": {1: "string key", 2: "string value"},
    "Labels": {1: "*.Pair labels"},
    "Alert": {
        1: "uint64 fingerprint", 2: "string name", 3: ".Labels labels", 4: ".Labels annotations",
        5: ".google.protobuf.Timestamp starts_at", 6: ".google.protobuf.Timestamp ends_at", 7: "bool resolved",
    },
    "Grouped": {1: "uint64 hash", 2: ".Alert details"},
    "Group": {1: "string group_key", 2: ".Labels group_labels", 3: "string group_id", 4: "string receiver_name",
              5: "*.Matcher matchers", 6: "string group_uuid"},
    "OfAlert": {1: ".Alert alert"},
    "OfGroup": {1: ".Grouped alert", 2: ".Group group_info"},
    "Integration": {1: "string name", 2: "int64 index"},
    "Notification": {
        1: "*.Grouped alerts", 2: "*.Grouped firing_alerts", 3: "*.Grouped resolved_alerts",
        4: "*.Grouped muted_alerts", 5: ".Group group_info", 6: ".google.protobuf.Duration repeat_interval",
        7: "!Reason reason", 8: "uint64 flush_id", 9: ".Integration integration",
    },
    "Silence": {
        1: "string id", 2: "*.Matcher matchers", 3: ".Labels annotations", 4: ".google.protobuf.Timestamp starts_at",
        5: ".google.protobuf.Timestamp ends_at", 6: ".google.protobuf.Timestamp updated_at", 7: "string created_by",
        8: "string comment", 9: "*.MatcherSet matcher_sets",
    },
    "Matcher": {1: "!Type type", 2: "string name", 3: "string pattern", 4: "string rendered"},
    "MatcherSet": {1: "*.Matcher matchers"},
    "OfSilence": {1: ".Silence silence"},
    "Muted": {1: ".Labels labels", 2: "uint64 fingerprint"},
    "SilenceMuted": {1: ".Silence silence", 2: ".Muted muted_alert"},
    "Rule": {1: "*.Matcher source_matchers", 2: "*.Matcher target_matchers", 3: "*string equal_labels",
             4: "string name"},
    "InhibitionMuted": {1: "*.Rule inhibit_rules", 2: ".Muted muted_alert", 3: "*uint64 inhibiting_fingerprints"},
}  # fmt: skip
ENUMS = {
    "Type": ("TYPE_UNSPECIFIED", "TYPE_EQUAL", "TYPE_REGEXP", "TYPE_NOT_EQUAL", "TYPE_NOT_REGEXP"),
    "Reason": tuple(
        f"NOTIFY_REASON_{name}"
        for name in ("UNSPECIFIED", "FIRST_NOTIFICATION", "NEW_ALERTS_IN_GROUP", "NEW_RESOLVED_ALERTS",
                     "ALL_ALERTS_RESOLVED", "REPEAT_INTERVAL_ELAPSED")
    ),
}  # fmt: skip
MESSAGES_V2 = {
    name: {number: text.replace(".Labels ", "map ") for number, text in fields.items()}
    for name, fields in MESSAGES.items()
} | {
    "Event": MESSAGES["Event"] | {4: "uint64 cluster_position"},
    "Grouped": {1: "uint64 fingerprint", 2: ".Alert details"},
}  # fmt: skip


def _official(messages: dict[str, dict[int, str]]) -> Any:
    file = descriptor_pb2.FileDescriptorProto(name="e.proto", package="e", syntax="proto3")
    pool = descriptor_pool.DescriptorPool()
    for known in (timestamp_pb2, duration_pb2):
        pool.AddSerializedFile(known.DESCRIPTOR.serialized_pb)
        file.dependency.append(known.DESCRIPTOR.name)
    for name, values in ENUMS.items():
        made = file.enum_type.add(name=name)
        for number, value in enumerate(values):
            made.value.add(name=value, number=number)
    for name, fields in messages.items():
        message = file.message_type.add(name=name)
        for number, text in fields.items():
            kind, field_name = text.split()
            field = message.field.add(name=field_name, number=number)
            field.label = F.LABEL_REPEATED if kind.startswith("*") else F.LABEL_OPTIONAL
            kind = kind.lstrip("*")
            if kind == "map":
                entry = message.nested_type.add(name=f"{field_name.title().replace('_', '')}Entry")
                entry.options.map_entry = True
                entry.field.add(name="key", number=1, type=F.TYPE_STRING, label=F.LABEL_OPTIONAL)
                entry.field.add(name="value", number=2, type=F.TYPE_STRING, label=F.LABEL_OPTIONAL)
                field.label, field.type = F.LABEL_REPEATED, F.TYPE_MESSAGE
                field.type_name = f".e.{name}.{entry.name}"
            elif kind.startswith("!"):
                field.type, field.type_name = F.TYPE_ENUM, f".e.{kind[1:]}"
            elif kind.startswith("."):
                field.type = F.TYPE_MESSAGE
                field.type_name = kind if kind.startswith(".google") else f".e{kind}"
            else:
                field.type = KINDS[kind]
            if field_name == "timestamp":
                field.json_name = "@timestamp"
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("e.Event"))


OFFICIAL, OFFICIAL_V2 = _official(MESSAGES), _official(MESSAGES_V2)
