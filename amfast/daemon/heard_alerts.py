"""Asks the notification log what the receivers of some alerts have got of them, across all their routes."""

from collections import defaultdict
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from typing import Literal, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast.alerts.episodes import Episodes
from amfast.config.receivers.common import block_of
from amfast.dispatch.route import Route
from amfast.model.labels import Labels
from amfast.notify.reading.readers import ReceiverReader
from amfast.oncall.acknowledgements import CancelledNotifications
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock

LastWord = Literal["firing", "resolved", "fired", "muted"]
"""An integration without ``send_resolved`` knows only that an alert has fired. A muted one was notified before."""


class _Routed(NamedTuple):
    """One group with some of its alerts, which are given by their hashes."""

    route: Route
    group_key: str
    receiver: ReceiverReader
    hashes: set[int]

    def last_words(self, began_ns: Mapping[int, int]) -> Iterator[tuple[LastWord, frozenset[int]]]:
        """What people take the alerts for. One that was last sent as firing seems to fire on, in any episode."""
        for integration in (*self.receiver.integrations, *self.receiver.fallbacks):
            for receipt in integration.receipts(self.group_key, self.hashes):
                yield "muted", receipt.muted
                if receipt.at_ns is not None:
                    word: LastWord = "firing" if receipt.fires else "resolved"
                    alerts = receipt.alerts if receipt.fires else integration.notified(receipt, began_ns, {})
                    yield word if integration.send_resolved else "fired", alerts - receipt.muted

    def heard(self, alerts: Mapping[int, tuple[Labels, int]]) -> set[int]:
        began_ns = {hashed: alerts[hashed][1] for hashed in self.hashes}
        return set[int]().union(*(hashes for _, hashes in self.last_words(began_ns)))


class HeardAlerts:
    """Acknowledgements and escalations both depend on who has heard of an alert."""

    def __init__(self, queries: AlertQueries, episodes: Episodes, clock: Clock) -> None:
        self._queries = queries
        self._episodes = episodes
        self._clock = clock

    async def not_notified(self, alerts: Sequence[Labels]) -> CancelledNotifications:
        """Find the first notifications that an acknowledgement would cancel, also those of a next outage."""
        by_hash = {alert_hash(labels): labels for labels in alerts}
        heard: dict[str, set[int]] = defaultdict(set)
        owed: dict[str, set[int]] = defaultdict(set)
        deliverable: set[int] = set()
        began_ns, starts_ns = dict.fromkeys(by_hash, 0), {}
        for hashed, labels in by_hash.items():
            if (alert := self._episodes.alert(label_fingerprint(labels))) is not None:
                began_ns[hashed], starts_ns[hashed] = alert.episode_began_ns, alert.starts_at_ns
            await self._clock.pause()
        async for _, group_key, receiver, hashes in self._by_group(by_hash):
            for integration in (*receiver.integrations, *receiver.fallbacks):
                is_first = not receiver.min_age_ns and integration in receiver.integrations
                for receipt in integration.shown_receipts(group_key, hashes):
                    heard[receiver.name] |= integration.notified(receipt, began_ns, starts_ns)
                    if is_first and integration.send_resolved and not receipt.fires:
                        # After a resolution it gets the next episode although that is acknowledged.
                        heard[receiver.name] |= receipt.alerts
            if receiver.integrations:
                deliverable.update(hashes)
                if not receiver.min_age_ns:
                    owed[receiver.name].update(hashes)
        notified = set[int]().union(*heard.values())
        cancelled = deliverable - notified
        return CancelledNotifications(
            [labels for hashed, labels in by_hash.items() if hashed in cancelled],
            sorted(receiver for receiver, hashes in owed.items() if (hashes & notified) - heard[receiver]),
        )

    async def still_ringing(self, alerts: Sequence[Labels]) -> list[str]:
        """Name the services that ring by themselves, and have or may have last got one of the alerts as firing."""
        services = set[str]()
        by_hash = {alert_hash(labels): labels for labels in alerts}
        async for _, group_key, receiver, hashes in self._by_group(by_hash):
            for integration in (*receiver.integrations, *receiver.fallbacks):
                if not (service := block_of(integration.kind).ringing_service):
                    continue
                attempt = integration.progress(group_key).attempt
                is_paged = any(receipt.fires for receipt in integration.shown_receipts(group_key, hashes))
                if is_paged or (attempt is not None and attempt.may_have_arrived):
                    services.add(service)
        return sorted(services, key=str.lower)

    async def last_words(
        self, alerts: Mapping[int, Labels], began_ns: Mapping[int, int]
    ) -> tuple[Mapping[int, set[LastWord]], set[int]]:
        """By the hash of each alert that was notified, what its receivers have last got of its present episode.

        Also gives the hashes of those that a receiver with a ``min_age`` has last got as firing.
        """
        last_words: dict[int, set[LastWord]] = defaultdict(set)
        escalated: set[int] = set()
        async for routed in self._by_group(alerts):
            for word, hashes in routed.last_words(began_ns):
                for hashed in hashes:
                    last_words[hashed].add(word)
                if word == "firing" and routed.receiver.min_age_ns:
                    escalated |= hashes
        return last_words, escalated

    async def unpaged(self, alerts: Mapping[int, tuple[Labels, int]]) -> set[int]:
        """The alerts that a pager on duty would have got, but of whose episodes none has heard.

        Each is given by its hash, with the begin of its episode. A pager that fails may have been sent anything.
        """
        intervals = self._queries.intervals
        now_ns = self._clock.now_ns()
        watched: set[int] = set()
        paged: set[int] = set()
        labels_by_hash = {hashed: labels for hashed, (labels, _) in alerts.items()}
        async for routed in self._by_group(labels_by_hash):
            route, _, receiver, hashes = routed
            if receiver.min_age_ns or not receiver.integrations:
                continue
            if not intervals.muting(route.active_time_intervals, route.mute_time_intervals, now_ns):
                watched |= hashes
            paged |= hashes if receiver.fails_or_throttles else routed.heard(alerts)
        return watched - paged

    async def handed_over(self, alerts: Mapping[int, tuple[Labels, int]], change_ns: int) -> set[int]:
        """The alerts that an escalation receiver with time intervals has got. They come as for :meth:`unpaged`.

        Only a forecast asks before the change. It assumes that the alerts keep firing, so that receiver will get them.
        """
        if change_ns > self._clock.now_ns():
            return set(alerts)
        called = set[int]()
        labels_by_hash = {hashed: labels for hashed, (labels, _) in alerts.items()}
        async for routed in self._by_group(labels_by_hash):
            route = routed.route
            if routed.receiver.min_age_ns and (route.active_time_intervals or route.mute_time_intervals):
                called |= routed.heard(alerts)
        return called

    async def _by_group(self, alerts: Mapping[int, Labels]) -> AsyncIterator[_Routed]:
        """Route alerts that are given by their hashes, so that each entry of the log is read once."""
        dispatcher = self._queries.dispatcher
        if dispatcher is None:
            return
        by_group: dict[tuple[Route, tuple[str, ...]], set[int]] = defaultdict(set)
        for hashed, labels in alerts.items():
            for route in dispatcher.root.match(labels):
                by_group[route, route.group_values(labels)].add(hashed)
            await self._clock.pause()
        for (route, values), hashes in by_group.items():
            receiver = ReceiverReader(dispatcher.pipeline_of(route), route.options.receiver)
            yield _Routed(route, route.group_key(route.group_labels(values)), receiver, hashes)
            await self._clock.pause()
