"""Says when a group is flushed: after ``group_wait``, and from then on at each ``group_interval``.

The regular times are a whole number of intervals after the group's *phase*. Neither a restart nor a late flush changes
the phase, so that the nodes of a cluster stay in step. With a phase of 30 s and an interval of 300 s, a flush that is
asked for at 100 s, or one that begins only at 350 s, is followed by those at 330 s and 630 s all the same.

A group of copies from members moves its phase when a sender posts to this node. Alertmanager would begin its group only
then, and may so see a short alert that falls between the flushes of the old phase.

The old phase stays beside the new one only if it is the *common phase*: the one that a new alert has set on all nodes
at once. The members flush then anyway, so that phase adds no notification, and the first node sends without their peer
wait. Any other phase, such as that of the copies at a start, would add a notification to each interval of a busy group.
Until a post moves such a phase, its flushes are on standby (``Flush.is_standby``). The group cannot take a member's
phase from the log instead, because an entry is written an unknown time after its flush.
"""

from collections.abc import Callable
from typing import Final, Protocol

from msgspec import Struct

from amfast.dispatch.flush_timers import FlushTimers
from amfast.model.labels import Labels
from amfast.runtime.clock import Clock

_SAME_PHASE_US: Final = 1_000_000
"""If a sender posts to all nodes, a copy may overtake the post by this much."""
_IN_STEP_BEFORE_US: Final = 500_000
_IN_STEP_AFTER_US: Final = 2_000_000
"""How long before and after the end of a group's peer wait a collision is in step (:meth:`GroupTimer._is_in_step`)."""


class GroupTiming(Struct, frozen=True):
    """What the timers of all groups of one dispatcher share."""

    clock: Clock
    on_time: FlushTimers
    """Starts flushes on time. A first notification waits for these."""
    together: FlushTimers
    """Starts the flushes that follow at each ``group_interval``, several together."""
    cluster_wait_s: Callable[[], float]
    take_collision: Callable[[str], bool]
    """Says once whether the group with this key had a *collision*: a peer notified it at the same moment."""
    collided_us: Callable[[], int]
    """Gives the monotonic time of the last collision of any group; 0 if there was none."""
    not_before_us: int
    """No group flushes before this monotonic time."""


class TimedGroup(Protocol):
    """The group that a timer belongs to."""

    @property
    def key(self) -> str: ...

    @property
    def has_flushed(self) -> bool: ...

    def on_due(self, due_us: int, /) -> None: ...

    def origin(self) -> tuple[object, Labels]: ...


class RouteTiming(Struct, frozen=True):
    """What the timers of one route share."""

    timing: GroupTiming
    interval_us: int


class GroupTimer:
    """The time of a group's next flush, and its phase. All times are monotonic."""

    __slots__ = ("_asked_us", "_common_phase_us", "_group", "_phase_us", "_route", "due_us")

    def __init__(self, route: RouteTiming) -> None:
        self._route = route
        self._group: TimedGroup | None = None
        """This is set only while the timer runs."""
        self._phase_us = 0
        self._common_phase_us: int | None = None
        """Equals the phase until :meth:`move_phase` moves the phase."""
        self._asked_us: int | None = None
        """The earliest time that was given to :meth:`ask_for` since the last flush began."""
        self.due_us: int | None = None
        """The time of the next flush, once it is set."""

    def succeed(self, old: GroupTimer, due_us: int, *, keeps_asked: bool) -> None:
        """Before the start: take over the phase of another timer, and be due at a time."""
        self._phase_us, self._common_phase_us = old._phase_us, old._common_phase_us
        if keeps_asked:
            self._asked_us = old._asked_us
        elif old._asked_us is not None:
            # What was asked for after the old timer had stopped is not in its due time.
            self.ask_for(old._asked_us)
        self.due_us = max(due_us, self._route.timing.not_before_us)

    def set_phase(self, phase_us: int, began_us: int | None = None) -> None:
        """Be due at a time, and from there at each interval.

        ``began_us`` is the start of the alert that sets the phase, if that alert is new. Unless the alert began before
        this process could flush, the members have received it at the same time, and the phase is the common one.
        """
        not_before_us = self._route.timing.not_before_us
        self._phase_us = phase_us
        self._common_phase_us = phase_us if began_us is not None and began_us >= not_before_us else None
        self._put(max(phase_us, not_before_us))

    def move_phase(self, phase_us: int) -> None:
        """Be due at a time, and from there at each interval. A flush that comes sooner and the common phase stay."""
        common_us = self._common_phase_us
        if (
            common_us is None
            or (common_us - phase_us + _SAME_PHASE_US) % self._route.interval_us > 2 * _SAME_PHASE_US
        ):
            self._phase_us = phase_us
            self.ask_for(phase_us)
            return
        self._phase_us = common_us
        if self.due_us is not None and self.due_us > phase_us + _SAME_PHASE_US:
            self.ask_for(phase_us)  # The regular flush has just been made without the alert.

    def start(self, group: TimedGroup) -> None:
        """Call the group from now on. The phase has to be set."""
        self._group = group
        self._put(min(time_us for time_us in (self.due_us, self._asked_us) if time_us is not None))

    def stop(self) -> None:
        """Call the group no more. The time stays known for a successor."""
        self._group = None

    def _put(self, due_us: int) -> None:
        if self._group is None:
            self.due_us = due_us
        else:
            self._route.timing.on_time.put(due_us, self)

    def ask_for(self, time_us: int) -> None:
        """Be due at a time, unless the next flush comes sooner. The phase stays."""
        time_us = max(time_us, self._route.timing.not_before_us)
        self._asked_us = time_us if self._asked_us is None else min(self._asked_us, time_us)
        if self._group is not None and self.due_us is not None and time_us < self.due_us:
            self._put(time_us)

    def catch_up(self) -> None:
        """Be due now, for a flush that could not begin at its time. The phase stays."""
        self._put(self._route.timing.clock.monotonic_us())

    @property
    def is_asked_for(self) -> bool:
        """Whether :meth:`ask_for` was called since the last flush began."""
        return self._asked_us is not None

    @property
    def has_common_phase(self) -> bool:
        return self._common_phase_us is not None

    def was_asked_for(self, due_us: int) -> bool:
        """Whether the flush that is due at a time was asked for. It may be a regular one too: see :meth:`is_extra`."""
        return self._asked_us is not None and self._asked_us <= due_us

    def is_extra(self, due_us: int) -> bool:
        """Whether the flush that begins was asked for, and is not also the one of a regular time."""
        # ``tick`` has already moved ``self.due_us`` on to the next regular time.
        asked_us = self._asked_us
        return asked_us is not None and asked_us <= due_us and self.due_after(asked_us - 1) == self.due_us

    @property
    def is_next_extra(self) -> bool:
        """Whether the next flush was asked for, and comes before the next regular time."""
        if self.due_us is None or self._asked_us != self.due_us:
            return False
        return self.due_us != self.due_after(self.due_us - 1)

    def forget_asked(self) -> None:
        """Take back what was asked for."""
        self._asked_us = None

    def begin_flush(self, due_us: int) -> None:
        """Note that a flush begins, which asks anew for what it needs, and for the next time of the common phase."""
        self._asked_us = None
        common_us = self._common_phase_us
        if common_us is not None and common_us != self._phase_us:
            began_us = max(due_us, self._route.timing.clock.monotonic_us())
            self.ask_for(
                began_us + self._route.interval_us - (began_us - common_us) % self._route.interval_us
            )

    def skip_until(self, time_us: int) -> None:
        """Be due next at the first regular time from a time on. Replay uses this to skip idle flushes."""
        if self.due_us is not None:
            due_us = self.due_after(time_us - 1)
            self._put(min(due_us, self._asked_us or due_us))

    def due_after(self, time_us: int, interval_us: int = 0) -> int:
        """The first regular time after a time, or what that would be with another interval."""
        interval_us = interval_us or self._route.interval_us
        return time_us + interval_us - (time_us - self._phase_us) % interval_us

    def origin(self) -> tuple[object, Labels]:
        """See :data:`amfast.dispatch.flush_timers.Origin`."""
        return (None, {}) if self._group is None else self._group.origin()

    def tick(self) -> None:
        """Set the time of the next flush, and call the group."""
        group = self._group
        due_us = self.due_us
        timing = self._route.timing
        if group is None or due_us is None:
            return
        now_us = timing.clock.monotonic_us()
        if timing.collided_us() and (postponement_s := self.postponement_s(timing.take_collision)):
            self._put_off(due_us, now_us + int(postponement_s * 1e6))
        else:
            timing.together.put(self.due_after(max(now_us, due_us)), self)
            group.on_due(due_us)

    def _put_off(self, due_us: int, until_us: int) -> None:
        """Move the phase that is due after a collision. The common one is given up, as no member moves along."""
        common_us = self._common_phase_us
        if common_us is None or common_us == self._phase_us:
            self.set_phase(until_us)
        elif (due_us - common_us) % self._route.interval_us == 0:
            self._common_phase_us = None
            self._put(min(until_us, self.due_after(due_us)))
        else:
            self._phase_us = until_us
            self._put(until_us)

    def postponement_s(self, has_collided: Callable[[str], bool]) -> float:
        """By how much the next flush is put off, because a peer has notified at the same moment as this node.

        Nodes that are out of step by the difference of their peer waits would otherwise collide again each time. The
        groups that are in step with the one that has collided move with it.
        """
        group = self._group
        if group is None:
            return 0.0
        # Of two phases, the one that comes next need not be the one that has collided.
        has_one_phase = self._common_phase_us in (None, self._phase_us)
        is_to_move = (has_collided(group.key) and has_one_phase) or self._is_in_step()
        return self._route.timing.cluster_wait_s() if is_to_move and group.has_flushed else 0.0

    def _is_in_step(self) -> bool:
        """Whether this group would have notified at the time of the last collision too, within the last interval.

        Say the group is due at 600 s, with an interval of 300 s and a peer wait of 15 s. Its last peer wait ended at
        315 s, so it is in step with a collision between 314.5 s and 317 s.
        """
        timing = self._route.timing
        collided_us = timing.collided_us()
        if not collided_us or self.due_us is None:
            return False
        if timing.clock.monotonic_us() - collided_us > self._route.interval_us:
            return False
        after_wait_us = (
            collided_us - self.due_us - int(timing.cluster_wait_s() * 1e6)
        ) % self._route.interval_us
        return (
            after_wait_us < _IN_STEP_AFTER_US or self._route.interval_us - after_wait_us < _IN_STEP_BEFORE_US
        )
