"""The tier of a test follows from its recorded duration."""

from pathlib import Path

import pytest

from tests.support.tiers import ALWAYS_QUICK, QUICK_S, SHARED_MAX_S, Duration, quick_among

SEEDS = [f"a.py::test[{seed}]" for seed in range(10)]


@pytest.mark.parametrize(
    ("duration", "seeds"),
    [
        (Duration(QUICK_S), range(10)),
        (Duration(4 * QUICK_S), [0, 5]),
        (Duration(11 * QUICK_S), []),
        (Duration(0, SHARED_MAX_S + 1), []),
    ],
)
def test_a_function_runs_as_many_cases_as_fit_into_the_quick_tier(duration, seeds):
    assert quick_among(SEEDS, {"a.py::test": duration}) == {SEEDS[seed] for seed in seeds}


def test_a_new_test_is_quick():
    assert quick_among(SEEDS, {}) == set(SEEDS)


@pytest.mark.parametrize("path", ALWAYS_QUICK)
def test_the_black_box_and_a_real_cluster_are_quick_however_long_they_take(path):
    file, _, function = path.partition("::")
    assert function in (Path(__file__).parents[2] / file).read_text()
    assert quick_among([f"{path}::test"], {f"{path}::test": Duration(100, 100)})
