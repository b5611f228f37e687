"""Reads the key ``pace`` of ``amfast.yml``: ``off``, or a rate such as ``300/5m``."""

import re
from typing import Final

from amfast.config.emit import Tree
from amfast.config.kinds import text_of
from amfast.config.schema import JsonSchema, Kind, YamlCursor
from amfast.model.duration import DurationError, format_duration, parse_duration
from amfast.model.pace import UNPACED, Pace, Rate
from amfast.model.timestamp import NS

MESSAGES_MAX: Final = 10_000
"""A node remembers when it has sent each message of a period, so their number is limited."""
PERIOD_MAX_NS: Final = 86_400 * NS
_OFF: Final = ("off", "false")
"""Programs that rewrite YAML, such as Helm, turn ``off`` into ``false``."""
_RATE: Final = re.compile(r"(?P<messages>[0-9]{1,9}) */ *(?P<period>\w+)")
_EXPECTED: Final = "expected off, or a number of messages in a duration, such as 300/5m"


class _PaceKind(Kind[Pace | None]):
    """A pace of the user's choice; None leaves each service its own."""

    title = "`off`, or a rate such as `300/5m`"

    def read(self, cursor: YamlCursor) -> Pace | None:
        text = text_of(cursor)
        if text is None:
            return None
        text = text.strip().lower()
        if text in _OFF:
            return UNPACED
        messages, period_ns = _messages_and_period_ns(text)
        if not (messages and period_ns):
            cursor.refuse(_EXPECTED)
        elif messages > MESSAGES_MAX or period_ns > PERIOD_MAX_NS:
            cursor.refuse(f"at most {MESSAGES_MAX} messages and a duration of 1d are possible")
        else:
            return Pace((Rate(messages, period_ns / NS),))
        return None

    def show(self, value: Pace | None) -> Tree:
        if value is None:
            return None
        if not value.rates:
            return "off"
        rate = value.rates[0]
        return f"{rate.messages}/{format_duration(round(rate.per_s * NS))}"

    def empty(self, value: Pace | None) -> bool:
        return value is None

    def json_schema(self) -> JsonSchema:
        return {"anyOf": [{"const": False}, {"type": "string", "pattern": r"^(off|[0-9]+ */ *\w+)$"}]}


def _messages_and_period_ns(text: str) -> tuple[int, int]:
    """Return the two numbers of a rate, or zeros if the text is none. ``20/m`` means ``20/1m``."""
    rate = _RATE.fullmatch(text)
    if rate is None:
        return 0, 0
    period = rate["period"]
    if period.isalpha():
        period = f"1{period}"
    try:
        return int(rate["messages"]), parse_duration(period)
    except DurationError:
        return 0, 0


PACE: Final = _PaceKind(None)
