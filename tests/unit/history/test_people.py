"""The history says what people did, and what nodes did by themselves."""

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from amfast.model.silence import REPEAT, UNTIL
from amfast.programs.tool.history import describe
from tests.support.nodes import Nodes
from tests.unit.history.configs import CONFIG, DOWN

ACKNOWLEDGEMENTS = "/acknowledgements?filter=alertname=Down"
MATCHERS = [{"name": "alertname", "value": "Down", "isRegex": False}]
OF_DOWN = '{alertname="Down",instance="a",severity=""}'


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        yield nodes


def entries(nodes: Nodes, query: str, node: int = 0) -> list[Any]:
    return nodes.get(f"history?{query}", node)["entries"][::-1]


def lines(found: list[Any]) -> list[str]:
    return [re.sub(r"(\d+ \w+ )?\d\d:\d\d", "T", describe(entry)) for entry in found]


def test_an_acknowledgement_has_who_since_when_its_deadline_and_who_took_it_back(nodes: Nodes) -> None:
    nodes.post(DOWN)
    nodes.pass_s(20)
    nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada", "comment": "On my way", "atMost": "1h"})
    nodes.pass_s(60)
    nodes.request("DELETE", f"{ACKNOWLEDGEMENTS}&by=bob")
    made, muted, ended = found = entries(nodes, "event=silence&event=silenced", 1)
    for one in (made["silence"], muted["by"]):
        assert (one["acknowledgedAt"][11:19], one["endsAt"][11:19]) == ("08:00:50", "09:00:50")
    assert ended["user"] == "bob"
    assert lines(found) == [
        f"ack        of {OF_DOWN} since T until T at most by ada (On my way)",
        "acked      since T until T at most by ada (On my way): Down instance=a",
        f"ack        of {OF_DOWN} was taken back by bob; it was made by ada (On my way)",
    ]


@pytest.mark.parametrize(
    "more",
    [{"labels": DOWN | {"service name": "a"}}, {"endsAt": "2027-01-15T09:00:00Z"}],
    ids=["name", "start"],
)
def test_the_history_of_an_alert_with_an_odd_label_or_a_start_ahead_has_what_people_did(
    nodes: Nodes, more: dict[str, object]
) -> None:
    nodes.silence('alertname="Down"', for_s=5)
    nodes.pass_s(20)
    assert nodes.request("POST", "/alerts", [{"labels": DOWN} | more])[0] == 200
    nodes.pass_s(20)
    nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada"})
    nodes.pass_s(20)
    nodes.request("DELETE", f"{ACKNOWLEDGEMENTS}&by=bob")
    found = entries(nodes, "event=silence&filter=alertname=Down")
    assert [(one["silence"]["createdBy"], one.get("user")) for one in found] == [
        ("ops@example.org", None),
        ("ada", None),
        ("ada", "bob"),
    ]


def test_a_silence_of_karma_is_shown_as_an_acknowledgement(nodes: Nodes) -> None:
    times = {"startsAt": "2027-01-15T08:00:00Z", "endsAt": "2027-01-15T08:15:00Z"}
    nodes.request(
        "POST", "/silences", {"matchers": MATCHERS, "createdBy": "kai", "comment": "ACK! x"} | times
    )
    assert lines(entries(nodes, "event=silence")) == [
        'ack        of {alertname="Down"} since T until T at most by kai (ACK! x)'
    ]


def test_an_acknowledgement_that_a_node_ends_is_not_ended_by_a_person(nodes: Nodes) -> None:
    nodes.post(DOWN, ends_in_s=30)
    nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada"})
    nodes.pass_s(400)
    _made, *ended = entries(nodes, "event=silence")
    assert {(one["automatic"], one.get("user")) for one in ended} == {(True, None)}
    assert set(lines(ended)) == {
        f"ack        of {OF_DOWN} was ended by the node, as its alerts are over; it was made by ada (Acknowledged)"
    }


@pytest.mark.parametrize("count", [1, 3])
def test_hosts_that_recover_one_by_one_leave_the_acknowledgement_and_its_end_once(
    tmp_path: Path, count: int
) -> None:
    with Nodes(CONFIG, count).with_histories(tmp_path) as nodes:
        for host in range(4):
            nodes.post(DOWN | {"instance": f"db{host}"}, ends_in_s=60 + 60 * host)
        nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada"})
        nodes.pass_s(700)
        for node in range(count):
            made, ended = found = entries(nodes, "event=silence", node)
            assert "automatic" not in made
            assert ended["automatic"] is True
            assert [one["silence"]["state"] for one in found] == ["active", "expired"]
        latest = nodes.get("history?event=silence&limit=1")
        assert [one["at"] for one in entries(nodes, f"event=silence&after={latest['next']}")] == [made["at"]]
        _, (released,) = nodes.explain("instance=db0", step_s=0.05)
        assert "acknowledged by ada" in " ".join(released["sentences"])


def test_an_edit_between_two_releases_is_shown_once_even_by_a_node_that_came_later(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        for host, ends_in_s in enumerate((60, 300, 9000)):
            nodes.post(DOWN | {"instance": f"db{host}"}, ends_in_s=ends_in_s)
        nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada", "comment": "On my way"})
        nodes.pass_s(450)
        nodes.request("POST", "/silences", nodes.get("silences")[0] | {"comment": "Found it"})
        nodes.pass_s(300)
        nodes.replace(1)
        nodes.pass_s(60)
        comments = [one["silence"]["comment"] for one in entries(nodes, "event=silence")]
        assert comments == ["On my way", "Found it"]


def test_a_window_that_nodes_make_is_shown_once_at_its_time_and_as_theirs(nodes: Nodes) -> None:
    annotations = {REPEAT: "daily 08:05-08:10 UTC", UNTIL: "2027-06-30"}
    wish = {"matchers": MATCHERS, "createdBy": "ada", "comment": "Backup", "annotations": annotations}
    assert nodes.request("POST", "/silences", wish)[0] == 200
    nodes.pass_s(300)
    for node in (0, 1):
        first, second = entries(nodes, "event=silence", node)
        assert "automatic" not in first
        assert second["automatic"] is True
        assert second["at"][11:19] == "08:05:00"
    assert lines([second]) == [
        'silence    of {alertname="Down"} from T until T, which the node made for the recurring silence of ada (Backup)'
    ]


def test_a_restart_records_no_mute_again_but_one_of_an_alert_that_fires_anew(tmp_path: Path) -> None:
    alerts = [DOWN | {"instance": name, "severity": "warning"} for name in "bc"]
    alerts += [DOWN | {"severity": "critical"}, {"alertname": "Disk", "instance": "d"}]

    def muted() -> list[tuple[str, str]]:
        found = entries(nodes, "event=silenced&event=inhibited")
        return sorted((one["event"], it["labels"]["instance"]) for one in found for it in one["alerts"])

    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        nodes.silence("instance=~d|e", for_s=9000)
        nodes.post(*alerts)
        nodes.pass_s(200)
        before = muted()
        assert len(before) == 3
        nodes.restart(0)
        nodes.post(*alerts, began_s=201)
        nodes.pass_s(200)
        assert muted() == before
        nodes.post(alerts[0], ends_in_s=0)
        nodes.pass_s(10)
        nodes.restart(0)
        nodes.post(*alerts, {"alertname": "Disk", "instance": "e"})
        nodes.pass_s(200)
        assert muted() == sorted([*before, ("inhibited", "b"), ("silenced", "e")])


@pytest.mark.parametrize(("count", "comes_back"), [(1, Nodes.restart), (2, Nodes.replace)])
def test_a_node_that_comes_back_does_not_record_a_lasting_time_interval_again(
    tmp_path: Path, count: int, comes_back: Callable[[Nodes, int], None]
) -> None:
    muted = "routes: [{mute_time_intervals: [always], continue: true}, {matchers: [instance=a]}], group_by"
    config = CONFIG.replace("group_by", muted) + "time_intervals: [{name: always, time_intervals: [{}]}]"
    with Nodes(config.replace("4h", "30m"), count).with_histories(tmp_path) as nodes:
        nodes.post(DOWN)
        nodes.pass_s(4000)
        comes_back(nodes, count - 1)
        nodes.pass_s(200)
        assert len(entries(nodes, "event=muted")) == 1
        nodes.post(DOWN | {"instance": "b"})
        nodes.pass_s(200)
        assert [entry["total"] for entry in entries(nodes, "event=muted")] == [1, 1]


def test_a_time_interval_is_recorded_again_for_an_alert_that_has_expired_and_come_back(
    tmp_path: Path,
) -> None:
    config = CONFIG.replace("group_by", "routes: [{mute_time_intervals: [always]}], group_by")
    config += "time_intervals: [{name: always, time_intervals: [{}]}]"
    with Nodes(config).with_histories(tmp_path) as nodes:
        for _ in range(2):
            nodes.post(DOWN, began_s=nodes.now_s, ends_in_s=240)
            nodes.pass_s(600)
        assert len(entries(nodes, "event=muted")) == 2


def test_a_page_after_the_end_of_an_acknowledgement_has_that_reason(nodes: Nodes) -> None:
    nodes.post(DOWN)
    nodes.pass_s(20)
    nodes.request("POST", ACKNOWLEDGEMENTS, {"createdBy": "ada", "atMost": "5m"})
    nodes.pass_s(500)
    reasons = [entry["reason"] for entry in entries(nodes, "event=notified")]
    assert reasons == ["first notification", "an acknowledgement has ended"]


@pytest.mark.parametrize(("query", "kinds"), [("", {"fired", "started"}), ("event=fired", {"fired"})])
def test_the_history_lists_the_events_of_nodes_unless_kinds_are_named(
    nodes: Nodes, query: str, kinds: set[str]
) -> None:
    nodes.post(DOWN)
    nodes.pass_s(2)
    assert {entry["event"] for entry in entries(nodes, query)} - {"joined"} == kinds


def test_the_history_of_a_receiver_has_an_alert_that_a_reload_has_moved_to_it(tmp_path: Path) -> None:
    with Nodes(CONFIG, receivers="page duty").with_histories(tmp_path) as nodes:
        nodes.post(DOWN)
        nodes.pass_s(100)
        nodes.config = CONFIG.replace("page", "duty")
        nodes.reload()
        nodes.pass_s(4000)
        nodes.silence("instance=a", for_s=600)
        nodes.pass_s(100)
        assert [entry["event"] for entry in entries(nodes, "receiver=duty&since=1h")] == [
            "silence",
            "silenced",
        ]
