"""Formats a storm notice: how many messages wait, and how many alerts of each name fire or are resolved.

::

    194 messages are waiting for this channel's rate limit.
    critical: DatabaseDown 1 firing, 1 resolved
    warning: KubePodCrashLooping 28 firing; CPUThrottlingHigh 26 resolved

A long notice is packed, because each name that does not fit has to wait for the next period: new names come first, and
equal counts are written once, as in ``warning: DiskFull, NodeDown 1 firing each``.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final, NamedTuple
from urllib.parse import quote_plus

from amfast.model.notice import LINE_CHARS
from amfast.model.notification import receiver_seen
from amfast.model.severity import rank_of

_PACKED_FROM_BYTES: Final = 1500
"""From this size on, a notice is packed. A smaller one fits into a message of any chat."""
_LINE_CHARS: Final = LINE_CHARS - 40
"""The names and counts of a text line have at most this many characters, so that no chat cuts it with its severity.

Eight such lines, the headline and the link fit into the 4,000 characters of Slack and Telegram.
"""
_NAME_CHARS: Final = 100
_SEVERITY_CHARS: Final = 20
_RECEIVERS_MAX: Final = 5
"""A notice's link filters by at most this many receivers, to stay short. With more, it shows all alerts."""


class NameState(NamedTuple):
    """The counts of one alert name and severity in a channel."""

    severity: str
    name: str
    firing: int
    resolved: int
    is_unnamed: bool = False
    """Whether a message waits for one of these alerts, and no earlier notice has said what that message will say."""
    place: int = 0
    """How many messages are queued before the first one for this name."""

    @property
    def counts(self) -> str:
        counts = ((self.firing, "firing"), (self.resolved, "resolved"))
        return ", ".join(f"{count} {word}" for count, word in counts if count)


class LineOfNames(NamedTuple):
    text: str
    names: Sequence[NameState]


def headline(messages: int) -> str:
    subject = "1 message is" if messages == 1 else f"{messages} messages are"
    return f"{subject} waiting for this channel's rate limit."


def replacement_line(alerts: int) -> str:
    """Say how many resolved alerts get no message of their own, because the notice replaces those messages.

    This line comes last. If a chat cuts the notice short, fewer messages are replaced, and this count is cut off too.
    """
    if alerts == 1:
        return "1 of the resolved alerts gets no message of its own."
    return f"{alerts} of the resolved alerts get no messages of their own."


def lines_of(states: Collection[NameState]) -> list[LineOfNames]:
    """The text lines for some names: the worst severity first, and within it the name with most firing alerts."""
    size = sum(len(f"{state.name} {state.counts}; ".encode(errors="replace")) for state in states)
    is_packed = size >= _PACKED_FROM_BYTES

    def heading(state: NameState) -> tuple[bool, int, str]:
        return is_packed and not state.is_unnamed, -rank_of(state.severity), state.severity

    def order(state: NameState) -> tuple[object, ...]:
        # A packed notice may be cut. It then loses the names whose own messages are the next to be sent anyway.
        return heading(state), -state.firing, -state.resolved, -state.place * is_packed, state.name

    ordered = sorted(states, key=order)
    return [
        LineOfNames(_text_of(names, is_packed=is_packed), names)
        for _, under_heading in groupby(ordered, heading)
        for names in _split_into_lines(list(under_heading), is_packed=is_packed)
    ]


def _split_into_lines(states: list[NameState], *, is_packed: bool) -> Iterator[list[NameState]]:
    line: list[NameState] = []
    chars = 0
    for state in states:
        shares_counts = is_packed and bool(line) and line[-1].counts == state.counts
        more_chars = (
            min(len(state.name), _NAME_CHARS) + 2 + (0 if shares_counts else len(f" {state.counts} each"))
        )
        if line and chars + more_chars > _LINE_CHARS:
            yield line
            line, chars = [], 0
        line.append(state)
        chars += more_chars
    yield line


def _text_of(states: Sequence[NameState], *, is_packed: bool) -> str:
    parts = []
    for counts, alike in groupby(states, attrgetter("counts")):
        names = sorted(_short(state.name, _NAME_CHARS) for state in alike)
        if is_packed and len(names) > 1:
            parts.append(f"{', '.join(names)} {counts} each")
        else:
            parts += [f"{name} {counts}" for name in names]
    severity = _short(states[0].severity, _SEVERITY_CHARS)
    return f"{severity}: {'; '.join(parts)}" if severity else "; ".join(parts)


def link(external_url: str, receivers: Collection[str]) -> str:
    """The address at which the web UI lists the alerts of some receivers, or all alerts if none is given."""
    if not 0 < len(receivers) <= _RECEIVERS_MAX:
        return f"{external_url}/#/alerts"
    pattern = "|".join(map(receiver_seen, sorted(receivers)))
    return f"{external_url}/#/alerts?receiver={quote_plus(pattern, errors='replace')}"


def _short(text: str, chars: int) -> str:
    text = " ".join(text[: chars + 1].split())
    return text if len(text) <= chars else f"{text[: chars - 1]}…"
