"""The tier of a test follows from its recorded duration, and the quick tier keeps its budget."""

import subprocess
import sys

import pytest

from tests.support import durations
from tests.support.durations import ROOT, Duration, Function
from tests.support.promises import promised_tests
from tests.support.tiers import (
    ALWAYS_QUICK,
    BUDGET_S,
    FILE_S,
    FUNCTION_S,
    OVERHEAD_S,
    quick_cases,
    quick_tier_s,
    spread,
)

ONE, OTHER = Function("a.py", "test_one"), Function("a.py", "test_other")


def test_the_quick_tier_keeps_its_budget():
    advice = "make tests cheaper, or lower an allowance in tests/support/tiers.py"
    assert quick_tier_s(durations.read()) <= BUDGET_S, advice


def test_every_test_has_a_recorded_duration():
    unrecorded = sorted(map(str, durations.defined() - durations.read().keys()))
    assert not unrecorded, "run `make durations`"


@pytest.mark.parametrize(
    ("duration", "count"),
    [
        (Duration(0.4 * FUNCTION_S - OVERHEAD_S, 10), 2),
        (Duration(FUNCTION_S, 10), None),
        (Duration(0, 10, FILE_S + 1), None),
    ],
)
def test_a_function_runs_as_many_cases_as_fit_into_its_allowance(duration, count):
    assert quick_cases({ONE: duration, OTHER: Duration(0)}).get(ONE) == count


def test_a_file_of_slow_tests_runs_its_cheapest_case_unless_that_is_too_slow_as_well():
    assert quick_cases({ONE: Duration(FILE_S), OTHER: Duration(FILE_S / 2, 10)}) == {OTHER: 1}
    assert quick_cases({ONE: Duration(2 * FILE_S)}) == {}


def test_the_chosen_features_and_the_promises_of_delivery_are_quick_however_long_they_take():
    chosen = ALWAYS_QUICK.keys() | promised_tests()
    assert chosen <= durations.defined()
    assert quick_cases(dict.fromkeys(chosen, Duration(100, 1, 100))).keys() == chosen


def test_all_cases_of_a_promise_are_quick():
    function = min(promised_tests())
    assert quick_cases({function: Duration(1, 12)})[function] >= 12


def test_the_time_of_the_quick_tier_has_its_cases_and_once_the_shared_fixtures_of_a_file():
    record = {ONE: Duration(0.4 * FUNCTION_S - OVERHEAD_S, 10, 0.3), OTHER: Duration(0, 1, 0.2)}
    assert quick_tier_s(record) == pytest.approx(0.8 * FUNCTION_S + OVERHEAD_S + 0.3)


def test_quick_cases_are_spread_over_a_function():
    assert spread(list(range(10)), 2) == [0, 5]
    assert spread([0, 1], 5) == [0, 1]


def test_each_test_is_in_exactly_one_tier():
    def collected(*flags: str) -> list[str]:
        command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "tests/unit/sim", *flags]
        lines = subprocess.run(
            command, cwd=ROOT, capture_output=True, text=True, check=True
        ).stdout.splitlines()
        return [line for line in lines if "::" in line]

    quick, rest = collected("--tier=quick"), collected("--tier=rest")
    assert quick
    assert rest
    assert sorted(quick + rest) == sorted(collected())
