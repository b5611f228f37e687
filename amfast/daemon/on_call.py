"""Connects acknowledgements and recurring silences with the alerts, the API and the periodic work."""

from collections.abc import Callable, Collection, Hashable, Iterator, Sequence
from copy import replace
from functools import partial
from typing import Final

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast.alerts.episodes import Episodes
from amfast.cluster.peer import Peer
from amfast.config.extra import Extra
from amfast.daemon.alertmanager_members import AlertmanagerMembers
from amfast.daemon.announcer import Announcer
from amfast.daemon.heard_alerts import HeardAlerts
from amfast.daemon.parts import logger
from amfast.daemon.peer_episodes import PeerEpisodes
from amfast.dispatch.flush import TIMER_RESOLUTION_US
from amfast.matching.matcher import Matcher
from amfast.model.duration import format_duration
from amfast.model.group_name import id_of
from amfast.model.health_check import Finding
from amfast.model.labels import Labels, label_key
from amfast.model.own_alerts import HEARTBEAT_MISSING, USUAL_HEARTBEATS
from amfast.model.permission import ALL_GRANTS, Grants
from amfast.model.silence import ACKNOWLEDGED, Silence, SilenceRefused
from amfast.model.timestamp import NS
from amfast.notify.reading.escalations import can_escalate, reschedule_escalations
from amfast.oncall import rules
from amfast.oncall.acknowledgements import (
    ALERTS_MAX,
    AT_MOST_NS,
    Acknowledgements,
    NewAcknowledgement,
    NotConfirmed,
    OnlyMuted,
    TakenBack,
)
from amfast.oncall.announcements import Announcement
from amfast.oncall.episode_ends import EpisodeEnds, no_peers
from amfast.oncall.recurring_edits import RecurringEdits
from amfast.oncall.recurring_silences import Planned, RecurringSilences
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Rounds, Signal
from amfast.runtime.settling import SettlingCluster
from amfast.runtime.slices import in_steps
from amfast.runtime.tasks import Tasks
from amfast.web.ports import AlertFilter

CHECK_INTERVAL_S: Final = 15.0
_CHECK_SPACING_S: Final = 1.0
_POD_AND_HOST_LABELS: Final = frozenset({"pod", "uid", "instance", "host", "hostname", "node"})


class OnCall:
    """See :class:`amfast.web.ports.Decisions`. ``extra`` gives the ``amfast.yml`` in force.

    ``peers`` are those that the flags name.
    """

    def __init__(
        self,
        queries: AlertQueries,
        episodes: Episodes,
        peer: Peer | None,
        extra: Callable[[], Extra],
        clock: Clock,
        *,
        peers: Sequence[str],
    ) -> None:
        silences = queries.mutes.silences
        self._queries = queries
        self._episodes = episodes
        self._extra = extra
        self._clock = clock
        self._peers = None if peer is None else PeerEpisodes(episodes, peer, clock)
        ask_peers = no_peers if self._peers is None else self._peers.view
        self._alertmanagers = AlertmanagerMembers(peer, clock, has_peers=bool(peers))
        self._acknowledgements = Acknowledgements(
            silences, self._matching, clock, self._announce, self._alertmanagers.check_none
        )
        self.on_posted = self._acknowledgements.on_posted
        alerts_of = partial(self._acknowledgements.alerts_of, self._labels_of)
        self._announcer = Announcer(queries, episodes, alerts_of, clock)
        self._tasks: Tasks | None = None
        self._episode_ends = EpisodeEnds(silences, episodes, self._matching, ask_peers, clock)
        self.release_ended = self._episode_ends.check_alerts
        self.heard = HeardAlerts(queries, episodes, clock)
        self._recurring_silences = RecurringSilences(silences, clock, logger("silences"))
        self.recurring_edits = RecurringEdits(silences, self._recurring_silences, clock)

    async def begin(self, tasks: Tasks, cluster: SettlingCluster | None, alerts_changed: Signal) -> None:
        """Begin the periodic work, after the saved alerts are read and before others are taken."""
        self._tasks = tasks
        if self._peers is not None and cluster is not None:
            self._peers.begin(tasks, cluster, self._on_older_episodes)
        await self._episode_ends.poll()  # The first report may already begin another episode.
        silences = self._queries.mutes.silences
        rounds = Rounds(self._clock, CHECK_INTERVAL_S, silences.changed)
        alerts_changed.listen(lambda: rounds.wake() if self._episode_ends.is_watching else None)
        tasks.watch(rounds, self._check)

    async def _on_older_episodes(self) -> None:
        await self._queries.wait_loaded()
        if (dispatcher := self._queries.dispatcher) is not None:
            await reschedule_escalations(dispatcher, self._clock)

    async def _check(self) -> float:
        """Continue the recurring silences, and release the acknowledged alerts whose episodes are over.

        If an episode ends before the next check, this waits for it, as the alert may fail again a moment later.
        """
        while True:
            await in_steps(self._recurring_silences.check(), self._clock.pause)
            is_undecided = await self._episode_ends.check()
            if (until_end_s := self._episode_ends.next_end_s()) >= CHECK_INTERVAL_S:
                return 0.0 if is_undecided else self._rest_s(until_end_s)
            await self._clock.sleep(max(until_end_s + TIMER_RESOLUTION_US / 1e6, _CHECK_SPACING_S))

    def _rest_s(self, until_end_s: float) -> float:
        """The time until a window or an acknowledgement begins, or until the last check before an episode ends."""
        silences = self._queries.mutes.silences
        now_ns = self._clock.now_ns()
        changes_ns = (
            self._recurring_silences.next_start_ns,
            silences.next_change_ns(silences.kinds.acknowledgements, now_ns),
        )
        rest_s = (min(filter(None, changes_ns), default=now_ns) - now_ns) / NS
        return min(rest_s, until_end_s - CHECK_INTERVAL_S) if self._episode_ends.is_watching else rest_s

    async def acknowledge(
        self,
        selection: AlertFilter,
        author: str,
        comment: str,
        at_most_ns: int,
        user: str = "",
        *,
        also: Collection[str] = (),
        is_confirmed: bool = False,
        grants: Grants = ALL_GRANTS,
    ) -> Sequence[NewAcknowledgement]:
        firing, in_gaps, left_out = await self._seen_by_people(selection, also)
        selected = [*firing, *in_gaps]
        alerts = self._within_scope(selected, grants)
        if not alerts and any(left_out.values()):
            counts = ", ".join(f"{count} {state}" for state, count in left_out.items() if count)
            raise OnlyMuted(f"no such alert is active ({counts}), so there is nothing to acknowledge")
        not_allowed = len(selected) - len(alerts)
        heartbeats: Sequence[str] = ()
        if not is_confirmed:
            alerts, heartbeats = await self._without_heartbeats(alerts)
        not_notified = await self.heard.not_notified(alerts)
        silences, earlier = await self._acknowledgements.make(
            alerts, author, comment, self._allowed_ns(at_most_ns), user, grants
        )
        await self._episode_ends.poll()
        ringing = await self.heard.still_ringing(alerts)
        other_authors = sorted({silence.created_by for silence in earlier} - {author})
        recovered = len({*map(id, in_gaps)} & {*map(id, alerts)})
        return [
            NewAcknowledgement(
                silence, left_out, not_notified, other_authors, not_allowed, recovered, heartbeats, ringing
            )
            for silence in silences
        ]

    def check_silence(self, silence: Silence, old: Silence | None) -> None:
        """Raises SilenceRefused for a silence that a client may not store. ``old`` is changed in place by it.

        One of karma passes beside an Alertmanager, as it mutes until its end at every member.
        """
        if ACKNOWLEDGED in silence.annotations and (
            old is None or ACKNOWLEDGED not in old.annotations or not rules.mutes_no_more(silence, old)
        ):
            self._alertmanagers.check_none()
        rules.check(self._extra().silences, silence, old, self._clock.now_ns())

    def warnings(self) -> Iterator[Finding]:
        """Yield a warning for the health check if an Alertmanager has joined while acknowledgements hold."""
        if not (presence := self._alertmanagers.presence()):
            return
        silences = self._queries.mutes.silences
        holding = filter(None, map(silences.get, silences.active(tuple(silences.kinds.acknowledgements))))
        if any(ACKNOWLEDGED in silence.annotations for silence in holding):
            text = (
                f"alerts are acknowledged, and {presence}. If the amfast nodes stop, it mutes their next outage "
                "too. Take the acknowledgements back, in the web UI or with amfast-tool unack"
            )
            yield Finding("acknowledgement", (), text)

    def _announce(self, announcement: Announcement) -> None:
        is_wanted = any(extra.announce_acknowledgements for _, extra in self._extra().receivers)
        if is_wanted and self._tasks is not None:
            self._tasks.begin(self._announcer.announce(announcement, self._clock.monotonic_us()))

    def is_acknowledgement(self, silence_id: str) -> bool:
        silences = self._queries.mutes.silences
        return silence_id in silences.kinds.acknowledgements and silences.get(silence_id) is not None

    async def end_acknowledgement(self, silence_id: str, user: str = "", grants: Grants = ALL_GRANTS) -> None:
        await self._acknowledgements.end(silence_id, self._labels_of, user, grants)

    def _labels_of(self, fingerprint: int) -> Labels | None:
        """The labels of an acknowledged alert, which the table may have removed in a gap of its episode."""
        alert = self._episodes.alert(fingerprint)
        if alert is None:
            return self._episode_ends.labels.get(fingerprint)
        return alert.labels

    async def unacknowledge(
        self, selection: AlertFilter, user: str = "", grants: Grants = ALL_GRANTS
    ) -> Sequence[TakenBack]:
        alerts = [*await self._selected(replace(selection, active=False)), *await self._in_gaps(selection)]
        ended = await self._acknowledgements.take_back(self._within_scope(alerts, grants), user, grants)
        not_allowed = await self._acknowledgements.count_out_of_reach(alerts, grants)
        return [taken_back._replace(not_allowed=not_allowed) for taken_back in ended]

    async def _in_gaps(self, selection: AlertFilter) -> Sequence[Labels]:
        """The selected alerts that are acknowledged and do not fire at the moment. No list has them."""
        silences = self._queries.mutes.silences
        in_gaps = []
        active_ids = silences.active(tuple(silences.kinds.acknowledgements))
        for silence in filter(None, map(silences.get, active_ids)):
            for fingerprint in silence.named_alerts or ():
                alert = self._episodes.alert(fingerprint)
                labels = self._labels_of(fingerprint)
                is_firing = alert is not None and alert.ends_at_ns > self._clock.now_ns()
                if labels is not None and not is_firing and self._is_selected(labels, selection):
                    in_gaps.append(labels)
                await self._clock.pause()
        return in_gaps

    def _is_selected(self, labels: Labels, selection: AlertFilter) -> bool:
        dispatcher = self._queries.dispatcher
        takes_receivers = selection.takes_receivers
        values = " ".join(labels.values()).lower()
        fingerprint = f"{label_fingerprint(labels):016x}"
        return (
            all(matcher.matches_filter(labels, None) for matcher in selection.matchers)
            and not self._is_in_other_row(labels, selection)
            and all(word in values or word == fingerprint for word in map(str.lower, selection.words))
            and dispatcher is not None
            and any(
                (takes_receivers is None or takes_receivers((route.options.receiver,)))
                and selection.group_id in ("", id_of((route.name, route.group_values(labels))))
                for route in dispatcher.root.match(labels)
            )
        )

    def is_on_call(self, labels: Labels) -> bool:
        """See :attr:`amfast.notify.sending.delivery_context.DeliveryContext.is_on_call`."""
        return self._queries.mutes.silences.kinds.has_named(labels) or self.can_escalate(labels)

    def can_escalate(self, labels: Labels) -> bool:
        """See :attr:`amfast.notify.sending.delivery_context.DeliveryContext.can_escalate`."""
        dispatcher = self._queries.dispatcher
        return dispatcher is not None and can_escalate(dispatcher, labels)

    async def planned(self, count: int) -> Sequence[Planned]:
        return await in_steps(self._recurring_silences.planned(count), self._clock.pause)

    async def _selected(self, selection: AlertFilter) -> Sequence[Labels]:
        alerts = await self._queries.label_sets(selection, ALERTS_MAX + 1)
        if len(alerts) > ALERTS_MAX:
            raise SilenceRefused(f"more than {ALERTS_MAX} alerts are meant: name fewer, or make a silence")
        if not selection.without:
            return alerts
        in_row = []
        for labels in alerts:
            if not self._is_in_other_row(labels, selection):
                in_row.append(labels)
            await self._clock.pause()
        return in_row

    def _is_in_other_row(self, labels: Labels, selection: AlertFilter) -> bool:
        dispatcher = self._queries.dispatcher
        if not selection.without or dispatcher is None:
            return False
        return any(route.public_id in selection.without for route in dispatcher.root.match(labels))

    async def _matching(self, matchers: Sequence[Matcher]) -> Sequence[Labels]:
        return await self._queries.label_sets(AlertFilter(matchers), ALERTS_MAX)

    async def _seen_by_people(
        self, selection: AlertFilter, also: Collection[str]
    ) -> tuple[Sequence[Labels], Sequence[Labels], dict[str, int]]:
        """The selected alerts that fire, those in gaps, and by state how many are left out because they are muted."""
        acknowledged = selection.silenced
        if selection.acknowledged is not None:
            acknowledged = selection.acknowledged
        narrow = replace(
            selection, silenced="silenced" in also, inhibited="inhibited" in also, acknowledged=acknowledged
        )
        alerts = await self._selected(narrow)
        with_silenced = await self._queries.count_of(replace(narrow, silenced=True))
        with_all = await self._queries.count_of(replace(narrow, silenced=True, inhibited=True))
        audible = alerts
        if "muted" not in also:
            audible = await self._outside_intervals(alerts, selection)
        problems: set[Hashable] = set()
        if "recovered" in also:
            for labels in audible:
                problems.add(self._problem_of(labels))
                await self._clock.pause()
        paged = await self._paged_in_gaps(
            selection, problems, is_alone=not with_all, with_acknowledged=acknowledged
        )
        flapping = () if "onlyFiring" in also else await self._outside_intervals(paged, selection)
        unmuted = len(alerts)
        if selection.without:
            unmuted = await self._queries.count_of(narrow)
        counts = with_silenced - unmuted, with_all - with_silenced, len(alerts) - len(audible)
        by_state = zip(("silenced", "inhibited", "muted"), counts, strict=True)
        return audible, flapping, {state: max(count, 0) for state, count in by_state}

    def _problem_of(self, labels: Labels) -> Hashable:
        """A key that alerts share if they take the same routes, and differ only in their pod or host."""
        dispatcher = self._queries.dispatcher
        routes = () if dispatcher is None else tuple(dispatcher.root.match(labels))
        return routes, label_key(
            {name: value for name, value in labels.items() if name not in _POD_AND_HOST_LABELS}
        )

    async def _paged_in_gaps(
        self,
        selection: AlertFilter,
        problems: Collection[Hashable],
        *,
        is_alone: bool,
        with_acknowledged: bool,
    ) -> Sequence[Labels]:
        """The selected alerts that people have heard of and that do not fire at the moment.

        If none of the selected alerts fires (``is_alone``), all of these are meant. Otherwise such an alert is meant
        only if it is acknowledged already, or if its recovery has yet to be notified: at all, or to a receiver that it
        has escalated to. People take any other for recovered, so its next failure has to page, unless it has one of
        the ``problems`` that are acknowledged as a whole.
        """
        silences = self._queries.mutes.silences
        paged = []
        unmuted = {}
        began_ns = {}
        for alert in await self._episodes.in_gaps():
            if self._is_selected(labels := alert.labels, selection):
                muting = silences.active((await silences.search(labels, label_key(labels)))[0])
                if not muting:
                    hashed = alert_hash(labels)
                    unmuted[hashed] = labels
                    began_ns[hashed] = alert.episode_began_ns
                elif with_acknowledged and all(map(silences.kinds.acknowledgements.__contains__, muting)):
                    paged.append(labels)
            await self._clock.pause()
        last_words, escalated = await self.heard.last_words(unmuted, began_ns)
        for hashed, words in last_words.items():
            seems_firing = hashed in escalated or words - {"fired", "muted"} == {"firing"}
            is_meant = is_alone or self._problem_of(unmuted[hashed]) in problems
            if seems_firing or (is_meant and words != {"muted"}):
                paged.append(unmuted[hashed])
            await self._clock.pause()
        return paged[:ALERTS_MAX]

    async def _outside_intervals(self, alerts: Sequence[Labels], selection: AlertFilter) -> Sequence[Labels]:
        """Leave out the alerts for which time intervals mute every selected route that notifies somebody."""
        dispatcher = self._queries.dispatcher
        intervals = self._queries.intervals
        now_ns = self._clock.now_ns()
        takes_receivers = selection.takes_receivers
        routes = [] if dispatcher is None else list(dispatcher.root.walk())
        muted = {
            route
            for route in routes
            if intervals.muting(route.active_time_intervals, route.mute_time_intervals, now_ns)
        }
        if dispatcher is None or not muted:
            return alerts
        unselected = {
            route
            for route in routes
            if takes_receivers is not None and not takes_receivers((route.options.receiver,))
        }
        muted -= unselected
        others = set(routes) - muted - unselected
        heard = {route for route in others if dispatcher.pipeline_of(route).has_receivers}
        audible = []
        for labels in alerts:
            matching = dispatcher.root.match(labels)
            if muted.isdisjoint(matching) or not heard.isdisjoint(matching):
                audible.append(labels)
            await self._clock.pause()
        return audible

    async def _without_heartbeats(self, alerts: Sequence[Labels]) -> tuple[Sequence[Labels], Sequence[str]]:
        """Return the other alerts, and the names of the heartbeats. Raises NotConfirmed if there are only those."""
        others = []
        names = set()
        expected = [expectation.matchers for expectation in self._extra().expect]
        for labels in alerts:
            name = labels.get("alertname", "")
            is_expected = name != HEARTBEAT_MISSING and any(
                all(matcher.matches(labels.get(matcher.name, "")) for matcher in matchers)
                for matchers in expected
            )
            if is_expected or name in USUAL_HEARTBEATS:
                names.add(name[:100] or "an alert without a name")
            else:
                others.append(labels)
            await self._clock.pause()
        if names and not others:
            raise NotConfirmed(
                f"{min(names)} is a heartbeat: once it is acknowledged its repeats stop, "
                "and a dead man's switch that waits for them raises the alarm"
            )
        return others, sorted(names)

    def _allowed_ns(self, at_most_ns: int) -> int:
        """Shorten the default deadline to what the rules for silences allow, and refuse another that is too long."""
        longest_ns = self._extra().silences.max_duration or at_most_ns
        if at_most_ns > longest_ns and at_most_ns != AT_MOST_NS:
            raise SilenceRefused(
                f"a silence may last at most {format_duration(longest_ns)} here, and this one would last "
                f"{format_duration(at_most_ns)} (silences.max_duration in amfast.yml)"
            )
        return min(at_most_ns, longest_ns)

    def _within_scope(self, alerts: Sequence[Labels], grants: Grants) -> Sequence[Labels]:
        """Return the alerts that the user may change. Raises OutOfScopeError if that leaves none of them."""
        if not (alerts and grants.is_scoped):
            return alerts
        if allowed := [labels for labels in alerts if self._acknowledgements.is_allowed(labels, grants)]:
            return allowed
        raise grants.refusal("the alerts that this would change do not have those labels")
