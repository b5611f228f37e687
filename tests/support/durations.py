"""Measures how long tests take, and keeps that in ``tests/durations.txt``."""

import math
import re
import time
from collections import defaultdict
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path
from statistics import mean
from typing import NamedTuple

import pytest

ROOT = Path(__file__).parents[2]
FILE = ROOT / "tests" / "durations.txt"
_HEADER = "# Seconds per case, cases, and seconds of shared fixtures. `make durations` writes this file.\n"
_DEFINITION = re.compile(r"^(?:    )?(?:async )?def (test_\w+)\(", re.MULTILINE)


class Function(NamedTuple):
    path: str
    name: str

    @classmethod
    def of(cls, test_id: str) -> Function:
        path, *_, name = test_id.partition("[")[0].split("::")
        return cls(path, name)

    def __str__(self) -> str:
        return f"{self.path}::{self.name}"


class Duration(NamedTuple):
    case_s: float
    cases: int = 1
    shared_s: float = 0.0


type Record = dict[Function, Duration]


def defined() -> set[Function]:
    """The test functions in the source, but for those of ``make guest``."""
    return {
        Function(str(path.relative_to(ROOT)), name)
        for path in (ROOT / "tests").rglob("test_*.py")
        if path.parent.name != "guest"
        for name in _DEFINITION.findall(path.read_text())
    }


def read() -> Record:
    record, path = {}, ""
    for line in FILE.read_text().splitlines()[1:]:
        if line.startswith(" "):
            case_s, cases, shared_s, name = line.split()
            record[Function(path, name)] = Duration(float(case_s), int(cases), float(shared_s))
        else:
            path = line
    return record


def write(record: Record) -> None:
    """Tests that no longer exist are left out."""

    def lines() -> Iterator[str]:
        for path, functions in groupby(sorted(record.keys() & defined()), lambda function: function.path):
            yield f"{path}\n"
            for function in functions:
                case_s, cases, shared_s = record[function]
                yield f" {case_s:.3f} {cases} {shared_s:z.1f} {function.name}\n"

    FILE.write_text(_HEADER + "".join(lines()))


def _own_time_s() -> float:
    """A clock that stands still while this process waits for a core, so that a busy machine changes little."""
    try:
        waited_ns = int(Path("/proc/self/schedstat").read_text().split()[1])
    except OSError:
        waited_ns = 0
    return time.monotonic() - waited_ns / 1e9


class Stopwatch:
    """A plugin that measures tests where they run, and adds up their reports in pytest's first process."""

    def __init__(self) -> None:
        self._cases: dict[Function, list[Duration]] = defaultdict(list)
        self._skipped: set[Function] = set()
        self._failed: set[Function] = set()
        self._fixtures_s: dict[str, float] = {}
        self._began_s = 0.0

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
            report.measured = [max(_own_time_s() - self._began_s, 0.0), 1, shared_s]
        return report

    def pytest_runtest_logreport(self, report) -> None:
        function = Function.of(report.nodeid)
        if report.failed:
            self._failed.add(function)
        elif report.skipped:
            self._skipped.add(function)
        elif report.when == "call":
            self._cases[function].append(Duration(*report.measured))

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """A test that fails or is skipped keeps its time. Without one, a skipped test gets ``inf``, and stays new."""
        if hasattr(session.config, "workerinput"):
            return
        measured = {
            function: Duration(
                mean(one.case_s for one in cases), len(cases), max(one.shared_s for one in cases)
            )
            for function, cases in self._cases.items()
            if function not in self._failed
        }
        write(dict.fromkeys(self._skipped, Duration(math.inf)) | read() | measured)
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = pytest.ExitCode.OK
