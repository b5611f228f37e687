"""Metrics as Python values: the hot path adds to an integer, and ``/metrics`` asks for families.

A part keeps its own integers and hands them out as :class:`Family` values when it is asked;
``web/metrics.py`` turns them into the exposition.
"""

import re
from collections.abc import Iterable, Iterator
from typing import Literal, Protocol

from msgspec import Struct, field

from amfast._ext.containers.histogram import Histogram

__all__ = ["Family", "Histogram", "Kind", "Measured", "Summary", "Value", "single"]

Kind = Literal["counter", "gauge", "histogram", "summary"]


class Summary:
    """Count and sum of observations, no quantiles."""

    __slots__ = ("count", "total")

    def __init__(self) -> None:
        self.count = 0
        self.total = 0.0

    def observe(self, value: float) -> None:
        self.count += 1
        self.total += value


Value = float | Histogram | Summary


class Family(Struct, frozen=True):
    """One metric with all its series. ``samples`` pairs label values (in ``labels`` order) with a value."""

    name: str
    kind: Kind
    help: str
    samples: Iterable[tuple[tuple[str, ...], Value]]
    labels: tuple[str, ...] = field(default=())


def single(name: str, kind: Kind, help_text: str, value: Value) -> Family:
    """A family with one series and no labels."""
    return Family(name, kind, help_text, [((), value)])


class Measured(Protocol):
    """A part that can be asked what it counted."""

    def metrics(self) -> Iterator[Family]: ...


def gauge_in(text: str, name: str) -> float | None:
    """The value of a metric without labels in the text of ``/metrics``; None if it is not there."""
    sample = re.search(rf"^{name} (\d+(?:\.\d+)?(?:e\+\d+)?)$", text, re.MULTILINE)
    return None if sample is None else float(sample[1])
