"""The interface between a group and the pipeline of its receiver."""

import asyncio
from collections.abc import Awaitable, Callable, Generator, Mapping, Sequence
from types import MappingProxyType
from typing import Any, Final, Protocol

from msgspec import Struct

from amfast._ext.alerts.snapshot import Snapshot
from amfast.events import GroupInfo
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.mutes_found import NO_MUTES, MutesFound
from amfast.model.route_hours import RouteHours
from amfast.model.unannounced import GroupWaits

STAGGER: Final = 0.1
"""The part of its peer wait by which a node waits longer when a notification is due.

The groups of two nodes may be out of step by just the difference of their waits, because Prometheus' intervals and the
peer timeout are multiples of the same round numbers. Without the stagger both would notify at the same moment.
"""
FLUSH_TIME_MIN_S: Final = 10.0
"""As in Alertmanager, a flush's deadline is at least this far away, even if ``group_interval`` is shorter."""
TIMER_RESOLUTION_US: Final = 1000
"""A timer of the event loop may fire this much before its time."""
MARGIN_US: Final = 2 * TIMER_RESOLUTION_US
"""A flush that must not begin before a wall time is set this much later."""
ALL_REPORTED_US: Final = 150_000_000
"""With its defaults, Prometheus has sent all its alerts to a node that has run for this long."""

StageState = Mapping[type, Any]
"""What stages keep between the flushes of one group, by the type of each value. It survives reloads."""
NO_STATE: Final[StageState] = MappingProxyType({})


class FlushCounts(Struct):
    """The flushes that have ended within their timer's callback, and those that had to wait in a task."""

    short: int = 0
    long: int = 0


class Consumer(Protocol):
    """Has taken alerts from a flush, and has not finished with them: see :mod:`amfast.notify.sending.reconciler`."""

    @property
    def flush_number(self) -> int:
        """The consumer has finished with all flushes before this one."""
        ...

    @property
    def is_in_peer_wait(self) -> bool:
        """As in Alertmanager, the group's next flush waits for the end of the peer wait."""
        ...

    @property
    def has_failed(self) -> bool:
        """Whether the consumer has stopped with something undelivered, and waits for the next flush."""
        ...

    def suspend(self) -> bool:
        """Stop working, because a reload or a shutdown has halted the group. True if it was waiting for peers."""
        ...


class FlushedGroup(Protocol):
    """What the pipeline may ask of a group."""

    consumers: tuple[Consumer, ...]
    """The group cannot end while it has a consumer. Call :meth:`on_consumer_change` after removing one."""
    stage_state: StageState
    inhibited: MutesFound
    silenced: MutesFound
    """These two cache what muted the alerts at the last flush."""

    @property
    def is_halted(self) -> bool: ...

    def mark_muted(self, intervals: tuple[str, ...], alerts: Alerts, /) -> None:
        """Note the time intervals that mute the group now, which the API shows."""
        ...

    def origin(self) -> tuple[object, Labels]:
        """See :data:`amfast.dispatch.flush_timers.Origin`."""
        ...

    def waits(self, flush: Flush, /) -> GroupWaits | None:
        """The waits that have led up to a flush."""
        ...

    def flush_by(self, time_us: int, /) -> None:
        """Flush again at a monotonic time, unless the next flush comes sooner. That one then has to ask anew."""
        ...

    def renew(self, flush: Flush, /) -> Awaitable[Flush]:
        """Return the flush with the alerts as they are now."""
        ...

    def conclude(self, flush: Flush, retained: frozenset[int], /) -> None:
        """All consumers have finished with a flush: remove its resolved alerts, except the ``retained`` hashes."""
        ...

    def on_consumer_change(self) -> None:
        """A consumer has ended its peer wait, has failed, or was removed."""
        ...


class DetachedGroup:
    """Stands for the group where a flush must not change one, and whose alerts stay as they are."""

    inhibited = silenced = NO_MUTES

    def __init__(self, stage_state: StageState = NO_STATE) -> None:
        self.stage_state = stage_state
        self.consumers: tuple[Consumer, ...] = ()
        self.is_halted = False
        self.flush_by_us: int | None = None
        self.retained: frozenset[int] = frozenset()
        self._changed = asyncio.Event()

    def mark_muted(self, _intervals: tuple[str, ...], _alerts: Alerts, /) -> None:
        """The API shows no such group."""

    def origin(self) -> tuple[object, Labels]:
        return None, {}

    def waits(self, _flush: Flush, /) -> None:
        """No timer has led to the flush."""

    def flush_by(self, time_us: int) -> None:
        self.flush_by_us = time_us if self.flush_by_us is None else min(self.flush_by_us, time_us)

    async def renew(self, flush: Flush) -> Flush:
        return flush

    def conclude(self, _flush: Flush, retained: frozenset[int]) -> None:
        self.retained = retained

    def on_consumer_change(self) -> None:
        self._changed.set()

    async def wait_idle(self) -> None:
        """Return when each consumer has finished or failed."""
        while not all(consumer.has_failed for consumer in self.consumers):
            self._changed.clear()
            await self._changed.wait()


class Flush(Struct, frozen=True):
    """The alerts of a group at one moment, with the settings of its route."""

    group: FlushedGroup
    alerts: Alerts
    receiver: str
    group_key: str
    group_labels: Labels
    repeat_interval_ns: int
    now_ns: int
    """The wall time of the flush. It is read once, and all stages decide for this moment."""
    deadline_us: int = 0
    """From this monotonic time on, a later flush may cut off an attempt that hangs."""
    began_us: int = 0
    """The monotonic time from which the peer wait counts."""
    next_us: int | None = None
    """The monotonic time of the group's next flush, if that is known."""
    route_labels: Labels = MappingProxyType({})
    active_time_intervals: tuple[str, ...] = ()
    mute_time_intervals: tuple[str, ...] = ()
    interval_us: int = 0
    """The ``group_interval`` of the route."""
    group_wait_ns: int = 0
    all_hours: tuple[RouteHours, ...] = ()
    """See :attr:`amfast.dispatch.route.Route.all_hours`."""
    aggregation: str = ""
    """See :attr:`amfast.dispatch.route.Route.aggregation`."""
    number: int = 0
    """The flushes of a group are numbered from 1."""
    group_info: GroupInfo | None = None
    """How events name the group; None if nothing is recorded of this flush."""
    snapshot: Snapshot | None = None
    previous_us: int | None = None
    """When the flush before this one began, also under an earlier configuration."""
    is_extra: bool = False
    """Whether the flush comes between the regular ones."""
    only_for: frozenset[int] = frozenset()
    """The hashes of the alerts that an extra flush is made for; empty for a flush that is for all integrations.

    An integration that was notified of all these alerts since the last regular flush skips the extra one.
    """
    is_standby: bool = False
    """Whether the flush is a regular one of mere copies from members, at a phase that those do not share.

    Alertmanager has no such group. An integration that a peer has notified within the last interval skips the flush.
    """
    lingering: frozenset[int] = frozenset()
    """The hashes of resolved alerts that are still in the group because an earlier flush has not reached everybody."""
    first_now_ns: int = 0
    """If the flush was renewed after a wait, the ``now_ns`` with which it began; otherwise 0."""

    @property
    def is_first(self) -> bool:
        """Whether no flush of the group has come before in this process, also under an earlier configuration."""
        return (waits := self.group.waits(self)) is not None and waits.flushed_ns is None

    @property
    def has_hours(self) -> bool:
        """Whether time intervals apply to the route, or to a sibling route with the same key."""
        return bool(self.active_time_intervals or self.mute_time_intervals) or len(self.all_hours) > 1

    @property
    def regular_ns(self) -> int:
        """For an extra flush, the wall time of the last regular one."""
        return self.now_ns - (self.began_us + self.interval_us - (self.next_us or 0)) * 1000


RenderLabels = Callable[[Flush], Generator[None, None, tuple[Labels, Sequence[str]]]]
"""Renders the route labels of a flush in steps. It gives the labels, and an error for each that is left out."""


class FlushPipeline(Protocol):
    """Takes the alerts of a flush, in group order, to the receiver."""

    @property
    def has_receivers(self) -> bool:
        """Whether there is an integration to notify. If not, the flush needs no annotations or hashes of its alerts."""
        ...

    @property
    def recorded_settings(self) -> Mapping[str, object]:
        """The receiver's settings that the history keeps with each alert."""
        ...

    def wants_flap(self, group_key: str, labels: Labels, /, *, is_rested: bool) -> bool:
        """Whether an alert that no regular flush sees firing is worth an extra flush (``flaps.py``).

        The group ``is_rested`` if its last notification is a whole interval old.
        """
        ...

    def wants_flush_at_start(self, group_key: str, /) -> bool:
        """Whether a group has to flush at once after a restart, whatever time the last process has saved."""
        ...

    def notified_ns(self, group_key: str, receiver: str) -> int:
        """The wall time of a group's last notification by any node; 0 if there was none."""
        ...

    def __call__(self, flush: Flush, /) -> Awaitable[None]:
        """Run the stages and hand the alerts over. ``flush.group.conclude`` is called now or by the last consumer."""
        ...
