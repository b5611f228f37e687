"""Whole nodes keep all rules in some fixed runs of each scenario."""

from pathlib import Path

import pytest

from tests.blackbox import kept_plans
from tests.blackbox.play import play
from tests.blackbox.report import SCENARIOS, draw, report, run, stories
from tests.blackbox.rules import violations


@pytest.mark.parametrize("seed", [1, 2, 3, 4])
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_no_rule_is_broken(scenario: str, seed: int) -> None:
    record = run(scenario, seed)
    if broken := violations(record):
        pytest.fail(report(scenario, seed, record, broken), pytrace=False)
    assert any(request.outcome == "accepted" for request in record.requests)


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
    assert run("restarts", 2) == run("restarts", 2)
