"""Turns refusals of mail servers and failed connections into errors that say what to do."""

import re
from typing import Final

from aiosmtplib import SMTPResponseException, SMTPStatus

from amfast.client.errors import suspect_of, why
from amfast.config.addresses import HostPort
from amfast.model.notification import FailureReason, NotifyError

PERMANENT_RETRY_S: Final = 5.0
"""A permanent refusal is retried too, because a restarting server gives them, and people correct their causes. The
back-off begins with this time, as servers lock out a host that repeats such mistakes in a burst."""
HELLO_HINT: Final = "set hello, or smtp_hello in global, to the full name of this host"
SIZE_HINT: Final = "shorten html and text"

_REPLY_CHARS_MAX: Final = 256
_MALFORMED: Final = "Malformed SMTP response line: "
"""The library puts this before a line that has no code."""

_FULL: Final = r"\b[45]\.2\.2\b|mailbox (is )?full|quota|out of storage"
_MICROSOFT_HINT: Final = (
    "Microsoft 365 needs authenticated SMTP enabled for the mailbox, and XOAUTH2 in place of auth_password: "
    "see smtp_oauth2 in amfast.yml"
)
_HINTS: Final = (
    (
        r"\b5\.7\.139\b|basic authentication is (disabled|not supported)",
        _MICROSOFT_HINT,
    ),
    (r"\b(helo|ehlo)\b.*\b(rejected|invalid|name)|\b(invalid|bad) (helo|ehlo)\b", HELLO_HINT),
    (r"^538|starttls|must (use|issue) (tls|ssl)|encryption (is )?required", "set require_tls: true"),
    (r"^534 5\.7\.9\b", "set auth_password to an app password of the account"),
    (rf"({_FULL}).*STOREDRV", "make room in the mailbox of auth_username, which keeps all sent mails"),
    (_FULL, "make room in the mailbox, or take its address out of to"),
    (
        r"SendAsDenied|\b5\.7\.60\b|sender address rejected|must be same as auth|not owned by user",
        "set from to an address as which auth_username may send",
    ),
)
"""The first pattern that is found in a reply decides. Postfix refuses a greeting or a sender only at the recipient."""
_AUTH_CODES: Final = (530, 534, 535, 538)
_RECIPIENT_LIMIT_CODES: Final = (452, 552)
"""Servers use these codes both for one recipient too many (RFC 5321, 4.5.3.1.10) and for a full mailbox."""
_RECIPIENT_LIMIT_TEXT: Final = re.compile(r"^[45]\.5\.3\b|too many recipients", re.IGNORECASE)
_TOO_LARGE: Final = re.compile(
    r"^5\d\d (5\.3\.4|5\.2\.3)\b|^5.*\b(message|mail) (size|length|.*too (large|big|long))"
    rf"|^552(?! 5\.[27]\.|.*({_FULL}))",
    re.IGNORECASE,
)
_THROTTLED: Final = re.compile(r"throttl|(sending|submission) rate|rate.?limit|too much mail", re.IGNORECASE)
_CROWDED: Final = re.compile(
    r"concurrent|too many (\w+ )?(connections|sessions)|connection limit|thread limit", re.IGNORECASE
)
_SAYS_UNAVAILABLE: Final = re.compile(r"(not |un)available|shutting down|maintenance", re.IGNORECASE)
_MAILBOX_PROTOCOLS: Final = {"* OK": "IMAP", "+OK": "POP3"}
_CONNECT_HINTS: Final = {
    "connection": "see smarthost",
    "server_name": "set tls_config.server_name to a name in the certificate",
    "authority": "set tls_config.ca_file to the authority that signed it",
    "tls_server": "see the server of smarthost",
    "scheme": "it does not begin with TLS: set force_implicit_tls: false",
    "tls": "see cert_file, key_file and min_version in tls_config",
}


class UnconfirmedError(NotifyError):
    """The server may have the mail although it has not confirmed it, so sending it again can make a duplicate."""

    def __init__(self, text: str, *, retry: bool, reason: FailureReason = "other") -> None:
        super().__init__(text, retry=retry, reason=reason)
        self.may_have_arrived = True


class CrowdedError(NotifyError):
    """The server refuses a connection that it may accept when this host has fewer of them."""


class TooLargeError(NotifyError):
    """The server refuses a message that it may accept if it is shorter."""


class RecipientLimitError(NotifyError):
    """The server refused a recipient whom it may accept in a mail with fewer recipients."""


def is_permanent(reply: SMTPResponseException) -> bool:
    """Return whether a reply has a code from 500 to 599."""
    return reply.code // 100 == 5  # noqa: PLR2004


def quoted(reply: SMTPResponseException) -> str:
    """Return a reply as one printable line of bounded length."""
    raw = reply.message.removeprefix(_MALFORMED).encode(errors="surrogateescape")
    text = raw.decode(errors="backslashreplace")[:_REPLY_CHARS_MAX]
    words = "".join(char if char.isprintable() else " " for char in text).split()
    if reply.code >= 0:
        return " ".join([str(reply.code), *words])
    if words and reply.message.startswith(_MALFORMED):
        return f"what it answers is not SMTP: {' '.join(words)}"
    return "what it answers is not SMTP"


def _explained(server: HostPort, step_name: str, reply_text: str, hint: str) -> str:
    """Quote a refusal with the hint that its words call for, or else with the given one."""
    hint = next((advice for pattern, advice in _HINTS if re.search(pattern, reply_text, re.IGNORECASE)), hint)
    text = f"{server} refuses {step_name}: {reply_text}"
    return f"{text} ({hint})" if hint else text


def refusal(server: HostPort, step_name: str, reply: SMTPResponseException, hint: str = "") -> NotifyError:
    """Return the error for a negative reply. ``hint`` is for a permanent one whose words do not show its cause."""
    reply_text = quoted(reply)
    is_lasting = is_permanent(reply)
    reason: FailureReason = "clientError" if is_lasting else "serverError"
    if reply.code in _AUTH_CODES:
        reason = "authError"
    if not is_lasting and _THROTTLED.search(reply_text):
        reason = "rateLimited"
    kind = CrowdedError if _CROWDED.search(reply_text) else NotifyError
    text = _explained(server, step_name, reply_text, hint if is_lasting else "")
    return kind(text, retry=True, reason=reason, after_s=PERMANENT_RETRY_S if is_lasting else 0.0)


def message_refusal(server: HostPort, reply: SMTPResponseException) -> NotifyError:
    """Return the error for the reply to a message."""
    reply_text = quoted(reply)
    if _TOO_LARGE.search(reply_text):
        text = f"{server} refuses the mail: {reply_text} ({SIZE_HINT})"
        return TooLargeError(text, retry=True, reason="clientError", after_s=PERMANENT_RETRY_S)
    error = refusal(server, "the mail", reply, "see from, headers, html and text")
    is_refusal = reply.code >= SMTPStatus.domain_unavailable
    if is_refusal:
        return error
    return UnconfirmedError(str(error), retry=True, reason=error.reason)


def recipient_refusal(
    server: HostPort, step_name: str, reply: SMTPResponseException, hint: str
) -> NotifyError:
    """Return the error for a refused recipient. "Too many recipients" is temporary, whatever its code."""
    names_limit = _RECIPIENT_LIMIT_TEXT.search(reply.message) is not None
    if not names_limit and reply.code not in _RECIPIENT_LIMIT_CODES:
        error = refusal(server, step_name, reply, hint)
        if error.is_too_many:
            # The limit may be this recipient's alone, and must not pause the mails to others.
            error.reason = "serverError"
        return error
    if is_permanent(reply) and not names_limit:
        text = _explained(server, step_name, quoted(reply), hint)
        return RecipientLimitError(text, retry=True, reason="clientError", after_s=PERMANENT_RETRY_S)
    return RecipientLimitError(
        _explained(server, step_name, quoted(reply), ""), retry=True, reason="serverError"
    )


def greeting_refusal(server: HostPort, reply: SMTPResponseException) -> NotifyError:
    """Return the error for a greeting that is no welcome.

    Even a code from 500 is retried soon, because another address of the host may accept connections.
    """
    reply_text = quoted(reply)
    if reply.code < 0:
        line = reply.message.removeprefix(_MALFORMED)
        spoken = [
            f"it speaks {name}: " for start, name in _MAILBOX_PROTOCOLS.items() if line.startswith(start)
        ]
        hint = f"{''.join(spoken)}set smarthost to a port for sending mail, usually 587, 465 or 25"
        return NotifyError(f"{server} refuses connections: {reply_text} ({hint})", retry=True)
    is_busy = reply.code == SMTPStatus.domain_unavailable and not _SAYS_UNAVAILABLE.search(reply_text)
    is_crowded = is_busy or _CROWDED.search(reply_text)
    text = _explained(server, "connections", reply_text, "" if is_crowded else "see smarthost")
    kind = CrowdedError if is_crowded else NotifyError
    return kind(text, retry=True)


def connect_failure(server: HostPort, error: OSError) -> NotifyError:
    """Return the error for a failed connection or TLS handshake, with a hint."""
    hint = _CONNECT_HINTS[suspect_of(error)]
    return NotifyError(f"cannot connect to {server}: {why(error)} ({hint})", retry=True)
