"""With AMFAST_STRICT_SKIPS, which ``.ci/run`` sets, a skip fails unless its reason is listed here."""

import os

import pytest

ALLOWED = (
    "needs sockets of virtual machines",
    "needs IPv6 on the loopback",
    "needs a Go toolchain",  # It only renews recorded answers, which are tested without it.
)
if "AMFAST_ALERTMANAGER" not in os.environ:  # Debian's unstable suite may have none that runs here.
    ALLOWED += ("needs an Alertmanager with", "Debian's Alertmanager 0.25 has no", "needs a newer amtool")
if "AMFAST_PROMETHEUS" not in os.environ:  # Likewise.
    ALLOWED += ("needs a newer Prometheus than",)


def _judged(report):
    if report.skipped and os.environ.get("AMFAST_STRICT_SKIPS") and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if not reason.startswith(ALLOWED):
            report.outcome = "failed"
            report.longrepr = f"skipped for a reason that tests/support/skips.py does not list: {reason}"
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport():
    return _judged((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    return _judged((yield))
