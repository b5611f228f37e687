"""Collects everything that explains an alert from the parts of the node."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from heapq import nsmallest
from typing import NamedTuple, Protocol, Self

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast._ext.alerts.table import StoredAlert
from amfast._ext.codec.pb import EntryFields
from amfast.alerts.store import AlertStore
from amfast.cluster.peer import Peer
from amfast.config.types import Intervals
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import STAGGER, FlushPipeline, PagerTimers
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.explain import explanation as ex
from amfast.explain.dry_run import key_of
from amfast.explain.explanation_json import as_json
from amfast.explain.fallback import fallback_of
from amfast.explain.forecast import Forecast, due_us
from amfast.explain.intervals import muting_intervals
from amfast.explain.near import near_labels
from amfast.explain.other_time import as_of, first_notification_ns
from amfast.explain.past import AskHistory, Remembered, remembered
from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.search_thread import SearchThread
from amfast.model.alert import NEVER_NS
from amfast.model.group_name import id_of
from amfast.model.incident import QUIET_S
from amfast.model.labels import Labels, label_key, make_labels
from amfast.model.silence import Silence
from amfast.model.timestamp import NS
from amfast.mute.inhibition import Inhibitor
from amfast.mute.intervals import NamedIntervals
from amfast.mute.silences import Silences
from amfast.notify.attempts import Attempt
from amfast.notify.delivery import Delivery
from amfast.notify.fallback import notified_and_owner
from amfast.notify.nflog import COLLISION_NS, LogKey, NotificationLog
from amfast.notify.pipeline import Pipeline
from amfast.notify.writer import Writer
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS


class Routing(Protocol):
    """Has the dispatcher of the configuration in force."""

    @property
    def dispatcher(self) -> Dispatcher | None: ...

    async def wait_loaded(self) -> None:
        """Return when the stored alerts have their groups."""
        ...


@dataclass(frozen=True, slots=True)
class Parts:
    """The parts of the node that an explanation draws on."""

    clock: Clock
    store: AlertStore
    routing: Routing
    inhibitor: Callable[[], Inhibitor]
    silences: Silences
    nflog: NotificationLog
    intervals: Intervals
    peer: Peer | None
    """The node's membership of the cluster; None if clustering is off."""
    wait_s: float
    """How long this node waits for the others to notify first."""
    thread: SearchThread
    writer: Callable[[EntryFields], Writer]
    """Gives the time of an entry of the log, and the node to name for it."""
    history: AskHistory | None = None


async def explain(
    parts: Parts, matchers: Sequence[Matcher], limit: int, at_ns: int | None = None
) -> tuple[int, list[ex.Explanation]]:
    """Explain the alerts that the matchers select, at most ``limit``. Also gives how many the node has of them.

    If an alert has exactly the labels that the matchers name, it is the only one. If the node has none, those of the
    history are explained, or else what would happen to one. With ``at_ns`` the alerts begin to fire at that time.
    """
    labels = _labels(matchers)
    while True:
        await parts.routing.wait_loaded()
        dispatcher = parts.routing.dispatcher
        count, found = await _find(parts, matchers, labels, limit)
        has_ended = at_ns is None and any(alert.ends_at_ns <= parts.clock.now_ns() for alert in found)
        history = await remembered(parts.history, matchers) if has_ended or not found else Remembered()
        gone = [] if found else [its for its, _ in history.alerts.values()]
        explainer = _Explainer(parts, history, at_ns)
        explanations = [await explainer.explanation(alert.labels, alert) for alert in found]
        explanations += [
            await explainer.explanation(its, None)
            for its in ([labels] if labels and labels in gone else gone[:limit])
        ]
        if labels and not explanations:
            recent = await remembered(parts.history if history.was_asked else None, ())
            near = await near_labels(
                labels, parts.store, (its for its, _ in recent.alerts.values()), parts.clock
            )
            unknown = ex.Unknown(history.was_asked, near)
            explanations = [replace(await explainer.explanation(labels, None), unknown=unknown)]
        if parts.routing.dispatcher is dispatcher:  # otherwise a reload has replaced the groups
            return count, explanations


async def answer(
    parts: Parts, matchers: Sequence[Matcher], limit: int, at_ns: int | None = None
) -> tuple[int, list[dict[str, object]]]:
    """The answer of the API for these matchers."""
    total, found = await explain(parts, matchers, limit, at_ns)
    return total, [as_json(one) for one in found]


def _labels(matchers: Iterable[Matcher]) -> Labels | None:
    """The labels that the matchers name, if each of them names one value."""
    if any(matcher.type is not MatchType.EQUAL for matcher in matchers):
        return None
    return make_labels({matcher.name: matcher.value for matcher in matchers if matcher.value})


async def _find(
    parts: Parts, matchers: Sequence[Matcher], labels: Labels | None, limit: int
) -> tuple[int, list[StoredAlert]]:
    """The number of alerts that match, and the first of them, firing ones first.

    One with exactly these labels is alone.
    """
    now_ns = parts.clock.now_ns()
    pairs = [(one.name, one.value) for one in matchers if one.type is MatchType.EQUAL and one.value]
    others = [one for one in matchers if (one.name, one.value) not in pairs]
    count = 0
    found: list[StoredAlert] = []
    start = -1
    while start:
        start, some = parts.store.table.having(pairs, max(start, 0), STEP_ITEMS)
        for alert in some:
            its_labels = alert.labels
            if its_labels == labels:
                return 1, [alert]
            if await parts.thread.within_budget_or_apart(partial(_passes, others, its_labels)):
                count += 1
                found.append(alert)
            await parts.clock.pause()
        found = nsmallest(limit, found, key=lambda alert: (alert.ends_at_ns <= now_ns, alert.fingerprint))
        await parts.clock.pause()
    return count, found


def _passes(matchers: Iterable[Matcher], labels: Labels, budget: Budget | None) -> bool:
    return all(matcher.matches_filter(labels, budget) for matcher in matchers)


class _Explainer:
    """Explains the alerts of one request."""

    def __init__(self, parts: Parts, history: Remembered, at_ns: int | None) -> None:
        self._parts = parts
        self._history = history
        self._at_ns = at_ns
        self._now_ns = parts.clock.now_ns()
        """The time at the start of the request, for all alerts."""
        self._forecasts: dict[tuple[Group, tuple[str, ...]], Forecast] = {}
        """Forecasts by group and matching silences, because the alerts of a group share them."""
        self._intervals = NamedIntervals(parts.intervals)
        self._log: dict[LogKey, _Logged] = {}

    async def explanation(self, labels: Labels, alert: StoredAlert | None) -> ex.Explanation:
        """Explain an alert, or what would happen to one with these labels."""
        await self._parts.clock.pause()
        now_ns = self._now_ns
        silence_ids, _ = await self._parts.silences.search(labels, label_key(labels))
        stored = [
            one
            for one in map(self._parts.silences.get, silence_ids)
            if one and one.state(now_ns) != "expired"
        ]
        if self._at_ns is not None:
            # An alert that begins to fire has a new incident, which nobody has acknowledged.
            stored = [silence for silence in stored if silence.named_alerts is None]
        silences = tuple(self._silences(stored))
        dispatcher = self._parts.routing.dispatcher
        routes = (
            []
            if dispatcher is None
            else await self._parts.thread.within_budget_or_apart(partial(dispatcher.root.match, labels))
        )
        fingerprint = f"{label_fingerprint(labels):016x}"
        ends_at_ns = None if alert is None or alert.ends_at_ns >= NEVER_NS else alert.ends_at_ns
        has_ended = ends_at_ns is not None and ends_at_ns <= now_ns
        about = _About(
            labels, alert_hash(labels), alert is not None and not self._at_ns, now_ns, silences, stored
        )
        if not self._at_ns and (alert is None or has_ended):
            _, past = self._history.alerts.get(fingerprint, (labels, None))
            if alert is not None and past and past.ends_at_ns and past.ends_at_ns < alert.starts_at_ns:
                # The history has missed a firing that was very short.
                is_same_incident = alert.starts_at_ns < min(past.ends_at_ns + QUIET_S * NS, alert.ends_at_ns)
                past = past.before_blip() if is_same_incident else None
            firing_ns = ex.firing_of(alert and alert.starts_at_ns, ends_at_ns, past)
            if (
                alert is not None
                and alert.starts_at_ns == ends_at_ns
                and not past
                and self._history.was_asked
            ):
                firing_ns = alert.starts_at_ns, alert.starts_at_ns  # It has arrived resolved.
            about = about._replace(is_over=True, past=past, firing_ns=firing_ns)
        groups = [await self._group(about, dispatcher, route, routes) for route in routes if dispatcher]
        return ex.Explanation(
            now_ns=self._at_ns or now_ns,
            is_other_time=self._at_ns is not None,
            past=about.past,
            history_error=self._history.error if alert is None or has_ended else "",
            labels=labels,
            fingerprint=fingerprint,
            state="absent" if alert is None else "resolved" if has_ended else "firing",
            starts_at_ns=None if alert is None else alert.starts_at_ns,
            ends_at_ns=ends_at_ns,
            incident_began_ns=self._incident_began_ns(labels),
            silences=silences,
            inhibited=await self._inhibited(labels),
            groups=tuple(groups),
            turn=self._turn(),
        )

    def _incident_began_ns(self, labels: Labels) -> int | None:
        incident = self._parts.store.incidents.of(label_fingerprint(labels))
        return None if incident is None or self._at_ns is not None else incident.began_ns

    def _wall_ns(self, monotonic_us: int | None) -> int | None:
        clock = self._parts.clock
        if monotonic_us is None:
            return None
        return clock.now_ns() + (monotonic_us - clock.monotonic_us()) * 1000

    def _turn(self) -> ex.Turn | None:
        peer = self._parts.peer
        if peer is None:
            return None
        before = tuple(ex.Member(*member) for member in peer.members()[: peer.position()])
        return ex.Turn(peer.name, before, int(self._parts.wait_s * (1 + STAGGER) * 1e9), peer.is_settled)

    def _silences(self, stored: Sequence[Silence]) -> Iterator[ex.Silenced]:
        now_ns = self._now_ns
        for silence in stored if self._at_ns is None else as_of(stored, self._at_ns, now_ns):
            holds = silence.state(now_ns) == "active"  # the clock may have been ahead when it was written
            times = min(silence.starts_at_ns, now_ns) if holds else silence.starts_at_ns, silence.ends_at_ns
            acknowledged_ns = silence.acknowledged_at_ns if silence.is_acknowledgement else None
            yield ex.Silenced(silence.id, *times, silence.created_by, silence.comment, acknowledged_ns)

    def _muted_then(self, route: Route, firing_ns: tuple[int, int] | None) -> tuple[str, ...]:
        if firing_ns is None:
            return ()
        first, last = ([one.name for one in muting_intervals(route, self._intervals, ns)] for ns in firing_ns)
        return tuple(name for name in last if name in first)

    async def _would_notify_ns(
        self, about: _About, route: Route, pager: PagerTimers, pipeline: FlushPipeline
    ) -> int | None:
        if self._at_ns is None or not isinstance(pipeline, Pipeline) or not pipeline.deliveries:
            return None
        return await first_notification_ns(
            about.labels,
            route,
            pipeline,
            self._parts.clock,
            pager=pager,
            silences=about.stored,
            intervals=self._intervals,
            at_ns=self._at_ns,
        )

    async def _inhibited(self, labels: Labels) -> ex.Inhibited | None:
        found, _ = await self._parts.inhibitor().search(labels, label_key(labels))
        if found is None:
            return None
        rule, source = found
        fingerprint = f"{source.fingerprint:016x}"
        return ex.Inhibited(fingerprint, source.labels, rule.name, rule.source, rule.target, rule.equal)

    async def _group(
        self, about: _About, dispatcher: Dispatcher, route: Route, routes: Sequence[Route]
    ) -> ex.Group:
        refusals = await self._parts.thread.within_budget_or_apart(
            lambda budget: tuple(_refusals(dispatcher.root, route, about.labels, budget))
        )
        group = dispatcher.group_of(route, about.labels)
        pipeline = dispatcher.pipeline_of(route)
        deliveries = pipeline.deliveries if isinstance(pipeline, Pipeline) else ()
        options, values = route.options, route.group_values(about.labels)
        coming: Sequence[ex.NextNotification | None] = [None] * len(deliveries)
        has_alert, is_restored, held_until_us = False, False, None
        if about.is_there and group is not None and isinstance(pipeline, Pipeline) and deliveries:
            forecast = self._forecast(about, group, pipeline)
            coming = await forecast.next_notifications(about.hash)
            dry_run = forecast.dry_run
            await dry_run.inspect()
            has_alert = dry_run.has(about.hash)
            is_restored = about.hash in dry_run.restored
            held_until_us = dry_run.held_until_us if about.hash in dry_run.maybe_inhibited else None
        labels, last = route.group_labels(values), partial(self._last_of_fallback, about)
        regular_ns = self._wall_ns(group.timer.due_after(self._parts.clock.monotonic_us()) if group else None)
        return ex.Group(
            id=id_of((route.name, values)),
            key=route.group_key(labels),
            labels=labels,
            receiver=options.receiver,
            matchers=route.matchers,
            refusals=refusals,
            group_wait_ns=options.group_wait_ns,
            group_interval_ns=options.group_interval_ns,
            repeat_interval_ns=options.repeat_interval_ns,
            min_age_ns=pipeline.min_age_ns,
            is_there=group is not None,
            has_alert=has_alert,
            is_restored=is_restored,
            held_until_ns=self._wall_ns(held_until_us),
            flushed_at_ns=None if group is None else self._wall_ns(group.flushed_us),
            is_flushing=group is not None and group.is_flushing,
            due_at_ns=None if group is None else self._wall_ns(due_us(group, self._parts.nflog)),
            intervals=tuple(muting_intervals(route, self._intervals, self._at_ns or about.now_ns)),
            muted_then=self._muted_then(route, about.firing_ns),
            would_notify_ns=await self._would_notify_ns(
                about, route, dispatcher.pager_of(route, routes, self._at_ns), pipeline
            ),
            integrations=tuple(
                self._integration(
                    about, (route.group_key(labels), options.receiver), *its, has_alert=has_alert
                )
                for its in zip(deliveries, coming, strict=True)
            ),
            fallback=fallback_of(pipeline, route.group_key(labels), regular_ns, last, self._attempt)
            if isinstance(pipeline, Pipeline)
            else None,
        )

    def _forecast(self, about: _About, group: Group, pipeline: Pipeline) -> Forecast:
        key = group, tuple(silence.id for silence in about.silences)
        if key not in self._forecasts:
            self._forecasts[key] = Forecast(group, pipeline, self._parts.clock, self._now_ns, about.hash)
        return self._forecasts[key]

    def _integration(
        self,
        about: _About,
        where: tuple[str, str],
        delivery: Delivery,
        coming: ex.NextNotification | None,
        *,
        has_alert: bool,
    ) -> ex.Integration:
        integration = delivery.integration
        key = key_of(*where, integration)
        outgoing = delivery.outgoing(key)
        queue = outgoing.queue if outgoing is not None and outgoing.is_in_line else None
        is_paused = queue is not None and queue.paused_until_us > self._parts.clock.monotonic_us()
        last = self._last(about, key, integration.send_resolved)
        return ex.Integration(
            has_missed=self._has_missed(
                about, key, last, is_in_group=has_alert and integration.send_resolved
            ),
            kind=integration.kind,
            index=integration.index,
            send_resolved=integration.send_resolved,
            last=last,
            next=coming,
            attempt=self._attempt(delivery.attempts.of(where[0]), self._logged(key).writer.at_ns),
            has_waited=about.hash in self._parts.nflog.unannounced.of(key),
            is_refusing=queue is not None and queue.is_dead,
            is_waiting=queue is not None and not queue.is_dead,
            paused_until_ns=self._wall_ns(queue.paused_until_us) if queue and is_paused else None,
        )

    def _logged(self, key: LogKey) -> _Logged:
        if key not in self._log:
            self._log[key] = _Logged.of(self._parts, key)
        return self._log[key]

    def _last(self, about: _About, key: LogKey, send_resolved: bool) -> ex.LastNotification | None:
        last = self._logged(key).last(about.hash, send_resolved=send_resolved)
        if last and last.at_ns and not last.fires and about.firing_ns and last.at_ns < about.firing_ns[0]:
            return None  # That was the resolution of an earlier firing.
        if last and last.at_ns is None and about.hash in self._parts.nflog.unannounced.of(key):
            return None  # A resolution is owed only because an attempt without an answer may have arrived.
        return last

    def _last_of_fallback(
        self, about: _About, key: LogKey, send_resolved: bool
    ) -> ex.LastNotification | None:
        """Without ``send_resolved``, only the history shows whether the end of an alert was sent or merely logged."""
        last = self._last(about, key, send_resolved)
        if last is not None or about.past is None or not about.is_over:
            return last
        return about.past.told_of_end.get(
            (notified_and_owner(key.receiver)[0], f"{key.integration}[{key.idx}]")
        )

    def _has_missed(
        self, about: _About, key: LogKey, last: ex.LastNotification | None, *, is_in_group: bool
    ) -> bool:
        """Whether it is certain that an integration was not notified while an alert fired that is over."""
        past, name = about.past, (key.receiver, f"{key[2]}[{key[3]}]")
        if not about.is_over or (last and last.fires) or (past and name in past.notified):
            return False
        if past is not None and past.is_complete and about.firing_ns:
            return True
        is_log_older = about.firing_ns is not None and self._logged(key).writer.at_ns < about.firing_ns[0]
        return about.is_there and last is None and (is_in_group or is_log_older)

    def _attempt(self, attempt: Attempt | None, notified_ns: int = 0) -> ex.Attempt | None:
        if attempt is None or (began_ns := self._wall_ns(attempt.began_us)) is None:
            return None
        if began_ns < notified_ns <= self._now_ns + COLLISION_NS:
            return None  # Another node has delivered what fails or hangs here.
        is_under_way = attempt.next_us is None and attempt.took_us is None
        return ex.Attempt(began_ns, is_under_way, attempt.error, self._wall_ns(attempt.next_us))


class _Logged(NamedTuple):
    """What the notification log says of a group and an integration."""

    writer: Writer
    firing: frozenset[int]
    resolved: frozenset[int]
    omitted: frozenset[int]

    @classmethod
    def of(cls, parts: Parts, key: LogKey) -> Self:
        """Read an entry of the log."""
        entry, omitted = parts.nflog.peek(key), parts.nflog.omitted(key)
        if entry is None:
            return cls(Writer("", 0), frozenset(), frozenset(), omitted)
        return cls(parts.writer(entry), frozenset(entry.firing), frozenset(entry.resolved), omitted)

    def last(self, alert: int, *, send_resolved: bool) -> ex.LastNotification | None:
        """The last notification of the alert with this hash."""
        if alert in self.firing or (alert in self.resolved and send_resolved):
            return ex.LastNotification(alert in self.firing, self.writer.at_ns, self.writer.name)
        return ex.LastNotification(fires=True, at_ns=None) if alert in self.omitted else None


class _About(NamedTuple):
    """The alert that is explained."""

    labels: Labels
    hash: int
    """Its hash in the notification log."""
    is_there: bool
    now_ns: int
    silences: tuple[ex.Silenced, ...]
    stored: Sequence[Silence]
    """The silences that match and have not expired."""
    is_over: bool = False
    past: ex.Past | None = None
    firing_ns: tuple[int, int] | None = None
    """The start and the end of an alert that is over, if both are known."""


def _refusals(root: Route, taker: Route, labels: Labels, budget: Budget | None) -> Iterator[ex.Refusal]:
    """The routes that were asked before one took the labels. A route is asked after those below it."""
    way: Route | None = root
    while way is not None:
        route, way = way, None
        for child in route.children:
            mismatch = next((one for one in child.matchers if not one.matches_labels(labels, budget)), None)
            if mismatch is not None:
                yield ex.Refusal(child.options.receiver, child.matchers, mismatch)
            elif route is not taker and taker in child.walk():
                way = child
                break
