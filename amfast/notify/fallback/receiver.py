"""The fallback of one receiver: what the pipeline calls, and what the log says of a group's failure."""

from collections.abc import Sequence
from copy import replace
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import STAGGER
from amfast.model.notification import receiver_seen
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Overdue, View
from amfast.notify.fallback.failure_log import failing_since_ns, last_failure_ns, undelivered_alerts
from amfast.notify.fallback.rules import FALLBACK_KEPT_NS, FallbackRules, PrimaryRules
from amfast.notify.health.health import Health
from amfast.notify.log.fallback_names import logged_as_fallback
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import COLLISION_NS
from amfast.notify.log.record import NO_HASHES, NO_RECORD, Hashes
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from amfast.notify.sending.delivery_context import DeliveryContext

FOR_LABEL: Final = "amfast_fallback_for"
"""In a message to a fallback, this route label has the name of the receiver that has failed."""
REASON_LABEL: Final = "amfast_fallback_reason"
"""In a message to a fallback, this route label says in a sentence how the original receiver has failed."""
_OVERDUE_NS: Final = 300 * NS
"""Limits how late a fallback is still notified when a time interval has muted the route since the failure.

A fallback that has been due for longer than this stays muted, so that an old failure wakes nobody. The limit is longer
than a restart takes, so that a restart does not lose the page.
"""


class FallbackSettings(NamedTuple):
    """What ``amfast.yml`` says about the fallback of the receiver ``owner``."""

    owner: str
    receiver: str
    after_ns: int
    targets: Sequence[DeliveryTarget]
    """The integrations of the fallback, which is the receiver with the name ``receiver``."""
    has_own_key: bool = False
    """Whether to add a suffix to the group key of the fallback's messages.

    It is needed if another route can send the same key to the fallback receiver. A service with one incident per key
    would merge both groups, and close the incident when one resolves.
    """


def counted_since_ns(primary: Health, failing_ns: int) -> int:
    """The time from which ``fallback_after`` counts for a notification that has failed from ``failing_ns`` on."""
    return min(failing_ns, primary.down_ns or failing_ns)


class Fallback:
    """Has the deliveries to the fallback, beside those to the receiver's own integrations, the ``primaries``."""

    def __init__(
        self,
        settings: FallbackSettings,
        primaries: Sequence[Delivery],
        context: DeliveryContext,
        delivery_class: type[Delivery],
    ) -> None:
        self.settings = settings
        self.primaries = primaries
        self._context = context
        logged_as = logged_as_fallback(settings.receiver, settings.owner)
        key_suffix = logged_as.removeprefix(settings.receiver) if settings.has_own_key else ""
        self.deliveries = tuple(
            delivery_class(
                target._replace(logged_as=logged_as, fallback_for=settings.owner, key_suffix=key_suffix),
                context,
            )
            for target in settings.targets
        )
        self.primary_rules = PrimaryRules([(each.key_of("", "")[1:], each.role) for each in self.deliveries])

    def _keys(self, deliveries: Sequence[Delivery], group_key: str) -> list[Key]:
        return [delivery.key_of(group_key, self.settings.owner) for delivery in deliveries]

    # What the log says of a group

    def is_failing(self, group_key: str) -> bool:
        """Whether a primary is failing, for this group alone or in an outage."""
        nflog, owner = self._context.nflog, self.settings.owner
        return any(
            primary.health.down_ns or failing_since_ns(nflog, primary.key_of(group_key, owner))
            for primary in self.primaries
        )

    def is_unused(self, group_key: str) -> bool:
        """Whether the fallback has no record of a group, and no undelivered notification."""
        nflog, outbox = self._context.nflog, self._context.outbox
        keys = self._keys(self.deliveries, group_key)
        return all(nflog.record_of(key) is NO_RECORD and not outbox.is_undelivered(key) for key in keys)

    def is_in_charge(self, group_key: str) -> bool:
        """Whether a group's receiver fails, or has got nothing since the fallback was notified of firing alerts."""
        nflog = self._context.nflog
        paged_ns = min(
            (nflog.record_of(key).at_ns for key in self._keys(self.primaries, group_key)), default=0
        )
        records = map(nflog.record_of, self._keys(self.deliveries, group_key))
        return self.is_failing(group_key) or any(
            record.firing and record.at_ns > paged_ns for record in records
        )

    def never_arrived(self, group_key: str) -> Hashes:
        """The group's alerts that failed to reach a primary, and that the fallback has not got either."""
        nflog, primary_keys = self._context.nflog, self._keys(self.primaries, group_key)
        failed = [undelivered_alerts(nflog, key, even_if_over=True) for key in primary_keys]
        notified = [nflog.record_of(key).firing for key in self._keys(self.deliveries, group_key)]
        return NO_HASHES.union(*failed).difference(*notified)

    def times_ns(self, group_key: str, flush_ns: int | None) -> tuple[int | None, int | None]:
        """Since when a group fails, and when the fallback is due. ``flush_ns`` is when the next flush adds alerts."""
        context, settings = self._context, self.settings
        failures = [
            (failing_ns, counted_since_ns(primary.health, failing_ns))
            for primary in self.primaries
            if (failing_ns := failing_since_ns(context.nflog, primary.key_of(group_key, settings.owner)))
        ]
        if not failures:
            return None, None
        since_ns = min(counted_ns for _, counted_ns in failures)
        due_ns = min(self.due_ns(failing_ns, at_ns + settings.after_ns) for failing_ns, at_ns in failures)
        if flush_ns and due_ns <= context.clock.now_ns():
            due_ns = self.due_ns(flush_ns, since_ns + settings.after_ns)
        return since_ns, due_ns

    def due_ns(self, since_ns: int, deadline_ns: int) -> int:
        """When this node notifies the fallback of a failure, for which ``fallback_after`` ends at ``deadline_ns``.

        That is not before the last node has tried the receiver too. Each node then adds its own peer wait.
        """
        context = self._context
        attempts_ns = int((1 + STAGGER) * context.last_peer_wait_s() * NS)
        if attempts_ns:  # If the last node succeeds, its entry needs time to reach the first node.
            attempts_ns += COLLISION_NS
        return max(deadline_ns, since_ns + attempts_ns) + int((1 + STAGGER) * context.cluster_wait_s() * NS)

    # Views

    def prepare(self, view: View) -> None:
        """Before the stages: keep time intervals from muting what the fallback has yet to get."""
        if view.flush.active_time_intervals or view.flush.mute_time_intervals:
            view.overdue = self._overdue(view.flush.group_key, view.flush.now_ns)

    def _overdue(self, group_key: str, now_ns: int) -> Overdue | None:
        nflog = self._context.nflog
        keys, primary_keys = self._keys(self.deliveries, group_key), self._keys(self.primaries, group_key)
        backlog = NO_HASHES.union(*[nflog.record_of(key).undelivered for key in keys])
        began_ns = last_failure_ns if backlog else failing_since_ns
        since_ns = max(filter(None, (began_ns(nflog, key) for key in primary_keys)), default=0)
        if not since_ns or now_ns > self.due_ns(since_ns, since_ns + self.settings.after_ns) + _OVERDUE_NS:
            return None
        failed = NO_HASHES.union(
            *[undelivered_alerts(nflog, key, even_if_over=False) for key in primary_keys]
        )
        has_got_failure = all(
            entry and entry.timestamp_ns >= since_ns and failed.issubset((*entry.firing, *entry.resolved))
            for entry in map(nflog.peek, keys)
        )
        return None if has_got_failure and not backlog else Overdue(since_ns, backlog)

    def redirected(self, view: View, failure: str) -> tuple[View, FallbackRules]:
        """The view as the fallback gets it. ``failure`` says why the fallback is due, and is empty if it is not.

        The fallback is no longer due once all primaries have got the firing alerts. The flush gets the fallback's name
        as its receiver, because gateways choose by that name whom to call.
        """
        flush, settings, outbox = view.flush, self.settings, self._context.outbox
        primaries = [primary.case(view) for primary in self.primaries]
        if all(
            case.record.entry
            and not outbox.is_undelivered(case.key)
            and set(case.record.firing).issuperset(view.alerts.firing)
            for case in primaries
        ):
            failure = ""
        rules = FallbackRules(primaries, is_due=bool(failure), is_failing=self.is_failing(flush.group_key))
        reason = failure or f"Notifying {settings.owner} had failed when these alerts fired"
        labels = {**flush.route_labels, FOR_LABEL: receiver_seen(settings.owner), REASON_LABEL: reason}
        flush = replace(
            flush,
            receiver=settings.receiver,
            route_labels=dict(sorted(labels.items())),
            group_info=flush.group_info and flush.group_info._replace(receiver=settings.receiver),
            repeat_interval_ns=flush.repeat_interval_ns if failure else FALLBACK_KEPT_NS,
        )
        extensions = (*(each for each in view.extensions if each is not self.primary_rules), rules)
        return replace(
            view, flush=flush, extensions=extensions, keeps_ended=view.keeps_ended and bool(failure)
        ), rules

    # The backlog

    def on_peer_entry(self, entry: EntryFields) -> None:
        """An alert may end undelivered, fire again, and be paged by a peer, although no flush here sees it firing."""
        if entry.firing and self._context.nflog.undelivered_keys:
            self.trim_backlog(entry.group_key.decode(errors="replace"), counts_undelivered=False)

    def trim_backlog(self, group_key: str, *, counts_undelivered: bool) -> None:
        """Take those alerts out of the backlog that all primaries have got after all, or are about to get."""
        nflog = self._context.nflog
        for key in self._keys(self.deliveries, group_key):
            if (record := nflog.record_of(key)).undelivered and self.primaries:
                records = map(nflog.record_of, self._keys(self.primaries, group_key))
                paged = [each.notified_or_due if counts_undelivered else each.firing for each in records]
                nflog.keep(key, record.without_undelivered(record.undelivered.intersection(*paged)))
