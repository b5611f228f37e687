"""Decides when a group gets an extra flush, or moves its phase. The regular times are in ``group_timer.py``.

An alert that joins a group normally waits for the next regular flush. It need not if the group *awaits* it
(``group_state.py``), if it flaps so that no regular flush sees it (``blips.py``), or if it reaches a ``min_age``.

Other parts ask too: for an escalation (``notify/view/min_age.py``), at the end of a cold start
(``notify/view/stages.py``), for restored alerts (``notify/decision/rules.py``) and when a
mute ends (``daemon/brief_mutes.py``). All reach ``GroupTimer.ask_for``, which keeps only the earliest time.
"""

from collections.abc import Callable, Mapping
from copy import replace
from functools import partial
from typing import Protocol

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.flush import (
    MARGIN_US,
    STAGGER,
    Escalation,
    FlushPipeline,
    PagerTimers,
    call_gap_ns,
    spacing_ns,
)
from amfast.dispatch.group_state import (
    NO_HASHES,
    STOPPED,
    USUAL_GROUP,
    Awaited,
    GroupState,
    RunningFlush,
)
from amfast.dispatch.group_timer import GroupTimer, GroupTiming, RouteTiming
from amfast.dispatch.route import Route
from amfast.model.labels import Labels
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches


class _ScheduleContext(Protocol):
    """What a schedule needs of :class:`amfast.dispatch.group.GroupContext`."""

    @property
    def clock(self) -> Clock: ...

    @property
    def timing(self) -> GroupTiming: ...

    @property
    def pager_of(self) -> Callable[[Route, Labels], PagerTimers | None]: ...

    @property
    def is_shared_copy(self) -> Callable[[StoredAlert], bool]: ...


class _ScheduleRoute(Protocol):
    """What a schedule needs of :class:`amfast.dispatch.group.GroupRoute`."""

    @property
    def route(self) -> Route: ...

    @property
    def pipeline(self) -> FlushPipeline: ...

    @property
    def context(self) -> _ScheduleContext: ...

    @property
    def interval_us(self) -> int: ...

    @property
    def timing(self) -> RouteTiming: ...


class GroupSchedule:
    """The part of :class:`amfast.dispatch.group.Group` that watches the alerts and sets the timer.

    It is a base class because a second object for each of tens of thousands of groups would cost memory.
    """

    __slots__ = (
        "_awaited",
        "_key",
        "_labels",
        "_running",
        "_shared",
        "_unusual",
        "flushed_us",
        "pager",
        "rows",
        "state",
        "timer",
    )

    def __init__(self, shared: _ScheduleRoute, rows: GroupRows, pager: PagerTimers) -> None:
        self._shared = shared
        self.rows = rows
        self.pager = pager
        """The timers of the group's own route, unless its receiver has a ``min_age``.

        Then they are those of the routes that notify its first alert without one. The group takes this
        ``group_wait``, and this ``group_interval`` until it escalates, so that it looks at its alerts as often.
        """
        self.state = GroupState.NEW
        self.timer = GroupTimer(shared.timing)
        self.flushed_us: int | None = None
        """The monotonic time at which the last flush began, also under an earlier configuration."""
        self._running: tuple[RunningFlush, ...] = ()
        """The latest comes last. The others deliver."""
        self._unusual = USUAL_GROUP
        self._key = ""
        self._labels: Labels | None = None
        self._await(Awaited.NONE)

    @property
    def route(self) -> Route:
        return self._shared.route

    @property
    def values(self) -> tuple[str, ...]:
        """The values of the group labels, as ``Route.group_values`` gives them."""
        return self.rows.values

    @property
    def labels(self) -> Labels:
        if self._labels is None:
            self._labels = self.route.group_labels(self.values)
        return self._labels

    @property
    def key(self) -> str:
        """The group's name in the notification log (docs/development/alertmanager/notify.md, Groups)."""
        self._key = self._key or self.route.group_key(self.labels)
        return self._key

    @property
    def is_halted(self) -> bool:
        return self.state in STOPPED

    @property
    def due_us(self) -> int | None:
        """The monotonic time of the next flush, once it is set."""
        return self.timer.due_us

    @property
    def escalation(self) -> Escalation:
        return self._unusual.escalation

    @escalation.setter
    def escalation(self, escalation: Escalation) -> None:
        self._unusual = replace(self._unusual, escalation=escalation)

    # Flushes that other parts ask for

    def flush_by(self, time_us: int) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        if self._awaited is Awaited.EXTRA_FLUSH:
            self._await(Awaited.NONE)
        self.timer.ask_for(time_us)

    def flush_for(self, hashes: frozenset[int]) -> None:
        """Flush now for the integrations that lack one of these alerts, or for all if more is asked for."""
        if self._awaited is Awaited.EXTRA_FLUSH or not self.timer.is_asked_for:
            self._unusual = replace(self._unusual, fired=self._unusual.fired | hashes)
            self._await(Awaited.EXTRA_FLUSH)
        self.timer.ask_for(self._shared.context.clock.monotonic_us())

    def only_for(self, *, is_under_way: bool) -> frozenset[int]:
        """What :attr:`amfast.dispatch.flush.Unusual.only_for` is for the latest flush, or will be for the next."""
        if is_under_way:
            return self._running[-1].only_for if self._running else NO_HASHES
        is_extra = self._awaited is Awaited.EXTRA_FLUSH and self.timer.is_next_extra
        return self._unusual.fired if is_extra else NO_HASHES

    def on_older_episodes(self) -> None:
        """Episodes have turned out to be older: flush soon if an escalation is awaited, as that may be due."""
        now_us = self._shared.context.clock.monotonic_us()
        if self._shared.pipeline.min_age_ns and not self.escalation.has_begun:
            self.flush_by(now_us)
        elif self.escalation.has_young:
            self.flush_by(max(now_us, self._rested_us()))

    # Awaited alerts

    def _await(self, awaited: Awaited) -> None:
        """Note which alerts are awaited. The rows call :meth:`_on_alert` only while needed, as they may be many."""
        self._awaited = awaited
        is_watching = (
            awaited is not Awaited.NONE or self._unusual.blips.in_step or self._shared.pipeline.min_age_ns
        )
        self.rows.on_alert = self._on_alert if is_watching or self.rows.awaits_post else None

    def await_post(self) -> None:
        """Note that only copies from members fire. Alertmanager would begin its group at the next post to this node.

        That post moves the phase, whatever else the group awaits meanwhile. The timer of a restart stays.
        """
        pipeline = self._shared.pipeline
        is_resumed = self._awaited in (Awaited.ANY, Awaited.OLDER)
        if not is_resumed and pipeline.has_receivers and not pipeline.min_age_ns:
            self.rows.awaits_post = True
            self._await(self._awaited)

    def _await_new_life(self, only_for: frozenset[int]) -> None:
        """Note that nothing fires. After a flush for some integrations only, the others need the phase as it is."""
        self._await(Awaited.SUCCESSOR if only_for else Awaited.NEW_LIFE)

    def _on_alert(self, alert: StoredAlert, has_joined: bool) -> None:
        """An alert has joined the group or fires again: decide whether the next flush has to come at another time."""
        clock = self._shared.context.clock
        awaited = self._awaited
        now_ns = clock.now_ns()
        if alert.ends_at_ns <= now_ns:
            return  # Prometheus repeats resolutions too, and those must not put off the ones that wait.
        min_age_ns = self._shared.pipeline.min_age_ns
        pager = self._pager_of(alert.labels) if min_age_ns else self.pager
        group_wait_ns = pager.group_wait_ns
        waited_us = clock.monotonic_us() + group_wait_ns // 1000
        # A new group flushes an alert at once that has fired for ``group_wait``.
        has_waited = not min_age_ns and alert.starts_at_ns + group_wait_ns < now_ns
        first_flush_us = clock.monotonic_us() if has_waited else waited_us
        if self.rows.awaits_post and not self._shared.context.is_shared_copy(alert):
            self._on_first_post(first_flush_us)
        if awaited is Awaited.NEW_LIFE:
            self._await(Awaited.NONE)
            if self.due_us is not None:
                self.timer.set_phase(first_flush_us if has_joined else waited_us)
        elif awaited is Awaited.ANY:
            self._await(Awaited.OLDER)
            self.timer.ask_for(waited_us)
        elif self._is_awaited(alert, has_joined=has_joined):
            self._flush_awaited(waited_us)
        elif self._unusual.blips.is_to_catch(alert, now_ns) and self._wants_blip(alert, now_ns):
            clock.call_later(group_wait_ns / 1e9, partial(self._flush_if_still_firing, alert))
        if min_age_ns and self.escalation.has_begun:
            self._flush_for_further(alert, now_ns, waited_us)
        elif min_age_ns:
            self._flush_when_old_enough(alert, now_ns, group_wait_ns)

    def _on_first_post(self, first_flush_us: int) -> None:
        """Flush from now on as Alertmanager's new group would, and for all integrations."""
        self.rows.awaits_post = False
        self._await(Awaited.NONE if self._awaited is Awaited.EXTRA_FLUSH else self._awaited)
        self.timer.move_phase(first_flush_us)

    def _flush_awaited(self, waited_us: int) -> None:
        is_only_reason = self._awaited in (Awaited.RELAPSE, Awaited.SUCCESSOR) and not self.timer.is_asked_for
        self._await(Awaited.EXTRA_FLUSH if is_only_reason else Awaited.NONE)
        # A flush that still waits for the peers would delay the regular one, and put this node out of step.
        turn_us = waited_us + int(self._shared.context.timing.cluster_wait_s() * (1 + STAGGER) * 1e6)
        if not is_only_reason or self.due_us is None or turn_us < self.due_us:
            self.timer.ask_for(waited_us)

    def firing_by_row(self) -> dict[int, bool]:
        """Whether each alert of the group fires now."""
        now_ns = self._shared.context.clock.now_ns()
        return {alert.row: alert.ends_at_ns > now_ns for alert in self.rows.stored()}

    async def catch_up(self, was_firing: Mapping[int, bool]) -> None:
        """At a reload, look at the alerts that have begun to fire since the predecessor's :meth:`firing_by_row`.

        They have come before this group knew which ones it awaits.
        """
        clock = self._shared.context.clock
        if self.due_us is None or self.due_us <= clock.monotonic_us():
            return
        for alerts in batches(self.rows.stored()):
            now_ns = clock.now_ns()
            for alert in alerts:
                if not was_firing.get(alert.row):
                    self._on_alert(alert, alert.row not in was_firing)
                elif self._unusual.blips.is_to_catch(alert, now_ns) and self._wants_blip(alert, now_ns):
                    # The predecessor's timer for this blip does nothing any more.
                    left_ns = max(alert.starts_at_ns + self.pager.group_wait_ns - now_ns, 0)
                    clock.call_later(left_ns / 1e9, partial(self._flush_if_still_firing, alert))
            await clock.pause()

    def _is_awaited(self, alert: StoredAlert, *, has_joined: bool) -> bool:
        if self._awaited is Awaited.OLDER and self.flushed_us is not None:
            clock = self._shared.context.clock
            flushed_ns = clock.now_ns() - (clock.monotonic_us() - self.flushed_us) * 1000
            return has_joined and alert.starts_at_ns < flushed_ns
        if self._awaited is Awaited.RELAPSE:
            return not has_joined and alert_hash(alert.labels) in self._unusual.fired
        return self._awaited is Awaited.SUCCESSOR

    # Blips

    def _wants_blip(self, alert: StoredAlert, now_ns: int) -> bool:
        pipeline = self._shared.pipeline
        quiet_ns = now_ns - pipeline.notified_ns(self.key, self.rows.receiver)
        is_rested = quiet_ns >= self.route.options.group_interval_ns
        return pipeline.wants_blip(self.key, alert.labels, is_rested=is_rested)

    def _flush_if_still_firing(self, alert: StoredAlert) -> None:
        """Ask for an extra flush for an alert that no regular flush would see firing."""
        clock = self._shared.context.clock
        now_ns = clock.now_ns()
        if (
            not self.is_halted
            and alert.ends_at_ns > now_ns
            and self._unusual.blips.is_to_catch(alert, now_ns)
        ):
            self._unusual = replace(self._unusual, blips=self._unusual.blips.catching(now_ns))
            self.flush_by(clock.monotonic_us())

    # Escalation

    def _pager_of(self, labels: Labels) -> PagerTimers:
        """See :attr:`amfast.dispatch.flush.Flush.pager_of`."""
        return self._shared.context.pager_of(self.route, labels) or self.pager

    def _rested_us(self) -> int:
        """The monotonic time from which a further alert may get an extra flush."""
        shared = self._shared
        clock = shared.context.clock
        ago_ns = max(clock.now_ns() - shared.pipeline.notified_ns(self.key, self.rows.receiver), 0)
        gap_ns = call_gap_ns(shared.pipeline.min_age_ns, shared.interval_us)
        return clock.monotonic_us() + (gap_ns - ago_ns) // 1000

    def _flush_for_further(self, alert: StoredAlert, now_ns: int, waited_us: int) -> None:
        """Flush when an alert may escalate beside one that has. One that came of age in a gap has to fire a while."""
        aged_ns = alert.episode_began_ns + self._shared.pipeline.min_age_ns
        rested_us = self._rested_us()
        if aged_ns >= now_ns:
            due_us = self._shared.context.clock.monotonic_us() + (aged_ns - now_ns) // 1000
        elif found_ns := self.escalation.in_gap.get(alert_hash(alert.labels)):
            due_us = waited_us
            if (
                aged_ns <= found_ns
                and not self._running
                and self.due_us is not None
                and rested_us <= due_us < self.due_us - MARGIN_US
            ):
                # Regular flushes that stayed in the gaps of this alert would resolve it after each call.
                self.timer.set_phase(due_us + MARGIN_US)
            rested_us = due_us  # The last flush has missed it, and the one after the gap could do so again.
        elif aged_ns > self.escalation.flushed_ns:
            due_us = waited_us
        else:
            return  # A relapse is left to the regular flushes, as it is for the pager.
        self.flush_by(max(due_us, rested_us) + MARGIN_US)

    def _flush_when_old_enough(self, alert: StoredAlert, now_ns: int, paged_ns: int) -> None:
        """Flush when an alert reaches ``min_age``, as no regular flush may see it firing.

        Before a first escalation, also flush after ``paged_ns`` as the pager's group would, because only a flush
        notices a mute. An alert that is old enough waits as long, so that the pager's blips do not escalate.
        """
        min_age_ns = self._shared.pipeline.min_age_ns
        escalation = self.escalation
        wait_ns = min_age_ns - max(now_ns - alert.episode_began_ns, 0)
        is_quiet = escalation.is_quiet(now_ns, min_age_ns)
        if wait_ns < 0:
            if not is_quiet or alert_hash(alert.labels) in escalation.acknowledged:
                return  # A flapping alert must not escalate more often than it pages.
            wait_ns = paged_ns
        elif is_quiet:
            wait_ns = min(wait_ns, max(paged_ns, spacing_ns(min_age_ns)))
        self.flush_by(self._shared.context.clock.monotonic_us() + wait_ns // 1000 + MARGIN_US)

    def watch_after(self, time_us: int, escalation: Escalation) -> int | None:
        """When the group next looks for mutes that begin or end; None if its regular flushes are enough."""
        watch_us = self._watch_for_first(time_us, escalation)
        interval_us = escalation.further_watch_ns // 1000
        if not 0 < interval_us < self._shared.interval_us:
            return watch_us
        further_us = max(self.timer.due_after(time_us, interval_us), self._rested_us())
        return min(further_us, watch_us or further_us)

    def _watch_for_first(self, time_us: int, escalation: Escalation) -> int | None:
        min_age_ns = self._shared.pipeline.min_age_ns
        paged_ns = self.pager.group_interval_ns
        interval_us = min(paged_ns, escalation.watch_ns or paged_ns) // 1000
        is_slower = min_age_ns and interval_us < self._shared.interval_us
        if not is_slower or escalation.has_begun:
            return None
        if not escalation.is_quiet(escalation.flushed_ns, min_age_ns):
            if not escalation.watch_ns:
                return None
            # A muted alert of the next outage cannot be old enough before the group is quiet.
            clock = self._shared.context.clock
            quiet_us = clock.monotonic_us() + (escalation.passed_ns + min_age_ns - clock.now_ns()) // 1000
            time_us = max(time_us, quiet_us)
        return self.timer.due_after(time_us, interval_us)
