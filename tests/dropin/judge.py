"""Holds what the services accepted from the candidate against what they accepted from the reference.

Each rule but the one for busy alerts looks at one firing of one alert.
Times are seconds of real time since the play began.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from tests.dropin.plan import GROUP_WAIT_S, NEVER, Span

ACCEPTED = "accepted"
SLACK_S = 1.0
"""Two Alertmanagers differ by less. It is below the shortest timer, so that one wait too many shows."""
_HITCH_MAX_S = GROUP_WAIT_S - SLACK_S
_BACK_OFFS_S = tuple(1.5 * 0.5 * 1.5**failures for failures in range(6))
"""The longest waits that Alertmanager may draw after each failure. No trouble of a plan leaves time for more."""


class Request(NamedTuple):
    """A request to a service. ``says`` has ``firing`` or ``resolved`` by the names of alerts."""

    at_s: float
    node: int
    says: dict[str, str]
    outcome: str = ACCEPTED


@dataclass
class Record:
    reference: list[Request] = field(default_factory=list)
    candidate: list[Request] = field(default_factory=list)
    firings: dict[str, list[Span]] = field(default_factory=dict)
    """By the name of an alert, when it was true."""
    silenced: set[str] = field(default_factory=set)
    """The alerts that had a silence from their beginning until well after their end."""
    held: set[str] = field(default_factory=set)
    """The alerts whose beginning and end a cold start may hold for longer than the play lasts."""
    busy: set[str] = field(default_factory=set)
    """The alerts of a group that has news at each flush. They are not among the firings."""
    counted: Span = NEVER
    """When their messages are counted. A node that keeps one phase has at most one turn in this time."""
    hitches: list[Span] = field(default_factory=list)
    """From when each step of the plan was due until all nodes had answered it."""
    starved: list[Span] = field(default_factory=list)
    """The times in which a node of the candidate had work, and no processor."""
    events: list[tuple[float, str, str]] = field(default_factory=list)
    """For the time line: when, to which team if not to all, and what happened."""

    @property
    def longest_hitch_s(self) -> float:
        return max(until_s - from_s for from_s, until_s in self.hitches)

    @property
    def is_disturbed(self) -> bool:
        """Whether the machine was so busy that a change may have come next to a flush."""
        return self.longest_hitch_s > _HITCH_MAX_S

    def has_kept_time_for(self, team: str) -> bool:
        """Whether every change for a team came so punctually that both sides had it before the same flush."""
        changes_s = [at_s for at_s, whose, _ in self.events if whose in ("", team)]
        late = [hitch for hitch in self.hitches if hitch.until_s - hitch.from_s > _HITCH_MAX_S]
        return not any(hitch.has(at_s) for hitch in late for at_s in changes_s)


class Violation(NamedTuple):
    rule: str
    alert: str
    text: str


def judge(record: Record) -> list[Violation]:
    violations = list(_of_busy_alerts(record))
    for alert, spans in record.firings.items():
        for span, next_s in zip(spans, [*(later.from_s for later in spans[1:]), inf], strict=True):
            reference, candidate = (
                _Heard(
                    alert, [sent for sent in side if alert in sent.says and span.from_s <= sent.at_s < next_s]
                )
                for side in (record.reference, record.candidate)
            )
            if alert not in record.held:
                violations += _of_firing(record, reference, candidate)
            violations += _of_group(record, span, reference, candidate)
            is_owed = next_s == inf and alert not in record.held
            violations += _of_resolution(span, reference, candidate, is_owed=is_owed)
    return violations


@dataclass
class _Heard:
    """One side's requests about an alert, from the beginning of a firing to that of the next."""

    alert: str
    requests: list[Request]

    def _accepted(self) -> list[tuple[float, str]]:
        return [(sent.at_s, sent.says[self.alert]) for sent in self.requests if sent.outcome == ACCEPTED]

    def first_s(self, status: str) -> float:
        return min((at_s for at_s, said in self._accepted() if said == status), default=inf)

    def last_word(self) -> str:
        return max(self._accepted(), default=(0, ""))[1]

    def retry_due_s(self) -> float:
        """When an Alertmanager with the worst of luck would have tried again after these failures; 0 without any."""
        first_s = self.first_s("firing")
        failed = [sent for sent in self.requests if sent.outcome != ACCEPTED and sent.at_s < first_s]
        counts = Counter(sent.node for sent in failed)
        last_s = {sent.node: sent.at_s for sent in failed}
        return max((last_s[node] + _BACK_OFFS_S[:count][-1] for node, count in counts.items()), default=0)


def _of_firing(record: Record, reference: _Heard, candidate: _Heard) -> Iterator[Violation]:
    alert, due_s, heard_s = reference.alert, reference.first_s("firing"), candidate.first_s("firing")
    if due_s == inf:
        if heard_s < inf and alert in record.silenced:
            yield Violation("silenced", alert, f"notified at {heard_s:.1f} s in spite of its silence")
    elif heard_s == inf:
        yield Violation("lost", alert, f"never notified as firing; the reference did so at {due_s:.1f} s")
    else:
        latest_s = max(due_s, candidate.retry_due_s()) if reference.retry_due_s() else due_s
        if heard_s > latest_s + SLACK_S + _lost_to_load_s(record, Span(due_s, heard_s)):
            yield Violation(
                "late", alert, f"notified at {heard_s:.1f} s; the reference did so at {due_s:.1f} s"
            )


def _lost_to_load_s(record: Record, delay: Span) -> float:
    """The longest hitch since the post of an alert, or else the part of its delay in which the node could not run."""
    hitches_s = [
        until_s - from_s
        for from_s, until_s in record.hitches
        if from_s < delay.until_s and until_s > delay.from_s - GROUP_WAIT_S
    ]
    return max([*hitches_s, sum(map(delay.overlap_s, record.starved))])


def _of_resolution(span: Span, reference: _Heard, candidate: _Heard, *, is_owed: bool) -> Iterator[Violation]:
    alert, resolved_s = reference.alert, candidate.first_s("resolved")
    last_words = reference.last_word(), candidate.last_word()
    if span.has(resolved_s) and not span.has(reference.first_s("resolved")):
        yield Violation("closed", alert, f"called resolved at {resolved_s:.1f} s, while it fired")
    elif span.until_s == inf and last_words == ("firing", "resolved"):
        yield Violation("closed", alert, "it still fires, and only the reference has said so again")
    elif is_owed and span.until_s < inf and last_words == ("resolved", "firing"):
        yield Violation("left open", alert, "it is over, and only the reference has said so last")


def _of_group(record: Record, span: Span, reference: _Heard, candidate: _Heard) -> Iterator[Violation]:
    """A message that has only resolutions closes its group, also for an alert that it leaves out."""
    alert = reference.alert
    reference_s, candidate_s = (
        [sent.at_s for sent in side if span.has(sent.at_s) and _closes(sent, group_of(alert))]
        for side in (record.reference, record.candidate)
    )
    for at_s in () if reference_s else candidate_s:
        if reference.first_s("firing") < at_s < candidate.first_s("firing"):
            yield Violation("closed", alert, f"its group was called resolved at {at_s:.1f} s, while it fired")


def _closes(sent: Request, group: str) -> bool:
    said = {(group_of(alert), status) for alert, status in sent.says.items()}
    return sent.outcome == ACCEPTED and said == {(group, "resolved")}


def _of_busy_alerts(record: Record) -> Iterator[Violation]:
    reference, candidate = (
        Counter(sent.node for sent in side if record.counted.has(sent.at_s) and record.busy & set(sent.says))
        for side in (record.reference, record.candidate)
    )
    for node, count in candidate.items():
        if count > max(reference[node], 1):
            text = (
                f"node {node} sent {count} messages within an interval; the reference sent {reference[node]}"
            )
            yield Violation("doubled", min(record.busy), text)


def group_of(alert: str) -> str:
    return alert.rpartition(".")[0]


def team_of(alert: str) -> str:
    return alert.partition(".")[0]


def time_line(record: Record, alerts: set[str]) -> list[str]:
    """What happened to the teams of some alerts, and the requests for their groups."""
    teams = {"", *map(team_of, alerts)}
    groups = tuple(f"{group_of(alert)}." for alert in alerts)
    lines = [(at_s, text) for at_s, team, text in record.events if team in teams]
    lines += [
        (from_s, f"the machine is busy for {until_s - from_s:.1f} s")
        for from_s, until_s in record.hitches
        if until_s - from_s > SLACK_S
    ]
    for side, requests in (("reference", record.reference), ("candidate", record.candidate)):
        for sent in requests:
            if any(alert.startswith(groups) for alert in sent.says):
                says = ", ".join(f"{alert} {status}" for alert, status in sorted(sent.says.items()))
                lines.append((sent.at_s, f"    {side} {sent.node}  {sent.outcome:9} {says}"))
    return [f"{at_s:7.1f}  {text}" for at_s, text in sorted(lines)]
