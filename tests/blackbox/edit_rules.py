"""The sentences that a record with edits of the configuration is held to. Each rule gets one destination."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import groupby, pairwise
from math import inf
from typing import Final

from tests.blackbox.complaint import Complaint
from tests.blackbox.facts import NEWS_S, Facts
from tests.blackbox.plan import Alert
from tests.blackbox.readers import Group, Reader
from tests.blackbox.record import Request
from tests.blackbox.spans import Span, covers, joined, touches, within, without

_RELEARNT_S: Final = 150.0
"""After a start, a node waits this long for the alerts of a group that no route makes any more."""


def informed(reader: Reader) -> Iterator[Complaint]:
    """A destination hears of what fires by its group's next flush, and again after each repeat_interval."""
    facts = reader.facts
    for (group, alert), by_node in reader.routed.items():
        steady = [span for node, spans in by_node.items() for span in without(spans, facts.absences[node])]
        told = _told(facts, reader.threads.get(group, []), alert)
        for gap in without(within(facts.audible(alert), steady), told):
            if gap.length_s > _patience_s(facts):
                yield Complaint(gap.begin_s, alert, f"{alert.name} fired unheard for {gap.length_s:.1f} s")


def _told(facts: Facts, thread: Sequence[Request], alert: Alert) -> Iterator[Span]:
    for page in thread:
        if alert in page.firing:
            ends_s = (
                one.at_s
                for one in thread
                if one.at_s > page.at_s and (alert in one.resolved or not one.firing)
            )
            yield Span(page.at_s, min(_repeat_due_s(facts, page, alert), next(ends_s, inf)))


def _repeat_due_s(facts: Facts, page: Request, alert: Alert) -> float:
    """After all nodes were down, a repeat waits until Prometheus has posted the alert again, as with Alertmanager."""
    due_s = page.at_s + facts.setup.repeat_interval_s
    for stop in facts.deserted:
        if page.at_s < stop.begin_s < due_s + _patience_s(facts):
            posts_s = (
                post.at_s
                for post in facts.posts_by_alert[alert]
                if post.is_firing and post.at_s >= stop.end_s
            )
            due_s = max(due_s, next(posts_s, due_s))
    return due_s


def single(reader: Reader) -> Iterator[Complaint]:
    """A destination gets at most one duplicate for a kill or an edit that rolls, and none for other edits."""
    facts = reader.facts
    for group, thread in reader.threads.items():
        excuses = sorted(_excuses(reader, group), key=lambda span: span.end_s)
        for before, message in pairwise(thread):
            if not _is_duplicate(facts, before, message):
                continue
            if excuse := next(
                (span for span in excuses if touches([span], message.at_s, message.at_s)), None
            ):
                excuses.remove(excuse)
            else:
                text = (
                    f"node {message.node} said again what was said {message.at_s - before.at_s:.1f} s before"
                )
                yield Complaint(message.at_s, (message.firing or message.resolved)[0], text)


def _is_duplicate(facts: Facts, before: Request, message: Request) -> bool:
    if not message.firing:
        return not before.firing and set(message.resolved) <= set(before.resolved)
    # The interval counts from the flush, which the last node sends only after its wait.
    is_due = message.at_s - before.at_s >= facts.setup.repeat_interval_s - facts.setup.turn_s - NEWS_S
    return (
        not is_due
        and set(message.firing) <= set(before.firing)
        and set(message.resolved) <= set(before.resolved)
    )


def _excuses(reader: Reader, group: Group) -> Iterator[Span]:
    """Yield a time for each duplicate that a group may have."""
    facts = reader.facts
    lasts_s = _patience_s(facts) + facts.setup.settle_timeout_s
    for downtime in facts.record.downtimes:
        if downtime.is_killed:
            yield Span(downtime.span.begin_s, downtime.span.end_s + lasts_s)
    routed = [span for spans in reader.routed_times(group).values() for span in spans]
    for _, edits in groupby(facts.record.edits, lambda edit: edit.setup):
        times_s = [edit.at_s for edit in edits]
        is_new = not touches(routed, times_s[0] - NEWS_S, times_s[0] - NEWS_S)
        if is_new or len(times_s) > 1:
            yield Span(times_s[0], times_s[-1] + lasts_s)


def closed(reader: Reader) -> Iterator[Complaint]:
    """An incident is closed once its alerts have ended, unless its destination is gone, and never while one fires."""
    facts = reader.facts
    for group, thread in reader.threads.items():
        if not (reader.outlet.send_resolved and thread[0].incident):
            continue
        for span, alerts in _incidents(thread):
            for alert in alerts:
                if _has_left_a_living_group(reader, group, alert, span.end_s):
                    continue
                if covers(_holding(reader, group, alert), span.end_s - NEWS_S, span.end_s):
                    yield Complaint(
                        span.end_s, alert, f"the incident of {alert.name} was closed while that fires"
                    )
            for gap in without(within([span], _closable(reader)), _held_open(reader, group, alerts)):
                if gap.length_s > _patience_s(facts):
                    text = f"the incident of {alerts[0].name} stayed open for {gap.length_s:.1f} s after its alerts"
                    yield Complaint(gap.begin_s, alerts[0], text)


def _incidents(thread: Sequence[Request]) -> Iterator[tuple[Span, list[Alert]]]:
    """Yield the time for which each incident was open, and the alerts that it was told of."""
    opened_s, alerts = inf, dict[Alert, None]()
    for message in thread:
        if message.firing:
            opened_s = min(opened_s, message.at_s)
            alerts |= dict.fromkeys(message.firing)
        elif alerts:
            yield Span(opened_s, message.at_s), list(alerts)
            opened_s, alerts = inf, {}
    if alerts:
        yield Span(opened_s), list(alerts)


def _has_left_a_living_group(reader: Reader, group: Group, alert: Alert, closed_s: float) -> bool:
    """Whether the group went on with other alerts, at the node that closed its incident, after a route took this one.

    Alertmanager closes that too. If it stayed open, the group's next alert would wake nobody.
    """
    for message in reader.threads[group]:
        if message.at_s == closed_s and not message.firing:
            left_s = {
                one: max(
                    (span.end_s for span in by_node.get(message.node, ()) if span.begin_s <= closed_s),
                    default=0.0,
                )
                for (other, one), by_node in reader.routed.items()
                if other == group
            }
            return left_s.get(alert, 0.0) < min(
                closed_s, max(left_s.get(one, 0.0) for one in message.resolved)
            )
    return False


def _holding(reader: Reader, group: Group, alert: Alert) -> list[Span]:
    """Return the times in which an alert forbids to close its incident.

    As with Alertmanager, a group that a route still makes may resolve beside a silenced alert, and page for it later.
    """
    facts = reader.facts
    muted = within(facts.silenced[alert], joined(reader.incident_times(group, alert)))
    return without(facts.firing[alert], [*facts.doubtful[alert], *muted])


def _closable(reader: Reader) -> Iterator[Span]:
    """Yield the times in which a node knows the destination, and has had the time to learn what fires."""
    for node, spans in reader.listed.items():
        downtimes = (down.span for down in reader.facts.record.downtimes if down.node == node)
        yield from without(spans, (Span(begin_s, end_s + _RELEARNT_S) for begin_s, end_s in downtimes))


def _held_open(reader: Reader, group: Group, told: Sequence[Alert]) -> Iterator[Span]:
    """Yield the times in which an alert of the group may fire, or a silence holds back a webhook's resolution."""
    facts = reader.facts
    for alert, spans in (reader.routed_times(group) | {alert: [Span(0.0)] for alert in told}).items():
        yield from within(
            [*facts.firing[alert], *facts.doubtful[alert], *facts.lent[alert], *facts.awaited[alert]], spans
        )
    if reader.outlet.server.kind == "webhook":
        for alert in told:
            yield from facts.silenced[alert]


def _patience_s(facts: Facts) -> float:
    """Return how long it takes until a group is flushed and the last node has had its turn."""
    return facts.latest_flush_s(0) + facts.setup.turn_s


EDIT_RULES: Final[Mapping[str, Callable[[Reader], Iterator[Complaint]]]] = {
    rule.__name__: rule for rule in (informed, single, closed)
}
