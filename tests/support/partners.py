"""Finds the Go programs that tests compare with: those of Debian 12, and newer ones that variables name.

The newer ones come from Debian's unstable, which moves. So that an unchanged commit keeps its result, a test that fails
beside a version that is not expected is reported as ``xfailed``, with that version, and does not fail the run.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from functools import cache

import pytest

EXPECTED = ("0.25.0", "0.33.1")
_VARIABLES = {"prometheus-alertmanager": "AMFAST_ALERTMANAGER", "amtool": "AMFAST_AMTOOL"}

_surprises: list[str] = []
"""A sentence for each time that the running test has asked for a program of another version."""
_surprises_of_fixtures: dict[str, list[str]] = {}


def go_program(name: str = "prometheus-alertmanager", *, is_stable: bool = False) -> str:
    """The path of the newer program if one is named, or else of the installed one. Skips the test without any."""
    named = None if is_stable else os.environ.get(_VARIABLES[name])
    if not named:
        return shutil.which(name) or pytest.skip(f"needs {name} (Debian package prometheus-alertmanager)")
    found = re.search(r", version (\S+)", _printed_version(named))
    version = found[1] if found else "unknown"
    if version not in EXPECTED:
        _surprises.append(f"{_VARIABLES[name]} has version {version}, and {EXPECTED[-1]} is expected")
    return named


@cache
def _printed_version(program: str) -> str:
    shown = subprocess.run([program, "--version"], capture_output=True, text=True, check=False)
    return shown.stdout + shown.stderr


def versions_of(program: str) -> list[tuple[int, ...]]:
    """The first two numbers of the version of an Alertmanager, and of the Go that has built it."""
    numbers = re.findall(r"(?:, version | go)(\d+)\.(\d+)", _printed_version(program))
    return [tuple(map(int, pair)) for pair in numbers]


@pytest.hookimpl(specname="pytest_runtest_logstart")
def pytest_forget_partners():
    _surprises.clear()


@pytest.hookimpl(wrapper=True, specname="pytest_fixture_setup")
def pytest_note_partners_of_fixture(fixturedef):
    """A fixture may start a program once for many tests."""
    earlier = len(_surprises)
    try:
        return (yield)
    finally:
        _surprises_of_fixtures[fixturedef.argname] = _surprises[earlier:]


@pytest.hookimpl(wrapper=True, specname="pytest_runtest_makereport")
def pytest_excuse_unexpected_partners(item):
    report = yield
    if not report.passed:
        shared = [one for name in item.fixturenames for one in _surprises_of_fixtures.get(name, ())]
        if surprises := _surprises + shared:
            report.outcome, report.wasxfail = "skipped", surprises[0]
    return report
