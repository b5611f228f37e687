"""Writes the differences between two configurations for people, and as JSON."""

import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from amfast.model.duration import format_duration
from amfast.model.timestamp import NS, Time, format_ms
from amfast.programs.replay.compare import ComparedFiring, Difference
from amfast.programs.replay.pairing import PRESENT_ONLY
from amfast.programs.replay.settings import Setting
from amfast.programs.replay.verdict import IntegrationVerdict, ReplayOutcome, ReplayVerdict, keys_of
from amfast.programs.tool.formats import printable

_WORDS: Final = {
    "less": "would no longer be notified",
    "more": "would also be notified",
    "later": "would be notified later",
    "earlier": "would be notified earlier",
}
_HANDED_OVER: Final = {
    "less": "the same destination would get {count} of these through {whom}",
    "more": "the same destination has got {count} of these through {whom}",
}
_HIDDEN_ADDRESS: Final = (
    "If an address changes, the new one gets all that fires, and nothing is resolved at the old one."
)
_HIDDEN_TWIN: Final = "A destination has not left if another integration has the same hidden address."
_AS_IF: Final = (
    "The reload may send less than this, if an earlier one has notified these alerts in the same groups."
)
_OLDER: Final = (
    "When these repeat, and whether the reload sends them, is only estimated; a longer --since would tell."
)
_OVERDUE: Final = (
    "The replay takes everything as delivered, so a reload that fixes this also sends what is overdue."
)


def in_words(verdict: ReplayVerdict) -> str:
    """The report for people."""
    return "".join(f"{printable(line)}\n" for line in _report(verdict))


def as_json(verdict: ReplayVerdict) -> object:
    """The report for programs."""
    return {
        "outcome": verdict.outcome.value,
        "from": _moment(verdict.past.begin_ns),
        "to": _moment(verdict.past.end_ns),
        "missing": [*verdict.past.gaps, *verdict.past.short_gaps],
        "notKnown": list(verdict.unknown),
        "receivers": [_as_json(finding, verdict) for finding in verdict.findings],
        "settings": [setting._asdict() for setting in verdict.general],
        "notCompared": verdict.hidden,
        "caveat": verdict.caveat or None,
        "changesSecret": verdict.changes_secret,
    }


def _report(verdict: ReplayVerdict) -> Iterator[str]:
    past = verdict.past
    fired = sum(change.ends_ns is None for change in past.changes)
    yield f"{_many(fired, 'alert')} fired between {_time(past.begin_ns)} and {_time(past.end_ns)}."
    yield from past.gaps
    yield from past.short_gaps
    if verdict.routes_alike and (past.gaps or not fired):
        yield "That does not matter here: both configurations route, group and mute all alerts alike."
    names = defaultdict(list)
    for finding in verdict.findings:
        difference = finding.difference
        present = verdict.present_names.get(difference.whom, difference.whom)
        title = (
            difference.whom if difference.whom.startswith(present) else f"{difference.whom} (was {present})"
        )
        names[finding.outcome].append(title)
        if finding.outcome is ReplayOutcome.CHANGES:
            before, after = difference.notifications
            yield from ("", f"{title}: {_many(before, 'notification')}, {after} with this file")
            yield from map(_setting, finding.settings)
            yield from _of_reload(difference, past.end_ns)
            yield from _of_past(difference, past.end_ns)
    changes = [finding.difference for finding in verdict.findings if finding.outcome is ReplayOutcome.CHANGES]
    if verdict.outcome is not ReplayOutcome.UNCHANGED and (estimates := list(_estimates(verdict, changes))):
        yield from ("", *estimates)
    if verdict.general:
        yield from ("", "For all receivers:", *map(_setting, verdict.general))
    if same := ", ".join(names[ReplayOutcome.UNCHANGED]):
        nothing = "Nothing else" if verdict.general else "Nothing"
        yield from ("", f"{nothing} changes for {same}.")
    if same := ", ".join(names[ReplayOutcome.UNKNOWN]):
        yield from ("", f"These alerts would be notified at the same times to {same}.")
    if not verdict.findings and fired and verdict.is_replayed:
        yield from (
            "",
            "None of these alerts would be notified to these receivers, with either configuration.",
        )
    if not verdict.findings and verdict.outcome is ReplayOutcome.UNCHANGED:
        yield from ("", "Nothing changes.")
    yield from _open_questions(verdict)


def _estimates(verdict: ReplayVerdict, changes: Sequence[Difference]) -> Iterator[str]:
    """Why the real reload may send something else than that of the replay."""
    past = verdict.past
    if past.reconfigured_ns and any(difference.caused for difference in changes):
        yield f"The configuration last changed at {_time(past.reconfigured_ns)}. {_AS_IF}"
    if (older := len(past.firing_throughout())) and not verdict.routes_alike:
        yield f"{_many(older, 'alert')} fired all this time and before. {_OLDER}"
    if verdict.is_masked and any(difference.stranded for difference in changes):
        yield _HIDDEN_TWIN
    touched = {
        verdict.present_names.get(whom) for whom in (*(each.whom for each in changes), *verdict.hidden)
    }
    if failing := [integration for integration in verdict.failing if integration in touched]:
        yield f"Failing now: {', '.join(failing)}. {_OVERDUE}"


def _open_questions(verdict: ReplayVerdict) -> Iterator[str]:
    if verdict.unknown or verdict.hidden:
        yield ""
    yield from (f"Not known: {question}." for question in verdict.unknown)
    if verdict.changes_secret:
        yield f"A secret changes. It may be {keys_of(verdict.hidden)} of {', '.join(verdict.hidden)}."
    if verdict.hidden and verdict.is_masked:
        yield _HIDDEN_ADDRESS
        yield "The node hides its secrets. --present=FILE compares them one by one."
    elif verdict.hidden:
        yield "The files name other variables. --config.expand-env compares the values of those that are set."
    if verdict.caveat:
        yield f"{verdict.caveat}."


def _of_reload(difference: Difference, end_ns: int) -> Iterator[str]:
    if difference.caused:
        firing = [case for caused in difference.caused for case in caused.firing]
        first_s, last_s = (round((difference.caused[index].at_ns - end_ns) / NS) for index in (0, -1))
        when = f"after {_span(first_s)}" if first_s else "at once"
        if first_s != last_s:
            when = f"the first {when}, the last after {_span(last_s)}"
        yield f"  the reload itself would send {_many(len(difference.caused), 'notification')}, {when}"
        for words, cases in (
            ("notified again", [case for case in firing if case.before_ns is not None]),
            ("notified for the first time", [case for case in firing if case.before_ns is None]),
            ("notified as resolved", [case for caused in difference.caused for case in caused.resolved]),
        ):
            if cases:
                yield f"    {_many(len(cases), 'alert')} {words}"
                yield from (f"  {line}" for line in _by_name(cases))
    if difference.stranded:
        count = _many(len(difference.stranded), "alert")
        yield f"  the present destination leaves the file, so {count} would never be resolved there"
        yield from _by_name(difference.stranded)
    if dropped := [case for case in difference.unresolved if case not in difference.stranded]:
        yield f"  the reload would drop the resolution of {_many(len(dropped), 'alert')}"
        yield from _by_name(dropped)
    if difference.regrouped:
        count = _many(len(difference.regrouped), "muted alert")
        yield f"  the reload would give {count} another group key, to be notified again when the mute ends"
        yield from _by_name(difference.regrouped)
    if difference.moved:
        yield f"  the reload would move the next repeat of {_many(len(difference.moved), 'alert')}"
        yield from _by_name(difference.moved)


def _of_past(difference: Difference, end_ns: int) -> Iterator[str]:
    for kind, changed in (difference.cases or {}).items():
        ahead = sum(max(case.before_ns or 0, case.after_ns or 0) > end_ns for case in changed)
        assumed = f" (taking {ahead} to go on firing)" if ahead else ""
        yield f"  {_many(len(changed), 'alert')} {_WORDS[kind]}{_by(changed)}{assumed}"
        yield from _by_name(changed)
        for whom, handed in sorted(difference.handed_over.get(kind, {}).items()):
            yield f"    {_HANDED_OVER[kind].format(count=handed, whom=whom)}"
    if difference.shifted and not difference.cases and len(set(difference.notifications)) == 1:
        yield f"  {_many(difference.shifted, 'notification')} would have come at another time, or with other alerts"


def _by_name(cases: Sequence[ComparedFiring]) -> Iterator[str]:
    """One line for each alertname, the most frequent first, with its first alert as the example."""
    by_name = defaultdict(list)
    for case in cases:
        by_name[case.labels.get("alertname", "without a name")].append(case)
    for name, alike in sorted(by_name.items(), key=lambda item: (-len(item[1]), item[0])):
        first = min(alike, key=lambda case: case.fired_ns)
        labels = " ".join(f"{key}={value}" for key, value in first.labels.items() if key != "alertname")
        when = "first at" if len(alike) > 1 else "at"
        yield f"    {len(alike)} {name}, {when} {_time(first.fired_ns)}  {labels}".rstrip()


def _setting(setting: Setting) -> str:
    return f"  {setting.in_words()}"


def _many(count: int, noun: str) -> str:
    return f"1 {noun}" if count == 1 else f"{count} {noun}s"


def _by(cases: Sequence[ComparedFiring]) -> str:
    """Describe how much later or earlier notifications come, by median and maximum."""
    moved = sorted(
        abs(case.after_ns - case.before_ns) / NS for case in cases if case.after_ns and case.before_ns
    )
    if not moved:
        return ""
    median, longest = moved[len(moved) // 2], moved[-1]
    if longest - median >= 1:
        return f", by {_span(median)}, and up to {_span(longest)}"
    return f", by {_span(median)}"


def _span(seconds: float) -> str:
    return format_duration(round(seconds) * NS)


def _time(ns: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(ns / NS))


def _moment(ns: int | None) -> str | None:
    return None if ns is None else format_ms(Time(ns))


def _as_json(finding: IntegrationVerdict, verdict: ReplayVerdict) -> object:
    difference = finding.difference
    name, _, integration = difference.whom.removesuffix(PRESENT_ONLY).rpartition("/")
    return {
        "name": name,
        "integration": integration,
        "was": verdict.present_names.get(difference.whom),
        "outcome": finding.outcome.value,
        "notifications": {"before": difference.notifications[0], "after": difference.notifications[1]},
        "alerts": {"before": difference.alerts[0], "after": difference.alerts[1]},
        **{str(kind): _cases(cases) for kind, cases in (difference.cases or {}).items()},
        "shifted": difference.shifted,
        "settings": [setting._asdict() for setting in finding.settings],
        "reload": {
            "sends": [
                {
                    "at": _moment(caused.at_ns),
                    "firing": _cases(caused.firing),
                    "resolved": _cases(caused.resolved),
                }
                for caused in difference.caused
            ],
            "dropsResolutions": _cases(difference.unresolved),
            "leavesOpen": _cases(difference.stranded),
            "changesGroupKeys": _cases(difference.regrouped),
            "movesRepeats": _cases(difference.moved),
        },
    }


def _cases(cases: Sequence[ComparedFiring]) -> list[object]:
    return [
        {
            "labels": dict(case.labels),
            "firedAt": _moment(case.fired_ns),
            "toldAt": {"before": _moment(case.before_ns), "after": _moment(case.after_ns)},
        }
        for case in cases
    ]
