"""Has the amfast members agree on episodes (docs/development/gossip.md, Episodes).

Members get the same reports and so come to the same episodes, unless one was down, is new, or has missed some. So
each fetches those of the others when they meet, and now and then. Only fingerprints and times are sent, as in the
notification log, so this works whether or not alerts are shared.

A member that has missed a resolution takes the alert for firing until it runs out. That would bridge the quiet time
before the next episode, so a node tells a member of its resolutions before it fetches from it.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Annotated, Final

from msgspec import Meta, Struct

from amfast.alerts.episodes import Episodes
from amfast.cluster.peer import Peer
from amfast.cluster.questions import Question, Topic, Unanswered
from amfast.cluster.requests import RequestError, understands_requests
from amfast.model.wire import Natural, Nothing
from amfast.oncall.episode_ends import PeersView
from amfast.runtime.clock import Clock
from amfast.runtime.settling import SettlingCluster
from amfast.runtime.tasks import Tasks

FETCHED_EVERY_S: Final = 240.0
"""This is less than the quiet time that ends an episode, so a node that lacks an alert keeps up with its episode."""
TIMEOUT_S: Final = 3.0
_RETRY_S: Final = 5.0
_ATTEMPTS: Final = 6
_ASKED_MAX: Final = 10_000
_Start = Annotated[int, Meta(ge=0, lt=1 << 32)]
_Fingerprint = Annotated[int, Meta(ge=0)]


class _From(Struct, frozen=True):
    """Asks for a part of a member's episodes."""

    start: _Start


class _EpisodeSlice(Struct, frozen=True):
    """A part of a member's episodes."""

    next_start: _Start
    written_ns: Annotated[int, Meta(gt=0, lt=1 << 62)]
    """The wall time of its writer."""
    records: bytes


class _Alerts(Struct, frozen=True):
    """Asks for the episodes of some alerts."""

    fingerprints: Annotated[Sequence[_Fingerprint], Meta(max_length=_ASKED_MAX)]


class _Age(Struct, frozen=True):
    """How long ago the episode of an alert began, and for how long the alert has not fired."""

    fingerprint: _Fingerprint
    began_ns: Natural
    quiet_ns: Natural


class _Ages(Struct, frozen=True):
    """The asked episodes that a member knows."""

    episodes: Annotated[list[_Age], Meta(max_length=_ASKED_MAX)]


_RESOLVED: Final = Question("ask.episodes.resolved", TIMEOUT_S, _EpisodeSlice, Nothing, Topic.EPISODES)
_ALL: Final = Question("ask.episodes", TIMEOUT_S, _From, _EpisodeSlice, Topic.EPISODES)
_QUIET: Final = Question("ask.episodes.quiet", TIMEOUT_S, _Alerts, _Ages, Topic.EPISODES)


class PeerEpisodes:
    """Fetches the episodes of the other members, and answers them."""

    def __init__(self, episodes: Episodes, peer: Peer, clock: Clock) -> None:
        self._episodes = episodes
        self._peer = peer
        self._clock = clock
        self._unasked: dict[str, int] = {}
        """The members whose episodes are to be fetched, each with the attempts that are left."""
        self._is_due = asyncio.Event()

    def begin(
        self,
        tasks: Tasks,
        cluster: SettlingCluster,
        on_earlier: Callable[[], Awaitable[None]],
    ) -> None:
        """Begin, once the saved episodes are read. ``on_earlier`` is awaited if some began earlier than was known."""
        self._peer.questions.serve(_ALL, self._answer_all)
        self._peer.questions.serve(_QUIET, self._answer_quiet)
        self._peer.questions.serve(_RESOLVED, self._take_resolved)
        self._peer.roster.watch(self._schedule)

        async def fetch_when_due() -> None:
            # The first flushes need the episodes, so they are fetched at once. Only a limited number is kept while
            # their alerts are missing, so they are fetched again when the cluster has settled.
            await self._schedule_all()
            if await self._fetch_due():
                await on_earlier()
            if not cluster.is_settled:
                await cluster.wait_settled()
                await self._schedule_all()
            while await self._is_due.wait():
                if await self._fetch_due():
                    await on_earlier()
                if self._unasked:
                    await self._clock.sleep(_RETRY_S)
                else:
                    self._is_due.clear()

        tasks.keep(fetch_when_due)
        tasks.every(FETCHED_EVERY_S, self._schedule_all)

    def _schedule(self, name: str) -> None:
        self._unasked[name] = _ATTEMPTS
        self._is_due.set()

    async def _schedule_all(self) -> None:
        for member in self._peer.roster.others():
            self._schedule(member.name)

    async def _fetch_due(self) -> int:
        """Return the number of episodes that began earlier. A member that has just started may not answer yet."""
        earlier = 0
        due, self._unasked = self._unasked, {}
        roster = self._peer.roster
        names = [name for name in due if (member := roster.get(name)) and understands_requests(member)]
        if len(names) > 1:
            # A member that is told may fetch the old end again from one that is not. So all hear it once before.
            await asyncio.gather(*map(self._tell_resolved, names), return_exceptions=True)
        for name in names:
            try:
                await self._tell_resolved(name)
                earlier += await self._fetch(name)
            except RequestError, ValueError:
                if due[name] > 1:
                    self._unasked.setdefault(name, due[name] - 1)
        return earlier

    async def _tell_resolved(self, name: str) -> None:
        start = -1
        while start:
            start, records = self._episodes.dump_resolved(max(start, 0))
            if records:
                part = _EpisodeSlice(start, self._clock.now_ns(), records)
                answer = await self._peer.questions.ask(_RESOLVED, name, part)
                if isinstance(answer, Unanswered):
                    raise RequestError(answer.reason)
            if start:
                await self._clock.pause()

    async def _take_resolved(self, part: _EpisodeSlice) -> Nothing:
        try:
            self._episodes.merge_resolved(part.records, _skew_ns(self._clock.now_ns() - part.written_ns))
        except ValueError as error:
            raise RequestError(str(error)) from None
        return Nothing()

    async def _fetch(self, name: str) -> int:
        earlier = 0
        start = 0
        while True:
            part = await self._peer.questions.ask(_ALL, name, _From(start))
            if isinstance(part, Unanswered):
                raise RequestError(part.reason)
            earlier += self._episodes.merge(part.records, _skew_ns(self._clock.now_ns() - part.written_ns))
            if part.next_start <= start:
                return earlier
            start = part.next_start

    async def _answer_all(self, request: _From) -> _EpisodeSlice:
        next_start, records = self._episodes.dump(request.start)
        return _EpisodeSlice(next_start, self._clock.now_ns(), records)

    async def view(self, fingerprints: Sequence[int]) -> PeersView:
        """See :data:`amfast.oncall.episode_ends.AskPeers`."""
        fingerprints = fingerprints[:_ASKED_MAX]
        replies = await self._peer.questions.ask_all(_QUIET, _Alerts(fingerprints))
        answers = [reply for reply in replies.values() if not isinstance(reply, Unanswered)]
        now_ns = self._clock.now_ns()
        times_by_alert: dict[int, list[tuple[int, int]]] = {fingerprint: [] for fingerprint in fingerprints}
        for answer in answers:
            for age in answer.episodes:
                if age.fingerprint in times_by_alert:
                    times_by_alert[age.fingerprint].append((now_ns - age.began_ns, now_ns - age.quiet_ns))
        is_complete = len(answers) == len(replies) and not any(
            peer.is_missing for peer in self._peer.absent()
        )
        return PeersView(times_by_alert, is_complete)

    async def _answer_quiet(self, request: _Alerts) -> _Ages:
        now_ns = self._clock.now_ns()
        ages = [
            _Age(fingerprint, max(now_ns - episode.began_ns, 0), max(now_ns - episode.fired_until_ns, 0))
            for fingerprint in request.fingerprints
            if (episode := self._episodes.of(fingerprint)) is not None
        ]
        return _Ages(ages)


def _skew_ns(difference_ns: int) -> int:
    """How far a member's clock is behind. A difference that the answer's travel time may explain counts as none."""
    return difference_ns if abs(difference_ns) > TIMEOUT_S * 1e9 else 0
