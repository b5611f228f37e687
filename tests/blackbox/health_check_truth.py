"""Asks the nodes for the cluster's health check while a plan runs, and holds the answers to what the services got.

``python -m tests.blackbox.health_check_truth SCENARIO FIRST LAST`` runs seeds, and counts the verdicts.
"""

import json
import sys
from collections import Counter
from collections.abc import Iterator
from random import Random
from typing import Any, Final, NamedTuple

from amfast.programs.virtual.defects import listening
from tests.blackbox.people import ApiCall
from tests.blackbox.plan import Outlet, Plan
from tests.blackbox.play import _Stage
from tests.blackbox.record import Record, Request
from tests.blackbox.report import SCENARIOS
from tests.blackbox.spans import Span
from tests.sim.contract.run import without_collector

_EVERY_S: Final = 23
_UNANSWERED_S: Final = 10
_HANGS_S: Final = 60
"""A request that an outage has swallowed hangs for this long after it, at most."""
_GOSSIP_S: Final = 5
"""An answer may lag behind an attempt by this much, as asking and gossip take time."""


class Answer(NamedTuple):
    asked_s: float
    health: dict[str, Any]


def play_and_ask(plan: Plan, seed: int) -> tuple[Record, list[Answer]]:
    """Run a plan, and ask the nodes in turn."""
    answers: list[Answer] = []

    def ask(turn: int) -> None:
        def note(_status: int, body: bytes) -> None:
            answers.append(Answer(turn * _EVERY_S, json.loads(body)))

        for node in stage._serving(turn)[:1]:
            node.ask(ApiCall("GET", "/api/v2/cluster"), note)

    with without_collector(), listening() as defects:
        stage = _Stage(plan, seed)
        defects.lines = stage.record.defects
        for turn in range(1, int(plan.end_s // _EVERY_S)):
            stage._at(turn * _EVERY_S, ask, turn)
        try:
            stage.run()
        finally:
            stage.close()
    return stage.record, answers


def untruths(record: Record, answers: list[Answer]) -> Iterator[str]:
    """Yield each answer that calls a failing integration well, or a working one failing."""
    yield from record.defects
    for name, outlet in _named_outlets(record):
        # These kinds first ask for a token or search for an issue. That fails in an outage, and is not recorded.
        has_lookups = outlet.server.kind in ("wechat", "jira")
        unrecorded = [
            Span(outage.span.begin_s, outage.span.end_s + (_HANGS_S if outage.trouble == "hangs" else 0))
            for outage in record.outages
            if has_lookups and outage.server == outlet.server
        ]
        requests = [request for request in record.requests if request.outlet == outlet]
        for asked_s, health in answers:
            reports = [member["report"] for member in health["members"]]
            is_named = any(
                name == (failing["receiver"], failing["integration"])
                for report in filter(None, reports)
                for failing in report["failingIntegrations"]
            )
            knows_all = all(reports) and not health["absent"]
            if not is_named and knows_all and _is_failing(requests, asked_s):
                yield f"at {asked_s} s {outlet} is failing, and the health check does not say so"
            if is_named and knows_all and not _may_be_failing(requests, unrecorded, asked_s):
                yield f"at {asked_s} s {outlet} works, and the health check calls it failing"


def _named_outlets(record: Record) -> Iterator[tuple[tuple[str, str], Outlet]]:
    for receiver in record.setup.receivers:
        counts = Counter[str]()
        for outlet in receiver.outlets:
            kind = outlet.server.kind
            yield (receiver.name, f"{kind}[{counts[kind]}]"), outlet
            counts[kind] += 1


def _overdue_s(request: Request) -> float | None:
    """When an attempt showed its notification to be overdue; None if it did not."""
    if request.outcome in ("down", "invalid") or request.got_bad_gateway:
        return request.ended_s
    return request.at_s + _UNANSWERED_S if request.ended_s - request.at_s > _UNANSWERED_S else None


def _is_failing(requests: list[Request], asked_s: float) -> bool:
    """Whether a notification was overdue well before, and the service has taken nothing since that attempt began."""
    taken_s = max(
        (
            request.ended_s
            for request in requests
            if request.outcome == "accepted" and request.at_s < asked_s + _GOSSIP_S
        ),
        default=0,
    )
    return any(
        request.at_s > taken_s and (_overdue_s(request) or asked_s) < asked_s - _GOSSIP_S
        for request in requests
    )


def _may_be_failing(requests: list[Request], unrecorded: list[Span], asked_s: float) -> bool:
    """Whether some attempt has not succeeded, and none has well before the question and after that attempt's end."""
    attempts = [request for request in requests if request.at_s < asked_s + _GOSSIP_S]
    taken = [request for request in attempts if request.outcome == "accepted" and not request.got_bad_gateway]
    taken_s = max((request.at_s for request in taken if request.ended_s < asked_s - _GOSSIP_S), default=0)
    ends_s = [request.ended_s for request in attempts if request not in taken]
    ends_s += [span.end_s for span in unrecorded if span.begin_s < asked_s]
    return any(end_s >= taken_s for end_s in ends_s)


def check(scenario: str, seed: int) -> tuple[list[str], Counter[str]]:
    """Return the untruths of a run, and how often the health check gave each verdict."""
    record, answers = play_and_ask(SCENARIOS[scenario](Random(f"{scenario}/{seed}")), seed)
    return list(untruths(record, answers)), Counter(answer.health["health"] for answer in answers)


if __name__ == "__main__":
    verdicts, failures = Counter[str](), 0
    for number in range(int(sys.argv[2]), int(sys.argv[3]) + 1):
        wrong, counted = check(sys.argv[1], number)
        verdicts += counted
        failures += bool(wrong)
        if wrong:
            sys.stdout.write(f"seed {number}: {wrong[0]} ({len(wrong)} in all)\n")
    sys.stdout.write(f"{failures} runs fail; verdicts: {dict(verdicts)}\n")
    sys.exit(failures > 0)
