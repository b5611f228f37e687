"""Mails."""

from __future__ import annotations

import re
import socket
from functools import lru_cache
from typing import Final

from xxhash import xxh3_64_intdigest

import amfast.receivers.smtp  # noqa: F401 - by the first mail it might have been upgraded
from amfast.config.kinds import Secret
from amfast.config.receivers.common import default
from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.model.timestamp import NS
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.mail import Login, Mail
from amfast.receivers.mail_addresses import mailboxes
from amfast.receivers.mail_client import MailClient
from amfast.receivers.mime import body, header
from amfast.receivers.notifier import Notifier, hidden, secrets_of
from amfast.receivers.payload import Pause
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.smtp_refusals import PerhapsTooManyError
from amfast.receivers.texts import Texts
from amfast.template.gotime import Time
from amfast.template.rendering import Renderer
from amfast.template.zones import Zone

FEW: Final = 500
"""Alerts that are told of where all of them are too many for a template or the server."""

_ALERTS_AT_ONCE: Final = 100
"""That a mail may have to be written without letting other things go on: some milliseconds."""

_SUBJECT: Final = default("email.default.subject")
_HTML: Final = default("email.default.html")
_DATE: Final = "Mon, 02 Jan 2006 15:04:05 -0700"
_DAY: Final = "2006-01-02"
_HASH_CHARS: Final = 16
_TROUBLE_CHARS: Final = 2000
_OURS: Final = ("Content-Type", "Content-Transfer-Encoding", "Mime-Version")
"""Headers that say how the body is written, which is not the configuration's to say."""


class Email(Notifier[EmailConfig]):
    """Mails to the addresses of one ``to``."""

    def __init__(
        self, config: EmailConfig, index: int, mail: MailClient, templates: Renderer, pause: Pause
    ) -> None:
        super().__init__(config, index, templates, pause)
        self._mail = mail
        self._login = (
            Login(config.auth_username, config.auth_identity, self._password, self._auth_secret)
            if config.auth_username
            else None
        )

    async def send(self, texts: Texts) -> None:
        """Mail those who lack the mail. The attempt fails while one of them is refused for the time being.

        A recipient who is refused for good fails it only if nobody has the mail.
        """
        config, has_it = self.config, texts.notification.done
        sender, recipients, problems = envelope(config, texts)
        errors: list[str] = []

        async def letter(size_max: int) -> bytes:
            written, errors[:] = await self._letter(texts, size_max)
            return written

        refused: dict[str, NotifyError] = {}
        waiting = [one for one in recipients if one not in has_it]
        while waiting:
            left = await self._mail.send(config, Mail(sender, waiting, letter, self._login), self._pause)
            has_it.update(one for one in waiting if one not in left)
            refused = {one: error for one, error in {**refused, **left}.items() if one not in has_it}
            if len(left) == len(waiting):
                break  # the server took nobody, so it was not their number that it refused
            waiting = [one for one, error in left.items() if isinstance(error, PerhapsTooManyError)]

        trouble = "; ".join([*map(str, refused.values()), *errors, *problems])
        trouble = trouble and cut_to_chars(hidden(trouble, secrets_of(config)), _TROUBLE_CHARS)
        if refused:
            soonest = min(refused.values(), key=lambda error: error.after_s)
            if len(refused) == len(recipients):
                raise soonest
            if not soonest.after_s:
                text = f"{len(recipients) - len(refused)} of {len(recipients)} recipients got the mail: {trouble}"
                raise NotifyError(text, retry=True, reason=soonest.reason)
        texts.notification.trouble = trouble

    async def _letter(self, texts: Texts, size_max: int) -> tuple[bytes, list[str]]:
        """See :func:`letter_of`."""

        def write(templates: Renderer) -> tuple[bytes, list[str]]:
            own = Texts(templates, texts.data, texts.notification)
            return letter_of(self.config, own, self.index, size_max)

        is_short = len(texts.data.alerts) <= _ALERTS_AT_ONCE
        return write(self._templates) if is_short else await self._templates.aside(write)

    def _password(self) -> str:
        config = self.config
        return self._given(config.auth_password, config.auth_password_file, "auth_password_file")

    def _auth_secret(self) -> str:
        config = self.config
        return self._given(config.auth_secret, config.auth_secret_file, "auth_secret_file")

    def _given(self, own: Secret | None, path: str, key: str) -> str:
        """The file goes before the secret itself; empty without either."""
        return self.secret(None if path else own, path, key) if path or own else ""


def envelope(config: EmailConfig, texts: Texts) -> tuple[str, list[str], list[str]]:
    """Who the mail is from, to whom it goes, each once, and what is wrong with others. Raises NotifyError."""
    senders, strange = mailboxes(texts.text(config.sender))
    if len(senders) != 1 or strange:
        why = strange[0] if strange else f"it has {len(senders)}"
        raise NotifyError(f"from has to be one address: {why}", retry=False)
    recipients, strange = mailboxes(texts.text(config.to))
    problems = [f"to: {problem}" for problem in strange]
    if not recipients:
        raise NotifyError(problems[0] if problems else "to: no address", retry=False)
    return senders[0].address, list(dict.fromkeys(box.address for box in recipients)), problems


def letter_of(config: EmailConfig, texts: Texts, index: int, size_max: int) -> tuple[bytes, list[str]]:
    """The mail, and what is wrong with it.

    Where all alerts are too many for a template or the server, it tells of the first.
    """
    told = FallbackTexts(texts)
    letter, errors = headers(config, told, index) + parts(config, told), told.errors
    if size_max and len(letter) > size_max:
        errors.append(f"the mail would have {len(letter)} bytes, and the server takes {size_max}")
    if errors and len(texts.data.alerts) > FEW:
        note = f" (the first {FEW} alerts)"
        letter = headers(config, told, index, note) + parts(config, FallbackTexts(texts.of_first(FEW)))
        errors.append(f"the mail tells of {FEW} alerts only")
    return letter, errors


def headers(config: EmailConfig, told: FallbackTexts, index: int, note: str = "") -> bytes:
    """All but those that say how the body is written. The note stands behind the subject."""
    now = told.texts.now
    own = {name: text for name, text in config.headers if name not in _OURS} if config.headers else {}
    found = {
        "Subject": told.text(own.pop("Subject", _SUBJECT), _SUBJECT).rstrip() + note,
        "Message-Id": _message_id(told.texts, index),
        "Date": _date(now.ns // NS, now.zone),
    }
    if config.threading.enabled:
        day = "" if config.threading.thread_by_date == "none" else now.format(_DAY)
        thread = f"<alert-{told.texts.group_hash[:_HASH_CHARS]}-{day}@alertmanager>"
        found |= {"References": thread, "In-Reply-To": thread}
    for name, text in {"To": config.to, "From": config.sender, **own}.items():
        if value := told.word(text).strip():
            found[name] = value
    return b"".join([header(name, value) for name, value in found.items()])


def parts(config: EmailConfig, told: FallbackTexts) -> bytes:
    """The rest of the mail."""
    found = []
    if config.text:
        found.append(("plain", told.text(config.text)))
    if config.html:
        found.append(("html", told.html(config.html, _HTML)))
    return body(found or [("plain", "")])  # a body without parts is none


def _message_id(texts: Texts, index: int) -> str:
    """The same in each attempt, so that a mail that was taken without our hearing of it is not shown twice."""
    told = texts.notification
    which = f"{told.receiver}\0{index}\0{told.group_key}".encode("utf-8", "surrogateescape")
    number = xxh3_64_intdigest(which)
    return f"<{told.now_ns}.{number}@{_host(socket.gethostname())}>"


@lru_cache(1)
def _host(name: str) -> str:
    """A host's name as an address can have it."""
    return re.sub(r"[^0-9A-Za-z.-]", "", name) or "localhost"


@lru_cache(1)
def _date(seconds: int, zone: Zone) -> str:
    """What headers say of a time; many mails go out in the same second."""
    return Time(seconds * NS, zone).format(_DATE)
