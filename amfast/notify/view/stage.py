"""What a stage of a flush is, and what it may ask. ``stages.py`` has the list of them."""

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from typing import ClassVar, NamedTuple, Protocol

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.mutes_found import MutesFound
from amfast.model.shift import Shift
from amfast.model.span import Span
from amfast.notify.delivery_context import DeliveryContext


class Muter(Protocol):
    """Knows which alerts are muted, by inhibition rules or by silences."""

    def may_mute(self, alerts: Alerts, /) -> bool:
        """False if a quick look shows that none of the alerts is muted, or ever was."""
        ...

    async def muted(self, alerts: Alerts, now_ns: int, /, *, is_recorded: bool) -> list[int]:
        """The positions of the alerts that are muted at a time, in order.

        ``is_recorded`` is false for explain, and for real flushes while history and recorder are both off.
        """
        ...

    def muted_at_once(
        self, alerts: Alerts, now_ns: int, before: MutesFound, /, *, is_recorded: bool
    ) -> MutesFound | None:
        """What :meth:`muted` gives, for no more alerts than make one step; None if that needs a pause or a wait.

        ``before`` is the answer that their group has got last, which may still hold.
        """
        ...

    async def muted_spans(
        self, alerts: Alerts, since_ns: int, now_ns: int, /
    ) -> Mapping[int, Sequence[Span]]:
        """By the positions of alerts, their known mutes between two times. Earlier and later ones may be there too."""
        ...


class Silencer(Muter, Protocol):
    """Knows which alerts are silenced, and until when."""

    async def next_change_ns(self, alerts: Alerts, since_ns: int, /) -> int | None:
        """The first time after ``since_ns`` at which a silence of one of the alerts begins or ends."""
        ...

    @property
    def has_acknowledgements(self) -> bool:
        """Whether any stored silence is an acknowledgement."""
        ...

    async def acknowledged(
        self, alerts: Alerts, now_ns: int, /
    ) -> tuple[dict[int, tuple[str, ...]], dict[int, int]]:
        """Two mappings by the positions of alerts.

        The first has the acknowledgements of each alert that nothing else silences. The second says for each alert
        without an active silence when its last acknowledgement ended.
        """
        ...


class TimeIntervals(Protocol):
    """Knows the named time intervals of a configuration."""

    def holding(self, names: Sequence[str], now_ns: int, /) -> tuple[str, ...]:
        """The names of those intervals that contain a time."""
        ...

    def muted_spans(self, shifts: Sequence[Shift], since_ns: int, now_ns: int, /) -> Sequence[Span]:
        """When time intervals have muted all of some routes between two times."""
        ...

    def next_change_ns(self, names: tuple[str, ...], since_ns: int, /) -> int | None:
        """The first time after ``since_ns`` at which one of the intervals begins or ends."""
        ...


class Muters(NamedTuple):
    """What the stages ask."""

    inhibitions: Muter
    silences: Silencer
    intervals: TimeIntervals
    inhibitions_since_ns: int = 0
    """Before this time the inhibition rules may have been others. The same goes for the time intervals."""
    intervals_since_ns: int = 0


class Stage(ABC):
    """Lets some alerts of a flush pass. Even if none passes, an acknowledged one may be sent (``has_muted_news``).

    Explain runs the same objects for flushes that are yet to come. So a stage takes the time from the flush, changes
    nothing except through ``flush.group`` and the context of its pipeline, and records events only if the flush has a
    ``group_info``.
    """

    span_name: ClassVar[str]
    """Empty for a stage that drops nothing."""
    reason: ClassVar[str]
    """Why alerts do not pass, as metrics and traces name it."""
    is_by_time: ClassVar[bool] = False
    """Whether it drops alerts because of the time of day, and not because of anything about them."""
    is_by_route_hours: ClassVar[bool] = False
    """Whether it is idle for every flush without ``has_hours``."""
    is_by_age: ClassVar[bool] = False
    """Whether the firing alerts that it drops are only put off until they are old enough."""
    needs_background: ClassVar[bool] = False
    """Whether the stage reads ``flush.unusual.background``. Such a stage runs even if no alert has reached it."""

    def __init__(self, muters: Muters) -> None:
        self._muters = muters

    def in_pipeline(self, _context: DeliveryContext, _min_age_ns: int, /) -> Stage | None:
        """The stage as one receiver's pipeline runs it; None if it has nothing to do there."""
        return self

    def is_idle(self, _flush: Flush, _alerts: Alerts, /) -> bool:
        """Whether it is plain that the stage would let all alerts pass and note nothing, so that it need not run."""
        return False

    def is_quiet(self, _flush: Flush, /) -> bool:
        """Whether it would drop any alert at the time of the flush, also if an earlier stage has left it none."""
        return False

    def at_once(self, flush: Flush, alerts: Alerts, /) -> tuple[Flush, Alerts] | None:
        """What :meth:`annotate` and the stage itself would give, if that needs no wait; otherwise None.

        None sends the flush the long way, where all stages run again. A stage that does not override this is thus
        never passed over while it has something to do.
        """
        return (flush, alerts) if self.is_idle(flush, alerts) else None

    async def annotate(self, flush: Flush, _alerts: Alerts, /) -> Flush:
        """Before the stage runs: give the flush with what the deliveries need to know."""
        return flush

    @abstractmethod
    async def __call__(self, flush: Flush, alerts: Alerts, /) -> Alerts:
        """Give the alerts that pass."""

    async def next_change_ns(self, flush: Flush, _alerts: Alerts, /) -> int | None:
        """The first time at which the stage may decide otherwise although no alert has changed; None for never.

        Explain and replay skip the flushes until then. A stage that does not override this has none skipped.
        """
        return flush.now_ns
