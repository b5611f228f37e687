"""The interface of a stage, and what a stage may use. ``amfast.notify.pipeline.STAGES`` lists the stages."""

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from typing import ClassVar, NamedTuple, Protocol

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.mutes_found import MutesFound
from amfast.model.route_hours import RouteHours
from amfast.model.span import Span
from amfast.notify.decision.case import View
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.delivery_context import DeliveryContext


class Muter(Protocol):
    """Knows which alerts are muted, by inhibition rules or by silences."""

    def may_mute(self, alerts: Alerts, /) -> bool:
        """False if a quick check shows that none of the alerts is muted, or ever was."""
        ...

    async def muted(
        self, alerts: Alerts, now_ns: int, before: MutesFound, /, *, is_recorded: bool
    ) -> MutesFound:
        """The alerts that are muted at a time. ``before`` is their group's cached result, which may still hold.

        ``is_recorded`` is false for explain, and for real flushes while history and recorder are both off.
        """
        ...

    async def muted_spans(
        self, alerts: Alerts, since_ns: int, now_ns: int, /
    ) -> Mapping[int, Sequence[Span]]:
        """By position, the alerts' known mutes between two times. Earlier and later mutes may be included."""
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

    def muted_spans(self, routes: Sequence[RouteHours], since_ns: int, now_ns: int, /) -> Sequence[Span]:
        """When time intervals have muted all of some routes between two times."""
        ...

    def next_change_ns(self, names: tuple[str, ...], since_ns: int, /) -> int | None:
        """The first time after ``since_ns`` at which one of the intervals begins or ends."""
        ...


class Muters(NamedTuple):
    """The sources of mutes that the stages query."""

    inhibitions: Muter
    silences: Silencer
    intervals: TimeIntervals
    inhibitions_since_ns: int = 0
    """Before this time the inhibition rules may have been different. The same goes for the time intervals."""
    intervals_since_ns: int = 0


class StageSetup(NamedTuple):
    """What the stages of one receiver are built from."""

    muters: Muters
    context: DeliveryContext
    deliveries: Sequence[Delivery]
    """One for each integration of the receiver."""
    all_deliveries: Sequence[Delivery]
    """``deliveries``, followed by those of the receiver's fallback."""
    min_age_ns: int


class Stage(ABC):
    """Drops alerts from a view, or marks some for the decision.

    Explain runs the same classes for flushes that are yet to come. So a stage takes the time from the flush, changes
    nothing except through ``flush.group`` and its context, and records events only if the flush has a ``group_info``.
    """

    span_name: ClassVar[str] = ""
    reason: ClassVar[str] = ""
    """Why the stage drops alerts, in metrics and traces. This and ``span_name`` are empty if the stage drops none."""
    is_mute: ClassVar[bool] = False
    """Whether the stage is one of Alertmanager's mutes. Only these run for a receiver without integrations, whose
    alerts have labels but no hashes or other texts (``Alerts.has_texts``).
    """
    runs_without_alerts: ClassVar[bool] = False
    """Whether the stage runs even if the stages before it have dropped all alerts."""

    def __init__(self, setup: StageSetup) -> None:
        self._setup = setup
        self._muters, self._context = setup.muters, setup.context

    @classmethod
    def is_needed(cls, setup: StageSetup) -> bool:
        """Whether a receiver's pipeline has this stage."""
        return cls.is_mute or bool(setup.deliveries)

    @abstractmethod
    async def run(self, view: View, /) -> None:
        """Change the view: set its ``alerts`` to those that pass, or add an extension."""

    async def next_change_ns(self, flush: Flush, _alerts: Alerts, /) -> int | None:
        """The first time at which the stage may decide differently although no alert has changed; None for never.

        Explain and replay skip the flushes until then. By default they skip none.
        """
        return flush.now_ns
