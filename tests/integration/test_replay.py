"""``amfast-tool replay`` against whole nodes, one of which then really reloads."""

import json
import time
from contextlib import closing
from pathlib import Path

import pytest

from amfast.model.timestamp import Time, format_nano
from amfast.programs.tool.__main__ import main
from amfast.programs.tool.api import Api, ApiError
from tests.support.nodes import Nodes
from tests.support.reference import OurAlertmanager
from tests.support.sink import Sink
from tests.support.tool_on_nodes import AT_NODE, connect_tool
from tests.support.waiting import wait_until

CONFIG = """
route: {receiver: team, group_by: [alertname], group_wait: 0s, routes: []}
receivers: [{name: team, webhook_configs: [{url: 'URL'}]}]
"""


def test_a_replay_foresees_the_page_of_a_reload_and_admits_what_it_does_not_know(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    def replay(text: str, *flags: str) -> tuple[int, str]:
        (tmp_path / "new.yml").write_text(text)
        status = main(
            ["replay", f"--alertmanager.url={node.url}", f"--config.file={tmp_path / 'new.yml'}", *flags]
        )
        return status, capsysbinary.readouterr().out.decode()

    with (
        closing(Sink()) as sink,
        closing(OurAlertmanager(tmp_path, CONFIG.replace("URL", sink.url("/hook")))) as node,
    ):
        config = CONFIG.replace("URL", sink.url("/hook"))
        node.post_alerts([{"labels": {"alertname": "Disk"}}])
        sink.posts(1)
        wait_until(lambda: replay(config)[1].endswith("\nNothing changes for team/webhook[0].\n"))

        assert replay(f"# A comment\n{config}")[0] == 0
        status, out = replay(config.replace("/hook", "/other"))
        assert status == 2, out
        assert "A secret changes. It may be url of team/webhook[0]." in out
        assert "Nothing changes" not in out

        harmless = config.replace("routes: []", "routes: [{matchers: [team=db, team=web]}]")
        status, out = replay(harmless, "--since=30d")
        assert status == 3, out
        assert "The history begins at" in out
        assert "Nothing changes" not in out
        assert (
            main(["silence", "add", f"--alertmanager.url={node.url}", "Other", "-a", "ada", "-c", "Backup"])
            == 0
        )
        since = f"--since={format_nano(Time(time.time_ns()))}"
        status, out = replay(harmless, since)
        assert status == 0, out
        (tmp_path / "amfast.yml").write_text("silences: {max_duration: 30d}")
        assert replay(config, f"--config.extra={tmp_path / 'amfast.yml'}")[0] == 0, "the secrets are the same"

        routed = config.replace("routes: []", "routes: [{matchers: [alertname=Disk]}]")
        status, out = replay(routed)
        assert status == 2, out
        assert "the reload itself would send 1 notification, at once" in out

        assert main(["history", f"--alertmanager.url={node.url}", since, "--limit=0", "--output=json"]) == 0
        (tmp_path / "export").write_bytes(capsysbinary.readouterr().out)
        (earlier,) = json.loads((tmp_path / "export").read_bytes())["snapshot"]["earlierSilences"]
        assert earlier["comment"] == "Backup"
        events = f"--events={tmp_path / 'export'}"
        assert replay(harmless, events)[0] == 0
        assert replay(config.replace("0s", "9m"), events)[0] == 2, "the alert began before the export"

        node.reload(routed)
        sink.posts(2)


def test_a_slack_app_is_compared_although_the_node_prints_keys_that_no_file_may_have(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    config = "route: {receiver: a}\nreceivers: [{name: a, slack_configs: [{app_token: t, channel: c}]}]\n"
    with connect_tool(Nodes(config).with_histories(tmp_path), monkeypatch):
        words = ["replay", AT_NODE, f"--config.file={tmp_path / 'new.yml'}"]
        (tmp_path / "new.yml").write_text(f"# A comment\n{config}")
        assert main(words) == 0
        (tmp_path / "new.yml").write_text(config.replace("channel: c", "channel: d"))
        assert main(words) == 2
        assert b"channel changes from c to d" in capsysbinary.readouterr().out


def test_a_node_without_a_history_is_asked_for_its_alerts_and_the_tool_needs_none_of_its_variables(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    config, new = CONFIG.replace("URL", "${HOOK}"), tmp_path / "new.yml"
    with closing(Sink()) as sink:
        monkeypatch.setenv("HOOK", sink.url("/hook"))
        with closing(
            OurAlertmanager(tmp_path, config, more=["--history.size=0", "--config.expand-env"])
        ) as node:
            monkeypatch.delenv("HOOK")
            node.post_alerts([{"labels": {"alertname": "Disk"}}])
            sink.posts(1)
            for routes, expected in (
                ("[] # A comment\n", 0),
                ("[{matchers: [alertname=Other]}]", 3),
                ("[{matchers: [alertname=Disk]}]", 2),
            ):
                new.write_text(config.replace("routes: []", f"routes: {routes}"))
                status = main(["replay", f"--alertmanager.url={node.url}", f"--config.file={new}"])
                out = b"".join(capsysbinary.readouterr()).decode()
                assert status == expected, out
                assert "The node keeps no history" in out


def test_an_empty_list_of_times_which_the_node_does_not_print_is_not_taken_for_all_times(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    config = """
route: {receiver: a, routes: [{mute_time_intervals: [never]}]}
receivers: [{name: a}]
time_intervals: [{name: never, time_intervals: [{times: []}]}]
"""
    with connect_tool(Nodes(config).with_histories(tmp_path), monkeypatch):
        words = ["replay", AT_NODE, f"--config.file={tmp_path / 'new.yml'}"]
        (tmp_path / "new.yml").write_text(f"# A comment\n{config}")
        assert main(words) == 0
        (tmp_path / "new.yml").write_text(config.replace("times: []", ""))
        assert main(words) == 3
        assert b"whether anything changes for the alerts" in capsysbinary.readouterr().out


def test_a_template_with_which_the_reload_would_fail_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    config = "route: {receiver: a}\nreceivers: [{name: a}]\ntemplates: [own.tmpl]\n"
    (new := tmp_path / "new").mkdir()
    (new / "a.yml").write_text(config)
    (new / "own.tmpl").write_text('{{ define "x" }}{{ oops {{ end }}')
    with connect_tool(Nodes(config).with_histories(tmp_path), monkeypatch):
        assert main(["replay", AT_NODE, f"--config.file={new / 'a.yml'}"]) == 1
    assert b"own.tmpl" in capsysbinary.readouterr().err


def test_a_shorter_name_of_a_secret_file_is_not_taken_for_the_same(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    config = f"route: {{receiver: a}}\nreceivers: [{{name: a, webhook_configs: [{{url_file: {tmp_path}/db/url}}]}}]"
    with connect_tool(Nodes(config).with_histories(tmp_path), monkeypatch):
        words = ["replay", AT_NODE, f"--config.file={tmp_path / 'new.yml'}"]
        (tmp_path / "new.yml").write_text(f"# A comment\n{config}")
        assert main(words) == 0
        (tmp_path / "new.yml").write_text(config.replace(f"{tmp_path}/", ""))
        assert main(words) == 3
        assert b"whether all file names lead to the same files" in capsysbinary.readouterr().out


def test_a_file_that_has_reached_only_the_asked_member_is_not_called_unchanged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    config = "route: {receiver: a}\nreceivers: [{name: a}]\n"
    (tmp_path / "new.yml").write_text(config)
    with connect_tool(Nodes(config, 2).with_histories(tmp_path), monkeypatch) as nodes:
        words = ["replay", AT_NODE, f"--config.file={tmp_path / 'new.yml'}"]
        assert main(words) == 0
        nodes.config = config.replace("receiver: a", "receiver: a, group_wait: 1m")
        nodes.restart(1)
        nodes.pass_s(30)
        assert main(words) == 3
        assert b"whether anything changes for the other members" in capsysbinary.readouterr().out


@pytest.mark.parametrize("event", ["silence", "reloaded"])
def test_a_replay_gives_no_verdict_if_one_of_its_questions_to_the_history_fails(
    event: str, tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    get = Api.get

    def get_unless_busy(api: Api, path: str, query=()):
        if [value for name, value in query if name == "event"] == [event]:
            raise ApiError(503, "the search took too long")
        return get(api, path, query)

    monkeypatch.setattr(Api, "get", get_unless_busy)
    config = CONFIG.replace("URL", "http://hook.invalid/")
    (tmp_path / "new.yml").write_text(config)
    with connect_tool(Nodes(config).with_histories(tmp_path), monkeypatch):
        assert main(["replay", AT_NODE, f"--config.file={tmp_path}/new.yml"]) == 1
    assert b"the search took too long" in capsysbinary.readouterr().err
