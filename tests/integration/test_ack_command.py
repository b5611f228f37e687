"""What the command ``ack`` says, against a real node."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from amfast.tool.__main__ import main
from tests.support.reference import OurAlertmanager


def test_ack_names_an_alert_that_nobody_was_notified_of(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    with closing(OurAlertmanager(tmp_path, "route: {receiver: a}\nreceivers: [{name: a}]")) as node:
        node.post_alerts([{"labels": {"alertname": "Disk", "instance": "db2"}}])
        assert main([f"--alertmanager.url={node.url}", "ack", "Disk"]) == 0
    assert capsysbinary.readouterr().out.decode().splitlines()[1:] == [
        "Nobody has been notified of 1 alert among these, which unack would let page:",
        '  alertname="Disk" instance="db2"',
    ]
