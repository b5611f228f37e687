"""Finds the groups that an edit has left behind, and has each resolved when its alerts have ended.

A group's key has the matchers of its route and its group labels, and PagerDuty names an incident by that key. Say the
route ``team="db"`` is widened to ``team=~"db|cache"`` while db1 fires. A group with a new key opens a new incident, and
no group is left that would close the first. That one is a *former group*: a record of the log that has alerts as
firing, none of which the routes lead to it any more. The same happens if a new route takes its alerts, or its route
gets another receiver.

Nothing but the record is stored. So each node finds the same former groups, also after a restart, and the log keeps
them from sending twice. ``former_flush.py`` sends the resolution.
"""

import logging
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from copy import replace
from functools import partial
from typing import Final

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.table import StoredAlert
from amfast._ext.codec.pb import EntryFields
from amfast._ext.containers.hash_table import HashTable
from amfast.alerts.store import AlertStore
from amfast.config.receivers.common import block_of
from amfast.daemon.former_flush import FormerGroup
from amfast.daemon.log_audiences import RouteLabels, route_prefix
from amfast.dispatch.dispatcher import Dispatcher
from amfast.model.labels import Labels
from amfast.model.stranded import Stranded
from amfast.model.timestamp import NS
from amfast.notify.log.fallback_names import notified_and_owner
from amfast.notify.log.identities import (
    Identities,
    Listed,
    at_position,
    decoded,
    route_in,
    unparked,
)
from amfast.notify.log.log_keys import IntegrationName, Key, log_key
from amfast.notify.log.record import Hashes, Record
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import UNTIL_WOKEN, Rounds
from amfast.runtime.slices import STEP_ITEMS, batches
from amfast.runtime.tasks import Tasks

ROUND_S: Final = 5.0
"""While there are former groups, the node looks this often whether their alerts have ended."""
_SEARCH_SPACING_US: Final = 30_000_000
"""A search goes through all stored alerts, and is repeated no sooner than this."""
_SOUGHT_US: Final = 150_000_000
"""An alert that the node lacks for this long has ended, or Prometheus would have repeated it."""
_KEPT_NS: Final = 86_400 * NS
"""No repeat renews the record of a former group, so it is prolonged by this much when half of that has passed."""
_FLUSHING_MAX: Final = 1000
"""Each flush has a task, and all groups of a storm may end together."""
_NAMED_MAX: Final = 5

PipelineFor = Callable[[IntegrationName, str], Pipeline | None]
"""Gives a pipeline for one integration, whose messages name a receiver; None if the integration cannot be built."""


class FormerGroups:
    """The former groups of the configuration in force."""

    def __init__(
        self, store: AlertStore, context: DeliveryContext, clock: Clock, log: logging.Logger
    ) -> None:
        self._store = store
        self._nflog = context.nflog
        self._clock = clock
        self._log = log
        self._tasks = Tasks(clock)
        self._rounds = Rounds(clock, ROUND_S)
        self._audiences = Identities()
        self._route_labels: RouteLabels = {}
        self._aggregations: dict[tuple[bytes, str], str] = {}
        """By the key and the receiver of each present route."""
        self._removed_aggregations: dict[tuple[bytes, str], str] = {}
        """Those that reloads have removed or changed. A template may name an incident by them."""
        self._dispatcher: Dispatcher
        self._pipeline_for: PipelineFor
        self._groups: dict[Key, FormerGroup] = {}
        self._suspects: dict[Key, int] = {}
        """The records that may be those of former groups, and until when their alerts are sought."""
        self._search_us = 0
        self._flushing = 0
        self._stranded: dict[Key, None] = {}
        self._nflog.peer_watchers.append(self._on_peer_entry)

    async def follow(
        self,
        audiences: Identities,
        route_labels: RouteLabels,
        dispatcher: Dispatcher,
        pipeline_for: PipelineFor,
        not_before_us: int,
    ) -> None:
        """Begin, after :meth:`halt`, with another configuration whose groups have their alerts and do not flush yet."""
        self._audiences, self._dispatcher, self._pipeline_for = audiences, dispatcher, pipeline_for
        self._route_labels = route_labels
        routes = dispatcher.root.walk()
        present = {(route_prefix(route.key), route.options.receiver): route.aggregation for route in routes}
        self._removed_aggregations.update(self._aggregations.items() - present.items())
        self._aggregations = present
        await self._find_suspects()
        await self._leave_to_heirs()
        self._stranded = dict.fromkeys(filter(self._is_stranded, self._suspects))
        for stranded in self.stranded():
            attrs = {"receiver": stranded.receiver, "integration": stranded.kind, "count": stranded.count}
            self._log.warning(
                "Incidents may stay open, as their destination has left the configuration. Check them at the service",
                extra={"attrs": {**attrs, "aggrGroups": " ".join(stranded.group_keys)}},
            )
        self._tasks.keep(partial(self._run, not_before_us))

    async def halt(self) -> None:
        """Send nothing more. The groups go on holding their alerts, which are then saved for the next process."""
        await self._tasks.cancel()
        self._flushing = 0
        for group in self._groups.values():
            group.halt()

    def let_go(self) -> None:
        for key in list(self._groups):
            self._drop(key)

    def stranded(self) -> Sequence[Stranded]:
        """The incidents that may stay open, because no integration of the configuration has their audience."""
        group_keys = defaultdict(list)
        for key in self._stranded:
            if _open_in(self._nflog.record_of(key)):
                group_keys[_receiver_of(key), key[2]].append(key[0].decode(errors="replace"))
        return [
            Stranded(*name, tuple(sorted(keys)[:_NAMED_MAX]), len(keys))
            for name, keys in sorted(group_keys.items())
        ]

    async def _run(self, not_before_us: int) -> None:
        earlier, self._groups = self._groups, {}
        try:
            await self._examine()
        finally:
            for group in earlier.values():
                group.let_go()
        while True:
            if self._suspects and self._clock.monotonic_us() >= self._search_us:
                await self._examine()
            for keys in batches(list(self._groups) if self._clock.monotonic_us() >= not_before_us else ()):
                for key in keys:
                    self._look_at(key)
                await self._clock.pause()
            await self._rounds.wait(0.0 if self._groups or self._suspects else UNTIL_WOKEN)

    # Finding them

    async def _find_suspects(self) -> None:
        """Go through the log. Without an edit, only the entries of Alertmanager and muted alerts are suspect."""
        self._suspects, self._search_us = {}, 0
        for entries in batches(self._nflog.entries()):
            for entry in entries:
                self._on_peer_entry(entry)
            await self._clock.pause()
        for records in batches(self._nflog.records_with_notes()):
            for key, record in records:
                if record.pending or record.maybe_fired:
                    self._suspect(key)
            await self._clock.pause()

    def _on_peer_entry(self, entry: EntryFields) -> None:
        """While an edit rolls through the cluster, the members that lack it go on opening incidents."""
        if entry.firing and not self._audiences.is_at_home(entry):
            self._suspect(entry[:4])

    def _suspect(self, key: Key) -> None:
        if self._audiences.identity_digest_of(key):
            self._suspects.setdefault(key, self._clock.monotonic_us() + _SOUGHT_US)
            self._rounds.wake()

    async def _leave_to_heirs(self) -> None:
        """If an audience has just left the file, whoever has its position gets the resolutions, as from Alertmanager.

        It may be the same service under a new key or address. The node cannot know that, so the record stays open.
        """
        audiences, nflog = self._audiences, self._nflog
        parked, nflog.newly_parked = nflog.newly_parked, {}
        by_group = defaultdict(list)
        for keys in batches(key for key in parked if key in self._suspects):
            for key in keys:
                heir = audiences.listed.get(audiences.slot(at_position(key)))
                if heir is not None and heir.digest.send_resolved and audiences.sender_for(key) is None:
                    by_group[_group_of((key[0], *heir.name))].append((key, (key[0], *heir.name)))
            await self._clock.pause()
        for groups in batches(self._dispatcher.groups() if by_group else ()):
            for group in groups:
                for key, heirs_key in by_group.get((group.key, group.rows.receiver), ()):
                    record, told = nflog.record_of(heirs_key), _open_in(nflog.record_of(key))
                    if record.entry is None:
                        nflog.keep(
                            heirs_key,
                            replace(record.with_pending(told), maybe_fired=record.maybe_fired | told),
                        )
            await self._clock.pause()

    def _is_stranded(self, key: Key) -> bool:
        was_to_close = (
            _keeps_incidents(key) and decoded(self._audiences.identity_digest_of(key)).send_resolved
        )
        return was_to_close and self._audiences.sender_for(key) is None

    async def _examine(self) -> None:
        """Make the groups for those suspects whose alerts go elsewhere now.

        The entries of a larger peer may list far more alerts than this node holds, so only one is a set at a time.
        """
        sought: dict[Key, None] = {}
        for keys in batches(list(self._suspects)):
            for key in keys:
                sender = self._audiences.sender_for(key)
                # Those that are stranded hold their alerts, in case their audience is put back.
                may_close = sender.digest.send_resolved if sender else key in self._stranded
                if may_close and _open_in(self._nflog.record_of(key)):
                    sought[key] = None
                else:
                    self._acquit(key)
            await self._clock.pause()
        await self._acquit_present(sought)
        if not sought:
            return
        self._search_us = self._clock.monotonic_us() + _SEARCH_SPACING_US
        by_hash = await self._search(sought)
        for key in sought:
            told = _open_in(self._nflog.record_of(key))
            alerts = [by_hash[hashed] for hashed in told if hashed in by_hash]
            is_complete = len(alerts) == len(told) or self._clock.monotonic_us() >= self._suspects[key]
            if is_complete:
                del self._suspects[key]
            if not alerts or await self._is_routed_to(key, alerts):
                self._drop(key)
            elif key not in self._groups or not self._groups[key].is_flushing:
                self._make(key, told, alerts, is_complete=is_complete)
            await self._clock.pause()

    async def _acquit_present(self, sought: dict[Key, None]) -> None:
        """Most suspects are the records of groups that are still there, which needs no search."""
        by_group = defaultdict(list)
        for key in sought:
            by_group[_group_of(key)].append(key)
        for groups in batches(self._dispatcher.groups() if sought else ()):
            for group in groups:
                for key in by_group.pop((group.key, group.rows.receiver), ()):
                    told = _open_in(self._nflog.record_of(key))
                    if any(alert_hash(each.labels) in told for each in group.rows.stored()[:STEP_ITEMS]):
                        del sought[key]
                        self._acquit(key)
            await self._clock.pause()

    async def _search(self, keys: Iterable[Key]) -> dict[int, StoredAlert]:
        """Find the stored alerts that are open in some records."""
        stored, hashes = HashTable(), HashTable()
        for alerts in self._all_stored():
            stored.update([alert_hash(each.labels) for each in alerts])
            await self._clock.pause()
        for key in keys:
            hashes.update(filter(stored.__contains__, _open_in(self._nflog.record_of(key))))
            await self._clock.pause()
        by_hash: dict[int, StoredAlert] = {}
        for alerts in self._all_stored() if hashes else ():
            by_hash |= {hashed: each for each in alerts if (hashed := alert_hash(each.labels)) in hashes}
            await self._clock.pause()
        return by_hash

    def _all_stored(self) -> Iterator[Sequence[StoredAlert]]:
        start = -1
        while start:
            start, alerts = self._store.table.having([], max(start, 0), STEP_ITEMS)
            yield alerts

    async def _is_routed_to(self, key: Key, alerts: Iterable[StoredAlert]) -> bool:
        """Whether the present routes take one of the alerts to a record, whose own group then sees to it."""
        own = _group_of(key)
        for batch in batches(alerts):
            if any(own in self._groups_of(stored.labels) for stored in batch):
                return True
            await self._clock.pause()
        return False

    def _groups_of(self, labels: Labels) -> list[tuple[str, str]]:
        """The keys and receivers of an alert's groups."""
        return [
            (route.group_key(route.group_labels(route.group_values(labels))), route.options.receiver)
            for route in self._dispatcher.routes_of(labels)
        ]

    def _make(self, key: Key, told: Hashes, alerts: list[StoredAlert], *, is_complete: bool) -> None:
        group = FormerGroup(key, told, alerts, self._store, self._clock)
        group.is_complete = is_complete
        self._drop(key)
        self._groups[key] = group

    def _acquit(self, key: Key) -> None:
        del self._suspects[key]
        self._drop(key)

    def _drop(self, key: Key) -> None:
        if (group := self._groups.pop(key, None)) is not None:
            group.let_go()

    # Closing them

    def _look_at(self, key: Key) -> None:
        group, now_ns = self._groups[key], self._clock.now_ns()
        if group.is_flushing:
            return
        if not (told := _open_in(self._nflog.record_of(key))) or self._is_superseded(key):
            self._drop(key)
            return
        if not told <= group.told:
            self._suspect(key)
            return
        if (sender := self._audiences.sender_for(key)) is None:
            return
        if group.kept_until_ns < now_ns + _KEPT_NS // 2 and not group.was_refused:
            group.kept_until_ns = now_ns + _KEPT_NS
            self._nflog.prolong(key, group.kept_until_ns)
        if not group.is_due() or self._flushing >= _FLUSHING_MAX:
            return
        pipeline = self._pipeline_for(sender.name, _receiver_of(key))
        if pipeline is None or (not _keeps_incidents(key) and self._hears_elsewhere(group)):
            self._drop(key)
        elif not self._shares_open_incident(key, pipeline):
            self._flushing += 1
            group.is_flushing = True
            self._tasks.begin(self._flush(group, pipeline, sender))

    async def _flush(self, group: FormerGroup, pipeline: Pipeline, sender: Listed) -> None:
        receiver, owner = notified_and_owner(sender.name[0])
        # A parked record is sent with the labels that choose its audience, whichever route has them now.
        is_own = group.key[1:] == sender.name
        route = sender.only_route or (route_in(group.key[0]) if is_own else b"")
        labels = self._route_labels.get((owner, route), [{}])[0]
        try:
            await group.flush(
                pipeline, receiver, labels, self._aggregation_of(group.key), self._dispatcher.render_labels
            )
        finally:
            self._flushing -= 1

    def _aggregation_of(self, key: Key) -> str:
        """That of the route which had a record's group; empty if that route was removed before the start."""
        route = route_in(key[0]), notified_and_owner(unparked(key[1])[0])[1]
        return self._removed_aggregations.get(route) or self._aggregations.get(route, "")

    def _is_superseded(self, key: Key) -> bool:
        """Whether a parked record is also filed under its receiver's new name, as when nodes saw two edits as one."""
        if not unparked(key[1])[1]:
            return False
        at_ns = self._nflog.record_of(key).at_ns
        others = ((key[0], *each.name) for each in self._audiences.with_identity_of(key))
        former = set(others).difference(self._audiences.beside(key), [at_position(key)])
        return any(0 < at_ns <= self._nflog.record_of(other).at_ns for other in former)

    def _shares_open_incident(self, key: Key, pipeline: Pipeline) -> bool:
        """Whether a present group with the same key has alerts firing in the same account, as for other responders."""
        account = pipeline.deliveries[0].destination
        for other in self._audiences.beside(key):
            if other not in self._groups and self._nflog.record_of(other).firing:
                beside = self._pipeline_for(other[1:], _receiver_of(other))
                if beside and (callable(account) or beside.deliveries[0].destination == account):
                    return True
        return False

    def _hears_elsewhere(self, group: FormerGroup) -> bool:
        """Whether a channel hears of the alerts in their new groups. It has no incident and wants one resolution."""
        alike = self._audiences.with_identity_of(group.key)
        for stored in group.rows.stored()[:STEP_ITEMS]:
            hashed = alert_hash(stored.labels)
            for group_key, receiver in self._groups_of(stored.labels):
                listed = {log_key(group_key, *each.name) for each in alike if each.name[0] == receiver}
                keys = [key for key in listed if self._audiences.sender_for(key) in alike]
                for record in map(self._nflog.record_of, keys):
                    if hashed in record.notified_or_due or record.recovered_ns([hashed]):
                        return True
        return False


def _open_in(record: Record) -> Hashes:
    """The alerts for which an incident may be open."""
    return record.notified | record.maybe_fired


def _keeps_incidents(key: Key) -> bool:
    block = block_of(key[2])
    return block.may_keep_incidents or bool(block.kept_for_a_group)


def _group_of(key: Key) -> tuple[str, str]:
    """The key and the receiver of the group that would be flushed to a record. A parked one has no receiver."""
    return key[0].decode(errors="replace"), "" if unparked(key[1])[1] else notified_and_owner(key[1])[1]


def _receiver_of(key: Key) -> str:
    """The receiver that the messages of a record have named."""
    return notified_and_owner(unparked(key[1])[0])[0]
