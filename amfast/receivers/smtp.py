"""How mails are handed to a server: it hears who they are from and to, and gets them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from amfast._ext.smtp_replies import Reply
from amfast._ext.template.escape import dots_doubled
from amfast.model import notification
from amfast.model.notification import NotifyError
from amfast.receivers.mime import ascii_address
from amfast.receivers.payload import Pause
from amfast.receivers.smtp_connection import ANSWER_S
from amfast.receivers.smtp_refusals import FINAL, GONE, ConnectionOverError, recipient_refusal, refusal
from amfast.receivers.smtp_session import Session

THERE_S: Final = 2.0
"""How long it may take to say that it still listens, before it is called anew: a page must not wait for that."""
VERDICT_S_MIN: Final = 60.0
"""The least that it gets for the answer to a whole mail, which it may look for viruses first."""

_BYTES_A_STEP: Final = 128 << 10
_SEND_IT: Final = 354
_TAKEN: Final = (250, 251, 252)
_ONLY_ASCII: Final = Reply(550, b"it knows only ASCII in addresses")
_DATA: Final = b"DATA\r\n"
_STRANGER: Final = "nobody has logged in, see auth_username"


def verdict_s() -> float:
    """How long a server may take for the answer to a whole mail.

    RFC 5321 has ten minutes, as who gives up earlier may send it twice. But then a page would come a flush late.
    """
    return max(notification.ANSWER_S.get(), VERDICT_S_MIN)


class Server:
    """A mail server that takes mails one after the other. Whatever it is asked may raise NotifyError."""

    def __init__(self, session: Session) -> None:
        self._connection = session.hand_over()
        self._where = session.where
        self._offers = session.offers
        self._wants_login = bool(session.ways) and not session.is_logged_in
        self.may_stay = False
        """Whether the last that it was asked was to take a mail, and it took it for all recipients without delay."""
        self.leave = self._connection.leave

    @property
    def size_max(self) -> int:
        """Bytes that a mail may have; 0 if the server does not say."""
        size = self._offers.get("size", "")
        return int(size) if size.isdecimal() else 0

    def _answer(self, heard: Sequence[Reply], place: int, what: str) -> Reply:
        """Raises ConnectionOverError where there is none, and where the server says that it goes."""
        if place >= len(heard):
            raise ConnectionOverError(self._silence(what), retry=True)
        if heard[place].code == GONE:
            raise refusal(self._where, what, heard[place])
        return heard[place]

    def _silence(self, what: str) -> str:
        """Why there is no answer."""
        why = "does not answer to" if self._connection.is_over else "closed the connection on"
        return f"{self._where} {why} {what}"

    async def take(
        self, sender: str, recipients: Sequence[str], letter: bytes, pause: Pause
    ) -> Mapping[str, NotifyError]:
        """Hand a mail over, which is lines of ASCII.

        Returns the recipients that are refused, and why. Where these are all, nobody has the mail. Raises
        ConnectionOverError where the connection ends before the server gets the mail.
        """
        loop = self._connection.loop
        began_s, answer_s = loop.time(), THERE_S if self.may_stay else ANSWER_S
        self.may_stay = False
        commands, asked, refused = self._envelope(sender, recipients)
        heard = await self._begin(commands, letter, answer_s)
        for place, name in enumerate((sender, *asked)):
            if place < len(heard) and heard[place].code in _TAKEN:
                continue
            error = self._against(heard, place, f"the {'recipient' if place else 'sender'} {name}")
            if not place:
                raise error
            refused[name] = error
        if len(refused) == len(recipients):
            if heard[-1].code == _SEND_IT:  # all the same: an empty mail is to nobody (RFC 2920)
                self._connection.say(b".\r\n")
            return refused
        answer = self._answer(heard, len(commands), "the mail")
        begun_s = self._connection.followed_s or loop.time()
        if answer.code == _SEND_IT:
            verdict = (
                heard[len(commands) + 1 :] if self._connection.followed_s else await self._send(letter, pause)
            )
            if not verdict:
                raise NotifyError(self._silence("the mail"), retry=True)
            answer = verdict[0]
        if answer.code not in _TAKEN:
            raise refusal(self._where, "the mail", answer)
        self.may_stay = begun_s - began_s < THERE_S / 2 and not refused
        return refused

    def _envelope(
        self, sender: str, recipients: Sequence[str]
    ) -> tuple[Sequence[bytes], Sequence[str], dict[str, NotifyError]]:
        """The commands that name all, the recipients among them, and those whose letters the server does not know."""
        if (sender + "".join(recipients)).isascii():  # as nearly always
            return _naming(sender, recipients), recipients, {}
        start, *others = [_ascii_if_possible(one) for one in (sender, *recipients)]
        if start.isascii() and "".join(others).isascii():
            return _naming(start, others), recipients, {}
        knows_all = "smtputf8" in self._offers
        if not (start.isascii() or knows_all):
            raise refusal(self._where, f"the sender {sender}", _ONLY_ASCII)
        refused = {
            recipient: refusal(self._where, f"the recipient {recipient}", _ONLY_ASCII)
            for recipient, address in zip(recipients, others, strict=True)
            if not (address.isascii() or knows_all)
        }
        asked = [one for one in recipients if one not in refused]
        known = [one for one in others if one.isascii() or knows_all]
        return _naming(start, known, " SMTPUTF8" if knows_all else ""), asked, refused

    async def _begin(self, commands: Sequence[bytes], letter: bytes, answer_s: float) -> list[Reply]:
        """Say who a mail is from and to, and that it comes.

        Where the server takes several commands at once, that is one step, and the letter follows if it is short.
        """
        connection = self._connection
        if "pipelining" in self._offers:
            follows = dots_doubled(letter) + b".\r\n" if len(letter) <= _BYTES_A_STEP else None
            said = b"".join([*commands, _DATA])
            connection.say(said, len(commands) + 1, following=follows, following_s=verdict_s())
            return await connection.hear(answer_s)
        heard: list[Reply] = []
        for command in commands:
            connection.say(command, 1)
            answers = await connection.hear(answer_s)
            heard += answers
            if not answers or heard[0].code not in _TAKEN or answers[0].code == GONE:
                return heard
            answer_s = ANSWER_S
        if any(one.code in _TAKEN for one in heard[1:]):
            connection.say(_DATA, 1)
            heard += await connection.hear(ANSWER_S)
        return heard

    def _against(self, heard: Sequence[Reply], place: int, what: str) -> NotifyError:
        """What the server has against an address. Raises ConnectionOverError."""
        answer = self._answer(heard, place, what)
        is_about_address = answer.said.startswith(b"5.1.")
        is_final = answer.code // 100 == FINAL
        hint = _STRANGER if self._wants_login and is_final and not is_about_address else ""
        return (recipient_refusal if place else refusal)(self._where, what, answer, hint)

    async def _send(self, letter: bytes, pause: Pause) -> Sequence[Reply]:
        """Send a mail in pieces that begin lines, as it may have megabytes. Returns the verdict, if there is one."""
        connection, end = self._connection, 0
        try:
            while end < len(letter) and not (end and connection.is_answered):  # refused in the midst
                start, left = end, len(letter) - end
                end += (
                    left
                    if left <= _BYTES_A_STEP
                    else letter.rindex(b"\n", end, end + _BYTES_A_STEP) + 1 - end
                )
                last = b".\r\n" if end == len(letter) else b""
                connection.say(dots_doubled(letter[start:end]) + last, 0 if start else 1)
                if not last:
                    await pause()
            return await connection.hear(verdict_s())
        finally:
            if end < len(letter):
                connection.abort()  # what is still to be sent would complete the mail


def _naming(sender: str, recipients: Sequence[str], option: str = "") -> list[bytes]:
    """The commands that say who a mail is from and to."""
    commands = [f"MAIL FROM:<{sender}>{option}\r\n", *[f"RCPT TO:<{one}>\r\n" for one in recipients]]
    return [command.encode("utf-8", "replace") for command in commands]


def _ascii_if_possible(address: str) -> str:
    try:
        return ascii_address(address)
    except ValueError:
        return address
