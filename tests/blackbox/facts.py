"""Works out from a record when each alert fired, when it was silenced, and when nodes could notify."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from math import inf
from typing import Final

from tests.blackbox.plan import Alert
from tests.blackbox.record import Post, Record
from tests.blackbox.spans import Span, crowded, joined, without

NEWS_S: Final = 1.0
"""What was posted to one node is known to all within this time."""
UNSAVED_S: Final = 61.0
"""The manual says that a node which is killed forgets what was posted within this time."""
ALWAYS: Final = (Span(0.0),)


class Facts:
    """The truth of a run, by alert and by group."""

    def __init__(self, record: Record) -> None:
        self.record = record
        self.setup = setup = record.setup
        self.posts: dict[str, list[Post]] = defaultdict(list)
        """These are the posts of each group."""
        posts_by_alert: dict[Alert, list[Post]] = defaultdict(list)
        for post in record.posts:
            self.posts[post.alert.group].append(post)
            posts_by_alert[post.alert].append(post)
        self.firing = {alert: _firing(posts) for alert, posts in posts_by_alert.items()}
        self.doubtful = {alert: list(self._forgotten(posts)) for alert, posts in posts_by_alert.items()}
        """In these times no node need know the state of the alert."""
        self.silenced = {
            alert: joined(silence.span for silence in record.silences if silence.matches(alert))
            for alert in posts_by_alert
        }
        self.members: dict[str, list[Alert]] = defaultdict(list)
        self.changes_s: dict[str, list[float]] = defaultdict(list)
        """At these times something has changed for an alert of the group."""
        for alert, firing in self.firing.items():
            self.members[alert.group].append(alert)
            for span in (*firing, *self.silenced[alert], *self.doubtful[alert]):
                self.changes_s[alert.group] += span
        ready_after_s = setup.settle_timeout_s if setup.nodes > 1 else 0
        absences = [
            joined(
                Span(down.span.begin_s, down.span.end_s + ready_after_s)
                for down in record.downtimes
                if down.node == node
            )
            for node in range(setup.nodes)
        ]
        self.unsteady = joined(span for spans in absences for span in spans)
        """In these times a node is down, or may still wait for its cluster to settle."""
        self.deserted = crowded((span for spans in absences for span in spans), setup.nodes)
        """In these times that holds for all nodes."""

    def audible(self, alert: Alert) -> list[Span]:
        """Return the times in which people want to know that the alert fires."""
        return without(self.firing[alert], [*self.silenced[alert], *self.doubtful[alert]])

    def quiet(self, alert: Alert) -> list[Span]:
        """Return the times in which people want to know that the alert is resolved."""
        return without(ALWAYS, [*self.firing[alert], *self.silenced[alert], *self.doubtful[alert]])

    def is_over_limit(self, group: str) -> bool:
        """Return whether nodes may refuse alerts of the group, so that nobody outside knows which they have."""
        return 0 < self.setup.alerts_of_a_name_max < len(self.members[group])

    def _forgotten(self, posts: Sequence[Post]) -> Iterator[Span]:
        """Yield the times from a kill that may have lost a change of the alert until the next post."""
        keeps_s = UNSAVED_S if self.setup.nodes == 1 else NEWS_S
        for downtime in self.record.downtimes:
            killed_s = downtime.span.begin_s
            recent = [post for post in posts if killed_s - keeps_s <= post.at_s <= killed_s]
            earlier = [post.is_firing for post in posts if post.at_s < killed_s - keeps_s][-1:] or [None]
            is_at_risk = any(
                post.nodes == (downtime.node,) and post.is_firing != earlier[0] for post in recent
            )
            if downtime.is_killed and is_at_risk:
                yield Span(killed_s, min((post.at_s for post in posts if post.at_s > killed_s), default=inf))


def _firing(posts: Sequence[Post]) -> list[Span]:
    next_times_s = [post.at_s for post in posts[1:]] + [inf]
    return joined(
        Span(post.at_s, min(post.ends_s, next_s)) for post, next_s in zip(posts, next_times_s, strict=True)
    )
