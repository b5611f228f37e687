"""The tool against a real node that has no alert of the name that was typed."""

import re
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.nodes import Nodes
from tests.support.reference import OurAlertmanager
from tests.support.tool_on_nodes import AT_NODE, connect_tool

MEANT = 'No alert has alertname="Dsk". Did you mean alertname="Disk"?'
CROWD, NOTE_BYTES = 1000, 20_000


@pytest.fixture(scope="module")
def crowded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[OurAlertmanager]:
    config = "route: {receiver: a}\nreceivers: [{name: a}]"
    with closing(OurAlertmanager(tmp_path_factory.mktemp("crowded"), config)) as node:
        note = {"description": "x" * NOTE_BYTES}
        disks = [{"alertname": "Disk", "instance": f"host{number}"} for number in range(CROWD)]
        node.post_alerts([{"labels": labels, "annotations": note} for labels in disks])
        node.post_alerts([{"labels": {"alertname": "Rare", "instance": "elsewhere"}}])
        yield node


def test_a_misspelt_alert_gets_near_names(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    def run(*words: str) -> tuple[int, str]:
        return main([AT_NODE, *words]), capsysbinary.readouterr().err.decode()

    nodes = Nodes("route: {receiver: a}\nreceivers: [{name: a}]").with_histories(tmp_path)
    with connect_tool(nodes, monkeypatch):
        nodes.post({"alertname": "Disk"})
        for command, expected in (("ack", 1), ("unack", 1), ("history", 0)):
            status, error = run(command, "Dsk")
            assert status == expected, error
            assert MEANT in error, error
        assert run("unack", "Disk") == (1, "amfast-tool: error: no such alert fires and is acknowledged\n\n")
        assert run("history", "Unheard") == (0, "")


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["silence", "add", "-cwhy", "instance=quiet"], 'No alert has instance="quiet".'),
        (["silence", "add", "-cwhy", "Rare", "instance=elsewher"], 'Did you mean instance="elsewhere"?'),
        (["silence", "add", "-cwhy", "Rare", "instance=host7"], "no alert fits all of them"),
        (["silence", "add", "-cwhy", "Disk"], ""),
        (["ack", "Dsk"], MEANT),
        (["history", "Dsk"], MEANT),
    ],
)
def test_only_a_part_of_many_alerts_is_fetched(
    words: list[str], said: str, crowded: OurAlertmanager, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    status = main([f"--alertmanager.url={crowded.url}", "--verbose", *words])
    error = capsysbinary.readouterr().err.decode()
    assert status == (words[0] == "ack"), error
    assert said in error
    assert ("No alert" in error or "no alert" in error) is bool(said), error
    fetched_bytes = sum(map(int, re.findall(r"/alerts\S*: 200 OK, (\d+) bytes", error)))
    assert 0 < fetched_bytes < CROWD * NOTE_BYTES / 3
