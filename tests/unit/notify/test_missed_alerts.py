"""An alert that ends before it has arrived is still sent as firing, unless its service stays down for too long."""

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    DOWN_TEXT,
    FALLBACK,
    PATIENT_SLACK,
    attempts_s,
    errors,
    findings,
    fire,
    integration,
    listing,
    one_receiver,
    received,
    received_groups,
    resolve,
    respond,
)
from tests.support.services.hosts import DOWN, DROPPED, HANGS, REJECTED, UNREACHABLE, Late, Outcome, too_many

NEVER_ARRIVED = "never arrived, and the alerts have resolved meanwhile"
NEVER_CONFIRMED = "never arrived as far as the node knows, and the alerts have resolved meanwhile"
SHORT_PACE = {"pace": "1/30s"}


def outlast(nodes: Nodes, outcome: Outcome) -> None:
    """Let ``a`` fire for 15 s of an outage of 60 s. Alertmanager would retry for 10 s."""
    respond(nodes, outcome)
    fire(nodes, "a", ends_in_s=15)
    nodes.until_elapsed(60)
    respond(nodes, None)


def losses(nodes: Nodes) -> list[str]:
    return [error for error in errors(nodes) if error.startswith("never arrived")]


def lost_count(nodes: Nodes) -> float:
    return nodes.metric("amfast_notifications_lost_total")


@pytest.mark.parametrize(("send_resolved", "texts"), [(True, ["a", "-a"]), (False, ["a"])])
@pytest.mark.parametrize("kind", ["slack", "pagerduty"])
@pytest.mark.parametrize("outcome", [DOWN, UNREACHABLE, DROPPED, HANGS, too_many(1)])
def test_an_alert_that_ends_in_a_short_outage_is_sent_as_firing(outcome, kind, send_resolved, texts):
    with one_receiver(integration(kind, send_resolved=send_resolved)) as nodes:
        respond(nodes, outcome)
        fire(nodes, "a", ends_in_s=6)
        nodes.until_elapsed(8)
        respond(nodes, None)
        nodes.until_elapsed(40)
        assert (received(nodes), lost_count(nodes)) == (texts, 0)


def test_the_resolution_waits_for_the_first_flush_that_finds_the_alert_over():
    with one_receiver(group_interval="1m") as nodes:
        respond(nodes, DOWN, None)
        fire(nodes, "a", ends_in_s=0.1)
        nodes.until_elapsed(59)
        assert received(nodes) == ["a"]
        nodes.until_elapsed(61)
        assert received(nodes) == ["a", "-a"]


def test_an_alert_that_was_announced_late_is_notified_when_it_fires_again():
    with one_receiver(integration("slack", send_resolved=False), extra=SHORT_PACE) as nodes:
        fire(nodes, "b", "other")
        fire(nodes, "a", ends_in_s=15)
        nodes.until_elapsed(35)
        assert received(nodes) == ["a"]
        fire(nodes, "a")
        nodes.until_elapsed(70)
        assert received(nodes) == ["a", "a"]


def test_a_late_page_beside_a_firing_alert_does_not_stand_for_the_next_outage():
    with one_receiver(integration("slack", send_resolved=False)) as nodes:
        respond(nodes, DOWN, None)
        fire(nodes, "a", ends_in_s=0.1)
        fire(nodes, "b")
        nodes.until_elapsed(15)
        fire(nodes, "a")
        nodes.until_elapsed(45)
        assert (received(nodes), attempts_s(nodes)[-1]) == (["a b", "a b"], 20)


@pytest.mark.parametrize(("down_s", "texts"), [(65, ["a", "-a"]), (85, [])])
def test_an_ended_alert_is_retried_for_a_group_interval(down_s, texts):
    with one_receiver(group_interval="1m") as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a", ends_in_s=6)
        nodes.until_elapsed(down_s)
        respond(nodes, None)
        nodes.until_elapsed(130)
        assert received(nodes) == texts


def test_an_end_that_is_dated_back_does_not_shorten_the_retries():
    with one_receiver() as nodes:
        respond(nodes, DOWN, DOWN, DOWN, None)
        fire(nodes, "a", began_s=120)
        fire(nodes, "a", began_s=120, ends_in_s=-60)
        nodes.until_elapsed(9)
        assert received(nodes) == ["a"]


def test_a_loss_is_remembered_for_a_day_although_the_service_works_again():
    with one_receiver() as nodes:
        outlast(nodes, DOWN)
        fire(nodes, "b")
        nodes.freeze_s(86_200)
        assert "may have lost a notification" in findings(nodes)
        assert DOWN_TEXT in findings(nodes)
        nodes.freeze_s(200)
        assert "may have lost a notification" not in findings(nodes)


@pytest.mark.parametrize(
    ("outcome", "loss", "error"),
    [
        (DOWN, NEVER_ARRIVED, DOWN_TEXT),
        (DROPPED, NEVER_CONFIRMED, "the connection ended"),
        (HANGS, NEVER_CONFIRMED, "no answer"),
    ],
)
def test_an_alert_that_ends_in_a_long_outage_is_reported_as_lost_and_left_to_the_fallback(
    caplog, tmp_path, outcome, loss, error
):
    with one_receiver(extra=FALLBACK | {"fallback_after": "50s"}, history=tmp_path) as nodes:
        outlast(nodes, outcome)
        nodes.pass_s(20)
        (recorded,) = losses(nodes)
        assert (recorded.startswith(f"{loss}: "), error in recorded) == (True, True)
        assert (received(nodes), received(nodes, "backup")) == ([], ["a", "-a"])
        assert ("as far as the node knows" in caplog.text) == (loss == NEVER_CONFIRMED)


@pytest.mark.parametrize(("kind", "texts"), [("webhook", ["-a"]), ("pagerduty", ["-a"]), ("slack", [])])
@pytest.mark.parametrize("outcome", [DROPPED, HANGS])
def test_an_incident_that_may_have_been_opened_is_closed_but_a_channel_is_spared(kind, texts, outcome):
    with one_receiver(kind) as nodes:
        outlast(nodes, outcome)
        nodes.pass_s(25)
        assert received(nodes) == texts


@pytest.mark.parametrize(("successes_s", "texts"), [((5, 15), ["a", "-a"]), ((), [])])
def test_an_alert_whose_attempts_hang_is_still_sent_if_the_service_accepts_others_meanwhile(
    successes_s, texts
):
    with one_receiver(PATIENT_SLACK) as nodes:
        respond(nodes, HANGS, HANGS, None)
        fire(nodes, "a", ends_in_s=3)
        for success_s in successes_s:
            nodes.until_elapsed(success_s)
            fire(nodes, "b", f"other{success_s}")
        nodes.until_elapsed(45)
        assert received(nodes) == texts


def test_an_alert_whose_attempt_has_hung_is_still_sent_if_it_had_waited_for_its_turn():
    with one_receiver(PATIENT_SLACK, extra=SHORT_PACE) as nodes:
        fire(nodes, "b", "other")
        respond(nodes, HANGS, None)
        fire(nodes, "a", ends_in_s=5)
        nodes.until_elapsed(120)
        assert received(nodes) == ["a", "-a"]


@pytest.mark.parametrize(("outcome", "texts"), [(UNREACHABLE, []), (DOWN, ["a"]), (DROPPED, ["a"])])
def test_an_attempt_that_outlasts_the_outage_belongs_to_it_only_if_it_never_left_the_node(outcome, texts):
    with one_receiver(integration("slack", send_resolved=False), group_interval="30s") as nodes:
        respond(nodes, UNREACHABLE)
        fire(nodes, "a", ends_in_s=1)
        nodes.until_elapsed(29.99)
        respond(nodes, Late(8, outcome), None)
        nodes.until_elapsed(33)
        fire(nodes, "b", "other")
        nodes.until_elapsed(70)
        assert received(nodes) == texts


def test_an_alert_that_is_lost_without_an_attempt_has_the_error_of_those_before_it(tmp_path):
    with one_receiver("pushover", history=tmp_path) as nodes:
        nodes.hosts["service"].respond(Late(4, DOWN))
        for number in range(30):
            fire(nodes, "b", f"other{number}")
        fire(nodes, "a", severity="info", ends_in_s=1)
        nodes.until_elapsed(35)
        (loss,) = losses(nodes)
        assert (attempts_s(nodes), loss.startswith(f"{NEVER_ARRIVED}: {DOWN_TEXT}")) == ([], True)


@pytest.mark.parametrize(("outcome", "text"), [(REJECTED, "b"), (DOWN, "-a b")])
def test_later_messages_leave_out_a_lost_alert_only_if_it_was_rejected(outcome, text):
    with one_receiver(group_wait="1s") as nodes:
        outlast(nodes, outcome)
        fire(nodes, "b")
        resolve(nodes, "a", ago_s=45)  # Prometheus repeats a resolution for 15 minutes.
        nodes.pass_s(5)
        assert received(nodes) == [text]


@pytest.mark.parametrize("send_resolved", [True, False])
@pytest.mark.parametrize(
    ("posts_to_first", "is_paged"),
    [
        ([], True),
        (["b"], True),
        (["a"], False),
        (["a", "-a"], False),
        (["a", "-a", "b"], False),
        (["a b", "-a -b"], False),
    ],
)
def test_a_page_that_ends_in_the_peer_wait_is_sent_unless_a_peer_has_announced_it(
    posts_to_first, is_paged, send_resolved
):
    pager = integration("pagerduty", send_resolved=send_resolved)
    with one_receiver(pager, 2, shares_alerts=False, group_interval="4s") as nodes:
        fire(nodes, "a", ends_in_s=1, only=1)
        for number, names in enumerate(posts_to_first):
            nodes.until_elapsed(0.1 + 3 * number)
            if "-" in names:
                resolve(nodes, names.replace("-", ""), ago_s=2, only=0)
            else:
                fire(nodes, names, only=0)
        nodes.until_elapsed(18)
        of_second = [listing(one.call)[1] for one in nodes.hosts["service"].attempts if one.node == 1]
        assert of_second.count("a") == is_paged


@pytest.mark.parametrize("send_resolved", [True, False])
@pytest.mark.parametrize(("paged_by_peer", "is_paged"), [("b", True), ("a b", False)])
def test_the_resolution_by_a_peer_ends_the_retries_of_a_page_only_if_the_peer_had_announced_it(
    paged_by_peer, is_paged, send_resolved
):
    slack = integration("slack", send_resolved=send_resolved)
    with one_receiver(slack, 2, shares_alerts=False, group_wait="1s", group_interval="30s") as nodes:
        respond(nodes, UNREACHABLE, node=1)
        fire(nodes, "a", ends_in_s=40, only=1)
        nodes.until_elapsed(19)
        fire(nodes, paged_by_peer, only=0)
        nodes.until_elapsed(40)
        resolve(nodes, "a b", only=0)
        nodes.until_elapsed(51)
        respond(nodes, None, node=1)
        nodes.until_elapsed(85)
        assert received(nodes).count("a") == is_paged


def test_an_alert_from_disk_that_has_expired_unconfirmed_is_not_given_up():
    with one_receiver() as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a", ends_in_s=15)
        nodes.until_elapsed(5)
        nodes.restart(0)
        nodes.until_elapsed(100)
        respond(nodes, None)
        nodes.until_elapsed(120)
        assert (received(nodes), lost_count(nodes)) == (["a"], 0)


@pytest.mark.parametrize(("extra", "at_once"), [({}, 30), ({"pace": "30/1m"}, 24)])
def test_critical_alerts_that_have_ended_in_an_outage_get_as_much_of_a_rate_as_warnings(extra, at_once):
    with one_receiver("discord", extra=extra, group_interval="1m") as nodes:
        nodes.hosts["service"].respond(DOWN)
        for number in range(30):
            fire(nodes, "a", f"group{number}", ends_in_s=0.1)
        nodes.until_elapsed(0.2)
        nodes.hosts["service"].respond(None)
        nodes.until_elapsed(9)
        assert len(received_groups(nodes)) == at_once


def test_a_storm_gets_the_whole_of_a_rate_that_only_throttles_but_its_backlog_leaves_the_reserve():
    with one_receiver("discord", group_interval="5m") as nodes:
        for number in range(70):
            fire(nodes, "a", f"group{number}", "warning")
        nodes.until_elapsed(9)
        assert len(received_groups(nodes)) == 30
        nodes.until_elapsed(69)
        assert len(received_groups(nodes)) == 30 + 24


@pytest.mark.parametrize(
    ("period_s", "texts", "lost"),
    [(100, ["a"], []), (86_400, [], [f"{NEVER_ARRIVED}: it waited for its turn"])],
)
def test_a_page_that_ends_in_the_queue_is_sent_unless_it_has_waited_for_a_day(
    tmp_path, period_s, texts, lost
):
    pager = integration("pagerduty", send_resolved=False)
    with one_receiver(pager, extra={"pace": f"1/{period_s}s"}, history=tmp_path) as nodes:
        fire(nodes, "b", "other", ends_in_s=5)
        fire(nodes, "a", ends_in_s=5)
        nodes.until_elapsed(20)
        nodes.freeze_s(period_s)
        nodes.pass_s(30)
        assert (received(nodes), losses(nodes)) == (texts, lost)


def test_an_alert_that_ends_while_the_cluster_settles_is_sent_afterwards():
    with one_receiver("webhook", 2, group_wait="1s", group_interval="30s") as nodes:
        nodes.crash(1)
        nodes.restart(0)
        fire(nodes, "a", ends_in_s=3, only=0)
        nodes.pass_s(5)
        assert received(nodes) == []
        nodes.pass_s(60)
        assert received(nodes) == ["a", "-a"]


def test_a_page_that_was_undelivered_at_a_restart_opens_its_incident_and_closes_it():
    with one_receiver("pagerduty") as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a")
        nodes.until_elapsed(3)
        resolve(nodes, "a")
        respond(nodes, None)
        nodes.restart(0)
        nodes.until_elapsed(40)
        assert received(nodes) == ["a", "-a"]
        assert attempts_s(nodes)[-2] > 3


def test_a_fallback_is_tried_for_longer_as_nobody_stands_behind_it():
    with one_receiver(extra=FALLBACK) as nodes:
        respond(nodes, REJECTED)
        nodes.hosts["backup"].respond(DOWN)
        fire(nodes, "a", ends_in_s=1)
        nodes.until_elapsed(120)
        nodes.hosts["backup"].respond(None)
        nodes.until_elapsed(150)
        assert received(nodes, "backup") == ["a", "-a"]
