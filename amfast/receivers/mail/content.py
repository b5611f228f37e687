"""Renders the headers and the parts of a mail, with as many alerts as the server accepts."""

import html
import re
import socket
from functools import cache, cached_property, lru_cache
from typing import Final

from xxhash import xxh3_64_intdigest

from amfast.config.mailboxes import mailboxes
from amfast.config.receivers.common import default
from amfast.config.receivers.email import MIME_HEADERS, EmailConfig
from amfast.model.timestamp import NS
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit, most_alerts
from amfast.receivers.mail import mime
from amfast.receivers.mail.client import Format
from amfast.receivers.mail.mime import header, header_address
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.texts import Texts, firing_labels, omitted
from amfast.template.gotime import GoTime
from amfast.template.zones import Zone

SHORTENED_ALERTS: Final = 500
"""A mail lists this many alerts if all of them are too many for a template."""
DEFAULT_BYTES_MAX: Final = 98_000
"""The default mail stays within this size, and so below 100 kB with the headers that servers add."""

_SUBJECT: Final = default("email.default.subject")
_HTML: Final = default("email.default.html")
_TEXT: Final = '{{ template "__text_alert_list" .Alerts }}'
_TRACE_BYTES: Final = 1024
"""Servers count the headers that they add towards their limit, so this much of it is left free."""
_BODY_TAG: Final = re.compile(r"<body\b[^<>]*>", re.IGNORECASE)
_DEFAULT_MARK: Final = '<meta name="generator" content="amfast">'
"""The default HTML is known by this, because a file of templates may define its name anew."""
_ROWS_MAX: Final = 400
"""Even of the shortest alerts, no more fit the default mail."""
_DATE: Final = "Mon, 02 Jan 2006 15:04:05 -0700"
_DAY: Final = "2006-01-02"
_HASH_CHARS: Final = 16
_SHORT_SUBJECT_CHARS: Final = 100

Parts = dict[str, str]
"""The content of each part, by its subtype of ``text``."""


class Content:
    """The message of one notification. ``sender`` is the address of the envelope."""

    def __init__(self, config: EmailConfig, texts: Texts, index: int, sender: str, form: Format) -> None:
        self._config = config
        self._texts = texts
        self._fallback = FallbackTexts(texts)
        self._form = form
        self._total = len(texts.data.alerts)
        self._headers = _headers(config, self._fallback, index)
        self._headers["From"] = _with_address(self._headers.get("From", ""), sender, has_utf8=form.has_utf8)
        self._last: tuple[object, bytes] = None, b""
        """What was last encoded, and its message, if that is small. The one that was measured is usually sent."""
        self.errors = self._fallback.errors
        """This lists what kept the message from being as configured."""

    def message(self) -> bytes:
        """Render the message. If all alerts are too many for a template or the server, it lists the first ones."""
        size_max = self._form.size_max
        count, message = self._of_all()
        room = size_max - min(_TRACE_BYTES, size_max // 10)
        if size_max and len(message) > room:
            size, message = len(message), b""  # The search must not hold this message beside its own.
            self.errors.append(f"the mail would have {size} bytes, and is cut to {size_max} for the server")
            count = most_alerts(count, size, room, self._size_of_first) if count > 1 else 0
            message = self._of_first(count) if count else self._truncated(room)
        if (count or 1) < self._total:
            self.errors.append(self._texts.left_out(count or 1))
        return message

    def _of_all(self) -> tuple[int, bytes]:
        """Render the message with all alerts that its templates can take, and return their number with it."""
        parts = self._parts(self._fallback)
        if self.errors:
            count = self._texts.affordable_alerts(min(self._total, SHORTENED_ALERTS), self._errors_with)
            if count < self._total:
                return count, self._of_first(count)
        return self._total, self._encoded(parts) if parts else self._truncated(DEFAULT_BYTES_MAX)

    def _errors_with(self, count: int) -> list[str]:
        fallback = FallbackTexts(self._texts_of_first(count))
        self._parts(fallback)
        return fallback.errors

    def _of_first(self, count: int) -> bytes:
        """Render some alerts. The note about the others comes first, because mail programs clip long mails."""
        parts = self._parts(FallbackTexts(self._texts_of_first(count)))
        words = self._texts.left_out(count)
        url = self._texts.alerts_url
        if "plain" in parts:
            parts["plain"] = f"{words}: {url}\n\n{parts['plain']}"
        if (markup := parts.get("html")) and _DEFAULT_MARK not in markup:
            body_tag = _BODY_TAG.search(markup)
            at = body_tag.end() if body_tag else 0
            start = markup[:at]
            parts["html"] = markup.replace(
                start, f'{start}<p><a href="{html.escape(url)}">{words}</a></p>\n', 1
            )
            del markup
        if not parts:
            return self._truncated(DEFAULT_BYTES_MAX)
        return self._encoded(parts, f" ({words})")

    def _size_of_first(self, count: int) -> int:
        return len(self._of_first(count))

    def _texts_of_first(self, count: int) -> Texts:
        """Return the texts of some alerts, with the figures of all as route labels for the default HTML."""
        words = omitted(self._texts.news, self._total - count, self._total)
        figures = self._firing_labels | {"amfast_alerts": str(self._total), "amfast_omitted": words}
        return self._texts.of_first(count, figures)

    @cached_property
    def _firing_labels(self) -> dict[str, str]:
        return firing_labels(self._texts.notification.group_alerts)

    def _parts(self, fallback: FallbackTexts) -> Parts:
        """Render the parts. There are none if the default HTML is all there is, and has no room for a single alert.

        A blank part is left out, because mail programs would show it in place of the other.
        """
        config = self._config
        if not (config.text or config.html):
            return {"plain": ""}  # The subject says it all, and a multipart body needs at least one part.
        text = fallback.text(config.text, "" if config.html else _TEXT, or_fewer=False)
        markup = self._html(fallback) if config.html else ""
        parts = {
            subtype: part
            for subtype, part in (("plain", text), ("html", markup))
            if part and not part.isspace()
        }
        if parts or markup is None:
            return parts
        return {"plain": fallback.instead_of_blank(_TEXT)}

    def _html(self, fallback: FallbackTexts) -> str | None:
        """Render the HTML. The default one has as many alerts as fit its size, and is None if not even one does."""
        template = self._config.html
        count = len(fallback.texts.data.alerts)
        if count <= _ROWS_MAX:
            markup, error = fallback.texts.as_far_as_it_goes(template, html=True)
            if not error and (_DEFAULT_MARK not in markup or self._size_with(markup) <= DEFAULT_BYTES_MAX):
                return markup
            shortened = fallback.texts.of_first(count, {"amfast_shortened": "true"})
            markup, error = shortened.as_far_as_it_goes(template, html=True)
            if not error and _DEFAULT_MARK in markup and self._size_with(markup) <= DEFAULT_BYTES_MAX:
                return markup

        @cache
        def default_of_first(listed: int) -> str:
            markup, error = self._texts_of_first(listed).as_far_as_it_goes(template, html=True)
            if error or _DEFAULT_MARK not in markup:
                return ""
            return markup

        def size(listed: int) -> int:
            markup = default_of_first(listed)
            return self._size_with(markup) if markup else too_large

        if not default_of_first(1):
            # If the template fails for more alerts, the mail is rendered again, so it needs no substitute yet.
            return fallback.html(template, _HTML if count <= SHORTENED_ALERTS else "")
        too_large = 2 * DEFAULT_BYTES_MAX
        listed = 0
        if count > 1:
            listed = most_alerts(min(count, _ROWS_MAX + 1), too_large, DEFAULT_BYTES_MAX, size)
        self._texts.notification.is_cut |= 0 < listed < count
        return default_of_first(listed) if listed else None

    def _size_with(self, markup: str) -> int:
        return len(self._encoded({"html": markup}))

    def _truncated(self, room: int) -> bytes:
        """Render the start of one alert as plain text, for when even that alert is too large."""
        text = FallbackTexts(self._texts.of_first(1)).text(self._config.text or _TEXT, _TEXT)
        self._headers["Subject"] = cut_to_chars(self._headers["Subject"], _SHORT_SUBJECT_CHARS)
        words = self._texts.left_out(1) if self._total > 1 else "shortened"

        def encoded(start: str) -> bytes:
            return self._encoded({"plain": f"{words}: {self._texts.alerts_url}\n\n{start}"}, f" ({words})")

        return encoded(Limit(room, lambda start: len(encoded(start))).truncate(text))

    def _encoded(self, parts: Parts, note: str = "") -> bytes:
        """Encode the message, with ``note`` appended to its subject."""
        headers = self._headers | {"Subject": self._headers["Subject"] + note}
        content = headers, list(parts.items())
        if content == self._last[0]:
            return self._last[1]
        lines = [header(name, value, has_utf8=self._form.has_utf8) for name, value in headers.items()]
        message = mime.message(lines, parts.items())
        if len(message) <= DEFAULT_BYTES_MAX:
            self._last = content, message
        return message


def _headers(config: EmailConfig, fallback: FallbackTexts, index: int) -> dict[str, str]:
    """Render all headers except those of MIME, and except ``Bcc``, which no recipient may see."""
    now = fallback.texts.now
    configured = {name: text for name, text in config.headers if name not in MIME_HEADERS and name != "Bcc"}
    template = configured.pop("Subject", _SUBJECT)
    subject = fallback.text(template, _SUBJECT).rstrip()
    if template and not subject:
        subject = fallback.instead_of_blank(_SUBJECT)
    headers = {
        "Subject": subject,
        "Message-Id": _message_id(fallback.texts, index),
        "Date": _date(now.ns // NS, now.zone),
    }
    if config.threading.enabled:
        day = "" if config.threading.thread_by_date == "none" else now.format(_DAY)
        thread = f"<alert-{fallback.texts.group_hash[:_HASH_CHARS]}-{day}@alertmanager>"
        headers |= {"References": thread, "In-Reply-To": thread}
    for name, text in {"To": config.to, "From": config.sender, **configured}.items():
        if value := fallback.word(text).strip():
            headers[name] = value
    return headers


def _with_address(value: str, sender: str, *, has_utf8: bool) -> str:
    """Return the value of ``From``. Servers refuse one without an address, so that becomes the name of ``sender``."""
    boxes = mailboxes(value)[0]
    if any(header_address(box.address, has_utf8=has_utf8) for box in boxes):
        return value
    name = value
    if boxes:
        name = boxes[0].name or boxes[0].address
    name = re.sub(r'([\\"])', r"\\\1", name)
    return f'"{name}" <{sender}>' if name else sender


def _message_id(texts: Texts, index: int) -> str:
    """Return an ID that is the same in each attempt, so that mail programs deduplicate a mail whose reply was lost."""
    notification = texts.notification
    identity = f"{notification.receiver}\0{index}\0{notification.group_key}".encode(
        "utf-8", "surrogateescape"
    )
    number = xxh3_64_intdigest(identity)
    return f"<{notification.now_ns}.{number}@{_host(socket.gethostname())}>"


@lru_cache(1)
def _host(name: str) -> str:
    """Return a host name without the characters that a message ID cannot have."""
    return re.sub(r"[^0-9A-Za-z.-]", "", name) or "localhost"


@lru_cache(1)
def _date(seconds: int, zone: Zone) -> str:
    """Format the Date header. It is cached, because many mails go out in the same second."""
    return GoTime(seconds * NS, zone).format(_DATE)
