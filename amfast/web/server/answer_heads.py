"""Writes the head of a response: its status line and headers."""

import time
from collections.abc import Callable
from typing import Final

from amfast.runtime.clock import Clock
from amfast.web.message import Headers, reason

REMEMBERED_MAX: Final = 64
BODILESS: Final = (204, 304)
"""Responses with these statuses have neither a body nor a length."""
_DAYS: Final = b"Mon Tue Wed Thu Fri Sat Sun".split()
_MONTHS: Final = b"Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()
_ONE_LINE: Final = {ord("\r"): " ", ord("\n"): " "}


class AnswerHeads:
    """Writes heads. They are cached without their date, since a quiet node rarely answers twice in a second."""

    def __init__(self, clock: Clock, common: Callable[[], Headers] = tuple) -> None:
        """``common`` returns the headers that every response gets unless it sets them itself."""
        self._clock = clock
        self._common = common
        self._now_s = -1
        self._date = b""
        self._written: dict[tuple[int, Headers, Headers, str, bool], bytes] = {}

    def head(self, status: int, headers: Headers, framing: str, *, is_http10: bool) -> bytes:
        """Return the bytes of a head. ``framing`` has the header lines about the body's length and the connection."""
        now_s = self._clock.now_ns() // 1_000_000_000
        if now_s != self._now_s:
            self._now_s = now_s
            self._date = b"Date: " + _http_date(now_s) + b"\r\n\r\n"
            if len(self._written) >= REMEMBERED_MAX:
                self._written.clear()
        common = self._common()
        key = (status, tuple(headers), tuple(common), framing, is_http10)
        written = self._written.get(key)
        if written is None:
            names = {name for name, _ in headers}
            headers = [*headers, *(header for header in common if header[0] not in names)]
            written = _written(status, headers, framing, is_http10=is_http10)
            if len(self._written) < REMEMBERED_MAX:
                self._written[key] = written
        return written + self._date

    def bare(self, status: int, headers: Headers) -> bytes:
        """Return a whole HTTP/1.1 response that has no body and keeps the connection open."""
        framing = "" if status in BODILESS else "Content-Length: 0\r\n"
        return self.head(status, headers, framing, is_http10=False)


def _written(status: int, headers: Headers, framing: str, *, is_http10: bool) -> bytes:
    version = "1.0" if is_http10 else "1.1"
    lines = [f"HTTP/{version} {status} {reason(status)}\r\n"]
    lines += [f"{name}: {value.translate(_ONE_LINE)}\r\n" for name, value in headers]
    return ("".join(lines) + framing).encode("latin-1", "replace")


def _http_date(now_s: int) -> bytes:
    """Format a date as RFC 9110, section 5.6.7 requires."""
    year, month, day, hour, minute, second, weekday = time.gmtime(now_s)[:7]
    fields = _DAYS[weekday], day, _MONTHS[month - 1], year, hour, minute, second
    return b"%s, %02d %s %04d %02d:%02d:%02d GMT" % fields
