"""What the command ``ack`` says, against a whole node."""

import json

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.every_kind import ACCEPTED
from tests.support.nodes import Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Call, Service
from tests.support.tool_on_nodes import AT_NODE, connect_tool


def test_ack_names_an_alert_that_nobody_was_notified_of(
    monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    config = """
route: {receiver: a, group_wait: 1h}
receivers: [{name: a, webhook_configs: [{url: "http://page/"}]}]
"""
    with connect_tool(Nodes(config), monkeypatch) as nodes:
        nodes.post(*({"alertname": name, "instance": "db2"} for name in ("Disk", "Watchdog")))
        assert main([AT_NODE, "ack", "instance=db2"]) == 0
    assert capsysbinary.readouterr().out.decode().splitlines()[1:] == [
        "Left out as heartbeats, whose repeats go on: Watchdog.",
        "Nobody has been notified of 1 alert among these, which unack would let page:",
        '  alertname="Disk" instance="db2"',
    ]


RINGING = """
route:
  receiver: chat
  group_by: [instance]
  group_wait: 0s
  routes:
  - {matchers: [instance=db0], receiver: services}
  - {matchers: [instance=db1], receiver: services, group_wait: 1h}
  - {matchers: [instance=db2], receiver: hanging}
receivers:
- {name: chat, webhook_configs: [{url: 'http://page/'}]}
- {name: hanging, pagerduty_configs: [{url: 'http://hanging/', routing_key: secret}]}
- name: services
  pagerduty_configs: [{url: 'http://services/', routing_key: secret}]
  opsgenie_configs: [{api_url: 'http://services/', api_key: secret}]
  victorops_configs: [{api_url: 'http://services/', api_key: secret, routing_key: db}]
"""


class AcceptingService(Service):
    def answer(self, _call: Call) -> Reply:
        return ACCEPTED


def test_ack_names_the_services_that_go_on_ringing_if_they_have_or_may_have_got_the_alert(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def ringing(instance: str) -> list[str]:
        assert main([AT_NODE, "ack", f"instance={instance}"]) == 0
        return [line for line in capsys.readouterr().out.splitlines() if "ringing" in line]

    with connect_tool(Nodes(RINGING), monkeypatch) as nodes:
        for host in ("services", "hanging"):
            nodes.serve(host, AcceptingService)
        nodes.hosts["hanging"].latency_s = 600
        nodes.post(*disks(4))
        nodes.pass_s(2)
        assert ringing("db0") == [
            f"{service} goes on ringing until you acknowledge there too."
            for service in ("Opsgenie", "PagerDuty", "VictorOps")
        ]
        assert ringing("db2") == ["PagerDuty goes on ringing until you acknowledge there too."]
        assert ringing("db1") == ringing("db3") == []


ROUTED = """
route: {receiver: chat, routes: [{matchers: [instance=db1], receiver: pager}]}
receivers: [{name: chat}, {name: pager}]
"""


def disks(count: int) -> list[dict[str, str]]:
    return [{"alertname": "Disk", "instance": f"db{number}"} for number in range(count)]


def test_a_user_without_a_name_is_told_of_the_flag(capsys, monkeypatch) -> None:
    monkeypatch.setattr("os.getuid", lambda: 4_000_000)
    for variable in ("USER", "USERNAME"):
        monkeypatch.delenv(variable, raising=False)
    with connect_tool(Nodes(ROUTED), monkeypatch) as nodes:
        nodes.post(*disks(1))
        assert main([AT_NODE, "ack", "Disk"]) == 1
        assert "with --author" in capsys.readouterr().err


def test_ack_and_unack_select_by_receiver(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    with connect_tool(Nodes(ROUTED), monkeypatch) as nodes:
        nodes.post(*disks(3))
        assert main([AT_NODE, "ack", "Disk", "--receiver=pager"]) == 0
        said = capsys.readouterr().out.splitlines()[0]
        assert said.startswith("Acknowledged 1 alert,")
        assert said.endswith('instance="db1"')
        assert main([AT_NODE, "unack", "Disk", "--receiver=chat"]) == 1
        assert main([AT_NODE, "unack", "-r", "pager"]) == 0
        capsys.readouterr()
        assert main([AT_NODE, "ack", "Disk", "--receiver=pagr"]) == 1
        assert "No receiver matches pagr. There are: chat, pager." in capsys.readouterr().err


def test_a_small_limit_on_the_size_of_silences_divides_an_acknowledgement(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    nodes = Nodes(ROUTED)
    nodes.flags["silences_max_silence_size_bytes"] = 400
    with connect_tool(nodes, monkeypatch):
        nodes.post(*disks(40), {"alertname": "Long", "query": "x" * 400})
        assert main([AT_NODE, "--output=json", "ack", "Disk"]) == 0
        assert sum(made["alerts"] for made in json.loads(capsys.readouterr().out)) == 40
        assert main([AT_NODE, "unack", "instance=db7"]) == 0
        assert main([AT_NODE, "ack", "Long"]) == 1
        assert "raise --silences.max-silence-size-bytes" in capsys.readouterr().err


def test_unack_says_whose_acknowledgement_holds_again(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    with connect_tool(Nodes(ROUTED), monkeypatch) as nodes:
        nodes.post(*disks(1))
        for author in ("ada", "bob"):
            assert main([AT_NODE, "ack", "Disk", f"--author={author}"]) == 0
        assert "of ada, which holds again if you run unack within 30 seconds." in capsys.readouterr().out
        assert main([AT_NODE, "unack", "Disk"]) == 0
        assert "by bob. The earlier acknowledgement by ada holds again" in capsys.readouterr().out


def test_a_deadline_that_is_too_far_away_is_refused_in_plain_words(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    with connect_tool(Nodes(ROUTED), monkeypatch):
        assert main([AT_NODE, "ack", "Disk", "--at-most=400d"]) == 1
    said = capsys.readouterr().err
    assert "an acknowledgement must last between 1s and 366d" in said
    assert "parsing" not in said


def test_prolonging_an_acknowledgement_by_its_first_id_leaves_out_what_was_taken_back(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    with connect_tool(Nodes(ROUTED), monkeypatch) as nodes:
        nodes.post(*disks(3))
        assert main([AT_NODE, "--output=json", "ack", "Disk", "--at-most=10m"]) == 0
        (made,) = json.loads(capsys.readouterr().out)
        assert main([AT_NODE, "unack", "instance=db1"]) == 0
        assert main([AT_NODE, "silence", "update", made["silenceID"], "--duration=3h"]) == 0
        capsys.readouterr()
        assert main([AT_NODE, "--output=json", "silence", "query"]) == 0
        (rest,) = json.loads(capsys.readouterr().out)
        assert len(rest["annotations"]["amfast_alerts"].split()) == 2
        assert rest["endsAt"] > made["endsAt"]


def test_a_receiver_whose_name_is_no_expression_for_itself_is_spelt_out(
    monkeypatch: pytest.MonkeyPatch, capsys
) -> None:
    config = "{route: {receiver: pager (EU)}, receivers: [{name: pager (EU)}]}"
    with connect_tool(Nodes(config), monkeypatch) as nodes:
        nodes.post(*disks(1))
        assert main([AT_NODE, "ack", "--receiver=pager (EU)"]) == 1
        assert r"write --receiver='pager \(EU\)'" in capsys.readouterr().err
        assert main([AT_NODE, "ack", r"--receiver=pager \(EU\)"]) == 0
