"""What a notification on its way tells the fallback and the health check about its delay."""

import pytest

from amfast.model.notification import NotifyError
from amfast.model.pace import Pace
from tests.support.one_integration import (
    DOWN,
    HANGS,
    ONE_IN_100_S,
    REFUSED,
    UNREACHED,
    WRONG_PASSWORD,
    A,
    B,
    Late,
    OneIntegration,
    ended,
    too_many,
)

PATIENCE_US = 10_000_000
NO_SUCH_USER = NotifyError("550", retry=True, reason="clientError", after_s=60)


def why(node: OneIntegration) -> tuple[str, str] | None:
    failure = node.outgoing.failure(PATIENCE_US)
    return failure and (failure.sign, failure.error)


@pytest.mark.parametrize(
    ("answer", "after_s", "reason"),
    [
        (None, 20, None),
        (DOWN, 1, ("error", "500")),
        (HANGS, 9, None),
        (HANGS, 11, ("no answer", "no answer")),
        (too_many(5), 1, None),
        (too_many(60), 1, ("error", "429")),
    ],
)
@pytest.mark.parametrize("is_repeat", [False, True])
def test_an_error_is_a_failure_at_once_and_silence_after_a_while(answer, after_s, reason, is_repeat):
    with OneIntegration() as node:
        if is_repeat:
            node.hear_from_peer(A)
        node.until(4000)
        node.answer(answer)
        node.flush(A, until_s=4000 + after_s)
        is_only_a_late_repeat = is_repeat and reason == ("error", "429")
        assert why(node) == (None if is_only_a_late_repeat else reason)


def test_an_attempt_that_hangs_is_no_failure_once_a_peer_has_delivered():
    with OneIntegration() as node:
        node.answer(HANGS)
        node.flush(A, until_s=20)
        node.hear_from_peer(A)
        assert why(node) is None


@pytest.mark.parametrize(
    ("answers", "is_final"),
    [
        ([REFUSED], True),
        ([NO_SUCH_USER], True),
        ([UNREACHED], False),
        ([too_many(60)], False),
        ([Late(4, WRONG_PASSWORD)], False),
        ([WRONG_PASSWORD], True),
    ],
)
def test_a_refusal_is_final_and_a_wrong_password_becomes_so_when_it_is_repeated(answers, is_final):
    with OneIntegration() as node:
        node.answer(*answers)
        node.flush(A, until_s=5)
        assert node.outgoing.failure(PATIENCE_US).is_final == is_final


@pytest.mark.parametrize(
    ("pace", "answers", "reason"),
    [
        (ONE_IN_100_S, [None], ("pace", "it waits for the rate limit of the service")),
        (Pace(at_once=1), [HANGS], ("pace", "it waits for its turn")),
        (Pace(at_once=1), [DOWN, HANGS], ("no answer", "500")),
    ],
)
def test_a_notification_without_an_attempt_names_what_holds_it_up(pace, answers, reason):
    with OneIntegration(pace=pace) as node:
        node.answer(*answers, group="other")
        node.flush(B, group="other", until_s=1)
        node.flush(A, until_s=5)
        failure = node.outgoing.failure(patience_us=0)
        assert (failure.sign, failure.error) == reason


def test_a_wait_counts_from_the_first_flush_as_soon_as_the_next_has_to_stand_in_line_too():
    with OneIntegration(pace=ONE_IN_100_S) as node:
        node.flush(B, group="other", until_s=1)
        node.flush(A, until_s=50)
        node.flush(A, until_s=50.1)
        assert why(node) is None
        node.until(51)
        assert node.outgoing.failure(PATIENCE_US).since_us == node.clock.us_at(1)


@pytest.mark.parametrize(
    ("alerts", "at_s", "is_in_line", "is_backlog"),
    [
        ((A, B), 30, True, False),
        ((A, B), 90, True, True),
        ((ended(A),), 90, True, False),
        ((A, B), 105, False, False),
    ],
)
def test_a_backlog_is_a_new_alert_that_is_still_in_line_after_a_minute(alerts, at_s, is_in_line, is_backlog):
    with OneIntegration(pace=ONE_IN_100_S) as node:
        node.answer(None, HANGS)
        node.flush(A, until_s=1)
        node.flush(*alerts, until_s=at_s)
        assert (node.outgoing.is_in_line, node.outgoing.is_backlog) == (is_in_line, is_backlog)


@pytest.mark.parametrize(
    ("answer", "at_s", "has_failed"),
    [
        (HANGS, 9, False),
        (HANGS, 10, True),
        (DOWN, 0.1, True),
        (REFUSED, 20, False),
        (too_many(5), 1, False),
        (None, 20, False),
    ],
)
def test_an_attempt_has_failed_if_it_hangs_or_has_an_error_that_a_retry_can_mend(answer, at_s, has_failed):
    with OneIntegration() as node:
        node.answer(answer)
        node.flush(A, until_s=at_s)
        assert node.outgoing.failed_attempt_us == (node.clock.us_at(0) if has_failed else 0)


@pytest.mark.parametrize(
    ("answer", "fallback_for", "waited_s"),
    [(None, "", 90), (DOWN, "", 0), (too_many(60), "", 150), (None, "pager", 0)],
)
def test_a_delay_counts_as_a_wait_only_if_the_line_or_throttling_caused_it(answer, fallback_for, waited_s):
    with OneIntegration(pace=ONE_IN_100_S) as node:
        node.flush(B, group="other", until_s=10)
        node.answer(answer, None)
        node.flush(A, fallback_for=fallback_for, until_s=200)
        assert node.texts == ["a"]
        assert node.outgoing.waited_us / 1e6 == pytest.approx(waited_s, abs=3)
