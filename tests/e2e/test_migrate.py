"""The steps of docs/migrate.md, with the commands and the flag that stand there."""

import json
import re
import shlex
import subprocess
from functools import partial
from pathlib import Path

from tests.support.manual import ROOT
from tests.support.programs import TOOL, environment
from tests.support.sink import Notification, Sink
from tests.support.waiting import eventually, stays_quiet

from .api import alert, ended, matcher, silence
from .cluster import ProcessCluster, StartCluster
from .node import RestartableNode
from .settings import config_text, quiet_s

PAGE = (ROOT / "docs" / "migrate.md").read_text()
COMMANDS = re.findall(r"(?:^|`)amfast-tool ([^`\n]+)", PAGE, re.MULTILINE)
CANARY_FLAG = re.search(r"--cluster\.peer-name=[\w-]+", PAGE)[0]


def replace_with(kind: str, node: RestartableNode, cluster: ProcessCluster, *flags: str) -> None:
    node.terminate()
    node.kind, node.flags = kind, flags
    node.start()
    for member in cluster:
        member.wait_ready(len(cluster))


def sent_to(sink: Sink, case: str) -> list[str]:
    posts = [json.loads(body) for _, body in sink.posts()]
    return [
        f"{post['receiver']} {post['status']}" for post in posts if post["groupLabels"].get("case") == case
    ]


def test_a_cluster_moves_to_amfast_and_back_and_each_alert_is_notified_once(
    start_cluster: StartCluster, sink: Sink, tmp_path: Path
) -> None:
    config = config_text(sink.url()).replace("people", "team")
    cluster = start_cluster(["go"] * 3, config)
    (tmp_path / "alertmanager.yml").write_text(config)
    (tmp_path / "amfast.yml").write_text("{}")
    commands, sent = iter(COMMANDS), partial(sent_to, sink)

    def run(command: str, status: int = 0) -> str:
        words = shlex.split(re.sub(r" --alertmanager.url=\S+", "", command).replace("=7d", "=1ms"))
        done = subprocess.run(
            [*TOOL, *words, f"--alertmanager.url=http://{canary.address}"],
            cwd=tmp_path,
            env=environment(tmp_path),
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout

    def repeat(*alerts: dict) -> None:
        for posted in alerts:
            cluster.post_alert(posted)

    def notify(case: str) -> tuple[dict, RestartableNode]:
        """A new alert, and the node that has sent it."""
        repeat(posted := alert(case))
        eventually(lambda: sent(case), f"{case} is notified")
        return posted, cluster.sender_of(Notification(*sink.posts()[-1], 200))

    muted = alert("muted")
    cluster[0].api.add_silence(silence(matcher("case", "muted")))
    old, first_sender = notify("old")
    canary = cluster.by_position()[-1]
    assert first_sender is not canary
    run(next(commands))
    run(next(commands))
    assert "Watched" in run(next(commands), status=3)
    replace_with("amfast", canary, cluster, CANARY_FLAG)
    repeat(old, muted)
    # Members of Alertmanager cannot say whether all is well with them.
    assert re.search(r"Notifies First: +0-canary", run(next(commands), status=3))
    new, sender = notify("new")
    assert sender is canary
    history = next(commands)
    eventually(lambda: re.search(r"case=new.*\[0-canary\]", run(history)), "the history names the canary")
    for node in cluster.others(canary):
        replace_with("amfast", node, cluster)
        repeat(old, muted, new)

    run("ack case=new --author=ada")
    run(next(commands))
    assert [
        made["comment"] for made in canary.api.silences().values() if made["status"]["state"] == "active"
    ] == [silence()["comment"]]
    run(next(commands))
    assert next(commands, None) is None
    for node in cluster:
        replace_with("go", node, cluster)
        repeat(old, muted, new)
    stays_quiet(quiet_s(len(cluster)))
    assert [sent("old"), sent("new"), sent("muted")] == [["team firing"], ["team firing"], []]
    repeat(ended(old), ended(new))
    eventually(
        lambda: all("team resolved" in sent(case) for case in ("old", "new")), "both incidents are closed"
    )
