"""What mail servers have against somebody or something, in words that help."""

from __future__ import annotations

import re
from typing import Final

from amfast._ext.smtp_replies import Reply
from amfast.config.addresses import HostPort
from amfast.model.notification import FailureReason, NotifyError

REFUSED_S: Final = 300.0
"""Before something is tried again that was refused for good: who insists is locked out, by many servers with all mail
of the host. Somebody may put things right meanwhile."""
GONE: Final = 421
"""The server is about to close the connection."""
FINAL: Final = 5
"""The first digit of what is refused for good."""
_DETAIL_CHARS: Final = 256
_HINTS: Final = {
    530: "see require_tls, auth_username and auth_password",
    534: "see auth_username and auth_password",
    535: "see auth_username and auth_password",
    538: "set require_tls: true",
    552: "group by more labels, or say less in html and text",
}
_AUTH_CODES: Final = (530, 534, 535, 538)
_TOO_MANY_CODES: Final = (452, 552)
"""A server answers these to one recipient too many (RFC 5321, 4.5.3.1.10), and also where a mailbox is full."""
_SAYS_TOO_MANY: Final = re.compile(r"^[45]\.5\.3\b|too many recipients", re.IGNORECASE)


class ConnectionOverError(NotifyError):
    """The connection is over, or nobody answers on it, and nobody has the mail: another one may do better."""


class PerhapsTooManyError(NotifyError):
    """A recipient is refused whom the server may take in another mail that has fewer recipients."""


def words(answer: Reply) -> str:
    """What a server said, on one line."""
    if answer.code < 0:
        return "what it answers is not SMTP"
    said = "".join(char if char.isprintable() else " " for char in answer.text[:_DETAIL_CHARS])
    return " ".join([str(answer.code), *said.split()])


def refusal(where: HostPort, what: str, answer: Reply, hint: str = "") -> NotifyError:
    """What the server has against something, in its own words, and what to do if that is known."""
    code = answer.code
    hint = _HINTS.get(code, hint)
    is_final = code // 100 == FINAL
    reason: FailureReason = (
        "authError" if code in _AUTH_CODES else "clientError" if is_final else "serverError"
    )
    text = f"{where} refuses {what}: {words(answer)}{hint and f' ({hint})'}"
    kind = ConnectionOverError if code == GONE else NotifyError
    return kind(text, retry=True, reason=reason, after_s=REFUSED_S if is_final else 0.0)


def recipient_refusal(where: HostPort, what: str, answer: Reply, hint: str = "") -> NotifyError:
    """As :func:`refusal`, for a recipient. Too many recipients is no refusal for good, whatever its code."""
    says_too_many = _SAYS_TOO_MANY.search(answer.text) is not None
    if not says_too_many and answer.code not in _TOO_MANY_CODES:
        return refusal(where, what, answer, hint)
    text = f"{where} refuses {what}: {words(answer)}"
    if answer.code // 100 == FINAL and not says_too_many:
        return PerhapsTooManyError(text, retry=True, reason="clientError", after_s=REFUSED_S)
    return PerhapsTooManyError(text, retry=True, reason="serverError")
