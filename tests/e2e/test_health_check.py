"""``amfast-tool cluster`` at real clusters."""

import json
from typing import TYPE_CHECKING

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.waiting import eventually

from .node import RestartableNode
from .settings import config_text

if TYPE_CHECKING:
    from tests.support.programs import Programs

CONFIG = config_text("http://127.0.0.1:1/")
AT_ONCE = "--cluster.settle-timeout=0s"


def cluster(capsys: pytest.CaptureFixture[bytes], node: RestartableNode, *words: str) -> tuple[int, str]:
    status = main([f"--alertmanager.url=http://{node.address}", "cluster", *words])
    return status, capsys.readouterr().out.decode()


def test_the_exit_status_says_whether_all_is_well(programs: Programs, capsysbinary) -> None:
    first, second = (
        RestartableNode(programs, name, "amfast", CONFIG, flags=[AT_ONCE, f"--cluster.peer-name={name}"])
        for name in "ab"
    )
    go = RestartableNode(programs, "go", "go", CONFIG, flags=[AT_ONCE])
    first.start()
    second.start([first.gossip_address])
    second.wait_ready(2)
    eventually(lambda: cluster(capsysbinary, second)[0] == 0, "all is well")
    assert "Health:          all is well" in cluster(capsysbinary, first)[1]

    go.start([first.gossip_address])
    eventually(lambda: cluster(capsysbinary, second)[0] == 3, "the Go node cannot say")
    answer = json.loads(cluster(capsysbinary, second, "-o", "json")[1])
    assert [one["answer"] for one in answer["members"]] == ["cannotSay", "answered", "answered"]
    assert [one["position"] for one in answer["members"]] == [0, 1, 2]
    assert (answer["status"], len(answer["peers"])) == ("ready", 3)
    go.wait_ready(3)
    for node in (first, go):
        status, text = cluster(capsysbinary, node)
        assert status != 0
        assert f"Notifies First:  {go.gossip_address}\n" in text

    # A member that joins between the last probe of another and its death passes as the successor.
    probes = 'alertmanager_cluster_pings_seconds_count{peer="b"}'
    so_far = eventually(lambda: first.api.metric(probes), "a probe has been answered")
    eventually(lambda: first.api.metric(probes) > so_far, "a probe has been answered since the last join")
    second.kill()
    eventually(lambda: "has been lost since" in cluster(capsysbinary, first)[1], "the killed node is lost")
    status, text = cluster(capsysbinary, first, "-o", "extended")
    assert status == 2
    assert [second.gossip_address, "b", "lost", "-", "-", "-"] in map(str.split, text.splitlines())
    assert cluster(capsysbinary, first, "show") == (0, "Cluster Status:  ready\nNode Name:       a\n")
