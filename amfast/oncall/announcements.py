"""The line by which a channel hears that somebody has acknowledged alerts, or has taken that back."""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.model.labels import Labels
from amfast.model.notice import Notice
from amfast.model.silence import KARMA_PREFIX, NO_COMMENT, Silence
from amfast.model.timestamp import Time, format_ms

_NAMED_MAX: Final = 3
"""A line names so many kinds of alerts or people, and counts the others."""
_NAME_CHARS_MAX: Final = 60
_COMMENT_CHARS_MAX: Final = 300
_PLACE_LABELS: Final = ("pod", "instance", "host", "hostname", "node")


class Covered(NamedTuple):
    """An acknowledgement, with those of its alerts that a request is about."""

    silence: Silence
    alerts: Sequence[Labels] | None = None
    """None stands for all that it covers, which the request has not had to look up."""


class Announcement(NamedTuple):
    """What one request has done. Unless it takes them back, its acknowledgements differ only in their alerts."""

    acknowledgements: Sequence[Covered]
    taken_back_by: str | None = None
    """This is empty if the request has named nobody."""
    restores: Sequence[tuple[str, Sequence[Labels]]] = ()
    """The people whose earlier acknowledgements hold again, each with the alerts for which that is so."""

    def joined(self, later: Announcement) -> Announcement | None:
        """One for both if they say the same, as the requests do that the web UI sends for the parts of one tap."""
        first, second = self.acknowledgements[0].silence, later.acknowledgements[0].silence
        is_alike = is_renewal(first, second) and first.ends_at_ns == second.ends_at_ns
        if self.taken_back_by != later.taken_back_by or not is_alike:
            return None
        return Announcement(
            [*self.acknowledgements, *later.acknowledgements],
            self.taken_back_by,
            [*self.restores, *later.restores],
        )


def is_renewal(earlier: Silence, later: Silence) -> bool:
    """Whether the same person says the same again, as robots do that keep moving the end of an acknowledgement."""
    return (earlier.created_by, earlier.comment) == (later.created_by, later.comment)


def notice_of(announcement: Announcement, told: Sequence[tuple[Labels, Silence]], now_ns: int) -> Notice:
    """The line for a channel that was told of these alerts. Each is given with its acknowledgement."""
    what = _alerts_text([labels for labels, _ in told])
    if (by := announcement.taken_back_by) is None:
        _, silence = told[0]
        line = f"{_people([silence.created_by])} has acknowledged {what} until {_time_text(silence, now_ns)}"
        comment = _short(silence.comment.removeprefix(KARMA_PREFIX), _COMMENT_CHARS_MAX)
        return Notice(line if comment in ("", NO_COMMENT) else f"{line}: {comment}", is_reply=True)
    authors = sorted({silence.created_by for _, silence in told})
    if authors == [by]:
        line = f"{_people(authors)} has taken back the acknowledgement of {what}"
    elif by:
        line = f"{_people([by])} has taken back the acknowledgement of {what} by {_people(authors)}"
    else:
        line = f"The acknowledgement of {what} by {_people(authors)} was taken back"
    hashes = {alert_hash(labels) for labels, _ in told}
    restored = [
        (author, labels)
        for author, alerts in announcement.restores
        for labels in alerts
        if alert_hash(labels) in hashes
    ]
    if restored:
        line += f". That of {_people(sorted({author for author, _ in restored}))} holds again"
        if len(restored) < len(told):
            line += f" for {_alerts_text([labels for _, labels in restored])}"
    return Notice(line, is_reply=True)


def _alerts_text(alerts: Sequence[Labels]) -> str:
    """Words such as ``HostDown (db1)``, or ``HostDown (12 alerts) and DiskFull``."""
    counts = Counter(labels.get("alertname", "") for labels in alerts)
    if len(alerts) == 1 and (place := next(filter(None, map(alerts[0].get, _PLACE_LABELS)), "")):
        return f"{_alert_name(next(iter(counts)))} ({_short(place)})"
    by_count = sorted(counts.items(), key=lambda pair: (-pair[1], pair[0]))
    names = [
        _alert_name(name) + (f" ({count} alerts)" if count > 1 else "")
        for name, count in by_count[:_NAMED_MAX]
    ]
    return _listed(names, sum(count for _, count in by_count[_NAMED_MAX:]))


def _alert_name(name: str) -> str:
    return _short(name) or "an alert without a name"


def _people(names: Sequence[str]) -> str:
    return _listed((_short(name) or "somebody" for name in names[:_NAMED_MAX]), len(names[_NAMED_MAX:]))


def _listed(names: Iterable[str], others: int) -> str:
    *first, last = (*names, f"{others} more") if others else names
    return f"{', '.join(first)} and {last}" if first else last


def _time_text(silence: Silence, now_ns: int) -> str:
    """The end of an acknowledgement. The readers of a channel need not share a time zone, so it is in UTC."""
    day, _, time = format_ms(Time(silence.ends_at_ns)).partition("T")
    is_today = format_ms(Time(now_ns)).startswith(day)
    return f"{time[:5]} UTC" if is_today else f"{day} {time[:5]} UTC"


def _short(text: str, chars_max: int = _NAME_CHARS_MAX) -> str:
    """A foreign text on one line."""
    text = " ".join(text.split(maxsplit=chars_max)[:chars_max])
    return text if len(text) <= chars_max else text[: chars_max - 1] + "…"
