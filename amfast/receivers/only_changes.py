"""Gives an integration only the alerts that have changed, for ``only_changes`` of ``amfast.yml``.

This happens behind deduplication, so the notification log, the history and the fallback go on seeing the whole group.
The status and the common labels stay those of the whole group too: one resolution must not read as the end of all, and
a channel or a recipient that a template takes from the common labels must not change from message to message.

Every message restarts ``repeat_interval``, so one flapping alert could keep the others out of sight for ever. Therefore
the notification log keeps the time of the last message with all alerts, and a change has all when that is too long ago.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from amfast.model.news import news_in, only
from amfast.model.notification import Integration, Notification
from amfast.receivers.texts import firing_labels

STILL_FIRING_LABEL: Final = "amfast_still_firing"
"""This route label counts the firing alerts that a message about a change does not list."""
_ALL_LISTED_AT: Final = "only_changes.all_listed_ns"
"""This key of ``Notification.kept`` has the time of the last message that listed all alerts."""


class OnlyChanges:
    """Wraps an integration. First messages and repeats pass as they are."""

    def __init__(self, integration: Integration) -> None:
        self._integration = integration
        self.kind = integration.kind
        self.index = integration.index

    @property
    def send_resolved(self) -> bool:
        return self._integration.send_resolved

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        changes = self._changes(notification)
        # An integration takes everything in ``kept`` for its own, and may clear it.
        listed_at = notification.kept.pop(_ALL_LISTED_AT, None)
        try:
            await self._integration.notify(changes)
            if len(changes.alerts) == len(notification.alerts):
                listed_at = str(notification.now_ns)
        finally:
            if listed_at is not None:
                notification.kept[_ALL_LISTED_AT] = listed_at
            # The other notes of an attempt are containers, which the copy shares.
            notification.trouble, notification.announced_rate = changes.trouble, changes.announced_rate

    def _changes(self, notification: Notification) -> Notification:
        if not self.send_resolved:
            # The log has resolutions that were never sent. One that is handed over all the same is news.
            notification = replace(notification, known_resolved=())
        news = news_in(notification)
        if not (news and notification.known_firing) or _is_reminder_due(notification):
            return notification
        whole = notification.alerts
        changed = only(whole, news)
        counts = firing_labels(whole) | {STILL_FIRING_LABEL: str(len(whole.firing) - len(changed.firing))}
        route_labels = dict(sorted({**notification.route_labels, **counts}.items()))
        return replace(notification, alerts=changed, whole_group=whole, route_labels=route_labels)


def _is_reminder_due(notification: Notification) -> bool:
    """Whether the last message with all alerts is too old. It is if its time is unknown, or from a clock far ahead."""
    if notification.repeat_after_ns is None:
        return False
    try:
        listed_ns = int(notification.kept[_ALL_LISTED_AT])
    except (KeyError, ValueError):
        return True
    return abs(notification.now_ns - listed_ns) > notification.repeat_after_ns
