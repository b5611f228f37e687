"""How the tool prints large acknowledgements and long matchers, against a whole node."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.nodes import Nodes
from tests.support.tool_on_nodes import AT_NODE, connect_tool

Tool = Callable[..., str]
HOSTS = "|".join(f"web-{number}" for number in range(300))


@pytest.fixture
def tool(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Iterator[Tool]:
    """Runs a command at a node with more crashing pods than one silence can name, and gives its output."""

    def run(*words: str) -> str:
        nodes.pass_s(0.01)
        assert main([AT_NODE, *words]) == 0
        return capsys.readouterr().out

    nodes = Nodes("{route: {receiver: a}, receivers: [{name: a}]}").with_histories(tmp_path)
    with connect_tool(nodes, monkeypatch):
        labels = {"alertname": "Crash", "team": "shop"}
        nodes.post(*(labels | {"pod": f"cart-{number:03}"} for number in range(230)))
        yield run


def width(text: str) -> int:
    return max(map(len, text.splitlines()))


@pytest.mark.usefixtures("terminal")
def test_an_acknowledgement_is_listed_once_and_apart_by_the_number_of_its_alerts(tool: Tool) -> None:
    tool("silence", "add", "Disk", "-c", "New disks")
    ordinary = tool("silence")
    acknowledged = tool("ack", "Crash")
    assert acknowledged.startswith("Acknowledged 230 alerts of Crash, at most")
    tool("silence", "add", "Load", "-c", "ACK! by karma")
    listed = tool("silence")
    assert listed.startswith(ordinary + "\n")
    assert listed.count('230 alerts of Crash: team="shop"') == 1
    ids = tool("silence", "-q").split()
    assert len(ids) == 4
    assert all(silence_id in listed for silence_id in ids)
    tool("unack", "pod=cart-007")
    assert "229 alerts of Crash" in tool("silence")
    history, ended = tool("history", "--event=ack"), tool("silence", "--expired")
    assert "200 alerts of Crash" in history
    assert "200 alerts of Crash" in ended
    assert width(acknowledged + listed + history + ended) < 170


@pytest.mark.usefixtures("terminal")
def test_a_long_matcher_is_folded_except_for_scripts_and_when_asked_for_by_id(tool: Tool) -> None:
    silence_id = tool("silence", "add", f'instance=~"{HOSTS}"', "-c", "Move").strip()
    for words in (["silence"], ["silence", "-o", "extended"], ["history", "--event=silence"]):
        printed = tool(*words)
        assert 'instance=~"web-0|web-1|' in printed
        assert "(300 values)" in printed
        assert width(printed) < 230
    assert HOSTS in tool("silence", f"--id={silence_id}")
    assert json.loads(tool("silence", "-o", "json"))[0]["matchers"][0]["value"] == HOSTS


@pytest.mark.usefixtures("terminal")
def test_the_table_names_who_has_changed_a_silence_and_counts_no_released_alert(tool: Tool) -> None:
    annotations = {
        "changed_by": "bob",
        "acknowledged": "2026-01-01T00:00:00Z",
        "alerts": f"{1:016x} {2:016x}",
        "released": f"{1:016x}",
    }
    flags = [f'--annotation=amfast_{name}="{text}"' for name, text in annotations.items()]
    listed = tool(
        "silence",
        "update",
        tool("silence", "add", "Disk", "-a", "ada", "-c", "x", *flags).strip(),
        "-d",
        "2h",
    )
    assert "ada, changed by bob" in listed
    assert "1 alert of Disk" in listed


def test_a_pipe_gets_one_table_and_whole_matchers(tool: Tool) -> None:
    tool("silence", "add", f'instance=~"{HOSTS}"', "-c", "Move", "--annotation=amfast_changed_by=bob")
    acknowledged, listed = tool("ack", "Crash"), tool("silence")
    assert {line.split()[0] for line in listed.splitlines()[1:]} == set(tool("silence", "-q").split())
    assert "changed by" not in listed
    assert acknowledged.count("cart") == listed.count("cart") == 230
    assert HOSTS in listed
    assert HOSTS in tool("history", "--event=silence")
