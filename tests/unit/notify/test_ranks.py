"""Which of the notifications that wait for one destination goes first."""

from copy import replace

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.model.pace import Pace
from amfast.notify.decision.case import REPEAT, SOME_RESOLVED, Due
from amfast.notify.log.record import Record
from amfast.notify.queue.urgency import RankClass, queue_order, rank_class_of, ranking
from amfast.runtime.slices import completed
from tests.support.alerts import alert
from tests.support.cases import case_of
from tests.support.flush_alerts import flushed_alerts
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.permits import KEY, Sender, due_with


def rank_of_new(*severities: str) -> int:
    return completed(ranking(due_with(*severities)))


def rank_of_reminder(severity: str) -> int:
    due = due_with(severity)
    return completed(ranking(replace(due, reason=REPEAT, reminders=frozenset(due.firing))))


def test_the_worst_new_alert_gives_a_notification_its_rank() -> None:
    assert rank_of_new("info", "critical", "warning") == rank_of_new("critical") < rank_of_new("warning")


def test_the_end_of_an_acknowledgement_follows_a_new_alert_of_its_severity() -> None:
    assert rank_of_new("warning") < rank_of_reminder("warning")


@pytest.mark.parametrize(("severity", "reserves"), [("critical", 0.5), ("warning", 1)])
def test_the_end_of_an_acknowledgement_gets_half_of_the_reserve_if_it_is_critical(severity, reserves) -> None:
    assert queue_order(rank_of_reminder(severity), 0, is_reminder=True)[1] == reserves


@pytest.mark.parametrize(
    ("was_other_notified", "is_repeat_due", "news"),
    [(False, False, RankClass.MISSED), (False, True, RankClass.REPEATED), (True, False, RankClass.RESOLVED)],
)
def test_an_alert_that_ended_in_line_goes_last_unless_its_message_has_more_to_say(
    was_other_notified, is_repeat_due, news
) -> None:
    alerts = flushed_alerts(alert(job="a"), *(alert(job=job, starts=-9, ends=-1) for job in "bc"))
    firing, missed, other = alerts.hashes
    notified = (firing, other) if was_other_notified else (firing,)
    entry = EntryFields(*KEY, 1, notified, (), b"", b"", 2)
    case = replace(case_of(record=Record(entry)), alerts=alerts, missed=frozenset({missed}))
    due = Due(case, (firing,), (missed, other), SOME_RESOLVED, alerts)
    assert rank_class_of(replace(due, is_repeat_due=is_repeat_due))[0] is news


def test_the_best_rank_and_the_longest_wait_alternate() -> None:
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, Pace(concurrency=1))
        risen = [sender.wait(rank=3, order_us=clock.us_at(-600)) for _ in range(2)]
        best = [sender.wait(rank=1) for _ in range(2)]
        for ticket in (best[0], risen[0], best[1], risen[1]):
            assert await sender.permit_s(ticket) == 0
            sender.deliver(ticket)

    run_virtual(main)
