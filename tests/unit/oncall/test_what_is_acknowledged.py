"""Which alerts an acknowledgement takes, and what it changes in the notifications of their group."""

from tests.support.nodes import Nodes
from tests.unit.notify.one_group import INHIBITION, acknowledge, config_of, got, nodes_of, play, post, silence

ALL = "/acknowledgements?filter=i!%3Ds"


def silenced_by(nodes: Nodes) -> dict[str, list[str]]:
    """For each alert, the authors of the silences that mute it."""
    authors = {listed["id"]: listed["createdBy"] for listed in nodes.get("silences")}
    return {
        alert["labels"]["i"]: sorted(map(authors.get, alert["status"]["silencedBy"]))
        for alert in nodes.get("alerts")
    }


def test_a_request_for_more_than_ten_thousand_alerts_is_rejected():
    with nodes_of(config_of(group_wait="1h")) as nodes:
        nodes.post(*({"i": str(number)} for number in range(10_001)))
        status, answer = nodes.request("POST", ALL, {"createdBy": "ada"})
        assert (status, "more than 10000 alerts" in answer) == (400, True)


def test_silenced_and_inhibited_alerts_are_left_out():
    with nodes_of(config_of(more=INHIBITION)) as nodes:
        silence(nodes, "c")
        play(nodes, "s a c d")
        assert nodes.request("POST", ALL, {"createdBy": "ada"})[0] == 200
        assert silenced_by(nodes) == {"s": [], "a": [], "c": ["ops@example.org"], "d": ["ada"]}


def test_a_heartbeat_is_left_out_unless_the_request_is_confirmed():
    with nodes_of(extra="expect: [{name: prod, matchers: [i=h], within: 5m}]") as nodes:
        play(nodes, "a h")
        nodes.request("POST", ALL, {"createdBy": "ada"})
        assert silenced_by(nodes) == {"a": ["ada"], "h": []}
        nodes.request("POST", f"{ALL}&confirm=true", {"createdBy": "bob"})
        assert silenced_by(nodes) == {"a": ["bob"], "h": ["bob"]}


def test_an_acknowledged_alert_counts_for_the_common_labels():
    with nodes_of() as nodes:
        nodes.post({"i": "a", "severity": "warning", "team": "db"})
        nodes.pass_s(5)
        acknowledge(nodes, "a")
        nodes.post({"i": "b", "severity": "critical", "team": "db"})
        nodes.pass_s(10)
        _first, second = nodes.hosts["pager"].service.arrived
        assert second.message["commonLabels"] == {"team": "db"}


def test_an_acknowledgement_that_is_taken_back_pages_only_after_thirty_seconds():
    with nodes_of() as nodes:
        play(nodes, "a")
        for held_s, notifications in (29, ["a"]), (31, ["a", "a"]):
            acknowledge(nodes, "a")
            nodes.pass_s(held_s)
            assert nodes.request("DELETE", ALL)[0] == 200
            nodes.pass_s(20)
            assert got(nodes) == notifications


def test_a_silence_with_karmas_comment_covers_later_alerts_and_episodes():
    with nodes_of() as nodes:
        play(nodes, "a")
        matchers = [{"name": "i", "value": "a|b|c", "isRegex": True}]
        times = {"startsAt": "2027-01-15T08:00:00Z", "endsAt": "2027-01-15T09:00:00Z"}
        wish = {"matchers": matchers, "createdBy": "bob", "comment": "ACK! mine", **times}
        assert nodes.request("POST", "/silences", wish)[0] == 200
        play(nodes, "b", "-a -b")
        assert got(nodes) == ["a", "-a"]
        nodes.pass_s(400)
        play(nodes, "c")
        assert got(nodes) == ["a", "-a"]
        post(nodes, "a")
        assert silenced_by(nodes) == {"a": ["bob"], "c": ["bob"]}
