"""Changes that were posted to all members are compared with one of them, and all others are announced."""

from collections import Counter

import pytest

from amfast._ext.sharing.copies import ALL_LOGGED, ALL_POSTED, NOT_POSTED
from amfast._ext.sharing.records import unpack
from amfast.cluster.requests import RequestError
from amfast.model.timestamp import NS, Time, format_nano
from amfast.sharing.messages import ANNOUNCE, COMPARE, KIND
from amfast.sharing.sharing import Sharing
from tests.support.nodes import Nodes
from tests.support.sharing import Member, Timeline
from tests.unit.sharing.worlds import firing

CONFIG = "{route: {receiver: a}, receivers: [{name: a}]}"


@pytest.fixture
def requests(monkeypatch):
    """Count the answered requests by their kind."""
    counts, answer_link = Counter(), Sharing._answer_link

    def counting(self, link, head, body):
        counts[head[0]] += 1
        return answer_link(self, link, head, body)

    monkeypatch.setattr(Sharing, "_answer_link", counting)
    return counts


def post(nodes, name, ends_in_s=240, receivers=None):
    """Post the same report to some members, or to all."""
    ends = format_nano(Time(nodes.nodes[0].app._clock.now_ns() + ends_in_s * NS))
    for index in receivers or range(len(nodes.nodes)):
        nodes.request("POST", "/alerts", [{"labels": {"alertname": name}, "endsAt": ends}], node=index)


def warm_up(nodes):
    """Let the nodes notice that posts reach them all. At first, copies may overtake the posts."""
    nodes.pass_s(5)
    for name in ("first", "second"):
        post(nodes, name)
        nodes.pass_s(1)


def holders(nodes, name):
    return [name in firing(node) for node in nodes.nodes]


@pytest.mark.parametrize("size", [2, 3, 6])
def test_a_change_that_all_members_get_costs_each_one_comparison(requests, size):
    with Nodes(CONFIG, size) as nodes:
        warm_up(nodes)
        requests.clear()
        for ends_in_s in (240, 100, 3600, 0):
            post(nodes, "a", ends_in_s)
            nodes.pass_s(1)
        assert (requests[COMPARE], requests[ANNOUNCE]) == (4 * size, 0)


def test_announcements_end_although_copies_overtake_a_slow_sender(requests):
    with Nodes(CONFIG, 3) as nodes:
        nodes.pass_s(5)
        for name in "abcde":
            requests.clear()
            for index in range(3):
                nodes.request("POST", "/alerts", [{"labels": {"alertname": name}}], node=index)
                nodes.pass_s(0.04)
            nodes.pass_s(1)
        assert (requests[COMPARE], requests[ANNOUNCE]) == (3, 0)


@pytest.mark.parametrize("receivers", [(0,), (3,), (0, 2), (0, 1, 2), (1, 2, 3)])
def test_a_change_that_some_members_miss_reaches_them_within_a_second(receivers):
    with Nodes(CONFIG, 4) as nodes:
        for ends_in_s in (240, 100, 3600, 0):
            post(nodes, f"to all {ends_in_s}")
            nodes.pass_s(1)
            post(nodes, "a", ends_in_s, receivers)
            nodes.pass_s(0.9)
            ends = [
                [one.ends_at_ns for one in node.app.store if one.labels["alertname"] == "a"]
                for node in nodes.nodes
            ]
            assert ends[0]
            assert ends == [ends[0]] * 4


def test_behind_a_load_balancer_no_change_waits_for_a_comparison():
    with Nodes(CONFIG, 3) as nodes:
        nodes.pass_s(5)
        for step, ends_in_s in enumerate([240, 0] * 6):
            nodes.post({"alertname": "a"}, ends_in_s=ends_in_s, only=step % 3)
            nodes.pass_s(0.1)
            assert holders(nodes, "a") == [bool(ends_in_s)] * 3
            nodes.pass_s(2)


@pytest.mark.parametrize("fault", ["hangs", "rejects"])
def test_members_that_answer_no_comparison_delay_no_change_beyond_a_second(fault):
    with Nodes(CONFIG, 3) as nodes:
        warm_up(nodes)
        for node in nodes.nodes:

            async def answer(member, request, app=node.app):
                if unpack(request)[0] != [COMPARE]:
                    return await app.sharing._answer(member, request)
                await app._clock.sleep(1000 if fault == "hangs" else 0)
                raise RequestError("its kind is unknown")

            node.app.peer.requests.handle(KIND, answer)
        for name, within_s in (("a", 0.5), ("b", 0.1)):
            nodes.post({"alertname": name}, only=0)
            nodes.pass_s(within_s)
            assert holders(nodes, name) == [True] * 3


@pytest.mark.parametrize(
    ("is_copied_first", "posted", "result"),
    [
        (False, {"ends": 100}, ALL_LOGGED),
        (True, {"ends": 100}, ALL_POSTED),
        (True, None, NOT_POSTED),
        (False, None, NOT_POSTED),
        (False, {"ends": 99}, NOT_POSTED),
        (False, {"ends": 100, "annotations": {"value": "2"}}, NOT_POSTED),
    ],
)
def test_a_member_vouches_only_for_a_change_that_it_compares_itself(is_copied_first, posted, result):
    timeline = Timeline()
    node, successor = Member(timeline), Member(timeline)
    node.post(timeline.alert(starts=0, ends=100))
    if is_copied_first:
        successor.pull(node)
    if posted:
        successor.post(timeline.alert(starts=0, **posted))
    assert successor.copies.compare(node.records(), *successor.times()) == result


def test_a_member_that_cannot_reach_its_successor_vouches_for_no_change():
    with Nodes(CONFIG, 3) as nodes:
        first, second, third = sorted(range(3), key=lambda index: nodes.nodes[index].app.peer.name)
        warm_up(nodes)
        nodes._network.cut([second], [third])
        nodes._network.cut([third], [second])
        for name in ("noticed", "a"):
            post(nodes, name, receivers=(first, second))
            nodes.pass_s(0.9)
        assert holders(nodes, "a") == [True] * 3
