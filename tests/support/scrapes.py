"""Reads the protobuf format of ``/metrics`` with the official library."""

from typing import Any

from tests.support.protobuf import message_classes

MESSAGES = {
    "Timestamp": {1: "int64 seconds", 2: "int32 nanos"},
    "Label": {1: "string name", 2: "string value"},
    "Number": {1: "double value", 3: ".Timestamp created"},
    "Summary": {1: "uint64 count", 2: "double sum", 4: ".Timestamp created"},
    "Bucket": {1: "uint64 count", 2: "double bound"},
    "Span": {1: "sint32 offset", 2: "uint32 length"},
    "Histogram": {
        1: "uint64 count", 2: "double sum", 3: "*.Bucket bucket", 5: "sint32 schema", 6: "double zero_threshold",
        7: "uint64 zero_count", 12: "*.Span span", 13: "*sint64 delta", 15: ".Timestamp created",
    },
    "Metric": {
        1: "*.Label label", 2: ".Number gauge", 3: ".Number counter", 4: ".Summary summary", 7: ".Histogram histogram",
    },
    "Family": {1: "string name", 2: "string help", 3: "int32 type", 4: "*.Metric metric"},
}  # fmt: skip
OFFICIAL = message_classes(MESSAGES)


def families(body: bytes) -> dict[str, Any]:
    """The families of a scrape by name."""
    found = {}
    while body:
        size = shift = at = 0
        while at == 0 or body[at - 1] > 127:
            size |= (body[at] & 127) << shift
            at, shift = at + 1, shift + 7
        family = OFFICIAL["Family"].FromString(body[at : at + size])
        assert not family.DiscardUnknownFields()
        found[family.name] = family
        body = body[at + size :]
    return found


def native_buckets(histogram: Any) -> dict[int, int]:
    """The count of each native bucket by its number."""
    counts, key, count = {}, 0, 0
    deltas = iter(histogram.delta)
    for span in histogram.span:
        key += span.offset
        for _ in range(span.length):
            count += next(deltas)
            counts[key] = count
            key += 1
    return counts
