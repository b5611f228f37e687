"""Finds the integrations at which new alerts have waited long for their turn."""

from __future__ import annotations

from typing import Final

from amfast.daemon.mutes import Mutes
from amfast.model.labels import Labels, label_key
from amfast.model.news import only
from amfast.notify.outbox import Outbox, Sending
from amfast.notify.renamed_groups import IntegrationKey
from amfast.runtime.clock import Clock

_SEARCH_US: Final = 1_000_000
"""After this time no long search for a mute is awaited, and its alert counts as not muted."""


async def backlogs(outbox: Outbox, mutes: Mutes, clock: Clock) -> list[IntegrationKey]:
    """A notification looks at its alerts only at its turn or the next flush, so those muted since are left out here."""
    deadline_us = clock.monotonic_us() + _SEARCH_US

    async def is_muted(labels: Labels) -> bool:
        key = label_key(labels)
        matching, _ = await mutes.silences.search(labels, key, deadline_us)
        if mutes.silences.active(matching):
            return True
        inhibition, _ = await mutes.inhibitor.search(labels, key, deadline_us)
        return inhibition is not None

    async def has_unmuted_news(sending: Sending) -> bool:
        news = only(sending.due.alerts, sending.due.newly_firing() | sending.due.reminders)
        for position in range(len(news)):
            if not sending.is_backlog:
                return False  # It has had its turn during a pause, and its flush may have let the alerts go.
            if not await is_muted(news.labels_at(position)):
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
