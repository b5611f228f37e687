"""Says what one integration has been told of a group's alerts, and which alerts are news to it again.

The answers come from the notification log, so they cover the messages of all nodes. Nothing is sent here.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Literal

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Acknowledged, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.news import only
from amfast.model.notification import Integration, Need
from amfast.notify.acknowledged import reminders
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.log.entries import firing_in
from amfast.notify.log.log_keys import Key, log_key
from amfast.notify.log.receiver_data import (
    all_listed_ns,
    surely_firing_in,
)
from amfast.notify.relapses import (
    of_present_incidents,
    owed_to_fallback,
    recovered_ns,
    relapsed,
    to_correct,
    unlogged_ends,
)

_NOTHING: frozenset[int] = frozenset()
LastWord = Literal["firing", "resolved", "fired", "muted"]
"""An integration without ``send_resolved`` knows only that an alert has fired. A muted one was notified before."""


class IntegrationLedger:
    """One integration's view of the notification log. :class:`amfast.notify.sending.delivery.Delivery` sends.

    :class:`amfast.notify.sending.delivery.DeliveryTarget` explains the settings.
    """

    def __init__(
        self,
        integration: Integration,
        context: DeliveryContext,
        logged_as: str,
        key_suffix: str,
        *,
        only_changes: bool,
    ) -> None:
        self.integration = integration
        self.context = context
        self.logged_as = logged_as
        self.key_suffix = key_suffix
        self.only_changes = only_changes
        self.stands_in_for: Sequence[IntegrationLedger] = ()
        """For an integration of a fallback, those of the receiver that is notified first."""
        self.corrects: Sequence[IntegrationLedger] = ()
        """Without ``send_resolved``, the integrations of its fallback that have it (``relapses.py``)."""

    def key(self, flush: Flush) -> Key:
        """The key of a group's entry in the notification log."""
        integration = self.integration
        return log_key(flush.group_key, self.logged_as or flush.receiver, integration.kind, integration.index)

    def key_of(self, group_key: str, receiver: str) -> Key:
        """The same key, for a group that is not being flushed."""
        integration = self.integration
        return log_key(group_key, self.logged_as or receiver, integration.kind, integration.index)

    # What it has got

    def notified(self, flush: Flush) -> frozenset[int]:
        """The alerts that the integration has got as firing, or that wait for its destination."""
        nflog = self.context.nflog
        key = self.key(flush)
        entry = nflog.peek(key)
        return nflog.omitted(key).union(firing_in(entry), nflog.unannounced.of(key))

    def recovered_ns(self, flush: Flush, alerts: Alerts) -> dict[int, int]:
        """See :func:`amfast.notify.relapses.recovered_ns`."""
        if not self.integration.send_resolved:
            return {}
        return recovered_ns(self.context.nflog, self.key(flush), frozenset(alerts.firing))

    def last_words(self, group_key: str, receiver: str, since_ns: Mapping[int, int]) -> dict[int, LastWord]:
        """What the integration has last got of some alerts. By hash, ``since_ns`` rules out older resolutions."""
        nflog = self.context.nflog
        integration = self.integration
        hashes = frozenset(since_ns)
        key = self.key_of(group_key, receiver)
        muted = hashes & nflog.pending_resolved.of(key)
        words: dict[int, LastWord] = dict.fromkeys(muted, "muted")
        if (entry := nflog.peek(key)) is None:
            return words
        hashes -= muted
        firing = hashes.intersection(entry.firing)
        sent_ns = recovered_ns(nflog, key, hashes)
        resolved = [alert_hash for alert_hash, at_ns in sent_ns.items() if at_ns >= since_ns[alert_hash]]
        if not integration.send_resolved:
            words.update(dict.fromkeys((*firing, *resolved), "fired"))
            return words
        words.update(dict.fromkeys(firing, "firing"))
        words.update(dict.fromkeys(resolved, "resolved"))
        return words

    def outdated(
        self, group_key: str, receiver: str, starts: Mapping[int, tuple[int, int]], *, is_first: bool
    ) -> set[int]:
        """The alerts whose present incidents began after the integration was last told that they fire.

        ``starts`` gives by hash when the incident began, and the start that its sender names. A receiver that
        ``is_first`` to be notified, and has got a resolution, also gets the next incident of an acknowledged alert.
        """
        context = self.context
        key = self.key_of(group_key, receiver)
        if (entry := context.nflog.peek(key)) is None:
            return set()
        notified_ns = dict.fromkeys(starts.keys() & entry.firing, entry.timestamp_ns)
        if not (is_first and self.integration.send_resolved):
            notified_ns |= recovered_ns(context.nflog, key, frozenset(starts))
        return {
            alert_hash
            for alert_hash, at_ns in notified_ns.items()
            if context.restored.is_new_incident(*starts[alert_hash], at_ns, context.started_ns)
        }

    def still_knows(self, flush: Flush, alerts: Alerts) -> dict[int, Need]:
        """The firing alerts of its fallback's flush that this integration has got before, with their needs."""
        entry = self.context.nflog.peek(self.key_of(flush.group_key, flush.fallback_for))
        if entry is None:
            return {}
        paged = frozenset(alerts.firing).intersection(entry.firing) - self.new_incidents(alerts, entry)
        reminded = paged & reminders(flush, entry.timestamp_ns)
        return dict.fromkeys(paged, Need.PAGED) | dict.fromkeys(reminded, Need.REMINDED)

    def next_repeat_ns(self, flush: Flush) -> int | None:
        """The time after a flush at which the repeat interval of the last notification is over; None if it is."""
        nflog = self.context.nflog
        key = self.key(flush)
        entry = nflog.peek(key)
        if entry is None:
            return None
        left_ns = flush.repeat_interval_ns - self._listed_ago_ns(key, entry, flush.now_ns)
        return flush.now_ns + left_ns + 1 if left_ns >= 0 else None

    def _listed_ago_ns(self, key: Key, entry: EntryFields, now_ns: int) -> int:
        """The age of the last message that listed all alerts, from which the repeat interval counts."""
        age_ns = self.context.nflog.age_ns(key, entry, now_ns)
        if entry.receiver_data:
            age_ns += entry.timestamp_ns - all_listed_ns(entry)
        return age_ns

    # What is news again

    def has_muted_news(self, flush: Flush) -> bool:
        """Whether a muted alert has resolved or relapsed, which may matter although none has passed the stages."""
        acknowledged = flush.acknowledged
        if acknowledged is not None and (acknowledged.firing != acknowledged.hashes or self.relapsed(flush)):
            return True
        return self._has_muted_resolution(flush)

    def _has_muted_resolution(self, flush: Flush) -> bool:
        """Whether a muted alert is resolved that the log has as firing, and the log must forget it.

        Without ``send_resolved`` the group forgets a resolved alert even if it is muted. If the log kept it as firing,
        nobody would be notified when it fires again.
        """
        if self.integration.send_resolved or not flush.muted_resolved:
            return False
        entry = self.context.nflog.peek(self.key(flush))
        return entry is not None and not frozenset(entry.firing).isdisjoint(flush.muted_resolved)

    def relapsed(self, flush: Flush) -> frozenset[int]:
        """See :func:`amfast.notify.relapses.relapsed`."""
        if (acknowledged := flush.acknowledged) is None:
            return _NOTHING
        self._inherit_acknowledged(flush)
        nflog = self.context.nflog
        key = self.key(flush)
        if not self.integration.send_resolved:
            corrected = of_present_incidents(acknowledged, self._to_correct(flush, acknowledged.firing))
            return owed_to_fallback(nflog, key, acknowledged).union(
                corrected, flush.fired_again & acknowledged.owed
            )
        hashes = relapsed(nflog, key, acknowledged, is_first=not (self.logged_as or flush.is_escalation))
        if hashes and self.stands_in_for:
            return hashes - self._left_to_first(flush, acknowledged, hashes)
        return hashes

    def _inherit_acknowledged(self, flush: Flush) -> None:
        """At a group's first flush, take over what was notified of its acknowledged alerts under another key."""
        if flush.number == 1 and flush.acknowledged is not None:
            renamed_groups = self.context.outbox.renamed_groups
            resolving = [self] if self.integration.send_resolved else self.corrects
            for ledger in resolving:
                renamed_groups.inherit_heard(ledger.key(flush), flush, flush.acknowledged.hashes)

    def _to_correct(self, flush: Flush, firing: Collection[int]) -> dict[int, int]:
        """See :func:`amfast.notify.relapses.to_correct`."""
        if not self.corrects:
            return {}
        fallback_keys = [stand_in.key(flush) for stand_in in self.corrects]
        return to_correct(self.context.nflog, self.key(flush), fallback_keys, frozenset(firing))

    def _left_to_first(
        self, flush: Flush, acknowledged: Acknowledged, hashes: frozenset[int]
    ) -> frozenset[int]:
        """The relapses that a fallback need not get, because each first integration has got them or will try to.

        If such an attempt fails, the fallback gets the relapse like any other alert.
        """
        nflog = self.context.nflog
        owner = flush.fallback_for or flush.receiver
        sent_ns = recovered_ns(nflog, self.key(flush), hashes - acknowledged.owed)
        hashes = frozenset(sent_ns)
        for first in self.stands_in_for:
            if first.corrects:
                continue
            entry = nflog.peek(key := first.key_of(flush.group_key, owner))
            firing = () if entry is None else entry.firing
            paged_ns = 0 if entry is None else entry.timestamp_ns
            paged = frozenset(
                alert_hash for alert_hash in hashes.intersection(firing) if paged_ns > sent_ns[alert_hash]
            )
            hashes = paged.union(recovered_ns(nflog, key, hashes))
        return hashes

    def returned(self, alerts: Alerts, entry: EntryFields | None) -> frozenset[int]:
        """The alerts that have ended and fire again, and are a reason to notify although the entry has them as firing.

        Alertmanager leaves new incidents to the next repeat. Without ``send_resolved`` that is an everyday case, so it
        stays unless somebody is on call for the alert. A fallback gets them only when it is due.
        """
        if self.integration.send_resolved:
            return self.new_incidents(alerts, entry)
        if self.logged_as or entry is None:
            return _NOTHING
        on_call = self.new_incidents(alerts, entry, self.context.is_on_call)
        return on_call | self._back_after_late_page(alerts, entry) | self._back_among_copies(alerts, entry)

    def _back_after_late_page(self, alerts: Alerts, entry: EntryFields) -> frozenset[int]:
        """The firing alerts that were over when the entry's message announced them. Alertmanager's may lack them."""
        if not self.context.nflog.notes_of(entry):
            return _NOTHING
        return frozenset(alerts.firing).intersection(entry.firing) - surely_firing_in(entry)

    def _back_among_copies(self, alerts: Alerts, entry: EntryFields) -> frozenset[int]:
        """The posted alerts that have begun anew while only copies from members have kept firing.

        Alertmanager has no copies, so it would have found the group over and have cleared the entry.
        """
        earlier = alerts.begun_before(entry.timestamp_ns + 1)
        if len(earlier) == len(alerts) or (run_out := self.context.run_out) is None:
            return _NOTHING
        firing = frozenset(alerts.firing)
        anew = frozenset(alerts.without(earlier).firing)
        if anew == firing or anew.isdisjoint(entry.firing):
            return _NOTHING
        posted = firing.intersection(
            alert_hash
            for position, alert_hash in enumerate(alerts.hashes)
            if not run_out.copies.is_shared_copy(alerts.stored_at(position))
        )
        return posted.intersection(entry.firing) if posted <= anew else _NOTHING

    def new_incidents(
        self, alerts: Alerts, entry: EntryFields | None, is_wanted: Callable[[Labels], bool] = bool
    ) -> frozenset[int]:
        """The alerts of a new incident that the entry still has as firing, because no resolution was sent.

        A node that senders reach late takes old alerts for new incidents, so their starts have to be later too. Only a
        fallback goes by the incident alone: there a copy is better than an outage hidden by a start that is used again.
        """
        if entry is None:
            return _NOTHING
        earlier = [] if self.logged_as else alerts.begun_before(entry.timestamp_ns + 1)
        if len(earlier) == len(alerts):
            return _NOTHING
        context = self.context
        later = only(alerts.without(earlier).still_firing(), frozenset(entry.firing))
        return frozenset(
            alert_hash
            for alert_hash, began_ns, alert in zip(
                later.hashes, later.incidents_ns(0, len(later)), later, strict=True
            )
            if context.restored.is_new_incident(
                began_ns, alert.starts_at.ns, entry.timestamp_ns, context.started_ns
            )
            and is_wanted(alert.labels)
        )

    def _fired_again(
        self, flush: Flush, firing: Collection[int], entry: EntryFields | None
    ) -> frozenset[int]:
        """The alerts that have ended and are news again, although the entry has them as firing.

        They stay so while they wait, even if the fallback gets them meanwhile. They would else count as never arrived.
        """
        if entry is None:
            return _NOTHING
        nflog = self.context.nflog
        is_told_by_first = self.logged_as and not self.integration.send_resolved
        hashes = flush.fired_again if is_told_by_first else unlogged_ends(nflog, entry)
        if self.corrects:
            hashes = hashes.union(self._to_correct(flush, firing), nflog.unannounced.of(self.key(flush)))
        return hashes.intersection(firing, entry.firing) if hashes else _NOTHING
