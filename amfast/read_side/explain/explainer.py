"""Collects everything that explains an alert from the parts of the node."""

from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack
from copy import replace
from functools import partial
from heapq import nsmallest
from typing import Final, Protocol

from msgspec import Struct

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast._ext.alerts.table import StoredAlert
from amfast.alerts.store import AlertStore
from amfast.cluster.peer import Peer
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.search_thread import SearchThread
from amfast.memory.budget import MemoryBudget, room_bytes
from amfast.memory.estimates import FORECAST_ALERT_BYTES
from amfast.model.alert import NEVER_NS
from amfast.model.episode import QUIET_S
from amfast.model.group_name import id_of
from amfast.model.health_check import Flood
from amfast.model.labels import Labels, label_key, make_labels
from amfast.model.silence import Silence
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.model.unconfirmed import Unconfirmed
from amfast.mute.inhibition import Inhibitor
from amfast.mute.intervals import IntervalsByName
from amfast.mute.silences import Silences
from amfast.notify.reading.forecast import Forecast, NextNotification
from amfast.notify.reading.other_time import as_of, first_notification_ns
from amfast.notify.reading.readers import IntegrationReader, ReceiverReader
from amfast.notify.reading.receipts import Receipt
from amfast.read_side.explain import explanation as ex
from amfast.read_side.explain.alert_facts import (
    AlertFacts,
    has_unasked,
    is_of_earlier_episode,
    is_of_earlier_firing,
    is_resolved_by_sender,
    is_resolved_late,
    known_end_ns,
    last_arrival_ns,
    may_have_been_late,
    may_have_moved,
    was_only_attempted,
    would_be_recorded,
)
from amfast.read_side.explain.earlier_firing import of_firing
from amfast.read_side.explain.evidence import AskHistory, Evidence, Inquiry
from amfast.read_side.explain.expired_silences import ExpiredSilences
from amfast.read_side.explain.explanation_json import as_json
from amfast.read_side.explain.intervals import muting_intervals
from amfast.read_side.explain.near import near_labels
from amfast.read_side.explain.past import add_unrecorded_silences, may_have_fired_ns
from amfast.read_side.explain.roles import as_fallback
from amfast.read_side.explain.why_not import with_doubt_about_late_page, with_doubt_about_start
from amfast.read_side.explain.wording import ARRIVAL_NS, MOVED, UNANSWERED
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS

FORECAST_ALERTS_MAX: Final = 30_000
"""An alert with silences of its own needs another forecast of its whole group. Once such further forecasts have gone
through this many alerts, a request explains no more."""
SUPPOSED_SILENCES_MAX: Final = 3_000
"""At another time, each route of an alert has a forecast that reads the alert's silences. This limits their sum."""


class Routing(Protocol):
    """Has the dispatcher of the configuration in force."""

    @property
    def dispatcher(self) -> Dispatcher | None: ...

    @property
    def intervals(self) -> IntervalsByName: ...

    @property
    def reloads(self) -> int:
        """This grows when a reload begins to replace something."""
        ...

    async def wait_loaded(self) -> None:
        """Return when the stored alerts have their groups."""
        ...


class ExplainerParts(Struct, frozen=True):
    """The parts of the node that an explanation draws on."""

    clock: Clock
    store: AlertStore
    routing: Routing
    inhibitor: Callable[[], Inhibitor]
    silences: Silences
    peer: Peer | None
    """The node's membership of the cluster; None if clustering is off."""
    wait_s: float
    """How long this node waits for the others to notify first."""
    thread: SearchThread
    shown_node: Callable[[str, int], str]
    """Gives the node to name for a message, by the name and the time that the log has."""
    history: AskHistory | None
    has_history: bool
    """This is true without ``history`` if another member asks, which reads the history itself."""
    loaded_ns: Callable[[], int]
    """When the configuration in force was read."""
    delay: Span
    """The time of ``--dispatch.start-delay``."""
    budget: MemoryBudget
    floods: Callable[[], Awaitable[Sequence[Flood]]] | None = None
    """Asks the members which alerts they have refused for lack of memory."""


async def explain(
    parts: ExplainerParts,
    matchers: Sequence[Matcher],
    limit: int,
    at_ns: int | None = None,
    firing_ns: int | None = None,
) -> tuple[int, list[ex.Explanation]]:
    """Explain the alerts that the matchers select, at most ``limit``. Also gives how many the node has of them.

    If an alert has exactly the labels that the matchers name, it is the only one. If the node has none, those of the
    history are explained, or else what would happen to one. With ``at_ns`` the alerts begin to fire at that time.
    With ``firing_ns`` the answer is about the firing that had begun last at that time.
    """
    with ExitStack() as claims:
        return await _explain(parts, claims, matchers, limit, at_ns, firing_ns)


async def _explain(
    parts: ExplainerParts,
    claims: ExitStack,
    matchers: Sequence[Matcher],
    limit: int,
    at_ns: int | None,
    firing_ns: int | None,
) -> tuple[int, list[ex.Explanation]]:
    labels = _labels(matchers)
    while True:
        await parts.routing.wait_loaded()
        reloads = parts.routing.reloads
        count, alerts = await _find(parts, matchers, labels, limit)
        lack = "the history is switched off"
        if parts.has_history:
            lack = "this member has answered without the history"
        inquiry = Inquiry(parts.history, lack, matchers, parts.silences.get, parts.clock.pause)
        gone = []
        if not alerts:
            gone = [past_labels for past_labels, _ in (await inquiry.of_all()).alerts.values()]
        explainer = _Explainer(parts, claims, inquiry, at_ns)
        explanations = [
            await explainer.explanation(alert.labels, alert) for alert in alerts if explainer.has_room
        ]
        if labels and labels in gone:
            gone = [labels]
        else:
            del gone[limit:]
        explanations += [
            await explainer.explanation(past_labels, None) for past_labels in gone if explainer.has_room
        ]
        if labels and not explanations:
            has_history_failed = (await inquiry.of_all()).has_failed
            recent = Evidence() if has_history_failed else await inquiry.of_any()
            near = await near_labels(
                labels, parts.store, (past_labels for past_labels, _ in recent.alerts.values()), parts.clock
            )
            retests = tuple((await inquiry.of_all()).retests)
            floods = await parts.floods() if parts.floods else ()
            flood = next((each for each in floods if each.may_include(labels)), None)
            unknown = ex.Unknown(near, parts.store.limited_ns, retests, parts.store.limit, flood)
            explanations = [replace(await explainer.explanation(labels, None), unknown=unknown)]
        if firing_ns is not None:
            explanations = [
                await of_firing(about, inquiry, firing_ns, explainer.is_routed) for about in explanations
            ]
        if parts.routing.reloads == reloads:  # Otherwise a reload has replaced the groups.
            return count, [
                with_doubt_about_late_page(with_doubt_about_start(about)) for about in explanations
            ]


async def answer(
    parts: ExplainerParts,
    matchers: Sequence[Matcher],
    limit: int,
    at_ns: int | None = None,
    firing_ns: int | None = None,
) -> tuple[int, list[dict[str, object]]]:
    """The answer of the API for these matchers."""
    total, explanations = await explain(parts, matchers, limit, at_ns, firing_ns)
    return total, [as_json(explanation) for explanation in explanations]


def _labels(matchers: Iterable[Matcher]) -> Labels | None:
    """The labels that the matchers name, if each of them names one value."""
    if any(matcher.type is not MatchType.EQUAL for matcher in matchers):
        return None
    return make_labels({matcher.name: matcher.value for matcher in matchers if matcher.value})


async def _find(
    parts: ExplainerParts, matchers: Sequence[Matcher], labels: Labels | None, limit: int
) -> tuple[int, list[StoredAlert]]:
    """The number of alerts that match, and the first of them, firing ones first.

    If an alert has exactly these labels, only that one is returned.
    """
    now_ns = parts.clock.now_ns()
    pairs = [
        (matcher.name, matcher.value)
        for matcher in matchers
        if matcher.type is MatchType.EQUAL and matcher.value
    ]
    other_matchers = [matcher for matcher in matchers if (matcher.name, matcher.value) not in pairs]
    count = 0
    matching: list[StoredAlert] = []
    start = -1
    while start:
        start, batch = parts.store.table.having(pairs, max(start, 0), STEP_ITEMS)
        for alert in batch:
            alert_labels = alert.labels
            if alert_labels == labels:
                return 1, [alert]
            if await parts.thread.within_budget_or_apart(partial(_passes, other_matchers, alert_labels)):
                count += 1
                matching.append(alert)
            await parts.clock.pause()
        matching = nsmallest(
            limit, matching, key=lambda alert: (alert.ends_at_ns <= now_ns, alert.fingerprint)
        )
        await parts.clock.pause()
    return count, matching


def _passes(matchers: Iterable[Matcher], labels: Labels, budget: Budget | None) -> bool:
    return all(matcher.matches_filter(labels, budget) for matcher in matchers)


class _Explainer:
    """Explains the alerts of one request."""

    def __init__(self, parts: ExplainerParts, claims: ExitStack, inquiry: Inquiry, at_ns: int | None) -> None:
        self._claims = claims
        """The memory of the forecasts is set aside until the request ends."""
        self._forecast_bytes = self._granted_bytes = 0
        self._parts = parts
        self._inquiry = inquiry
        self._at_ns = at_ns
        self._now_ns = parts.clock.now_ns()
        """The time at the start of the request, for all alerts."""
        self._forecasts: dict[tuple[Group, tuple[str, ...]], Forecast] = {}
        """Forecasts by group and matching silences, because the alerts of a group share them."""
        self._forecast_again = 0
        """The sum of the sizes of the groups, for each forecast after a group's first."""
        self._supposed_silences = 0
        self._dispatcher = parts.routing.dispatcher
        self._intervals = parts.routing.intervals
        self._expired = ExpiredSilences(parts.silences, parts.thread, parts.clock)

    @property
    def has_room(self) -> bool:
        """Whether the request may explain another alert."""
        return self._forecast_again < FORECAST_ALERTS_MAX and self._supposed_silences < SUPPOSED_SILENCES_MAX

    async def explanation(self, labels: Labels, alert: StoredAlert | None) -> ex.Explanation:
        """Explain an alert, or what would happen to one with these labels."""
        await self._parts.clock.pause()
        now_ns = self._now_ns
        silence_ids, _ = await self._parts.silences.search(labels, label_key(labels))
        stored = [
            silence
            for silence in map(self._parts.silences.get, silence_ids)
            if silence and silence.state(now_ns) != "expired"
        ]
        if self._at_ns is not None:
            # An alert that begins to fire has a new episode, which nobody has acknowledged.
            stored = [silence for silence in stored if silence.named_alerts is None]
        silences = tuple(self._silences(stored))
        dispatcher = self._dispatcher
        routes: Sequence[Route] = []
        if dispatcher is not None:
            routes = await self._parts.thread.within_budget_or_apart(partial(dispatcher.root.match, labels))
        fingerprint = f"{label_fingerprint(labels):016x}"
        ends_at_ns = None
        if alert is not None and alert.ends_at_ns < NEVER_NS:
            ends_at_ns = alert.ends_at_ns
        has_ended = ends_at_ns is not None and ends_at_ns <= now_ns
        about = AlertFacts(
            labels, alert_hash(labels), alert is not None and not self._at_ns, now_ns, silences, stored
        )
        if not self._at_ns:
            about = about._replace(is_over=alert is None or has_ended, since_ns=self._since_ns(labels, alert))
        if about.is_over:
            about = await self._with_past(about, fingerprint, alert)
            if ends_at_ns:
                ends_at_ns = known_end_ns(alert, about.past)
            if (past := about.past) is not None and past.ends_at_ns is not None:
                expired = await self._expired.matching(labels, Span(past.arrived_ns, past.ends_at_ns))
                add_unrecorded_silences(past, label_fingerprint(labels), [*expired, *stored])
        groups = [await self._group(about, dispatcher, route, routes) for route in routes if dispatcher]
        if about.evidence is None and self._needs_history(about, alert, groups):
            about = await self._with_past(about, fingerprint, alert)
            groups = [await self._group(about, dispatcher, route, routes) for route in routes if dispatcher]
        evidence = about.evidence
        if evidence is None:
            evidence = await self._inquiry.of_all() if alert is None else Evidence()
        stored_state: ex.State = "resolved" if has_ended else "firing"
        return ex.Explanation(
            now_ns=self._at_ns or now_ns,
            is_other_time=self._at_ns is not None,
            past=about.past,
            ended_by=self._ended_by(about, alert),
            wrong_clock=self._parts.store.senders.wrong_clock(alert, has_ended=has_ended) if alert else "",
            is_resolved_late=alert is not None and is_resolved_late(alert, about.past),
            coverage=evidence.coverage,
            doubt=about.doubt,
            no_history=evidence.lack if evidence.has_failed or alert is None else "",
            labels=labels,
            fingerprint=fingerprint,
            state="absent" if alert is None else stored_state,
            starts_at_ns=None if alert is None else alert.starts_at_ns,
            ends_at_ns=ends_at_ns,
            episode_began_ns=self._episode_began_ns(labels),
            silences=silences,
            inhibited=await self._inhibited(labels, alert),
            groups=tuple(groups),
            turn=self._turn(),
            delay=self._parts.delay,
        )

    def _needs_history(
        self, about: AlertFacts, alert: StoredAlert | None, groups: Sequence[ex.ExplainedGroup]
    ) -> bool:
        """The notification log mostly suffices for an alert that fires, which spares the history a search.

        But the log forgets an alert that expires. If its sender was only cut off, it comes back with its old start.
        Nor does the log say what has held up a page, where an earlier configuration has sent it, or whether
        several nodes have.
        """
        integrations = [integration for group in groups for integration in group.integrations]
        has_doubt = any(integration.doubt for integration in integrations)
        has_peers = self._parts.peer is not None and len(self._parts.peer.members()) > 1
        may_have_copies = has_peers and self._parts.history and any(each.last for each in integrations)
        if has_doubt or may_have_copies or any(group.is_restored for group in groups):
            return True
        if any(integration.last and integration.last.has_only_changes for integration in integrations):
            return True
        if alert is None or self._at_ns or alert.starts_at_ns > about.now_ns - ARRIVAL_NS:
            return False
        if any(may_have_been_late(group, alert.starts_at_ns) for group in groups):
            return True
        pages_ns = [
            integration.last.at_ns
            for integration in integrations
            if integration.last and integration.last.fires
        ]
        was_paged_before_start = any(0 < (at_ns or 0) < alert.starts_at_ns for at_ns in pages_ns)
        if alert.starts_at_ns < self._parts.loaded_ns() or was_paged_before_start:
            return True
        is_muted_throughout = any(silence.starts_at_ns <= alert.starts_at_ns for silence in about.silences)
        return not is_muted_throughout and any(
            integration.last is None or not integration.last.fires for integration in integrations
        )

    def _since_ns(self, labels: Labels, alert: StoredAlert | None) -> int | None:
        """From when a stored alert may have been notified: in this firing, or in its last episode if it is over."""
        if alert is None:
            return None
        began_ns = self._episode_began_ns(labels)
        if began_ns is None:
            return alert.starts_at_ns
        if began_ns < alert.starts_at_ns <= self._now_ns < alert.ends_at_ns:
            return alert.starts_at_ns
        return may_have_fired_ns(alert.starts_at_ns, began_ns)

    async def _with_past(self, about: AlertFacts, fingerprint: str, alert: StoredAlert | None) -> AlertFacts:
        """Add what the history has of an alert."""
        evidence = await self._inquiry.of_alert(about.labels, fingerprint, about.since_ns)
        _, past = evidence.alerts.get(fingerprint, (about.labels, None))
        if (
            alert is not None
            and past
            and past.ends_at_ns
            and past.ends_at_ns + NS // 1000 <= alert.starts_at_ns
        ):
            # The history, which has only milliseconds, has missed a firing that was very short.
            is_same_episode = alert.starts_at_ns < min(past.ends_at_ns + QUIET_S * NS, alert.ends_at_ns)
            past = past.before_blip() if is_same_episode else None
        if not about.is_over:
            doubt = evidence.doubt(about.since_ns or 0, about.now_ns)
            return about._replace(evidence=evidence, past=past, doubt=doubt)
        starts_ns = None if alert is None else alert.starts_at_ns
        firing_ns = ex.firing_of(starts_ns, known_end_ns(alert, past), past)
        if alert is not None and alert.starts_at_ns == alert.ends_at_ns and not past and evidence.coverage:
            firing_ns = alert.starts_at_ns, alert.starts_at_ns  # It has arrived resolved.
        recorded_since_ns = None if past is None else past.since_ns
        beginnings_ns = about.since_ns, recorded_since_ns
        since_ns = min((time_ns for time_ns in beginnings_ns if time_ns is not None), default=None)
        ends_ns = about.now_ns if firing_ns is None else firing_ns[1]
        has_fired = alert is not None or past is not None
        doubt = ""
        if has_fired:
            doubt = evidence.doubt(since_ns or 0, ends_ns)
        return about._replace(
            evidence=evidence, past=past, firing_ns=firing_ns, since_ns=since_ns, doubt=doubt
        )

    def _ended_by(self, about: AlertFacts, alert: StoredAlert | None) -> ex.EndedBy | None:
        if not about.is_over:
            return None
        recorded = None if about.past is None else about.past.ended_by
        if recorded is not None or alert is None:
            return recorded
        if is_resolved_by_sender(alert):
            return "sender"
        is_doubted_by_history = about.past is not None and about.past.ends_at_ns is not None
        return None if is_doubted_by_history else "expiry"

    def _episode_began_ns(self, labels: Labels) -> int | None:
        episode = self._parts.store.episodes.of(label_fingerprint(labels))
        if episode is None or self._at_ns is not None:
            return None
        return episode.began_ns

    def _wall_ns(self, monotonic_us: int | None) -> int | None:
        clock = self._parts.clock
        if monotonic_us is None:
            return None
        return clock.now_ns() + (monotonic_us - clock.monotonic_us()) * 1000

    def _turn(self) -> ex.Turn | None:
        peer = self._parts.peer
        if peer is None:
            return None
        before = tuple(ex.ExplainedMember(*member) for member in peer.members()[: peer.position()])
        this_node = ex.ExplainedMember(peer.name, peer.address)
        return ex.Turn(this_node, before, int(self._parts.wait_s * 1e9), peer.is_settled)

    def _silences(self, stored: Sequence[Silence]) -> Iterator[ex.ExplainedSilence]:
        now_ns = self._now_ns
        silences = stored if self._at_ns is None else as_of(stored, self._at_ns, now_ns)
        for silence in silences:
            starts_ns = silence.starts_at_ns
            if silence.state(now_ns) == "active":
                starts_ns = min(starts_ns, now_ns)  # The clock may have been ahead when it was written.
            acknowledged_ns = silence.acknowledged_at_ns if silence.is_acknowledgement else None
            yield ex.ExplainedSilence(
                silence.id,
                starts_ns,
                silence.ends_at_ns,
                silence.created_by,
                silence.comment,
                acknowledged_ns,
            )

    async def _would_notify_ns(
        self, about: AlertFacts, dispatcher: Dispatcher, route: Route, routes: Sequence[Route]
    ) -> int | None:
        if self._at_ns is None or not (pipeline := dispatcher.pipeline_of(route)).has_receivers:
            return None
        self._supposed_silences += len(about.stored)
        return await first_notification_ns(
            about.labels,
            route,
            ReceiverReader(pipeline, route.options.receiver),
            routes=routes,
            pipelines=dispatcher.pipelines(),
            silences=about.stored,
            intervals=self._intervals,
            at_ns=self._at_ns,
        )

    async def _inhibited(self, labels: Labels, alert: StoredAlert | None) -> ex.ExplainedInhibition | None:
        inhibitor, key = self._parts.inhibitor(), label_key(labels)
        if alert is not None:
            key = inhibitor.key_for(key, max(alert.starts_at_ns, alert.episode_began_ns))
        verdict, _ = await inhibitor.search(labels, key)
        if verdict is None:
            return None
        rule, source = verdict
        fingerprint = f"{source.fingerprint:016x}"
        return ex.ExplainedInhibition(
            fingerprint, source.labels, rule.name, rule.source, rule.target, rule.equal
        )

    async def _group(
        self, about: AlertFacts, dispatcher: Dispatcher, route: Route, routes: Sequence[Route]
    ) -> ex.ExplainedGroup:
        refusals = await self._parts.thread.within_budget_or_apart(
            lambda budget: tuple(_refusals(dispatcher.root, route, about.labels, budget))
        )
        group = dispatcher.group_of(route, about.labels)
        receiver = ReceiverReader(dispatcher.pipeline_of(route), route.options.receiver)
        options = route.options
        values = route.group_values(about.labels)
        coming: Sequence[NextNotification | None] = [None] * len(receiver.integrations)
        has_alert = is_restored = is_kept_open = False
        held_until_us = foreseen_until_ns = gap = None
        forecast, lacks_memory = None, False
        if about.is_there and group is not None and receiver.integrations:
            forecast = self._forecast(about, group, receiver)
            if lacks_memory := forecast is None:
                foreseen_until_ns = about.now_ns
        if forecast is not None:
            coming = await forecast.next_notifications(about.hash)
            dry_run = forecast.dry_run
            if None in coming:
                foreseen_until_ns = forecast.given_up_ns
            await dry_run.inspect()
            has_alert = dry_run.has(about.hash)
            is_restored = about.hash in dry_run.restored
            is_kept_open = about.hash in dry_run.kept_open
            gap = dry_run.unconfirmed.get(about.hash)
            if about.hash in dry_run.awaiting_inhibitor:
                held_until_us = dry_run.held_until_us
        labels = route.group_labels(values)
        regular_us = None
        if group:
            regular_us = group.timer.due_after(self._parts.clock.monotonic_us())
        regular_ns = self._wall_ns(regular_us)
        return ex.ExplainedGroup(
            id=id_of((route.name, values)),
            key=route.group_key(labels),
            labels=labels,
            receiver=options.receiver,
            matchers=route.matchers,
            refusals=refusals,
            group_wait_ns=options.group_wait_ns,
            group_interval_ns=options.group_interval_ns,
            repeat_interval_ns=options.repeat_interval_ns,
            min_age_ns=receiver.min_age_ns,
            is_there=group is not None,
            has_alert=has_alert,
            is_restored=is_restored,
            is_kept_open=is_kept_open,
            unconfirmed=None
            if gap is None
            else (gap.member, self._wall_ns(gap.until_us), gap.reason is Unconfirmed.UNREACHED),
            foreseen_until_ns=foreseen_until_ns,
            lacks_memory=lacks_memory,
            held_until_ns=self._wall_ns(held_until_us),
            flushed_at_ns=None if group is None else self._wall_ns(group.flushed_us),
            is_flushing=group is not None and group.is_flushing,
            due_at_ns=None if group is None else self._wall_ns(receiver.due_us(group)),
            intervals=tuple(muting_intervals(route, self._intervals, self._at_ns or about.now_ns)),
            would_notify_ns=await self._would_notify_ns(about, dispatcher, route, routes),
            integrations=tuple(
                self._integration(about, route, integration, next_notification, has_alert=has_alert)
                for integration, next_notification in zip(receiver.integrations, coming, strict=True)
            ),
            fallback=self._fallback(about, receiver, route.group_key(labels), regular_ns),
        )

    def _fallback(
        self, about: AlertFacts, receiver: ReceiverReader, group_key: str, regular_ns: int | None
    ) -> ex.ExplainedFallback | None:
        if not receiver.fallback:
            return None
        # An integration files its attempts by the key of a group, which a route of its own may have too.
        is_in_use = receiver.is_fallback_in_use(group_key)
        stand_ins = tuple(
            ex.ExplainedIntegration(
                kind=stand_in.kind,
                index=stand_in.index,
                send_resolved=stand_in.send_resolved,
                last=self._last_of_fallback(about, stand_in, group_key, receiver.name),
                next=None,
                attempt=stand_in.progress(group_key).attempt if is_in_use else None,
                is_refusing=False,
                failure=stand_in.failure,
            )
            for stand_in in receiver.fallbacks
        )
        is_told = all(stand_in.last and stand_in.last.fires for stand_in in stand_ins)
        times_ns = receiver.fallback_times_ns(group_key, None if is_told else regular_ns)
        return ex.ExplainedFallback(receiver.fallback, receiver.fallback_after_ns, *times_ns, stand_ins)

    def _forecast(self, about: AlertFacts, group: Group, receiver: ReceiverReader) -> Forecast | None:
        """The forecast of an alert's group; None if memory is too short for it."""
        key = group, tuple(silence.id for silence in about.silences)
        if key not in self._forecasts:
            if not self._affords(len(group.rows) * FORECAST_ALERT_BYTES):
                return None
            if any(group is earlier_group for earlier_group, _ in self._forecasts):
                self._forecast_again += len(group.rows)
            self._forecasts[key] = Forecast(group, receiver, self._parts.clock, self._now_ns, about.hash)
        return self._forecasts[key]

    def _affords(self, wanted_bytes: int) -> bool:
        with ExitStack() as claim:
            granted_bytes = self._granted_bytes + claim.enter_context(self._parts.budget.claim(wanted_bytes))
            if self._forecast_bytes + wanted_bytes > room_bytes(granted_bytes):
                return False
            self._forecast_bytes += wanted_bytes
            self._granted_bytes = granted_bytes
            self._claims.push(claim.pop_all())
            return True

    def _integration(
        self,
        about: AlertFacts,
        route: Route,
        integration: IntegrationReader,
        coming: NextNotification | None,
        *,
        has_alert: bool,
    ) -> ex.ExplainedIntegration:
        group_key = route.group_key(route.group_labels(route.group_values(about.labels)))
        progress = integration.progress(group_key)
        name = integration.receiver, integration.name
        last = self._last(about, integration, group_key, name)
        past = about.past or ex.LastFiring()
        is_unrecorded = (about.is_there or about.past is not None) and name not in past.notified
        doubt = ""
        if is_unrecorded and last is not None and last.at_ns is None and name not in past.notified_earlier:
            # The log owes a resolution for an earlier episode, or after an attempt that may have arrived.
            doubt = about.doubt
            if not doubt and integration.send_resolved and name in past.unanswered:
                doubt = UNANSWERED
        if is_unrecorded and about.is_over and is_of_earlier_firing(about, last) and has_unasked(about):
            doubt = about.doubt  # The member that could not be asked may have a later entry.
        # A page in the log counts as a record, unless it is left over from an earlier episode.
        is_unrecorded &= not (last and last.fires) or (is_of_earlier_episode(about, name, last))
        named_ns = _named_ns(about, integration, group_key) if about.is_over and is_unrecorded else 0
        if is_unrecorded and not named_ns:
            lists_all = integration.send_resolved and not integration.only_changes
            is_followed = has_alert and lists_all and not progress.is_on_its_way
            has_resolution = last is not None and about.is_over
            # The log does not have an attempt that has ended without an answer.
            may_have_arrived = about.is_over and integration.unanswered_ns > (about.since_ns or 0)
            is_proof = self._log_is_proof(about, integration, route, group_key, is_followed=is_followed)
            if has_resolution or may_have_arrived or not is_proof:
                doubt = about.doubt or doubt
            if about.is_over and name in past.unanswered:
                doubt = doubt or UNANSWERED
            if about.is_over and may_have_moved(name, past, integration.changed_ns, self.is_routed):
                doubt = doubt or MOVED
        return ex.ExplainedIntegration(
            has_missed=about.is_over and is_unrecorded and not (doubt or named_ns),
            named_ns=named_ns,
            doubt=doubt,
            only_changes=integration.only_changes,
            resolves_while_muted=integration.resolves_while_muted,
            changed_ns=integration.changed_ns,
            failure=integration.failure,
            kind=integration.kind,
            index=integration.index,
            send_resolved=integration.send_resolved,
            last=last,
            next=coming,
            attempt=progress.attempt,
            has_waited=about.hash in progress.undelivered
            and not (about.doubt and integration.failed_ns > (about.since_ns or 0)),
            is_refusing=progress.is_refused,
            is_waiting=progress.is_paced,
            paused_until_ns=progress.paused_until_ns,
        )

    def is_routed(self, receiver: str) -> bool:
        """Whether any route leads to a receiver."""
        return self._dispatcher is not None and receiver in self._dispatcher.pipelines()

    def _notification(self, receipt: Receipt) -> ex.LastNotification | None:
        if (message := receipt.message) is None:
            return ex.LastNotification(fires=True, at_ns=None) if receipt.fires and receipt.is_sure else None
        node = self._parts.shown_node(message.node, message.at_ns)
        is_unlisted = receipt.fires and message.changes is not None and not receipt.alerts <= message.changes
        return ex.LastNotification(
            receipt.fires, message.at_ns, node, message.is_cut, message.warning, is_unlisted
        )

    def _last(
        self, about: AlertFacts, integration: IntegrationReader, group_key: str, name: tuple[str, str]
    ) -> ex.LastNotification | None:
        last = next(map(self._notification, integration.shown_receipts(group_key, [about.hash])), None)
        if last and last.at_ns and not last.fires and about.firing_ns and last.at_ns < last_arrival_ns(about):
            return None  # That was the resolution of an earlier firing.
        if about.past is None:
            return last
        # The log follows a destination through edits, while the history has the positions of its time.
        if last is not None and last.at_ns is not None and last.at_ns < integration.changed_ns:
            return last
        corrected = self._by_history(about, about.past, name, last)
        is_of_former = corrected is not None and (corrected.at_ns or NEVER_NS) < integration.changed_ns
        return last if is_of_former else corrected

    def _by_history(
        self, about: AlertFacts, past: ex.LastFiring, name: tuple[str, str], last: ex.LastNotification | None
    ) -> ex.LastNotification | None:
        """Correct the last notification of the log by what the history has of the messages."""
        if last and not last.fires and name not in past.resolved and would_be_recorded(about, last):
            return None  # An entry of the log keeps the resolutions that its message has left out as known.
        if last and last.at_ns is None and not about.is_over and was_only_attempted(past, name):
            last = None
        if last and last.has_only_changes:
            episodes = filter(None, (past, past.previous))
            listed = ((episode.notified_earlier | episode.notified_last).get(name) for episode in episodes)
            return next(filter(None, listed), last)
        if (last is None or last.at_ns is None) and not about.is_over:
            return past.notified_last.get(name, last)
        resolution = past.resolved.get(name)
        if last and not last.fires and resolution and (resolution.at_ns or 0) + NS < (last.at_ns or 0):
            return resolution
        return last

    def _last_of_fallback(
        self, about: AlertFacts, stand_in: IntegrationReader, group_key: str, owner: str
    ) -> ex.LastNotification | None:
        """Without ``send_resolved``, only the history shows whether the end of an alert was sent or merely logged."""
        name = as_fallback(stand_in.receiver, owner), stand_in.name
        last = self._last(about, stand_in, group_key, name)
        if last is not None or about.past is None or not about.is_over:
            return last
        return about.past.told_of_end.get(name)

    def _log_is_proof(
        self, about: AlertFacts, integration: IntegrationReader, route: Route, key: str, *, is_followed: bool
    ) -> bool:
        """Whether the notification log alone shows that an integration was not notified of an alert that it lacks.

        It does only for a time that this process has seen. With ``is_followed`` the log keeps a notified alert until
        its resolution is sent.
        """
        since_ns = about.since_ns
        peer = self._parts.peer
        if not about.is_there or since_ns is None or since_ns < integration.started_ns:
            return False
        # A member that has ended and come back may have taken the entry of its last notification with it.
        if peer is not None and (peer.absent() or (about.is_over and len(peer.members()) > 1)):
            return False
        loaded_ns = self._parts.loaded_ns()
        if since_ns > integration.nothing_since_ns(key, route.options.repeat_interval_ns, loaded_ns):
            return True
        # After its end the log drops an alert, which its sender may then put into the group again.
        starts_ns, ends_ns = about.firing_ns or (since_ns, NEVER_NS)
        return (
            is_followed and max(starts_ns, loaded_ns) <= since_ns and 0 < integration.logged_ns(key) < ends_ns
        )


def _named_ns(about: AlertFacts, integration: IntegrationReader, group_key: str) -> int:
    """When a notice has named an alert as over since its last end, by the log or else by the history; 0 if none has."""
    logged_ns = integration.named_ns(group_key, about.hash)
    if about.firing_ns is not None and about.firing_ns[1] < logged_ns:
        return logged_ns
    return (about.past or ex.LastFiring()).named_ns.get((integration.receiver, integration.name), 0)


def _refusals(root: Route, taker: Route, labels: Labels, budget: Budget | None) -> Iterator[ex.RefusingRoute]:
    """The routes that were asked before one took the labels. A route is asked after those below it."""
    next_route: Route | None = root
    while next_route is not None:
        route, next_route = next_route, None
        for child in route.children:
            mismatch = next(
                (matcher for matcher in child.matchers if not matcher.matches_labels(labels, budget)), None
            )
            if mismatch is not None:
                yield ex.RefusingRoute(child.options.receiver, child.matchers, mismatch)
            elif route is not taker and taker in child.walk():
                next_route = child
                break
