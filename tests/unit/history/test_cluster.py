"""Any node gives history, explanations and the status of receivers for its whole cluster."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest

from amfast.cluster.roster import LiveMember
from amfast.history.sightings import Sightings
from amfast.model.silence import REPEAT, UNTIL
from amfast.model.wire import pack, unpack
from tests.sim.contract.run import run
from tests.support.nodes import Nodes
from tests.unit.history.configs import CONFIG, DOWN

EXPLAIN = "explain?filter=alertname=Down&filter=instance=a"
OF_ALERTS = "&".join(
    f"event={kind}" for kind in ["fired", "ended", "notified", "silenced", "inhibited", "silence"]
)


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 3).with_histories(tmp_path) as nodes:
        yield nodes


def entries(nodes: Nodes, query: str, node: int, limit: int = 1000) -> list[Any]:
    """All pages, each from the next node as behind a load balancer if ``limit`` is small."""
    found, after = [], ""
    while after is not None:
        page = nodes.get(f"history?{query}&limit={limit}&after={after}", node)
        found += [entry | {"id": ""} for entry in page["entries"]]
        after, node = page["next"], (node + 1) % 3
    return found


def counted(found: list[Any]) -> dict[str, int]:
    """How many alerts the entries of each kind have in all, or how many entries there are."""
    counts: dict[str, int] = {}
    for entry in found:
        counts[entry["event"]] = counts.get(entry["event"], 0) + (entry.get("total") or 1)
    return counts


def webhook(nodes: Nodes, node: int) -> Any:
    return nodes.get("receivers", node)[0]["integrations"][0]


def test_every_node_shows_each_event_once_and_names_the_node_that_acted(nodes: Nodes) -> None:
    silence = nodes.silence("instance=c", for_s=3600, node=2)
    alerts = [DOWN | {"instance": name, "severity": "warning"} for name in "bc"] + [
        DOWN | {"severity": "critical"}
    ]
    for number, alert in enumerate(alerts * 3):  # Each node gets the alerts in other seconds.
        nodes.post(alert, only=number // 3)
        nodes.pass_s(0.7)
    nodes.pass_s(60)
    nodes.post(*alerts, ends_in_s=0)
    nodes.pass_s(1)
    nodes.expire(silence, node=1)
    nodes.pass_s(120)
    found = entries(nodes, OF_ALERTS, 0)
    assert counted(found) == {"fired": 3, "ended": 3, "inhibited": 2, "silence": 2, "notified": 2}
    assert [entry["node"] for entry in found if entry["event"] == "silence"] == ["node1", "node2"]
    notified = [(entry["node"], entry["reason"]) for entry in reversed(found) if entry["event"] == "notified"]
    assert notified == [(f"node{one.node}", one.reason) for one in nodes.notified]
    for node, limit in ((1, 1000), (2, 1000), (0, 1), (1, 3)):
        assert entries(nodes, OF_ALERTS, node, limit) == found
    assert nodes.get("history", 1)["cluster"] == {
        "node": "node1",
        "asked": ["node0", "node1", "node2"],
        "unasked": [],
    }


def test_words_find_the_same_alerts_in_the_history_as_in_the_list(nodes: Nodes) -> None:
    alerts = [
        {"labels": {"alertname": "Down", "instance": "Köln-1"}, "annotations": {"summary": 'No "pong"'}},
        {"labels": {"alertname": "Slow", "instance": "b"}, "annotations": {"wiki": "https://wiki/pong"}},
    ]
    nodes.request("POST", "/alerts", alerts)
    nodes.pass_s(10)
    fingerprint = nodes.get("alerts")[0]["fingerprint"]
    counts = {
        "dOWN": 1,
        "KÖLN": 1,
        '"pong"': 1,
        "pong": 1,
        "ow": 2,
        "instance": 0,
        "ow pong": 1,
        "slow pong": 0,
    }
    for words, count in (counts | {fingerprint: 1, fingerprint[1:]: 0}).items():
        query = urlencode({"search": words.split()}, doseq=True)
        found = [alert for entry in entries(nodes, f"event=fired&{query}", 1) for alert in entry["alerts"]]
        listed = nodes.get(f"alerts?{query}")
        assert {alert["fingerprint"] for alert in found} == {alert["fingerprint"] for alert in listed}
        assert len(found) == count, words


def test_an_alert_that_flaps_is_shown_as_often_as_it_fired(nodes: Nodes) -> None:
    nodes.nodes[1].wall.wrong_ns = -4 * 10**9
    for _ in range(5):
        nodes.post(DOWN)
        nodes.pass_s(3)
        nodes.post(DOWN, ends_in_s=-5)
        nodes.pass_s(3)
    assert counted(entries(nodes, "event=fired&event=ended", 2)) == {"fired": 5, "ended": 5}


def test_what_a_node_learns_after_it_was_away_is_not_shown_again(nodes: Nodes) -> None:
    nodes.crash(0)
    nodes.post(DOWN)
    nodes.silence("instance=x", for_s=9000, node=1)
    nodes.pass_s(900)
    nodes.start(0)
    nodes.post(DOWN, began_s=901)
    nodes.pass_s(60)
    assert counted(entries(nodes, OF_ALERTS, 0)) == {"fired": 1, "silence": 1, "notified": 1}
    around = [
        (one["event"], one.get("member", one["node"])) for one in entries(nodes, "filter=instance=a", 2)
    ]
    assert sorted(around) == [
        ("damaged", "node0"),
        ("fired", around[-1][1]),
        ("joined", "node0"),
        ("lost", "node0"),
        ("notified", "node1"),
        ("started", "node0"),
    ]


def test_the_notifications_of_a_dead_node_are_known_and_the_answers_say_that_it_is_missing(
    nodes: Nodes,
) -> None:
    nodes.post(DOWN)
    nodes.pass_s(15)
    nodes.crash(0)
    assert [(one["node"], one["lost"]) for one in nodes.get("history", 1)["cluster"]["unasked"]] == [
        ("node0", False)
    ]
    nodes.pass_s(60)
    history, explained, receivers = (
        nodes.get(target, 2) for target in ("history?event=notified", EXPLAIN, "receivers")
    )
    (entry,) = history["entries"]
    assert (entry["node"], entry["fromLog"], entry["alerts"][0]["labels"]) == ("node0", True, DOWN)
    assert entry["annotationsOf"] == "start"
    assert entry["group"]["id"] == explained["alerts"][0]["groups"][0]["id"]
    assert entry["group"]["labels"] == {"alertname": "Down"}
    assert "was notified at 2027-01-15T08:00:40Z by node0; " in explained["alerts"][0]["sentences"][0]
    status = receivers[0]["integrations"][0]
    assert (status["node"], status["lastNotifyAttempt"], status["lastNotifyAttemptError"]) == (
        "node0",
        entry["at"],
        "",
    )
    for (one,) in (history["cluster"]["unasked"], explained["cluster"]["unasked"], receivers[0]["unasked"]):
        assert (one["node"], one["lost"]) == ("node0", True)
        assert one["reason"].startswith("it has been lost since 2027-01-15T08:0")


def test_a_group_from_the_log_has_its_labels_whatever_they_contain(nodes: Nodes) -> None:
    names = ['a", b="c}:{', "ü\\\n\x7f\u200b"]
    nodes.post(*({"alertname": name} for name in names))
    nodes.pass_s(15)
    own = [entry["group"] for entry in entries(nodes, "event=notified", 0)]
    nodes.crash(0)
    assert [entry["group"] for entry in entries(nodes, "event=notified", 1)] == own
    assert sorted(group["labels"]["alertname"] for group in own) == names


def test_a_failure_shows_at_every_node_until_any_node_has_made_it_good(nodes: Nodes) -> None:
    nodes.receivers["page"].mode = "fails"
    nodes.post(DOWN)
    nodes.pass_s(20)
    for node in range(3):
        assert (webhook(nodes, node)["node"], webhook(nodes, node)["lastNotifyAttemptError"][-3:]) == (
            "node0",
            "503",
        )
    (alert,) = nodes.get(EXPLAIN, 2)["alerts"]
    assert any(text.startswith("At node0, page/webhook[0] ") and "503" in text for text in alert["sentences"])
    assert alert["groups"][0]["integrations"][0]["otherAttempts"][0]["node"] == "node0"
    assert [entry["node"] for entry in entries(nodes, "event=failed", 1)] == ["node0"]
    nodes.receivers["page"].cut_off.add(0)
    nodes.receivers["page"].mode = "well"
    nodes.pass_s(15)
    assert [one.node for one in nodes.notified] == [1]
    for node in range(3):
        assert (webhook(nodes, node)["node"], webhook(nodes, node)["lastNotifyAttemptError"]) == ("node1", "")
        assert "code 503" not in str(nodes.get(EXPLAIN, node))
        assert nodes.get("cluster", node)["problems"] == []


def test_an_alert_that_only_another_node_has_is_explained_by_that_node(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        for node in nodes.nodes:  # This keeps alerts from being shared.
            node.app.peer.requests._handlers = {
                kind: handler
                for kind, handler in node.app.peer.requests._handlers.items()
                if kind in ("ask.explain", "ask.history")
            }
        nodes.post(DOWN, only=1)
        nodes.pass_s(2)
        answer = nodes.get(EXPLAIN, 0)
        assert (answer["total"], answer["alerts"][0]["node"], answer["alerts"][0]["state"]) == (
            1,
            "node1",
            "firing",
        )
        assert (
            answer["alerts"][0]["sentences"][-1]
            == "This is the answer of node1, as node0 does not have this alert."
        )
        (fired,) = nodes.get("history?event=fired", 0)["entries"]
        assert fired["alerts"][0]["labels"] == DOWN


@pytest.mark.parametrize(
    "reply",
    [
        b"",
        pack(None),
        pack(pack({"entries": [{"cursor": "1"}], "is_full": False})),
        pack({"total": 1, "alerts": [{"state": "firing"}]}),
        b"\x91" * 100_000,
    ],
    ids=range(5),
)
def test_a_member_whose_answers_make_no_sense_is_named_and_spoils_nothing(nodes: Nodes, reply: bytes) -> None:
    async def answer(_asker: LiveMember, _body: bytes) -> bytes:
        return reply

    for kind in ("ask.history", "ask.explain", "ask.deliveries"):
        nodes.nodes[2].app.peer.requests.handle(kind, answer)
    nodes.post(DOWN)
    nodes.pass_s(15)
    history = nodes.get("history?event=notified")
    assert len(history["entries"]) == 1
    expected = [{"node": "node2", "reason": "its answer cannot be read", "lost": False}]
    assert history["cluster"]["unasked"] == nodes.get(EXPLAIN)["cluster"]["unasked"] == expected
    assert nodes.get("receivers")[0]["unasked"] == expected


@pytest.mark.parametrize(
    ("kind", "target"), [("ask.history", "history?event=fired"), ("ask.explain", EXPLAIN)]
)
def test_a_member_that_sends_what_json_cannot_hold_is_named(nodes: Nodes, kind: str, target: str) -> None:
    requests = nodes.nodes[2].app.peer.requests
    usual = requests._handlers[kind]

    async def with_bytes(asker: LiveMember, body: bytes) -> bytes:
        reply = unpack(await usual(asker, body), object)
        if isinstance(reply, dict):
            return pack(reply | {"alerts": [alert | {"turn": b"a"} for alert in reply["alerts"]]})
        selection = unpack(reply, dict)
        for entry in selection.get("entries", ()):
            entry["fields"]["more"] = b"a"
        return pack(pack(selection))

    requests.handle(kind, with_bytes)
    nodes.post(DOWN)
    nodes.pass_s(15)
    expected = [{"node": "node2", "reason": "its answer cannot be read", "lost": False}]
    assert nodes.get(target)["cluster"]["unasked"] == expected


def test_under_faults_the_history_is_what_receivers_got(tmp_path: Path) -> None:
    result = run("chaos", 1, nodes=3, history_folder=tmp_path)
    assert result.violation_texts == ()
    assert result.notified > 10


def test_an_end_that_is_shown_for_each_node_is_noticed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first_seen = Sightings.first_seen

    def keeping_ends(sightings: Sightings, node: str, entry: Any, back_ns: int) -> Any:
        return entry if entry.kind == "ended" else first_seen(sightings, node, entry, back_ns)

    monkeypatch.setattr(Sightings, "first_seen", keeping_ends)
    assert "has ('ended'" in run("calm", 1, nodes=2, history_folder=tmp_path).violation_texts[0]


def test_the_end_of_a_recurring_silence_adds_no_line_at_the_time_when_it_was_made(nodes: Nodes) -> None:
    window = {
        "matchers": [{"name": "job", "value": "backup", "isRegex": False}],
        "startsAt": "2027-01-15T08:02:00Z",
        "endsAt": "2027-01-15T09:00:00Z",
        "createdBy": "ada",
        "comment": "backups",
        "annotations": {REPEAT: "every day 08:02-09:00 UTC", UNTIL: "2027-02-01"},
    }
    first = nodes.request("POST", "/silences", window)[1]["silenceID"]
    nodes.until(140)
    (successor,) = (silence["id"] for silence in nodes.get("silences") if silence["id"] != first)
    nodes.expire(successor)
    nodes.pass_s(20)
    assert nodes.get(f"silence/{first}")["annotations"][UNTIL] == "2027-01-15"
    assert [entry["silence"]["id"] for entry in entries(nodes, "event=silence", 0)].count(first) == 1


def test_what_a_dead_node_has_sent_to_a_fallback_is_known(tmp_path: Path) -> None:
    config = CONFIG.replace(
        "inhibit_rules", "- {name: spare, webhook_configs: [{url: 'http://spare/'}]}\ninhibit_rules"
    )
    extra = "receivers: {page: {fallback: spare, fallback_after: 1m}}"
    with Nodes(config, 3, "page spare", extra).with_histories(tmp_path) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(DOWN)
        nodes.pass_s(200)
        (own,) = entries(nodes, "event=notified", 1)
        nodes.crash(0)
        (logged,) = entries(nodes, "event=notified", 1)
        assert (logged["group"], logged["node"], logged["fromLog"]) == (own["group"], "node0", True)
        assert own["group"]["receiver"] == {"name": "spare"}
