"""A real node with ``amfast.yml``, its robots behind sockets, and the tool."""

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from amfast.config.receivers.robots import ROBOTS
from amfast.programs.tool.__main__ import main
from tests.support.recording_server import Neighbourhood
from tests.support.reference import OurAlertmanager, StableAlertmanager
from tests.support.services.base import ServiceServer
from tests.support.services.robots import SERVICES, robot_url
from tests.support.waiting import wait_until

FIRST = "route: {receiver: ops, group_wait: 0s}\nreceivers: [{name: ops}]\n"
SECRET, TOKEN = "SEC0123456789", "f00d-cafe-7531"
Capture = pytest.CaptureFixture[bytes]


@pytest.fixture(scope="module")
def servers() -> Iterator[dict[str, ServiceServer]]:
    made = {
        kind: ServiceServer(service=SERVICES[kind](secret=SECRET, epoch_s=time.time())) for kind in ROBOTS
    }
    outside = Neighbourhood(list(made.values()))
    yield made
    outside.close()


@pytest.fixture(scope="module")
def folder(servers: dict[str, ServiceServer], tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The two files in two folders, neither of which is the working directory."""
    folder = tmp_path_factory.mktemp("files")
    urls = {kind: robot_url(kind, TOKEN, f"http://127.0.0.1:{one.port}") for kind, one in servers.items()}
    (folder / "alertmanager.yml").write_text(FIRST)
    (folder / "more").mkdir()
    (folder / "more" / "robot-url").write_text(urls["dingtalk"] + "\n")
    (folder / "more" / "robot-secret").write_text(SECRET + "\n")
    (folder / "more" / "amfast.yml").write_text(f"""
receivers:
  ops:
    dingtalk_configs: [{{url_file: robot-url, secret_file: robot-secret}}]
    feishu_configs: [{{url: '{urls["feishu"]}', secret: {SECRET}}}]
    wecom_configs: [{{url: '{urls["wecom"]}'}}]
  gone: {{}}
""")
    return folder


@pytest.fixture(scope="module")
def node(folder: Path) -> Iterator[OurAlertmanager]:
    """A node that has notified all robots of one alert."""
    node = OurAlertmanager(folder, FIRST, more=[f"--config.extra={folder / 'more' / 'amfast.yml'}"])
    try:
        node.post_alerts([{"labels": {"alertname": "DiskFull"}}])
        for kind in ROBOTS:
            latency = f'alertmanager_notification_latency_seconds_count{{integration="{kind}"}}'
            wait_until(lambda name=latency: node.metric(name))
        yield node
    finally:
        node.close()


def tool(capsysbinary: Capture, *argv: str) -> tuple[int, str, str]:
    status = main(argv)
    return status, *(text.decode() for text in capsysbinary.readouterr())


def test_a_node_notifies_the_robots_and_counts_that(
    node: OurAlertmanager, servers: dict[str, ServiceServer]
) -> None:
    for kind, server in servers.items():
        assert any("[FIRING:1] (DiskFull)" in one.text for one in server.service.arrived)
        assert node.metric(f'alertmanager_notifications_total{{integration="{kind}"}}') == 1
        assert node.metric(f'alertmanager_notification_requests_failed_total{{integration="{kind}"}}') == 0


def test_the_status_has_the_second_file_apart_and_without_secrets(
    node: OurAlertmanager, capsysbinary: Capture
) -> None:
    _, out, _ = tool(capsysbinary, "config", "show", "--output=json", f"--alertmanager.url={node.url}")
    shown = json.loads(out)["config"]
    assert [
        (f"{kind}_configs" in shown["original"], f"{kind}_configs" in shown["extra"]) for kind in ROBOTS
    ] == [(False, True)] * 3
    assert SECRET not in out
    assert TOKEN not in out


def test_the_hash_of_the_first_file_is_that_of_alertmanager(node: OurAlertmanager, tmp_path: Path) -> None:
    reference = StableAlertmanager(tmp_path, FIRST)
    try:
        assert node.config_hash() == reference.config_hash() != node.metric("amfast_config_hash")
    finally:
        reference.close()


def test_a_replay_keeps_the_nodes_second_file_unless_it_is_given_another(
    node: OurAlertmanager, folder: Path, tmp_path: Path, capsysbinary: Capture
) -> None:
    replay = ("replay", f"--alertmanager.url={node.url}", f"--config.file={folder / 'alertmanager.yml'}")
    wait_until(lambda: tool(capsysbinary, *replay)[1].startswith("1 alert fired"))
    status, out, _ = tool(capsysbinary, *replay)
    assert status == 0, out
    assert "Nothing changes for ops/dingtalk[0], ops/feishu[0], ops/wecom[0]." in out
    (tmp_path / "empty.yml").touch()
    status, out, _ = tool(capsysbinary, *replay, f"--config.extra={tmp_path / 'empty.yml'}")
    assert (status, out.count("1 alert would no longer be notified")) == (2, 3)
    present = (f"--present={folder / 'alertmanager.yml'}", f"--present.extra={tmp_path / 'empty.yml'}")
    status, out, _ = tool(capsysbinary, *replay, *present, f"--config.extra={folder / 'more' / 'amfast.yml'}")
    assert (status, out.count("1 alert would also be notified")) == (2, 3)
    status, out, error = tool(capsysbinary, *replay, present[0], f"--config.extra={tmp_path / 'empty.yml'}")
    assert (status, out.count("1 alert would no longer be notified")) == (2, 3)
    assert "--present.extra" in error
    assert tool(capsysbinary, *replay, present[0])[0] == 0


def test_check_config_says_what_alertmanager_would_not_do(
    folder: Path, capsysbinary: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(folder)
    status, out, error = tool(
        capsysbinary, "check-config", "alertmanager.yml", "--config.extra=more/amfast.yml"
    )
    assert status == 0
    assert out.endswith("""
Alertmanager does not read 'more/amfast.yml'. Going back to it would lose:
 - receivers.ops.dingtalk_configs: no message goes to DingTalk
 - receivers.ops.feishu_configs: no message goes to Feishu or Lark
 - receivers.ops.wecom_configs: no message goes to WeCom
 - receivers.ops: it notifies nobody, as it has no other integration

""")
    assert error.startswith("Warning: more/amfast.yml:7:9: receivers.gone: has no effect")
    status, out, _ = tool(capsysbinary, "check-config", "alertmanager.yml", "--config.extra=alertmanager.yml")
    assert status == 1, out
    assert "FAILED: alertmanager.yml:1:1: route: unknown key" in out


def test_check_config_says_what_gets_around_access_rules_and_passes_with_strict(
    tmp_path: Path, capsysbinary: Capture
) -> None:
    first, extra = tmp_path / "alertmanager.yml", tmp_path / "amfast.yml"
    first.write_text(FIRST)
    extra.write_text("access: {rules: [{anybody: true, may: [send]}]}")
    status, out, _ = tool(capsysbinary, "check-config", "--strict", str(first), f"--config.extra={extra}")
    assert status == 0
    for words in ("Going back to it", "only with a --cluster.tls-config", "a member that is Alertmanager"):
        assert words in out


@pytest.mark.parametrize("flags", [(), ("--dry-run",)])
def test_receivers_test_tries_the_robots_and_shows_no_secret(
    folder: Path, capsysbinary: Capture, flags: tuple[str]
) -> None:
    files = (
        f"--config.file={folder / 'alertmanager.yml'}",
        f"--config.extra={folder / 'more' / 'amfast.yml'}",
    )
    status, out, _ = tool(capsysbinary, "receivers", "test", "--timeout=60s", *files, *flags)
    assert (status, out.count("POST " if flags else "delivered")) == (0, 3)
    assert [text for text in (SECRET, TOKEN, "Nothing can be sent") if text in out] == []
