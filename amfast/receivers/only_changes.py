"""Gives an integration only the alerts that have changed, for ``only_changes`` of ``amfast.yml``.

This happens behind deduplication, so the notification log and the fallback go on seeing the whole group.
The status and the common labels stay those of the whole group too: one resolution must not read as the end of all, and
a channel or a recipient that a template takes from the common labels must not change from message to message.

``repeat_interval`` counts from the last message with all alerts, whose time the notification log keeps. Otherwise one
flapping alert could keep the others out of sight for ever.
"""

from copy import replace
from typing import Final

from amfast.model.flush_alerts import only
from amfast.model.news import news_in
from amfast.model.notification import Integration, Notification
from amfast.receivers.texts import firing_labels

STILL_FIRING_LABEL: Final = "amfast_still_firing"
"""This route label counts the firing alerts that a message about a change does not list."""


class OnlyChanges:
    """Wraps an integration. First messages, repeats and notices pass as they are."""

    def __init__(self, integration: Integration) -> None:
        self._integration = integration
        self.kind = integration.kind
        self.index = integration.index

    @property
    def send_resolved(self) -> bool:
        return self._integration.send_resolved

    def shown_text(self, notification: Notification) -> str:
        return self._integration.shown_text(self._changes(notification))

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        if notification.notice is not None:
            await self._integration.notify(notification)
            return
        changes = self._changes(notification)
        has_left_out = len(changes.alerts) < len(notification.alerts)
        notification.listed = frozenset(changes.alerts.hashes) if has_left_out else None
        changes.built = notification.built
        try:
            await self._integration.notify(changes)
        finally:
            # The other notes of an attempt are containers, which the copy shares.
            notification.trouble = changes.trouble
            notification.announced_rate = changes.announced_rate
            notification.built = changes.built
            notification.is_cut = changes.is_cut
            notification.is_edited = changes.is_edited

    def _changes(self, notification: Notification) -> Notification:
        if not self.send_resolved:
            # The log has resolutions that were never sent, so any resolution that does get here counts as news.
            notification = replace(notification, known_resolved=())
        news = news_in(notification)
        if not (news and notification.known_firing) or notification.is_repeat_due:
            return notification
        whole = notification.alerts
        changed = only(whole, news)
        counts = firing_labels(whole) | {STILL_FIRING_LABEL: str(len(whole.firing) - len(changed.firing))}
        route_labels = dict(sorted({**notification.route_labels, **counts}.items()))
        return replace(notification, alerts=changed, whole_group=whole, route_labels=route_labels)
