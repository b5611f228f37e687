"""Divides the tests between ``make test`` and ``make test-rest`` by the durations that a whole run has recorded.

In the quick tier each test function has ``QUICK_S``. It runs as many of its cases as fit, so a function with ten seeds
of 0.4 s each runs two of them, and leaves eight to the rest. A function that is not recorded counts as quick.
"""

import time
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

import pytest

FILE = Path(__file__).parent.parent / "durations.txt"
QUICK_S = 1.0
SHARED_MAX_S = 3.0
"""A test is not quick if the fixtures that it shares with others take longer than this."""
ALWAYS_QUICK = (
    "tests/blackbox/test_scenarios.py::test_no_rule_is_broken",
    "tests/e2e/test_two_flags.py",
    "tests/netns/test_example_cluster.py",
)
"""The black box and a real cluster of three are worth their time before each commit."""
_OUTDATED_S = 15.0
_HEADER = (
    "# Seconds for all cases of a test, and for its shared fixtures. `make durations` writes this file.\n"
)


class Duration(NamedTuple):
    cases_s: float = 0.0
    shared_s: float = 0.0


def read_durations(file: Path) -> dict[str, Duration]:
    rows = (line.split() for line in file.read_text().splitlines() if not line.startswith("#"))
    return {function: Duration(float(cases_s), float(shared_s)) for cases_s, shared_s, function in rows}


def function_of(test_id: str) -> str:
    return test_id.partition("[")[0]


def quick_among(test_ids: list[str], durations: dict[str, Duration]) -> set[str]:
    """The tests of the quick tier. A function's cases are spread evenly, as neighbours tend to be alike."""
    by_function = defaultdict(list)
    for test_id in test_ids:
        by_function[function_of(test_id)].append(test_id)
    quick = set()
    for function, cases in by_function.items():
        cases_s, shared_s = durations.get(function, Duration())
        count = 0 if shared_s > SHARED_MAX_S else int(len(cases) * QUICK_S / max(cases_s, QUICK_S))
        if function.startswith(ALWAYS_QUICK):
            count = len(cases)
        quick.update(cases[number * len(cases) // count] for number in range(count))
    return quick


def _own_time_s() -> float:
    """A clock that stands still while this process waits for a core, so that a busy machine changes little."""
    try:
        waited_ns = int(Path("/proc/self/schedstat").read_text().split()[1])
    except OSError:
        waited_ns = 0
    return time.monotonic() - waited_ns / 1e9


class Tiers:
    """Selects and measures tests where they run, and adds up their reports in pytest's first process."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._recorded = read_durations(FILE)
        self._measured: dict[str, Duration] = defaultdict(Duration)
        self._skipped: set[str] = set()
        self._fixtures_s: dict[str, float] = {}
        self._began_s = 0.0

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        if tier := self._config.getoption("tier"):
            quick = quick_among([item.nodeid for item in items], self._recorded)
            items[:] = [item for item in items if (item.nodeid in quick) == (tier == "quick")]
        # The longest files come first, so that no process works long after the others.
        cases_s, shared_s = Counter(), Counter()
        for path, function in dict.fromkeys((item.path, function_of(item.nodeid)) for item in items):
            duration = self._recorded.get(function, Duration())
            cases_s[path] += duration.cases_s
            shared_s[path] = max(shared_s[path], duration.shared_s)
        items.sort(key=lambda item: (-cases_s[item.path] - shared_s[item.path], item.path))

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_setup(self):
        self._began_s = _own_time_s()
        return (yield)

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef):
        """The time of a shared fixture counts for each test that needs it, not just for the one that comes first."""
        began_s = _own_time_s()
        try:
            return (yield)
        finally:
            took_s = 0.0 if fixturedef.scope == "function" else _own_time_s() - began_s
            self._fixtures_s[fixturedef.argname] = took_s
            self._began_s += took_s

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item):
        report = yield
        if report.when == "call":
            shared_s = sum(self._fixtures_s.get(name, 0.0) for name in item.fixturenames)
            report.measured = [max(_own_time_s() - self._began_s, 0.0), shared_s]
        return report

    def pytest_runtest_logreport(self, report) -> None:
        function = function_of(report.nodeid)
        if not report.passed:
            self._skipped.add(function)
        if measured := getattr(report, "measured", None):
            cases_s, shared_s = self._measured[function]
            self._measured[function] = Duration(cases_s + measured[0], max(shared_s, measured[1]))

    def pytest_terminal_summary(self, terminalreporter) -> None:
        if hasattr(self._config, "workerinput"):
            return
        if self._config.getoption("record_durations"):
            self._write()
        elif self._config.getoption("tier") == "quick":
            for function, duration in self._measured.items():
                if sum(duration) > _OUTDATED_S and not function.startswith(ALWAYS_QUICK):
                    terminalreporter.line(f"Not quick any more: make durations ARGS={function}")

    def _write(self) -> None:
        """A test that has not run to its end keeps its time, and one that no longer exists is forgotten."""
        unfinished = {
            function: self._recorded[function] for function in self._skipped & self._recorded.keys()
        }
        lines = []
        for function, (cases_s, shared_s) in sorted((self._recorded | self._measured | unfinished).items()):
            path, *_, name = function.split("::")
            source = self._config.rootpath / path
            is_slow = cases_s > QUICK_S or shared_s > SHARED_MAX_S
            if is_slow and source.exists() and f"def {name}(" in source.read_text():
                lines.append(f"{cases_s:.1f} {shared_s:.1f} {function}\n")
        FILE.write_text(_HEADER + "".join(lines))


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--tier", choices=("quick", "rest"), help="run only the tests of this tier")
    parser.addoption("--record-durations", action="store_true", help=f"renew these tests in {FILE.name}")


def pytest_sessionstart(session: pytest.Session) -> None:
    config = session.config
    if config.getoption("record_durations") and config.getoption("tier"):
        raise pytest.UsageError("--record-durations needs all cases of a test, so leave out --tier")
    config.pluginmanager.register(Tiers(config))
