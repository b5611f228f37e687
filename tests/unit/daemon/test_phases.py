"""A node flushes a group at the times at which Alertmanager would, and keeps no others that its members lack."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 5s, group_interval: 1m}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
STEADY = {"alertname": "CrashLoop", "pod": "steady"}


class PhasedNodes(Nodes):
    def __init__(self, size):
        super().__init__(CONFIG, size, peer_timeout_s=1.0, settle_timeout_s=3.0)

    def repeat(self, at_s, only=None):
        """Post the alert that has begun at 30 s."""
        self.until(at_s)
        self.post(STEADY, began_s=at_s - 30, only=only)

    def seconds_of_messages(self, from_s):
        """Have a pod join in each second of a minute, and give the seconds after which a message came."""
        self.until(from_s - 0.5)
        seconds = []
        for second in range(-60, 60):
            self.notified.clear()
            self.post({**STEADY, "pod": str(second)}, only=0)
            self.pass_s(0.999)
            seconds += [second] * len(self.notified)
        return [second for second in seconds if second >= 0]


@pytest.mark.parametrize("is_reloaded", [False, True])
def test_after_a_rollout_without_volumes_each_node_has_only_the_phase_of_its_first_post(is_reloaded):
    with PhasedNodes(3) as cluster:
        cluster.repeat(30)
        for node, at_s in enumerate((60, 80, 100)):
            cluster.until(at_s)
            cluster.replace(node)
            cluster.pass_s(6)
            if is_reloaded:
                cluster.reload()
            cluster.repeat(at_s + 10)
        assert cluster.seconds_of_messages(120) == [10, 30 + 1, 50 + 2]


def test_a_copy_that_is_younger_than_group_wait_at_a_start_gives_no_second_phase():
    with PhasedNodes(2) as cluster:
        cluster.repeat(30)
        cluster.until(32)
        cluster.replace(0)
        cluster.repeat(50)
        assert cluster.seconds_of_messages(60) == [35 + 1, 50]


def test_the_copies_that_come_after_a_cut_give_no_second_phase():
    with PhasedNodes(2) as cluster:
        heal = cluster.cut_off(0)
        cluster.repeat(30, only=1)
        cluster.until(70)
        heal()
        cluster.repeat(230)
        assert cluster.seconds_of_messages(240) == [35 + 1, 50]


def test_a_saved_phase_is_moved_if_the_node_has_long_had_only_copies():
    with PhasedNodes(2) as cluster:
        cluster.repeat(30, only=1)
        cluster.until(60)
        cluster.replace(0)
        cluster.until(80)
        cluster.restart(0)
        cluster.repeat(410, only=0)
        assert cluster.seconds_of_messages(420) == [35 + 1, 50]


def test_a_node_stays_in_step_with_the_member_that_got_the_first_alert():
    with PhasedNodes(2) as cluster:
        cluster.repeat(30, only=1)
        cluster.repeat(50, only=0)
        assert cluster.seconds_of_messages(60) == [35, 50]


def test_a_copy_that_ends_during_the_peer_wait_does_not_keep_a_post_from_moving_the_phase():
    with PhasedNodes(2) as cluster:
        cluster.post({**STEADY, "pod": "short"}, ends_in_s=30.5, only=0)
        cluster.repeat(30.1, only=0)
        cluster.until(59)
        cluster.post({**STEADY, "pod": "news"}, only=0)
        cluster.pass_s(0.1)
        cluster.replace(1)
        cluster.repeat(80, only=1)
        assert cluster.seconds_of_messages(120) == [20 + 1, 35]


def roll_out(cluster, sender_to):
    """Replace all nodes, while the sender knows only one of them."""
    cluster.repeat(30, only=sender_to)
    for node, at_s in enumerate((60, 80, 100)):
        cluster.until(at_s)
        cluster.replace(node)
        cluster.repeat(at_s + 10, only=sender_to)


@pytest.mark.parametrize(
    ("sender_to", "second", "end"), [(0, 10, "never"), (2, 50 + 2, "runs out"), (0, 10, "is posted")]
)
def test_after_a_rollout_the_nodes_with_only_copies_add_no_message(sender_to, second, end):
    with PhasedNodes(3) as cluster:
        roll_out(cluster, sender_to)
        for at_s in range(120, 480, 5):
            cluster.until(at_s + 0.5)
            cluster.post(
                {**STEADY, "pod": str(at_s)}, ends_in_s=150 if end == "runs out" else 999, only=sender_to
            )
            if end == "is posted" and at_s >= 200:
                cluster.post({**STEADY, "pod": str(at_s - 80)}, ends_in_s=0, began_s=80, only=sender_to)
        seconds = [one.time_us // 1_000_000 for one in cluster.notified]
        assert [one for one in seconds if one >= 240] == list(range(240 + second, 480, 60))


@pytest.mark.parametrize(("is_posted_again", "within_s"), [(True, 2), (False, 2 * 60)])
def test_the_nodes_with_only_copies_take_over_from_one_that_dies(is_posted_again, within_s):
    with PhasedNodes(3) as cluster:
        roll_out(cluster, 0)
        for at_s in (180, 240, 251):
            cluster.until(at_s)
            cluster.post({**STEADY, "pod": str(at_s)}, only=0)
        cluster.until(253)
        cluster.crash(0)
        cluster.notified.clear()
        if is_posted_again:
            cluster.repeat(254, only=1)
        cluster.pass_s(within_s)
        assert len(cluster.notified) == 1
