"""Asks the notification log what the receivers of some alerts have got of them, across all their routes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import AsyncIterator, Mapping, Sequence
from typing import NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast.alerts.incidents import Incidents
from amfast.dispatch.route import Route
from amfast.model.labels import Labels
from amfast.notify.last_words import LastWord
from amfast.notify.pipeline import Pipeline
from amfast.oncall.acknowledgements import CancelledNotifications
from amfast.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock


class _Routed(NamedTuple):
    """One group with some of its alerts, which are given by their hashes."""

    route: Route
    group_key: str
    receiver: str
    pipeline: Pipeline
    hashes: set[int]


class HeardAlerts:
    """Acknowledgements and escalations both depend on who has heard of an alert."""

    def __init__(self, queries: AlertQueries, incidents: Incidents, clock: Clock) -> None:
        self._queries = queries
        self._incidents = incidents
        self._clock = clock

    async def not_notified(self, alerts: Sequence[Labels]) -> CancelledNotifications:
        """Find the first notifications that an acknowledgement would cancel, also those of a next outage."""
        by_hash = {alert_hash(labels): labels for labels in alerts}
        heard: dict[str, set[int]] = defaultdict(set)
        owed: dict[str, set[int]] = defaultdict(set)
        deliverable: set[int] = set()
        starts = {}
        for hashed, labels in by_hash.items():
            alert = self._incidents.alert(label_fingerprint(labels))
            if alert is None:
                starts[hashed] = (0, 0)
            else:
                starts[hashed] = (alert.incident_began_ns, alert.starts_at_ns)
            await self._clock.pause()
        async for _, group_key, receiver, pipeline, hashes in self._by_group(by_hash):
            heard[receiver].update(
                pipeline.told_of(group_key, receiver, {hashed: starts[hashed] for hashed in hashes})
            )
            if pipeline.deliveries:
                deliverable.update(hashes)
                if not pipeline.min_age_ns:
                    owed[receiver].update(hashes)
        notified = set[int]().union(*heard.values())
        cancelled = deliverable - notified
        return CancelledNotifications(
            [labels for hashed, labels in by_hash.items() if hashed in cancelled],
            sorted(receiver for receiver, hashes in owed.items() if (hashes & notified) - heard[receiver]),
        )

    async def last_words(
        self, alerts: Mapping[int, Labels], began_ns: Mapping[int, int]
    ) -> tuple[Mapping[int, set[LastWord]], set[int]]:
        """By the hash of each alert that was notified, what its receivers have last got of its present incident.

        Also gives the hashes of those that a receiver with a ``min_age`` has last got as firing.
        """
        last_words: dict[int, set[LastWord]] = defaultdict(set)
        escalated = set()
        async for _, group_key, receiver, pipeline, hashes in self._by_group(alerts):
            incidents_ns = {hashed: began_ns[hashed] for hashed in hashes}
            for hashed, word in pipeline.last_words(group_key, receiver, incidents_ns):
                last_words[hashed].add(word)
                if word == "firing" and pipeline.min_age_ns:
                    escalated.add(hashed)
        return last_words, escalated

    async def unpaged(self, alerts: Mapping[int, tuple[Labels, int]]) -> set[int]:
        """The alerts that a pager on duty would have got, but of whose incidents none has heard.

        Each is given by its hash, with the begin of its incident. A pager that fails may have been sent anything.
        """
        intervals = self._queries.intervals
        now_ns = self._clock.now_ns()
        watched: set[int] = set()
        paged: set[int] = set()
        labels_by_hash = {hashed: labels for hashed, (labels, _) in alerts.items()}
        async for route, group_key, receiver, pipeline, hashes in self._by_group(labels_by_hash):
            if pipeline.min_age_ns or not pipeline.deliveries:
                continue
            if not intervals.muting(route.active_time_intervals, route.mute_time_intervals, now_ns):
                watched |= hashes
            if pipeline.is_failing(receiver):
                paged |= hashes
            began_ns = {hashed: alerts[hashed][1] for hashed in hashes}
            paged.update(hashed for hashed, _ in pipeline.last_words(group_key, receiver, began_ns))
        return watched - paged

    async def handed_over(self, alerts: Mapping[int, tuple[Labels, int]], change_ns: int) -> set[int]:
        """The alerts that a lead with time intervals has got. They are given as for :meth:`unpaged`.

        Only a forecast asks before the change. It assumes that the alerts keep firing, so that lead will get them.
        """
        if change_ns > self._clock.now_ns():
            return set(alerts)
        called = set[int]()
        labels_by_hash = {hashed: labels for hashed, (labels, _) in alerts.items()}
        async for route, group_key, receiver, pipeline, hashes in self._by_group(labels_by_hash):
            if pipeline.min_age_ns and (route.active_time_intervals or route.mute_time_intervals):
                began_ns = {hashed: alerts[hashed][1] for hashed in hashes}
                called.update(hashed for hashed, _ in pipeline.last_words(group_key, receiver, began_ns))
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
            if isinstance(pipeline := dispatcher.pipeline_of(route), Pipeline):
                group_key = route.group_key(route.group_labels(values))
                receiver = route.options.receiver
                yield _Routed(route, group_key, receiver, pipeline, hashes)
            await self._clock.pause()
