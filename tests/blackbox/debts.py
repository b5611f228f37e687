"""Works out what an integration was owed, from when, and which message has settled it."""

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf
from typing import Final, Literal

from tests.blackbox.destination import Destination
from tests.blackbox.episodes import GAP_S
from tests.blackbox.facts import NEWS_S, REPOSTED_S
from tests.blackbox.flushes import flushes
from tests.blackbox.plan import Alert
from tests.blackbox.record import Request
from tests.blackbox.spans import Span, around, joined, touches, within, without

News = Literal["firing", "resolved", "repeated", "over"]
"""An alert is *over* if it has resolved before anybody was told that it fired. It is still owed as firing."""
ORDER: Final[tuple[News, ...]] = ("firing", "resolved", "repeated", "over")
GATHERING_SHARE: Final = 1 / 30
"""An escalation may wait this share of ``min_age`` for alerts that follow it."""


@dataclass(frozen=True)
class Debt:
    """News of an alert that is due from ``since_s``. It is owed until it is paid, or until the news has changed."""

    news: News
    alert: Alert
    cause: Span
    """The news is true during this span."""
    since_s: float
    until_s: float
    is_exact: bool
    """If this is true, ``since_s`` is the time of Alertmanager's flush. Otherwise no flush can be later."""
    payment: Request | None

    @property
    def span(self) -> Span:
        return Span(self.since_s, self.until_s)

    @property
    def is_urgent(self) -> bool:
        return self.news == "firing" and self.alert.severity == "critical"

    def __str__(self) -> str:
        return f"{self.alert.name} ({self.alert.severity}, {self.news}, due at {self.since_s:.1f})"


def debts_of(destination: Destination) -> list[Debt]:
    """Return all debts to a destination that were not paid before they were due."""
    facts = destination.facts
    return [
        debt
        for group, alerts in facts.members.items()
        if destination.receiver.team in (alerts[0].team, "") and not facts.is_over_limit(group)
        for debt in _Account(destination, group).debts()
    ]


class _Account:
    """The debts of one group to one destination."""

    def __init__(self, destination: Destination, group: str) -> None:
        self._destination = destination
        self._facts = facts = destination.facts
        self._group = group
        self._messages = destination.by_group[group]
        self._flushes = flushes(facts.posts[group], facts.setup, facts.record.end_s)

    def debts(self) -> Iterator[Debt]:
        for alert in self._facts.members[self._group]:
            # A fallback is owed only the end of what it was told. The rule ``fallback`` has the rest.
            if self._destination.receiver.team:
                for span in self._destination.relapses(alert):
                    if span not in self._destination.wanted(alert):
                        yield from self._owed(
                            "firing", alert, span, self._facts.latest_flush_s(span.begin_s), False
                        )
                for span in self._destination.wanted(alert):
                    yield from self._firing(alert, span)
                    yield from self._repeats(alert, span)
            if self._destination.outlet.send_resolved:
                for span in self._facts.quiet(alert):
                    at_s = span.begin_s + NEWS_S
                    if self._destination.believes_firing(alert, at_s) and not self._has_left_log(alert, at_s):
                        yield from self._owed("resolved", alert, span, *self._resolved_s(alert, span.begin_s))
                    yield from self._resolved_after_late_page(alert, span)

    def _resolved_after_late_page(self, alert: Alert, quiet: Span) -> Iterator[Debt]:
        for page in self._messages:
            is_late = alert in page.firing and quiet.begin_s + NEWS_S <= page.at_s < quiet.end_s
            if is_late and not self._has_left_log(alert, page.at_s + 0.001):
                since_s = self._facts.latest_flush_s(page.ended_s)
                yield from self._owed("resolved", alert, Span(page.at_s, quiet.end_s), since_s, False)

    def _firing(self, alert: Alert, span: Span) -> Iterator[Debt]:
        destination = self._destination
        if destination.receiver.min_age_s:
            since_s, is_exact = self._escalated_s(alert, span.begin_s), False
        else:
            since_s, is_exact = self._due(span.begin_s)
        pages_again = span.begin_s in destination.episodes[alert].pages_again_s
        if pages_again and (repeated_s := self._repeated_s(alert, span.begin_s)) > self._facts.latest_flush_s(
            span.begin_s
        ):
            since_s, is_exact = repeated_s, False
        if destination.believes_firing(alert, span.begin_s) and not (
            pages_again or self._is_forgotten(span.begin_s) or self._begins_episode(alert, span.begin_s)
        ):
            return
        yield from self._owed("firing", alert, span, since_s, is_exact)
        if self._was_due(alert, span, since_s) and not destination.was_told_within(
            alert, span.begin_s - 0.0001, span.end_s
        ):
            yield from self._over(alert, span.end_s)

    def _resolved_s(self, alert: Alert, quiet_s: float) -> tuple[float, bool]:
        """Return when a resolution is flushed. If a mute has held it back, a node with a new disk does not know it."""
        facts = self._facts
        mute = around(facts.silenced[alert], quiet_s - NEWS_S)
        replacements = [down.span for down in facts.record.downtimes if down.is_replaced]
        if mute.length_s and touches(replacements, *mute):
            return facts.latest_flush_s(quiet_s) + facts.setup.turn_s, False
        return self._due(quiet_s)

    def _released_s(self, ended: Alert, quiet_s: float, due_s: float) -> float:
        """Return when a resolution is due, if it may have to wait because it would close the group's incident.

        It does beside an alert that is too young for the receiver. If a mute has put it off, also beside a muted one.
        """
        facts, destination = self._facts, self._destination
        is_put_off = touches(facts.silenced[ended], quiet_s - NEWS_S, quiet_s)
        min_age_s = max(
            receiver.min_age_s if destination.receiver in (receiver, receiver.fallback) else 0
            for receiver in facts.setup.receivers
        )
        held, known = [], []
        for alert in facts.members[self._group]:
            told = destination.told_firing(alert)
            known += within(destination.unmuted(alert), told)
            if min_age_s:
                young = without(without(facts.firing[alert], facts.surely_silenced[alert]), told)
                held += within(young, [Span(0, quiet_s + min_age_s * (1 + GATHERING_SHARE) + NEWS_S)])
            elif is_put_off:
                held += within(facts.firing[alert], facts.silenced[alert])
        for span in without(joined(held), joined(known)):
            if quiet_s <= span.end_s and span.begin_s <= due_s:
                due_s = max(due_s, facts.latest_flush_s(span.end_s) if span.end_s < inf else inf)
        return due_s

    def _escalated_s(self, alert: Alert, aged_s: float) -> float:
        """Return by when an alert is escalated. A further one keeps a gap after the last message of its group."""
        facts, destination = self._facts, self._destination
        gathered_s = aged_s + destination.receiver.min_age_s * GATHERING_SHARE + NEWS_S
        episodes = destination.episodes[alert]
        # A node that was stopped for long takes the episode to be younger, and leaves it to the next in turn.
        if touches(episodes.long_stops(), around(episodes.possible, aged_s).begin_s, aged_s):
            gathered_s += facts.setup.turn_s
        gap_s = min(facts.setup.group_interval_s, destination.receiver.min_age_s)
        calls_s = [
            min(request.ended_s, aged_s)
            for request in destination.requests
            if request.group == self._group and request.at_s < aged_s
        ]
        if calls_s:
            # The messages to the receiver's other integrations and its fallback count too, and so do failed ones.
            is_only_one = len(destination.receiver.outlets) == 1 and not touches(
                destination.troubled, 0, aged_s
            )
            gathered_s = max(gathered_s, (max(calls_s) if is_only_one else aged_s) + gap_s + NEWS_S)
        return max(gathered_s, facts.latest_flush_s(around(destination.unmuted(alert), aged_s).begin_s))

    def _begins_episode(self, alert: Alert, at_s: float) -> bool:
        """Return whether an episode surely begins at a time, so that no earlier message counts for it."""
        is_begin = any(episode.begin_s == at_s for episode in self._destination.episodes[alert].possible)
        # A node that has just started cannot tell a new episode from one that is only new to it.
        return is_begin and not touches(self._facts.unsteady, at_s - GAP_S, at_s)

    def _is_forgotten(self, at_s: float) -> bool:
        """Return whether the whole group was resolved for so long that its return is news without ``send_resolved``."""
        facts = self._facts
        begin_s = at_s - 2 * (self._facts.latest_flush_s(at_s) - at_s)
        return not (
            self._destination.outlet.send_resolved
            or touches(facts.unsteady, begin_s, at_s)
            or any(
                touches(
                    [*facts.firing[alert], *facts.silenced[alert], *facts.doubtful[alert]],
                    begin_s,
                    at_s - 0.001,
                )
                for alert in facts.members[self._group]
            )
        )

    def _was_due(self, alert: Alert, span: Span, since_s: float) -> bool:
        """Return whether a flush has surely found the alert firing."""
        destination, facts = self._destination, self._facts
        if touches(facts.unsteady, *span):
            waits = without([Span(since_s, span.end_s)], facts.deserted)
            return any(wait.length_s > destination.patience_s(wait) for wait in waits)
        return since_s < span.end_s or any(
            alert in request.firing and span.begin_s <= request.at_s < span.end_s
            for request in destination.requests
        )

    def _over(self, alert: Alert, ended_s: float) -> Iterator[Debt]:
        """Yield the debt for a page whose alert has ended. A mute, a notice or a late failure ends it."""
        destination, facts = self._destination, self._facts
        failures = [
            Span(one.at_s, one.ended_s) for one in destination.requests if one.outcome == "unanswered"
        ]
        too_late = within([*destination.down, *failures], [Span(facts.retried_s(ended_s))])
        too_late.append(Span(destination.named_as_over_s(alert, ended_s)))
        for span in without(facts.quiet(alert), [*too_late, *destination.episodes[alert].maybe_acknowledged]):
            if span.begin_s == ended_s:
                yield from self._owed("over", alert, span, ended_s, False)

    def _repeats(self, alert: Alert, span: Span) -> Iterator[Debt]:
        for message in self._messages:
            if alert in message.firing and span.begin_s <= message.at_s < span.end_s:
                since_s = self._repeated_s(alert, message.ended_s + self._facts.setup.repeat_interval_s)
                yield from self._owed(
                    "repeated", alert, Span(message.at_s + 0.001, span.end_s), since_s, False
                )

    def _repeated_s(self, alert: Alert, due_s: float) -> float:
        """Return by when a notification is repeated. After a stop of all nodes that waits for Prometheus."""
        facts = self._facts
        for stop in facts.deserted:
            posts_s = [post.at_s for post in facts.posts_by_alert[alert] if post.at_s >= stop.end_s]
            if (
                posts_s
                and posts_s[0] <= stop.end_s + REPOSTED_S
                and stop.begin_s < facts.latest_flush_s(due_s)
            ):
                due_s = max(due_s, posts_s[0])
        return facts.latest_flush_s(due_s)

    def _has_left_log(self, alert: Alert, at_s: float) -> bool:
        """Return whether the last message is forgotten. After two repeat intervals only a running node knows it."""
        message = self._destination.last_word(alert, at_s)
        forgotten_s = message.at_s + 2 * self._facts.setup.repeat_interval_s
        kills_s = (down.span.begin_s for down in self._facts.record.downtimes if down.is_killed)
        if any(0 <= killed_s - message.at_s < NEWS_S for killed_s in kills_s):
            return True  # The node may have died before its entry was on disk.
        if touches(self._destination.down, forgotten_s, forgotten_s):
            return touches(self._facts.deserted, message.at_s, max(at_s, forgotten_s))
        return touches(self._facts.deserted, forgotten_s, forgotten_s)

    def _owed(self, news: News, alert: Alert, cause: Span, since_s: float, is_exact: bool) -> Iterator[Debt]:
        payments = (
            message
            for message in self._messages
            if cause.begin_s - 0.0001 <= message.at_s < cause.end_s + NEWS_S
            and alert in (message.resolved if news == "resolved" else message.firing)
        )
        payment = next(payments, None)
        if news == "resolved" and (released_s := self._released_s(alert, cause.begin_s, since_s)) > since_s:
            since_s, is_exact = released_s, False
        until_s = min(cause.end_s, self._facts.record.end_s, inf if payment is None else payment.at_s)
        if since_s < until_s:
            yield Debt(news, alert, cause, since_s, until_s, is_exact, payment)

    def _due(self, changed_s: float) -> tuple[float, bool]:
        """Return when a change is flushed, and whether that is known exactly."""
        facts, destination = self._facts, self._destination
        latest_s = self._facts.latest_flush_s(changed_s)
        flush = next((flush for flush in self._flushes if changed_s <= flush.at_s <= latest_s), None)
        born_s = facts.posts[self._group][0].at_s
        if flush is None or touches(facts.unsteady, born_s, flush.at_s + NEWS_S):
            return latest_s, False
        # A reload flushes each group out of turn, which may end it early.
        if any(self._flushes[0].at_s <= reload_s <= flush.at_s for reload_s in facts.record.reloads_s):
            return latest_s, False
        # A relapse during an outage is flushed out of turn too.
        if any(
            touches(destination.troubled, span.end_s, span.end_s)
            and span.end_s < flush.at_s - facts.setup.group_interval_s
            for alert in facts.members[self._group]
            for span in facts.firing[alert][:-1]
        ):
            return latest_s, False
        # A resolution that is held back keeps its group alive, and so changes the times of later flushes.
        server = destination.outlet.server
        holds_back = (
            server.is_strict
            or server.answer_s >= NEWS_S
            or destination.periods
            or touches(destination.down, born_s, flush.at_s)
            or any(touches(facts.silenced[alert], born_s, flush.at_s) for alert in facts.members[self._group])
        )
        # An escalation receiver's group is also flushed when an alert comes of age, which may end it early.
        is_out_of_turn = not destination.receiver.team or destination.receiver.min_age_s
        if is_out_of_turn or (holds_back and not flush.is_in_first_life):
            return latest_s, False
        return flush.at_s, True
