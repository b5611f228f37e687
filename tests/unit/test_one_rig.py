"""Tests start nodes in one way, have one webhook sink, and wait in one way."""

import re
from pathlib import Path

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
        "support/answering_server.py",
        # These watch connections and handshakes, which the sink hides.
        "integration/test_dead_receivers.py",
        "integration/test_limits.py",
        "integration/test_tls_beside_alertmanager.py",
        "unit/client/posting.py",
        "unit/client/test_receivers_http_config.py",
    }


def test_tests_wait_for_conditions_and_do_not_sleep():
    sleeping = {path for path in files_with(r"\btime\.sleep\(") if not path.startswith("guest/")}
    assert sleeping <= {
        "support/waiting.py",
        # These programs are run by hand.
        "conformance/web_config/make.py",
        "dropin/__main__.py",
        "e2e/shadow_hour.py",
        "e2e/soak.py",
    }


def test_only_partners_reads_which_go_programs_are_named():
    assert files_with(r"environ(\.get\(|\[).AMFAST_(ALERTMANAGER|AMTOOL)") == set()
