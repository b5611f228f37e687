"""Which attempts are retried and when, and from when until when an integration is failing."""

from itertools import pairwise

import pytest

from tests.support.edits import edit
from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    attempts_s,
    errors,
    findings,
    fire,
    integration,
    one_receiver,
    received,
    respond,
    shown,
)
from tests.support.services.base import as_text
from tests.support.services.hosts import DOWN, DROPPED, HANGS, REJECTED, UNREACHABLE, too_many

UNPROVEN = "it failed with other settings"


def is_failing(nodes: Nodes) -> bool:
    return "failingSince" in shown(nodes)


@pytest.mark.parametrize(
    ("outcome", "is_retried"),
    [
        pytest.param(UNREACHABLE, True, id="no connection"),
        pytest.param(HANGS, True, id="no response"),
        *(pytest.param(as_text(status), True, id=str(status)) for status in (500, 408, 429)),
        pytest.param(as_text(401), False, id="401"),
    ],
)
def test_an_attempt_is_retried_within_its_flush_unless_it_was_rejected(outcome, is_retried):
    with one_receiver(integration("webhook", timeout="2s"), group_interval="1m") as nodes:
        respond(nodes, outcome, None)
        fire(nodes, "a")
        nodes.pass_s(5)
        assert received(nodes) == ["a"] * is_retried


def test_a_429_of_pushover_is_retried_only_at_the_next_flush():
    with one_receiver("pushover", group_interval="1m") as nodes:
        nodes.hosts["service"].respond(as_text(429), None)
        fire(nodes, "a")
        nodes.pass_s(65)
        assert attempts_s(nodes) == [0, 60]


def test_the_back_off_grows_to_a_minute_give_or_take_half():
    with one_receiver(group_interval="1h") as nodes:
        respond(nodes, DROPPED)
        fire(nodes, "a")
        nodes.pass_s(600)
        pauses_s = [later - earlier for earlier, later in pairwise(attempts_s(nodes))]
        assert all(30 <= pause_s <= 90 for pause_s in pauses_s[-4:])


def test_a_rejection_is_retried_at_a_reload():
    with one_receiver(group_interval="5m") as nodes:
        respond(nodes, REJECTED, None)
        fire(nodes, "a")
        nodes.pass_s(20)
        nodes.reload()
        assert attempts_s(nodes) == [0, 20]


def test_a_retry_has_the_alerts_and_mutes_of_its_own_time():
    with one_receiver(group_interval="5m") as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a b")
        nodes.pass_s(3)
        fire(nodes, "c")
        nodes.silence("i=a", for_s=3600)
        respond(nodes, None)
        nodes.pass_s(10)
        assert received(nodes) == ["b c"]


def test_a_rejected_alert_is_lost_when_it_has_ended(caplog):
    with one_receiver() as nodes:
        respond(nodes, REJECTED, None)
        fire(nodes, "a", ends_in_s=5)
        nodes.pass_s(25)
        assert (received(nodes), nodes.metric("amfast_notifications_lost_total")) == ([], 1)
        assert "A notification never arrived" in caplog.text


# Failing integrations


def test_an_integration_is_failing_from_a_failed_attempt_until_another_node_delivers():
    with one_receiver(nodes=2, group_interval="1m") as nodes:
        respond(nodes, DOWN, node=0)
        fire(nodes, "a")
        nodes.pass_s(1)
        assert is_failing(nodes)
        nodes.pass_s(18)
        assert (received(nodes), is_failing(nodes)) == (["a"], False)


def fail_and_change_the_settings(nodes: Nodes) -> None:
    """Nothing is left to send, so no delivery shows whether the new settings work."""
    respond(nodes, REJECTED, None)
    fire(nodes, "a", ends_in_s=5)
    nodes.pass_s(25)
    assert is_failing(nodes)
    edit(nodes, nodes.config.replace("http://service/", "http://service/fixed"))


def test_new_settings_end_a_failure_and_the_health_check_warns_until_a_retest():
    with one_receiver() as nodes:
        fail_and_change_the_settings(nodes)
        assert (is_failing(nodes), UNPROVEN in findings(nodes)) == (False, True)
        assert nodes.request("POST", "/receivers/retest?receiver=team")[0] == 200
        assert UNPROVEN not in findings(nodes)


def test_the_warning_of_new_settings_lasts_for_the_data_retention_of_five_days():
    nodes = one_receiver()
    nodes.flags["data_maintenance_interval_s"] = 60
    with nodes:
        fail_and_change_the_settings(nodes)
        nodes.freeze_s(119 * 3600)
        assert UNPROVEN in findings(nodes)
        nodes.freeze_s(3600)  # The maintenance finds the entry expired, and removes it an hour later.
        nodes.freeze_s(3600)
        assert UNPROVEN not in findings(nodes)


# Throttled messages


def test_a_throttled_message_is_queued_until_its_destination_has_accepted_nothing_for_two_minutes(tmp_path):
    with one_receiver("webhook", history=tmp_path, group_interval="5m") as nodes:
        respond(nodes, too_many(25))
        fire(nodes, "a")
        nodes.until_elapsed(115)
        assert (nodes.metric("amfast_notifications_waiting"), errors(nodes), is_failing(nodes)) == (
            1,
            [],
            False,
        )
        nodes.until_elapsed(122)
        assert is_failing(nodes)


def test_a_message_that_is_throttled_for_ten_minutes_is_failing_although_others_are_accepted():
    with one_receiver("webhook", group_interval="5m") as nodes:
        respond(nodes, too_many(30))
        fire(nodes, "a")
        for number in range(7):
            assert not is_failing(nodes)
            fire(nodes, "b", f"other{number}")
            nodes.pass_s(95)
        assert is_failing(nodes)


@pytest.mark.parametrize(("kind", "pause_s", "failed"), [("webhook", 7, 3), ("slack", 100, 1)])
def test_each_flush_that_takes_over_a_throttled_message_counts_as_failed_unless_it_waits_for_a_pause(
    kind, pause_s, failed
):
    with one_receiver(kind, group_interval="20s") as nodes:
        respond(nodes, too_many(pause_s))
        fire(nodes, "a")
        nodes.pass_s(65)
        assert nodes.metric("alertmanager_notifications_failed_total") == failed
