"""Whole nodes keep all rules in some fixed runs of each scenario."""

from pathlib import Path

import pytest

from tests.blackbox import kept_plans
from tests.blackbox.play import play
from tests.blackbox.report import SCENARIOS, draw, report, run, stories
from tests.blackbox.rules import violations

# Together, these give most scenarios a run on a single node and one on a cluster.
SHORT_RUNS = [
    *(("calm", 1), ("storm", 1), ("outages", 4), ("restarts", 1), ("once", 2), ("handover", 2), ("paced", 1)),
    *(("behind", 1), ("channels", 1), ("stale", 2), ("relapse", 1), ("slow", 1), ("namesakes", 1)),
    *(("customers", 4), ("escalated", 4), ("oncall", 3), ("hours", 2), ("spreading", 4), ("edits", 1)),
    *(("replicas", 2), ("second_outage", 1), ("watchdog", 1), ("migration", 1), ("out_of_step", 2)),
]
LONG_RUNS = [
    *(("storm", 4), ("outages", 2), ("restarts", 2), ("once", 3), ("limit", 1), ("paced", 3)),
    *(("blip", 3), ("behind", 4), ("channels", 4), ("stale", 1), ("repeats", 2)),
    *(("relapse", 4), ("brim", 2), ("escalated", 2), ("crowd", 4), ("oncall", 4)),
    *(("edits", 2), ("replicas", 1), ("second_outage", 4), ("cron", 1), ("watchdog", 4)),
]


def assert_keeps_all_rules(scenario: str, seed: int) -> None:
    record = run(scenario, seed)
    if broken := violations(record):
        pytest.fail(report(scenario, seed, record, broken), pytrace=False)
    assert any(request.outcome == "accepted" for request in record.requests)


@pytest.mark.parametrize(("scenario", "seed"), SHORT_RUNS)
def test_no_rule_is_broken(scenario: str, seed: int) -> None:
    assert_keeps_all_rules(scenario, seed)


@pytest.mark.parametrize(("scenario", "seed"), LONG_RUNS)
def test_longer_runs_break_no_rule(scenario: str, seed: int) -> None:
    assert_keeps_all_rules(scenario, seed)


def test_every_scenario_has_a_run() -> None:
    assert {scenario for scenario, _ in SHORT_RUNS + LONG_RUNS} == SCENARIOS.keys()


@pytest.mark.parametrize("path", kept_plans.FILES, ids=lambda path: path.stem)
def test_the_plans_that_once_showed_a_fault_break_no_rule(path: Path) -> None:
    plans = kept_plans.read(path.read_text())
    assert plans
    for plan, seed in plans:
        record = play(plan, seed)
        if broken := violations(record):
            pytest.fail(f"{path.name}, seed {seed}\n{stories(record, broken)}", pytrace=False)
        assert record.requests


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_a_plan_that_is_written_out_stays_the_same(scenario: str) -> None:
    plan = draw(scenario, 1)
    assert kept_plans.read(kept_plans.written(plan, 1)) == [(plan, 1)]


def test_a_seed_gives_the_same_run_again() -> None:
    assert run("out_of_step", 2) == run("out_of_step", 2)
