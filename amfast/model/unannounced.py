"""Why an alert has ended before its group told anybody that it fired. Mutes and failures have entries of their own."""

from enum import StrEnum
from typing import NamedTuple

from msgspec import Struct


class Hindrance(StrEnum):
    """The history stores these values, and the API shows them."""

    GROUP_WAIT = "group_wait"
    """It ended before the first flush of its group."""
    GROUP_INTERVAL = "group_interval"
    """It began and ended between two flushes."""
    HELD_BACK = "held_back"
    """No flush that found it firing has let it pass."""
    MIN_AGE = "min_age"
    """Its whole episode was shorter than the receiver's ``min_age``."""
    NOT_ESCALATED = "not_escalated"
    """Its episode was long enough, but was partly muted, or had to keep its distance from another escalation."""
    NO_NEWS = "no_news"
    """An integration without ``send_resolved`` had got an earlier firing of the same episode."""
    NAMED_AS_OVER = "named_as_over"
    """It was over for a ``group_interval`` and still waited for a channel's rate, so a notice has named it."""


class WhyUnannounced(NamedTuple):
    """A cause, and the duration of the setting that it is about."""

    cause: Hindrance
    setting_ns: int


class GroupWaits(Struct, frozen=True):
    """The waits of a group, between its last flush and the next."""

    flushed_ns: int | None
    """When the last flush began; None if there was none."""
    group_wait_ns: int
    group_interval_ns: int
    repeat_interval_ns: int
    min_age_ns: int = 0
    started_ns: int = 0
    """When the group began to wait for its first flush; 0 if that is not known."""

    def with_setting(self, cause: Hindrance) -> WhyUnannounced:
        settings_ns = {
            Hindrance.GROUP_WAIT: self.group_wait_ns,
            Hindrance.GROUP_INTERVAL: self.group_interval_ns,
            Hindrance.HELD_BACK: self.group_interval_ns,
            Hindrance.MIN_AGE: self.min_age_ns,
            Hindrance.NOT_ESCALATED: self.min_age_ns,
            Hindrance.NO_NEWS: self.repeat_interval_ns,
        }
        return WhyUnannounced(cause, settings_ns[cause])

    def cause_of(self, episode_ns: int, starts_ns: int, ends_ns: int, now_ns: int) -> Hindrance | None:
        """The cause for an alert that is over and that nobody has got or is owed; None if the group cannot know it.

        Senders repeat a resolution for a quarter of an hour, so a group also gets alerts that it never had firing.
        """
        since_ns = self.flushed_ns or now_ns - self.group_wait_ns
        if ends_ns <= max(since_ns, starts_ns, self.started_ns):
            return None
        if 0 < ends_ns - episode_ns < self.min_age_ns:
            return Hindrance.MIN_AGE
        if self.flushed_ns is None:
            # A group does not wait for an alert that is older than group_wait when it comes, as after a reload.
            return Hindrance.GROUP_WAIT if starts_ns > since_ns - self.group_wait_ns else None
        if max(starts_ns, episode_ns) > since_ns:
            # Only a new group_wait puts a flush off, in a group that has lived on just for muted resolutions.
            is_put_off = self.group_interval_ns < self.group_wait_ns <= now_ns - since_ns
            return Hindrance.GROUP_WAIT if is_put_off else Hindrance.GROUP_INTERVAL
        return Hindrance.NOT_ESCALATED if self.min_age_ns else Hindrance.HELD_BACK
