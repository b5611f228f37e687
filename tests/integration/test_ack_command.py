"""What the command ``ack`` says, against a real node."""

import json
from contextlib import closing
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.reference import OurAlertmanager
from tests.support.sink import Answer, Sink


def test_ack_names_an_alert_that_nobody_was_notified_of(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    config = """
route: {receiver: a, group_wait: 1h}
receivers: [{name: a, webhook_configs: [{url: "http://pager.invalid/"}]}]
"""
    with closing(OurAlertmanager(tmp_path, config)) as node:
        node.post_alerts(
            [{"labels": {"alertname": name, "instance": "db2"}} for name in ("Disk", "Watchdog")]
        )
        assert main([f"--alertmanager.url={node.url}", "ack", "instance=db2"]) == 0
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
- {name: chat, webhook_configs: [{url: SINK}]}
- {name: hanging, pagerduty_configs: [{url: SINKhanging, routing_key: secret}]}
- name: services
  pagerduty_configs: [{url: SINK, routing_key: secret}]
  opsgenie_configs: [{api_url: SINK, api_key: secret}]
  victorops_configs: [{api_url: SINK, api_key: secret, routing_key: db}]
"""


def test_ack_names_the_services_that_go_on_ringing_if_they_have_or_may_have_got_the_alert(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    def ringing(instance: str) -> list[str]:
        assert main([f"--alertmanager.url={node.url}", "ack", f"instance={instance}"]) == 0
        return [line for line in capsys.readouterr().out.splitlines() if "ringing" in line]

    with (
        closing(Sink(answer=lambda path, _: Answer(after_s=600 if path == "/hanging" else 0))) as sink,
        closing(OurAlertmanager(tmp_path, RINGING.replace("SINK", sink.url()))) as node,
    ):
        node.post_alerts(disks(4))
        sink.posts(at_least=5)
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


def disks(count: int) -> list[dict[str, object]]:
    return [{"labels": {"alertname": "Disk", "instance": f"db{number}"}} for number in range(count)]


def test_a_user_without_a_name_is_told_of_the_flag(tmp_path, capsys, monkeypatch) -> None:
    monkeypatch.setattr("os.getuid", lambda: 4_000_000)
    for variable in ("USER", "USERNAME"):
        monkeypatch.delenv(variable, raising=False)
    with closing(OurAlertmanager(tmp_path, ROUTED)) as node:
        node.post_alerts(disks(1))
        assert main([f"--alertmanager.url={node.url}", "ack", "Disk"]) == 1
        assert "with --author" in capsys.readouterr().err


def test_ack_and_unack_select_by_receiver(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    with closing(OurAlertmanager(tmp_path, ROUTED)) as node:
        node.post_alerts(disks(3))
        url = f"--alertmanager.url={node.url}"
        assert main([url, "ack", "Disk", "--receiver=pager"]) == 0
        said = capsys.readouterr().out.splitlines()[0]
        assert said.startswith("Acknowledged 1 alert,")
        assert said.endswith('instance="db1"')
        assert main([url, "unack", "Disk", "--receiver=chat"]) == 1
        assert main([url, "unack", "-r", "pager"]) == 0
        capsys.readouterr()
        assert main([url, "ack", "Disk", "--receiver=pagr"]) == 1
        assert "No receiver matches pagr. There are: chat, pager." in capsys.readouterr().err


def test_a_small_limit_on_the_size_of_silences_divides_an_acknowledgement(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with closing(OurAlertmanager(tmp_path, ROUTED, more=["--silences.max-silence-size-bytes=400"])) as node:
        node.post_alerts([*disks(40), {"labels": {"alertname": "Long", "query": "x" * 400}}])
        url = f"--alertmanager.url={node.url}"
        assert main([url, "--output=json", "ack", "Disk"]) == 0
        assert sum(made["alerts"] for made in json.loads(capsys.readouterr().out)) == 40
        assert main([url, "unack", "instance=db7"]) == 0
        assert main([url, "ack", "Long"]) == 1
        assert "raise --silences.max-silence-size-bytes" in capsys.readouterr().err


def test_unack_says_whose_acknowledgement_holds_again(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with closing(OurAlertmanager(tmp_path, ROUTED)) as node:
        node.post_alerts(disks(1))
        url = f"--alertmanager.url={node.url}"
        for author in ("ada", "bob"):
            assert main([url, "ack", "Disk", f"--author={author}"]) == 0
        assert "of ada, which holds again if you run unack within 30 seconds." in capsys.readouterr().out
        assert main([url, "unack", "Disk"]) == 0
        assert "by bob. The earlier acknowledgement by ada holds again" in capsys.readouterr().out


def test_a_deadline_that_is_too_far_away_is_refused_in_plain_words(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with closing(OurAlertmanager(tmp_path, ROUTED)) as node:
        assert main([f"--alertmanager.url={node.url}", "ack", "Disk", "--at-most=400d"]) == 1
    said = capsys.readouterr().err
    assert "an acknowledgement must last between 1s and 366d" in said
    assert "parsing" not in said


def test_prolonging_an_acknowledgement_by_its_first_id_leaves_out_what_was_taken_back(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with closing(OurAlertmanager(tmp_path, ROUTED)) as node:
        node.post_alerts(disks(3))
        url = f"--alertmanager.url={node.url}"
        assert main([url, "--output=json", "ack", "Disk", "--at-most=10m"]) == 0
        (made,) = json.loads(capsys.readouterr().out)
        assert main([url, "unack", "instance=db1"]) == 0
        assert main([url, "silence", "update", made["silenceID"], "--duration=3h"]) == 0
        capsys.readouterr()
        assert main([url, "--output=json", "silence", "query"]) == 0
        (rest,) = json.loads(capsys.readouterr().out)
        assert len(rest["annotations"]["amfast_alerts"].split()) == 2
        assert rest["endsAt"] > made["endsAt"]


def test_a_receiver_whose_name_is_no_expression_for_itself_is_spelt_out(tmp_path: Path, capsys) -> None:
    config = "{route: {receiver: pager (EU)}, receivers: [{name: pager (EU)}]}"
    with closing(OurAlertmanager(tmp_path, config)) as node:
        node.post_alerts(disks(1))
        url = f"--alertmanager.url={node.url}"
        assert main([url, "ack", "--receiver=pager (EU)"]) == 1
        assert r"write --receiver='pager \(EU\)'" in capsys.readouterr().err
        assert main([url, "ack", r"--receiver=pager \(EU\)"]) == 0
