"""What alerts cost through their groups, and what a refusal means for those."""

from collections import Counter
from collections.abc import Iterable

from amfast.config.types import Config
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.matching.budget import Budget, OverBudgetError
from amfast.memory import SMALL_GROUP_ALERTS
from amfast.memory.admission import Needs
from amfast.memory.estimates import ALERT_BYTES, ENTRY_BYTES, GROUP_BYTES, HASH_BYTES, LABEL_COPIES
from amfast.memory.flush_gate import FlushGate
from amfast.model.labels import Labels, label_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.rejection_log import is_unlogged, record_rejection
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock


class GroupCosts:
    """See :class:`amfast.memory.admission.Groups`."""

    def __init__(self, gate: FlushGate, queries: AlertQueries, nflog: NotificationLog, clock: Clock) -> None:
        self.gate = gate
        self._queries = queries
        self._nflog = nflog
        self._clock = clock
        self._coming: set[int] = set()
        """The hashes of the groups that were paid for since the last survey. A request's alerts are routed later."""

    def follow(self, config: Config) -> None:
        """Count the integrations of each receiver. With a fallback they count twice, as a flush keeps its tasks."""
        own = {receiver.name: len(receiver.integrations) for receiver in config.receivers}
        fallbacks = {receiver.name: receiver.extra.fallback for receiver in config.receivers}
        self.gate.integrations = {
            name: 2 * own[name] + own[fallback] if fallback in own else own[name]
            for name, fallback in fallbacks.items()
        }

    def survey(self, alerts: int) -> Needs | None:
        if (dispatcher := self._queries.dispatcher) is None:
            return None
        self._coming.clear()
        lasting_bytes = small_bytes = in_small_groups = 0
        large_by_route: Counter[Route] = Counter()
        for group in dispatcher.groups():
            rows = group.rows
            lasting_bytes += GROUP_BYTES + (
                0 if rows.has_flushed else self._notified(rows.receiver, rows.values)
            )
            size = self.gate.flush_bytes(rows.receiver, len(rows))
            if len(rows) <= SMALL_GROUP_ALERTS:
                small_bytes += size
                in_small_groups += len(rows) if size else 0
            else:
                # A measurement shows half of a flush that is under way, and the log's entry of the last one.
                logged_bytes = len(rows) * HASH_BYTES if size and rows.has_flushed else 0
                large_by_route[group.route] += size // 2 if group.is_flushing else size - logged_bytes
        # An alert may be in the groups of ten routes. Of those with large groups, no more than two are expected to
        # fail. Small groups can take turns, so there an alert is paid for once.
        large_bytes = (large_by_route.total() + sum(size for _, size in large_by_route.most_common(2))) // 2
        alerts_bytes = max(
            large_bytes, min(large_bytes + in_small_groups * ALERT_BYTES, alerts * ALERT_BYTES)
        )
        return Needs(lasting_bytes, alerts_bytes, large_bytes, small_bytes)

    def _notified(self, receiver: str, values: tuple[str, ...]) -> int:
        """The bytes that a group keeps of its first flush: its names, and a log entry for each integration."""
        entries = self.gate.integrations.get(receiver, 0)
        return (1 + entries) * (ENTRY_BYTES + LABEL_COPIES * sum(map(len, values)))

    def counted_twice(self, old_groups: Iterable[Group], timers: int) -> int:
        """By how many bytes the node seems fuller than it is while a reload or a start routes all alerts anew.

        The old groups are about to be freed. And the new ones count as never flushed, although what a first flush
        leaves behind is there already: all of it after a reload, and after a start the entries of the saved ``timers``.
        """
        of_reload = sum(GROUP_BYTES + self._notified(old.rows.receiver, old.values) for old in old_groups)
        return of_reload + min(2 * timers, self._nflog.count_entries()) * ENTRY_BYTES

    def cost_of(self, labels: Labels) -> int:
        if (dispatcher := self._queries.dispatcher) is None:
            return ALERT_BYTES
        size = 0
        for route in dispatcher.routes_of(labels):
            receiver, values = route.options.receiver, route.group_values(labels)
            name = hash((route, values))
            if name not in self._coming and dispatcher.group_of(route, labels) is None:
                self._coming.add(name)
                lasting_bytes = 2 * GROUP_BYTES + self._notified(receiver, values)
                size += max(lasting_bytes, self.gate.flush_bytes(receiver, 1) // 2)
            else:
                size += self.gate.flush_bytes(receiver, 1) - self.gate.flush_bytes(receiver, 0)
        return size

    def agree_to_refusal(self, labels: Labels, ends_ns: int) -> bool:
        if (dispatcher := self._queries.dispatcher) is None:
            return True
        now_ns = self._clock.now_ns()
        existing = (dispatcher.group_of(route, labels) for route in dispatcher.routes_of(labels))
        groups = [
            group for group in existing if group and is_unlogged(self._nflog, group.key, ends_ns, now_ns)
        ]
        # A muted alert keeps no group open, or silencing a flood would hold back the resolutions of other alerts.
        if groups and self._is_muted(labels):
            return True
        for group in groups:
            record_rejection(self._nflog, group.key, ends_ns, now_ns)
        # A group whose alerts have all ended holds their resolution back, and with it their memory. One firing alert
        # lets that message go.
        return all(group.has_firing() for group in groups)

    def _is_muted(self, labels: Labels) -> bool:
        """Whether a silence or an inhibition rule mutes an alert that is not stored. In doubt none does."""
        silences, inhibitor = self._queries.mutes.silences, self._queries.mutes.inhibitor
        key = label_key(labels)
        try:
            is_silenced = silences.active(silences.matching(labels, key, Budget()))
            return bool(is_silenced or inhibitor.verdict(labels, key, budget=Budget()))
        except OverBudgetError:
            return False
        finally:
            silences.forget_alerts([key])
            inhibitor.forget_alerts([key])
