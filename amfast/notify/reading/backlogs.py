"""Finds the integrations at which new alerts or throttled messages have waited long for their turn."""

from collections.abc import Awaitable, Callable

from amfast.model.labels import Labels
from amfast.model.news import only
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.sending.outbox import Outbox, Sending
from amfast.runtime.clock import Clock


async def backlogs(
    outbox: Outbox, is_muted: Callable[[Labels], Awaitable[bool]], clock: Clock
) -> dict[IntegrationName, bool]:
    """Return the integrations at which alerts have waited and are not muted, and for each whether that is long.

    A notification looks at its alerts only at its turn or the next flush, so it may still have alerts that are muted.
    One that the service has throttled counts whatever it holds, until it is sent or dropped.
    """

    async def has_unmuted_changes(sending: Sending) -> bool:
        news = only(sending.due.alerts, sending.due.newly_firing() | sending.due.reminders)
        for position in range(len(news)):
            if not sending.is_backlog:
                return False  # It has had its turn during a pause, and its flush may have let the alerts go.
            if not await is_muted(news.labels_at(position)):
                return True
            await clock.pause()
        return False

    is_long: dict[IntegrationName, bool] = {}
    for key, of_key in list(outbox.sending.items()):
        for sending in of_key:
            is_news = sending.is_long_backlog > is_long[key[1:]] if key[1:] in is_long else sending.is_backlog
            if is_news and await has_unmuted_changes(sending):
                is_long[key[1:]] = sending.is_long_backlog
            elif sending.is_throttled_backlog:
                is_long.setdefault(key[1:], False)
        await clock.pause()
    return dict(sorted(is_long.items()))
