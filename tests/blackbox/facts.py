"""Works out from a record when each alert fired, when it was silenced, and when nodes could notify."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from math import inf, isclose
from typing import Final

from tests.blackbox.plan import Alert, Silence
from tests.blackbox.record import Post, Record
from tests.blackbox.spans import Span, around, crowded, joined, touches, without

NEWS_S: Final = 1.0
"""What was posted to one node is known to all within this time."""
UNSAVED_S: Final = 61.0
"""The manual says that a node which is killed forgets what Prometheus has posted within this time."""
_LENT_MAX_S: Final = 300.0
_AWAITED_S: Final = 3600.0
HEALED_S: Final = 75.0
"""After a partition, nodes have dialled each other and exchanged all that they know within this time."""
REPOSTED_S: Final = 120.0
"""Prometheus posts an alert again within this time."""
_OVERDUE_S: Final = 300.0
"""The manual says that in a quiet time a fallback is tried for this long after it was due."""
_FLUSH_MIN_S: Final = 10.0
ALWAYS: Final = (Span(0.0),)


class Facts:
    """The truth of a run, by alert and by group."""

    def __init__(self, record: Record) -> None:
        self.record = record
        self.setup = setup = record.setup
        self.posts: dict[str, list[Post]] = defaultdict(list)
        """These are the posts of each group."""
        self.posts_by_alert: dict[Alert, list[Post]] = defaultdict(list)
        posts_by_alert = self.posts_by_alert
        self.stale_repeats: dict[Alert, list[Post]] = defaultdict(list)
        """These posts repeat a resolution after another replica has reported the alert as firing, and do not count."""
        for post in record.posts:
            if _is_stale_repeat(post, posts_by_alert[post.alert]):
                self.stale_repeats[post.alert].append(post)
                continue
            self.posts[post.alert.group].append(post)
            posts_by_alert[post.alert].append(post)
        self.firing = {alert: _firing(posts) for alert, posts in posts_by_alert.items()}
        self.doubtful = {alert: list(self._forgotten(posts)) for alert, posts in posts_by_alert.items()}
        """In these times no node need know the state of the alert."""
        self.chosen = {
            alert: joined(silence.span for silence in record.silences if silence.matches(alert))
            for alert in posts_by_alert
        }
        """In these times a person has silenced the alert."""
        self.quiet_times = [] if setup.quiet_time is None else [setup.quiet_time]
        self.silenced = {alert: joined([*spans, *self.quiet_times]) for alert, spans in self.chosen.items()}
        """In these times a silence or a time interval mutes the alert."""
        self.members: dict[str, list[Alert]] = defaultdict(list)
        self.changes_s: dict[str, list[float]] = defaultdict(list)
        """At these times something has changed for an alert of the group."""
        for alert, firing in self.firing.items():
            self.members[alert.group].append(alert)
            for span in (*firing, *self.silenced[alert], *self.doubtful[alert]):
                self.changes_s[alert.group] += span
        ready_after_s = setup.settle_timeout_s if setup.nodes > 1 else 0
        self.absences = absences = [
            joined(
                Span(down.span.begin_s, down.span.end_s + ready_after_s)
                for down in record.downtimes
                if down.node == node
            )
            for node in range(setup.nodes)
        ]
        """In these times each node is down, or may still wait for its cluster to settle."""
        self._divided = joined(Span(cut.span.begin_s, cut.span.end_s + HEALED_S) for cut in record.partitions)
        self.unsteady = joined(span for spans in (*absences, self._divided) for span in spans)
        """In these times a node is absent or cut off."""
        self.deserted = crowded((span for spans in absences for span in spans), setup.nodes)
        """In these times all nodes are absent."""
        self.lent = {alert: list(self._lent(posts)) for alert, posts in posts_by_alert.items()}
        """In these times the end of an alert has passed, but it may have time left from before a stop."""
        self.awaited = {alert: list(self._awaited(posts)) for alert, posts in posts_by_alert.items()}
        """In these times a saved alert has run out without a word from its sender, so that its resolution waits."""
        self.unconfirmed = {alert: list(self._unconfirmed(posts)) for alert, posts in posts_by_alert.items()}
        """In these times the alert may have ended unseen, so that no true message can call it firing."""
        self.surely_silenced = {
            alert: joined(
                [
                    *(self._known_part(one) for one in record.silences if one.matches(alert)),
                    *self._surely_quiet(alert),
                ]
            )
            for alert in posts_by_alert
        }
        """In these times every node knows of a silence, or a quiet time has taken hold."""

    def _surely_quiet(self, alert: Alert) -> Iterator[Span]:
        """Yield the quiet times without their first part, in which a flush from before them may go on."""
        setup = self.setup
        flush_s = setup.group_interval_s + setup.turn_s + NEWS_S
        waits_s = [one.fallback_after_s for one in setup.routed if one.fallback and one.team == alert.team]
        for begin_s, end_s in self.quiet_times:
            is_failing = any(
                touches([one.span], begin_s - flush_s, begin_s + flush_s) for one in self.record.outages
            )
            fallback_s = max(waits_s) + setup.turn_s + _OVERDUE_S if waits_s and is_failing else 0
            has_begun = touches([*self.firing[alert], *self.doubtful[alert]], 0, begin_s + flush_s)
            yield Span(begin_s + (flush_s + fallback_s if has_begun else 0), end_s)

    def known_s(self, done_s: float) -> float:
        """Return when all nodes know what a person has done at one of them."""
        return max(around(self._divided, at_s).end_s for at_s in (done_s, done_s + NEWS_S))

    def _known_part(self, silence: Silence) -> Span:
        made_s = silence.span.begin_s if silence.planned_s is None else silence.planned_s
        return Span(max(silence.span.begin_s, self.known_s(made_s) - NEWS_S), silence.span.end_s)

    def latest_flush_s(self, changed_s: float) -> float:
        """Return by when a group is flushed after a change."""
        return changed_s + max(self.setup.group_wait_s, self.setup.group_interval_s) + NEWS_S

    def ended(self, alert: Alert, at_s: float) -> Span | None:
        """Return the last firing of an alert if that is over."""
        begun = [span for span in self.firing[alert] if span.begin_s <= at_s]
        return begun[-1] if begun and begun[-1].end_s < at_s else None

    def retried_s(self, ended_s: float) -> float:
        """Return until when a single Alertmanager may retry the page of an alert that has ended."""
        return ended_s + max(self.setup.group_interval_s, _FLUSH_MIN_S)

    def audible(self, alert: Alert) -> list[Span]:
        """Return the times in which the alert fires and is not silenced."""
        return without(self.firing[alert], [*self.silenced[alert], *self.doubtful[alert]])

    def quiet(self, alert: Alert) -> list[Span]:
        """Return the times in which people want to know that the alert is resolved."""
        may_fire = [*self.firing[alert], *self.doubtful[alert], *self.lent[alert], *self.awaited[alert]]
        return without(ALWAYS, [*may_fire, *self.silenced[alert]])

    def is_over_limit(self, group: str) -> bool:
        """Return whether nodes may refuse alerts of the group, so that nobody outside knows which they have."""
        return 0 < self.setup.alerts_of_a_name_max < len(self.members[group])

    def _lent(self, posts: Sequence[Post]) -> Iterator[Span]:
        for stop in self.deserted:
            last = next((post for post in reversed(posts) if post.at_s < stop.begin_s), None)
            if last is not None and last.ends_s > stop.begin_s - UNSAVED_S and last.is_firing:
                next_s = min((post.at_s for post in posts if post.at_s > last.at_s), default=inf)
                until_s = min(next_s, stop.end_s + _LENT_MAX_S)
                if last.ends_s < until_s:
                    yield Span(last.ends_s, until_s)

    def _awaited(self, posts: Sequence[Post]) -> Iterator[Span]:
        for stop in self.deserted:
            last = next((post for post in reversed(posts) if post.at_s < stop.begin_s), None)
            if last is not None and last.ends_s > stop.begin_s and not last.is_of_script:
                next_s = min((post.at_s for post in posts if post.at_s > last.at_s), default=inf)
                if last.ends_s < (until_s := min(next_s, stop.end_s + _AWAITED_S)):
                    yield Span(last.ends_s, until_s)

    def _unconfirmed(self, posts: Sequence[Post]) -> Iterator[Span]:
        """Yield the times until the next post, after a stop of all nodes that has outlasted the alert."""
        for stop in self.deserted:
            last = next((post for post in reversed(posts) if post.at_s < stop.begin_s), None)
            next_s = min((post.at_s for post in posts if post.at_s >= stop.end_s), default=inf)
            if last is not None and last.ends_s < next_s <= stop.end_s + REPOSTED_S:
                yield Span(stop.end_s, next_s)

    def _forgotten(self, posts: Sequence[Post]) -> Iterator[Span]:
        """Yield the times from a kill that may have lost a change of the alert until the next post."""
        keeps_s = UNSAVED_S if self.setup.nodes == 1 and not posts[0].is_of_script else NEWS_S
        for downtime in self.record.downtimes:
            killed_s = downtime.span.begin_s
            saved_s = killed_s - keeps_s
            recent = [post for post in posts if saved_s <= post.at_s <= killed_s]
            earlier = [post.ends_s > saved_s for post in posts if post.at_s < saved_s][-1:] or [None]
            is_at_risk = any(
                post.nodes == (downtime.node,) and post.is_firing != earlier[0] for post in recent
            )
            if downtime.is_killed and is_at_risk:
                yield Span(killed_s, min((post.at_s for post in posts if post.at_s > killed_s), default=inf))


def _is_stale_repeat(post: Post, earlier: Sequence[Post]) -> bool:
    if post.is_firing or post.is_of_script or not earlier or earlier[-1].ends_s <= post.at_s:
        return False
    return any(not other.is_firing and isclose(other.ends_s, post.ends_s) for other in earlier)


def _firing(posts: Sequence[Post]) -> list[Span]:
    next_times_s = [post.at_s for post in posts[1:]] + [inf]
    return joined(
        Span(post.at_s, min(post.ends_s, next_s)) for post, next_s in zip(posts, next_times_s, strict=True)
    )
