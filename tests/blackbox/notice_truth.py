"""Works out how a channel's alerts stood when it got a notice.

From outside, some of that is open. An alert may have ended while the notice was written, or its message may be under
way. So most questions have two forms: ``is_firing`` holds for the alerts that the notice has to count, and
``may_be_firing`` for those that it may count. A true number lies between the two.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from math import inf
from typing import NamedTuple

from tests.blackbox.debts import Debt
from tests.blackbox.destination import PATIENCE_S, Destination
from tests.blackbox.facts import NEWS_S
from tests.blackbox.plan import Alert
from tests.blackbox.record import Notice, Request
from tests.blackbox.spans import Span, covers, touches, without

Firing = tuple[Alert, Span]
"""This is an alert with one of the times in which it has fired."""


class Replacements(NamedTuple):
    """What the notices to a channel have replaced, up to and including ``notice``."""

    notice: Notice
    candidates: frozenset[Firing]
    """The replaced alerts are among these."""
    promised_count: int


def replacements(destination: Destination) -> Iterator[Replacements]:
    """Yield the account of replaced alerts after each notice."""
    candidates: frozenset[Firing] = frozenset()
    promised_count = 0
    for notice in destination.notices:
        candidates |= {
            (alert, destination.facts.ended(alert, notice.at_s - NEWS_S))
            for alert in destination.routed
            if destination.may_have_replaced(notice, alert)
        }
        # If a node has not heard the answer to its notice, the next notice may count the same alerts again.
        promised_count += 0 if destination.was_abandoned(notice) else notice.replaced
        yield Replacements(notice, candidates, promised_count)


class Truth:
    """The state of a channel's alerts at the time of one notice."""

    def __init__(
        self, destination: Destination, debts: Sequence[Debt], notice: Notice, replaced: Collection[Firing]
    ) -> None:
        self.destination = destination
        self.notice = notice
        self._facts = destination.facts
        self._replaced = replaced
        self._moment = Span(notice.at_s - NEWS_S - destination.outlet.server.answer_s, notice.at_s)
        self._owed: dict[Alert, set[str]] = defaultdict(set)
        for debt in debts:
            if covers([debt.span], *self._moment):
                self._owed[debt.alert].add(debt.news)

    @classmethod
    def of_notices(cls, destination: Destination, debts: Sequence[Debt]) -> Iterator[Truth]:
        """Yield the truth for each notice that a channel has accepted."""
        replaced: frozenset[Firing] = frozenset()
        for notice, candidates, promised_count in replacements(destination):
            yield cls(destination, debts, notice, replaced)
            if promised_count >= len(candidates):
                replaced = candidates

    def must_be_listed(self, alert: Alert) -> bool:
        """Return whether an alert counts and is not muted, and the channel has got it or waits for it."""
        is_known = self._is_told(alert) or "firing" in self._owed[alert]
        return (self.is_firing(alert) and is_known and not self._may_be_muted(alert)) or self.is_resolved(
            alert
        )

    def may_be_listed(self, alert: Alert) -> bool:
        may_count = self.may_be_firing(alert) or self.may_be_resolved(alert)
        first_flush_s = self._facts.posts[alert.group][0].starts_s + self._facts.setup.group_wait_s
        # A reload and a start may flush a group before its ``group_wait`` is over.
        may_be_due = first_flush_s <= self.notice.at_s or self._facts.record.reloads_s or self._facts.unsteady
        return bool(may_count and may_be_due) and not self._is_muted(alert)

    def is_firing(self, alert: Alert) -> bool:
        facts, receiver = self._facts, self.destination.receiver
        if not covers(without(facts.firing[alert], facts.doubtful[alert]), *self._moment):
            return False
        if self._is_told(alert) and covers(
            facts.firing[alert], self._last_word(alert).at_s, self.notice.at_s
        ):
            return True
        # An escalation receiver and a fallback count only what they have got or wait for.
        is_for_channel = (receiver.team and not receiver.min_age_s) or "firing" in self._owed[alert]
        return bool(is_for_channel) and not self._may_be_muted(alert)

    def may_fire_at_all(self, alert: Alert) -> bool:
        facts = self._facts
        unsure = [*facts.doubtful[alert], *facts.lent[alert], *facts.awaited[alert]]
        return touches([*facts.firing[alert], *unsure], *self._moment)

    def may_be_firing(self, alert: Alert) -> bool:
        if not self.may_fire_at_all(alert):
            return False
        return self._may_be_told(alert) or (self._may_be_for_channel(alert) and not self._is_muted(alert))

    def is_resolved(self, alert: Alert) -> bool:
        if not covers(self._facts.quiet(alert), *self._moment) or self._is_under_way(alert):
            return False
        is_end_owed = self._is_told(alert) and self.destination.outlet.send_resolved
        return (is_end_owed or "over" in self._owed[alert]) and not self._may_be_muted(alert)

    def may_be_resolved(self, alert: Alert) -> bool:
        facts = self._facts
        has_begun = facts.posts_by_alert[alert][0].at_s <= self.notice.at_s
        if not has_begun or covers(without(facts.firing[alert], facts.doubtful[alert]), *self._moment):
            return False
        is_end_owed = self._may_be_told(alert) and self.destination.outlet.send_resolved
        return is_end_owed or self._may_be_unannounced(alert)

    def may_wait(self, alert: Alert) -> bool:
        """Return whether a message may wait for the sake of an alert, as news or as a repeat."""
        if self.may_be_resolved(alert):
            return True
        if not self.may_be_firing(alert):
            return False
        if not self._is_told(alert):
            return True
        told_s = self._last_word(alert).at_s
        is_repeated = told_s + self._facts.setup.repeat_interval_s <= self.notice.at_s
        return is_repeated or not covers(self.destination.unmuted(alert), told_s, self.notice.at_s)

    def _may_be_for_channel(self, alert: Alert) -> bool:
        """Return whether an alert may be old enough to escalate, or missing where a fallback stands in."""
        receiver = self.destination.receiver
        if receiver.min_age_s:
            return touches(self.destination.episodes[alert].maybe_aged(receiver.min_age_s), *self._moment)
        known_s = self.notice.at_s - PATIENCE_S
        return bool(receiver.team) or any(
            not primary.believes_firing(alert, known_s) or touches(primary.troubled, *self._moment)
            for primary in self.destination.primaries
        )

    def _last_word(self, alert: Alert) -> Request | None:
        return self.destination.last_word(alert, self._moment.begin_s)

    def _is_told(self, alert: Alert) -> bool:
        """Return whether the nodes know that the channel's last word of an alert is that it fires."""
        message = self._last_word(alert)
        return (
            message is not None
            and alert in message.firing
            and not self.destination.was_abandoned(message)
            and not self._is_under_way(alert)
        )

    def _may_be_told(self, alert: Alert) -> bool:
        message = self._last_word(alert)
        is_open = message is not None and (alert in message.firing or self.destination.was_abandoned(message))
        return is_open or self._is_under_way(alert)

    def _is_under_way(self, alert: Alert) -> bool:
        """Return whether a request with an alert has met the notice, or has left in doubt what the channel knows."""
        last_word = self._last_word(alert)
        known_s = -inf if last_word is None else last_word.at_s
        return any(
            (request.outcome == "accepted" and request.ended_s >= self._moment.begin_s)
            or (request.is_in_doubt and request.at_s > known_s)
            for request in self.destination.requests
            if request.at_s <= self.notice.at_s and alert in (*request.firing, *request.resolved)
        )

    def _may_be_unannounced(self, alert: Alert) -> bool:
        """Return whether an alert has fired since the channel's last word of it, and no notice has replaced that."""
        message = self._last_word(alert)
        if self._is_under_way(alert) or (message is not None and self.destination.was_abandoned(message)):
            return True
        known_s = -inf if message is None else message.at_s - NEWS_S
        return any(
            known_s < span.begin_s <= self.notice.at_s and (alert, span) not in self._replaced
            for span in self._facts.firing[alert]
        )

    def _is_muted(self, alert: Alert) -> bool:
        mutes = [*self._facts.surely_silenced[alert], *self.destination.episodes[alert].surely_acknowledged]
        return covers(mutes, *self._moment)

    def _may_be_muted(self, alert: Alert) -> bool:
        mutes = [*self._facts.silenced[alert], *self.destination.episodes[alert].maybe_acknowledged]
        return touches(mutes, *self._moment)
