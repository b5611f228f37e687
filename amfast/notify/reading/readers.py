"""Reads a receiver's pipeline for one request: what its integrations were notified of, and what is queued or fails."""

from collections.abc import Generator, Iterable, Mapping
from functools import cached_property
from itertools import chain, filterfalse
from typing import NamedTuple

from amfast._ext.containers.hash_table import HashTable
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import FlushPipeline
from amfast.dispatch.group import Group
from amfast.dispatch.snapshots import take_snapshot
from amfast.notify.escalation.group import Escalation, EscalationGroup, escalation_of
from amfast.notify.fallback.pipeline import FallbackPipeline
from amfast.notify.health.attempt import NO_ANSWER
from amfast.notify.health.health import Failing
from amfast.notify.health.outage_changes import outages_version
from amfast.notify.health.outage_log import LoggedOutage
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import COLLISION_NS
from amfast.notify.log.writer import writer_of
from amfast.notify.pipeline import Pipeline
from amfast.notify.queue.limits import HANG_US
from amfast.notify.reading.health import SeenAttempt, seen_attempt
from amfast.notify.reading.receipts import Receipt, of_present_episodes, receipts_of, with_expired
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.last_notified_log import notified_before_mute
from amfast.notify.sending.outgoing import Outgoing
from amfast.runtime.clock import wall_ns
from amfast.runtime.slices import batches


class MessageProgress(NamedTuple):
    """How far this node is with a group's message to an integration."""

    is_on_its_way: bool
    attempt: SeenAttempt | None
    undelivered: frozenset[int]
    """The alerts whose first notification has had to wait, and is not sent yet."""
    is_refused: bool
    """Whether the message is queued because its destination has lately failed for all groups."""
    is_paced: bool
    """Whether the message waits for a rate or a pause, or was only throttled."""
    paused_until_ns: int | None


def outgoing_of(delivery: Delivery, key: Key) -> Outgoing | None:
    """The notification that is in progress for a key of the log; None if there is none."""
    sending = next(iter(delivery.context.outbox.sending.get(key, ())), None)
    return sending if isinstance(sending, Outgoing) else None


class IntegrationReader:
    """One integration of the receiver ``owner``, or of its fallback, whose name is then ``receiver``."""

    def __init__(self, delivery: Delivery, owner: str, receiver: str) -> None:
        self._delivery = delivery
        self._owner = owner
        self._health = health = delivery.health
        self._nflog, self._clock = delivery.context.nflog, delivery.context.clock
        integration = delivery.integration
        self.receiver = receiver
        self.kind, self.index = integration.kind, integration.index
        self.name = f"{self.kind}[{self.index}]"
        self.send_resolved = integration.send_resolved
        self.only_changes = delivery.role.only_changes
        self.resolves_while_muted = delivery.role.resolves_while_muted
        self.started_ns = delivery.context.started_ns
        self.changed_ns = health.changed_ns
        self.failed_ns = health.failed_ns
        self.unanswered_ns = health.unanswered_ns

    def _key(self, group_key: str) -> Key:
        return self._delivery.key_of(group_key, self._owner)

    # What the integration was notified of

    def receipts(self, group_key: str, hashes: Iterable[int]) -> list[Receipt]:
        """See :func:`receipts_of`."""
        return receipts_of(self._delivery, self._key(group_key), hashes)

    def shown_receipts(self, group_key: str, hashes: Iterable[int]) -> list[Receipt]:
        """See :func:`with_expired`."""
        return with_expired(self._delivery, self._key(group_key), hashes)

    def notified(
        self, receipt: Receipt, began_ns: Mapping[int, int], starts_ns: Mapping[int, int]
    ) -> frozenset[int]:
        """See :func:`of_present_episodes`."""
        return of_present_episodes(self._delivery, receipt, began_ns, starts_ns)

    def named_ns(self, group_key: str, alert_hash: int) -> int:
        """When a notice has last listed an alert as resolved; 0 if the log knows of none."""
        return self._nflog.record_of(self._key(group_key)).named_ns.get(alert_hash, 0)

    def has_any(self, group_key: str, *, or_resolved: bool = False) -> bool:
        """Whether the integration's last message of a group had a firing alert."""
        record = self._nflog.record_of(self._key(group_key))
        return bool(record.firing or (or_resolved and record.resolved))

    def notified_as_firing(self, group_key: str) -> HashTable:
        """The alerts of a group that the integration last got as firing."""
        record = self._nflog.record_of(key := self._key(group_key))
        expired = (
            () if record.entry else notified_before_mute(self._nflog, key, self._clock.now_ns()).values()
        )
        notified = chain(record.firing, record.left_out, record.pending, *expired)
        return HashTable(
            filterfalse(record.undelivered.__contains__, notified) if record.undelivered else notified
        )

    def logged_ns(self, group_key: str) -> int:
        """When a group's last message was logged; 0 if the log has none."""
        return self._nflog.record_of(self._key(group_key)).at_ns

    def nothing_since_ns(self, group_key: str, repeat_interval_ns: int, loaded_ns: int) -> int:
        """Since when the integration has surely got nothing of a group. The configuration dates from ``loaded_ns``."""
        if logged_ns := self.logged_ns(group_key):
            return logged_ns
        # An entry may have been written under another key before a reload, or have expired after the repeat interval.
        since_ns = max(loaded_ns, self._clock.now_ns() - repeat_interval_ns)
        return since_ns if self._outage is None else min(since_ns, self._outage.since_ns)

    def undelivered(self, group_key: str) -> frozenset[int]:
        """The alerts whose first notification has had to wait, and is not sent yet."""
        return self._nflog.record_of(self._key(group_key)).undelivered

    # What is queued or fails

    @property
    def failure(self) -> tuple[int, str] | None:
        """Since when the integration is failing at any node and for any group, and with which error."""
        return self._failing and (self._failing.since_ns, self._failing.error)

    @cached_property
    def _failing(self) -> Failing | None:
        return self._health.failing()

    @cached_property
    def _outage(self) -> LoggedOutage | None:
        return self._health.outage

    @property
    def is_throttled(self) -> bool:
        return self._health.is_throttled

    def progress(self, group_key: str) -> MessageProgress:
        key = self._key(group_key)
        now_ns, now_us = self._clock.now_ns(), self._clock.monotonic_us()
        outgoing = outgoing_of(self._delivery, key)
        queue = outgoing.queue if outgoing is not None and outgoing.awaits_permit else None
        paused_us = 0 if queue is None else queue.paused_until_us - now_us
        attempt = self._health.attempt_of(group_key)
        seen = seen_attempt(attempt, self._clock) if attempt and not attempt.is_abandoned(now_us) else None
        entry = self._nflog.peek(key)
        if seen and entry and seen.began_at_ns < writer_of(entry).at_ns <= now_ns + COLLISION_NS:
            seen = None  # Another node has delivered what fails or hangs here.
        is_throttled = seen is not None and seen.is_throttled
        return MessageProgress(
            is_on_its_way=outgoing is not None or attempt is not None,
            attempt=None if is_throttled else seen,
            undelivered=self._nflog.record_of(key).undelivered,
            is_refused=queue is not None and queue.is_dead,
            is_paced=is_throttled or (queue is not None and not queue.is_dead),
            paused_until_ns=now_ns + paused_us * 1000 if paused_us > 0 else None,
        )

    def is_queued(self, group: Group) -> bool:
        """Whether this node's notification of a group waits for a rate limit, which is no failure."""
        outgoing = outgoing_of(self._delivery, self._key(group.key)) if group.is_flushing else None
        if outgoing is None or not outgoing.is_only_queued:
            return False
        # A peer or an earlier process may have been throttled for longer than this one.
        return not (self._failing and self._failing.is_throttled)

    def why_late(self, group: Group) -> str:
        """Say why this node's notification of a group has not arrived; empty if none is late, or it is only queued."""
        if group.flushed_us is None or not (group.is_flushing or group.has_failed) or self.is_queued(group):
            return ""
        delivery, key, now_us = self._delivery, self._key(group.key), self._clock.monotonic_us()
        entry = self._nflog.peek(key)
        flushed_ago_ns = (now_us - group.flushed_us) * 1000
        if entry is not None and self._nflog.age_ns(key, entry, self._clock.now_ns()) <= flushed_ago_ns:
            return ""  # This node or a peer has delivered it since the flush began.
        attempt = self._health.attempt_of(group.key)
        if attempt is not None and attempt.began_us is not None:
            has_hung = group.has_failed and not attempt.is_queued(now_us)
            return attempt.why_overdue(now_us) or (NO_ANSWER if has_hung else "")
        outgoing, waiting = outgoing_of(delivery, key), delivery.context.outbox.places.get(key)
        is_held = outgoing and outgoing.awaits_permit and waiting and now_us - waiting.since_us >= HANG_US
        # A health record keeps only a few failed groups, so the error of another group has to do.
        if (group.has_failed or is_held) and (overdue := self._health.overdue(now_us)):
            _, latest = overdue[0]
            return latest.why_overdue(now_us)
        return "it waits in line" if is_held else ""

    def error(self, group: Group) -> str:
        """The error with which the integration is failing, or else a peer's error for a group's present flush.

        A rate limit is no error, whichever node the service has throttled.
        """
        if self.is_queued(group):
            return ""
        if self._failing is not None:
            error, outage = self._failing.error, self._outage
            is_own = outage is not None and (outage.group_key, outage.error) == (group.key, error)
            return error if is_own else f"it has failed for another group: {error}"
        if group.flushed_us is None:
            return ""
        flushed_ns = wall_ns(self._clock, group.flushed_us)
        # The peer's flush may have begun up to one interval before this node's.
        earliest_ns = max(flushed_ns - group.route.options.group_interval_ns, self.logged_ns(group.key))
        return self._health.error_before_end(group.key, earliest_ns)

    def began_to_fail_with(self, group_key: str) -> bool:
        """Whether the integration's outage began with this group, and after the group's last message."""
        outage = self._outage
        return (
            outage is not None
            and outage.group_key == group_key
            and outage.since_ns > self.logged_ns(group_key)
        )


class ReceiverReader:
    """A receiver of the active configuration. ``fallback`` is the name of its fallback, if it has one."""

    def __init__(self, pipeline: FlushPipeline, name: str) -> None:
        self.name = name
        self.min_age_ns = pipeline.min_age_ns if isinstance(pipeline, Pipeline) else 0
        self.integrations: list[IntegrationReader] = []
        self.fallbacks: list[IntegrationReader] = []
        """The integrations of its fallback."""
        self.fallback, self.fallback_after_ns = "", 0
        if not isinstance(pipeline, Pipeline):
            return
        self.pipeline = pipeline
        """This is only for the dry runs of this package."""
        self.integrations = [IntegrationReader(delivery, name, name) for delivery in pipeline.deliveries]
        self._fallback = fallback = pipeline.fallback if isinstance(pipeline, FallbackPipeline) else None
        if fallback is not None:
            self.fallback, self.fallback_after_ns = fallback.settings.receiver, fallback.settings.after_ns
            self.fallbacks = [IntegrationReader(each, name, self.fallback) for each in fallback.deliveries]

    @property
    def fails_or_throttles(self) -> bool:
        return any(integration.failure or integration.is_throttled for integration in self.integrations)

    def due_us(self, group: Group) -> int | None:
        """The monotonic time of a group's next flush."""
        if group.due_us is None:
            return None
        return group.due_us + int(group.timer.postponement_s(self.pipeline.context.nflog.has_collision) * 1e6)

    def escalation(self, group: Group) -> Escalation:
        return escalation_of(group)

    def has_alternates(self, group: Group) -> bool:
        """Whether other routes take a group's alerts to an escalation receiver at other hours."""
        return isinstance(group, EscalationGroup) and bool(group.primaries.hours.alternates)

    def is_fallback_in_use(self, group_key: str) -> bool:
        """Whether the fallback is in charge of a group, or has undelivered alerts of the group."""
        return (self._fallback is not None and self._fallback.is_in_charge(group_key)) or any(
            fallback.has_any(group_key) or fallback.progress(group_key).undelivered
            for fallback in self.fallbacks
        )

    def fallback_times_ns(self, group_key: str, flush_ns: int | None) -> tuple[int | None, int | None]:
        """See :meth:`amfast.notify.fallback.receiver.Fallback.times_ns`."""
        return (None, None) if self._fallback is None else self._fallback.times_ns(group_key, flush_ns)


def starts_after(group: Group, after_ns: int, now_ns: int) -> Generator[None, None, dict[int, int]]:
    """Find in steps, by hash, those starts that the senders of a group's alerts name which are after a time."""
    snapshot = yield from take_snapshot(group.rows, now_ns)
    alerts = snapshot.alerts()
    alerts = alerts.without(alerts.begun_before(after_ns + 1))
    starts_ns: dict[int, int] = {}
    for batch in batches(enumerate(alerts.hashes)):
        starts_ns |= {alert_hash: alerts.stored_at(position).starts_at_ns for position, alert_hash in batch}
        yield
    return starts_ns


def deliveries_state(dispatcher: Dispatcher) -> tuple[int, int, int]:
    """Return a value that changes when notifications begin or cease to fail, and when any node notifies."""
    failed = logged = flushing = 0
    for receiver, pipeline in dispatcher.pipelines().items():
        if not isinstance(pipeline, Pipeline):
            continue
        nflog = pipeline.context.nflog
        names = {receiver, *(delivery.logged_as or receiver for delivery in pipeline.all_deliveries)}
        logged += sum(map(nflog.changes_of, names)) + outages_version(nflog)
        for delivery in pipeline.deliveries:
            failed += delivery.health.failed_groups
            if delivery.health.failing():
                # In an outage that the log has already, a further group is undelivered as soon as it is flushed.
                flushing = dispatcher.flushes_in_progress()
    return failed, logged, flushing
