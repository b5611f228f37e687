"""The group of an escalation receiver, which flushes whenever an alert may have reached its ``min_age``."""

from collections.abc import Callable, Mapping
from copy import replace
from types import MappingProxyType
from typing import Any, Final, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.flush import MARGIN_US, Flush, FlushedGroup, StageState
from amfast.dispatch.group import Group, GroupRoute
from amfast.dispatch.route import Route
from amfast.dispatch.route_cache import REMEMBERED, RouteCache
from amfast.matching.budget import Budget, OverBudgetError
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.unannounced import GroupWaits
from amfast.notify.escalation.primary_routes import Muting, PrimaryRoutes, primary_routes

SPACINGS: Final = 30
"""An escalation may wait for ``min_age`` divided by this, to include alerts that follow closely."""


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
    """Whether an alert was old enough. Further alerts then wait for :func:`call_gap_ns`."""
    has_young: bool = False
    """Whether an alert was held back."""
    passed_ns: int = 0
    """The time of the last flush at which an alert was old enough."""
    acknowledged: frozenset[int] = frozenset()
    """The hashes of the alerts that were acknowledged when a flush last saw them."""
    watch_ns: int = 0
    """How often to check whether a mute has ended; 0 if no muted alert could be the first to escalate.

    A mute may end at any time, and its alert then has to reach ``min_age``. One flush in that time is enough.
    """
    in_gap: Mapping[int, int] = MappingProxyType({})
    """By hash, when a flush last found an alert of any age not firing, beside one that was old enough."""
    further_watch_ns: int = 0
    """The same as ``watch_ns``, for the muted alerts beside one that has escalated."""

    def is_quiet(self, now_ns: int, min_age_ns: int) -> bool:
        """Whether the next escalation is a first one, because no alert has been old enough for ``min_age``."""
        return not self.has_begun and now_ns >= self.passed_ns + min_age_ns


NO_ESCALATION: Final = Escalation()


def escalation_of(group: FlushedGroup) -> Escalation:
    escalation: Escalation = group.stage_state.get(Escalation, NO_ESCALATION)
    return escalation


class EscalationFlush(Flush, frozen=True):
    """A flush of an :class:`EscalationGroup`."""

    primaries_of: Callable[[Labels], PrimaryRoutes] | None = None
    """Gives the primary routes of one alert. The group may have the alerts of several teams."""


def primaries_of(flush: Flush, alerts: Alerts, position: int) -> PrimaryRoutes | None:
    """The primary routes of one alert of a flush; None if the flush belongs to no route."""
    find = flush.primaries_of if isinstance(flush, EscalationFlush) else None
    return find and find(alerts.labels_at(position))


class GroupMaker:
    """Builds the groups of one configuration. ``min_ages_ns`` has each receiver with integrations or a ``min_age``."""

    def __init__(
        self, route_cache: RouteCache | None, min_ages_ns: Mapping[str, int], muting: Muting
    ) -> None:
        self._route_cache = route_cache
        self.min_ages_ns = min_ages_ns
        self._muting = muting
        self._primaries: dict[tuple[Route, tuple[Route, ...]], PrimaryRoutes] = {}

    def __call__(
        self, shared: GroupRoute, values: tuple[str, ...], starts_ns: int, routes: tuple[Route, ...]
    ) -> Group:
        """See :data:`amfast.dispatch.dispatcher.MakeGroup`."""
        if not self.min_ages_ns.get(shared.route.options.receiver):
            return Group(shared, values, starts_ns)
        return EscalationGroup(shared, values, starts_ns, self, self._among(shared.route, routes))

    def primaries_of(self, route: Route, labels: Labels) -> PrimaryRoutes | None:
        """The primary routes of one alert; None if routing it takes too long."""
        if self._route_cache is None:
            return None
        try:
            return self._among(route, self._route_cache.of(labels, Budget()).routes)
        except OverBudgetError:
            return None

    def _among(self, route: Route, routes: tuple[Route, ...]) -> PrimaryRoutes:
        if (primaries := self._primaries.get((route, routes))) is None:
            if len(self._primaries) >= REMEMBERED:
                self._primaries.clear()
            primaries = self._primaries[route, routes] = primary_routes(
                route, routes, self.min_ages_ns, self._muting
            )
        return primaries


class EscalationGroup(Group):
    """Until it escalates, the group uses the timers of the ``primaries``, so that it checks its alerts as often."""

    __slots__ = ("_maker", "primaries")
    _flush_class = EscalationFlush
    has_own_timers = True

    def __init__(
        self,
        shared: GroupRoute,
        values: tuple[str, ...],
        starts_ns: int,
        maker: GroupMaker,
        primaries: PrimaryRoutes,
    ) -> None:
        super().__init__(shared, values, starts_ns)
        self._maker = maker
        self.primaries = primaries
        """The primary routes of the group's first alert."""

    @property
    def escalation(self) -> Escalation:
        return escalation_of(self)

    @property
    def _min_age_ns(self) -> int:
        return self._maker.min_ages_ns[self.rows.receiver]

    def _primaries_of(self, labels: Labels) -> PrimaryRoutes:
        return self._maker.primaries_of(self.route, labels) or self.primaries

    def group_wait_ns(self, labels: Labels | None = None) -> int:
        return (self.primaries if labels is None else self._primaries_of(labels)).group_wait_ns

    def flush_at(self, *arguments: Any) -> Flush:  # noqa: ANN401 - they are only passed on
        changes: dict[str, Any] = {"primaries_of": self._primaries_of}
        return replace(super().flush_at(*arguments), **changes)

    def waits(self, flush: Flush) -> GroupWaits:
        return replace(super().waits(flush), min_age_ns=self._min_age_ns)

    def on_older_episodes(self) -> None:
        """Episodes have turned out to be older: flush soon if an escalation is awaited, as that may be due."""
        now_us = self._shared.clock.monotonic_us()
        if not self.escalation.has_begun:
            self.flush_by(now_us)
        elif self.escalation.has_young:
            self.flush_by(max(now_us, self._rested_us()))

    def _on_early_end(self, fired: tuple[int, ...], *, is_firing: bool) -> None:
        if not self.escalation.has_begun:
            super()._on_early_end(fired, is_firing=is_firing)

    def _on_alert(self, alert: StoredAlert, has_joined: bool) -> None:
        super()._on_alert(alert, has_joined)
        clock = self._shared.clock
        if alert.ends_at_ns <= (now_ns := clock.now_ns()):
            return
        group_wait_ns = self.group_wait_ns(alert.labels)
        if self.escalation.has_begun:
            self._flush_for_further(alert, now_ns, clock.monotonic_us() + group_wait_ns // 1000)
        else:
            self._flush_when_old_enough(alert, now_ns, group_wait_ns)

    def _rested_us(self) -> int:
        """The monotonic time from which a further alert may get an extra flush."""
        shared, clock = self._shared, self._shared.clock
        ago_ns = max(clock.now_ns() - shared.pipeline.notified_ns(self.key, self.rows.receiver), 0)
        gap_ns = call_gap_ns(self._min_age_ns, shared.timing.interval_us)
        return clock.monotonic_us() + (gap_ns - ago_ns) // 1000

    def _flush_for_further(self, alert: StoredAlert, now_ns: int, waited_us: int) -> None:
        """Flush when an alert may escalate beside one that has. One that aged while resolved waits ``group_wait``."""
        aged_ns = alert.episode_began_ns + self._min_age_ns
        rested_us = self._rested_us()
        if aged_ns >= now_ns:
            due_us = self._shared.clock.monotonic_us() + (aged_ns - now_ns) // 1000
        elif found_ns := self.escalation.in_gap.get(alert_hash(alert.labels)):
            due_us = waited_us
            if (
                aged_ns <= found_ns
                and not self.is_flushing
                and self.due_us is not None
                and rested_us <= due_us < self.due_us - MARGIN_US
            ):
                # Regular flushes that stayed in the gaps of this alert would resolve it after each escalation.
                self.timer.set_phase(due_us + MARGIN_US)
            rested_us = due_us  # The last flush has missed the alert, and a later one could miss it again.
        elif aged_ns > self.escalation.flushed_ns:
            due_us = waited_us
        else:
            return  # A re-firing alert is left to the regular flushes, as on the primary routes.
        self.flush_by(max(due_us, rested_us) + MARGIN_US)

    def _flush_when_old_enough(self, alert: StoredAlert, now_ns: int, primary_ns: int) -> None:
        """Flush when an alert reaches ``min_age``, as no regular flush may see it firing.

        Before a first escalation, also flush after ``primary_ns``, the primary routes' ``group_wait``, because only a
        flush notices a mute. An alert that is old enough waits as long, so that brief flaps do not escalate.
        """
        min_age_ns = self._min_age_ns
        escalation = self.escalation
        wait_ns = min_age_ns - max(now_ns - alert.episode_began_ns, 0)
        is_quiet = escalation.is_quiet(now_ns, min_age_ns)
        if wait_ns < 0:
            if not is_quiet or alert_hash(alert.labels) in escalation.acknowledged:
                return  # A flapping alert must not escalate more often than it pages.
            wait_ns = primary_ns
        elif is_quiet:
            wait_ns = min(wait_ns, max(primary_ns, spacing_ns(min_age_ns)))
        self.flush_by(self._shared.clock.monotonic_us() + wait_ns // 1000 + MARGIN_US)

    def next_check_us(self, time_us: int, state: StageState) -> int | None:
        """When the group next looks for mutes that begin or end; None if its regular flushes are enough."""
        if (escalation := state.get(Escalation)) is None:
            return None
        watch_us = self._watch_for_first(time_us, escalation)
        interval_us = escalation.further_watch_ns // 1000
        if not 0 < interval_us < self._shared.timing.interval_us:
            return watch_us
        further_us = max(self.timer.due_after(time_us, interval_us), self._rested_us())
        return min(further_us, watch_us or further_us)

    def _watch_for_first(self, time_us: int, escalation: Escalation) -> int | None:
        min_age_ns = self._min_age_ns
        primary_ns = self.primaries.group_interval_ns
        interval_us = min(primary_ns, escalation.watch_ns or primary_ns) // 1000
        is_slower = interval_us < self._shared.timing.interval_us
        if not is_slower or escalation.has_begun:
            return None
        if not escalation.is_quiet(escalation.flushed_ns, min_age_ns):
            if not escalation.watch_ns:
                return None
            # A muted alert of the next outage cannot be old enough before the group is quiet.
            clock = self._shared.clock
            quiet_us = clock.monotonic_us() + (escalation.passed_ns + min_age_ns - clock.now_ns()) // 1000
            time_us = max(time_us, quiet_us)
        return self.timer.due_after(time_us, interval_us)
