"""Whole nodes keep all rules in some fixed runs of each scenario."""

from __future__ import annotations

import pytest

from tests.blackbox.report import SCENARIOS, report, run
from tests.blackbox.rules import violations


@pytest.mark.parametrize("seed", [1, 2, 3, 4])
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_no_rule_is_broken(scenario: str, seed: int) -> None:
    record = run(scenario, seed)
    if broken := violations(record):
        pytest.fail(report(scenario, seed, record, broken), pytrace=False)
    assert any(request.outcome == "accepted" for request in record.requests)


@pytest.mark.parametrize(
    ("scenario", "seed"),
    [
        *[("outages", seed) for seed in (16, 87, 134, 155, 163, 228, 303, 340, 414)],
        *[("hours", seed) for seed in (203, 362, 367, 737, 873, 410028, 481042)],
        *[("restarts", seed) for seed in (5, 47, 156, 195, 354)],
        *[("oncall", seed) for seed in (5, 29, 480, 552, 686, 1423, 1525, 1928, 3247, 937172)],
        *[("oncall", seed) for seed in (6, 13, 14, 43, 117, 118, 211, 251, 507, 522, 532, 539, 638, 1078)],
        *[
            ("oncall", seed)
            for seed in (
                148,
                688,
                793,
                1400,
                1626,
                1893,
                1976,
                2322,
                2084,
                2126,
                2225,
                2409,
                2828,
                3116,
                3859,
            )
        ],
    ],
)
def test_a_run_that_once_showed_a_fault_breaks_no_rule(scenario: str, seed: int) -> None:
    assert violations(run(scenario, seed)) == []


def test_a_seed_gives_the_same_run_again() -> None:
    assert run("restarts", 2) == run("restarts", 2)
