"""Both formats of ``/metrics``, read by the libraries of those who define them."""

import math

import pytest
from hypothesis import given
from hypothesis import strategies as st
from prometheus_client.parser import text_string_to_metric_families

from amfast.model.metric import Family, Histogram, Summary, single
from amfast.web.exposition import KEPT_BYTES_MAX, ProtobufFormat, TextFormat
from amfast.web.metrics import takes_protobuf
from tests.support.scrapes import families, native_buckets

SINCE_NS = 1_700_000_000_250_000_000
PROTOBUF = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited"
PROMETHEUS = (
    f"{PROTOBUF};q=0.6,application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.5,"
    "application/openmetrics-text;version=0.0.1;q=0.4,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.3,"
    "text/plain;version=0.0.4;q=0.2,*/*;q=0.1"
)


def everything() -> list[Family]:
    histogram, summary = Histogram((0.5, 1.0)), Summary()
    for value in (0.0, 0.25, 0.25, 0.75, 300.0):
        histogram.observe(value)
        summary.observe(value)
    return [
        Family("a_total", "counter", "Counted.", [(("x", 'say "\\"\n'), 3.0)], ("one", "two")),
        single("b", "gauge", "A line\nand \\ another.", -0.5),
        single("c_seconds", "histogram", "Times.", histogram),
        single("d_seconds", "summary", "Times.", summary),
        Family("never", "counter", "Without series.", [], ("one",)),
    ]


def text(found: list[Family]) -> str:
    return b"".join(TextFormat().pieces(found)).decode()


def test_the_text_says_what_the_families_hold() -> None:
    found = {family.name: family for family in text_string_to_metric_families(text(everything()))}
    assert [(name, family.type) for name, family in found.items()] == [
        ("a", "counter"), ("b", "gauge"), ("c_seconds", "histogram"), ("d_seconds", "summary"),
    ]  # fmt: skip
    assert found["b"].documentation == "A line\nand \\ another."
    samples = [
        (sample.name, tuple(sample.labels.values()), sample.value)
        for family in found.values()
        for sample in family.samples
    ]
    assert samples == [
        ("a_total", ("x", 'say "\\"\n'), 3),
        ("b", (), -0.5),
        ("c_seconds_bucket", ("0.5",), 3),
        ("c_seconds_bucket", ("1",), 4),
        ("c_seconds_bucket", ("+Inf",), 5),
        ("c_seconds_sum", (), 301.25),
        ("c_seconds_count", (), 5),
        ("d_seconds_sum", (), 301.25),
        ("d_seconds_count", (), 5),
    ]


def test_many_series_are_written_in_pieces_and_read_as_one_family() -> None:
    many = Family("many", "gauge", "", [((str(number),), number) for number in range(1200)], ("number",))
    assert len(list(TextFormat().pieces([many]))) == 12
    (family,) = text_string_to_metric_families(text([many]))
    assert [sample.value for sample in family.samples] == list(range(1200))
    pieces = list(ProtobufFormat(0).pieces([many]))
    assert max(map(len, pieces)) < 20_000
    assert len(families(b"".join(pieces))["many"].metric) == 1200


@given(st.floats())
def test_every_number_is_read_back_from_the_text(value: float) -> None:
    (family,) = text_string_to_metric_families(text([single("x", "gauge", "", value)]))
    read = family.samples[0].value
    assert read == value or (math.isnan(read) and math.isnan(value))


def test_protobuf_says_the_same_and_since_when_it_is_counted() -> None:
    found = families(b"".join(ProtobufFormat(SINCE_NS).pieces(everything())))
    assert [(name, family.type) for name, family in found.items()] == [
        ("a_total", 0), ("b", 1), ("c_seconds", 4), ("d_seconds", 2),
    ]  # fmt: skip
    (counter,) = found["a_total"].metric
    assert [(label.name, label.value) for label in counter.label] == [("one", "x"), ("two", 'say "\\"\n')]
    assert counter.counter.value == 3
    assert found["b"].metric[0].gauge.value == -0.5
    assert found["b"].help == "A line\nand \\ another."
    summary = found["d_seconds"].metric[0].summary
    assert (summary.count, summary.sum) == (5, 301.25)
    histogram = found["c_seconds"].metric[0].histogram
    assert (histogram.count, histogram.sum) == (5, 301.25)
    assert [(bucket.bound, bucket.count) for bucket in histogram.bucket] == [(0.5, 3), (1, 4)]
    for counted in (counter.counter, summary, histogram):
        assert (counted.created.seconds, counted.created.nanos) == (1_700_000_000, 250_000_000)


@given(st.lists(st.floats(0, 1e9), max_size=60))
def test_protobuf_has_the_native_buckets(values: list[float]) -> None:
    histogram = Histogram()
    for value in values:
        histogram.observe(value)
    read = (
        families(b"".join(ProtobufFormat(0).pieces([single("x", "histogram", "", histogram)])))["x"]
        .metric[0]
        .histogram
    )
    assert (read.schema, read.zero_count, native_buckets(read)) == histogram.sparse()
    assert read.zero_threshold == 2**-128


@pytest.mark.parametrize(
    ("accept", "is_taken"),
    [
        (PROMETHEUS, True),
        (PROTOBUF, True),
        ("", False),
        ("*/*", False),
        (f"text/plain;version=0.0.4;q=0.2,{PROTOBUF};q=0.1", False),
        (f"text/plain;version=1.0.0;q=0.2,{PROTOBUF};q=0.1", True),
        (f"{PROTOBUF};q=0", False),
        (PROTOBUF.replace("delimited", "text"), False),
        ("application/vnd.google.protobuf", False),
    ],
)
def test_protobuf_is_for_those_who_like_it_better(accept: str, is_taken: bool) -> None:
    assert takes_protobuf(accept) is is_taken


@pytest.mark.parametrize("new_format", [TextFormat, lambda: ProtobufFormat(SINCE_NS)])
def test_a_series_is_written_again_when_it_has_changed_and_only_then(new_format) -> None:
    histogram, summary, numbers = Histogram(), Summary(), {("a",): 1.0, ("b",): 2.0}
    scraped = [
        Family("n", "gauge", "", numbers.items(), ("l",)),
        single("h", "histogram", "", histogram),
        single("s", "summary", "", summary),
    ]
    kept, written = new_format(), []
    write = kept._write
    kept._write = lambda family, *series: written.append(family.name) or write(family, *series)
    for change, names in (
        (bool, "nnhs"),
        (bool, ""),
        (lambda: histogram.observe(0.0), "h"),
        (lambda: summary.observe(0.0), "s"),
        (lambda: numbers.update({("a",): 2.0, ("c",): 2.0}), "nn"),
        (lambda: numbers.pop(("c",)), ""),
    ):
        change()
        written.clear()
        assert b"".join(kept.pieces(scraped)) == b"".join(new_format().pieces(scraped))
        assert "".join(written) == names


def test_only_so_much_of_a_scrape_is_kept() -> None:
    samples = [((f"{number:01000}",), 1.0) for number in range(2 * KEPT_BYTES_MAX // 1000)]
    kept = TextFormat()
    assert sum(map(len, kept.pieces([Family("n", "gauge", "", samples, ("l",))]))) > 2 * KEPT_BYTES_MAX
    assert 0 < sum(len(piece.whole) for piece in kept._written.values()) < KEPT_BYTES_MAX
