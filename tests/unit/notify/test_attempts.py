"""What ``GET /receivers`` shows of an integration's attempts, over retries, flushes and reloads."""

import json
from typing import Any

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    DOWN_TEXT,
    attempts_s,
    elapsed_at,
    fire,
    integration,
    one_receiver,
    resolve,
    respond,
    shown,
)
from tests.support.services.base import as_text
from tests.support.services.hosts import DOWN, DROPPED, HANGS, REJECTED, Late, too_many

REJECTED_TEXT = "unexpected status code 400: Bad Request (see url, payload and max_alerts)"


def webhook(nodes: int = 1, **options: Any) -> Nodes:
    """Groups are flushed at 5 s and then every minute, and the service takes 250 ms."""
    cluster = one_receiver("webhook", nodes, group_wait="5s", group_interval="1m", **options)
    cluster.hosts["service"].latency_s = 0.25
    return cluster


def state(nodes: Nodes) -> tuple[float | None, str | None, str, float | None]:
    """The time of the last attempt, its duration, its error, and the time of the next."""
    status = shown(nodes)
    last_s, next_s = (
        status[name] and round(elapsed_at(status[name]), 1)
        for name in ("lastNotifyAttempt", "nextNotifyAttempt")
    )
    return last_s, status["lastNotifyAttemptDuration"], status["lastNotifyAttemptError"], next_s


def webhooks(*paths: str) -> dict[str, Any]:
    return {"webhook_configs": [{"url": f"http://service/{path}"} for path in paths]}


def test_all_configured_integrations_are_shown_even_if_they_have_never_sent() -> None:
    unused = {"webhook_configs": [{"url": "http://h/1"}, {"url": "http://h/2", "send_resolved": False}]}
    untried = {
        "name": "webhook",
        "lastNotifyAttempt": None,
        "lastNotifyAttemptDuration": None,
        "lastNotifyAttemptError": "",
        "nextNotifyAttempt": None,
    }
    first, second = (untried | {"index": index, "sendResolved": index == 0} for index in (0, 1))
    with webhook(backup=unused) as nodes:
        receivers = {one["name"]: one["integrations"] for one in nodes.get("receivers")}
        assert receivers == {"team": [first], "backup": [first, second]}


def test_an_attempt_that_fails_says_why_and_when_the_next_one_comes_until_one_works() -> None:
    with webhook() as nodes:
        respond(nodes, DOWN, None)
        fire(nodes, "a")
        nodes.until_elapsed(5.1)
        assert state(nodes) == (5, None, "", None), "it has begun"
        nodes.until_elapsed(5.26)
        failed = state(nodes)
        nodes.until_elapsed(7)
        _, retry_s = attempts_s(nodes)
        assert failed == (5, "250ms", DOWN_TEXT, retry_s)
        assert state(nodes) == (retry_s, "250ms", "", None)


def test_a_rejected_notification_is_retried_with_the_next_flush() -> None:
    with webhook() as nodes:
        respond(nodes, REJECTED, None)
        fire(nodes, "a")
        nodes.until_elapsed(6)
        assert state(nodes) == (5, "250ms", REJECTED_TEXT, 65)
        nodes.until_elapsed(65.1)
        assert state(nodes) == (65, None, REJECTED_TEXT, None), "it is in flight"
        nodes.until_elapsed(66)
        assert state(nodes) == (65, "250ms", "", None)


def test_a_later_peer_retries_after_its_peer_wait() -> None:
    with webhook(2, shares_alerts=False) as nodes:
        respond(nodes, REJECTED)
        fire(nodes, "a", only=1)
        nodes.until_elapsed(30)
        assert state(nodes)[2:] == (REJECTED_TEXT, 5 + 60 + 15)


@pytest.mark.parametrize(("kind", "next_s"), [("slack", 400), ("webhook", 300)])
def test_only_a_documented_pause_puts_the_next_attempt_off_beyond_the_next_flush(kind, next_s) -> None:
    with one_receiver(kind, group_interval="5m") as nodes:
        respond(nodes, too_many(400))
        fire(nodes, "a")
        nodes.until_elapsed(1)
        *_, error, shown_s = state(nodes)
        assert ("429" in error, shown_s) == (True, next_s)


def test_a_queued_notification_shows_no_attempt() -> None:
    with webhook(extra={"pace": "1/10m"}) as nodes:
        fire(nodes, "b", "other")
        nodes.until_elapsed(10)
        fire(nodes, "a")
        nodes.until_elapsed(80)
        last_s, _, error, next_s = state(nodes)
        assert (last_s, error, next_s) == (5, "", None)


def test_what_works_for_another_group_hides_no_failure_that_goes_on() -> None:
    with webhook() as nodes:
        respond(nodes, REJECTED, REJECTED, None)
        fire(nodes, "a")
        nodes.until_elapsed(10)
        fire(nodes, "b", "other")
        nodes.until_elapsed(16)
        assert attempts_s(nodes, group="other") == [15]
        assert state(nodes) == (5, "250ms", REJECTED_TEXT, 65)
        nodes.until_elapsed(76)
        assert state(nodes) == (65, "250ms", REJECTED_TEXT, 125)
        nodes.until_elapsed(136)
        assert state(nodes) == (125, "250ms", "", None)


@pytest.mark.parametrize("is_muted", [False, True])
def test_any_success_ends_a_failure_whose_group_has_nothing_left_to_send(*, is_muted: bool) -> None:
    with webhook() as nodes:
        respond(nodes, REJECTED)
        fire(nodes, "a")
        nodes.until_elapsed(10)
        fire(nodes, "b", "other")
        nodes.until_elapsed(16)
        if is_muted:
            nodes.silence("i=a", for_s=1000)
        else:
            resolve(nodes, "a")
        nodes.pass_s(300 if is_muted else 60)
        *_, error, next_s = state(nodes)
        assert (bool(error), next_s) == (True, None)
        fire(nodes, "c", "third")
        nodes.pass_s(10)
        assert state(nodes)[1:] == ("250ms", "", None)


def test_no_response_until_the_next_flush_is_a_failure_in_the_words_of_the_log(caplog) -> None:
    with one_receiver(integration("webhook", timeout="5m"), group_wait="5s", group_interval="1m") as nodes:
        respond(nodes, HANGS, Late(1))
        fire(nodes, "a")
        nodes.until_elapsed(14)
        assert state(nodes) == (5, None, "", None)
        nodes.until_elapsed(60)
        assert state(nodes) == (5, None, "no answer", None)
        nodes.until_elapsed(65.1)
        assert state(nodes)[:3] == (65, None, "no answer"), "the next flush has begun"
        assert [one.attrs["err"] for one in caplog.records if "cut off" in one.message] == ["no answer"]


def test_a_reload_forgets_only_what_was_known_of_integrations_that_it_changes() -> None:
    with one_receiver(webhooks("1", "2")) as nodes:
        respond(nodes, REJECTED, REJECTED, HANGS)
        fire(nodes, "a")
        nodes.until_elapsed(1)
        config = json.loads(nodes.config)
        config["receivers"][0] |= webhooks("new", "2", "1", "1")
        nodes.config = json.dumps(config)
        nodes.reload()
        (team,) = (one for one in nodes.get("receivers") if one["name"] == "team")
        assert [bool(one["lastNotifyAttemptError"]) for one in team["integrations"]] == [0, 1, 1, 0]


def test_however_many_groups_fail_the_latest_error_is_shown() -> None:
    with one_receiver() as nodes:
        for number in range(40):
            nodes.hosts["service"].respond(as_text(400, f"error {number}"))
            fire(nodes, "a", f"group{number}")
        assert "error 39" in shown(nodes)["lastNotifyAttemptError"]


def test_a_defect_of_an_integration_counts_as_a_failure_and_shows_no_detail() -> None:
    with webhook() as nodes:
        respond(nodes, ("a status that is no number", {}, ""))
        fire(nodes, "a")
        nodes.until_elapsed(6)
        assert shown(nodes)["lastNotifyAttemptError"] == "a defect of amfast (TypeError), see the log"
        assert nodes.metric("alertmanager_notifications_failed_total", reason="other") == 1
        assert nodes.metric("alertmanager_notification_requests_failed_total") == 1
        assert "Flush failed" in nodes._defects.lines.pop()


@pytest.mark.parametrize("status", [400, 500])
def test_the_error_of_one_message_stays_on_show_however_many_others_arrive(status: int) -> None:
    with webhook() as nodes:
        respond(nodes, as_text(status))
        fire(nodes, "a")
        nodes.until_elapsed(4)
        for number in range(30):
            fire(nodes, "b", f"good{number}")
            nodes.pass_s(5)
            # Until the retry after the first success, the error may have been that of an outage.
            assert number < 3 or str(status) in shown(nodes)["lastNotifyAttemptError"]


@pytest.mark.parametrize(
    ("kind", "outcome", "retry_s"),
    [
        ("webhook", DROPPED, 2),
        ("webhook", DOWN, 2),
        ("pagerduty", too_many(0), 2),
        ("webhook", too_many(10), 12),
    ],
)
def test_a_back_off_runs_while_its_attempt_does_as_in_alertmanager_but_a_named_time_after_it(
    kind, outcome, retry_s
):
    with one_receiver(kind, group_interval="1m") as nodes:
        respond(nodes, Late(2, outcome), None)
        fire(nodes, "a")
        nodes.until_elapsed(20)
        assert attempts_s(nodes) == [0, retry_s]
