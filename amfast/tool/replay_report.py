"""Writes the differences between two configurations for people, and as JSON."""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from amfast.model.duration import format_duration
from amfast.model.timestamp import NS, Time, format_ms
from amfast.replay.compare import Case, Difference
from amfast.replay.past import Past
from amfast.replay.settings import Setting, Settings
from amfast.tool.formats import printable

_WORDS: Final = {
    "less": "would no longer be notified",
    "more": "would also be notified",
    "later": "would be notified later",
    "earlier": "would be notified earlier",
}
_VALUE_CHARS: Final = 80
_NO_SETTINGS: Final = Settings([], [])


@dataclass(frozen=True, slots=True)
class Report:
    """The result of a replay, for the receivers that were asked for."""

    past: Past
    differences: Sequence[Difference]
    settings: Mapping[str, Settings]

    @property
    def has_changes(self) -> bool:
        """Whether something changes, or a secret may do so."""
        return any(map(self._has_changes, self._all())) or bool(self._hidden())

    def _all(self) -> list[Difference]:
        """The integrations that are notified, and the others whose keys change."""
        found = {whom: Difference(whom) for whom, one in self.settings.items() if one.changed}
        found |= {one.whom: one for one in self.differences}
        return [found[whom] for whom in sorted(found)]

    def _settings(self, one: Difference) -> Settings:
        return self.settings.get(one.whom, _NO_SETTINGS)

    def _has_changes(self, one: Difference) -> bool:
        return one.is_one or bool(self._settings(one).changed)

    def _hidden(self) -> dict[str, list[str]]:
        return {whom: one.hidden for whom, one in self.settings.items() if one.hidden}

    def in_words(self) -> str:
        past, hidden = self.past, self._hidden()
        fired = sum(change.ends_ns is None for change in past.changes)
        lines = [f"{_many(fired, 'alert')} fired between {_time(past.begin_ns)} and {_time(past.end_ns)}."]
        for one in filter(self._has_changes, self._all()):
            lines += [
                "",
                f"{one.whom}: {_many(one.notifications[0], 'notification')}, then {one.notifications[1]}",
            ]
            lines += map(_setting, self._settings(one).changed)
            lines += _lines(one, past.end_ns)
        same = [one.whom for one in self.differences if not self._has_changes(one)]
        if known := [whom for whom in same if whom not in hidden]:
            lines += ["", f"Nothing changes for {', '.join(known)}."]
        if unknown := [whom for whom in same if whom in hidden]:
            lines += ["", f"The same alerts would be notified at the same times to {', '.join(unknown)}."]
        if not self.differences:
            lines += [
                "",
                "None of these alerts would be notified to these receivers, with either configuration.",
            ]
        if hidden:
            lines += ["", *_not_compared(hidden)]
        return "".join(f"{printable(line)}\n" for line in lines)

    def as_json(self) -> object:
        return {
            "from": _moment(self.past.begin_ns),
            "to": _moment(self.past.end_ns),
            "receivers": [_as_json(one, self._settings(one)) for one in self._all()],
            "notCompared": self._hidden(),
        }


def _not_compared(hidden: Mapping[str, Sequence[str]]) -> Iterator[str]:
    keys = ", ".join(sorted({key for keys in hidden.values() for key in keys}))
    yield f"Not known: whether {keys} changes for {', '.join(hidden)}."
    yield "The node hides its secrets, and has read another file. --present=FILE compares them."


def _lines(one: Difference, end_ns: int) -> Iterator[str]:
    if one.caused:
        firing = [case for caused in one.caused for case in caused.firing]
        first_s, last_s = (round((one.caused[at].at_ns - end_ns) / NS) for at in (0, -1))
        when = f"after {_span(first_s)}" if first_s else "at once"
        when = when if first_s == last_s else f"the first {when}, the last after {_span(last_s)}"
        yield f"  the reload itself would send {_many(len(one.caused), 'notification')}, {when}"
        for words, cases in (
            ("notified again", [case for case in firing if case.before_ns is not None]),
            ("notified for the first time", [case for case in firing if case.before_ns is None]),
            ("notified as resolved", [case for caused in one.caused for case in caused.resolved]),
        ):
            if cases:
                yield f"    {_many(len(cases), 'alert')} {words}"
                yield from (f"  {line}" for line in _by_name(cases))
    if one.unresolved:
        yield f"  the reload would drop the resolution of {_many(len(one.unresolved), 'alert')}"
        yield from _by_name(one.unresolved)
    if one.moved:
        yield f"  the reload would move the next repeat of {_many(len(one.moved), 'alert')}"
        yield from _by_name(one.moved)
    for kind, found in (one.cases or {}).items():
        ahead = sum(max(case.before_ns or 0, case.after_ns or 0) > end_ns for case in found)
        assumed = f" (taking {ahead} to go on firing)" if ahead else ""
        yield f"  {_many(len(found), 'alert')} {_WORDS[kind]}{_by(found)}{assumed}"
        yield from _by_name(found)


def _by_name(cases: Sequence[Case]) -> Iterator[str]:
    """One line for each alertname, the most frequent first, with its first alert as the example."""
    by_name = defaultdict(list)
    for case in cases:
        by_name[case.labels.get("alertname", "without a name")].append(case)
    for name, found in sorted(by_name.items(), key=lambda item: (-len(item[1]), item[0])):
        first = min(found, key=lambda case: case.fired_ns)
        labels = " ".join(f"{key}={value}" for key, value in first.labels.items() if key != "alertname")
        yield f"    {len(found)} {name}, {'first ' * (len(found) > 1)}at {_time(first.fired_ns)}  {labels}".rstrip()


def _setting(one: Setting) -> str:
    if one.before == one.after or max(len(one.before), len(one.after)) > _VALUE_CHARS:
        return f"  {one.key} changes"
    return f"  {one.key} changes from {one.before or 'nothing'} to {one.after or 'nothing'}"


def _many(count: int, what: str) -> str:
    return f"{count} {what}{'' if count == 1 else 's'}"


def _by(cases: Sequence[Case]) -> str:
    """Describe how much later or earlier notifications come, by median and maximum."""
    moved = sorted(abs(one.after_ns - one.before_ns) / NS for one in cases if one.after_ns and one.before_ns)
    if not moved:
        return ""
    middle, most = moved[len(moved) // 2], moved[-1]
    return f", by {_span(middle)}" + (f", and up to {_span(most)}" if most - middle >= 1 else "")


def _span(seconds: float) -> str:
    return format_duration(round(seconds) * NS)


def _time(ns: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(ns / NS))


def _moment(ns: int | None) -> str | None:
    return None if ns is None else format_ms(Time(ns))


def _as_json(one: Difference, settings: Settings) -> object:
    name, _, integration = one.whom.rpartition("/")
    return {
        "name": name,
        "integration": integration,
        "notifications": {"before": one.notifications[0], "after": one.notifications[1]},
        "alerts": {"before": one.alerts[0], "after": one.alerts[1]},
        **{str(kind): _cases(cases) for kind, cases in (one.cases or {}).items()},
        "settings": [setting._asdict() for setting in settings.changed],
        "reload": {
            "sends": [
                {"at": _moment(it.at_ns), "firing": _cases(it.firing), "resolved": _cases(it.resolved)}
                for it in one.caused
            ],
            "dropsResolutions": _cases(one.unresolved),
            "movesRepeats": _cases(one.moved),
        },
    }


def _cases(cases: Sequence[Case]) -> list[object]:
    return [
        {
            "labels": dict(case.labels),
            "firedAt": _moment(case.fired_ns),
            "toldAt": {"before": _moment(case.before_ns), "after": _moment(case.after_ns)},
        }
        for case in cases
    ]
