"""Tests start nodes in one way and have one webhook sink, and a Go program of a new version fails none of them."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.partners import EXPECTED

TESTS = Path(__file__).parents[1]


def files_with(*patterns: str) -> set[str]:
    texts = {path: path.read_text() for path in TESTS.rglob("*.py") if path != Path(__file__)}
    return {
        str(path.relative_to(TESTS))
        for path, text in texts.items()
        if all(re.search(one, text) for one in patterns)
    }


def test_nodes_are_started_by_node_process():
    starts = r"Popen\(|create_subprocess_|programs\.start\("
    assert files_with(starts, r"--storage\.path=") <= {
        "integration/test_load_tool.py",  # It hands the flags to amfast-load, which starts the servers.
    }


def test_webhooks_are_received_by_the_sink():
    assert files_with(r"\bdo_POST\b") | files_with(r"start_server\(|TCPServer", "webhook_configs") <= {
        "support/sink.py",
        # These play an API, a proxy or a collector of traces.
        "support/amtool.py",
        "support/traces.py",
        "integration/test_load_outage.py",
        "unit/tool/test_api.py",
        # These watch connections and handshakes, which the sink hides.
        "integration/test_dead_receivers.py",
        "integration/test_limits.py",
        "integration/test_tls_beside_alertmanager.py",
        "unit/client/test_receivers_http_config.py",
    }


def test_only_partners_reads_which_go_programs_are_named():
    assert files_with(r"environ(\.get\(|\[).AMFAST_(ALERTMANAGER|AMTOOL)") == set()


FAILING = """
import pytest
from tests.support.partners import go_program

@pytest.fixture(scope="module", params=["named", "stable"])
def shared(request):
    return go_program(is_stable=request.param == "stable")

def test_first(shared): assert not shared
def test_second(shared): assert not shared
def test_own(): assert not go_program()
def test_without(): assert False
"""


@pytest.mark.parametrize(
    ("version", "result"), [(EXPECTED[-1], "6 failed in"), ("9.9.9", "3 failed, 3 xfailed in")]
)
def test_only_a_failure_beside_an_unexpected_version_is_excused(tmp_path, version, result):
    program = tmp_path / "prometheus-alertmanager"
    program.write_text(f"#!/bin/sh\necho 'alertmanager, version {version} (branch: x)'")
    program.chmod(0o755)
    (tmp_path / "test_it.py").write_text(FAILING)
    environment = {
        "AMFAST_ALERTMANAGER": str(program),
        "PATH": str(tmp_path),
        "PYTHONPATH": str(TESTS.parent),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }
    command = [sys.executable, "-m", "pytest", "-p", "tests.support.partners", "-rx", "--tb=no"]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert result in done.stdout
    assert (f"has version {version}" in done.stdout) == (version not in EXPECTED)
