"""Spans of time, in seconds since the start of a run."""

from collections.abc import Iterable
from math import inf
from typing import NamedTuple


class Span(NamedTuple):
    begin_s: float
    end_s: float = inf

    @property
    def length_s(self) -> float:
        return self.end_s - self.begin_s


def joined(spans: Iterable[Span]) -> list[Span]:
    """Return the same times as spans that are in order and do not touch."""
    result: list[Span] = []
    for span in sorted(span for span in spans if span.length_s > 0):
        if result and span.begin_s <= result[-1].end_s:
            result[-1] = Span(result[-1].begin_s, max(result[-1].end_s, span.end_s))
        else:
            result.append(span)
    return result


def without(spans: Iterable[Span], holes: Iterable[Span]) -> list[Span]:
    """Return the times of ``spans`` that lie in none of ``holes``."""
    holes, rest = joined(holes), []
    for begin_s, end_s in joined(spans):
        from_s = begin_s
        for hole in holes:
            if hole.end_s > from_s and hole.begin_s < end_s:
                rest.append(Span(from_s, hole.begin_s))
                from_s = hole.end_s
        rest.append(Span(from_s, end_s))
    return joined(rest)


def within(spans: Iterable[Span], frames: Iterable[Span]) -> list[Span]:
    """Return the times of ``spans`` that lie in one of ``frames``."""
    return without(spans, without([Span(-inf)], frames))


def around(spans: Iterable[Span], at_s: float) -> Span:
    """Return the span that has a moment, or an empty one at that moment."""
    return next((span for span in spans if span.begin_s <= at_s <= span.end_s), Span(at_s, at_s))


def touches(spans: Iterable[Span], begin_s: float, end_s: float) -> bool:
    """Return whether any of the spans has a moment between the two times."""
    return any(span.begin_s <= end_s and begin_s <= span.end_s for span in spans)


def covers(spans: Iterable[Span], begin_s: float, end_s: float) -> bool:
    """Return whether one of the spans has all moments between the two times."""
    return any(span.begin_s <= begin_s and end_s <= span.end_s for span in spans)


def crowded(spans: Iterable[Span], count: int) -> list[Span]:
    """Return the times at which at least ``count`` of the spans overlap."""
    steps = sorted(step for span in spans for step in ((span.begin_s, 1), (span.end_s, -1)))
    result, depth, begin_s = [], 0, 0.0
    for at_s, step in steps:
        depth += step
        if depth == count and step > 0:
            begin_s = at_s
        elif depth == count - 1 and step < 0:
            result.append(Span(begin_s, at_s))
    return result
