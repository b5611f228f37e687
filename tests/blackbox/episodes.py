"""Works out the episodes of an alert, when they were acknowledged, and when they were old enough to escalate.

Seen from outside, some of these times have two values. An alert that returns after 305 s may be in its old episode or
in a new one, and an acknowledgement that is made during a partition reaches some nodes late. So each is worked out
twice. A rule that demands a message uses the value that asks for the fewest, and one that forbids a message uses the
value that allows the most.
"""

from collections.abc import Iterable, Iterator
from itertools import pairwise
from math import inf
from typing import Final

from tests.blackbox.facts import NEWS_S, UNSAVED_S, Facts
from tests.blackbox.plan import Acknowledgement, Alert, Undo
from tests.blackbox.spans import Span, around, covers, joined, touches, within, without

GAP_S: Final = 300.0
"""An episode ends when its alert has not fired for this time."""
NOTICED_S: Final = 15.0
"""Nodes notice the end of an episode within this time."""
UNDO_S: Final = 30.0
"""An undo within this time notifies nobody."""


class Episodes:
    """The episodes of one alert."""

    def __init__(self, facts: Facts, alert: Alert) -> None:
        self._facts = facts
        self._alert = alert
        posts, doubtful = facts.posts_by_alert[alert], facts.doubtful[alert]
        unsaved = [Span(span.begin_s - UNSAVED_S, span.end_s) for span in doubtful]
        resolved_unheard = [Span(post.ends_s, post.at_s) for post in posts if not post.is_firing]
        # An alert that returns with another start has ended in between. With no node there, nobody knows when.
        overwritten = [
            Span(stop.begin_s, later.at_s)
            for earlier, later in pairwise(posts)
            if earlier.starts_s != later.starts_s
            for stop in facts.deserted
            if earlier.at_s <= stop.begin_s < later.starts_s
        ]
        self._surely_firing = without(facts.firing[alert], [*unsaved, *resolved_unheard, *overwritten])
        self._maybe_firing = joined([*facts.firing[alert], *doubtful, *facts.lent[alert]])
        self.sure = _prolonged(self._surely_firing, GAP_S - NEWS_S)
        """Each of these spans lies within one episode."""
        # A node that was stopped may learn from ``startsAt`` that an episode has gone on meanwhile.
        claimed = [Span(post.starts_s, min(post.at_s, post.ends_s)) for post in posts]
        self.possible = [
            Span(firing[0].begin_s, span.end_s)
            for span in _prolonged([*self._maybe_firing, *claimed], GAP_S + NOTICED_S + NEWS_S)
            if (firing := within(self._maybe_firing, [span]))
        ]
        """Each episode lies within one of these spans."""
        self.maybe_acknowledged: list[Span] = []
        self.surely_acknowledged: list[Span] = []
        self.ends_s: list[float] = []
        """At these times an acknowledgement may have ended in a way that pages again."""
        self.pages_again_s: list[float] = []
        """At these times one has done so for certain."""
        self._follow_answers()

    def maybe_aged(self, min_age_s: float) -> list[Span]:
        """Return the times in which an episode may have reached an age."""
        mutes = joined([*self._facts.surely_silenced[self._alert], *self.surely_acknowledged])
        # A mute that no flush sees may go unnoticed.
        noticed = [Span(self._flushed_s(mute.begin_s), mute.end_s) for mute in mutes]
        return list(_aged(self.possible, min_age_s, noticed))

    def surely_aged(self, min_age_s: float) -> list[Span]:
        """Return the times in which an episode has reached an age."""
        mutes = [*self._facts.silenced[self._alert], *self.maybe_acknowledged]
        # A mute counts until the next flush after it.
        counted = [Span(mute.begin_s, self._flushed_s(self._end_known_s(mute))) for mute in mutes]
        long_stops = self.long_stops() if self._facts.setup.nodes == 1 else []
        return list(_aged(self.sure, min_age_s, [*counted, *long_stops]))

    def _end_known_s(self, mute: Span) -> float:
        """Return when all nodes know that a mute has ended. An undo does not cross a partition."""
        record = self._facts.record
        is_undone = any(answer.at_s == mute.end_s for answer in record.answers) or any(
            silence.span.end_s == mute.end_s and silence.planned_s is not None for silence in record.silences
        )
        return self._facts.known_s(mute.end_s) - NEWS_S if is_undone else mute.end_s

    def long_stops(self) -> list[Span]:
        """Return the stops that a node need not count towards an age. After a kill they count from its last file."""
        stops = (
            Span(down.span.begin_s - UNSAVED_S * down.is_killed, down.span.end_s)
            for down in self._facts.record.downtimes
        )
        return [stop for stop in stops if stop.length_s > GAP_S]

    def _flushed_s(self, from_s: float) -> float:
        """Return by when a flush has seen the alert fire."""
        facts = self._facts
        for span in without(within(self._surely_firing, [Span(from_s)]), facts.deserted):
            if (flush_s := facts.latest_flush_s(span.begin_s)) <= span.end_s:
                return flush_s
        return inf

    def _follow_answers(self) -> None:
        answers = [answer for answer in self._facts.record.answers if self._may_name(answer)]
        for position, answer in enumerate(answers):
            if isinstance(answer, Acknowledgement):
                self._follow(answer, answers[position + 1 :])

    def _follow(self, acknowledgement: Acknowledgement, later: list[Acknowledgement | Undo]) -> None:
        """Note how long an acknowledgement holds: until its deadline, its episode's end, or the next answer."""
        at_s, known_s = acknowledgement.at_s, self._facts.known_s(acknowledgement.at_s)
        deadline_s = at_s + acknowledgement.at_most_s
        ending = next((answer for answer in later if answer.at_s >= known_s and self._names(answer)), None)
        episode_end_s = max(around(self.possible, at_s + shift_s).end_s for shift_s in (0, NEWS_S))
        latest_s = min(deadline_s, episode_end_s, inf if ending is None else ending.at_s)
        earliest_s = min(deadline_s, around(self.sure, at_s).end_s, *(answer.at_s for answer in later))
        is_first = not touches(self.maybe_acknowledged, at_s, at_s)
        outlasts_others = not touches(self.maybe_acknowledged, latest_s, inf)
        self.maybe_acknowledged = joined([*self.maybe_acknowledged, Span(at_s, latest_s)])
        undos_s = [answer.at_s for answer in later if isinstance(answer, Undo) and answer.at_s <= latest_s]
        ends_s = [*undos_s, deadline_s] if latest_s == deadline_s else undos_s
        self.ends_s += [end_s for end_s in ends_s if not (is_first and end_s - at_s < UNDO_S)]
        if self._names(acknowledgement):
            self.surely_acknowledged = joined([*self.surely_acknowledged, Span(known_s, earliest_s)])
            if earliest_s == latest_s and latest_s in ends_s and latest_s - at_s > UNDO_S and outlasts_others:
                self.pages_again_s.append(latest_s)

    def _may_name(self, answer: Acknowledgement | Undo) -> bool:
        """Return whether an answer may concern the alert. An acknowledgement takes only active alerts."""
        moment = answer.at_s - NEWS_S, answer.at_s + NEWS_S
        is_hidden = covers(self._facts.surely_silenced[self._alert], *moment)
        # An alert in a gap may be taken if somebody has heard of it, or has acknowledged it before.
        record = self._facts.record
        is_announced = touches(self.possible, *moment) and (
            any(
                self._alert in request.firing and request.outcome == "accepted" and request.at_s < moment[1]
                for request in record.requests
            )
            or any(earlier.at_s < answer.at_s and earlier.matches(self._alert) for earlier in record.answers)
        )
        is_active = (touches(self._maybe_firing, *moment) or is_announced) and not is_hidden
        return answer.matches(self._alert) and (is_active or isinstance(answer, Undo))

    def _names(self, answer: Acknowledgement | Undo) -> bool:
        """Return whether the node that got an answer had the alert as active for certain."""
        facts, moment = self._facts, (answer.at_s - NEWS_S, answer.at_s + NEWS_S)
        is_unsure = touches([*facts.silenced[self._alert], *facts.absences[answer.node]], *moment)
        return covers(self._surely_firing, *moment) and not is_unsure


def _prolonged(spans: Iterable[Span], by_s: float) -> list[Span]:
    return joined(Span(span.begin_s, span.end_s + by_s) for span in spans)


def _aged(episodes: Iterable[Span], min_age_s: float, pauses: list[Span]) -> Iterator[Span]:
    """Yield the rest of each episode after ``min_age_s`` of it have passed outside the pauses."""
    for episode in episodes:
        missing_s = min_age_s
        for span in without([episode], pauses):
            if span.length_s >= missing_s:
                yield Span(span.begin_s + missing_s, episode.end_s)
                break
            missing_s -= span.length_s
