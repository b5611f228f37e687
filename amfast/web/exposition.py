"""Metrics as scrapers read them: the text format 0.0.4, and protobuf, which alone has native histograms."""

import struct
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import accumulate, batched, groupby
from typing import Final, NamedTuple

from amfast.model.metric import Family, Histogram, Summary, Value
from amfast.runtime.slices import STEP_ITEMS

KEPT_BYTES_MAX: Final = 4 << 20
"""A format keeps this much of a scrape for the next one."""
_SERIES_BYTES: Final = 300
"""What a series that is kept takes besides its bytes."""
_FAMILIES_MAX: Final = 512
_TYPES: Final = {"counter": 0, "gauge": 1, "summary": 2, "histogram": 4}
_VALUES: Final = {"counter": 3, "gauge": 2}
"""The fields of a ``Metric`` that hold a number."""
_ZERO_MAX: Final = 2.0**-128
_INFINITE: Final = float("inf")
_LARGE: Final = 1e6
_BYTES: Final = [bytes((value,)) for value in range(256)]
_DOUBLE: Final = struct.Struct("<d").pack


type _Labels = tuple[str, ...]
type _Samples = Sequence[tuple[_Labels, Value]]


class _WrittenSeries(NamedTuple):
    """Some series of a family, as they were written."""

    states: Sequence[object]
    series: Sequence[bytes]
    whole: bytes


_UNWRITTEN: Final = _WrittenSeries((), (), b"")


class _ScrapeFormat:
    """Writes a series again only if it has changed since the last scrape. Most do not."""

    def __init__(self, write: Callable[[Family, _Labels, Value], bytes]) -> None:
        self._write = write
        self._written: dict[tuple[str, int], _WrittenSeries] = {}

    def _slices(self, families: Iterable[Family]) -> Iterator[tuple[Family, int, bytes]]:
        """Yield the series of each family in numbered pieces, one for each step."""
        written = {}
        room_bytes = KEPT_BYTES_MAX
        for family in families:
            for number, samples in enumerate(batched(family.samples, STEP_ITEMS, strict=False)):
                states = samples if family.kind in _VALUES else list(map(_state, samples))
                piece = self._written.get((family.name, number), _UNWRITTEN)
                if piece.states != states:
                    piece = self._renewed(piece, family, samples, states)
                room_bytes -= 2 * len(piece.whole) + _SERIES_BYTES * len(samples)
                if room_bytes > 0:
                    written[family.name, number] = piece
                yield family, number, piece.whole
        self._written = written

    def _renewed(
        self, old: _WrittenSeries, family: Family, samples: _Samples, states: Sequence[object]
    ) -> _WrittenSeries:
        series = [
            old.series[at]
            if at < len(old.states) and old.states[at] == state
            else self._write(family, *samples[at])
            for at, state in enumerate(states)
        ]
        return _WrittenSeries(states, series, b"".join(series))


def _state(sample: tuple[_Labels, Value]) -> object:
    """What tells whether a series has changed. Observations change a histogram or a summary in place."""
    labels, value = sample
    if isinstance(value, Histogram):
        return labels, value.counts, value.total
    return (labels, value.count, value.total) if isinstance(value, Summary) else sample


class TextFormat(_ScrapeFormat):
    """The text format."""

    def __init__(self) -> None:
        super().__init__(_as_text)

    def pieces(self, families: Iterable[Family]) -> Iterator[bytes]:
        """Yield one piece for each step. A family without series is left out."""
        for family, number, piece in self._slices(families):
            yield piece if number else _head_as_text(family.name, family.help, family.kind) + piece


@lru_cache(_FAMILIES_MAX)
def _head_as_text(name: str, help_text: str, kind: str) -> bytes:
    return f"# HELP {name} {_escaped(help_text)}\n# TYPE {name} {kind}\n".encode("utf-8", "replace")


def _as_text(family: Family, values: _Labels, value: Value) -> bytes:
    return "\n".join([*_lines(family, values, value), ""]).encode("utf-8", "replace")


def _lines(family: Family, values: tuple[str, ...], value: Value) -> Iterator[str]:
    labels = [_label(name, text) for name, text in zip(family.labels, values, strict=True)]
    label_text = f"{{{','.join(labels)}}}" if labels else ""
    if isinstance(value, Histogram):
        counts = list(accumulate(value.counts))
        start = f"{family.name}_bucket{{{','.join([*labels, 'le='])}"
        for bound, count in zip(_quoted_bounds(value.bounds), counts, strict=True):
            yield f"{start}{bound}}} {count}"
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


@lru_cache(_FAMILIES_MAX)
def _quoted_bounds(bounds: tuple[float, ...]) -> tuple[str, ...]:
    return tuple(f'"{_bound(bound)}"' for bound in (*bounds, _INFINITE))


class ProtobufFormat(_ScrapeFormat):
    """Delimited ``io.prometheus.client.MetricFamily`` messages. All counters were 0 at ``since_ns``."""

    def __init__(self, since_ns: int) -> None:
        seconds, ns = divmod(since_ns, 1_000_000_000)
        since = _uint(1, seconds) + _uint(2, ns)
        super().__init__(lambda family, values, value: _part(4, _metric(family, values, value, since)))

    def pieces(self, families: Iterable[Family]) -> Iterator[bytes]:
        """Yield one piece, perhaps empty, for each step."""
        for head, steps in groupby(self._slices(families), _head_of_slice):
            slices: list[bytes] = []
            for _, _, piece in steps:
                slices.append(piece)
                yield b""
            yield _varint(len(head) + sum(map(len, slices))) + head
            yield from slices


def _head_of_slice(piece: tuple[Family, int, bytes]) -> bytes:
    family = piece[0]
    return _head_as_protobuf(family.name, family.help, family.kind)


@lru_cache(_FAMILIES_MAX)
def _head_as_protobuf(name: str, help_text: str, kind: str) -> bytes:
    return _text(1, name) + _text(2, help_text) + _uint(3, _TYPES[kind])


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
