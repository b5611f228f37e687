"""The compiled histogram against plain Python, and its native buckets against those of the Go client library 1.24."""

import json
from bisect import bisect_left
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast._ext.containers.histogram import Histogram

GO = json.loads((Path(__file__).parents[2] / "vectors" / "native_histograms.json").read_text())


@given(
    st.lists(st.integers(0, 20).map(float), max_size=16).map(sorted),
    st.lists(st.integers(0, 44).map(lambda half: half / 2), max_size=50),
)
def test_each_value_is_counted_in_the_first_bucket_whose_bound_it_does_not_pass(
    bounds: list[float], values: list[float]
) -> None:
    counts = [0] * (len(bounds) + 1)
    histogram = Histogram(bounds)
    for value in values:
        counts[bisect_left(bounds, value)] += 1
        histogram.observe(value)
    assert (histogram.counts, histogram.total) == (counts, sum(values))


def test_a_histogram_has_room_for_sixteen_bounds() -> None:
    with pytest.raises(ValueError, match="too many bounds"):
        Histogram(range(17))


@pytest.mark.parametrize("case", GO, ids=lambda case: f"{len(case['observations'])} values")
def test_the_native_buckets_are_those_of_the_go_client(case: dict) -> None:  # type: ignore[type-arg]
    histogram = Histogram()
    for value in case["observations"]:
        histogram.observe(value)
    buckets = {int(key): count for key, count in case["buckets"].items()}
    assert histogram.sparse() == (case["schema"], case["zeros"], buckets)


def test_a_histogram_that_is_not_native_has_no_such_buckets() -> None:
    histogram = Histogram((1.0,), native=False)
    histogram.observe(0.5)
    assert (histogram.sparse(), histogram.counts) == (None, [1, 0])
