"""Connects heartbeats and reminders with the configuration, the alerts and the other members."""

from collections.abc import Callable, Mapping
from functools import partial
from typing import Final

from msgspec import Struct

from amfast.alerts.store import AlertStore
from amfast.cluster.peer import Peer
from amfast.cluster.questions import Question, Refusal, Topic, Unanswered
from amfast.cluster.roster import LiveMember
from amfast.daemon.coordinator import Coordinator
from amfast.daemon.maintenance import WATCH_INTERVAL_S
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.own_alerts import SILENCE_ENDS_SOON
from amfast.model.wire import Nothing
from amfast.notify.log.heartbeat_log import HEARTBEATS, HeartbeatEntry
from amfast.notify.trust.cold_start import REPEATED_S
from amfast.oncall.heartbeats import HeartbeatAnswers, Heartbeats, HeartbeatSighting
from amfast.oncall.own_alerts import OwnAlert
from amfast.oncall.reminders import Reminders
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Rounds
from amfast.runtime.tasks import Tasks
from amfast.web.ports import AlertFilter

KIND: Final = "ask.heartbeats"
_NO_REMINDERS: Final = AlertFilter((Matcher(MatchType.NOT_EQUAL, "alertname", SILENCE_ENDS_SOON),))
"""Reminders do not count as covered alerts, or two broad silences would keep each other's reminders firing."""


class KnownHeartbeats(Struct, frozen=True):
    """What a member knows of its heartbeats."""

    by_name: Mapping[str, HeartbeatSighting]


_SIGHTINGS: Final = Question(KIND, 3.0, Nothing, KnownHeartbeats, Topic.HEARTBEATS)


class Watchers:
    """Runs the checks that raise the node's own alerts."""

    def __init__(
        self,
        coordinator: Coordinator,
        store: AlertStore,
        queries: AlertQueries,
        peer: Peer | None,
        clock: Clock,
        url: str,
        *,
        is_stranger: Callable[[LiveMember], bool] | None = None,
        is_replay: bool = False,
    ) -> None:
        self._is_stranger = is_stranger
        self._coordinator = coordinator
        self._queries = queries
        self._peer = peer
        self._clock = clock
        self._store = store
        self._url = url
        self._heartbeats = Heartbeats(
            store,
            ask=self._ask_all,
            open_time=partial(HeartbeatEntry, coordinator.nflog, clock),
            clock=clock,
            url=url,
            repeated_us=int(REPEATED_S * 1e6),
            assumes_repeats=is_replay,
        )
        if peer is not None and is_stranger is not None:
            self._heartbeats.has_stranger = lambda: any(map(is_stranger, peer.roster.others()))
        self._heartbeats.expect(coordinator.config.extra.expect)
        self._reminders = Reminders(
            store, queries.mutes.silences, self._count, queries.firing_state, clock, url
        )

    async def begin(self, tasks: Tasks, is_settled: Callable[[], bool]) -> None:
        """Begin the checks. Before ``is_settled`` the node may not know the other members, or what they have."""
        heartbeats = self._heartbeats
        has_reminders = self._coordinator.config.extra.silences.remind_before > 0
        tasks.keep(heartbeats.listener.run)
        await heartbeats.alerts.adopt_restored(
            lambda alert: heartbeats.would_raise(alert.labels) or self._cannot_be_a_copy(alert)
        )
        await self._reminders.alerts.adopt_restored(
            lambda alert: has_reminders or self._cannot_be_a_copy(alert)
        )
        if self._peer is not None:
            self._peer.questions.serve(_SIGHTINGS, self._answer)
        coordinator = self._coordinator
        rounds = partial(Rounds, self._clock, WATCH_INTERVAL_S, coordinator.applied)
        of_heartbeats = rounds(heartbeats.revived, self._store.clock_was_set)
        HEARTBEATS.watch(
            coordinator.nflog, lambda _: of_heartbeats.wake() if coordinator.config.extra.expect else None
        )
        tasks.watch(of_heartbeats, partial(self._check_heartbeats, is_settled))
        of_silences = rounds(self._queries.mutes.silences.changed)
        self._store.changed.listen(lambda: of_silences.wake() if self._reminders.has_ending else None)
        tasks.watch(of_silences, partial(self._check_silences, is_settled))

    async def note_reports(self) -> None:
        """Before a replay's restart: log until when the heartbeats have fired, as nobody posts their repeats."""
        await self._heartbeats.listener.catch_up()

    def assume_heartbeats(self) -> None:
        """Miss no further heartbeat, for a replay that looks beyond its last report."""
        self._heartbeats.are_assumed_alive = True

    def _cannot_be_a_copy(self, alert: OwnAlert) -> bool:
        """Whether a restored alert links to this node, and the node knows of no peer that could have raised it."""
        peer = self._peer
        has_peers = peer is not None and bool(
            peer.roster.others() or peer.absent() or not peer.first_round.is_set()
        )
        return not has_peers and alert.url.partition("/#/")[0] == self._url

    async def _check_heartbeats(self, is_settled: Callable[[], bool]) -> float:
        self._heartbeats.expect(self._coordinator.config.extra.expect)
        await self._heartbeats.listener.catch_up()
        if not is_settled():
            return 0.0
        await self._heartbeats.judge()
        return self._heartbeats.rest_s(has_members=self._peer is not None)

    async def _check_silences(self, is_settled: Callable[[], bool]) -> float:
        if not is_settled():
            return 0.0
        await self._reminders.check(self._coordinator.config.extra.silences.remind_before)
        return self._reminders.rest_s()

    async def _count(self) -> Mapping[str, int]:
        await self._queries.mutes.silences.wait_indexed()
        return await self._queries.counts_by_silence(_NO_REMINDERS)

    async def _answer(self, _request: Nothing) -> KnownHeartbeats:
        return KnownHeartbeats(self._heartbeats.sightings())

    async def _ask_all(self) -> HeartbeatAnswers:
        answers = {}
        stranger = Unanswered(Refusal.STRANGER)
        if self._peer is not None:
            answers = await self._peer.questions.ask_all(_SIGHTINGS, Nothing())
            # A member with --no-cluster.answer-peers gives that as its reason, also to another installation.
            for member in self._peer.roster.others():
                if self._is_stranger is not None and self._is_stranger(member):
                    answers[member.name] = stranger
        unanswered = {
            name: answer
            for name, answer in answers.items()
            if isinstance(answer, Unanswered) and answer != stranger
        }
        return HeartbeatAnswers(
            [answer.by_name for answer in answers.values() if not isinstance(answer, Unanswered)],
            [
                f"{name} ({answer.reason})" if answer.is_withheld else name
                for name, answer in unanswered.items()
            ],
            may_answer_later=any(answer.is_silent for answer in unanswered.values()),
            is_any_withheld=any(answer.is_withheld for answer in unanswered.values()),
            strangers=[name for name, answer in answers.items() if answer == stranger],
        )
