"""When Alertmanager would flush a group if every service accepted at once.

See docs/development/alertmanager/notify.md, Groups.
"""

from collections.abc import Sequence
from math import inf
from typing import NamedTuple

from tests.blackbox.facts import NEWS_S
from tests.blackbox.plan import Alert, Setup
from tests.blackbox.record import Post


class Flush(NamedTuple):
    at_s: float
    is_in_first_life: bool
    """A group ends with the flush after its last alert has resolved. The next alert begins a new life."""


def flushes(posts: Sequence[Post], setup: Setup, end_s: float) -> list[Flush]:
    """Return the flushes of the group that gets these posts.

    The list ends before a flush that nearly meets a change, as nobody can say whether that flush sees it.
    """
    near_s = NEWS_S if setup.nodes > 1 else 0.01
    changes_s, states = [], {}
    for post in posts:
        if states.get(post.alert) != post.is_firing:
            changes_s.append(post.at_s)
        states[post.alert] = post.is_firing
    result: list[Flush] = []
    ends_s: dict[Alert, float] = {}
    next_s, lives = inf, 0
    for post in (*posts, None):
        while next_s < (end_s if post is None else post.at_s):
            if any(0 < abs(change_s - next_s) < near_s for change_s in changes_s):
                return result
            result.append(Flush(next_s, lives == 1))
            ends_s = {alert: alert_end_s for alert, alert_end_s in ends_s.items() if alert_end_s > next_s}
            next_s += setup.group_interval_s if ends_s else inf
        if post is not None:
            if not ends_s:
                is_old = post.starts_s + setup.group_wait_s < post.at_s
                next_s, lives = post.at_s + (0 if is_old else setup.group_wait_s), lives + 1
            ends_s[post.alert] = post.ends_s
    return result
