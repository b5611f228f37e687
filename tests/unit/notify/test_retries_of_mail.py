"""Who gets a mail again while the mailbox of another recipient is full."""

import pytest

from amfast.model.notification import Notification
from tests.support.one_integration import (
    DOWN,
    ONE_IN_100_S,
    A,
    B,
    OneIntegration,
    no_longer_acknowledged,
    text_of,
)


class MailToTwo(OneIntegration):
    """Mails Ann, and Bob whose mailbox is full at first."""

    def __init__(self, **settings) -> None:
        super().__init__("email", **settings)
        self.full = {"bob"}
        self.mails: dict[str, list[str]] = {"ann": [], "bob": []}

    async def notify(self, notification: Notification) -> None:
        await super().notify(notification)
        for recipient in self.mails.keys() - self.full - notification.done:
            self.mails[recipient].append(text_of(notification.alerts))
            notification.done.add(recipient)
        if self.full:
            error = DOWN.reworded("mailbox full")
            error.is_partial = bool(notification.done)
            raise error


@pytest.mark.parametrize(
    ("alerts", "acknowledgement", "mails"),
    [
        ((A,), None, {"ann": ["a"], "bob": ["a"]}),
        ((A, B), None, {"ann": ["a", "a b"], "bob": ["a b"]}),
        ((A,), no_longer_acknowledged(A, 5), {"ann": ["a", "a"], "bob": ["a"]}),
    ],
)
def test_news_between_two_flushes_reaches_the_others_when_nobody_is_refused_any_more(
    alerts, acknowledgement, mails
):
    with MailToTwo() as node:
        node.flush(A, until_s=5)
        node.change(*alerts, acknowledged=acknowledgement)
        node.until(20)
        assert node.mails == {"ann": ["a"], "bob": []}
        node.full.clear()
        node.until(100)
        assert node.mails == mails


@pytest.mark.parametrize(("repeat_s", "mails"), [(10, ["a", "a"]), (60, ["a"])])
def test_the_next_flush_mails_the_others_again_only_if_a_repeat_is_due(repeat_s, mails):
    with MailToTwo() as node:
        node.flush(A, until_s=15)
        node.flush(A, repeat_interval_ns=repeat_s * 10**9, until_s=16)
        assert node.mails["ann"] == mails


def test_only_the_attempt_that_has_reached_somebody_counts_against_a_pace():
    with MailToTwo(pace=ONE_IN_100_S) as node:
        node.flush(A, until_s=99)
        assert node.tried_s == [0]
        node.until(110)
        assert len(node.tried_s) > 2


def test_a_mail_that_nobody_has_got_is_not_logged_as_partial():
    with MailToTwo() as node:
        node.full.add("ann")
        node.flush(A, until_s=1)
        assert node.nflog.record_of(node.key).partial is None
