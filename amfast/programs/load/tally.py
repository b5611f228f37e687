"""Counts latencies, statuses and problems by kind of request, and the requests of every second."""

from array import array
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from math import ceil
from typing import Final

from amfast.programs.load.client import LoadAnswer

_OK: Final = 200
_US_MAX: Final = (1 << 32) - 1
_PROBLEMS_MAX: Final = 20
PERCENTILES: Final = {"p50": 50.0, "p90": 90.0, "p99": 99.0, "p99.9": 99.9, "max": 100.0}


def percentile(ordered: Sequence[float], percent: float) -> float:
    """The smallest value that so many per cent of the values do not exceed (nearest rank).

    The values must be sorted. Raises ValueError if there are none.
    """
    if not ordered:
        raise ValueError("no values")
    rank = ceil(len(ordered) * percent / 100)
    return ordered[min(max(rank, 1), len(ordered)) - 1]


@dataclass(slots=True)
class RequestTally:
    """Requests of one kind."""

    latencies_us: array[int] = field(default_factory=lambda: array("I"))
    """The latencies of requests with the status 200, in the order of the answers. Refusals are quick, and left out."""
    statuses: Counter[str] = field(default_factory=Counter)
    """The number of answers with each status; ``0`` for no answer."""
    problems: Counter[str] = field(default_factory=Counter)
    """How often each error text occurred. Beyond a limit, further texts are counted together."""
    alerts: int = 0
    """Alerts in requests with the status 200."""
    posted: int = 0
    """Alerts in all requests."""
    read_bytes: int = 0
    """The bytes of all answers, with their heads."""

    @property
    def requests(self) -> int:
        return sum(self.statuses.values())

    def percentiles_ms(self) -> dict[str, float]:
        """Milliseconds by the name of the percentile; empty if there was no answer."""
        ordered = sorted(self.latencies_us)
        if not ordered:
            return {}
        return {name: percentile(ordered, percent) / 1000 for name, percent in PERCENTILES.items()}


@dataclass(frozen=True, slots=True)
class Second:
    """About a second of the run: answered alerts and requests, and latencies of POSTs."""

    at_s: float
    alerts: int
    requests: int
    p50_ms: float | None
    p99_ms: float | None


class Tally:
    """Counts for a whole run."""

    def __init__(self) -> None:
        self.kinds: dict[str, RequestTally] = {}
        self.seconds: list[Second] = []
        self.problems = 0
        """Requests without an answer, or with another status than 200."""
        self.alerts = 0
        self._new_us: array[int] = array("I")
        self._requests = 0
        self._alerts_before = 0

    def add(self, kind: str, answer: LoadAnswer, alerts: int = 0) -> None:
        """Count a request with so many alerts."""
        counts = self.kinds.get(kind)
        if counts is None:
            counts = self.kinds[kind] = RequestTally()
        counts.statuses[str(answer.status)] += 1
        counts.read_bytes += answer.read_bytes
        counts.posted += alerts
        self._requests += 1
        if answer.status == _OK:
            took_us = min(answer.took_ns // 1000, _US_MAX)
            counts.latencies_us.append(took_us)
            if alerts:
                self._new_us.append(took_us)
            counts.alerts += alerts
            self.alerts += alerts
        else:
            self.problems += 1
            text = answer.problem or f"status {answer.status}"
            if len(counts.problems) >= _PROBLEMS_MAX and text not in counts.problems:
                text = "other"
            counts.problems[text] += 1

    def tick(self, at_s: float) -> Second:
        """End the present second, ``at_s`` seconds after the beginning of the run."""
        ordered = sorted(self._new_us)
        p50 = p99 = None
        if ordered:
            p50 = percentile(ordered, 50.0) / 1000
            p99 = percentile(ordered, 99.0) / 1000
        second = Second(at_s, self.alerts - self._alerts_before, self._requests, p50, p99)
        self.seconds.append(second)
        self._new_us = array("I")
        self._requests = 0
        self._alerts_before = self.alerts
        return second
