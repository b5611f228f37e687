"""Divides the tests between ``make test`` and ``make test-rest`` by their recorded durations.

In the quick tier a test function runs as many of its cases as fit into its allowance, so one with ten seeds of 0.015 s
each runs two of them, and leaves eight to the rest. A file of which nothing fits still runs its cheapest case, if that
takes up to ``FILE_S``. A test without a record is not quick, and ``test_tiers.py`` fails until it has one.
"""

import math
import sys
from collections import Counter, defaultdict
from collections.abc import Collection
from pathlib import Path

import pytest

from tests.support import durations, waiting
from tests.support.durations import ROOT, Duration, Function, Record
from tests.support.promises import promised_tests

BUDGET_S = 220.0
"""For all quick tests together. The rest of three minutes on two cores goes to lint, types and collection."""
FUNCTION_S = 0.04
FILE_S = 0.5
OVERHEAD_S = 0.003
"""What pytest itself spends on a case, beyond its recorded time."""
ALWAYS_QUICK = {
    Function.of(test): cases
    for test, cases in {
        "tests/blackbox/test_scenarios.py::test_no_rule_is_broken": 24,
        "tests/e2e/test_three_nodes.py::test_three_nodes_share_silences_and_alerts_and_notify_when_one_has_died": 1,
        "tests/e2e/ui/test_views.py::test_an_alert_is_silenced_in_three_taps_and_that_can_be_undone": 1,
        "tests/integration/test_cluster_go.py::test_ours_joins_go_and_each_lists_the_other": 1,
        "tests/integration/test_upgrade.py::test_what_a_release_has_written_is_all_there": 2,
    }.items()
}
"""So many cases of these tests are worth their time before each commit, as their features have no cheaper ones."""


def _cost_s(duration: Duration, cases: int) -> float:
    return cases * (duration.case_s + OVERHEAD_S)


def _cases_that_fit(function: Function, duration: Duration, promised: Collection[Function]) -> int:
    if function in ALWAYS_QUICK:
        return ALWAYS_QUICK[function]
    if function in promised:
        return sys.maxsize  # Any case may be the one that holds the promise.
    return int(FUNCTION_S / _cost_s(duration, 1)) if duration.shared_s <= FILE_S else 0


def quick_cases(record: Record) -> dict[Function, int]:
    """How many cases each function may run in the quick tier. Those that run none are left out."""
    by_file = defaultdict(list)
    for function in record:
        by_file[function.path].append(function)
    quick, promised = {}, promised_tests()
    for functions in by_file.values():
        counts = {function: _cases_that_fit(function, record[function], promised) for function in functions}
        cheapest_s, cheapest = min((record[one].case_s + record[one].shared_s, one) for one in functions)
        if not any(counts.values()) and cheapest_s <= FILE_S:
            counts[cheapest] = 1
        quick |= {function: count for function, count in counts.items() if count}
    return quick


def quick_tier_s(record: Record) -> float:
    """The recorded time of the quick tier. Each file sets its shared fixtures up once."""
    total_s, shared_s = 0.0, Counter()
    for function, count in quick_cases(record).items():
        duration = record[function]
        total_s += _cost_s(duration, min(count, duration.cases))
        shared_s[function.path] = max(shared_s[function.path], duration.shared_s)
    return total_s + shared_s.total()


def spread[T](cases: list[T], most: int) -> list[T]:
    """Choose evenly among a function's cases, as neighbours tend to be alike."""
    count = min(most, len(cases))
    return [cases[number * len(cases) // count] for number in range(count)]


class Tier:
    """A plugin that selects the tests of a tier, or all without one."""

    def __init__(self, name: str | None) -> None:
        self._name = name
        self._record = durations.read()
        self._quick = quick_cases(self._record) if name in ("quick", "rest") else {}
        self._paths = {function.path for function in self._quick} if name == "quick" else None
        if name == "new":
            self._paths = {function.path for function in durations.defined() if self._is_new(function)}

    def _is_new(self, function: Function) -> bool:
        return function not in self._record or math.isinf(self._record[function].case_s)

    def pytest_ignore_collect(self, collection_path: Path) -> bool | None:
        """Files without a test of the tier are not imported, as some need seconds for that."""
        if self._paths is None or not collection_path.match("test_*.py"):
            return None
        return str(collection_path.relative_to(ROOT)) not in self._paths or None

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        by_function = defaultdict(list)
        for item in items:
            by_function[Function.of(item.nodeid)].append(item)
        chosen, file_s = set(), Counter()
        for function, cases in by_function.items():
            of_tier = self._of_tier(function, cases)
            chosen.update(of_tier)
            if of_tier and (duration := self._record.get(function)):
                file_s[cases[0].path] += _cost_s(duration, len(of_tier))
        # The longest files come first, so that no process works long after the others.
        items[:] = sorted(
            (item for item in items if item in chosen), key=lambda item: (-file_s[item.path], item.path)
        )

    def _of_tier(self, function: Function, cases: list[pytest.Item]) -> set[pytest.Item]:
        new = cases if self._is_new(function) else []
        quick = spread(cases, self._quick.get(function, 0))
        return {None: {*cases}, "new": {*new}, "quick": {*quick}, "rest": {*cases} - {*quick}}[self._name]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--tier",
        choices=("quick", "rest", "new"),
        help="run only this tier; new tests have no recorded duration",
    )
    parser.addoption(
        "--record-durations", action="store_true", help=f"renew these tests in {durations.FILE.name}"
    )


def pytest_sessionstart(session: pytest.Session) -> None:
    config = session.config
    tier = config.getoption("tier")
    config.pluginmanager.register(Tier(tier))
    waiting.may_sleep = tier != "quick"
    if config.getoption("record_durations"):
        if tier in ("quick", "rest") or any("[" in argument for argument in config.args):
            raise pytest.UsageError(
                "--record-durations needs all cases of a test, so name no case and no tier"
            )
        config.pluginmanager.register(durations.Stopwatch())
