"""When a mail is tried again, and who gets it again while the mailbox of another recipient is full."""

from collections.abc import Mapping
from email import message_from_bytes
from email.message import Message
from itertools import pairwise
from typing import Any

import pytest
from aiosmtplib import SMTPResponseException

from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Format, Mail
from amfast.receivers.mail.errors import message_refusal, refusal
from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    FALLBACK,
    LISTING,
    acknowledge,
    attempts_s,
    fire,
    history_of,
    integration,
    one_receiver,
)

ANN, BOB = "ann@x.example", "bob@x.example"
FULL = SMTPResponseException(450, "4.2.2 mailbox full")
BUSY = SMTPResponseException(451, "4.3.0 try again later")
NO_SUCH_USER = SMTPResponseException(550, "5.1.1 no such user")
WRONG_PASSWORD = SMTPResponseException(535, "5.7.8 wrong password")
GARBLED = SMTPResponseException(-1, "")
"""After this reply, the server may have the mail."""


class MailToTwo:
    """The mail client of some nodes. ``replies`` fail the next whole mails, and the last is repeated."""

    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self.full: set[str] = set()
        self.replies: list[SMTPResponseException | None] = [None]
        self.attempts: list[tuple[float, Message]] = []
        self.boxes: dict[str, list[str]] = {ANN: [], BOB: []}

    @property
    def attempts_s(self) -> list[float]:
        return [at_s for at_s, _ in self.attempts]

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        message = message_from_bytes(await mail.render(Format()))
        self.attempts.append((self._nodes.elapsed_s, message))
        if reply := self.replies.pop(0) if len(self.replies) > 1 else self.replies[0]:
            raise message_refusal(config.smarthost, reply)
        for recipient in mail.recipients.keys() - self.full:
            self.boxes[recipient].append(message["Subject"].partition(": ")[2].rstrip("."))
        return {
            one: refusal(config.smarthost, "the recipient", FULL)
            for one in self.full & mail.recipients.keys()
        }


def mailing(**options: Any) -> tuple[Nodes, MailToTwo]:
    email = integration("email", to=f"{ANN}, {BOB}", headers={"Subject": LISTING})
    nodes = one_receiver(email, **{"group_interval": "5m", **options})
    nodes.mail = mail = MailToTwo(nodes)
    return nodes, mail


@pytest.mark.parametrize(
    ("change", "boxes"),
    [
        ("none", {ANN: ["a"], BOB: ["a"]}),
        ("a new alert", {ANN: ["a", "a b"], BOB: ["a b"]}),
        ("the end of an acknowledgement", {ANN: ["a", "a"], BOB: ["a"]}),
    ],
)
def test_a_change_between_two_flushes_reaches_the_others_when_nobody_is_rejected_any_more(change, boxes):
    nodes, mail = mailing()
    with nodes:
        mail.full.add(BOB)
        fire(nodes, "a")
        nodes.until_elapsed(5)
        if change == "a new alert":
            fire(nodes, "b")
        elif change == "the end of an acknowledgement":
            acknowledge(nodes, "a", "1m")
        nodes.until_elapsed(20)
        assert mail.boxes == {ANN: ["a"], BOB: []}
        mail.full.clear()
        nodes.until_elapsed(100)
        assert mail.boxes == boxes


@pytest.mark.parametrize(("repeat", "mails"), [("10s", ["a", "a"]), ("1m", ["a"])])
def test_the_next_flush_mails_the_others_again_only_if_a_repeat_is_due(repeat, mails):
    nodes, mail = mailing(group_interval="15s", repeat_interval=repeat)
    with nodes:
        mail.full.add(BOB)
        fire(nodes, "a")
        nodes.until_elapsed(16)
        assert mail.boxes[ANN] == mails


def test_only_the_attempt_that_has_reached_somebody_counts_against_a_pace():
    nodes, mail = mailing(extra={"pace": "1/100s"})
    with nodes:
        mail.full.add(BOB)
        fire(nodes, "a")
        nodes.until_elapsed(99)
        assert len(mail.attempts) == 1
        nodes.until_elapsed(110)
        assert len(mail.attempts) > 2


@pytest.mark.parametrize(("full", "is_partial"), [({BOB}, True), ({ANN, BOB}, False)])
def test_a_mail_that_nobody_has_got_is_not_recorded_as_partial(tmp_path, full, is_partial):
    nodes, mail = mailing(history=tmp_path)
    with nodes:
        mail.full = full
        fire(nodes, "a")
        (failure,) = history_of(nodes, "failed")
        assert ("partly" in failure) == is_partial


@pytest.mark.parametrize(
    ("reply", "is_probed"), [(BUSY, True), (WRONG_PASSWORD, False), (NO_SUCH_USER, False)]
)
def test_a_mail_server_is_not_probed_every_ten_seconds_with_what_it_rejects(reply, is_probed):
    nodes, mail = mailing()
    with nodes:
        mail.replies = [reply]
        fire(nodes, "a")
        nodes.until_elapsed(200)
        assert (max(later - earlier for earlier, later in pairwise(mail.attempts_s)) < 14) == is_probed


@pytest.mark.parametrize(("reply", "fallback_s"), [(NO_SUCH_USER, 0), (WRONG_PASSWORD, 0), (BUSY, 30)])
def test_a_permanent_rejection_reaches_the_fallback_at_once_although_the_mail_is_retried(reply, fallback_s):
    nodes, mail = mailing(extra=FALLBACK)
    with nodes:
        mail.replies = [reply]
        fire(nodes, "a")
        nodes.until_elapsed(35)
        assert attempts_s(nodes, "backup") == pytest.approx([fallback_s], abs=1)
        assert len(mail.attempts) > 1


@pytest.mark.parametrize(("new", "is_same"), [("", True), ("b", False)])
def test_a_retry_keeps_the_id_of_its_mail_unless_the_alerts_have_changed(new, is_same):
    nodes, mail = mailing()
    with nodes:
        mail.replies = [BUSY, None]
        fire(nodes, "a")
        fire(nodes, new)
        nodes.until_elapsed(1)
        first, second = (message["Message-Id"] for _, message in mail.attempts)
        assert (first == second) == is_same


@pytest.mark.parametrize(("reply", "mails"), [(BUSY, ["a"]), (GARBLED, ["a", "a"])])
def test_an_alert_that_fires_again_is_mailed_again_if_its_resolution_may_have_arrived(reply, mails):
    nodes, mail = mailing(group_interval="10s")
    with nodes:
        mail.replies = [None, reply, None]
        fire(nodes, "a", ends_in_s=5)
        nodes.until_elapsed(10.1)
        fire(nodes, "a")
        nodes.until_elapsed(25)
        assert mail.boxes[ANN] == mails
