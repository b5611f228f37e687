"""Decides when a group gets an extra flush, or moves its phase. The regular times are in ``group_timer.py``.

An alert that joins a group normally waits for the next regular flush. It need not if the group *awaits* it
(:class:`Awaited`), or if it flaps so that no regular flush sees it (``flaps.py``). The pipeline may ask for an extra
flush too. All requests reach ``GroupTimer.ask_for``, which keeps only the earliest time.
"""

from collections.abc import Callable, Mapping
from copy import replace
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import partial
from typing import ClassVar, Final

from msgspec import Struct

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.alerts.snapshot import SnapshotAlerts
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.flaps import NO_FLAPS, EndedGroups, Flaps
from amfast.dispatch.flush import ALL_REPORTED_US, STAGGER, Flush, FlushPipeline, StageState
from amfast.dispatch.group_timer import GroupTimer, RouteTiming
from amfast.dispatch.route import Route
from amfast.model.labels import Labels
from amfast.runtime.clock import Clock, wall_ns
from amfast.runtime.slices import batches

NO_HASHES: Final[frozenset[int]] = frozenset()


class Awaited(Enum):
    """Which alerts are flushed after ``group_wait``, although the group exists."""

    NONE = auto()
    REFIRING = auto()
    """An alert has ended while its notification waited, and may fire again. No resolution need have been sent."""
    SUCCESSOR = auto()
    """All alerts have ended while their notification waited, so any alert that fires next is awaited."""
    EXTRA_FLUSH = auto()
    """The awaited alert has arrived, or a mute has ended. The flush is only for the integrations that lack it."""
    ANY = auto()
    """The node has restarted. Alertmanager would have forgotten the group, so any alert is awaited."""
    NEW_LIFE = auto()
    """A flush has found nothing firing, so the group only lives on for resolutions. The next alert sets a new phase."""
    OLDER = auto()
    """This follows ``ANY``. The last flush may have lacked an older alert that was lost, or posted during the stop."""


class Carried(Struct, frozen=True):
    """What a group carries from one flush to a later one. Most have none of it, and share :data:`NOTHING_CARRIED`."""

    retained: frozenset[int] = NO_HASHES
    """The hashes of resolved alerts that stay in the group because their resolution is pending."""
    lingering: tuple[int, ...] = ()
    """The hashes of the resolved alerts of the last flush, until that flush is concluded."""
    only_for: frozenset[int] = NO_HASHES
    """See :attr:`amfast.dispatch.flush.Flush.only_for`, of the last flush."""
    fired: frozenset[int] = NO_HASHES
    """The hashes that become ``Flush.only_for`` at an ``Awaited.EXTRA_FLUSH``.

    When an alert ends while its notification waits, they are set to the alerts that fired before.
    ``GroupSchedule.flush_for`` adds those whose mute has ended.
    """
    flaps: Flaps = NO_FLAPS
    is_interrupted: bool = False
    """Whether a reload has interrupted the last flush or its peer wait, which the next flush then continues."""


NOTHING_CARRIED: Final = Carried()


@dataclass(frozen=True, slots=True)
class ScheduleRoute:
    """What the schedules of one route share."""

    route: Route
    pipeline: FlushPipeline
    clock: Clock
    timing: RouteTiming
    is_shared_copy: Callable[[StoredAlert], bool]
    """Says whether the node has an alert only because it shares alerts."""
    ended: EndedGroups = field(default_factory=EndedGroups, kw_only=True)


class GroupSchedule:
    """The part of :class:`amfast.dispatch.group.Group` that watches the alerts and sets the timer.

    It is a base class because a second object for each of tens of thousands of groups would cost memory. A subclass of
    ``Group`` sets other timers by overriding the members of the section "Timers".
    """

    __slots__ = (
        "_awaited",
        "_carried",
        "_key",
        "_labels",
        "_shared",
        "flushed_us",
        "is_halted",
        "rows",
        "timer",
    )

    def __init__(self, shared: ScheduleRoute, rows: GroupRows) -> None:
        self._shared = shared
        self.rows = rows
        self.timer = GroupTimer(shared.timing)
        self.flushed_us: int | None = None
        """The monotonic time at which the last flush began, also under an earlier configuration."""
        self.is_halted = False
        """Whether a reload or a shutdown has come, or the last alert has gone. No flush begins any more."""
        self._carried = NOTHING_CARRIED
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
    def due_us(self) -> int | None:
        """The monotonic time of the next flush, once it is set."""
        return self.timer.due_us

    def has_firing(self, since_ns: int = 0) -> bool:
        """Whether an alert fires now, or has fired since a time. This reads the store, and not a flush's snapshot."""
        since_ns = since_ns or self._shared.clock.now_ns()
        return any(alert.ends_at_ns > since_ns for alert in self.rows.stored())

    # Timers

    has_own_timers: ClassVar[bool] = False
    """If True, :meth:`_on_alert` gets every alert, and nothing is flushed early only because Alertmanager would."""

    def group_wait_ns(self, _labels: Labels | None = None, /) -> int:
        """The ``group_wait`` of the group, or of one of its alerts."""
        return self.route.options.group_wait_ns

    def next_check_us(self, _after_us: int, _state: StageState, /) -> int | None:
        """The time of an extra flush that the stages need after a time; None if the regular flushes are enough."""
        return None

    def _on_alert(self, alert: StoredAlert, has_joined: bool) -> None:
        """An alert has joined the group or fires again: decide whether the next flush has to come at another time."""
        clock = self._shared.clock
        awaited = self._awaited
        now_ns = clock.now_ns()
        if alert.ends_at_ns <= now_ns:
            return  # Prometheus resends resolutions too, and those must not delay the pending ones.
        group_wait_ns = self.group_wait_ns(alert.labels if self.has_own_timers else None)
        waited_us = clock.monotonic_us() + group_wait_ns // 1000
        # A new group immediately flushes an alert that has already fired for ``group_wait``.
        has_waited = not self.has_own_timers and alert.starts_at_ns + group_wait_ns < now_ns
        first_flush_us = clock.monotonic_us() if has_waited else waited_us
        if self.rows.awaits_post and not self._shared.is_shared_copy(alert):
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
        elif self._carried.flaps.is_to_catch(alert, now_ns) and self._wants_flap(alert, now_ns):
            clock.call_later(group_wait_ns / 1e9, partial(self._flush_if_still_firing, alert))

    def _on_early_end(self, fired: tuple[int, ...], *, is_firing: bool) -> None:
        """One of the alerts that ``fired`` has ended while its notification waited.

        The resolution may now be sent before Alertmanager would send it, so what fires next must not wait an interval.
        """
        if not self._carried.fired:
            self._carried = replace(self._carried, fired=frozenset(fired))
        if self._awaited in (Awaited.NONE, Awaited.OLDER) and not self.is_halted:
            self._await(Awaited.REFIRING if is_firing else Awaited.SUCCESSOR)

    # Flushes that other parts ask for

    def flush_by(self, time_us: int) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        if self._awaited is Awaited.EXTRA_FLUSH:
            self._await(Awaited.NONE)
        self.timer.ask_for(time_us)

    def flush_for(self, hashes: frozenset[int]) -> None:
        """Flush now for the integrations that lack one of these alerts, or for all if more is asked for."""
        if self._awaited is Awaited.EXTRA_FLUSH or not self.timer.is_asked_for:
            self._carried = replace(self._carried, fired=self._carried.fired | hashes)
            self._await(Awaited.EXTRA_FLUSH)
        self.timer.ask_for(self._shared.clock.monotonic_us())

    @property
    def next_only_for(self) -> frozenset[int]:
        """What :attr:`amfast.dispatch.flush.Flush.only_for` will be for the next flush."""
        is_extra = self._awaited is Awaited.EXTRA_FLUSH and self.timer.is_next_extra
        return self._carried.fired if is_extra else NO_HASHES

    # Awaited alerts

    def _await(self, awaited: Awaited) -> None:
        """Note which alerts are awaited. The rows call :meth:`_on_alert` only while needed, as they may be many."""
        self._awaited = awaited
        is_watching = awaited is not Awaited.NONE or self._carried.flaps.in_step or self.has_own_timers
        self.rows.on_alert = self._on_alert if is_watching or self.rows.awaits_post else None

    def _end_awaiting(self, due_us: int, *, is_first: bool) -> frozenset[int]:
        """A flush begins: stop awaiting alerts, unless the flush comes too early for them. Returns its ``only_for``."""
        is_for_some = self._awaited is Awaited.EXTRA_FLUSH and self.timer.is_extra(due_us)
        only_for = self._carried.fired if is_for_some else NO_HASHES
        is_early = is_first or self.timer.was_asked_for(due_us)
        if self._awaited in (Awaited.ANY, Awaited.OLDER):
            goes_on = is_early or due_us < self._shared.timing.timing.not_before_us + ALL_REPORTED_US
        else:
            goes_on = is_early and self._awaited is Awaited.SUCCESSOR
        if not goes_on:
            self._await(Awaited.NONE)
        return only_for

    def _watch_alerts(self, flush: Flush, alerts: SnapshotAlerts) -> None:
        """Decide from the alerts of a flush which ones are awaited from now on."""
        firing = alerts.still_firing() if alerts.resolved else alerts
        if not firing and not self.has_firing():
            # After a flush for some integrations only, the others need the phase as it is.
            self._await(Awaited.SUCCESSOR if flush.only_for else Awaited.NEW_LIFE)
        if self.has_own_timers:
            return
        before = self._carried.flaps
        if alerts.resolved or before.found_ns:
            flaps = before.after_flush(alerts, flush.now_ns, self.route.options.group_interval_ns)
            if flaps is not before:
                self._carried = replace(self._carried, flaps=flaps)
                self._await(self._awaited)
        for position in range(len(firing)):
            if not self._shared.is_shared_copy(firing.stored_at(position)):
                self.rows.awaits_post = False  # Its post may have come during a reload.
                return
        if firing:
            self.await_post()

    def await_post(self) -> None:
        """Note that only copies from members fire. Alertmanager would begin its group at the next post to this node.

        That post moves the phase, whatever else the group awaits meanwhile. A timer restored from disk stays.
        """
        is_resumed = self._awaited in (Awaited.ANY, Awaited.OLDER)
        if not is_resumed and self._shared.pipeline.has_receivers and not self.has_own_timers:
            self.rows.awaits_post = True
            self._await(self._awaited)

    def _on_first_post(self, first_flush_us: int) -> None:
        """Flush from now on as Alertmanager's new group would, and for all integrations."""
        self.rows.awaits_post = False
        self._await(Awaited.NONE if self._awaited is Awaited.EXTRA_FLUSH else self._awaited)
        self.timer.move_phase(first_flush_us)

    def _flush_awaited(self, waited_us: int) -> None:
        is_only_reason = (
            self._awaited in (Awaited.REFIRING, Awaited.SUCCESSOR) and not self.timer.is_asked_for
        )
        self._await(Awaited.EXTRA_FLUSH if is_only_reason else Awaited.NONE)
        # A flush that still waits for the peers would delay the regular one, and put this node out of step.
        peer_wait_us = int(self._shared.timing.timing.cluster_wait_s() * (1 + STAGGER) * 1e6)
        if not is_only_reason or self.due_us is None or waited_us + peer_wait_us < self.due_us:
            self.timer.ask_for(waited_us)

    def firing_by_row(self) -> dict[int, bool]:
        """Whether each alert of the group fires now."""
        now_ns = self._shared.clock.now_ns()
        return {alert.row: alert.ends_at_ns > now_ns for alert in self.rows.stored()}

    async def catch_up(self, was_firing: Mapping[int, bool]) -> None:
        """At a reload, look at the alerts that have begun to fire since the predecessor's :meth:`firing_by_row`.

        These alerts have arrived before this group knew which ones it awaits.
        """
        clock = self._shared.clock
        if self.due_us is None or self.due_us <= clock.monotonic_us():
            return
        for alerts in batches(self.rows.stored()):
            now_ns = clock.now_ns()
            for alert in alerts:
                if not was_firing.get(alert.row):
                    self._on_alert(alert, alert.row not in was_firing)
                elif self._carried.flaps.is_to_catch(alert, now_ns) and self._wants_flap(alert, now_ns):
                    # The predecessor's timer for this flap does nothing any more.
                    left_ns = max(alert.starts_at_ns + self.group_wait_ns() - now_ns, 0)
                    clock.call_later(left_ns / 1e9, partial(self._flush_if_still_firing, alert))
            await clock.pause()

    def _is_awaited(self, alert: StoredAlert, *, has_joined: bool) -> bool:
        if self._awaited is Awaited.OLDER and self.flushed_us is not None:
            clock = self._shared.clock
            flushed_ns = wall_ns(clock, self.flushed_us)
            return has_joined and alert.starts_at_ns < flushed_ns
        if self._awaited is Awaited.REFIRING:
            return not has_joined and alert_hash(alert.labels) in self._carried.fired
        return self._awaited is Awaited.SUCCESSOR

    # Alerts that flap between flushes

    def _wants_flap(self, alert: StoredAlert, now_ns: int) -> bool:
        pipeline = self._shared.pipeline
        quiet_ns = now_ns - pipeline.notified_ns(self.key, self.rows.receiver)
        is_rested = quiet_ns >= self.route.options.group_interval_ns
        return pipeline.wants_flap(self.key, alert.labels, is_rested=is_rested)

    def _flush_if_still_firing(self, alert: StoredAlert) -> None:
        """Ask for an extra flush for an alert that no regular flush would see firing."""
        clock = self._shared.clock
        now_ns, flaps = clock.now_ns(), self._carried.flaps
        if not self.is_halted and alert.ends_at_ns > now_ns and flaps.is_to_catch(alert, now_ns):
            self._carried = replace(self._carried, flaps=flaps.catching(now_ns))
            self.flush_by(clock.monotonic_us())
