"""Turns refusals of mail servers and failed connections into errors that say what to do."""

from __future__ import annotations

import re
import ssl
from typing import Final

from aiosmtplib import SMTPResponseException, SMTPStatus

from amfast.client.errors import why
from amfast.config.addresses import HostPort
from amfast.model.notification import FailureReason, NotifyError

PERMANENT_RETRY_S: Final = 300.0
"""A permanent refusal is retried after this time, because somebody may have corrected its cause. Faster retries make
many servers lock out the whole host."""
_REPLY_CHARS_MAX: Final = 256
_HINTS: Final = {
    530: "see require_tls, auth_username and auth_password",
    534: "see auth_username and auth_password",
    535: "see auth_username and auth_password",
    538: "set require_tls: true",
    552: "group by more labels, or shorten html and text",
}
_AUTH_CODES: Final = (530, 534, 535, 538)
_RECIPIENT_LIMIT_CODES: Final = (452, 552)
"""Servers use these codes both for one recipient too many (RFC 5321, 4.5.3.1.10) and for a full mailbox."""
_RECIPIENT_LIMIT_TEXT: Final = re.compile(r"^[45]\.5\.3\b|too many recipients", re.IGNORECASE)
_NAME_MISMATCHES: Final = (62, 63, 64)
"""OpenSSL reports these codes for a certificate of another host, address or mailbox."""


class ConnectionLostError(NotifyError):
    """The connection ended or timed out before the server could accept the mail, so resending makes no duplicate."""


class RecipientLimitError(NotifyError):
    """The server refused a recipient whom it may accept in a mail with fewer recipients."""


def is_permanent(reply: SMTPResponseException) -> bool:
    """Return whether a reply has a code from 500 to 599."""
    return reply.code // 100 == 5  # noqa: PLR2004


def quoted(reply: SMTPResponseException) -> str:
    """Return a reply as one printable line of bounded length."""
    if reply.code < 0:
        return "what it answers is not SMTP"
    text = "".join(char if char.isprintable() else " " for char in reply.message[:_REPLY_CHARS_MAX])
    return " ".join([str(reply.code), *text.split()])


def refusal(server: HostPort, what: str, reply: SMTPResponseException, hint: str = "") -> NotifyError:
    """Return the error for a negative reply. It quotes the server and adds a hint if there is one."""
    hint = _HINTS.get(reply.code, hint)
    reason: FailureReason = (
        "authError" if reply.code in _AUTH_CODES else "clientError" if is_permanent(reply) else "serverError"
    )
    text = f"{server} refuses {what}: {quoted(reply)}{hint and f' ({hint})'}"
    kind = ConnectionLostError if reply.code == SMTPStatus.domain_unavailable else NotifyError
    return kind(text, retry=True, reason=reason, after_s=PERMANENT_RETRY_S if is_permanent(reply) else 0.0)


def recipient_refusal(server: HostPort, what: str, reply: SMTPResponseException, hint: str) -> NotifyError:
    """Return the error for a refused recipient. "Too many recipients" is temporary, whatever its code."""
    names_limit = _RECIPIENT_LIMIT_TEXT.search(reply.message) is not None
    if not names_limit and reply.code not in _RECIPIENT_LIMIT_CODES:
        return refusal(server, what, reply, hint)
    text = f"{server} refuses {what}: {quoted(reply)}"
    if is_permanent(reply) and not names_limit:
        return RecipientLimitError(text, retry=True, reason="clientError", after_s=PERMANENT_RETRY_S)
    return RecipientLimitError(text, retry=True, reason="serverError")


def connect_failure(server: HostPort, error: OSError) -> NotifyError:
    """Return the error for a failed connection or TLS handshake, with a hint if there is one."""
    hint = ""
    if isinstance(error, ssl.SSLCertVerificationError):
        hint = (
            "set tls_config.server_name to a name in the certificate"
            if error.verify_code in _NAME_MISMATCHES
            else "set tls_config.ca_file to the authority that signed it"
        )
    elif isinstance(error, ssl.SSLError) and error.reason == "WRONG_VERSION_NUMBER":
        hint = "it does not begin with TLS: set force_implicit_tls: false"
    return NotifyError(f"cannot connect to {server}: {why(error)}{hint and f'; {hint}'}", retry=True)
