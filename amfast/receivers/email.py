"""The email receiver: it renders a notification as a mail, and tracks which recipients have it."""

from __future__ import annotations

import re
import socket
from functools import lru_cache
from typing import Final

from xxhash import xxh3_64_intdigest

from amfast.config.kinds import Secret
from amfast.config.receivers.common import default
from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.model.timestamp import NS
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.mail.addresses import mailboxes
from amfast.receivers.mail.client import Credentials, Mail, MailClient
from amfast.receivers.mail.errors import RecipientLimitError
from amfast.receivers.mail.mime import body, header
from amfast.receivers.notifier import Notifier, hidden, secrets_of
from amfast.receivers.payload import Pause
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.texts import Texts
from amfast.template.gotime import Time
from amfast.template.rendering import Renderer
from amfast.template.zones import Zone

SHORTENED_ALERTS: Final = 500
"""A mail lists this many alerts if all of them are too many for a template or the server."""

_INLINE_ALERTS_MAX: Final = 100
"""A mail of up to this many alerts is rendered on the event loop, which takes some milliseconds."""

_SUBJECT: Final = default("email.default.subject")
_HTML: Final = default("email.default.html")
_DATE: Final = "Mon, 02 Jan 2006 15:04:05 -0700"
_DAY: Final = "2006-01-02"
_HASH_CHARS: Final = 16
_TROUBLE_CHARS: Final = 2000
_MIME_HEADERS: Final = ("Content-Type", "Content-Transfer-Encoding", "Mime-Version")
"""These headers describe the encoding of the body, so the configuration cannot set them."""


class Email(Notifier[EmailConfig]):
    """Sends mails to the recipients of one entry of ``email_configs``."""

    def __init__(
        self, config: EmailConfig, index: int, mail: MailClient, templates: Renderer, pause: Pause
    ) -> None:
        super().__init__(config, index, templates, pause)
        self._mail = mail
        self._credentials = (
            Credentials(config.auth_username, config.auth_identity, self._password, self._auth_secret)
            if config.auth_username
            else None
        )

    async def send(self, texts: Texts) -> None:
        """Deliver the mail to the recipients who do not have it yet.

        A temporary refusal of a recipient fails the attempt. A permanent one does so only if nobody has the mail.
        """
        config, delivered = self.config, texts.notification.done
        sender, recipients, problems = envelope(config, texts)
        errors: list[str] = []

        async def render(size_max: int) -> bytes:
            message, errors[:] = await self._render(texts, size_max)
            return message

        refused: dict[str, NotifyError] = {}
        waiting = [one for one in recipients if one not in delivered]
        while waiting:
            left = await self._mail.send(config, Mail(sender, waiting, render, self._credentials))
            delivered.update(one for one in waiting if one not in left)
            refused = {one: error for one, error in {**refused, **left}.items() if one not in delivered}
            if len(left) == len(waiting):
                break  # The server accepted nobody, so the number of recipients was not the cause.
            waiting = [one for one, error in left.items() if isinstance(error, RecipientLimitError)]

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

    async def _render(self, texts: Texts, size_max: int) -> tuple[bytes, list[str]]:
        """Render the message, in a thread if it has many alerts. Return it with the errors of its templates."""

        def write(templates: Renderer) -> tuple[bytes, list[str]]:
            own = Texts(templates, texts.data, texts.notification)
            return render_message(self.config, own, self.index, size_max)

        is_short = len(texts.data.alerts) <= _INLINE_ALERTS_MAX
        return write(self._templates) if is_short else await self._templates.aside(write)

    def _password(self) -> str:
        config = self.config
        return self._optional_secret(config.auth_password, config.auth_password_file, "auth_password_file")

    def _auth_secret(self) -> str:
        config = self.config
        return self._optional_secret(config.auth_secret, config.auth_secret_file, "auth_secret_file")

    def _optional_secret(self, own: Secret | None, path: str, key: str) -> str:
        """Return a secret, or "" if none is configured. A file takes precedence over an inline value."""
        return self.secret(None if path else own, path, key) if path or own else ""


def envelope(config: EmailConfig, texts: Texts) -> tuple[str, list[str], list[str]]:
    """Return the sender, the distinct recipients and the errors of malformed entries. Raises NotifyError."""
    senders, malformed = mailboxes(texts.text(config.sender))
    if len(senders) != 1 or malformed:
        why = malformed[0] if malformed else f"it has {len(senders)}"
        raise NotifyError(f"from has to be one address: {why}", retry=False)
    recipients, malformed = mailboxes(texts.text(config.to))
    problems = [f"to: {problem}" for problem in malformed]
    if not recipients:
        raise NotifyError(problems[0] if problems else "to: no address", retry=False)
    return senders[0].address, list(dict.fromkeys(box.address for box in recipients)), problems


def render_message(config: EmailConfig, texts: Texts, index: int, size_max: int) -> tuple[bytes, list[str]]:
    """Return the message and the errors that occurred while rendering it.

    If all alerts are too many for a template or the server, the message lists only the first ones.
    """
    fallback = FallbackTexts(texts)
    message, errors = headers(config, fallback, index) + parts(config, fallback), fallback.errors
    if size_max and len(message) > size_max:
        errors.append(f"the mail would have {len(message)} bytes, and the server takes {size_max}")
    if errors and len(texts.data.alerts) > SHORTENED_ALERTS:
        note = f" (the first {SHORTENED_ALERTS} alerts)"
        message = headers(config, fallback, index, note) + parts(
            config, FallbackTexts(texts.of_first(SHORTENED_ALERTS))
        )
        errors.append(f"the mail lists only {SHORTENED_ALERTS} alerts")
    return message, errors


def headers(config: EmailConfig, fallback: FallbackTexts, index: int, note: str = "") -> bytes:
    """Return all headers except those of MIME. ``note`` is appended to the subject."""
    now = fallback.texts.now
    own = {name: text for name, text in config.headers if name not in _MIME_HEADERS} if config.headers else {}
    found = {
        "Subject": fallback.text(own.pop("Subject", _SUBJECT), _SUBJECT).rstrip() + note,
        "Message-Id": _message_id(fallback.texts, index),
        "Date": _date(now.ns // NS, now.zone),
    }
    if config.threading.enabled:
        day = "" if config.threading.thread_by_date == "none" else now.format(_DAY)
        thread = f"<alert-{fallback.texts.group_hash[:_HASH_CHARS]}-{day}@alertmanager>"
        found |= {"References": thread, "In-Reply-To": thread}
    for name, text in {"To": config.to, "From": config.sender, **own}.items():
        if value := fallback.word(text).strip():
            found[name] = value
    return b"".join([header(name, value) for name, value in found.items()])


def parts(config: EmailConfig, fallback: FallbackTexts) -> bytes:
    """Return the MIME headers and the body."""
    found = []
    if config.text:
        found.append(("plain", fallback.text(config.text)))
    if config.html:
        found.append(("html", fallback.html(config.html, _HTML)))
    return body(found or [("plain", "")])  # A multipart body needs at least one part.


def _message_id(texts: Texts, index: int) -> str:
    """Return an ID that is the same in each attempt, so that mail programs deduplicate a mail whose reply was lost."""
    notification = texts.notification
    which = f"{notification.receiver}\0{index}\0{notification.group_key}".encode("utf-8", "surrogateescape")
    number = xxh3_64_intdigest(which)
    return f"<{notification.now_ns}.{number}@{_host(socket.gethostname())}>"


@lru_cache(1)
def _host(name: str) -> str:
    """Return a host name without the characters that a message ID cannot have."""
    return re.sub(r"[^0-9A-Za-z.-]", "", name) or "localhost"


@lru_cache(1)
def _date(seconds: int, zone: Zone) -> str:
    """Format the Date header. It is cached, because many mails go out in the same second."""
    return Time(seconds * NS, zone).format(_DATE)
