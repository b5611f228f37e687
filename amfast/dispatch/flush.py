"""What one flush of one group carries from the dispatcher through the notification pipeline."""

from collections.abc import Awaitable, Callable, Generator, Mapping, Sequence
from types import MappingProxyType
from typing import Final, NamedTuple, Protocol

from msgspec import Struct

from amfast.events import GroupInfo
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.mutes_found import NO_MUTES, MutesFound
from amfast.model.notification import ESCALATION_LABEL
from amfast.model.shift import Rota, Shift
from amfast.model.unannounced import GroupWaits
from amfast.runtime.clock import Clock

STAGGER: Final = 0.1
"""The part of its peer wait by which a node waits longer when a notification is due.

The groups of two nodes may be out of step by just the difference of their waits, because Prometheus' intervals and the
peer timeout are multiples of the same round numbers. Without the stagger both would notify at the same moment.
"""
FLUSH_TIME_MIN_S: Final = 10.0
"""As in Alertmanager, a flush may take this long even if ``group_interval`` is shorter."""
TIMER_RESOLUTION_US: Final = 1000
"""A timer of the event loop may fire this much before its time."""
MARGIN_US: Final = 2 * TIMER_RESOLUTION_US
"""A flush that must not begin before a wall time is set this much later."""
ALL_REPORTED_US: Final = 150_000_000
"""With its defaults, Prometheus has sent all its alerts to a node that has run for this long."""
SPACINGS: Final = 30
"""An escalation may wait for this part of ``min_age``, for alerts that follow closely."""


def spacing_ns(min_age_ns: int) -> int:
    """The longest time for which an alert that has reached ``min_age`` waits for others."""
    return min_age_ns // SPACINGS


def call_gap_ns(min_age_ns: int, interval_us: int) -> int:
    """For how long after its last escalation the further alerts of a group get no extra flush."""
    return min(min_age_ns, interval_us * 1000)


class Escalation(NamedTuple):
    """What a group remembers of its last flush, if its receiver has a ``min_age``."""

    flushed_ns: int = 0
    has_begun: bool = False
    """Whether an alert was old enough. Others then keep to :func:`call_gap_ns`."""
    has_young: bool = False
    """Whether an alert was held back."""
    passed_ns: int = 0
    """The time of the last flush at which an alert was old enough."""
    acknowledged: frozenset[int] = frozenset()
    """The hashes of the alerts that were acknowledged when a flush last saw them."""
    watch_ns: int = 0
    """How often to look whether a mute has ended; 0 if no muted alert could be the first to escalate.

    A mute may end at any time, and its alert then has to age by what it lacks. One flush in that time is enough.
    """

    in_gap: Mapping[int, int] = MappingProxyType({})
    """When a flush last found alerts of any age that did not fire, beside one that has passed; by hash."""
    further_watch_ns: int = 0
    """The same as ``watch_ns``, for the muted alerts beside one that has escalated."""

    def is_quiet(self, now_ns: int, min_age_ns: int) -> bool:
        """Whether the next escalation is a first one, because none has passed for ``min_age``."""
        return not self.has_begun and now_ns >= self.passed_ns + min_age_ns


NO_ESCALATION: Final = Escalation()


class Background(NamedTuple):
    """What a stage may need to know besides the alerts that have reached it. Alerts are named by hash."""

    alerts: Alerts
    """All alerts of the flush."""
    notified: frozenset[int]
    """The alerts that some integration or fallback has got as firing, or that wait for its destination."""
    logged: frozenset[int]
    """The alerts that the last notification of some integration had as firing."""
    called_ns: int
    """When an integration or fallback has last got a firing alert of the group; 0 if none has."""
    recovered_ns: Mapping[int, int]
    """For the firing alerts that some integration has last got as resolved, when that was."""


class PagerTimers(Protocol):
    """See :attr:`amfast.dispatch.group.Group.pager`."""

    @property
    def group_wait_ns(self) -> int: ...

    @property
    def group_interval_ns(self) -> int: ...

    @property
    def rota(self) -> Rota: ...


class FlushedGroup(Protocol):
    """What the pipeline may ask of the group that is being flushed."""

    inhibited: MutesFound
    silenced: MutesFound
    """What the last flush on the short way has found."""

    @property
    def escalation(self) -> Escalation: ...

    @escalation.setter
    def escalation(self, escalation: Escalation) -> None: ...

    def mark_muted(self, intervals: tuple[str, ...], alerts: Alerts, /) -> None:
        """Note the time intervals that mute the group now, which the API shows."""
        ...

    def waits(self) -> GroupWaits | None:
        """The waits that have led up to the latest flush."""
        ...

    def flush_by(self, time_us: int, /) -> None:
        """Flush again at a monotonic time, unless the next flush comes sooner. That one then has to ask anew."""
        ...

    @property
    def is_halted(self) -> bool:
        """Whether a reload or a stop is about to cut the flush off."""
        ...

    def begin_delivering(self, number: int, /) -> None:
        """Note that the flush with this number waits for nothing but destinations, so the next may begin beside it."""
        ...

    def resume_flush(self, number: int, /, *, is_urgent: bool) -> None:
        """Call the :data:`FinishFlush` of the flush with this number, unless that has a task: its wait in line is over.

        Thousands may be woken together, so those that are not urgent get their tasks a few at a time.
        """
        ...

    def renew(self, flush: Flush, alerts: Alerts, /) -> Awaitable[tuple[Flush, Alerts]]:
        """Give the flush and its alerts as they would be if the flush began now."""
        ...


class DetachedGroup:
    """Stands for the group where a flush must not change one, and whose alerts stay as they are."""

    is_halted = False
    inhibited = silenced = NO_MUTES

    def __init__(self, escalation: Escalation = NO_ESCALATION) -> None:
        self.escalation = escalation
        self.muted_by: tuple[str, ...] = ()
        self.flush_by_us: int | None = None

    def mark_muted(self, intervals: tuple[str, ...], _alerts: Alerts, /) -> None:
        self.muted_by = intervals

    def waits(self) -> None:
        """No timer has led to this flush."""

    def flush_by(self, time_us: int) -> None:
        if self.flush_by_us is None:
            self.flush_by_us = time_us
        else:
            self.flush_by_us = min(self.flush_by_us, time_us)

    def begin_delivering(self, _number: int) -> None:
        """No other flush waits for this one."""

    def resume_flush(self, _number: int, /, *, is_urgent: bool) -> None:
        """Whoever runs this flush awaits it with :func:`finished`, so it keeps its task."""

    async def renew(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        return flush, alerts


class Acknowledged(NamedTuple):
    """What acknowledgements mean for a flush."""

    among: Alerts
    """The alerts that no stage before the silences has dropped."""
    hashes: frozenset[int]
    """The hashes of the alerts in ``among`` that nothing but acknowledgements silence."""
    firing: frozenset[int]
    """The firing ones among ``hashes``."""
    ends_ns: Mapping[int, int]
    """For each firing alert that is no longer silenced, when its last acknowledgement ended."""


class YoungAlerts(NamedTuple):
    """The firing alerts that were held back for the receiver's ``min_age``."""

    held: int
    held_max_ns: int
    """One that goes on firing escalates within this time."""


class AwaitedFallback(NamedTuple):
    """A failure of a group that its fallback is about to get."""

    since_ns: int
    debts: frozenset[int]
    """The hashes of the alerts that have ended before they arrived. They may have begun to fire again."""


class Unusual(Struct, frozen=True):
    """All that sets a flush apart from the plain ones, which have :data:`USUAL`.

    Whatever a new feature has to tell the deliveries belongs here. A flush in which any field is set goes to the
    rules, so the short way (``notify/decision/plain.py``) need not know that the field exists.
    """

    # The group notes these.
    lingering: frozenset[int] = frozenset()
    """The hashes of resolved alerts that are still in the group because an earlier flush has not reached everybody."""
    is_standby: bool = False
    """Whether the flush is a regular one of mere copies from members, at a phase that those do not share.

    Alertmanager has no such group. An integration that a peer has notified within the last interval is left to it.
    """
    only_for: frozenset[int] = frozenset()
    """The hashes of the alerts for which this is an extra flush; empty for a flush that is for all integrations.

    An integration that has got all these alerts since the last regular flush is passed over.
    A flush that ``flush_by`` has asked for is an extra flush too, but for all integrations.
    """
    first_now_ns: int = 0
    """If the alerts were taken anew after a wait, the ``now_ns`` with which the flush began; otherwise 0."""

    # The pipeline notes this, for the stages.
    background: Background | None = None
    """This is set only for a stage that needs it."""

    # The pipeline notes this, for the deliveries.
    is_over_under_mute: bool = False
    """For ``resolve_while_muted``: whether all alerts have surely ended, and some of them are muted."""
    is_over_in_quiet_time: bool = False
    """Whether that is so while a time interval mutes the route."""

    # The stages note these, for the deliveries.
    muted_after_end: frozenset[int] = frozenset()
    """The resolved alerts whose silence or inhibition began after their end, if any may be unannounced."""
    has_twin_on_duty: bool = False
    """Whether a twin that no time interval mutes has a group with the same key."""
    acknowledged: Acknowledged | None = None
    maybe_inhibited: frozenset[int] = frozenset()
    """The hashes of alerts whose inhibiting alert may not have been received since the start."""
    unconfirmed: frozenset[int] = frozenset()
    """The hashes of the unconfirmed alerts that have run out, or whose inhibiting alert has. They are no news."""
    cut_off: frozenset[int] = frozenset()
    """The hashes of the alerts that have run out while their repeats could not get through. Their resolutions wait."""
    has_refused: bool = False
    """Whether alerts of the group fire that some node has refused for lack of memory. The group is then not over."""
    timed_out: frozenset[int] = frozenset()
    """The unmuted alerts that ``resolve_timeout`` has ended, perhaps before any flush saw them firing."""
    young: YoungAlerts | None = None

    # A fallback notes these, for the stages and its own deliveries.
    awaited: AwaitedFallback | None = None
    """This is set only if the route has time intervals."""
    fallback_for: str = ""
    """The receiver that has failed, if this flush goes to its fallback."""
    is_fallback_due: bool = False
    """Whether that fallback gets the whole group. Otherwise it hears only of the alerts that it knows."""


USUAL: Final = Unusual()


class Flush(Struct, frozen=True):
    """One run of a group through its receiver's pipeline.

    The group sets the first fields. The others are notes that one step leaves for a later one, in a copy of the flush.
    """

    group: FlushedGroup
    receiver: str
    group_key: str
    group_labels: Labels
    repeat_interval_ns: int
    now_ns: int
    """The wall time of the flush. It is read once, and all stages decide for this moment."""
    deadline_us: int
    """The monotonic time by which the flush should have ended. From then on the next one cuts off what hangs."""
    began_us: int = 0
    """The monotonic time from which the peer wait counts; 0 for the moment at which the wait begins."""
    next_us: int | None = None
    """The monotonic time of the group's next flush, if that is known."""
    route_labels: Labels = MappingProxyType({})
    active_time_intervals: tuple[str, ...] = ()
    mute_time_intervals: tuple[str, ...] = ()
    number: int = 0
    """The flushes of a group are numbered from 1."""
    group_info: GroupInfo | None = None
    """How events name the group; None if nothing is recorded of this flush."""
    interval_us: int = 0
    """The ``group_interval`` of the route."""
    group_wait_ns: int = 0
    shifts: tuple[Shift, ...] = ()
    """See :attr:`amfast.dispatch.route.Route.shifts`."""
    pager_of: Callable[[Labels], PagerTimers] | None = None
    """For a receiver with a ``min_age``, the pagers of one alert. Its group may have the alerts of several teams."""
    aggregation: str = ""
    """See :attr:`amfast.dispatch.route.Route.aggregation`."""
    is_extra_flush: bool = False
    """For a receiver with a ``min_age``, whether the flush comes between the regular ones."""
    unusual: Unusual = USUAL

    # The pipeline notes these, for the deliveries.
    muted: tuple[int, ...] = ()
    """The hashes of the alerts that the stages have dropped."""
    muted_among: Alerts | None = None
    """All alerts of the flush, if the stages have dropped some."""
    muted_resolved: tuple[int, ...] = ()
    """The hashes of the dropped alerts that are resolved."""
    is_quiet_time: bool = False
    """Whether a time interval has dropped the muted alerts."""

    @property
    def is_first(self) -> bool:
        """Whether no flush of the group has come before in this process, also under an earlier configuration."""
        return (waits := self.group.waits()) is not None and waits.flushed_ns is None

    @property
    def has_hours(self) -> bool:
        """Whether time intervals have a say on the route, or on a twin of it."""
        return bool(self.active_time_intervals or self.mute_time_intervals) or len(self.shifts) > 1

    @property
    def is_off_duty(self) -> bool:
        """Whether the route is quiet while a twin notifies the same group, under the same keys of the log."""
        return self.is_quiet_time and self.unusual.has_twin_on_duty

    @property
    def regular_ns(self) -> int:
        """For an extra flush, the wall time of the last regular one."""
        return self.now_ns - (self.began_us + self.interval_us - (self.next_us or 0)) * 1000

    @property
    def is_escalation(self) -> bool:
        """Whether the receiver has a ``min_age``."""
        return ESCALATION_LABEL in self.route_labels


RenderLabels = Callable[[Flush, Alerts], Generator[None, None, tuple[Labels, Sequence[str]]]]
"""Renders the route labels of a flush in steps. It gives the labels, and an error for each that is left out."""


FinishFlush = Callable[[], Awaitable["Outcome"]]
"""The part of a flush that has to wait for something. Raises NotifyError if an integration has failed."""
Outcome = frozenset[int] | FinishFlush
"""The hashes of the alerts whose resolution is pending, or what is left to do before those are known.

A ``FinishFlush`` returns another one when its message has to wait in line at a destination. The new one must be called
exactly once, at any time, and first waits for whatever is left of the wait. A group calls it only when it is told to
(:meth:`FlushedGroup.resume_flush`). So a flush that waits has no task and no frames, which would double its memory.
"""


async def finished(outcome: Outcome) -> frozenset[int]:
    """Do all that is left of a flush in the present task, and give the pending resolutions."""
    while not isinstance(outcome, frozenset):
        outcome = await outcome()
    return outcome


class Staged(Struct, frozen=True):
    """A flush whose alerts have been through the stages, with what is left to do."""

    flush: Flush
    wait_s: float
    """The peer wait, which counts from ``Flush.began_us``; 0 if there is nothing to wait for."""
    deliver: Callable[[], Outcome]
    """Is called after that wait. For most flushes nothing is due, and it gives the pending resolutions at once."""
    end: Callable[[], None] | None
    """Is called when the flush is over, in whatever way."""

    async def finish(self, clock: Clock, least_wait_s: float = 0.0) -> Outcome:
        """Wait for what is left of the peer wait, and deliver."""
        if self.wait_s:
            began_us = self.flush.began_us
            waited_s = (clock.monotonic_us() - began_us) / 1e6 if began_us else 0.0
            await clock.sleep(max(self.wait_s - waited_s, least_wait_s))
        finish = self.deliver()
        return finish if isinstance(finish, frozenset) else await finish()


class FlushPipeline(Protocol):
    """Takes a flush and its alerts, in group order, to the receiver."""

    @property
    def has_receivers(self) -> bool:
        """Whether there is an integration to notify. If not, the flush needs no annotations or hashes of its alerts."""
        ...

    @property
    def min_age_ns(self) -> int:
        """How long an alert has to fire before it is notified; 0 if there is no such limit."""
        ...

    @property
    def has_short_way(self) -> bool:
        """Whether it is worth trying :meth:`stage_at_once`."""
        ...

    def stage_at_once(self, flush: Flush, alerts: Alerts, /) -> Staged | None:
        """Run the stages for no more alerts than make one step; None if that needs a wait, and so a task."""
        ...

    def wants_blip(self, group_key: str, labels: Labels, *, is_rested: bool) -> bool:
        """Whether an alert that no regular flush sees firing is worth an extra flush (``blips.py``).

        The group ``is_rested`` if its last notification is a whole interval old.
        """
        ...

    def never_arrived(self, group_key: str) -> frozenset[int]:
        """With a fallback, the hashes of the alerts of a group that have failed and have reached nobody since."""
        ...

    def notified_ns(self, group_key: str, receiver: str) -> int:
        """The wall time of a group's last notification by any node; 0 if there was none."""
        ...

    def __call__(self, flush: Flush, alerts: Alerts, /) -> Awaitable[Outcome]:
        """Send the notifications that are due. Raises NotifyError if an integration has failed."""
        ...
