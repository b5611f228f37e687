"""The body of one request, which is built once. Later only its times and values change."""

import re
from collections.abc import Iterable
from datetime import UTC, datetime
from functools import lru_cache
from typing import Final

from amfast.programs.load.shape import NS, STAMP_BYTES

_END: Final = re.compile(rb'("endsAt":").{%d}' % STAMP_BYTES)
_VALUE: Final = re.compile(rb'("description":")\d+')
_VALUES: Final = 9973
"""A value returns only after so many bodies, as this is a prime."""
_VALUE_STEP: Final = 1009
_MS: Final = 1_000_000


def stamp(ns: int) -> str:
    """A time in nanoseconds since 1970 as Prometheus writes it, whole milliseconds in UTC."""
    seconds, rest = divmod(ns, NS)
    return f"{_second(seconds)}.{rest // _MS:03d}Z"


@lru_cache(16)
def _second(seconds: int) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S}"


class Batch:
    """The alerts of one request, as JSON with a gap for each ``endsAt`` and for the value in each description."""

    __slots__ = ("_bodies", "_pieces", "_values", "alerts")

    def __init__(self, alerts: Iterable[bytes]) -> None:
        texts = list(alerts)
        self.alerts = len(texts)
        """The number of alerts."""
        whole = b"[" + b",".join(texts).replace(b"%", b"%%") + b"]"
        whole, self._values = _VALUE.subn(rb"\1%.4g", whole)
        self._pieces = _END.sub(rb"\1\0", whole).split(b"\0")
        self._bodies = 0

    def body(self, ends_at: str) -> bytes:
        """The JSON in which all alerts end at a time. ``ends_at`` comes from :func:`stamp`.

        Each body has other values, as from a rule with ``{{ $value }}`` in its description.
        """
        self._bodies += 1
        first = self._bodies * _VALUE_STEP
        values = tuple((first + number) % _VALUES / 100 for number in range(self._values))
        return ends_at.encode().join(self._pieces) % values
