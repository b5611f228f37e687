"""What one integration got, and when its service could have taken more."""

from collections import defaultdict
from collections.abc import Iterator
from functools import cached_property
from math import ceil, inf
from typing import Final

from tests.blackbox.episodes import Episodes
from tests.blackbox.facts import NEWS_S, Facts
from tests.blackbox.kinds import Period, periods_kept
from tests.blackbox.plan import Alert, Outage, Outlet, Receiver
from tests.blackbox.record import Notice, Request
from tests.blackbox.spans import Span, around, covers, crowded, joined, touches, within, without

PATIENCE_S: Final = 5.0
"""A service that has room may go without a message for this long. Those with short rates take one a second."""
_BACKOFF_MAX_S: Final = 90.0
_PERIOD_MARGIN_S: Final = 2.0
_ANSWER_GRACE_S: Final = 1.0
"""A reload waits this long for answers. Alertmanager waits for none."""
_ANSWER_MAX_S: Final = 300.0
"""No attempt of the scenarios waits longer for its answer."""


class Destination:
    """One integration of a receiver, as its service saw it."""

    def __init__(self, facts: Facts, receiver: Receiver, outlet: Outlet) -> None:
        self.facts = facts
        self.receiver = receiver
        self.outlet = outlet
        self.episodes = {alert: Episodes(facts, alert) for alert in facts.firing}
        self.periods = periods_kept(receiver, outlet)
        self.requests = [request for request in facts.record.requests if request.outlet == outlet]
        self.messages = [request for request in self.requests if request.outcome == "accepted"]
        self.notice_requests = [notice for notice in facts.record.notices if notice.outlet == outlet]
        self.notices = [notice for notice in self.notice_requests if notice.outcome == "accepted"]
        self.by_group: dict[str, list[Request]] = defaultdict(list)
        """These are the accepted messages of each group."""
        for message in self.messages:
            self.by_group[message.group].append(message)
        outages = [outage for outage in facts.record.outages if outage.server == outlet.server]
        self.down = joined(outage.span for outage in outages)
        self.troubled = joined(Span(outage.span.begin_s, self._retried_s(outage)) for outage in outages)
        """These are the outages, each with the time that a sender may need to notice its end."""
        self._full = {reserves: list(self._full_periods(reserves)) for reserves in (0, 1, 1.5, 2)}
        self._busy = [Span(message.at_s, message.ended_s) for message in (*self.messages, *self.notices)]

    @property
    def notice_period(self) -> Period:
        """The manual has a notice once in a period of 30 s and two messages at least, and otherwise once a minute."""
        scaled = [(max(ceil(30 / one.length_s), 1 + (one.count == 1)), one) for one in self.periods]
        periods = (Period(times * one.count, times * one.length_s) for times, one in scaled)
        return min(periods, default=Period(60, 60))

    def is_long_over(self, alert: Alert, at_s: float) -> bool:
        """Return whether the sender of an alert has resolved it a ``group_interval`` ago."""
        ended = self.facts.ended(alert, at_s - NEWS_S)
        return (
            ended is not None
            and ended.end_s + self.facts.setup.group_interval_s <= at_s + NEWS_S
            and any(not post.is_firing and post.at_s <= at_s for post in self.facts.posts_by_alert[alert])
        )

    def left_to_notice_s(self, alert: Alert, ended_s: float) -> float:
        """Return from when an alert needs no turn, as it is over and the notice that comes within a period says so."""
        named_s = self.named_as_over_s(alert, ended_s)
        if named_s == inf and self.notices:
            # The run may end before the next notice can come.
            next_s = self.notices[-1].at_s + self.notice_period.length_s + PATIENCE_S
            named_s = next_s if next_s > self.facts.record.end_s else inf
        over_s = ended_s + self.facts.setup.group_interval_s
        return max(over_s, named_s - self.notice_period.length_s - PATIENCE_S)

    def named_as_over_s(self, alert: Alert, ended_s: float) -> float:
        """Return when a notice may first have replaced the messages of an alert after its end."""
        return next(
            (
                notice.at_s
                for notice in self.notices
                if notice.at_s > ended_s and self.may_have_replaced(notice, alert)
            ),
            inf,
        )

    def may_have_replaced(self, notice: Notice, alert: Alert) -> bool:
        """Return whether an alert can be one of those that get no messages. A notice says only how many they are."""
        counts = notice.counts_for(alert)
        if not (counts and counts.resolved and (notice.replaced or notice.is_cut)):
            return False
        firings = self.facts.firing[alert]
        again_s = min((span.begin_s for span in firings if span.begin_s > notice.at_s - NEWS_S), default=inf)
        # A node that has not heard the answer to its notice cannot count on it.
        is_disproved = self.was_told_within(alert, notice.at_s, again_s) and not self.was_abandoned(notice)
        return not is_disproved and self.is_replaceable(alert, notice.at_s)

    def is_replaceable(self, alert: Alert, at_s: float) -> bool:
        """Return whether an alert is long over unannounced, and its message need have none that fires."""
        facts = self.facts
        if not self.is_long_over(alert, at_s):
            return False
        begin_s = facts.ended(alert, at_s - NEWS_S).begin_s
        if any(
            alert in page.firing and begin_s <= page.at_s < at_s and not self.was_abandoned(page)
            for page in self.by_group[alert.group]
        ):
            return False
        flushed_s = at_s - facts.latest_flush_s(0)
        return not any(covers(self.wanted(other), flushed_s, at_s) for other in facts.members[alert.group])

    def was_abandoned(self, message: Request) -> bool:
        """Return whether a reload or the end of its node came before the answer, so that no node knows of a message."""
        answered_s = message.at_s + self.outlet.server.answer_s
        is_reloaded = any(
            message.at_s <= reload_s < answered_s - _ANSWER_GRACE_S
            for reload_s in self.facts.record.reloads_s
        )
        return is_reloaded or touches(self.facts.unsteady, message.at_s, answered_s)

    @cached_property
    def primaries(self) -> list[Destination]:
        """These are the destinations of the receivers whose fallback this receiver is."""
        receivers = [other for other in self.facts.setup.routed if other.fallback == self.receiver]
        return [Destination(self.facts, other, outlet) for other in receivers for outlet in other.outlets]

    @cached_property
    def routed(self) -> list[Alert]:
        """These are the alerts of the receiver's team, and of the teams for which it is the fallback."""
        receivers = self.facts.setup.routed
        teams = {other.team for other in receivers if self.receiver in (other, other.fallback)}
        return [alert for alert in self.facts.firing if alert.team in teams]

    def spare(self) -> Destination | None:
        """Return the destination of the receiver's fallback, if it has one."""
        fallback = self.receiver.fallback
        return None if fallback is None else Destination(self.facts, fallback, fallback.outlets[0])

    def last_word(self, alert: Alert, before_s: float) -> Request | None:
        """Return the last accepted message that names the alert."""
        for message in reversed(self.by_group[alert.group]):
            if message.at_s < before_s and (alert in message.firing or alert in message.resolved):
                return message
        return None

    def believes_firing(self, alert: Alert, at_s: float) -> bool:
        message = self.last_word(alert, at_s)
        return message is not None and alert in message.firing

    def told_firing(self, alert: Alert) -> list[Span]:
        """Return the times in which the last message that names the alert says that it fires."""
        messages = sorted(
            [*self.naming(alert), *self.unconfirmed_ends(alert)], key=lambda message: message.at_s
        )
        times_s = [*(message.at_s for message in messages), inf]
        return joined(
            Span(message.at_s, next_s)
            for message, next_s in zip(messages, times_s[1:], strict=True)
            if alert in message.firing
        )

    def unconfirmed_ends(self, alert: Alert) -> list[Request]:
        """Return the resolutions that may have arrived. Their node must take each for the last word, unless it dies."""
        return [
            request
            for request in self.requests
            if request.is_in_doubt
            and alert in request.resolved
            and not touches(self.facts.absences[request.node], request.at_s, request.at_s + _ANSWER_MAX_S)
        ]

    def outdated_by_spare(self, alert: Alert) -> list[Span]:
        """Return the times in which the fallback's resolution is the latest word, as this outlet gets none."""
        if self.outlet.send_resolved or (spare := self.spare()) is None:
            return []
        pages_s = [*(message.at_s for message in self.naming(alert) if alert in message.firing), inf]
        return joined(
            Span(message.at_s, min(page_s for page_s in pages_s if page_s >= message.at_s))
            for message in spare.naming(alert)
            if alert in message.resolved
        )

    def naming(self, alert: Alert) -> list[Request]:
        """Return the accepted messages that name the alert."""
        return [
            message for message in self.by_group[alert.group] if alert in (*message.firing, *message.resolved)
        ]

    def unmuted(self, alert: Alert) -> list[Span]:
        """Return the times in which the alert fires, and is neither silenced nor acknowledged."""
        return without(self.facts.audible(alert), self.episodes[alert].maybe_acknowledged)

    def wanted(self, alert: Alert) -> list[Span]:
        """Return the times in which the alert is unmuted, and old enough for the receiver."""
        if not self.receiver.min_age_s:
            return self.unmuted(alert)
        return within(self.unmuted(alert), self.episodes[alert].surely_aged(self.receiver.min_age_s))

    def relapses(self, alert: Alert) -> list[Span]:
        """Return the times in which the alert fires again within an episode whose end was announced."""
        told = self.told_firing(alert)
        return [
            span
            for span in self.facts.audible(alert)
            if not touches(told, span.begin_s + NEWS_S, span.begin_s + NEWS_S)
            and self.was_told_within(
                alert, around(self.episodes[alert].sure, span.begin_s).begin_s, span.begin_s
            )
        ]

    def was_told_within(self, alert: Alert, begin_s: float, end_s: float) -> bool:
        return any(
            begin_s <= message.at_s < end_s and alert in message.firing
            for message in self.by_group[alert.group]
        )

    def counted(self, period_s: float) -> list[tuple[Request, Span]]:
        """Return each request that may be counted, with the time for which it has a place in a period.

        One without an answer leaves its place to the next request of its group and node that is counted.
        """
        places: list[tuple[Request, Span]] = []
        next_s: dict[tuple[str, int], float] = {}
        for request in sorted([*self.requests, *self.notice_requests], key=lambda request: -request.at_s):
            if request.outcome in ("accepted", "unanswered"):
                end_s = request.ended_s + period_s + _PERIOD_MARGIN_S
                if request.outcome == "unanswered" and request.group:
                    end_s = min(end_s, next_s.get((request.group, request.node), inf))
                next_s[request.group, request.node] = request.at_s
                places.append((request, Span(request.at_s, end_s)))
        return places

    def idle(self, span: Span, reserves: float) -> Span | None:
        """Return the first time within a span in which the service had room for too long, and got nothing."""
        excuses = [*self.troubled, *self.facts.deserted, *self._full[reserves], *self._busy]
        for gap in without([span], excuses):
            if gap.length_s > self.patience_s(gap):
                return gap
        return None

    def patience_s(self, span: Span) -> float:
        """Return how long a message may take. While a node is missing, the others first leave it its turn."""
        setup = self.facts.setup
        is_handed_over = setup.nodes > 1 and touches(
            self.facts.unsteady, span.begin_s - PATIENCE_S, span.end_s
        )
        return PATIENCE_S + (setup.nodes * setup.peer_timeout_s if is_handed_over else 0)

    def _full_periods(self, reserves: float) -> Iterator[Span]:
        for period in self.periods:
            places = [span for _, span in self.counted(period.length_s)]
            yield from crowded(places, period.room(reserves))

    def _retried_s(self, outage: Outage) -> float:
        """Return by when a sender that backs off as Alertmanager does has tried again after an outage."""
        end_s = outage.span.end_s
        if outage.trouble == "hangs":
            # Alertmanager waits for an answer until the next flush.
            end_s += self.facts.setup.group_interval_s
        # Its pauses grow by half each time and vary by half, so none is much longer than all before it together.
        return end_s + min(1.5 * outage.span.length_s + 1, _BACKOFF_MAX_S)
