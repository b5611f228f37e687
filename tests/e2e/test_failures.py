"""Nodes that die, hang or cannot deliver: still one notification for one alert."""

import signal
from typing import TYPE_CHECKING

import pytest

from tests.support.sink import Answer
from tests.support.waiting import eventually, stays_quiet

from .api import alert
from .compositions import HOMOGENEOUS, MIXED
from .settings import PEER_TIMEOUT_S, config_text, quiet_s

if TYPE_CHECKING:
    from collections.abc import Sequence

    from tests.support.sink import Sink

    from .cluster import StartCluster

_LONG_GROUP_WAIT_S = 5
_UPDATES_SENT = 'alertmanager_cluster_messages_sent_total{msg_type="update"}'


@pytest.mark.parametrize("kinds", MIXED)
def test_when_the_first_to_notify_is_killed_before_its_turn_another_notifies_once(
    kinds: Sequence[str], start_cluster: StartCluster, sink: Sink
) -> None:
    cluster = start_cluster(kinds, config_text(sink.url(), group_wait_s=_LONG_GROUP_WAIT_S))
    first = cluster.by_position()[0]
    orphan = alert("orphan")
    first.api.post_alerts(orphan)
    first.wait_alert("orphan")
    first.kill()  # long before its group has waited
    cluster.post_alert(orphan)
    second = cluster.sender_of(sink.wait_for("orphan"))
    stays_quiet(quiet_s(len(cluster)))
    assert sink.statuses("orphan") == ["firing"]
    assert second is not first


@pytest.mark.parametrize("kinds", HOMOGENEOUS)
def test_when_the_first_to_notify_is_killed_while_it_sends_another_notifies_once(
    kinds: Sequence[str], start_cluster: StartCluster, sink: Sink
) -> None:
    cluster = start_cluster(kinds, config_text(sink.url()))
    first = cluster.by_position()[0]
    sink.plan(Answer(status=None, after_s=60))
    cluster.post_alert(alert("cut off"))
    assert cluster.sender_of(sink.wait_for("cut off")) is first
    first.kill()
    assert cluster.sender_of(sink.wait_for("cut off", count=2)) is not first
    stays_quiet(quiet_s(len(cluster)))
    assert [one.status for one in sink.of("cut off")] == [None, 200]


@pytest.mark.parametrize("kinds", HOMOGENEOUS)
def test_a_receiver_that_fails_and_then_is_slow_gets_one_complete_notification(
    kinds: Sequence[str], start_cluster: StartCluster, sink: Sink
) -> None:
    cluster = start_cluster(kinds, config_text(sink.url()))
    sink.plan(Answer(status=503), Answer(status=200, after_s=PEER_TIMEOUT_S / 4))
    cluster.post_alert(alert("flaky"))
    sink.wait_for("flaky", count=2)
    stays_quiet(quiet_s(len(cluster)))
    assert [one.status for one in sink.of("flaky")] == [503, 200]


def test_a_node_that_stood_still_reads_what_peers_notified_meanwhile_before_it_notifies(
    start_cluster: StartCluster, sink: Sink
) -> None:
    cluster = start_cluster(
        ["amfast", "amfast"], config_text(sink.url(), group_wait_s=1, group_interval_s=30)
    )
    first, second = cluster.by_position()
    sent = second.api.metric(_UPDATES_SENT)
    cluster.post_alert(alert("paused"))
    first.program.signal(signal.SIGSTOP)  # its turn comes while it stands still
    assert cluster.sender_of(sink.wait_for("paused")) is second
    eventually(
        lambda: second.api.metric(_UPDATES_SENT) > sent, "the second gossips that it has notified this"
    )
    first.program.signal(signal.SIGCONT)
    stays_quiet(quiet_s(2))
    assert sink.statuses("paused") == ["firing"]
