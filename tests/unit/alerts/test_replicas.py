"""Two replicas of Prometheus disagree: one repeats its resolution, and the other still reports the alert as firing."""

import json

import pytest

from amfast.model.timestamp import NS, Time, format_nano
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_wait: 1s, group_interval: 10s}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
URL = "http://prometheus/graph"
each_cluster = pytest.mark.parametrize(
    ("size", "is_balanced"), [(1, False), (3, False), (3, True)], ids=["alone", "to all", "balanced"]
)


class Senders:
    """Posts one alert to all nodes, or to one after the other. Times are seconds since the start of the test."""

    def __init__(self, nodes: Nodes, *, is_balanced: bool = False) -> None:
        self._nodes = nodes
        self._is_balanced = is_balanced
        self._posts = 0

    def post(self, starts_s: float, ends_s: float | None, url: str = URL, *, then_s: float = 1) -> None:
        nodes = self._nodes
        times = {
            key: format_nano(Time(START_NS + round(at_s * NS)))
            for key, at_s in (("startsAt", starts_s), ("endsAt", ends_s))
            if at_s is not None
        }
        body = json.dumps([{"labels": {"alertname": "Slow"}, "generatorURL": url, **times}]).encode()
        self._posts += 1
        for node in [nodes.nodes[self._posts % len(nodes.nodes)]] if self._is_balanced else nodes.nodes:
            nodes.loop.at(nodes.loop.now_us, node.post, body)
        nodes.pass_s(then_s)

    def fire(self, starts_s: float, *, behind_s: float = 0, then_s: float = 1) -> None:
        self.post(starts_s, self._nodes.now_s - behind_s + 240, then_s=then_s)

    def disagree(self, later_start_s: float = 0) -> tuple[float, float]:
        """Have one replica resolve the alert and the other fire on. Returns the start and the end of the resolution."""
        starts_s = self._nodes.now_s - 20
        self.fire(starts_s, then_s=12)
        resolution = starts_s, self._nodes.now_s - 0.01
        self.post(*resolution)
        assert self.firing() == {False}
        self.fire(starts_s + later_start_s)
        return resolution

    def firing(self) -> set[bool]:
        """Whether the nodes list the alert."""
        return {bool(self._nodes.get("alerts", node.index)) for node in self._nodes.nodes}


@pytest.mark.parametrize(
    ("size", "is_balanced", "later_start_s"),
    [(1, False, -10), (3, True, -10), (3, False, 0), (1, False, 10), (3, True, 10), (3, False, 32.5)],
)
def test_a_repeated_resolution_does_not_end_what_the_other_replica_reports(size, is_balanced, later_start_s):
    with Nodes(CONFIG, size) as nodes:
        senders = Senders(nodes, is_balanced=is_balanced)
        resolution = senders.disagree(later_start_s)
        for _ in range(6):
            senders.post(*resolution, then_s=40)
            assert senders.firing() == {True}
            senders.fire(resolution[0] + later_start_s, then_s=20)
        assert len(nodes.notified) == 1
        senders.post(resolution[0] + later_start_s, nodes.now_s)
        assert senders.firing() == {False}
        nodes.pass_s(60)
        assert len(nodes.notified) == 2


@each_cluster
def test_the_alert_expires_if_the_replica_that_fires_just_stops(size, is_balanced):
    with Nodes(CONFIG, size) as nodes:
        senders = Senders(nodes, is_balanced=is_balanced)
        resolution = senders.disagree()
        for fires in (True, True, True, False, False):
            senders.post(*resolution, then_s=60)
            assert senders.firing() == {fires}
        assert len(nodes.notified) == 2


@pytest.mark.parametrize(("size", "is_resolved_at_stop"), [(1, False), (3, True)])
def test_a_resolution_is_still_known_after_a_restart(size, is_resolved_at_stop):
    with Nodes(CONFIG, size) as nodes:
        senders = Senders(nodes)
        resolution = senders.disagree()
        if is_resolved_at_stop:
            resolution = resolution[0], nodes.now_s
            senders.post(*resolution)
        for index in range(size):
            nodes.restart(index)
            nodes.pass_s(10)
        if is_resolved_at_stop:
            senders.fire(resolution[0])
        senders.post(*resolution)
        assert senders.firing() == {True}
        senders.post(resolution[0], nodes.now_s)
        assert senders.firing() == {False}


def test_a_repeat_at_a_node_that_has_yet_to_learn_of_the_firing_does_not_end_it():
    with Nodes(CONFIG, 3) as nodes:
        senders = Senders(nodes, is_balanced=True)
        resolution = nodes.now_s - 20, nodes.now_s + 1
        senders.fire(resolution[0])
        senders.post(*resolution)
        senders.fire(resolution[0], then_s=0.002)
        senders.post(*resolution)
        assert senders.firing() == {True}


@each_cluster
@pytest.mark.parametrize("behind_s", [0, 100, 200])
def test_each_resolution_of_a_single_prometheus_counts_at_once_whatever_its_clock(
    size, is_balanced, behind_s
):
    with Nodes(CONFIG, size) as nodes:
        senders = Senders(nodes, is_balanced=is_balanced)
        for is_restarted in (False, False, True):
            starts_s = nodes.now_s - behind_s
            senders.fire(starts_s, behind_s=behind_s, then_s=2)
            assert senders.firing() == {True}
            if is_restarted:
                nodes.restart(0)
                nodes.pass_s(15)
            senders.post(starts_s, starts_s + 1)
            assert senders.firing() == {False}


@each_cluster
def test_a_first_resolution_counts_at_once_however_far_it_is_dated_back(size, is_balanced):
    with Nodes(CONFIG, size) as nodes:
        senders = Senders(nodes, is_balanced=is_balanced)
        senders.fire(-3600, then_s=60)
        senders.fire(-3600)
        senders.post(-3600, -600)
        assert senders.firing() == {False}


@each_cluster
@pytest.mark.parametrize(
    ("url", "lasts_s"), [("", 240), (URL, None), (URL, 3600)], ids=["no URL", "no end", "a distant end"]
)
def test_a_script_may_resolve_with_the_same_body_each_time(size, is_balanced, url, lasts_s):
    with Nodes(CONFIG, size) as nodes:
        senders = Senders(nodes, is_balanced=is_balanced)
        for _ in range(3):
            senders.post(nodes.now_s, lasts_s and nodes.now_s + lasts_s, url)
            assert senders.firing() == {True}
            senders.post(-7200, -3600, url)
            assert senders.firing() == {False}
