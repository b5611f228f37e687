"""Interprets the answers of HTTP services, and turns failures into errors that show no secret."""

import json
import re
from collections.abc import Awaitable, Callable, Collection, Mapping
from datetime import UTC
from email.utils import parsedate_to_datetime
from http import HTTPStatus
from typing import Any, Final

from amfast.client.answers import Answer
from amfast.client.redaction import without, without_url
from amfast.model.notification import FailureReason, NotifyError
from amfast.model.version import USER_AGENT

JSON_HEADERS: Final = {
    "User-Agent": USER_AGENT,
    "Content-Type": "application/json",
}

Pause = Callable[[], Awaitable[None]]
"""Awaiting a pause lets other tasks run."""

_TOO_MANY: Final = 429
_SECONDS: Final = re.compile(r"[0-9]+(\.[0-9]+)?")
_SECONDS_MAX: Final = 999_999_999.0
_DISCORD_PERIOD_S: Final = 60
"""The longest period of a webhook's rate."""
_DETAIL_CHARS: Final = 256
_HALF_A_WORD: Final = re.compile(r"""[^\s"'<>(){}\[\],;]*\Z""")

_REASONS: Final[dict[int, FailureReason]] = {
    401: "authError",
    403: "authError",
    408: "serverError",
    429: "rateLimited",
}
_BY_CLASS: Final[dict[int, FailureReason]] = {4: "clientError", 5: "serverError"}
_OF_THE_ADDRESS: Final = HTTPStatus.NOT_FOUND, HTTPStatus.METHOD_NOT_ALLOWED, HTTPStatus.GONE


def check_status(
    answer: Answer, retry_also: Collection[int] = (), *, secret_url: str = "", quoted: Answer | None = None
) -> None:
    """Raise NotifyError unless the status is 2xx. It allows a retry for 5xx, 408, 429 and those in ``retry_also``.

    The error quotes the answer, or else ``quoted``, with ``secret_url`` and the credentials of the request masked.
    """
    if answer.status // 100 != 2:  # noqa: PLR2004 - the 2xx answers
        raise _refusal(answer, retry_also, shown(without_url(body_text(quoted or answer), secret_url)))


def _refusal(answer: Answer, retry_also: Collection[int], detail: str) -> NotifyError:
    """The error is made apart from the frame that raises it, with which it would form a cycle."""
    status = answer.status
    reason = reason_of(status)
    text = f"unexpected status code {status}"
    error = NotifyError(
        f"{text}: {detail}" if detail else text,
        retry=reason in ("serverError", "rateLimited") or status in retry_also,
        reason=reason,
        after_s=retry_after_s(answer),
    )
    error.status = status
    error.may_have_arrived = status == HTTPStatus.GATEWAY_TIMEOUT
    error.is_ambiguous &= status != HTTPStatus.SERVICE_UNAVAILABLE
    error.is_too_large = status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE
    error.is_misdirected |= status in _OF_THE_ADDRESS
    error.is_of_credentials &= status != HTTPStatus.FORBIDDEN
    return error


def reason_of(status: int) -> FailureReason:
    """Return the ``reason`` label under which metrics count a failure with this status."""
    return _REASONS.get(status) or _BY_CLASS.get(status // 100, "other")


def body_text(answer: Answer) -> str:
    """Return the body as text, with the credentials of the request masked."""
    return without(answer.body.decode("utf-8", "replace"), answer.secrets)


def shown(text: str) -> str:
    """Shorten a foreign text to one printable line. It is cut between words, because half a secret escapes masking."""
    if len(text) > _DETAIL_CHARS:
        text = _HALF_A_WORD.sub("", text[:_DETAIL_CHARS])
    return " ".join("".join(char if char.isprintable() else " " for char in text).split())


def json_object(answer: Answer) -> Mapping[str, Any]:
    """Return the JSON object in an answer, or an empty mapping if there is none."""
    try:
        reply = json.loads(answer.body)
    except ValueError, RecursionError:
        return {}
    return reply if isinstance(reply, dict) else {}


def retry_after_s(answer: Answer) -> float:
    """Return ``Retry-After`` in seconds. A date in it is compared with the server's own ``Date``, or else our clock.

    Without ``Retry-After``, a 429 may have the seconds in its body, as those of Telegram do. Of Discord, which also
    takes messages in Slack's format, only the body counts, because its header may be in milliseconds.
    """
    after = answer.headers.get("retry-after", "").strip()
    reply = json_object(answer) if answer.status == _TOO_MANY else {}
    if "global" in reply and "retry_after" in reply:
        number = _retry_after_in(reply)
        is_ms = isinstance(reply["retry_after"], int) and _are_milliseconds(number, answer.headers)
        return number / 1000 if is_ms else number
    if _SECONDS.fullmatch(after):
        return min(float(after), _SECONDS_MAX)
    if not after:
        return _retry_after_in(reply)
    now_s = server_time_s(answer) or answer.received_ns / 1e9
    return min(max(0.0, _epoch_s(after) - now_s), _SECONDS_MAX) if now_s else 0.0


def _are_milliseconds(number: float, headers: Mapping[str, str]) -> bool:
    """Whether a whole number of Discord is in milliseconds, as it may be under a URL without a version."""
    times = [headers.get("retry-after", "")]
    if headers.get("x-ratelimit-remaining") == "0":
        times.append(headers.get("x-ratelimit-reset-after", ""))
    names_a_second = any(_SECONDS.fullmatch(time) and float(time) <= 1 for time in times)
    return number > _DISCORD_PERIOD_S or (number > 1 and names_a_second)


def server_time_s(answer: Answer) -> float:
    """Return the server's ``Date`` in whole seconds since 1970, or 0 if it gives none."""
    return _epoch_s(answer.headers.get("date", ""))


def _epoch_s(date: str) -> float:
    """Return a date of HTTP in seconds since 1970, or 0 if it is malformed. Without a zone it is in UTC."""
    try:
        time = parsedate_to_datetime(date)
    except ValueError, OverflowError:
        return 0.0
    return time.replace(tzinfo=time.tzinfo or UTC).timestamp()


def _retry_after_in(reply: Mapping[str, Any]) -> float:
    parameters = reply.get("parameters")
    holder = parameters if isinstance(parameters, dict) else reply
    after = holder.get("retry_after")
    if isinstance(after, int | float) and after > 0:
        return float(min(after, _SECONDS_MAX))
    return 0.0
