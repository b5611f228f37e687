"""Finds the integrations at which new alerts have waited long for their turn."""

from __future__ import annotations

from amfast.model.news import only
from amfast.notify.outbox import Outbox, Sending
from amfast.notify.renamed_groups import IntegrationKey
from amfast.queries.mutes import Mutes
from amfast.runtime.clock import Clock


async def backlogs(outbox: Outbox, mutes: Mutes, clock: Clock) -> list[IntegrationKey]:
    """A notification looks at its alerts only at its turn or the next flush, so those muted since are left out here."""
    deadline_us = mutes.search_deadline_us()

    async def has_unmuted_news(sending: Sending) -> bool:
        news = only(sending.due.alerts, sending.due.newly_firing() | sending.due.reminders)
        for position in range(len(news)):
            if not sending.is_backlog:
                return False  # It has had its turn during a pause, and its flush may have let the alerts go.
            if not await mutes.is_muted(news.labels_at(position), deadline_us):
                return True
            await clock.pause()
        return False

    found: set[IntegrationKey] = set()
    for key, by_group in list(outbox.sending.items()):
        for sending in list(by_group.values()):
            if key[1:] not in found and sending.is_backlog and await has_unmuted_news(sending):
                found.add(key[1:])
        await clock.pause()
    return sorted(found)
