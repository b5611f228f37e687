"""The body of one request, which is built once. Later only its times change."""

from collections.abc import Iterable
from datetime import UTC, datetime
from functools import lru_cache
from typing import Final

from amfast.programs.load.shape import NS, STAMP_BYTES

_ENDS_AT: Final = b'"endsAt":"'
_MS: Final = 1_000_000


def stamp(ns: int) -> str:
    """A time in nanoseconds since 1970 as Prometheus writes it, whole milliseconds in UTC."""
    seconds, rest = divmod(ns, NS)
    return f"{_second(seconds)}.{rest // _MS:03d}Z"


@lru_cache(16)
def _second(seconds: int) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S}"


class Batch:
    """The alerts of one request, as JSON that is cut wherever an ``endsAt`` stands. Joining the pieces makes a body."""

    __slots__ = ("_pieces", "alerts")

    def __init__(self, alerts: Iterable[bytes]) -> None:
        self._pieces: list[bytes] = []
        self.alerts = 0
        """The number of alerts."""
        tail = b"["
        for alert in alerts:
            stamp_offset = alert.index(_ENDS_AT) + len(_ENDS_AT)
            self._pieces.append(tail + alert[:stamp_offset])
            tail = alert[stamp_offset + STAMP_BYTES :] + b","
            self.alerts += 1
        self._pieces.append(tail.removesuffix(b",") + b"]")

    def body(self, ends_at: str) -> bytes:
        """The JSON in which all alerts end at a time. ``ends_at`` comes from :func:`stamp`."""
        return ends_at.encode().join(self._pieces)
