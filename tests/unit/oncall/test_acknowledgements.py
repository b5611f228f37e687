"""Acknowledgements in whole nodes, through the API and on virtual time."""

import random
from collections.abc import Iterator

import pytest

from amfast.matching.matcher_index import fulfils_any
from amfast.model.silence import Silence
from amfast.mute.large_silences import compile_sets
from amfast.oncall.coverage import coverages
from tests.support.nodes import Nodes
from tests.unit.oncall.episodes import CONFIG, DB1, DB2, DB3, SELDOM, WORSE, ack, after, path, states


@pytest.fixture
def paged(request: pytest.FixtureRequest) -> Iterator[Nodes]:
    with Nodes(CONFIG, getattr(request, "param", 1)) as nodes:
        nodes.post(DB1, DB2)
        assert after(nodes, 60) == [("12", "")]
        yield nodes


@pytest.mark.parametrize("paged", [1, 3], indirect=True)
def test_repeats_stop_and_each_resolution_is_notified_as_it_would_be_without(paged: Nodes) -> None:
    ack(paged, node=len(paged.nodes) - 1)
    assert after(paged, 900) == []
    paged.post(DB1, ends_in_s=0)
    assert after(paged, 100) == [("2", "1")]
    assert after(paged, 900) == []
    paged.post(DB2, ends_in_s=0)
    assert after(paged, 100) == [("", "2")]


def test_resolutions_are_notified_after_the_log_has_forgotten_the_page() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes)
        assert after(nodes, 3 * 3600) == []
        nodes.post(DB1, ends_in_s=0)
        assert after(nodes, 900) == [("2", "1")]


@pytest.mark.parametrize("paged", [1, 3], indirect=True)
def test_a_new_host_and_a_worse_severity_notify_and_their_end_does_not_resolve_the_group(
    paged: Nodes,
) -> None:
    ack(paged)
    paged.post(DB3)
    assert after(paged, 100) == [("123", "")]
    paged.post(DB3, ends_in_s=0)
    assert after(paged, 100) == [("12", "3")]
    paged.post(WORSE)
    assert after(paged, 100) == [("!12", "")]


@pytest.mark.parametrize("paged", [1, 3], indirect=True)
def test_a_relapse_is_notified_once_and_only_a_new_outage_after_five_quiet_minutes_repeats(
    paged: Nodes,
) -> None:
    ack(paged)
    paged.post(DB1, DB2, ends_in_s=0)
    assert after(paged, 240) == [("", "12")]
    paged.post(DB1)
    assert after(paged, 1500) == [("1", "")]
    paged.post(DB1, ends_in_s=0)
    assert after(paged, 295) == [("", "1")]
    assert states(paged) == ["active"]
    paged.pass_s(40)
    assert states(paged) == ["expired"]
    paged.post(DB1)
    assert after(paged, 700) == [("1", "")] * 2


@pytest.mark.parametrize(("count", "interval", "seconds"), [(3, "1m", 300), (1, "40m", 5000)])
def test_alerts_page_again_once_at_the_deadline(count: int, interval: str, seconds: int) -> None:
    with Nodes(SELDOM.replace("1m", interval), count) as nodes:
        nodes.post(DB1)
        assert after(nodes, 60) == [("1", "")]
        ack(nodes, atMost="10m")
        assert after(nodes, 590) == []
        assert after(nodes, seconds) == [("1", "")]


def test_taking_back_one_alert_pages_and_leaves_the_other_acknowledged_as_it_was() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes, comment="on it")
        before = nodes.request("GET", "/alerts/groups/summary")[1]["groups"][0]["acknowledgement"]
        nodes.pass_s(120)
        assert nodes.request("DELETE", path("instance=db1"))[0] == 200
        assert after(nodes, 600) == [("12", "")]
        (group,) = nodes.request("GET", "/alerts/groups/summary")[1]["groups"]
        assert (group["alerts"]["active"], group["alerts"]["acknowledged"]) == (1, 1)
        rest_id = group["acknowledgement"]["silenceID"]
        assert group["acknowledgement"] == before | {"silenceID": rest_id, "silenceIDs": [rest_id]}
        assert nodes.request("DELETE", path("instance=db1"))[0] == 404


def test_a_silence_beside_the_acknowledgement_holds_the_resolution_back(paged: Nodes) -> None:
    paged.extra = "receivers: {page: {resolve_while_muted: false}}"
    paged.reload()
    ack(paged)
    paged.silence('alertname="HostDown"', for_s=600)
    paged.post(DB1, DB2, ends_in_s=0)
    assert after(paged, 590) == []
    assert after(paged, 100) == [("", "12")]


def test_an_alert_that_is_acknowledged_before_its_first_notification_is_never_notified() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(DB1)
        ack(nodes)
        nodes.pass_s(100)
        nodes.post(DB1, ends_in_s=0)
        assert after(nodes, 600) == []
        assert nodes.request("GET", "/alerts/groups")[1] == []


def test_a_receiver_without_resolutions_gets_nothing_until_the_next_outage() -> None:
    with Nodes(SELDOM.replace('/"}', '/", send_resolved: false}')) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(60)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        assert after(nodes, 200) == []
        nodes.post(DB2, ends_in_s=0)
        assert after(nodes, 400) == []
        nodes.post(DB1)
        assert after(nodes, 60) == [("1", "")]


def test_a_restart_within_the_quiet_minutes_neither_ends_nor_prolongs_it() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(DB1)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(200)
        nodes.restart(0)
        nodes.pass_s(95)
        assert states(nodes) == ["active"]
        nodes.pass_s(20)
        assert states(nodes) == ["expired"]


def test_the_summary_keeps_acknowledged_alerts_that_other_clients_see_as_silenced(paged: Nodes) -> None:
    (made,) = ack(paged, "instance=db1", comment="on it")
    (group,) = paged.request("GET", "/alerts/groups/summary?silenced=false")[1]["groups"]
    assert group["alerts"] == {"active": 1, "silenced": 0, "inhibited": 0, "muted": 0, "acknowledged": 1}
    assert (group["acknowledgement"]["createdBy"], group["acknowledgement"]["comment"]) == ("ada", "on it")
    assert group["acknowledgement"]["since"].startswith("2027-01-15T08:01:3")
    assert [one["labels"] for one in paged.request("GET", "/alerts?silenced=false")[1]] == [DB2]
    (alert,) = paged.request("GET", "/alerts?active=false")[1]
    assert alert["status"]["silencedBy"] == [made["silenceID"]]


def test_the_summary_names_all_who_have_acknowledged_alerts_of_a_group(paged: Nodes) -> None:
    paged.post(DB3)
    for name, host in (("cy", "db1"), ("ada", "db2"), ("cy", "db3")):
        ack(paged, f"instance={host}", createdBy=name)
    (group,) = paged.request("GET", "/alerts/groups/summary")[1]["groups"]
    assert group["acknowledgement"]["authors"] == ["ada", "cy"]


def test_a_group_is_acknowledged_by_its_id(paged: Nodes) -> None:
    paged.post({"alertname": "Other"})
    groups = paged.request("GET", "/alerts/groups/summary?filter=alertname=HostDown")[1]["groups"]
    status, (made,) = paged.request("POST", f"/acknowledgements?id={groups[0]['id']}", {"createdBy": "ada"})
    assert (status, made["matchers"]) == (
        200,
        ['alertname="HostDown"', 'instance=~"db1|db2"', 'severity="warning"'],
    )


def test_karmas_silences_are_shown_as_acknowledgements_and_never_ended_by_a_node(paged: Nodes) -> None:
    matchers = [{"name": "alertname", "value": "HostDown", "isRegex": False}]
    times = {"startsAt": "2027-01-15T08:00:00Z", "endsAt": "2027-01-15T09:00:00Z"}
    paged.request(
        "POST", "/silences", {"matchers": matchers, "createdBy": "bo", "comment": "ACK! me", **times}
    )
    (group,) = paged.request("GET", "/alerts/groups/summary")[1]["groups"]
    assert (group["alerts"]["acknowledged"], group["acknowledgement"]["createdBy"]) == (2, "bo")
    paged.post(DB1, DB2, ends_in_s=0)
    assert after(paged, 900) == [("", "12")]
    assert states(paged) == ["active"]


def test_a_client_that_knows_no_annotations_edits_an_acknowledgement_without_widening_it(
    paged: Nodes,
) -> None:
    (made,) = ack(paged, atMost="30m")
    silence = paged.request("GET", f"/silence/{made['silenceID']}")[1]
    assert not silence["comment"].startswith("ACK!")
    annotations = silence.pop("annotations")
    assert paged.request("POST", "/silences", silence)[1] == {"silenceID": made["silenceID"]}
    assert paged.request("GET", f"/silence/{made['silenceID']}")[1]["annotations"] == annotations
    assert after(paged, 1790) == []
    assert after(paged, 100) == [("12", "")]


@pytest.mark.parametrize(
    ("query", "body", "status", "text"),
    [
        ("", {"createdBy": "a"}, 400, "name the alerts"),
        ("filter=a=~(", {"createdBy": "a"}, 400, "missing closing )"),
        ("filter=a=b", {"createdBy": "a"}, 404, "no such alert fires"),
        ("id=nothing", {"createdBy": "a"}, 404, "no such alert fires"),
        ("filter=instance=db1", None, 422, "createdBy"),
        ("filter=instance=db1", {"createdBy": "a", "atMost": "soon"}, 400, "atMost"),
        ("filter=instance=db1", {"createdBy": "a", "atMost": "0s"}, 400, "between 1s and 366d"),
        ("filter=instance=db1", {"createdBy": "a", "atMost": 4}, 400, "must be a string"),
        ("filter=instance=db1", {"createdBy": "a", "duration": "1h"}, 400, "is none of createdBy"),
    ],
)
def test_a_wrong_request_is_refused_by_name(query: str, body: object, status: int, text: str) -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(DB1)
        answer = nodes.request("POST", f"/acknowledgements?{query}", body)
        assert (answer[0], text in str(answer[1]), states(nodes)) == (status, True, [])


def test_a_storm_is_acknowledged_by_few_silences_and_more_than_the_limit_is_refused() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post(*({"alertname": "HostDown", "pod": f"pod-{number}"} for number in range(10_001)))
        nodes.pass_s(1)
        assert nodes.request("POST", path(), {"createdBy": "a"})[0] == 400
        assert len(ack(nodes, "alertname=HostDown", "pod!=pod-7")) == 50
        assert [one["labels"]["pod"] for one in nodes.request("GET", "/alerts?silenced=false")[1]] == [
            "pod-7"
        ]


@pytest.mark.parametrize("seed", range(20))
def test_the_matchers_cover_their_alerts_and_none_that_is_avoided_whatever_the_values(seed: int) -> None:
    rng = random.Random(seed)
    values = ["a.b", "aXb", "a|b", "a", "(", "\\", "ü\n", "[a]{2}$", " "]
    drawn = {tuple((name, rng.choice(values)) for name in ("severity", "x", "y")) for _ in range(60)}
    alerts = [dict(one) for one in sorted(drawn)]
    avoided = [alerts.pop(rng.randrange(len(alerts))) for _ in range(10)]
    silences = [Silence("", (one.matchers(),), 0, 0, 0, "", "", {}) for one in coverages(alerts, avoided)]
    sets = [matchers for silence in silences for matchers in compile_sets(silence)]
    assert all(fulfils_any(sets, one) for one in alerts)
    assert not any(fulfils_any(sets, one) for one in avoided)


def test_the_matchers_for_a_warning_and_a_critical_alert_do_not_cover_the_warning_when_it_worsens() -> None:
    for coverage in coverages([DB1, DB2 | {"severity": "critical"}]):
        assert not coverage.covers(WORSE)


def test_ending_a_replaced_acknowledgement_leaves_that_of_the_colleague_who_took_over(paged: Nodes) -> None:
    ack(paged)
    (replaced,) = paged.request("GET", "/silences")[1]
    ack(paged, createdBy="bob")
    paged.request("DELETE", f"/silence/{replaced['id']}")
    listed = paged.request("GET", "/silences")[1]
    assert [silence["createdBy"] for silence in listed if silence["status"]["state"] == "active"] == ["bob"]
