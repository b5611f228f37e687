"""Which alerts the message to one integration has, and what it says of them."""

import pytest

from amfast.dispatch.flush import MARGIN_US
from amfast.model.notification import ESCALATION_LABEL, Need, Notification
from amfast.notify.decision.rules import decide
from amfast.notify.log.receiver_data import LEFT_OUT, NO_RESOLUTIONS, listed_in, texts_in
from amfast.notify.view.restored_alerts import RestoredAlerts
from tests.support.alerts import alert, at
from tests.support.flush_alerts import OneGroup
from tests.support.flushes import flush_at
from tests.support.one_integration import (
    GROUP,
    A,
    B,
    C,
    Late,
    OneIntegration,
    acknowledged,
    ended,
    hashes,
    no_longer_acknowledged,
    text_of,
)

ESCALATION = {"route_labels": {ESCALATION_LABEL: "15m"}}
FALLBACK = {"fallback_for": "pager", "is_fallback_due": True}


@pytest.mark.parametrize(("role", "text"), [({}, "a b"), (ESCALATION, "b"), (FALLBACK, "b")])
def test_a_message_lists_an_acknowledged_alert_unless_that_would_escalate_it(role, text):
    with OneIntegration(logged_as="fallback" if role is FALLBACK else "") as node:
        node.flush(B, acknowledged=acknowledged(A, B), until_s=1, **role)
        assert node.texts == [text]


@pytest.mark.parametrize(("role", "text"), [({}, "-a -b"), (ESCALATION, "-a")])
def test_an_escalation_resolves_only_what_it_has_announced(role, text):
    with OneIntegration() as node:
        node.flush(A, until_s=10, **role)
        node.flush(ended(A, 5), ended(B, 5), until_s=11, **role)
        assert node.texts == ["a", text]


@pytest.mark.parametrize(("only_changes", "text"), [(True, "a c"), (False, "a -b c")])
def test_a_message_of_changes_lacks_a_resolution_from_before_the_last_message(only_changes, text):
    with OneIntegration(only_changes=only_changes) as node:
        node.flush(A, until_s=10)
        node.flush(A, ended(B, -5), C, until_s=11)
        assert node.texts == ["a", text]


@pytest.mark.parametrize(("end_s", "messages"), [(5, 3), (25, 4)])
def test_a_resolution_of_an_earlier_message_is_news_only_with_a_later_end(end_s, messages):
    with OneIntegration() as node:
        node.flush(A, B, until_s=10)
        node.flush(A, ended(B, 5), until_s=20)
        node.flush(A, C, until_s=30)
        node.flush(A, ended(B, end_s), C, until_s=40)
        assert len(node.texts) == messages


def test_a_resolution_that_lingers_for_another_integration_is_left_out_and_the_entry_says_so():
    with OneIntegration() as node:
        node.flush(A, ended(B), until_s=10)
        node.flush(A, ended(B), C, lingering=hashes(B), until_s=20)
        assert node.texts == ["a -b", "a c"]
        assert listed_in(texts_in(node.nflog.peek(node.key).receiver_data), LEFT_OUT) == hashes(B)


@pytest.mark.parametrize("send_resolved", [True, False])
def test_an_entry_says_if_its_resolutions_were_not_sent(send_resolved):
    with OneIntegration(send_resolved=send_resolved) as node:
        node.flush(A, ended(B), until_s=1)
        assert (NO_RESOLUTIONS in texts_in(node.nflog.peek(node.key).receiver_data)) != send_resolved


@pytest.mark.parametrize(
    ("role", "is_page"),
    [({}, False), (ESCALATION, True), (FALLBACK, True), ({"acknowledged": acknowledged(B, A)}, True)],
)
def test_a_new_alert_must_be_noticed_if_it_pages_somebody_and_its_repeat_need_not(role, is_page):
    with OneIntegration() as node:
        node.flush(A, until_s=4000, **role)
        node.flush(A, until_s=4001, **role)
        assert [message.must_be_noticed for message in node.arrived] == [is_page, False]


@pytest.mark.parametrize(("new", "need"), [((), Need.UNANSWERED), ((B,), Need.REMINDED)])
def test_the_end_of_an_acknowledgement_is_news_that_gives_way_only_to_new_alerts(new, need):
    with OneIntegration() as node:
        node.flush(A, until_s=10)
        node.flush(A, *new, acknowledged=no_longer_acknowledged(A, 5), until_s=11)
        _, reminder = node.arrived
        assert reminder.must_be_noticed
        assert not reminder.known_firing
        assert reminder.need_of(*hashes(A)) == need


def test_an_acknowledgement_that_ends_while_a_message_is_on_its_way_pages_again():
    with OneIntegration() as node:
        node.answer(Late(8), None)
        node.flush(B, acknowledged=acknowledged(A, B), until_s=10)
        node.flush(A, B, acknowledged=no_longer_acknowledged(A, 5), until_s=11)
        assert node.texts == ["a b", "a b"]


def test_a_message_of_changes_does_not_put_off_the_repeat_of_all_alerts():
    class ListingChanges(OneIntegration):
        async def notify(self, notification: Notification) -> None:
            notification.listed = frozenset(notification.alerts.firing).difference(notification.known_firing)
            await super().notify(notification)

    with ListingChanges(only_changes=True) as node:
        node.flush(A, until_s=3000)
        node.flush(A, B, until_s=3700)
        node.flush(A, B, until_s=3701)
        assert node.tried_s == [0, 3000, 3700]


# The node was down from 10 s to 210 s, and the ends of its alerts include the 200 s that the start has lent them.

STARTED_S = 210
RESTARTED = RestoredAlerts([(at(10).ns, at(STARTED_S).ns)])
LAPSED = alert(starts=-60, ends=300, i="lapsed")
UNREPEATED = alert(starts=-60, ends=440, i="unrepeated")
LASTING = alert(starts=-60, ends=100_000, i="lasting")


def chosen_after_restart(node: OneIntegration, saved, notified, **role) -> str:
    """The alerts that a message may have, after a peer has notified some during the downtime."""
    before = OneGroup()
    before.post(*saved)
    node.until(50)
    node.hear_from_peer(*notified)
    node.until(STARTED_S)
    now_ns = node.clock.now_ns()
    alerts = before.begin_anew(now_ns).snapshot(now_ns).alerts()
    flush = flush_at(now_ns, group=node.groups[GROUP], group_key=GROUP, **role)
    chosen = decide(node.delivery.case(flush, alerts)).case.alerts
    node.delivery.begin(flush, alerts)  # This keeps the notes, and sends nothing yet.
    return text_of(chosen)


@pytest.mark.parametrize(
    ("logged_as", "role", "text"),
    [("", {}, ""), ("", ESCALATION, "unrepeated"), ("fallback", FALLBACK, "unrepeated")],
)
def test_only_an_entry_that_lists_all_alerts_casts_doubt_on_a_saved_one_that_it_lacks(logged_as, role, text):
    with OneIntegration(restored=RESTARTED, logged_as=logged_as) as node:
        assert chosen_after_restart(node, [UNREPEATED], [A], **role) == text


def test_a_notified_alert_that_has_lapsed_in_the_downtime_is_left_out_and_its_resolution_is_owed():
    with OneIntegration(restored=RESTARTED) as node:
        assert chosen_after_restart(node, [LAPSED, LASTING], [LAPSED]) == "lasting"
        assert node.nflog.record_of(node.key).pending == hashes(LAPSED)


@pytest.mark.parametrize(
    ("logged_as", "role", "is_owed"), [("", {}, True), ("", ESCALATION, False), ("fallback", FALLBACK, False)]
)
def test_an_unnotified_alert_that_has_lapsed_is_owed_to_the_first_receiver_only(logged_as, role, is_owed):
    with OneIntegration(restored=RESTARTED, logged_as=logged_as) as node:
        assert chosen_after_restart(node, [LAPSED], [A], **role) == ""
        assert bool(node.nflog.record_of(node.key).owed) == is_owed


@pytest.mark.parametrize(
    ("saved", "notified", "wait_s"),
    [
        ([LASTING], [A], None),
        ([UNREPEATED], [A], 10),
        ([LAPSED], [LAPSED], 10),
        ([UNREPEATED, LASTING], [A], 120),
    ],
)
def test_a_group_looks_for_repeats_after_two_minutes_or_soon_if_nothing_surely_fires(saved, notified, wait_s):
    with OneIntegration(restored=RESTARTED) as node:
        chosen_after_restart(node, saved, notified)
        expected_us = None if wait_s is None else node.clock.us_at(STARTED_S + wait_s) + MARGIN_US
        assert node.groups[GROUP].flush_by_us == expected_us
