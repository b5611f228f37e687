"""Runs a scenario, and says what went wrong in words that let somebody find the cause."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from math import inf
from random import Random
from typing import Final

from tests.blackbox import edits, every_outage, on_call, replicas, scenarios, situations, storms
from tests.blackbox.plan import Acknowledgement, Alert, Downtime, Plan
from tests.blackbox.play import play
from tests.blackbox.record import Notice, Record, Request
from tests.blackbox.rules import Violation

SCENARIOS: Final = {
    scenario.__name__: scenario
    for scenario in (
        *scenarios.ALL,
        *situations.ALL,
        *storms.ALL,
        *on_call.ALL,
        *edits.ALL,
        replicas.replicas,
        *every_outage.ALL,
    )
}
_LINES_MAX: Final = 24

Line = tuple[float, str]


def draw(scenario: str, seed: int) -> Plan:
    """Draw the plan of a scenario from a seed."""
    return SCENARIOS[scenario](Random(f"{scenario}/{seed}"))


def run(scenario: str, seed: int) -> Record:
    """Draw the plan of a scenario from a seed, and play it."""
    return play(draw(scenario, seed), seed)


def report(scenario: str, seed: int, record: Record, violations: Sequence[Violation]) -> str:
    """Return the command that repeats a run, and the story of the first violation of each rule."""
    setup = record.setup
    heading = (
        f"{setup.nodes} nodes, group_wait {setup.group_wait_s} s, group_interval {setup.group_interval_s} s, "
        f"repeat_interval {setup.repeat_interval_s} s"
    )
    return "\n".join(
        [
            f"python -m tests.blackbox {scenario} --first {seed} --seeds 1",
            f"  {heading}",
            stories(record, violations),
        ]
    )


def stories(record: Record, violations: Sequence[Violation]) -> str:
    """Return the first violation of each rule, with the time line of its alert."""
    lines = []
    for rule in dict.fromkeys(violation.rule for violation in violations):
        first, *others = (violation for violation in violations if violation.rule == rule)
        where = (
            f" at {first.outlet}, which answers in {first.outlet.server.answer_s:g} s" if first.outlet else ""
        )
        lines.append(f"  {rule}{where}: {first.text}" + (f" (and {len(others)} more)" if others else ""))
        nearest = sorted(_time_line(record, first), key=lambda line: abs(line[0] - first.at_s))[:_LINES_MAX]
        lines += [f"    {at_s:8.2f}  {text}" for at_s, text in sorted(nearest, key=lambda line: line[0])]
    return "\n".join(lines)


def _time_line(record: Record, violation: Violation) -> Iterator[Line]:
    alert, outlet = violation.alert, violation.outlet
    if alert is None or outlet is None:
        return
    posts = (post for post in record.posts if post.alert == alert)
    for is_firing, (post, *repeats) in groupby(posts, lambda post: post.is_firing):
        state = "firing" if is_firing else "resolved"
        yield (
            post.at_s,
            f"{alert.name} is posted as {state} to nodes {list(post.nodes)}, and {len(repeats)} times more",
        )
    spans = [
        *((silence.span, "a silence") for silence in record.silences if silence.matches(alert)),
        *(
            (outage.span, f"the outage ({outage.trouble})")
            for outage in record.outages
            if outage.server == outlet.server
        ),
        *((down.span, _downtime_text(down)) for down in record.downtimes),
        *((cut.span, f"the partition of node {cut.node}") for cut in record.partitions),
    ]
    for span, text in spans:
        yield span.begin_s, f"{text} begins"
        if span.end_s < inf:
            yield span.end_s, f"{text} ends"
    for answer in record.answers:
        if answer.matches(alert):
            deed = (
                f"acknowledged for {answer.at_most_s} s"
                if isinstance(answer, Acknowledgement)
                else "unacknowledged"
            )
            yield answer.at_s, f"{answer.attribute}={answer.value} is {deed} at node {answer.node}"
    yield from ((at_s, "the configuration is reloaded") for at_s in record.reloads_s)
    yield from ((edit.at_s, f"node {edit.node} reads an edit: {edit.what}") for edit in record.edits)
    yield from (_notice_line(notice, alert) for notice in record.notices if notice.outlet == outlet)
    requests = [request for request in record.requests if request.group == alert.group]
    if record.edits:
        # Any alerts may share a group.
        requests = [
            request
            for request in record.requests
            if request.outlet == outlet and (request.firing or request.resolved)[0].team == alert.team
        ]
    for outcome, (request, *retries) in groupby(
        (request for request in requests if request.outlet == outlet), lambda request: request.outcome
    ):
        if outcome == "accepted":
            yield from map(_request_line, (request, *retries))
        else:
            yield from map(_request_line, (request, *retries[-1:]))
    yield from (
        _request_line(request)
        for request in requests
        if request.outlet != outlet and request.outcome == "accepted"
    )


def _downtime_text(downtime: Downtime) -> str:
    text = f"the {'kill' if downtime.is_killed else 'stop'} of node {downtime.node}"
    return f"{text}, which loses its disk," if downtime.is_replaced else text


def _notice_line(notice: Notice, alert: Alert) -> Line:
    counts = notice.counts_for(alert)
    said = f"{counts.firing} firing and {counts.resolved} resolved" if counts else "nothing"
    text = f"node {notice.node} sends a notice that has {said} of {alert.alertname}"
    return notice.at_s, f"{text}, and replaces {notice.replaced} alerts: {notice.outcome}"


def _request_line(request: Request) -> Line:
    names = [
        *(f"+{alert.name}" for alert in request.firing),
        *(f"-{alert.name}" for alert in request.resolved),
    ]
    said = " ".join(names[:6]) + (" …" if names[6:] else "")
    key = " ".join(filter(None, (request.receiver, request.incident[:80])))
    text = f"node {request.node} sends {said} to {request.outlet}: {request.outcome}"
    return request.at_s, f"{text} ({key})" if key else text
