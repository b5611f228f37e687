"""Explain on alerts that are over, that the node does not have, or that would fire at another time."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from amfast.model.silence import REPEAT, UNTIL
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, EXTRA, PAGE, SLOW, answer, fire, said

MATCHERS = [{"name": "alertname", "value": "HostDown", "isRegex": False}]
RECURRING = {
    "matchers": MATCHERS,
    "createdBy": "ada",
    "comment": "Backup",
    "annotations": {REPEAT: "daily 09:20-09:30 UTC", UNTIL: "2027-06-30"},
}
WAIT = "it fired for only 10s, less than the group_wait of 30s"


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        yield nodes


# Mutes around the end


@pytest.mark.parametrize("mute", ["silenced by", "inhibited by"])
@pytest.mark.parametrize(("mute_s", "lasts_s", "is_blamed"), [(5, 40, True), (5, 10, False), (15, 10, False)])
def test_a_mute_is_blamed_only_if_a_flush_has_found_it_before_the_end(
    nodes: Nodes, mute: str, mute_s: int, lasts_s: int, is_blamed: bool
) -> None:
    nodes.post(PAGE, ends_in_s=lasts_s)
    nodes.pass_s(mute_s)
    if mute == "silenced by":
        nodes.silence("alertname=HostDown", for_s=100)
    else:
        nodes.post({"alertname": "RackDown"}, ends_in_s=100)
    nodes.pass_s(200)
    (reason,) = [sentence for sentence in said(nodes) if sentence.startswith("Nobody was notified")]
    assert (mute in reason) == is_blamed
    assert (WAIT in reason) == (not is_blamed)


def test_an_inhibitor_that_was_posted_with_only_an_end_is_blamed_from_its_arrival(nodes: Nodes) -> None:
    nodes.post({"alertname": "RackDown"}, ends_in_s=300, began_s=-300)
    nodes.post(PAGE, ends_in_s=100)
    nodes.pass_s(200)
    assert "Nobody was notified that it fired: it was inhibited by RackDown." in said(nodes)


# Alerts that the node does not have


def test_an_alert_that_is_forgotten_has_its_labels_and_notifications_from_the_history(nodes: Nodes) -> None:
    fire(nodes, PAGE, 60)
    nodes.pass_s(1900)
    assert (answer(nodes)["labels"], answer(nodes)["state"]) == (PAGE, "absent")
    assert said(nodes) == [
        "pager/webhook[0] was notified at 08:01:00Z that it fired.",
        "This node does not have this alert now. It last fired from 08:00:30Z to 08:01:30Z, "
        "when its sender resolved it.",
        "One would be sent to pager 30s after it arrives.",
        "pager/webhook[0] was notified at 08:06:00Z that such an alert has ended.",
    ]


def test_assumed_labels_and_near_names_are_named(nodes: Nodes) -> None:
    fire(nodes, PAGE, 60)
    nodes.pass_s(1900)
    nodes.post({"alertname": "DiskFull", "instance": "db1"})
    assert said(nodes, "filter=alertname=hostdown") == [
        "This node knows no alert with these labels, and the history has none since 08:00:00Z. "
        'Did you mean alertname="HostDown"?',
        "One would be sent to chat 30s after it arrives.",
        'This assumes no other labels than {alertname="hostdown"}; routes also ask for severity and team.',
    ]
    assert said(nodes, "filter=alertname=DiskFull&filter=instanse=db1")[0].endswith(
        'Did you mean instance="db1"?'
    )
    assert said(nodes, "filter=alertname=Other")[-1].endswith(
        "only after its end leaves no entry in the history."
    )


# Why nobody was notified


@pytest.mark.parametrize(("later_s", "severity"), [(0, "page"), (100, "info"), (1900, "page")])
def test_an_alert_that_ends_within_group_wait_says_so(nodes: Nodes, severity: str, later_s: int) -> None:
    fire(nodes, PAGE | {"severity": severity}, 10)
    nodes.pass_s(later_s)
    assert f"Nobody was notified that it fired: {WAIT}." in said(nodes)
    assert nodes.notified == []


@pytest.mark.parametrize(
    ("later_s", "why"), [(0, WAIT), (100, "the reason is not known, as the history is switched off")]
)
def test_that_needs_no_history_while_the_group_has_the_alert(later_s: int, why: str) -> None:
    with Nodes(CONFIG, 1, "chat pager lead") as nodes:
        fire(nodes, PAGE, 10)
        nodes.pass_s(later_s)
        assert said(nodes) == [
            f"Nobody was notified that it fired: {why}.",
            "Resolved by its sender at 08:00:40Z.",
        ]


@pytest.mark.parametrize("later_s", [0, 100])
def test_an_alert_that_arrives_resolved_says_so(nodes: Nodes, later_s: int) -> None:
    nodes.post(PAGE, ends_in_s=-20)
    nodes.pass_s(later_s)
    assert said(nodes)[0] == "Nobody was notified that it fired: it was resolved already when it arrived."


def test_the_notification_of_an_earlier_firing_does_not_count(nodes: Nodes) -> None:
    fire(nodes, PAGE, 60)
    nodes.pass_s(300)
    fire(nodes, PAGE, 10)
    nodes.pass_s(60)
    assert said(nodes) == [
        f"Nobody was notified that it fired: {WAIT}.",
        "Resolved by its sender at 08:06:40Z.",
        "It had an earlier episode, until 08:01:30Z, in which pager/webhook[0] was notified at 08:01:00Z.",
    ]


def test_an_alert_that_fires_between_two_flushes_says_so(nodes: Nodes) -> None:
    nodes.post(PAGE | {"instance": "b"})
    nodes.pass_s(40)
    fire(nodes, PAGE, 120)
    nodes.pass_s(400)
    assert said(nodes, "filter=instance=a") == [
        "Nobody was notified that it fired: it fired for only 2m, and changes of its group are sent every 5m.",
        "Resolved by its sender at 08:03:10Z; pager/webhook[0] was notified at 08:06:00Z.",
    ]


@pytest.mark.parametrize(
    ("cause", "why"),
    [
        ("silence", "it was silenced by ops@example.org (node drain)"),
        ("rack", "it was inhibited by RackDown"),
        ("day", "the time interval morning muted its route"),
        ("fails", "pager/webhook[0] failed (unexpected status code 503)"),
    ],
)
def test_what_kept_an_alert_back_is_known_when_it_is_over(nodes: Nodes, cause: str, why: str) -> None:
    if cause == "silence":
        nodes.silence("instance=a", for_s=1000)
    if cause == "rack":
        nodes.post({"alertname": "RackDown"}, ends_in_s=1000)
    if cause == "fails":
        nodes.receivers["pager"].mode = "fails"
    fire(nodes, {"alertname": "HostDown", "team": "day"} if cause == "day" else PAGE, 600)
    nodes.pass_s(1300)
    assert f"Nobody was notified that it fired: {why}." in said(nodes)


def test_an_alert_that_ends_before_min_age_says_so(nodes: Nodes) -> None:
    nodes.pass_s(900)
    fire(nodes, {"alertname": "HostDown", "team": "slow"}, 600)
    assert said(nodes)[0].endswith("it fired for only 10m, less than the min_age of 15m.")


def test_min_age_is_compared_with_the_episode_and_not_with_an_old_start(nodes: Nodes) -> None:
    nodes.pass_s(900)
    nodes.post(SLOW, began_s=7200)
    nodes.pass_s(600.5)
    nodes.post(SLOW, began_s=7800.5, ends_in_s=0)
    reason = "its episode was shorter than the min_age of 15m"
    assert f"Nobody was notified that it fired: {reason}." in said(nodes)


def test_in_a_gap_the_age_is_that_of_the_episode_which_may_go_on(nodes: Nodes) -> None:
    nodes.pass_s(900)
    fire(nodes, SLOW, 20)
    nodes.pass_s(20)
    fire(nodes, SLOW, 20)
    reason = "its episode was shorter than the min_age of 15m"
    assert f"Nobody was notified that it fired: {reason}." in said(nodes)
    assert "Its episode began at 08:15:30Z, and goes on if it fires again before 08:21:30Z." in said(nodes)
    nodes.pass_s(301)
    assert not any("goes on" in sentence for sentence in said(nodes))


def test_in_a_gap_an_acknowledgement_is_the_reason_why_the_escalation_receiver_was_not_notified(
    nodes: Nodes,
) -> None:
    nodes.pass_s(900)
    nodes.post(SLOW)
    nodes.request("POST", "/acknowledgements?filter=team%3Dslow", {"createdBy": "ada"})
    for _ in range(8):
        fire(nodes, SLOW, 100)
        nodes.pass_s(50)
    assert any("notified that it fired: it was acknowledged" in sentence for sentence in said(nodes))


@pytest.mark.parametrize(("blip_s", "gap_s"), [(0.01, 280), (10, 320)])
def test_the_page_for_an_earlier_firing_is_named_if_it_belongs_to_the_same_episode(
    nodes: Nodes, gap_s: int, blip_s: float
) -> None:
    fire(nodes, PAGE, 320)
    nodes.pass_s(gap_s)
    nodes.post(PAGE)
    nodes.pass_s(blip_s)
    nodes.post(PAGE, began_s=blip_s, ends_in_s=0)
    nodes.pass_s(400)
    paged = "pager/webhook[0] was notified at 08:01:00Z that it fired, but not of its last firing: it fired for only"
    assert any(sentence.startswith(paged) for sentence in said(nodes)) == (gap_s < 300)


def test_an_acknowledgement_that_has_ended_with_its_episode_is_still_the_reason(nodes: Nodes) -> None:
    nodes.pass_s(900)
    nodes.post(SLOW)
    nodes.request("POST", "/acknowledgements?filter=team%3Dslow", {"createdBy": "ada"})
    for _ in range(8):
        fire(nodes, SLOW, 100)
        nodes.pass_s(50)
    nodes.pass_s(7200)
    assert "Nobody was notified that it fired: it was acknowledged by ada" in " ".join(said(nodes))


def test_a_pager_that_fails_for_the_relapse_of_an_acknowledged_alert_is_named(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(60)
    nodes.request("POST", "/acknowledgements?filter=instance%3Da", {"createdBy": "ada"})
    fire(nodes, PAGE, 250)
    nodes.pass_s(60)
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE)
    nodes.pass_s(100)
    assert "has not been notified yet: it fails (unexpected status code 503" in said(nodes)[1]


def test_a_pager_that_has_never_answered_was_not_notified_of_an_earlier_firing(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "hangs"
    fire(nodes, PAGE, 100)
    nodes.pass_s(300)
    nodes.post(PAGE)
    nodes.pass_s(400)
    assert said(nodes)[0].startswith("It is not known whether pager/webhook[0] has been notified")


def test_one_would_be_sent_in_spite_of_its_acknowledgement_after_a_resolution(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(60)
    times = {"startsAt": "2027-01-15T08:00:00Z", "endsAt": "2027-01-15T12:00:00Z"}
    nodes.request("POST", "/silences", {"matchers": MATCHERS, "createdBy": "kai", "comment": "ACK!"} | times)
    nodes.post(PAGE, ends_in_s=0)
    nodes.pass_s(3700)
    assert "One would be sent to pager although it is acknowledged, to correct the resolution." in said(nodes)
    nodes.post(PAGE)
    nodes.pass_s(40)
    assert [len(notification.firing) for notification in nodes.notified] == [1, 0, 1]


# Alerts that fire


@pytest.mark.parametrize(("began_s", "has_flapped"), [(0, False), (7200, False), (0, True)])
def test_the_beginning_of_the_episode_is_said_if_it_is_not_the_start(
    nodes: Nodes, began_s: int, has_flapped: bool
) -> None:
    assert answer(nodes)["incidentBeganAt"] is None
    if has_flapped:
        fire(nodes, PAGE, 100)
        nodes.pass_s(100)
    nodes.post(PAGE, began_s=began_s)
    assert answer(nodes)["incidentBeganAt"].startswith("2027-01-15T08:00:30.")
    sentence = "Its episode began at 08:00:30Z, when the cluster first had it as firing."
    assert (sentence in said(nodes)) == bool(began_s or has_flapped)


def test_a_start_in_the_future_is_explained(nodes: Nodes) -> None:
    assert nodes.request("POST", "/alerts", [{"labels": PAGE, "endsAt": "2027-01-15T10:00:00Z"}])[0] == 200
    assert said(nodes)[1] == "It fires already, although its sender has put its start at 10:00:00Z."


def test_an_acknowledged_alert_has_who_since_when_and_the_deadline(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(60)
    wish = {"createdBy": "ada", "comment": "On my way", "atMost": "1h"}
    nodes.request("POST", "/acknowledgements?filter=instance=a", wish)
    times = {"startsAt": "2027-01-15T08:00:00Z", "endsAt": "2027-01-15T08:15:00Z"}
    nodes.request("POST", "/silences", {"matchers": MATCHERS, "createdBy": "kai", "comment": "ACK!"} | times)
    assert said(nodes)[:2] == [
        "Acknowledged by ada since 08:01:30Z (On my way), until 09:01:30Z at most.",
        "Acknowledged by kai since 08:01:30Z (ACK!), until 08:15:00Z at most.",
    ]
    assert [one["acknowledgedAt"][11:19] for one in answer(nodes)["silencedBy"]] == ["08:01:30"] * 2


# Another time


@pytest.mark.parametrize(
    ("team", "at", "expected"),
    [
        ("day", "15T08:20", "15T08:20:30"),
        ("day", "15T08:07", "15T08:17:30"),
        ("day", "15T08:44", "15T08:44:30"),
        ("day", "15T09:21", "15T09:31:30"),
        ("slow", "15T08:20", "15T08:35:00"),
        ("slow", "15T08:07", "15T08:30:00"),
        ("slow", "15T08:35", "15T08:55:00"),
    ],
)
def test_what_is_said_of_another_time_comes_true(team: str, at: str, expected: str) -> None:
    with Nodes(CONFIG, 1, "chat pager lead", EXTRA) as nodes:
        nodes.request("POST", "/silences", RECURRING)
        alert = answer(nodes, f"filter=alertname=HostDown&filter=team={team}&at=2027-01-{at}:00Z")
        notify_at = alert["groups"][0]["wouldNotifyAt"]
        assert notify_at == f"2027-01-{expected}.000Z"
        assert f"2027-01-{expected}Z" in alert["sentences"][0]
        nodes.until((parse_rfc3339(f"2027-01-{at}:00Z").ns - START_NS) / NS)
        nodes.post(alert["labels"])
        nodes.until((parse_rfc3339(notify_at).ns - START_NS) / NS - 2)
        assert nodes.notified == []
        nodes.pass_s(4)
        assert len(nodes.notified) == 1


def test_a_window_that_is_no_silence_yet_counts_at_its_time(nodes: Nodes) -> None:
    nodes.request("POST", "/silences", RECURRING)
    assert said(nodes, "filter=alertname=HostDown&at=2027-01-17T09:21:00Z")[:2] == [
        "chat would be notified at 2027-01-17T09:31:30Z.",
        "Silenced until 2027-01-17T09:30:00Z by ada (Backup).",
    ]


def test_an_acknowledgement_does_not_cover_the_episode_of_another_time(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.request("POST", "/acknowledgements?filter=instance=a", {"createdBy": "ada"})
    assert said(nodes, "filter=alertname=HostDown&at=2027-01-15T10:00:00Z") == [
        "pager would be notified at 10:00:30Z.",
        "This supposes that it begins to fire at 10:00:00Z, as the first alert of its group.",
    ]


@pytest.mark.parametrize(
    ("min_age", "expected"), [("10s", "2027-01-15T10:00:10"), ("20h", "2027-01-16T06:00:00")]
)
def test_min_age_may_be_shorter_than_group_wait_or_last_for_thousands_of_flushes(
    min_age: str, expected: str
) -> None:
    config = CONFIG.replace("group_interval: 5m", "group_interval: 10s")
    with Nodes(config, 1, "chat pager lead", f"receivers: {{chat: {{min_age: {min_age}}}}}") as nodes:
        alert = answer(nodes, "filter=alertname=HostDown&at=2027-01-15T10:00:00Z")
        assert alert["groups"][0]["wouldNotifyAt"] == f"{expected}.000Z"


def test_another_time_looks_beyond_a_long_silence_on_a_route_with_time_intervals(nodes: Nodes) -> None:
    nodes.silence("team=day", for_s=100 * 86_400 + 7200)
    alert = answer(nodes, "filter=team=day&at=2027-01-15T10:01:00Z")
    assert alert["groups"][0]["wouldNotifyAt"] == "2027-04-25T10:01:30.000Z"


def test_a_question_about_another_time_leaves_no_alert_and_notifies_nobody(nodes: Nodes) -> None:
    answer(nodes, "filter=alertname=HostDown&at=2027-01-15T08:01:00Z")
    nodes.pass_s(600)
    assert nodes.notified == []
    assert nodes.get("alerts") == []


@pytest.mark.parametrize("at", ["2027-01-15T07:00:00Z", "2029-01-01T00:00:00Z", "sunday"])
def test_a_time_that_cannot_be_foreseen_is_refused(nodes: Nodes, at: str) -> None:
    status, text = nodes.request("GET", f"/explain?filter=a=b&at={at}")
    assert (status, text[:3]) == (400, "at ")
