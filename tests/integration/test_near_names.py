"""The tool against a real node that has no alert of the name that was typed."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from amfast.tool.__main__ import main
from tests.support.reference import OurAlertmanager

MEANT = 'No alert has alertname="Dsk". Did you mean alertname="Disk"?'


def test_a_misspelt_alert_gets_near_names(tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes]) -> None:
    def run(*words: str) -> tuple[int, str]:
        return main([f"--alertmanager.url={node.url}", *words]), capsysbinary.readouterr().err.decode()

    with closing(OurAlertmanager(tmp_path, "route: {receiver: a}\nreceivers: [{name: a}]")) as node:
        node.post_alerts([{"labels": {"alertname": "Disk"}}])
        for command, expected in (("ack", 1), ("unack", 1), ("history", 0)):
            status, error = run(command, "Dsk")
            assert (status, MEANT in error) == (expected, True), error
        assert run("unack", "Disk") == (1, "amfast-tool: error: no such alert fires and is acknowledged\n\n")
        assert run("history", "Unheard") == (0, "")
