"""Says how the attempts of one test differ between two recordings."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from enum import StrEnum
from math import inf
from typing import Any, NamedTuple

from tests.support.attempts.files import ACCEPTED, RecordedAttempt

Line = Sequence[RecordedAttempt]


class Difference(StrEnum):
    NONE = "equal"
    ORDER = "only the order at the same instant"
    TIMES = "only times"
    DETAILS = "other nodes, reasons, details or outcomes"
    REQUESTS = "other alerts or another number of requests"


class DelayedNews(NamedTuple):
    delay_s: float
    """This is infinite if the news never came."""
    time_s: float
    integration: str
    alert: str
    status: str


def _message(attempt: RecordedAttempt) -> tuple[Any, ...]:
    return attempt.cluster, attempt.integration, attempt.group, tuple(attempt.firing), tuple(attempt.resolved)


def _timeless(attempt: RecordedAttempt) -> tuple[Any, ...]:
    return *_message(attempt), attempt.node, attempt.reason, attempt.details, attempt.outcome


def shifts_s(before: Line, after: Line) -> list[float]:
    """How much later each request is, of lines that have the same messages."""
    key = _timeless if sorted(map(_timeless, before)) == sorted(map(_timeless, after)) else _message
    pairs = zip(sorted(before, key=key), sorted(after, key=key), strict=True)
    return [new.time_s - old.time_s for old, new in pairs]


def difference(before: Line, after: Line, within_s: float) -> Difference:
    if sorted(map(_message, before)) != sorted(map(_message, after)):
        return Difference.REQUESTS
    old, new = list(map(_timeless, before)), list(map(_timeless, after))
    if sorted(old) != sorted(new):
        return Difference.DETAILS
    if any(abs(shift_s) > within_s for shift_s in shifts_s(before, after)):
        return Difference.TIMES
    return Difference.NONE if old == new else Difference.ORDER


def _news(line: Line) -> dict[tuple[int, str, str], list[tuple[float, str]]]:
    """By cluster, integration and alert, when an accepted message had another status than the one before it."""
    news = defaultdict(list)
    for attempt in line:
        if attempt.outcome == ACCEPTED:
            for status, alerts in (("firing", attempt.firing), ("resolved", attempt.resolved)):
                for alert in alerts:
                    changes = news[attempt.cluster, attempt.integration, alert]
                    if not changes or changes[-1][1] != status:
                        changes.append((attempt.time_s, status))
    return news


def delayed_news(before: Line, after: Line, within_s: float) -> list[DelayedNews]:
    """The news that was accepted before, and is now missing or later. The worst comes first."""
    delayed = []
    news_after = _news(after)
    for key, changes in _news(before).items():
        for status in ("firing", "resolved"):
            old, new = (
                [at_s for at_s, said in side if said == status] for side in (changes, news_after[key])
            )
            for old_s, new_s in _paired(old, new):
                if new_s - old_s > within_s:
                    delayed.append(DelayedNews(new_s - old_s, old_s, *key[1:], status))
    return sorted(delayed, key=lambda news: (-news.delay_s, news))


def _paired(old: list[float], new: list[float]) -> Iterator[tuple[float, float]]:
    """Pair times in their order. The longer list first loses those that are farthest from any of the other."""

    def farthest(times: list[float], others: list[float]) -> float:
        return max(times, key=lambda at_s: min((abs(at_s - other_s) for other_s in others), default=0))

    while len(new) > len(old):
        new.remove(farthest(new, old))
    while len(old) > len(new):
        old.remove(missing_s := farthest(old, new))
        yield missing_s, inf
    yield from zip(old, new, strict=True)


def side_by_side(before: Line, after: Line, within_s: float) -> Iterator[str]:
    """For each group that differs, its attempts with both their times. Long equal stretches are left out."""
    groups = defaultdict(lambda: ([], []))
    for side, line in enumerate((before, after)):
        for attempt in line:
            groups[attempt.cluster, attempt.group][side].append(attempt)
    for (cluster, group), (old, new) in groups.items():
        rows = list(_rows(old, new, within_s))
        differing = [number for number, row in enumerate(rows) if not row.startswith(" ")]
        if differing:
            yield f"  {'before':>10} {'after':>10}  cluster {cluster}, group {group}"
            shown = {near for number in differing for near in range(number - 3, number + 2)}
            for number, row in enumerate(rows):
                if number in shown:
                    yield row
                elif number == 0 or number - 1 in shown:
                    yield "  ..."


def _rows(before: Line, after: Line, within_s: float) -> Iterator[str]:
    alerts = {alert for attempt in (*before, *after) for alert in (*attempt.firing, *attempt.resolved)}
    common = set.intersection(*(set(alert.split(",")) for alert in alerts)) if len(alerts) > 1 else set()
    matcher = SequenceMatcher(None, list(map(_timeless, before)), list(map(_timeless, after)), autojunk=False)
    for tag, old_from, old_to, new_from, new_to in matcher.get_opcodes():
        olds, news = before[old_from:old_to], after[new_from:new_to]
        if tag == "equal":
            for old, new in zip(olds, news, strict=True):
                mark = " " if abs(new.time_s - old.time_s) <= within_s else "~"
                yield f"{mark} {old.time_s:10.3f} {new.time_s:10.3f}  {_described(old, common)}"
        else:
            yield from (f"- {old.time_s:10.3f} {'':10}  {_described(old, common)}" for old in olds)
            yield from (f"+ {'':10} {new.time_s:10.3f}  {_described(new, common)}" for new in news)


def _described(attempt: RecordedAttempt, common_labels: set[str]) -> str:
    words = [f"node {attempt.node}", attempt.integration]
    for status, alerts in (("firing", attempt.firing), ("resolved", attempt.resolved)):
        names = [
            ",".join(one for one in alert.split(",") if one not in common_labels) for alert in alerts[:4]
        ]
        if more := len(alerts) - len(names):
            names.append(f"+{more}")
        if names:
            words.append(f"{status}[{' '.join(names)}]")
    return " ".join(filter(None, [*words, f"({attempt.reason})", attempt.details[:120], attempt.outcome]))
