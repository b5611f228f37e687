"""Holds the notifications of a test against what it expects."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from amfast.configtest.file import ExpectationBlock, Test
from amfast.matching.matcher import format_matchers
from amfast.model.duration import format_duration
from amfast.model.labels import Labels
from amfast.model.timestamp import NS

SLACK_NS: Final = NS // 4
"""A notification this much after ``by`` is on time, as a node puts off a flush a little to make several together."""
_MESSAGE_CHARS: Final = 1000


class SentNotification(NamedTuple):
    """A notification of one integration. The time counts from the start of the test."""

    at_ns: int
    whom: str
    firing: Sequence[Labels]
    resolved: Sequence[Labels]
    message: str = ""

    @property
    def receiver(self) -> str:
        return self.whom.rpartition("/")[0]


class Problem(NamedTuple):
    """Why a test fails. ``at_ns`` is the time at which explain can say most about it."""

    line: int
    text: str
    at_ns: int
    details: Sequence[str] = ()


def problems(test: Test, sent: Sequence[SentNotification], end_ns: int) -> list[Problem]:
    """What is wrong with these notifications, which are in order. The test has run until ``end_ns``."""
    expected = test.notified or ()
    found = [problem for one in expected for problem in _unmet(one, expected, sent, end_ns)]
    listed = {one.receiver for one in expected if one.count != 0}
    for one in sent:
        if listed.isdisjoint((one.receiver, one.whom)):
            listed.add(one.receiver)
            text = f"{one.whom} was notified at {after(one.at_ns)}, and is not listed under notified"
            found.append(Problem(test.line, text, one.at_ns))
    return found


def held_back(
    test: Test, whom: str, sent: Sequence[SentNotification], unpaced: Sequence[SentNotification], end_ns: int
) -> Iterator[Problem]:
    """The expectations that an integration would meet by itself, as ``unpaced`` shows, but for its pace.

    It does not help that another integration of the receiver is on time, as other people may read that one.
    """
    expected = test.notified or ()
    for expectation in expected:
        if expectation.receiver in (whom, whom.rpartition("/")[0]):
            own = replace(expectation, receiver=whom)
            if not any(_unmet(own, expected, unpaced, end_ns)):
                yield from _unmet(own, expected, sent, end_ns)


def counted_times_ns(wanted: ExpectationBlock, sent: Sequence[SentNotification]) -> list[int]:
    """The times of the notifications that an expectation would count, whatever its ``after`` and ``by``."""
    return [one.at_ns for one in sent if _fits(wanted, one) and _has_texts(wanted, one)]


def loose_entries(test: Test, sent: Sequence[SentNotification]) -> Iterator[str]:
    """Warn of each ``after`` that is lifted only by entries which may have been meant for other alerts."""
    expected = test.notified or ()
    for wanted in expected:
        first = next((one for one in sent if _fits(wanted, one) and _has_texts(wanted, one)), None)
        if first is None or first.at_ns >= wanted.after_ns or wanted.count == 0:
            continue
        others = _allowing(wanted, first, expected)
        if others and all(_meant(other, first) - _meant(wanted, first) for other in others):
            yield (
                f"{_described(wanted)} came at {after(first.at_ns)} already, before the after in line {wanted.line}. "
                f"Only line {others[0].line} allows that, which fits other alerts too: give it narrower matchers"
            )


def after(at_ns: int) -> str:
    """A time within a test, as the file would have it."""
    return format_duration(at_ns // NS * NS if at_ns % NS <= SLACK_NS else at_ns // 10**6 * 10**6)


def _unmet(
    wanted: ExpectationBlock,
    expected: Sequence[ExpectationBlock],
    sent: Sequence[SentNotification],
    end_ns: int,
) -> Iterator[Problem]:
    fitting = [one for one in sent if _fits(wanted, one) and _has_texts(wanted, one)]
    on_time = [one for one in fitting if _is_on_time(wanted, one)]
    last_ns = end_ns if wanted.by_ns is None else wanted.by_ns
    early = [one for one in fitting if one.at_ns < wanted.after_ns and not _expecting(one, expected)]
    if fitting and fitting[0].at_ns < wanted.after_ns and not _allowing(wanted, fitting[0], expected):
        early = fitting[:1]
    what = _described(wanted)
    if early and wanted.count != 0:
        text = f"{what} came at {after(early[0].at_ns)}, and must not come before {after(wanted.after_ns)}"
        yield Problem(wanted.line, text, early[0].at_ns)
    elif wanted.count != 0 and not on_time:
        late = next((one for one in fitting if one.at_ns > last_ns), None)
        came = f"came only at {after(late.at_ns)}" if late else "did not come"
        yield Problem(
            wanted.line,
            f"{what} {came}, and must come {_window(wanted, end_ns)}",
            last_ns,
            _nearest(wanted, sent),
        )
    elif wanted.count is not None and (count := _count(on_time)) != wanted.count:
        came = "once" if count == 1 else f"{count} times"
        text = f"{what} came {came} {_window(wanted, end_ns)}, and count is {wanted.count}"
        yield Problem(wanted.line, text, on_time[-1].at_ns if count > wanted.count else last_ns)


def _fits(wanted: ExpectationBlock, one: SentNotification) -> bool:
    return wanted.receiver in (one.receiver, one.whom) and bool(_meant(wanted, one))


def _meant(wanted: ExpectationBlock, one: SentNotification) -> set[int]:
    """The positions of the alerts that an entry means, among those that a notification has in the entry's state."""
    alerts = one.firing if wanted.status == "firing" else one.resolved
    return {
        position
        for position, labels in enumerate(alerts)
        if all(matcher.matches_labels(labels) for matcher in wanted.matchers)
    }


def _has_texts(wanted: ExpectationBlock, one: SentNotification) -> bool:
    return all(text in one.message for text in wanted.contains)


def _is_on_time(wanted: ExpectationBlock, one: SentNotification) -> bool:
    return wanted.after_ns <= one.at_ns and (wanted.by_ns is None or one.at_ns <= wanted.by_ns + SLACK_NS)


def _expecting(one: SentNotification, expected: Sequence[ExpectationBlock]) -> list[ExpectationBlock]:
    return [
        it
        for it in expected
        if it.count != 0 and _fits(it, one) and _has_texts(it, one) and _is_on_time(it, one)
    ]


def _allowing(
    wanted: ExpectationBlock, first: SentNotification, expected: Sequence[ExpectationBlock]
) -> list[ExpectationBlock]:
    """The entries that expect the first notification of an entry's alerts, and for one of those very alerts.

    A message that is expected for a dead host must not excuse the warning in it that should have been inhibited.
    """
    return [
        other
        for other in _expecting(first, expected)
        if other.status == wanted.status and _meant(wanted, first) & _meant(other, first)
    ]


def _count(sent: Sequence[SentNotification]) -> int:
    """The notifications of the integration that has most, so that a receiver with two does not count double."""
    whoms = [one.whom for one in sent]
    return max(map(whoms.count, set(whoms)), default=0)


def _described(wanted: ExpectationBlock) -> str:
    what = "a notification" if wanted.status == "firing" else "a resolution"
    about = f" of {format_matchers(wanted.matchers)}" if wanted.matchers else ""
    texts = f" with {' and '.join(map(repr, wanted.contains))}" if wanted.contains else ""
    return f"{what}{about} to {wanted.receiver}{texts}"


def _window(wanted: ExpectationBlock, end_ns: int) -> str:
    last = f"the end of the test at {after(end_ns)}" if wanted.by_ns is None else after(wanted.by_ns)
    return f"between {after(wanted.after_ns)} and {last}" if wanted.after_ns else f"by {last}"


def _nearest(wanted: ExpectationBlock, sent: Sequence[SentNotification]) -> list[str]:
    """The message that lacks nothing but the text."""
    one = next((one for one in sent if _fits(wanted, one) and _is_on_time(wanted, one)), None)
    if one is None:
        return []
    lines = one.message[:_MESSAGE_CHARS].splitlines() + ["…"] * (len(one.message) > _MESSAGE_CHARS)
    return [f"{one.whom} got this at {after(one.at_ns)}:", *(f"  {line}" for line in lines if line.strip())]
