"""What is on disk when a node is killed, and what the next process reads from it."""

import contextlib
import http.client
import os
import random
import threading
from typing import TYPE_CHECKING

from tests.support.sink import Answer
from tests.support.waiting import eventually, stays_quiet, wait_until

from .api import alert, in_seconds, matcher, silence
from .cluster import ProcessCluster
from .node import RestartableNode
from .settings import config_text, quiet_s

if TYPE_CHECKING:
    from tests.support.programs import Programs
    from tests.support.sink import Sink

LIVES = int(os.environ.get("AMFAST_E2E_LIVES", "3"))
REPEATED_S = 240
"""An alert that a Prometheus repeats every minute holds for this long."""


def lone_node(programs: Programs, sink: Sink, *flags: str, group_wait_s: int = 1) -> RestartableNode:
    config = config_text(sink.url(), group_wait_s=group_wait_s)
    return RestartableNode(programs, "node", "amfast", config, flags=flags)


def start(node: RestartableNode) -> None:
    node.start()
    node.wait_ready(1)


def wait_written(node: RestartableNode) -> None:
    """Wait until all alerts of the node are on disk."""
    path = node.data_folder / "alerts"
    eventually(path.exists, "the alerts are written")
    for _ in range(2):  # the first of the two may have begun before
        written = path.stat().st_mtime_ns
        eventually(lambda: path.stat().st_mtime_ns > written, "the alerts are written again")  # noqa: B023


def firing(case: str) -> dict[str, object]:
    return alert(case) | {"endsAt": in_seconds(REPEATED_S), "generatorURL": "http://prometheus/graph"}


def test_a_killed_node_has_every_silence_it_answered_and_repeats_no_notification(
    programs: Programs, sink: Sink
) -> None:
    node = lone_node(programs, sink)
    start(node)
    node.api.post_alerts(firing("told"))
    sink.wait_for("told")
    node.wait_next_flush()
    ids = [node.api.add_silence(silence(matcher("case", str(number)))) for number in range(5)]
    node.api.expire_silence(ids[0])
    before = node.api.silences()
    node.kill()
    start(node)
    assert node.api.silences() == before
    assert set(before) == set(ids)
    node.api.post_alerts(firing("told"), firing("4"), firing("new"))
    sink.wait_for("new")
    stays_quiet(quiet_s(1))
    assert {case: sink.statuses(case) for case in ("told", "4", "new")} == {
        "told": ["firing"],
        "4": [],
        "new": ["firing"],
    }


class Silencer(threading.Thread):
    """Makes silences as fast as it is answered, and ends every other one, until nobody answers."""

    def __init__(self, node: RestartableNode, number: int) -> None:
        super().__init__()
        self._node, self._number = node, number
        self.states: dict[str, str] = {}
        """The state of each silence by its id, as far as the node has confirmed it."""
        self.asked = ""
        """The id of the silence whose expiry was requested and not confirmed."""

    def run(self) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            while True:
                made = self._node.api.add_silence(silence(matcher("case", f"{self._number}")))
                self.states[made] = "active"
                if len(self.states) % 2:
                    self.asked = made
                    self._node.api.expire_silence(made)
                    self.states[made] = "expired"


def test_whenever_a_node_is_killed_it_has_what_it_answered(programs: Programs, sink: Sink) -> None:
    node = lone_node(programs, sink, "--data.maintenance-interval=1s")
    answered: dict[str, str] = {}
    start(node)
    for life in range(LIVES):
        silencers = [Silencer(node, number) for number in range(4)]
        for silencer in silencers:
            silencer.start()
        for silencer in silencers:
            wait_until(lambda silencer=silencer: len(silencer.states) > 3, "the node accepts no silences")
        stays_quiet(random.Random(life).uniform(0.2, 1.2))  # The kill may meet any phase of the maintenance.
        node.kill()
        for silencer in silencers:
            silencer.join()
            answered |= silencer.states
            if silencer.states.get(silencer.asked) == "active":
                del answered[silencer.asked]  # it may have ended or not
        start(node)
        stored = {one: silence["status"]["state"] for one, silence in node.api.silences().items()}
        assert {one: stored.get(one) for one in answered} == answered, f"after {life + 1} kills"
    assert len(answered) > LIVES * 10
    assert not list(node.data_folder.glob("*.damaged-*"))


def test_an_alert_that_was_accepted_and_not_yet_notified_is_notified_after_the_restart(
    programs: Programs, sink: Sink
) -> None:
    node = lone_node(programs, sink, "--data.maintenance-interval=1s", group_wait_s=6)
    start(node)
    node.api.post_alerts(firing("waiting"))
    wait_written(node)
    node.kill()
    start(node)
    assert node.api.alert_of("waiting") is not None
    sink.wait_for("waiting")
    stays_quiet(quiet_s(1))
    assert sink.statuses("waiting") == ["firing"]


def test_a_notification_that_a_dead_receiver_did_not_take_is_delivered_once_after_the_restart(
    programs: Programs, sink: Sink
) -> None:
    node = lone_node(programs, sink, "--data.maintenance-interval=1s")
    start(node)
    sink.plan(*[Answer(status=500)] * 1000)
    node.api.post_alerts(firing("refused"))
    sink.wait_for("refused", 2)
    wait_written(node)
    node.kill()
    sink.forget_plan()
    refused = len(sink.of("refused"))
    start(node)
    sink.wait_for("refused", refused + 1)
    stays_quiet(quiet_s(1))
    assert [one.status for one in sink.of("refused")][refused:] == [200]


def test_a_notification_in_its_peer_wait_is_delivered_once_after_the_restart(
    programs: Programs, sink: Sink
) -> None:
    cluster = ProcessCluster(programs, ["amfast", "amfast"], config_text(sink.url()))
    for node in cluster:
        node.flags = ("--data.maintenance-interval=1s", "--cluster.peer-timeout=8s")
    cluster.start()
    first, second = cluster.by_position()
    first.kill()
    began = second.flushes()
    second.api.post_alerts(firing("waiting"))
    wait_written(second)
    stays_quiet(2)  # its flush has begun, and waits eight seconds for the first node to notify
    assert second.flushes() == began
    second.terminate()
    assert sink.statuses("waiting") == []
    second.start()
    sink.wait_for("waiting", within_s=60)
    stays_quiet(quiet_s(2))
    assert sink.statuses("waiting") == ["firing"]


def test_an_alert_that_came_just_before_a_crash_is_notified_once_when_it_is_posted_again(
    programs: Programs, sink: Sink
) -> None:
    # The first process must not notify the new alert: a notification in the moment of a kill may be sent again.
    node = lone_node(programs, sink, group_wait_s=3600)
    start(node)
    new, ending = firing("new"), firing("ending") | {"startsAt": in_seconds(-7200)}
    node.api.post_alerts(ending)
    sink.wait_for("ending")
    node.wait_next_flush()
    node.api.post_alerts(new)
    node.kill()
    node.config_file.write_text(config_text(sink.url()))
    start(node)
    assert node.api.alerts() == [], "the file is written every minute"
    node.api.post_alerts(new, ending | {"endsAt": in_seconds(0)})
    sink.wait_for("new")
    assert sink.wait_for("ending", 2).body["status"] == "resolved"
    stays_quiet(quiet_s(1))
    assert (sink.statuses("new"), sink.statuses("ending")) == (["firing"], ["firing", "resolved"])


def test_a_resolution_that_came_just_before_the_stop_is_notified_after_the_restart(
    programs: Programs, sink: Sink
) -> None:
    node = lone_node(programs, sink)
    start(node)
    posted = firing("ending")
    node.api.post_alerts(posted)
    sink.wait_for("ending")
    node.api.post_alerts(posted | {"endsAt": in_seconds(0)})
    node.terminate()
    start(node)
    assert sink.wait_for("ending", 2).body["status"] == "resolved"
    stays_quiet(quiet_s(1))
    assert sink.statuses("ending") == ["firing", "resolved"]


def test_without_alerts_on_disk_a_restart_knows_none(programs: Programs, sink: Sink) -> None:
    node = lone_node(programs, sink)
    start(node)
    node.api.post_alerts(firing("forgotten"))
    node.terminate()
    assert (node.data_folder / "alerts").exists()
    node.flags = ("--no-storage.alerts",)
    start(node)
    assert node.api.alerts() == []
    node.terminate()
    assert {path.name for path in node.data_folder.glob("[!h]*")} == {
        "integrations",
        "nflog",
        "silences",
    }  # beside the history


def test_a_damaged_file_is_logged_and_does_not_stop_the_start(programs: Programs, sink: Sink) -> None:
    node = lone_node(programs, sink)
    start(node)
    ids = [node.api.add_silence(silence(matcher("case", str(number)))) for number in range(3)]
    node.terminate()
    path = node.data_folder / "silences"
    path.write_bytes(path.read_bytes()[:-5])
    start(node)
    assert len(node.api.silences()) == 2
    assert set(node.api.silences()) < set(ids)
    assert node.api.metric("amfast_silences_damaged_files_total") == 1
    assert "level=ERROR" in node.program.log_tail
    assert len(list(node.data_folder.glob("silences.damaged-*"))) == 1
