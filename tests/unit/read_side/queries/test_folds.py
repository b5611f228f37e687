"""A storm is a few rows of the summary, a critical alert is never below a warning, and queued is not failed."""

import asyncio
import json
import random
from collections import Counter
from itertools import product
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.read_side.queries import folds
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: chat
  group_by: [alertname, namespace]
  group_wait: 10s
  routes:
  - {matchers: [severity=critical], receiver: pager, continue: true}
  - {matchers: [together=yes], group_by: [namespace]}
  - {}
receivers:
- {name: chat, webhook_configs: [{url: 'http://chat/'}]}
- {name: pager, webhook_configs: [{url: 'http://pager/'}]}
"""
NAMES = "chat pager"
PACED = "receivers: {chat: {pace: 10/5m}}"
DELIVERY = "groups", "notified", "queued", "acknowledged", "undelivered", "waiting", "quiet"


def storm(count: int, name: str = "Slow", severity: str = "warning", **labels: str) -> list[dict[str, str]]:
    return [{"alertname": name, "severity": severity, "namespace": f"ns{n}", **labels} for n in range(count)]


def summary(nodes: Nodes, query: str = "fold=true", node: int = 0) -> Any:
    return nodes.get(f"alerts/groups/summary?incidents=true&{query}", node)


def headings(answer: Any) -> list[tuple[str, str, int]]:
    """The name and the severity of each row, and its number of groups if it is a fold."""
    return [
        (row["commonLabels"].get("alertname", ""), row["severity"], row.get("fold", {}).get("groups", 0))
        for row in answer["groups"]
    ]


def delivery(row: Any) -> dict[str, int]:
    return {name: row["fold"][name] for name in DELIVERY if row["fold"][name]}


def acknowledge(nodes: Nodes, query: str) -> int:
    status, made = nodes.request("POST", f"/acknowledgements?{query}", {"createdBy": "ada"})
    assert status == 200
    return sum(each["alerts"] for each in made)


@pytest.mark.parametrize(("groups", "rows"), [(4, 4), (5, 1), (300, 1)])
def test_many_groups_of_one_name_fold_and_a_few_do_not(groups: int, rows: int) -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.post(*storm(groups))
        answer = summary(nodes)
        assert (len(answer["groups"]), answer["total"]["rows"], answer["total"]["groups"]) == (
            rows,
            rows,
            groups,
        )
        assert len(summary(nodes, "limit=1000")["groups"]) == groups


def test_a_fold_tells_what_all_its_alerts_share_and_in_what_they_differ() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.post(*storm(1, team="web", zone="b", pod="first"), began_s=600)
        nodes.post(*storm(80, team="web", zone="a", pod="second"))
        (row,) = summary(nodes, "fold=true&limit=1")["groups"]
        oldest = min(alert["startsAt"] for alert in nodes.get("alerts"))
    assert (row["alerts"]["active"], row["startsAt"]) == (81, oldest)
    assert row["commonLabels"] == {"alertname": "Slow", "severity": "warning", "team": "web"}
    assert [
        (label["name"], label["distinct"], label["values"][:2]) for label in row["fold"]["differing"]
    ] == [
        ("namespace", 80, [{"value": "ns0", "alerts": 2}, {"value": "ns1", "alerts": 1}]),
        ("pod", 2, [{"value": "second", "alerts": 80}, {"value": "first", "alerts": 1}]),
        ("zone", 2, [{"value": "a", "alerts": 80}, {"value": "b", "alerts": 1}]),
    ]


def test_no_fold_hides_a_worse_severity_or_a_group_of_several_names() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        mixed = {"namespace": "mixed", "together": "yes", "severity": "info"}
        nodes.post(
            *storm(30), *storm(2, severity="error"), mixed | {"alertname": "A"}, mixed | {"alertname": "B"}
        )
        assert headings(summary(nodes)) == [
            ("Slow", "error", 0),
            ("Slow", "error", 0),
            ("Slow", "warning", 30),
            ("", "info", 0),
        ]


@pytest.mark.parametrize("node", [0, 2])
def test_what_waits_for_a_rate_is_queued_and_stays_below_a_critical_alert(node: int) -> None:
    with Nodes(CONFIG, 3, NAMES, PACED) as nodes:
        nodes.post(*storm(1, "Down", "critical"))
        nodes.pass_s(50)
        nodes.post(*storm(60))
        nodes.pass_s(100)
        critical, fold = summary(nodes, node=node)["groups"]
        assert delivery(fold) == {"groups": 60, "notified": 7, "queued": 53}
        first, *warnings = summary(nodes, "limit=100", node)["groups"]
        plain = nodes.get("alerts/groups/summary?limit=100", node)["groups"]
    assert first == critical
    assert {row["stage"] for row in (fold, *warnings)} == {"unacknowledged"}
    assert Counter(str(row["receivers"][0].get("queued")) for row in warnings) == {
        "['webhook[0]']": 53,
        "None": 7,
    }
    assert (sum("queued" in row for row in plain), any("undelivered" in row for row in plain)) == (53, False)


@pytest.mark.parametrize(("extra", "groups"), [("", 60), (PACED, 6)])
def test_a_fold_shows_a_failure_and_still_stays_below_a_critical_alert(groups: int, extra: str) -> None:
    with Nodes(CONFIG, 1, NAMES, extra) as nodes:
        nodes.post(*storm(1, "Down", "critical"))
        nodes.pass_s(20)
        nodes.receivers["chat"].mode = "fails"
        nodes.post(*storm(groups))
        nodes.pass_s(40)
        critical, fold = summary(nodes)["groups"]
        assert summary(nodes, "")["groups"][0] == critical
    assert (critical["severity"], fold["stage"]) == ("critical", "undelivered")
    assert delivery(fold) == {"groups": groups, "undelivered": groups}
    assert [failure["integration"] for failure in fold["fold"]["failures"]] == ["chat/webhook[0]"]


def test_two_matchers_acknowledge_just_the_alerts_that_a_fold_counts() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.post(*storm(20), *storm(3, severity="critical"), *storm(8, together="yes"), *storm(9, "Other"))
        nodes.pass_s(20)
        (fold,) = [
            row
            for row in summary(nodes)["groups"]
            if row["labels"] == {"alertname": "Slow", "severity": "warning"}
        ]
        assert (
            acknowledge(nodes, "filter=alertname=Slow&filter=severity=warning")
            == fold["alerts"]["active"]
            == 28
        )


def test_a_fold_counts_its_acknowledged_and_muted_groups_and_goes_last_when_all_are_muted() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.post(*storm(20, severity="error"), *storm(1, "Other", "info"))
        assert delivery(summary(nodes)["groups"][0]) == {"groups": 20, "waiting": 20}
        nodes.pass_s(20)
        acknowledge(nodes, "filter=alertname=Slow&filter=namespace=~ns[012]")
        nodes.silence('namespace=~"ns1."', for_s=600)
        assert delivery(summary(nodes)["groups"][0]) == {
            "groups": 10,
            "notified": 7,
            "acknowledged": 3,
            "quiet": 10,
        }
        nodes.silence('alertname="Slow"', for_s=600)
        answer = summary(nodes)
    assert headings(answer) == [("Other", "info", 0), ("Slow", "error", 20)]
    assert answer["groups"][1]["stage"] == "quiet"


def test_a_fold_is_judged_by_its_own_alerts_and_not_by_the_others_of_its_groups() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.post(*storm(10))
        nodes.pass_s(20)
        nodes.receivers["pager"].mode = "fails"
        nodes.post(*storm(10, severity="error"))
        assert list(map(delivery, summary(nodes)["groups"])) == [
            {"groups": 10, "waiting": 10},
            {"groups": 10, "notified": 10},
        ]
        nodes.post(*storm(10, severity="critical"))
        nodes.pass_s(30)
        acknowledge(nodes, "filter=severity=error")
        stages = [row["stage"] for row in summary(nodes)["groups"]]
    assert stages == ["undelivered", "acknowledged", "unacknowledged"]


def test_a_fold_says_who_never_got_the_alerts_that_were_acknowledged() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.pass_s(1)
        nodes.post(*storm(30, severity="critical"))
        nodes.pass_s(30)
        acknowledge(nodes, "filter=alertname=Slow")
        (fold,) = summary(nodes)["groups"]
    assert (fold["stage"], fold["fold"]["unsent"]) == ("acknowledged", {"pager/webhook[0]": 30})


def test_a_fold_names_the_fallback_that_was_notified_and_who_has_acknowledged() -> None:
    with Nodes(CONFIG, 1, NAMES, "receivers: {pager: {fallback: chat, fallback_after: 1m}}") as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(*storm(8, severity="critical"))
        nodes.pass_s(30)
        assert "atFallback" not in summary(nodes)["groups"][0]["fold"]["receivers"][1]
        nodes.pass_s(60)
        acknowledge(nodes, "filter=namespace=ns1")
        fold = summary(nodes)["groups"][0]["fold"]
    assert (fold["acknowledgedBy"], fold["unrouted"]) == (["ada"], 0)
    assert fold["receivers"] == [
        {"name": "chat", "notified": 7},
        {"name": "pager", "undelivered": 7, "fallback": "chat", "atFallback": 7},
    ]


def test_a_fold_counts_its_groups_for_each_receiver() -> None:
    routes = "[{receiver: pager, continue: true, mute_time_intervals: [always]}, {receiver: lead, continue: true}, {}]"
    config = f"""
route: {{receiver: chat, group_by: [alertname, namespace], group_wait: 10s, routes: {routes}}}
time_intervals: [{{name: always, time_intervals: [{{}}]}}]
{CONFIG[CONFIG.index("receivers:") :]}- {{name: lead, webhook_configs: [{{url: 'http://lead/'}}]}}
"""
    with Nodes(config, 1, f"{NAMES} lead", "receivers: {chat: {pace: 10/5m}, lead: {min_age: 1h}}") as nodes:
        nodes.post(*storm(20))
        nodes.pass_s(30)
        assert summary(nodes)["groups"][0]["fold"]["receivers"] == [
            {"name": "chat", "notified": 8, "queued": 12},
            {"name": "lead", "toEscalate": 20},
            {"name": "pager", "muted": 20},
        ]


def test_a_list_of_one_state_folds_only_the_alerts_in_that_state() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.post(*storm(6), *storm(6, severity="error"))
        nodes.silence("severity=error", for_s=600)
        (fold,) = summary(nodes, "fold=true&state=silenced")["groups"]
    assert (fold["severity"], fold["alerts"]["silenced"], fold["alerts"]["active"]) == ("error", 6, 0)


def test_a_fold_keeps_its_common_labels_if_an_alert_ends_while_it_is_made(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        alerts = storm(50, team="web")
        nodes.post(*alerts)
        read = folds._read

        def read_after_an_end(*what: Any) -> Any:
            ended = [
                {"labels": alerts[0], "startsAt": "2000-01-01T00:00:00Z", "endsAt": "2000-01-01T00:00:01Z"}
            ]
            nodes.nodes[0].app._store.post(json.dumps(ended).encode(), 10**9)
            return read(*what)

        monkeypatch.setattr(folds, "_read", read_after_an_end)
        (fold,) = summary(nodes)["groups"]
    assert fold["commonLabels"] == {"alertname": "Slow", "severity": "warning", "team": "web"}
    assert fold["fold"]["differing"][0]["distinct"] == 49


def test_no_node_takes_it_for_a_failure_that_slack_throttles_a_storm(monkeypatch: pytest.MonkeyPatch) -> None:
    taken_s = [-9.0]

    async def slack(*_what: Any, **_more: Any) -> Answer:
        await asyncio.sleep(0.1)
        if (now_s := asyncio.get_running_loop().time()) < taken_s[-1] + 2:
            return Answer(429, b"rate_limited", {"retry-after": "2"})
        taken_s.append(now_s)
        return Answer(200, b"ok", {})

    monkeypatch.setattr("tests.sim.contract.receiver.Client.request", slack)
    config = CONFIG.replace(
        "webhook_configs: [{url: 'http://chat/", "slack_configs: [{api_url: 'http://chat/"
    )
    with Nodes(config, 3, NAMES) as nodes:
        for second in range(60):
            nodes.post(*storm(5 + second))
            nodes.pass_s(1.03)
            for node, query in product(range(3), ("fold=true", "limit=100")):
                assert {row["stage"] for row in summary(nodes, query, node)["groups"]} == {"unacknowledged"}
        assert all(summary(nodes, node=node)["groups"][0]["fold"]["queued"] for node in range(3))


@pytest.mark.parametrize("query", ["", "&filter=zone=a", "&receiver=pager", "&search=ns1"])
def test_each_fold_is_what_its_two_matchers_list_and_pages_add_up_on_all_nodes(query: str) -> None:
    choose = random.Random(1).choice
    alerts = [
        {
            "alertname": choose("AAAABBCDE"),
            "namespace": f"ns{choose(range(25))}",
            "severity": choose(["critical", "warning", "warning", "warning", "info"]),
            "zone": choose("ab"),
            "together": choose(["no"] * 9 + ["yes"]),
            "pod": str(pod),
        }
        for pod in range(250)
    ]
    with Nodes(CONFIG, 2, NAMES) as nodes:
        nodes.post(*alerts)
        nodes.pass_s(40)
        rows = summary(nodes, f"fold=true&limit=1000{query}")["groups"]
        folded = [row for row in rows if "fold" in row]
        for fold in folded:
            matchers = "".join(f"&filter={name}={value}" for name, value in fold["labels"].items())
            assert fold["alerts"] == summary(nodes, f"limit=1{query}{matchers}")["total"]["alerts"]
        paged, after = [], ""
        while after is not None:
            answer = summary(nodes, f"fold=true&limit=3&after={after}{query}", len(paged) // 3 % 2)
            paged, after = paged + answer["groups"], answer["next"]
    assert folded
    assert paged == rows
    order = ["critical", "warning", "info"]
    assert [row["severity"] for row in rows] == sorted((row["severity"] for row in rows), key=order.index)


@pytest.mark.parametrize("query", ["fold=true", "fold=true&incidents=true&alerts=1"])
def test_folding_is_refused_where_rows_have_to_be_groups(query: str) -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        assert nodes.request("GET", f"/alerts/groups/summary?{query}")[0] == 400


def silence(nodes: Nodes, author: str, year: int, **labels: str) -> Any:
    body = {
        "matchers": [{"name": name, "value": value, "isRegex": False} for name, value in labels.items()],
        "startsAt": "2000-01-01T00:00:00Z",
        "endsAt": f"{year}-01-01T00:00:00Z",
        "createdBy": author,
        "comment": "why",
    }
    status, made = nodes.request("POST", "/silences", body)
    assert status == 200
    return nodes.get(f"silence/{made['silenceID']}")


def test_a_fold_says_who_has_silenced_its_alerts_and_when_the_first_silence_ends() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        nodes.post(*storm(8), *storm(6, "Other"))

        def told(name: str) -> tuple[list[str], str | None]:
            (row,) = (row for row in summary(nodes)["groups"] if row["labels"]["alertname"] == name)
            return row["fold"]["silencedBy"], row["fold"].get("silencedUntil")

        acknowledge(nodes, "filter=namespace=ns1")
        assert told("Slow") == ([], None)
        of_part = silence(nodes, "cy", 2098, alertname="Slow", namespace="ns0")
        assert told("Slow") == (["cy"], of_part["endsAt"])
        of_all = silence(nodes, "bo", 2099, alertname="Slow")
        assert (told("Slow"), told("Other")) == ((["bo", "cy"], of_part["endsAt"]), ([], None))
        nodes.request("DELETE", f"/silence/{of_part['id']}")
        nodes.pass_s(1)
        assert told("Slow") == (["bo"], of_all["endsAt"])


def test_the_values_of_a_label_go_by_their_worst_alert_however_few_rows_are_asked_for() -> None:
    with Nodes(CONFIG, 1, NAMES) as nodes:
        for number in range(30, 0, -1):
            nodes.post(*storm(6, "Chatty", "info", team=f"t{number}"))
        for team in ("taken", "hushed", "paged"):
            nodes.post(*storm(1, team.title(), "critical", team=team))
        nodes.post(*storm(1, team="few"), *storm(2, team="more"), *storm(3, "Ownerless", "critical"))
        nodes.post({"alertname": "Watchdog", "severity": "critical", "team": "beating"})
        acknowledge(nodes, "filter=team=taken")
        silence(nodes, "bo", 2099, team="hushed")

        def values(query: str) -> list[str]:
            return [one["value"] for one in summary(nodes, f"limit=1&{query}")["total"].get("values", [])]

        assert values("by=team") == ["paged", "taken", "more", "few", *(f"t{n}" for n in range(1, 17))]
        assert values("by=team&receiver=pager") == ["paged", "taken", "hushed"]
        assert values("by=team&state=silenced") == ["hushed"]
        assert values("by=team&search=slow") == ["more", "few"]
        assert values("by=nothing") == values("") == []
