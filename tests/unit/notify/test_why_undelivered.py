"""What the fallback, the health check and the history learn of a notification that is late."""

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    FALLBACK,
    PATIENT_SLACK,
    attempts_s,
    fire,
    history_of,
    listing,
    one_receiver,
    received,
    resolve,
    respond,
)
from tests.support.services.base import as_json
from tests.support.services.hosts import DOWN, HANGS, REJECTED, UNREACHABLE, Late, too_many

ONE_IN_100_S = {"pace": "1/100s"}


def reason(nodes: Nodes) -> str:
    """Why the main group has gone to the fallback; empty if it has not."""
    calls = [call for call in nodes.hosts["backup"].service.calls if listing(call)[0] == "main"]
    return calls[0].json()["routeLabels"]["amfast_fallback_reason"] if calls else ""


@pytest.mark.parametrize(
    ("outcomes", "of_new_alert", "of_repeat"),
    [
        ([None], "", ""),
        ([DOWN], "503", "503"),
        ([HANGS], "no answer", "no answer"),
        ([too_many(5), None], "", ""),
        ([too_many(60)], "429", ""),
    ],
)
@pytest.mark.parametrize("is_repeat", [False, True])
def test_the_fallback_gets_the_error_but_no_repeat_that_is_only_throttled(
    outcomes, of_new_alert, of_repeat, is_repeat
):
    with one_receiver(PATIENT_SLACK, extra=FALLBACK, group_interval="1m", repeat_interval="1m") as nodes:
        respond(nodes, *[None] * is_repeat, *outcomes)
        fire(nodes, "a")
        nodes.until_elapsed(60 * is_repeat + 40)
        expected = of_repeat if is_repeat else of_new_alert
        assert expected in reason(nodes) if expected else not reason(nodes)


@pytest.mark.parametrize(
    ("earlier", "outcomes", "after_s"),
    [
        (DOWN, [DOWN], [0]),
        (DOWN, [HANGS], [10]),
        (DOWN, [too_many(5), None], []),
        (REJECTED, [DOWN], [30]),
    ],
)
def test_in_an_older_outage_an_error_is_a_failure_at_once_and_no_response_after_ten_seconds(
    earlier, outcomes, after_s
):
    with one_receiver(PATIENT_SLACK, extra=FALLBACK, group_interval="5m") as nodes:
        respond(nodes, earlier, group="other")
        fire(nodes, "b", "other")
        nodes.until_elapsed(40)
        respond(nodes, *outcomes)
        fire(nodes, "a")
        nodes.until_elapsed(80)
        assert [at_s - 40 for at_s in attempts_s(nodes, "backup")] == pytest.approx(after_s, abs=1)


def test_an_attempt_that_hangs_is_no_failure_once_a_peer_has_delivered():
    with one_receiver(PATIENT_SLACK, 2, extra=FALLBACK, group_interval="5m") as nodes:
        respond(nodes, HANGS, node=0)
        fire(nodes, "a")
        nodes.until_elapsed(60)
        assert (received(nodes), received(nodes, "backup")) == (["a"], [])


@pytest.mark.parametrize(("outcome", "fallback_s"), [(REJECTED, 0), (UNREACHABLE, 30), (too_many(60), 30)])
def test_only_a_rejection_reaches_the_fallback_at_once(outcome, fallback_s):
    with one_receiver(extra=FALLBACK, group_interval="5m") as nodes:
        respond(nodes, outcome)
        fire(nodes, "a")
        nodes.until_elapsed(40)
        assert attempts_s(nodes, "backup") == pytest.approx([fallback_s], abs=1)


def test_a_wrong_token_that_is_retried_counts_as_a_rejection_from_the_third_attempt():
    with one_receiver("telegram", extra=FALLBACK, group_interval="5m") as nodes:
        respond(nodes, Late(2, as_json(401, {"ok": False, "error_code": 401, "description": "Unauthorized"})))
        fire(nodes, "a")
        nodes.until_elapsed(20)
        (fallback_s,) = attempts_s(nodes, "backup")
        assert attempts_s(nodes)[2] < fallback_s < 12


@pytest.mark.parametrize(
    ("extra", "outcomes", "words"),
    [
        (ONE_IN_100_S, [None], "it waits for the rate limit of the service"),
        ({}, [HANGS], "it waits for its turn"),
        ({}, [DOWN, HANGS], "503"),
    ],
)
def test_a_notification_without_an_attempt_names_what_holds_it_up(extra, outcomes, words):
    with one_receiver(
        "pushover", extra=FALLBACK | extra | {"fallback_after": "5s"}, group_interval="5m"
    ) as nodes:
        nodes.hosts["service"].respond(*outcomes)
        for group in ("first", "second"):
            fire(nodes, "b", group)
        nodes.until_elapsed(1)
        fire(nodes, "a")
        nodes.until_elapsed(9)
        assert (attempts_s(nodes), words in reason(nodes)) == ([], True)


def test_the_wait_for_a_rate_limit_counts_from_the_first_flush():
    with one_receiver(extra=FALLBACK | ONE_IN_100_S, group_interval="27s") as nodes:
        fire(nodes, "b", "other")
        fire(nodes, "a")
        nodes.until_elapsed(45)
        assert attempts_s(nodes, "backup") == pytest.approx([30], abs=1)


@pytest.mark.parametrize(
    ("is_new", "at_s", "is_queued", "is_backlog"),
    [(True, 40, True, False), (True, 90, True, True), (False, 90, True, False), (True, 108, False, False)],
)
def test_a_backlog_is_a_new_alert_that_is_still_queued_after_a_minute(is_new, at_s, is_queued, is_backlog):
    with one_receiver(extra=ONE_IN_100_S) as nodes:
        respond(nodes, None, HANGS)
        fire(nodes, "a")
        if is_new:
            fire(nodes, "b")
        else:
            resolve(nodes, "a")
        nodes.until_elapsed(at_s + 1)
        kinds = [warning["kind"] for warning in nodes.get("cluster")["warnings"]]
        assert (nodes.metric("amfast_notifications_waiting"), "backlog" in kinds) == (is_queued, is_backlog)


@pytest.mark.parametrize(("outcome", "waited_s"), [(None, 90), (DOWN, 0), (too_many(60), 150)])
def test_a_delay_counts_as_a_wait_only_if_the_queue_or_throttling_caused_it(tmp_path, outcome, waited_s):
    with one_receiver(extra=ONE_IN_100_S, history=tmp_path, group_interval="5m") as nodes:
        fire(nodes, "b", "other")
        nodes.until_elapsed(10)
        respond(nodes, outcome, None)
        fire(nodes, "a")
        nodes.until_elapsed(170)
        (notified,) = history_of(nodes, "notified")
        assert notified.get("waitedSeconds", 0) == pytest.approx(waited_s, abs=3)


def test_the_delay_of_a_fallback_does_not_count_as_a_wait(tmp_path):
    nodes = one_receiver(history=tmp_path, group_interval="5m")
    nodes.extra = "receivers: {team: {fallback: backup}, backup: {pace: 1/30s}}"
    with nodes:
        nodes.hosts["service"].respond(REJECTED)
        fire(nodes, "b", "other")
        nodes.until_elapsed(2)
        fire(nodes, "a")
        nodes.until_elapsed(40)
        (notified,) = history_of(nodes, "notified")
        assert (attempts_s(nodes, "backup")[0] >= 30, "waitedSeconds" in notified) == (True, False)
