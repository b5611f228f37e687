"""One night on call: page, escalation, acknowledgement, a new host, a dead node, the resolution, and the way back."""

import datetime as dt
from typing import TYPE_CHECKING, Any

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.programs import alertmanager_command
from tests.support.waiting import eventually

from .api import alert, in_seconds
from .cluster import ProcessCluster

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from tests.support.programs import Programs
    from tests.support.sink import Sink

    from .amtool import Amtool
    from .node import RestartableNode

MIN_AGE_S = 6
CONFIG = """\
route:
  receiver: pager
  group_by: [case]
  group_wait: 1s
  group_interval: 6s
  routes: [{{receiver: pager, continue: true}}, {{receiver: lead}}]
receivers:
- {{name: pager, webhook_configs: [{{url: "{url}pager"}}]}}
- {{name: lead, webhook_configs: [{{url: "{url}lead"}}]}}
"""


@pytest.fixture
def tool(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> Callable[..., str]:
    """Runs ``amfast-tool`` against a node, and returns its output."""
    monkeypatch.setenv("HOME", str(tmp_path))

    def run(node: RestartableNode, *words: str) -> str:
        status = main([f"--alertmanager.url={node.api.base_url}", *words])
        output, errors = capsysbinary.readouterr()
        assert status == 0, errors
        return output.decode()

    return run


def wait_notified(sink: Sink, receiver: str, host: str, status: str) -> None:
    """Wait until the last word about a host that a receiver has got is this status."""

    def last_status() -> list[str]:
        bodies = [one.body for one in sink.of("night") if one.path == f"/{receiver}"]
        return [it["status"] for body in bodies for it in body["alerts"] if it["labels"]["instance"] == host][
            -1:
        ]

    eventually(
        lambda: last_status() == [status], f"{receiver} is notified that {host} is {status}", within_s=60
    )


def silence_states(node: RestartableNode, comment: str) -> list[str]:
    return sorted(one["status"]["state"] for one in node.api.silences().values() if one["comment"] == comment)


def host_states(node: RestartableNode) -> dict[str, Any]:
    return {one["labels"]["instance"]: one["status"]["state"] for one in node.api.alerts()}


def start(programs: Programs, sink: Sink) -> ProcessCluster:
    alertmanager_command("go")  # This skips the test before anything runs.
    cluster = ProcessCluster(programs, ["amfast"] * 3, CONFIG.format(url=sink.url()))
    extra = programs.folder / "amfast.yml"
    extra.write_text(f"receivers: {{lead: {{min_age: {MIN_AGE_S}s}}}}")
    for node in cluster:
        node.flags = [f"--config.extra={extra}"]
    cluster.start()
    return cluster


def roll_back(node: RestartableNode, members: int) -> None:
    node.kind, node.flags = "go", []
    node.start(None if members > 1 else [])
    node.wait_ready(members)


def test_a_night_on_call(programs: Programs, sink: Sink, amtool: Amtool, tool: Callable[..., str]) -> None:
    cluster = start(programs, sink)
    ours = cluster.by_position()[-1]
    now = dt.datetime.now(dt.UTC)
    repeat = f"daily {now:%H:%M}-{now + dt.timedelta(hours=1):%H:%M} UTC"
    until = f"{now + dt.timedelta(days=9):%F}"
    tool(ours, "silence", "add", "job=backup", f"--repeat={repeat}", f"--until={until}", "-c", "backups")

    db1, db2 = alert("night", instance="db1"), alert("night", instance="db2")
    cluster.post_alert(db1)
    wait_notified(sink, "pager", "db1", "firing")
    wait_notified(sink, "lead", "db1", "firing")
    age = dt.datetime.now(dt.UTC) - dt.datetime.fromisoformat(db1["startsAt"])
    assert age.total_seconds() >= MIN_AGE_S

    assert tool(ours, "ack", "DemoDown", "--author=ada", "-c", "on it").startswith("Acknowledged 1 alert,")
    # Nobody can acknowledge beside an Alertmanager, so that joins only now.
    replaced = cluster.others(ours)[0]
    replaced.terminate()
    roll_back(replaced, 3)
    cluster.post_alert(db1)
    first = next(node for node in cluster.by_position() if node is not ours)
    survivors = cluster.others(first)
    for node in cluster:
        eventually(lambda node=node: host_states(node) == {"db1": "suppressed"}, f"{node.name} mutes db1")
        assert amtool.alert_cases(node) == set()
        assert node.kind == "go" or "acknowledged by ada since" in tool(node, "alert")

    cluster.post_alert(db2)
    wait_notified(sink, "pager", "db2", "firing")
    first.kill()
    for one in (db1, db2):
        cluster.post_alert(one | {"endsAt": in_seconds(0)})
    for receiver, host in (("pager", "db1"), ("pager", "db2"), ("lead", "db1")):
        wait_notified(sink, receiver, host, "resolved")
    for node in survivors:
        assert silence_states(node, "on it") == ["active"]
        eventually(
            lambda node=node: silence_states(node, "backups") == ["active", "pending"], "a next window"
        )
    assert tool(ours, "silence").count("backups") == 1

    for node in survivors:
        node.terminate()
    roll_back(ours, 1)
    assert (silence_states(ours, "on it"), silence_states(ours, "backups")) == (
        ["active"],
        ["active", "pending"],
    )
    ours.api.post_alerts(db1, alert("night", instance="db3"))
    wait_notified(sink, "pager", "db3", "firing")
    assert host_states(ours) == {"db1": "suppressed", "db3": "active"}
