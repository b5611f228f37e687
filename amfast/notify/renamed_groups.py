"""Lets a new group take over what an integration is owed from the group that its alerts were in before.

A reload that changes a route's matchers or ``group_by`` gives groups new keys, and the notification log knows nothing
under those. The integration is the same, though, and so is what it has heard of each alert.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.notify.log.entries import resolved_in
from amfast.notify.log.log_keys import RECOVERED, IntegrationName, Key, key_of_recoveries
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.pending_resolved import to_be_reminded_of
from amfast.notify.view.ages import Reading, read_readings, write_readings
from amfast.runtime.clock import Clock

_HEARD_KEPT_S: Final = 60.0
"""The first flushes within this time share one pass over the notification log."""


@dataclass(slots=True)
class _Heard:
    """What one integration has got, in any group. Times are wall times, by the hashes of alerts."""

    firing_ns: dict[int, int] = field(default_factory=dict)
    resolved_ns: dict[int, int] = field(default_factory=dict)
    pending: set[int] = field(default_factory=set)
    """The muted alerts whose resolution it is owed."""


class RenamedGroups:
    """The methods that inherit are for a group's first flush."""

    def __init__(self, clock: Clock, nflog: NotificationLog) -> None:
        self._clock = clock
        self._nflog = nflog
        self._reloaded_ns = 0
        self._unannounced_before: dict[IntegrationName, set[int]] = {}
        self._heard: dict[IntegrationName, _Heard] | None = None

    def on_reload(self, renamed: Mapping[IntegrationName, IntegrationName]) -> None:
        """Note what waits to be announced. ``renamed`` has the new keys of integrations whose receiver was renamed."""
        self._unannounced_before = {}
        self._heard = None
        self._reloaded_ns = self._clock.now_ns()
        for key, hashes in self._nflog.unannounced.items():
            self._unannounced_before.setdefault(renamed.get(key[1:], key[1:]), set()).update(hashes)

    def owed(self) -> dict[IntegrationName, int]:
        """How many alerts from before the reload each integration has yet to take over."""
        return {key: len(hashes) for key, hashes in self._unannounced_before.items()}

    def inherit_missed(self, key: Key, flush: Flush, alerts: Alerts) -> None:
        """Take over the alerts that waited in line before the reload, or that a quiet time has put off."""
        if not (waited_before := self._unannounced_before.get(key[1:])):
            return
        unannounced = self._nflog.unannounced
        entry = self._nflog.peek(key)
        owed = waited_before.intersection(to_be_reminded_of(flush, alerts, entry))
        owed.difference_update(resolved_in(entry))
        waited_before.difference_update(alerts.hashes, flush.muted)
        unannounced.keep(key, unannounced.of(key) | owed, flush.next_us)

    def inherit_older(self, key: Key, flush: Flush, alerts: Alerts) -> None:
        """Do as :meth:`inherit_heard` does, for the alerts that were there before the reload."""
        older = [alerts.hashes[position] for position in alerts.begun_before(self._reloaded_ns)]
        self.inherit_heard(key, flush, frozenset(older))

    def inherit_heard(self, key: Key, flush: Flush, hashes: frozenset[int]) -> None:
        """Owe the resolutions of those alerts that were last sent as firing, and the relapses of the others.

        That is needed where the new group is not notified anyway: for acknowledged alerts, and for a fallback.
        """
        nflog = self._nflog
        if not hashes or nflog.peek(key) is not None or (heard := self._all_heard().get(key[1:])) is None:
            return
        recovered = {
            alert_hash: Reading(heard.resolved_ns[alert_hash])
            for alert_hash in hashes.intersection(heard.resolved_ns)
            if heard.resolved_ns[alert_hash] > heard.firing_ns.get(alert_hash, 0)
        }
        notified = hashes.intersection(heard.firing_ns).difference(recovered) | (hashes & heard.pending)
        nflog.pending_resolved.keep(key, nflog.pending_resolved.of(key) | notified, flush.next_us)
        if recovered and nflog.peek(key_of_recoveries(key)) is None:
            write_readings(nflog, key_of_recoveries(key), recovered)

    def _all_heard(self) -> dict[IntegrationName, _Heard]:
        if self._heard is not None:
            return self._heard
        all_heard: dict[IntegrationName, _Heard] = {}
        self._heard = all_heard
        self._clock.call_later(_HEARD_KEPT_S, self._forget_heard)
        for entry in sorted(self._nflog.entries(), key=lambda entry: entry.timestamp_ns):
            receiver = entry.receiver.removesuffix(RECOVERED)
            heard = all_heard.setdefault((receiver, entry.integration, entry.idx), _Heard())
            heard.firing_ns.update(dict.fromkeys(entry.firing, entry.timestamp_ns))
            heard.resolved_ns.update(dict.fromkeys(entry.resolved, entry.timestamp_ns))
            if receiver != entry.receiver:
                for alert_hash, reading in read_readings(self._nflog, entry[:4]).items():
                    heard.resolved_ns[alert_hash] = max(reading.at_ns, heard.resolved_ns.get(alert_hash, 0))
        for key, hashes in self._nflog.pending_resolved.items():
            all_heard.setdefault(key[1:], _Heard()).pending.update(hashes)
        return all_heard

    def _forget_heard(self) -> None:
        self._heard = None
