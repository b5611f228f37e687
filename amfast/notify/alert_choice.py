"""Chooses the alerts of one integration's message.

The stages decide for the whole receiver. What is added or left out here depends on what this integration has got.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Final

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import MARGIN_US, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.news import only
from amfast.notify.acknowledged import with_acknowledged
from amfast.notify.ledger import IntegrationLedger
from amfast.notify.log.entries import firing_in, resolved_in
from amfast.notify.log.log_keys import Key
from amfast.notify.relapses import (
    ends_among_sent,
    recovered_ns,
)

LOOK_AGAIN_US: Final = 10_000_000
"""After a start, a group in which only doubted alerts fire is flushed this often, to see whether they are repeated."""


def choose_alerts(
    ledger: IntegrationLedger, key: Key, flush: Flush, alerts: Alerts, entry: EntryFields | None
) -> Alerts:
    """The alerts that a message may have, given those that have passed the stages."""
    nflog, restored = ledger.context.nflog, ledger.context.restored
    send_resolved = ledger.integration.send_resolved
    if (acknowledged := flush.acknowledged) is not None:
        notified = [] if entry is None else list(entry.firing)
        if send_resolved:
            notified += nflog.omitted(key)
        notified += ledger.relapsed(flush)
        # A message that is sent anyway lists all, unless that would escalate them.
        if not (flush.is_escalation or flush.fallback_for):
            notified += acknowledged.firing
        alerts = with_acknowledged(alerts, acknowledged, notified)
    unmuted = alerts
    if restored.downtimes:
        alerts = _without_doubted(ledger, key, flush, alerts, entry)
    if flush.maybe_inhibited:
        held = flush.maybe_inhibited.difference(firing_in(entry))
        if not (ledger.logged_as or flush.is_escalation):
            nflog.unannounced.add(key, held - nflog.omitted(key), flush.next_us)
        alerts = without_hashes(alerts, held)
    if flush.unconfirmed:
        alerts = _without_unconfirmed(ledger, key, flush, alerts, unmuted, entry)
    if flush.is_escalation and alerts.resolved:
        # A receiver with ``min_age`` may have escalated an alert to another integration only.
        unknown = frozenset(alerts.resolved).difference(ledger.notified(flush), resolved_in(entry))
        alerts = without_hashes(alerts, unknown) if unknown else alerts
    if ledger.only_changes and entry is not None and alerts.resolved:
        alerts = without_hashes(alerts, old_recoveries(ledger, key, alerts, entry))
    return alerts


def _without_doubted(
    ledger: IntegrationLedger, key: Key, flush: Flush, alerts: Alerts, entry: EntryFields | None
) -> Alerts:
    """Leave out the alerts from disk that may have resolved, and have the group look again for their repeats."""
    context = ledger.context
    pending = context.nflog.pending_resolved
    trusted, has_lapsed = context.restored.trusted(
        alerts, entry, pending.of(key), lists_all=not (ledger.logged_as or flush.is_escalation)
    )
    if len(trusted) < len(alerts) and entry is not None and ledger.integration.send_resolved:
        # The next entry will lack the notified ones among them, whose resolution is still owed.
        left_out = frozenset(alerts.firing).difference(trusted.firing).intersection(entry.firing)
        pending.keep(key, pending.of(key) | left_out, flush.next_us)
    if len(trusted) < len(alerts) and not (ledger.logged_as or flush.is_escalation):
        heard_of = ledger.notified(flush).union(resolved_in(entry))
        if overtaken := context.restored.overtaken(alerts) - heard_of:
            context.nflog.unannounced.add(key, overtaken, flush.next_us)
    left_us = (context.restored.doubted_until_ns - context.clock.now_ns()) // 1000
    if (has_lapsed or len(trusted) < len(alerts)) and left_us > 0:
        # Once something is notified, further flushes out of turn would page for every change of the group.
        has_trusted_firing = trusted.firing and not has_lapsed
        wait_us = left_us if has_trusted_firing else min(left_us, LOOK_AGAIN_US)
        flush.group.flush_by(context.clock.monotonic_us() + wait_us + MARGIN_US)
    return trusted


def _without_unconfirmed(
    ledger: IntegrationLedger,
    key: Key,
    flush: Flush,
    chosen: Alerts,
    unmuted: Alerts,
    entry: EntryFields | None,
) -> Alerts:
    """Leave out the unconfirmed alerts that would be news, unless their first notification was due before.

    As with Alertmanager, the real resolution of another alert may then close the group's incident. If that stayed open,
    the group's next outage would ring nobody.
    """
    nflog = ledger.context.nflog
    unconfirmed = flush.unconfirmed.intersection(unmuted.hashes) - nflog.unannounced.of(key)
    unchanged = frozenset(chosen.firing).intersection(firing_in(entry))
    unchanged |= frozenset(chosen.resolved).intersection(resolved_in(entry))
    chosen = without_hashes(chosen, unconfirmed - unchanged)
    notified = nflog.omitted(key).union(firing_in(entry))
    if ledger.integration.send_resolved:
        nflog.pending_resolved.add(key, (unconfirmed & notified) - unchanged, flush.next_us)
    return chosen


def old_recoveries(ledger: IntegrationLedger, key: Key, alerts: Alerts, entry: EntryFields) -> list[int]:
    """The resolutions that Prometheus sends again for 15 minutes after they were notified."""
    nflog = ledger.context.nflog
    hashes = frozenset(alerts.resolved).difference(
        entry.firing, nflog.omitted(key), nflog.unannounced.of(key)
    )
    if not hashes:
        return []
    unknown = only(alerts, hashes)
    ends = zip(unknown.hashes, unknown, strict=True)
    return [alert_hash for alert_hash, alert in ends if alert.ends_at_ns < entry.timestamp_ns]


def without_resent(
    ledger: IntegrationLedger, key: Key, alerts: Alerts, entry: EntryFields | None
) -> Collection[int]:
    """The resolved alerts, except those whose resolution was already sent in a message before the last one.

    Prometheus sends a resolution again for 15 minutes. Behind a load balancer that reaches some nodes only, so the
    entry of a peer may lack it.
    """
    unlogged = frozenset(alerts.resolved).difference(resolved_in(entry))
    if not unlogged or not (sent_ns := recovered_ns(ledger.context.nflog, key, unlogged)):
        return alerts.resolved
    return frozenset(alerts.resolved) - ends_among_sent(alerts, sent_ns)


def alerts_to_send(
    ledger: IntegrationLedger, flush: Flush, alerts: Alerts, entry: EntryFields | None
) -> Alerts:
    """The alerts of a message, which may lack resolved ones that its entry in the log has."""
    if not ledger.integration.send_resolved:
        return alerts.still_firing()
    if flush.lingering and entry is not None:
        # The new entry keeps them all the same, or a resolution that is posted again would be sent again.
        already_sent = flush.lingering.intersection(alerts.resolved, entry.resolved)
        return without_hashes(alerts, already_sent) or alerts
    return alerts


def without_hashes(alerts: Alerts, hashes: Iterable[int]) -> Alerts:
    """Leave out the alerts with these hashes."""
    gone = frozenset(hashes)
    return alerts.without(
        [position for position, alert_hash in enumerate(alerts.hashes) if alert_hash in gone]
    )
