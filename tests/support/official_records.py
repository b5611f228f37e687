"""Silences and log entries as the official protobuf library reads and writes them."""

from hypothesis import strategies as st

from tests.support.protobuf import message_classes

MESSAGES = {
    "Timestamp": {1: "int64 seconds", 2: "int32 nanos"},
    "Matcher": {1: "int32 type", 2: "string name", 3: "string pattern"},
    "Comment": {1: "string author", 2: "string comment", 3: ".Timestamp timestamp"},
    "MatcherSet": {1: "*.Matcher matchers"},
    "Pair": {1: "string key", 2: "string value"},
    "Silence": {
        1: "string id", 2: "*.Matcher matchers", 3: ".Timestamp starts_at", 4: ".Timestamp ends_at",
        5: ".Timestamp updated_at", 7: "*.Comment comments", 8: "string created_by", 9: "string comment",
        10: "*.Pair annotations", 11: "*.MatcherSet matcher_sets", 99: "string future",
    },
    "MeshSilence": {1: ".Silence silence", 2: ".Timestamp expires_at"},
    "Receiver": {1: "string group_name", 2: "string integration", 3: "uint32 idx"},
    "Entry": {
        1: "bytes group_key", 2: ".Receiver receiver", 3: "bytes group_hash", 4: "bool resolved",
        5: ".Timestamp timestamp", 6: "*uint64 firing_alerts", 7: "*uint64 resolved_alerts",
        8: "*.Named receiver_data",
    },
    "Named": {1: "string key", 2: ".Value value"},
    "Value": {1: "string str_val", 2: "int64 int_val", 3: "double double_val"},
    "MeshEntry": {1: ".Entry entry", 2: ".Timestamp expires_at"},
    "Part": {1: "string key", 2: "bytes data"},
    "FullState": {1: "*.Part parts"},
    "MemberlistMessage": {1: "string version", 2: "int32 kind", 3: "string from_addr", 4: "bytes msg"},
}  # fmt: skip
OFFICIAL = message_classes(MESSAGES)
texts = st.text(st.characters(exclude_categories=["Cs"]), max_size=40)


def undelimited(record: bytes) -> bytes:
    size = shift = 0
    for index, byte in enumerate(record):
        size |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            body = record[index + 1 :]
            assert len(body) == size
            return body
    raise AssertionError("no end of the length")


def delimited(body: bytes) -> bytes:
    out, size = bytearray(), len(body)
    while size > 0x7F:
        out.append(size & 0x7F | 0x80)
        size >>= 7
    return bytes(out) + bytes([size]) + body
