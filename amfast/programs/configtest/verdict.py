"""Holds the notifications of a test against what it expects."""

from collections.abc import Iterator, Sequence
from copy import replace
from typing import Final, NamedTuple

from amfast.matching.matcher import format_matchers
from amfast.model.duration import format_duration
from amfast.model.labels import Labels
from amfast.model.timestamp import NS
from amfast.programs.configtest.file import ExpectationBlock, Test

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
    unmet = [problem for expectation in expected for problem in _unmet(expectation, expected, sent, end_ns)]
    listed = {expectation.receiver for expectation in expected if expectation.count != 0}
    for notification in sent:
        if listed.isdisjoint((notification.receiver, notification.whom)):
            listed.add(notification.receiver)
            text = f"{notification.whom} was notified at {after(notification.at_ns)}, and is not listed under notified"
            unmet.append(Problem(test.line, text, notification.at_ns))
    return unmet


def held_back(
    test: Test, whom: str, sent: Sequence[SentNotification], unpaced: Sequence[SentNotification], end_ns: int
) -> Iterator[Problem]:
    """The expectations that an integration would meet by itself, as ``unpaced`` shows, but for its pace.

    It does not help that another integration of the receiver is on time, as other people may read that one.
    """
    expected = test.notified or ()
    for expectation in expected:
        if expectation.receiver in (whom, whom.rpartition("/")[0]):
            narrowed = replace(expectation, receiver=whom)
            if not any(_unmet(narrowed, expected, unpaced, end_ns)):
                yield from _unmet(narrowed, expected, sent, end_ns)


def counted_times_ns(expectation: ExpectationBlock, sent: Sequence[SentNotification]) -> list[int]:
    """The times of the notifications that an expectation would count, whatever its ``after`` and ``by``."""
    return [
        notification.at_ns
        for notification in sent
        if _fits(expectation, notification) and _has_texts(expectation, notification)
    ]


def loose_entries(test: Test, sent: Sequence[SentNotification]) -> Iterator[str]:
    """Warn of each ``after`` that is lifted only by entries which may have been meant for other alerts."""
    expected = test.notified or ()
    for expectation in expected:
        first = next(
            (
                notification
                for notification in sent
                if _fits(expectation, notification) and _has_texts(expectation, notification)
            ),
            None,
        )
        if first is None or first.at_ns >= expectation.after_ns or expectation.count == 0:
            continue
        allowing = _allowing(expectation, first, expected)
        if allowing and all(_meant(entry, first) - _meant(expectation, first) for entry in allowing):
            yield (
                f"{_described(expectation)} came at {after(first.at_ns)} already, "
                f"before the after in line {expectation.line}. "
                f"Only line {allowing[0].line} allows that, which fits other alerts too: give it narrower matchers"
            )


def after(at_ns: int) -> str:
    """A time within a test, as the file would have it."""
    unit_ns = NS if at_ns % NS <= SLACK_NS else 10**6
    return format_duration(at_ns // unit_ns * unit_ns)


def _unmet(
    expectation: ExpectationBlock,
    expected: Sequence[ExpectationBlock],
    sent: Sequence[SentNotification],
    end_ns: int,
) -> Iterator[Problem]:
    fitting = [
        notification
        for notification in sent
        if _fits(expectation, notification) and _has_texts(expectation, notification)
    ]
    on_time = [notification for notification in fitting if _is_on_time(expectation, notification)]
    last_ns = end_ns if expectation.by_ns is None else expectation.by_ns
    early = [
        notification
        for notification in fitting
        if notification.at_ns < expectation.after_ns and not _expecting(notification, expected)
    ]
    if (
        fitting
        and fitting[0].at_ns < expectation.after_ns
        and not _allowing(expectation, fitting[0], expected)
    ):
        early = fitting[:1]
    subject = _described(expectation)
    if early and expectation.count != 0:
        text = f"{subject} came at {after(early[0].at_ns)}, and must not come before {after(expectation.after_ns)}"
        yield Problem(expectation.line, text, early[0].at_ns)
    elif expectation.count != 0 and not on_time:
        late = next((notification for notification in fitting if notification.at_ns > last_ns), None)
        came = f"came only at {after(late.at_ns)}" if late else "did not come"
        yield Problem(
            expectation.line,
            f"{subject} {came}, and must come {_window(expectation, end_ns)}",
            last_ns,
            _nearest(expectation, sent),
        )
    elif expectation.count is not None and (count := _count(on_time)) != expectation.count:
        came = "once" if count == 1 else f"{count} times"
        text = f"{subject} came {came} {_window(expectation, end_ns)}, and count is {expectation.count}"
        at_ns = on_time[-1].at_ns if count > expectation.count else last_ns
        yield Problem(expectation.line, text, at_ns)


def _fits(expectation: ExpectationBlock, notification: SentNotification) -> bool:
    return expectation.receiver in (notification.receiver, notification.whom) and bool(
        _meant(expectation, notification)
    )


def _meant(expectation: ExpectationBlock, notification: SentNotification) -> set[int]:
    """The positions of the alerts that an entry means, among those that a notification has in the entry's state."""
    alerts = notification.firing if expectation.status == "firing" else notification.resolved
    return {
        position
        for position, labels in enumerate(alerts)
        if all(matcher.matches_labels(labels) for matcher in expectation.matchers)
    }


def _has_texts(expectation: ExpectationBlock, notification: SentNotification) -> bool:
    return all(text in notification.message for text in expectation.contains)


def _is_on_time(expectation: ExpectationBlock, notification: SentNotification) -> bool:
    return expectation.after_ns <= notification.at_ns and (
        expectation.by_ns is None or notification.at_ns <= expectation.by_ns + SLACK_NS
    )


def _expecting(
    notification: SentNotification, expected: Sequence[ExpectationBlock]
) -> list[ExpectationBlock]:
    return [
        entry
        for entry in expected
        if entry.count != 0
        and _fits(entry, notification)
        and _has_texts(entry, notification)
        and _is_on_time(entry, notification)
    ]


def _allowing(
    expectation: ExpectationBlock, first: SentNotification, expected: Sequence[ExpectationBlock]
) -> list[ExpectationBlock]:
    """The entries that expect the first notification of an entry's alerts, and for one of those very alerts.

    A message that is expected for a dead host must not excuse the warning in it that should have been inhibited.
    """
    return [
        entry
        for entry in _expecting(first, expected)
        if entry.status == expectation.status and _meant(expectation, first) & _meant(entry, first)
    ]


def _count(sent: Sequence[SentNotification]) -> int:
    """The notifications of the integration that has most, so that a receiver with two does not count double."""
    whoms = [notification.whom for notification in sent]
    return max(map(whoms.count, set(whoms)), default=0)


def _described(expectation: ExpectationBlock) -> str:
    subject = "a notification" if expectation.status == "firing" else "a resolution"
    about = ""
    if expectation.matchers:
        about = f" of {format_matchers(expectation.matchers)}"
    texts = ""
    if expectation.contains:
        texts = f" with {' and '.join(map(repr, expectation.contains))}"
    return f"{subject}{about} to {expectation.receiver}{texts}"


def _window(expectation: ExpectationBlock, end_ns: int) -> str:
    by_ns = expectation.by_ns
    last = f"the end of the test at {after(end_ns)}" if by_ns is None else after(by_ns)
    if expectation.after_ns:
        return f"between {after(expectation.after_ns)} and {last}"
    return f"by {last}"


def _nearest(expectation: ExpectationBlock, sent: Sequence[SentNotification]) -> list[str]:
    """The message that lacks nothing but the text."""
    notification = next(
        (
            notification
            for notification in sent
            if _fits(expectation, notification) and _is_on_time(expectation, notification)
        ),
        None,
    )
    if notification is None:
        return []
    lines = notification.message[:_MESSAGE_CHARS].splitlines()
    if len(notification.message) > _MESSAGE_CHARS:
        lines.append("…")
    return [
        f"{notification.whom} got this at {after(notification.at_ns)}:",
        *(f"  {line}" for line in lines if line.strip()),
    ]
