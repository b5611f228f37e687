"""When the queue of a destination grants a permit, by the rules of docs/reference/delivery.md."""

import pytest

from amfast.model.notification import NotifyError
from amfast.model.pace import UNPACED, Pace, Rate
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.permits import CRITICAL, DOWN, REPEAT, WARNING, Sender, paced, too_many

NO_ANSWER = NotifyError("no answer", retry=True, is_unanswered=True)


# Rates


def test_a_critical_alert_passes_a_warning_that_waits_for_the_next_period() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(2, 60))
        sender.deliver(sender.begin())
        warning = sender.wait()
        critical = sender.wait(until_s=5, reserves=CRITICAL)
        assert await sender.permit_s(critical) == 5
        assert await sender.permit_s(warning) >= 60

    run_virtual(main)


def test_the_retries_of_a_critical_alert_do_not_open_the_reserve_to_a_warning() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(2, 60))
        sender.deliver(sender.begin())
        for failures in range(12):
            sender.fail(sender.begin(reserves=CRITICAL, failures=failures), DOWN)
        await clock.sleep(5)
        assert await sender.permit_s(sender.wait(order_us=clock.us_at(0))) == 60

    run_virtual(main)


@pytest.mark.parametrize(
    ("pace", "answer_s", "next_s"),
    [
        (paced(1, 10), 0.1, 10.1),
        (paced(1, 10), 3, 13),
        (Pace(after_throttling=Rate(1, 10), has_pauses=True), 0.1, 10.1),
        (Pace(after_throttling=Rate(1, 10), has_pauses=True), 3, 10.5),
    ],
)
def test_only_a_rate_in_advance_counts_from_a_slow_answer(pace, answer_s, next_s) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, pace)
        sender.fail(sender.begin(), too_many())
        accepted, throttled, first, second = (sender.wait() for _ in range(4))
        await sender.permit_s(accepted)
        sender.deliver(accepted)
        await sender.permit_s(throttled)
        sender.fail(throttled, too_many())
        first_s = await sender.permit_s(first)
        await clock.sleep(answer_s)
        sender.deliver(first)
        assert await sender.permit_s(second) == pytest.approx(first_s + next_s)

    run_virtual(main)


@pytest.mark.parametrize(("is_taken", "permit_s"), [(True, 64.5), (False, 5)])
def test_receivers_share_the_rate_of_their_service_and_get_back_what_another_has_not_used(
    is_taken, permit_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        pace = Pace(of_service=(Rate(1, 60),))
        first, second = Sender(clock, pace), Sender(clock, pace)
        first.queue.shared = second.queue.shared = [Sender(clock).queue]
        attempt, waiting = first.begin(), second.wait()
        await clock.sleep(4.5)
        if is_taken:
            first.deliver(attempt)
        else:
            first.fail(attempt, DOWN)
        assert await second.permit_s(waiting) == permit_s

    run_virtual(main)


def test_after_ten_critical_alerts_in_a_row_one_permit_goes_to_a_warning_that_has_waited() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, Pace(concurrency=1))
        sender.begin()
        warning = sender.wait()
        for _ in range(12):
            sender.wait(reserves=CRITICAL)
        assert await sender.permit_s(warning) == 110, "each attempt hangs, and holds up the next for 10 s"

    run_virtual(main)


@pytest.mark.parametrize(("waiting", "last_s"), [(5, 60), (6, 120.5)])
def test_a_line_that_fits_into_the_rate_as_a_whole_may_borrow_the_reserve(waiting, last_s) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, Pace((Rate(5, 60),), lends_reserve=True))
        for _ in range(5):
            sender.deliver(sender.begin(reserves=CRITICAL))
        warnings = [sender.wait() for _ in range(waiting)]
        assert await sender.permit_s(warnings[4]) == last_s

    run_virtual(main)


def test_an_announced_rate_holds_for_a_minute_until_an_answer_shows_its_period() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, Pace(is_announced=True))
        first = sender.begin()
        sender.queue.on_announced(Rate(1, 0))
        sender.deliver(first)
        assert await sender.permit_s(sender.wait()) == 60

    run_virtual(main)


def test_a_destination_is_limited_if_it_has_a_rate_or_has_refused_a_message() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        assert sender.queue.is_limited(paced(1, 60))
        assert sender.queue.is_limited(Pace(of_service=(Rate(1, 60),)))
        assert not sender.queue.is_limited(UNPACED)
        sender.fail(sender.begin(), too_many())
        await sender.permit_s(sender.wait())
        assert sender.queue.is_limited(UNPACED)

    run_virtual(main)


# Attempts without an answer


@pytest.mark.parametrize(("per_s", "counted"), [(60, 2), (3600, 1)])
def test_two_dropped_connections_count_against_a_rate_and_one_against_a_slow_rate(per_s, counted) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(30, per_s))
        for _ in range(4):
            sender.fail(sender.begin(), NO_ANSWER)
        assert len(sender.queue.arrivals_for_peers(is_hanging=False)) == counted

    run_virtual(main)


def test_a_node_hangs_ten_seconds_after_its_first_attempt_or_its_last_answer() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        first = sender.begin()
        await clock.sleep(3)
        second = sender.begin()
        assert sender.queue.hangs_from_us() == clock.us_at(10)
        sender.deliver(first)
        assert sender.queue.hangs_from_us() == clock.us_at(13)
        sender.deliver(second)
        assert not sender.queue.hangs_from_us()

    run_virtual(main)


@pytest.mark.parametrize(
    ("error", "is_overtaken", "failures"), [(NO_ANSWER, True, 0), (NO_ANSWER, False, 1), (DOWN, True, 1)]
)
def test_a_timeout_shows_no_outage_if_a_later_attempt_has_succeeded(error, is_overtaken, failures) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        slow = sender.begin()
        await clock.sleep(10)
        if is_overtaken:
            sender.deliver(sender.begin())
        sender.fail(slow, error)
        assert sender.queue.outage.failures == failures

    run_virtual(main)


# Outages


def test_a_destination_that_is_down_is_tried_every_ten_seconds_with_the_most_urgent_notification() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        sender.fail(sender.begin(), DOWN)
        may_have_arrived = sender.wait(until_s=60, reserves=CRITICAL)
        warning = sender.wait(until_s=60, may_probe=True)
        critical = sender.wait(until_s=60, may_probe=True, reserves=CRITICAL)
        assert [await sender.permit_s(ticket) for ticket in (critical, warning, may_have_arrived)] == [
            10,
            20,
            60,
        ]

    run_virtual(main)


@pytest.mark.parametrize("is_failing", [True, False])
def test_the_first_in_line_gives_way_to_one_with_fewer_failures_only_while_the_destination_fails(
    is_failing,
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, Pace(concurrency=1))
        if is_failing:
            sender.fail(sender.begin(), DOWN)
        first = sender.wait(reserves=CRITICAL, failures=3)
        warning, critical = sender.wait(), sender.wait(reserves=CRITICAL)
        assert await sender.permit_s(critical if is_failing else first) == 0
        assert not warning.began_us

    run_virtual(main)


def test_a_success_ends_only_the_back_offs_that_began_in_the_outage() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        before = sender.wait(until_s=60)
        await clock.sleep(5)
        sender.fail(sender.begin(), DOWN)
        during = sender.wait(until_s=60)
        await clock.sleep(1)
        sender.deliver(sender.begin())
        await sender.permits[during]
        assert clock.elapsed_s == 6
        assert await sender.permit_s(before) == 60

    run_virtual(main)


def test_after_an_outage_a_repeat_does_not_take_the_permit_of_an_alert_that_is_about_to_line_up_again() -> (
    None
):
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(1, 60))
        sender.fail(sender.begin(), DOWN)
        held = sender.wait(until_s=60, reserves=CRITICAL, failures=1)
        await clock.sleep(1)
        sender.queue.on_working()
        assert not await sender.permits[held]
        sender.wait(reserves=REPEAT)
        await clock.sleep(0.1)
        assert await sender.permit_s(sender.wait(reserves=CRITICAL)) < 2

    run_virtual(main)


@pytest.mark.parametrize(("delivered_s", "is_over"), [(4, False), (6, True)])
def test_the_report_of_a_peer_ends_an_outage_if_it_has_delivered_since(delivered_s, is_over) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        await clock.sleep(5)
        sender.fail(sender.begin(), DOWN)
        outage = sender.queue.outage
        await clock.sleep(2)
        sender.queue.on_peer_backlog(clock.us_at(delivered_s), 0)
        assert outage.is_over == is_over

    run_virtual(main)


@pytest.mark.parametrize(("pace", "permits_s"), [(paced(30, 60), [0, 1, 2]), (UNPACED, [0, 0, 0])])
def test_a_failing_destination_with_a_rate_gets_one_attempt_a_second_while_none_is_answered(
    pace, permits_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, pace)
        sender.fail(sender.begin(), DOWN)
        tickets = [sender.wait() for _ in range(3)]
        assert [await sender.permit_s(ticket) for ticket in tickets] == permits_s

    run_virtual(main)


# Throttling


def test_throttled_retries_leave_ever_further_apart_and_closer_again_after_successes() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, UNPACED)
        permits_s = []
        for is_taken in [False] * 5 + [True] * 20 + [False, True]:
            retry = sender.wait(is_throttled_retry=True)
            permits_s.append(await sender.permit_s(retry))
            if is_taken:
                sender.deliver(retry)
            else:
                sender.fail(retry, too_many())
        assert permits_s[:7] == [0, 2, 6, 14, 24, 34, 34]
        assert permits_s[-1] - permits_s[-2] == pytest.approx(2 * 10 * 0.9**20, abs=0.01)

    run_virtual(main)


def test_a_pause_without_a_named_time_lasts_half_a_second() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        permits_s = []
        for _ in range(7):
            ticket = sender.wait()
            permits_s.append(await sender.permit_s(ticket))
            sender.fail(ticket, too_many())
            assert ticket.was_first_after_pause == (len(permits_s) > 1)
        assert permits_s == [number / 2 for number in range(7)]

    run_virtual(main)


def test_two_throttled_attempts_with_a_named_time_make_one_pause_that_begins_with_the_first() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        attempts = sender.begin(), sender.begin()
        assert [sender.fail(attempt, too_many(20)) for attempt in attempts] == [True, False]
        assert await sender.permit_s(sender.wait()) == 20

    run_virtual(main)


@pytest.mark.parametrize(("successes", "at_once"), [(0, 3), (8, 4)])
def test_after_throttling_as_many_go_at_once_as_were_taken_and_one_more_after_ten_successes(
    successes, at_once
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        refused, *taken = (sender.begin() for _ in range(4))
        sender.fail(refused, too_many())
        sender.wait(until_s=60)
        await clock.sleep(1)
        for attempt in taken:
            sender.deliver(attempt)
        for _ in range(successes):
            sender.deliver(sender.begin())
        assert sender.fill() == at_once

    run_virtual(main)


@pytest.mark.parametrize(
    ("has_waiting", "after_s", "at_once"), [(False, 5, 10), (False, 1.5, 1), (True, 5, 1)]
)
def test_throttling_is_forgotten_when_nothing_has_waited_for_a_while(has_waiting, after_s, at_once) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        sender.fail(sender.begin(), too_many())
        if has_waiting:
            sender.wait(until_s=60)
        await clock.sleep(after_s)
        assert sender.fill() == at_once

    run_virtual(main)


@pytest.mark.parametrize(
    ("pace", "reserves", "pause_s", "permit_s"),
    [
        (UNPACED, WARNING, 30, 5.5),
        (paced(10, 1), CRITICAL, 30, 30),
        (paced(10, 1), CRITICAL, 300, 5.5),
        (paced(10, 1), WARNING, 300, 300),
    ],
)
def test_only_a_documented_pause_is_kept_and_a_new_critical_alert_tries_a_long_one(
    pace, reserves, pause_s, permit_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, pace)
        sender.fail(sender.begin(), too_many(pause_s))
        refused = sender.wait(throttled_attempts=1)
        sender.permits[refused].add_done_callback(
            lambda permit: permit.cancelled() or sender.deliver(refused)
        )
        await clock.sleep(5.5)
        assert await sender.permit_s(sender.wait(reserves=reserves)) == permit_s

    run_virtual(main)


@pytest.mark.parametrize(
    "fields",
    [{"until_s": 200}, {"throttled_attempts": 1}],
    ids=["backs off", "refused"],
)
def test_a_critical_alert_that_is_not_new_or_may_not_be_sent_yet_does_not_try_a_long_pause(fields) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        sender.fail(sender.begin(), too_many(300))
        sender.wait(throttled_attempts=1)
        await clock.sleep(5)
        critical = sender.wait(reserves=CRITICAL, **fields)
        await clock.sleep(60)
        assert not critical.began_us

    run_virtual(main)


@pytest.mark.parametrize(("is_answered", "earliest_s", "latest_s"), [(True, 0.5, 0.5), (False, 1, 2)])
def test_within_a_pause_a_critical_alert_waits_only_briefly_for_the_answer_to_another(
    is_answered, earliest_s, latest_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock)
        refused, *taken = (sender.begin() for _ in range(4))
        sender.fail(refused, too_many(300))
        for attempt in taken:
            sender.deliver(attempt)
        first = sender.wait(reserves=CRITICAL)
        assert await sender.permit_s(first) == 0
        await clock.sleep(0.5)
        if is_answered:
            sender.fail(first, too_many(300))
        assert earliest_s <= await sender.permit_s(sender.wait(reserves=CRITICAL)) <= latest_s

    run_virtual(main)


# Peers


@pytest.mark.parametrize(
    ("has_critical", "reserves", "permit_s"),
    [(False, WARNING, 15), (False, CRITICAL, 0), (True, CRITICAL, 15)],
)
def test_the_backlog_of_a_peer_holds_back_a_critical_alert_only_if_it_has_one(
    has_critical, reserves, permit_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, peer_wait_s=15)
        sender.queue.on_peer_backlog(clock.us_at(0), clock.us_at(0) if has_critical else 0)
        assert await sender.permit_s(sender.wait(reserves=reserves)) == permit_s

    run_virtual(main)


def test_while_a_peer_hangs_an_attempt_waits_a_minute_for_the_answer_to_the_last() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(25, 300))
        sender.queue.hanging_peers.add(("first", 1))
        sender.begin()
        assert await sender.permit_s(sender.wait()) == 60

    run_virtual(main)


def test_a_node_that_becomes_the_first_ends_its_peer_wait_within_a_second() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, peer_wait_s=15)
        sender.queue.on_peer_backlog(clock.us_at(0), 0)
        ticket = sender.wait()
        await clock.sleep(3.5)
        sender.peer_wait_s = 0
        assert 3.5 <= await sender.permit_s(ticket) <= 4.5

    run_virtual(main)


@pytest.mark.parametrize(
    ("per_s", "has_peer_sent", "permit_s"), [(2, False, 2), (2, True, 17), (60, False, 75)]
)
def test_only_the_node_that_works_off_the_line_goes_on_without_a_peer_wait(
    per_s, has_peer_sent, permit_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(1, per_s), peer_wait_s=15)
        sender.deliver(sender.begin())
        await clock.sleep(1)
        if has_peer_sent:
            sender.queue.on_peer_backlog(clock.us_at(1), 0)
        assert await sender.permit_s(sender.wait()) == permit_s

    run_virtual(main)


@pytest.mark.parametrize(
    ("backlog_s", "reserves", "permit_s"), [(1, REPEAT, 75), (1, WARNING, 60), (-600, REPEAT, 60)]
)
def test_a_node_whose_new_alert_has_passed_the_repeats_of_a_peer_leaves_those_to_the_peer(
    backlog_s, reserves, permit_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, paced(10, 60), peer_wait_s=15)
        await clock.sleep(58)
        sender.queue.period.set_peer(("first", 1), [clock.us_at(0)] * 7, 0)
        sender.queue.on_peer_backlog(clock.us_at(backlog_s), 0)
        sender.deliver(sender.begin())
        assert await sender.permit_s(sender.wait(reserves=reserves)) == permit_s

    run_virtual(main)
