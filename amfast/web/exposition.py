"""Metrics as scrapers read them: the text format 0.0.4, and protobuf, which alone has native histograms."""

import struct
from collections.abc import Iterable, Iterator
from itertools import accumulate
from typing import Final

from amfast.model.metric import Family, Histogram, Summary, Value
from amfast.runtime.slices import batches

_TYPES: Final = {"counter": 0, "gauge": 1, "summary": 2, "histogram": 4}
_VALUES: Final = {"counter": 3, "gauge": 2}
"""The fields of a ``Metric`` that hold a number."""
_ZERO_MAX: Final = 2.0**-128
_INFINITE: Final = float("inf")
_LARGE: Final = 1e6
_BYTES: Final = [bytes((value,)) for value in range(256)]
_DOUBLE: Final = struct.Struct("<d").pack


def as_text(families: Iterable[Family]) -> Iterator[bytes]:
    """Yield the text format, one piece for each step. A family without series is left out."""
    for family in families:
        lines = [f"# HELP {family.name} {_escaped(family.help)}", f"# TYPE {family.name} {family.kind}"]
        for samples in batches(family.samples):
            for values, value in samples:
                lines += _lines(family, values, value)
            yield "".join(f"{line}\n" for line in lines).encode("utf-8", "replace")
            lines = []


def _lines(family: Family, values: tuple[str, ...], value: Value) -> Iterator[str]:
    labels = [_label(name, text) for name, text in zip(family.labels, values, strict=True)]
    label_text = f"{{{','.join(labels)}}}" if labels else ""
    if isinstance(value, Histogram):
        counts = list(accumulate(value.counts))
        for bound, count in zip([*value.bounds, _INFINITE], counts, strict=True):
            yield f"{family.name}_bucket{{{','.join([*labels, _label('le', _bound(bound))])}}} {count}"
        yield f"{family.name}_sum{label_text} {_number(value.total)}"
        yield f"{family.name}_count{label_text} {counts[-1]}"
    elif isinstance(value, Summary):
        yield f"{family.name}_sum{label_text} {_number(value.total)}"
        yield f"{family.name}_count{label_text} {value.count}"
    else:
        yield f"{family.name}{label_text} {_number(value)}"


def _label(name: str, text: str) -> str:
    quoted = _escaped(text).replace('"', '\\"')
    return f'{name}="{quoted}"'


def _escaped(text: str) -> str:
    return text.replace("\\", "\\\\").replace("\n", "\\n")


def _number(value: float) -> str:
    if value in (_INFINITE, -_INFINITE):
        return "+Inf" if value > 0 else "-Inf"
    text = repr(float(value))
    return "NaN" if text == "nan" else text.removesuffix(".0")


def _bound(bound: float) -> str:
    """A bound as Go prints it: ``1``, ``2.5``, ``1e+06``; the text is a label and must not differ."""
    return f"{bound:.0e}" if _LARGE <= bound < _INFINITE else _number(bound)


def as_protobuf(families: Iterable[Family], since_ns: int) -> Iterator[bytes]:
    """Yield delimited ``io.prometheus.client.MetricFamily`` messages, one piece, perhaps empty, for each step.

    All counters were 0 at ``since_ns``.
    """
    seconds, ns = divmod(since_ns, 1_000_000_000)
    since = _uint(1, seconds) + _uint(2, ns)
    for family in families:
        slices: list[bytes] = []
        for samples in batches(family.samples):
            metrics = (_part(4, _metric(family, values, value, since)) for values, value in samples)
            slices.append(b"".join(metrics))
            yield b""
        if slices:
            head = _text(1, family.name) + _text(2, family.help) + _uint(3, _TYPES[family.kind])
            yield _varint(len(head) + sum(map(len, slices))) + head
            yield from slices


def _metric(family: Family, values: tuple[str, ...], value: Value, since: bytes) -> bytes:
    labels = b"".join(
        _part(1, _text(1, name) + _text(2, text)) for name, text in zip(family.labels, values, strict=True)
    )
    if isinstance(value, Histogram):
        return labels + _part(7, _histogram(value) + _part(15, since))
    if isinstance(value, Summary):
        return labels + _part(4, _uint(1, value.count) + _double(2, value.total) + _part(4, since))
    created = _part(3, since) if family.kind == "counter" else b""
    return labels + _part(_VALUES[family.kind], _double(1, value) + created)


def _histogram(histogram: Histogram) -> bytes:
    counts = list(accumulate(histogram.counts))
    fields = [_uint(1, counts[-1]), _double(2, histogram.total)]
    for bound, count in zip(histogram.bounds, counts, strict=False):
        fields.append(_part(3, _uint(1, count) + _double(2, bound)))
    if (sparse := histogram.sparse()) is not None:
        schema, zeros, buckets = sparse
        fields += (
            _sint(5, schema),
            _double(6, _ZERO_MAX),
            _uint(7, zeros),
            *_spans(buckets),
            *_deltas(buckets),
        )
    return b"".join(fields)


def _spans(buckets: dict[int, int]) -> Iterator[bytes]:
    """Yield the spans of consecutive buckets, each with its distance from the previous span and its length."""
    end = 0
    spans: list[list[int]] = []
    for key in buckets:
        if not spans or key != end:
            spans.append([key - end, 0])
        spans[-1][1] += 1
        end = key + 1
    for offset, length in spans:
        yield _part(12, _sint(1, offset) + _uint(2, length))


def _deltas(buckets: dict[int, int]) -> Iterator[bytes]:
    before = 0
    for count in buckets.values():
        yield _sint(13, count - before)
        before = count


# The wire format of protobuf (its documentation, "Encoding")


def _varint(value: int) -> bytes:
    if value < 128:  # noqa: PLR2004
        return _BYTES[value]
    text = bytearray()
    while value > 127:  # noqa: PLR2004
        text.append(value & 127 | 128)
        value >>= 7
    text.append(value)
    return bytes(text)


def _uint(field: int, value: int) -> bytes:
    return _varint(field << 3) + _varint(value)


def _sint(field: int, value: int) -> bytes:
    return _uint(field, value << 1 if value >= 0 else (-value << 1) - 1)


def _double(field: int, value: float) -> bytes:
    return _varint(field << 3 | 1) + _DOUBLE(value)


def _part(field: int, data: bytes) -> bytes:
    return _varint(field << 3 | 2) + _varint(len(data)) + data


def _text(field: int, text: str) -> bytes:
    return _part(field, text.encode("utf-8", "replace"))
