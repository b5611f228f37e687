"""What the queues and outboxes of a cluster tell each other through the notification log, and what they forget."""

import asyncio
import random
from copy import replace

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.model.pace import UNPACED, Destination, Pace, Rate
from amfast.notify.log.facts import Fact
from amfast.notify.log.fallback_names import logged_as_fallback, notified_and_owner
from amfast.notify.log.log_keys import log_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.queue import rate_log
from amfast.notify.queue.queues import Queues
from amfast.notify.sending.outbox import Outbox
from tests.support.cases import set_notes
from tests.support.fallbacks import OTHER, A, fail_only_a, pager_down
from tests.support.flushes import HOUR_NS
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.permits import CRITICAL, DOWN, KEY, WARNING, Sender, due_with, paced


class Member(Sender):
    """The queues, the outbox and the log of a node with one destination."""

    def __init__(self, clock: VirtualClock, name: str, pace: Pace = UNPACED, stored: bytes = b"") -> None:
        super().__init__(clock, pace)
        self.log = NotificationLog(clock=clock, retention_ns=120 * HOUR_NS)
        self.log.sign_as(name)
        self.log.load(stored)
        self.queues = Queues(clock, self.log, random.Random(name), lambda: self.peer_wait_s)
        self.outbox = Outbox(clock, self.log, self.queues)
        self.destination = Destination("webhook", b"chat", pace)
        self.queues.integrations = {KEY[1:]: (self.destination, False)}
        self.queue = self.queues.of(self.destination)

    def send(self) -> None:
        self.deliver(self.begin())
        self.queues.report_use(self.destination, is_delivered=True)

    def meet_many_destinations(self) -> None:
        for number in range(1100):
            self.queues.of(Destination("webhook", b"%d" % number))


def pair(clock: VirtualClock, pace: Pace = UNPACED) -> tuple[Member, Member]:
    """Two members. The second gets the entries of the first at once."""
    first, second = Member(clock, "first", pace), Member(clock, "second", pace)
    first.log.on_change = second.log.merge
    return first, second


def test_a_restart_remembers_how_much_of_a_rate_is_used() -> None:
    async def main(clock: VirtualClock) -> None:
        before = Member(clock, "first", paced(1, 60))
        before.send()
        await clock.sleep(20)
        after = Member(clock, "first", paced(1, 60), stored=marshalled(before.log))
        assert await after.permit_s(after.wait()) == 60

    run_virtual(main)


def test_a_peer_knows_of_each_attempt_before_it_is_made_and_the_first_does_not_wait_for_that() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, paced(10, 60))
        first.begin()
        await first.queues.report_attempt(first.destination)
        assert clock.elapsed_s == 0
        first.begin()
        await first.queues.report_attempt(first.destination)
        assert second.fill() == 6

    run_virtual(main)


@pytest.mark.parametrize(("answer_s", "entries", "turn_s"), [(0.2, 1, 60.5), (3, 2, 63)])
def test_a_quick_answer_needs_no_second_report_and_no_peer_sends_too_soon(answer_s, entries, turn_s) -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, paced(1, 60))
        reports = []
        rate_log.RATE_USE.watch(second.log, reports.append)
        ticket = first.begin()
        await first.queues.report_attempt(first.destination)
        await clock.sleep(answer_s)
        first.deliver(ticket)
        first.queues.report_delivery(first.destination, ticket.began_us)
        assert await second.permit_s(second.wait()) == turn_s
        assert len(reports) == entries

    run_virtual(main)


def test_a_quick_answer_is_reported_if_it_names_a_rate_or_ends_a_hang() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, Pace(is_announced=True))

        async def deliver_quickly() -> None:
            ticket = first.begin()
            await first.queues.report_attempt(first.destination)
            first.queue.on_announced(Rate(100, 60))
            first.deliver(ticket)
            first.queues.report_delivery(first.destination, ticket.began_us)
            await clock.sleep(1)

        await deliver_quickly()
        assert second.queue.announced == Rate(100, 60)
        first.fill()
        await first.queues.report_attempt(first.destination)
        await clock.sleep(11)
        assert second.queue.hanging_peers
        await deliver_quickly()
        assert not second.queue.hanging_peers

    run_virtual(main)


def test_a_peer_learns_of_a_burst_in_two_reports() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, paced(10, 60))
        reports = []
        rate_log.RATE_USE.watch(second.log, reports.append)
        for _ in range(5):
            first.send()
        await clock.sleep(1)
        assert (len(reports), second.fill()) == (2, 3)

    run_virtual(main)


def test_the_reports_of_a_rate_leave_no_notes_in_the_log() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, paced(10, 60))
        for _ in range(3):
            first.send()
            await clock.sleep(1)
        assert [*first.log.rows(), *second.log.rows()] == []

    run_virtual(main)


def test_nothing_is_reported_without_a_rate_or_a_backlog() -> None:
    async def main(clock: VirtualClock) -> None:
        member = Member(clock, "first")
        await member.queues.report_attempt(member.destination)
        member.send()
        await clock.sleep(1)
        assert not marshalled(member.log)

    run_virtual(main)


@pytest.mark.parametrize(
    ("is_delivered", "queued", "at_peer", "turn_s"),
    [
        (True, WARNING, WARNING, 16),
        (True, WARNING, CRITICAL, 1),
        (True, CRITICAL, CRITICAL, 16),
        (False, CRITICAL, CRITICAL, 1),
    ],
)
def test_a_peer_leaves_a_backlog_to_a_node_that_delivers_it(is_delivered, queued, at_peer, turn_s) -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, Pace(concurrency=1))
        second.peer_wait_s = 15
        attempt = first.begin()
        first.wait(reserves=queued)
        await clock.sleep(1)
        first.queue.end(attempt, is_counted=is_delivered)
        first.queues.report_use(first.destination, is_delivered=is_delivered)
        assert await second.permit_s(second.wait(reserves=at_peer)) == turn_s

    run_virtual(main)


@pytest.mark.parametrize(("answer_s", "at_once"), [(1, 7), (20, 1)])
def test_when_a_node_hangs_its_peer_sends_one_at_a_time_until_it_gets_a_quick_answer(
    answer_s, at_once
) -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, paced(10, 300))
        first.fill()
        await first.queues.report_attempt(first.destination)
        attempt = second.wait()
        assert 10 <= await second.permit_s(attempt) < 11
        assert second.fill() == 0
        await clock.sleep(answer_s)
        second.deliver(attempt)
        assert second.fill() == at_once

    run_virtual(main)


def test_each_message_counts_once_whether_or_not_its_sender_reports_its_use_of_the_rate() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, paced(10, 60))
        first.send()
        first.log.record(KEY, {1}, (), HOUR_NS)
        go_log = NotificationLog(clock=clock, retention_ns=HOUR_NS)
        go_log.on_change = second.log.merge
        for group_key in (b"a", b"b", b"c"):
            go_log.record(KEY._replace(group_key=group_key), {1}, (), HOUR_NS)
        assert second.fill() == 4

    run_virtual(main)


@pytest.mark.parametrize(
    ("firing", "send_resolved", "is_over"), [((1,), False, True), ((), True, True), ((), False, False)]
)
def test_the_entry_of_a_peer_ends_an_outage_only_if_a_message_was_sent_for_it(
    firing, send_resolved, is_over
) -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock)
        second.queues.integrations = {KEY[1:]: (second.destination, send_resolved)}
        second.fail(second.begin(), DOWN)
        outage = second.queue.outage
        first.log.record(KEY, firing, (2,), HOUR_NS)
        assert outage.is_over == is_over

    run_virtual(main)


@pytest.mark.parametrize(("behind_s", "counted_s"), [(0, 300), (30, 300), (200, 100)])
def test_a_message_counts_for_a_whole_period_if_the_clock_of_its_sender_is_up_to_two_minutes_behind(
    behind_s, counted_s
) -> None:
    async def main(clock: VirtualClock) -> None:
        slow_clock = VirtualClock(asyncio.get_running_loop())
        slow_clock.skew_ns = -behind_s * 10**9
        first, second = Member(slow_clock, "first", paced(1, 300)), Member(clock, "second", paced(1, 300))
        await clock.sleep(60)
        first.send()
        second.log.merge(marshalled(first.log))
        assert await second.permit_s(second.wait()) == 60 + counted_s

    run_virtual(main)


def test_a_long_report_is_small_and_has_the_latest_arrivals_exactly_and_none_too_early() -> None:
    async def main(clock: VirtualClock) -> None:
        member = Member(clock, "first")
        arrivals_us = [clock.us_at(second) for second in range(-1000, 0)]
        use = rate_log.RateUse(arrivals_us, 0, 0, Rate(1000, 3600))
        rate_log.record_use(member.log, clock, member.destination, 1, use, 3600 * 10**6)
        (report,) = rate_log.RATE_USE.all(member.log)
        read = rate_log.read_use(report, clock, is_fresh=True)
        assert len(marshalled(member.log)) < 1400
        assert read.announced == use.announced
        assert read.arrivals_us[-50:] == pytest.approx(arrivals_us[-50:], abs=1000)
        assert all(read_us >= true_us for read_us, true_us in zip(read.arrivals_us, arrivals_us, strict=True))

    run_virtual(main)


@pytest.mark.parametrize("announced", [(5, 0), (0, 60)])
def test_half_of_an_announced_rate_is_ignored(announced) -> None:
    async def main(clock: VirtualClock) -> None:
        log = Member(clock, "first").log
        rate_log.RATE_USE.put(log, KEY, rate_log.RateReport(0, [], announced=announced), HOUR_NS)
        assert rate_log.read_use(rate_log.RATE_USE.get(log, KEY), clock, is_fresh=True).announced is None

    run_virtual(main)


def test_what_a_peer_has_delivered_while_an_attempt_hung_is_not_undelivered() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock)
        due = due_with("critical", "warning")
        delivered, undelivered = due.firing
        first.log.record(KEY, {delivered}, (), HOUR_NS)
        second.outbox.keep_place(due)
        assert second.log.record_of(KEY).undelivered == {undelivered}

    run_virtual(main)


def test_an_alert_that_fires_again_is_undelivered_although_the_last_message_had_it_as_resolved() -> None:
    async def main(clock: VirtualClock) -> None:
        member, due = Member(clock, "first"), due_with("critical")
        member.log.record(KEY, (), due.firing, HOUR_NS)
        member.outbox.keep_place(replace(due, case=due.case.with_record(member.log.record_of(KEY))))
        assert member.log.record_of(KEY).undelivered == set(due.firing)

    run_virtual(main)


def test_the_entry_of_a_peer_frees_only_the_place_of_its_own_key() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock)
        due = due_with("critical")
        for receiver in ("team", "sms"):
            second.outbox.keep_place(
                replace(due, case=replace(due.case, key=KEY._replace(receiver=receiver)))
            )
        first.log.record(KEY, due.firing, (), HOUR_NS)
        assert [key.receiver for key in second.outbox.places] == ["sms"]

    run_virtual(main)


def test_the_notification_of_a_peer_takes_its_alerts_out_of_the_backlog_of_the_fallback() -> None:
    pager, fallback = (
        log_key("{}:{}", name, "webhook", 0) for name in ("pager", logged_as_fallback("sms", "pager"))
    )
    with pager_down(2) as (nodes, _, _):
        first, second = (node.app.nflog for node in nodes.nodes)

        async def notify() -> None:
            first.record(pager, {1}, (), HOUR_NS)

        set_notes(second, fallback, undelivered={1, 2})
        nodes._within(0, notify())
        nodes.pass_s(1)
        assert second.record_of(fallback).undelivered == {2}


@pytest.mark.parametrize("has_ended", [False, True], ids=["firing", "in the backlog"])
@pytest.mark.parametrize(("does_last", "due_s"), [(True, 120), (False, 180)])
def test_an_older_outage_brings_a_fallback_forward_only_while_it_lasts(does_last, due_s, has_ended) -> None:
    with pager_down(interval="10s") as (nodes, _, sms):
        nodes.post(OTHER)
        nodes.until_elapsed(60)
        nodes.post(A, ends_in_s=5 if has_ended else 9999)
        nodes.until_elapsed(90)
        if not does_last:
            fail_only_a(nodes)
        nodes.until_elapsed(200)
    of_a = [one.at_s for one in sms.arrived if one.message["commonLabels"] == A]
    assert of_a[0] == pytest.approx(due_s, abs=1.5)


@pytest.mark.parametrize(
    ("use", "per_s", "after_s", "is_kept"),
    [
        (Member.send, 60, 7200, False),
        (Member.send, 60, 600, True),
        (Member.send, 86_400, 7200, True),
        (Member.begin, 60, 7200, True),
        (lambda member: member.wait(until_s=9000), 60, 7200, True),
    ],
    ids=["idle", "used lately", "within its period", "in flight", "waiting"],
)
def test_among_many_destinations_only_idle_ones_are_forgotten(use, per_s, after_s, is_kept) -> None:
    async def main(clock: VirtualClock) -> None:
        member = Member(clock, "first", paced(1, per_s))
        use(member)
        await clock.sleep(after_s)
        member.meet_many_destinations()
        assert (member.queues.of(member.destination) is member.queue) == is_kept

    run_virtual(main)


@pytest.mark.parametrize(("days", "is_kept"), [(1, True), (3, False)])
def test_a_notification_that_nobody_sends_keeps_its_place_for_two_days(days, is_kept) -> None:
    async def main(clock: VirtualClock) -> None:
        member, due = Member(clock, "first"), due_with("critical")
        member.outbox.keep_place(due)
        await clock.sleep(days * 86_400)
        for number in range(1100):
            key = KEY._replace(group_key=b"%d" % number)
            member.outbox.keep_place(replace(due, case=replace(due.case, key=key)))
        assert (KEY in member.outbox.places) == is_kept

    run_virtual(main)


def test_only_the_entry_of_a_fallbacks_notification_names_two_receivers():
    assert notified_and_owner("sms (fallback of pager)") == ("sms", "pager")
    for name in ("pager", "pager (night)"):
        assert notified_and_owner(name) == (name, name)


@pytest.mark.parametrize("count", [0, 1, 50, 51, 1000, 10_000])
def test_a_report_of_any_number_of_arrivals_is_small_and_makes_none_older(count: int) -> None:
    async def main(clock: VirtualClock) -> None:
        await clock.sleep(3600)
        rng, nflog = random.Random(count), NotificationLog(clock=clock, retention_ns=10**15)
        arrivals_us = sorted(clock.us_at(rng.uniform(0, 3600)) for _ in range(count))
        use = rate_log.RateUse(arrivals_us, clock.us_at(3000), 0, None)
        rate_log.record_use(nflog, clock, Destination("wechat", b"digest"), 7, use, 3600 * 10**6)
        read = rate_log.read_use(next(rate_log.RATE_USE.all(nflog)), clock, is_fresh=False)
        assert len(marshalled(nflog)) < 1100
        assert all(later >= true for later, true in zip(read.arrivals_us, arrivals_us, strict=True))
        assert (read.busy_us, read.urgent_us) == (pytest.approx(use.busy_us, abs=1000), 0)

    run_virtual(main)


def test_a_report_from_a_wrong_clock_or_with_odd_content_blocks_no_destination_for_long() -> None:
    async def main(clock: VirtualClock) -> None:
        ahead_ns = clock.now_ns() + 10**17
        report = rate_log.RateReport(2**64 - 1, [(0, 2**64 - 1)] * 999, busy_ms=10**15, announced=(0, 2**63))
        entry = EntryFields(b"00", "(rate use)", "slack", 1, ahead_ns, (), (), b"", b"", 0)
        use = rate_log.read_use(Fact(report, entry), clock, is_fresh=False)
        assert len(use.arrivals_us) < 100_000
        assert max(*use.arrivals_us, use.busy_us) <= clock.us_at(1.001)
        assert (use.urgent_us, use.announced) == (0, None)

    run_virtual(main)
