"""Rules for every test: it reaches nothing beyond this machine, and no event loop hides its errors.

No test depends on how long something takes, as the machine may be busy.
"""

import gc
import logging
import os
from collections.abc import Generator
from copy import replace

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from amfast.config import files
from tests.support import tiers
from tests.support.attempts import option as attempts_option
from tests.support.loop_errors import no_loop_hides_an_error
from tests.support.predictions import predictions, the_rules_agree_with_the_fast_path
from tests.support.seclusion import (
    pytest_configure,
    pytest_report_header,
    pytest_runtest_teardown,
    pytest_unconfigure,
)
from tests.support.skips import pytest_make_collect_report, pytest_runtest_makereport
from tests.support.tiers import pytest_sessionstart

__all__ = [
    "no_loop_hides_an_error",
    "predictions",
    "pytest_configure",
    "pytest_make_collect_report",
    "pytest_report_header",
    "pytest_runtest_makereport",
    "pytest_runtest_teardown",
    "pytest_sessionstart",
    "pytest_unconfigure",
    "the_rules_agree_with_the_fast_path",
]

# Tests give the tool a HOME of their own, and these variables would still lead it to the developer's defaults.
for variable in ("XDG_CONFIG_HOME", "XDG_CONFIG_DIRS"):
    os.environ.pop(variable, None)

# An unchanged commit gets the same examples on each machine. `--hypothesis-profile=default` draws new ones.
settings.register_profile(
    "patient", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("patient")
# Hypothesis also draws constants of the modules that are imported by then, which depends on the tests that ran before.
# It has no setting for that.
providers._get_local_constants = lambda: providers._local_constants


def pytest_addoption(parser: pytest.Parser, pluginmanager: pytest.PytestPluginManager) -> None:
    tiers.pytest_addoption(parser)
    pluginmanager.register(attempts_option)


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Modules and tests stay to the end, so Python need not look through them for cycles again and again."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.collect()
        gc.freeze()
        gc.set_threshold(10_000)
        gc.enable()


@pytest.fixture(autouse=True)
def log_levels_are_restored():
    """A command that a test runs in this process sets them, which would hide log lines from later tests."""
    levels = {logger: logger.level for logger in (logging.getLogger(), logging.getLogger("amfast"))}
    yield
    for logger, level in levels.items():
        if logger.level != level:
            logger.setLevel(level)


@pytest.fixture(autouse=True)
def pipes_are_forgotten():
    """A process keeps what a pipe has given, and the pipe of a later test may get the same path in ``/dev/fd``."""
    yield
    files._PIPED.clear()


@pytest.fixture
def terminal(monkeypatch):
    """What ``capsys`` captures is a terminal. It makes new streams after the set-up, so their class is changed."""
    monkeypatch.setattr("_pytest.capture.CaptureIO.isatty", lambda _stream: True, raising=False)


@pytest.fixture
def without_sharing(monkeypatch):
    """The nodes of the simulator keep their alerts to themselves."""
    from tests.sim.contract.node import ContractNode

    usual = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(usual(node), cluster_share_alerts=False)
    )
