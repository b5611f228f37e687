"""Releases an alert from its acknowledgement when its episode has ended, so that the next one pages.

A node does that only if it has seen the episode, and no member knows better. An alert that has merely expired here may
still be reported to the others, so then all of them have to answer, or its sender has to say that it has begun anew.

The acknowledged episode is the last one that began before the acknowledgement was made. A node that was away, or has
missed reports, may know only an earlier one, whose end says nothing.
"""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from copy import replace
from typing import NamedTuple, Protocol

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast._ext.alerts.table import StoredAlert
from amfast.model.episode import Episode
from amfast.model.labels import Labels
from amfast.model.silence import ACKNOWLEDGED, Silence
from amfast.model.timestamp import NS
from amfast.mute.large_silences import compile_sets
from amfast.mute.silences import Silences
from amfast.oncall.acknowledgements import LINGER_S, Matching
from amfast.runtime.clock import Clock


class KnownEpisodes(Protocol):
    """See :class:`amfast.alerts.episodes.Episodes`."""

    def of(self, fingerprint: int, /) -> Episode | None: ...

    def alert(self, fingerprint: int, /) -> StoredAlert | None: ...


class PeersView(NamedTuple):
    """What the other members know of some alerts."""

    episodes: Mapping[int, Sequence[tuple[int, int]]]
    """By fingerprint, for each member that knows an episode: when it began, and when its alert last fired."""
    is_complete: bool
    """Whether all members have answered, and none is missing."""


AskPeers = Callable[[Sequence[int]], Awaitable[PeersView]]
"""Asks the other members about alerts by their fingerprints. The view may lack those beyond a limit."""


async def no_peers(fingerprints: Sequence[int]) -> PeersView:
    """The view of a node without a cluster."""
    return PeersView(dict.fromkeys(fingerprints, ()), is_complete=True)


class EpisodeEnds:
    """Watches the episodes of all active acknowledgements, except karma's, which only their makers end."""

    def __init__(
        self,
        silences: Silences,
        episodes: KnownEpisodes,
        matching: Matching,
        ask_peers: AskPeers,
        clock: Clock,
    ) -> None:
        self._silences = silences
        self._episode_of = episodes.of
        self._alert = episodes.alert
        self._matching = matching
        self._ask_peers = ask_peers
        self._clock = clock
        self._watched: dict[str, dict[int, Episode]] = {}
        """By the id of an acknowledgement and the fingerprint of an alert, the episode as it was last seen."""
        self._unmatched_since_us: dict[str, int] = {}
        """Since when each acknowledgement that names no alerts has been watched without matching any."""
        self.labels: dict[int, Labels] = {}
        """The labels of the watched alerts by fingerprint. The table may remove an alert in a gap of its episode."""

    @property
    def is_watching(self) -> bool:
        """Whether an acknowledgement was active at the last poll."""
        return bool(self._watched)

    async def check(self) -> bool:
        """Release the alerts whose episodes have ended, and end an acknowledgement with its last one.

        Returns whether the next check may decide otherwise although nothing changes here, as when members answer again.
        """
        if ended := await self.poll():
            await self._release_certain(ended)
        await self._end_unmatched()
        return bool(ended or self._unmatched_since_us)

    async def _end_unmatched(self) -> None:
        """End the acknowledgements that name no alerts, and have matched none for as long as ends an episode.

        No member can be asked about them, and they would cover the next outage.
        """
        due_us = self._clock.monotonic_us() - LINGER_S * 1_000_000
        for silence_id, since_us in self._unmatched_since_us.items():
            if since_us <= due_us:
                self._silences.expire(silence_id, is_automatic=True)
            await self._clock.pause()

    async def check_alerts(self, alerts: Iterable[tuple[Labels, Sequence[str]]]) -> bool:
        """Do as :meth:`check` does for the alerts of one flush, and return whether an episode seems to have ended.

        Each alert comes with the ids of its acknowledgements. While all episodes go on, no member is asked.
        """
        silences = self._silences
        by_silence: dict[str, list[int]] = defaultdict(list)
        for labels, silence_ids in alerts:
            for silence_id in silence_ids:
                by_silence[silence_id].append(label_fingerprint(labels))
            await self._clock.pause()
        ended = {}
        for silence_id, fingerprints in by_silence.items():
            silence = silences.get(silence_id)
            if silence is not None and ACKNOWLEDGED in silence.annotations:
                watched = self._watched.setdefault(silence_id, {})
                over = self._ended_of(fingerprints, watched, silence)
                if over and silence.named_alerts is None:
                    over = await self._ended_in(silence, watched)  # It can only end as a whole.
                if over:
                    ended[silence_id] = over
            await self._clock.pause()
        if ended:
            await self._release_certain(ended)
        return bool(ended)

    async def _release_certain(self, ended: Mapping[str, Mapping[int, Episode]]) -> None:
        """Release the alerts whose episodes have ended here, unless a member knows better."""
        view = await self._ask_peers(sorted({fingerprint for over in ended.values() for fingerprint in over}))
        for silence_id, over in ended.items():
            if (silence := self._silences.get(silence_id)) is None:
                continue
            acknowledged_ns = silence.acknowledged_at_ns
            certain = [
                fingerprint
                for fingerprint, seen in over.items()
                if self._is_certain(fingerprint, seen, acknowledged_ns, view)
            ]
            if certain:
                self._release(silence, certain)
            await self._clock.pause()

    def next_end_s(self) -> float:
        """In how many seconds the next watched episode ends, unless its alert fires again."""
        now_ns = self._clock.now_ns()
        left_ns = (
            episode.fired_until_ns + LINGER_S * NS - now_ns
            for watched in self._watched.values()
            for episode in watched.values()
        )
        return min((remaining_ns for remaining_ns in left_ns if remaining_ns > 0), default=LINGER_S * NS) / NS

    async def poll(self) -> dict[str, dict[int, Episode]]:
        """Note the episodes of acknowledged alerts, and return those that have ended for all this node knows."""
        silences = self._silences
        active = silences.active(tuple(silences.kinds.acknowledgements))
        self._watched = {silence_id: self._watched.get(silence_id, {}) for silence_id in active}
        self.labels = {
            fingerprint: self.labels[fingerprint]
            for watched in self._watched.values()
            for fingerprint in watched.keys() & self.labels.keys()
        }
        ended: dict[str, dict[int, Episode]] = {}
        unmatched_since_us = {}
        for silence_id, watched in list(self._watched.items()):
            silence = silences.get(silence_id)
            if silence is None or ACKNOWLEDGED not in silence.annotations:
                continue
            if over := await self._ended_in(silence, watched):
                ended[silence_id] = over
            if not watched and silence.named_alerts is None:
                now_us = self._clock.monotonic_us()
                unmatched_since_us[silence_id] = self._unmatched_since_us.get(silence_id, now_us)
            await self._clock.pause()
        self._unmatched_since_us = unmatched_since_us
        return ended

    async def _ended_in(self, silence: Silence, watched: dict[int, Episode]) -> dict[int, Episode]:
        """The episodes of an acknowledgement that have ended, and can be released."""
        if (named := silence.named_alerts) is not None:
            return self._ended_of(named, watched, silence)
        # As after an edit of its matchers, it covers whatever fulfils them while one of its episodes goes on.
        fingerprints = set(watched)
        matching = [
            label_fingerprint(labels)
            for matchers in compile_sets(silence)
            for labels in await self._matching(matchers)
        ]
        if silence.id in self._unmatched_since_us:
            # This process has seen none of its episodes, so the first alerts may be those of the next outage.
            fingerprints.update(matching)
        over = self._ended_of(fingerprints, watched, silence)
        if over and len(over) == len(fingerprints):
            return over
        for fingerprint in matching:
            if (episode := self._episode_of(fingerprint)) is not None:
                watched[fingerprint] = episode
        return {}

    def _ended_of(
        self, fingerprints: Iterable[int], watched: dict[int, Episode], silence: Silence
    ) -> dict[int, Episode]:
        return {
            fingerprint: watched[fingerprint]
            for fingerprint in fingerprints
            if self._has_ended(fingerprint, watched, silence)
        }

    def _has_ended(self, fingerprint: int, watched: dict[int, Episode], silence: Silence) -> bool:
        """Bring what is watched of an alert up to date, and say whether that episode is over."""
        seen = watched.get(fingerprint)
        latest = self._episode_of(fingerprint)
        acknowledged_ns = silence.acknowledged_at_ns
        if seen is None and latest is not None and self._began_after(fingerprint, latest, silence):
            # The acknowledged episode has ended unseen, such as just before a stop.
            seen = watched[fingerprint] = Episode(acknowledged_ns, acknowledged_ns, was_resolved=False)
        if seen is not None and latest is not None and _is_next(latest.began_ns, seen, acknowledged_ns):
            return True
        if latest is not None:
            seen = watched[fingerprint] = latest
            if fingerprint not in self.labels and (alert := self._alert(fingerprint)) is not None:
                self.labels[fingerprint] = alert.labels
        return seen is not None and self._is_quiet(seen.fired_until_ns)

    def _began_after(self, fingerprint: int, episode: Episode, silence: Silence) -> bool:
        """Whether both this node and the alert's sender say that it began after an acknowledgement was made."""
        alert = self._alert(fingerprint)
        if alert is None:
            return False
        return min(episode.began_ns, alert.starts_at_ns) > silence.acknowledged_at_ns

    def _is_quiet(self, fired_until_ns: int) -> bool:
        return fired_until_ns + LINGER_S * NS <= self._clock.now_ns()

    def _is_certain(self, fingerprint: int, seen: Episode, acknowledged_ns: int, view: PeersView) -> bool:
        """Whether the acknowledged episode is over, given that the one seen here is."""
        if seen.fired_until_ns + LINGER_S * NS <= acknowledged_ns:
            # Whoever acknowledged knew more: the alert has fired since, and this node has not seen that end.
            seen = seen._replace(fired_until_ns=acknowledged_ns, was_resolved=False)
        peer_episodes = view.episodes.get(fingerprint)
        alert = self._alert(fingerprint)
        has_begun_anew = alert is not None and alert.starts_at_ns > seen.fired_until_ns
        if peer_episodes is None or not (seen.was_resolved or has_begun_anew or view.is_complete):
            return False
        return all(
            _is_next(began_ns, seen, acknowledged_ns) or self._is_quiet(until_ns)
            for began_ns, until_ns in peer_episodes
        )

    def _release(self, silence: Silence, fingerprints: Collection[int]) -> None:
        named = silence.named_alerts
        covered = frozenset(self._watched.get(silence.id, ())) if named is None else named
        now_ns = self._clock.now_ns()
        is_over = covered.issubset(fingerprints)
        if named is None:
            if is_over:
                self._silences.expire(silence.id, is_automatic=True)
        elif silence.state(now_ns) == "active" and not named.isdisjoint(fingerprints):
            # The last alert is released too, or the end would count as a deadline and page its next episode twice.
            silence = silence.releasing(fingerprints)
            if is_over:
                silence = replace(
                    silence, ends_at_ns=now_ns, updated_at_ns=max(now_ns, silence.updated_at_ns)
                )
            self._silences.add(silence, now_ns)


def _is_next(began_ns: int, seen: Episode, acknowledged_ns: int) -> bool:
    """Whether a start is that of an episode after the one that was acknowledged at ``acknowledged_ns``.

    Nodes see the start of one episode a little apart, but the next cannot begin that soon.
    """
    return began_ns > acknowledged_ns and began_ns >= seen.began_ns + LINGER_S * NS
