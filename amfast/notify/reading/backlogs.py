"""Finds the integrations at which new alerts or throttled messages have been queued for long."""

from collections.abc import Awaitable, Callable

from amfast.model.flush_alerts import only
from amfast.model.labels import Labels
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.sending.outbox import Outbox, Sending
from amfast.runtime.clock import Clock


async def backlogs(
    outbox: Outbox, is_muted: Callable[[Labels], Awaitable[bool]], clock: Clock
) -> dict[IntegrationName, bool]:
    """Return the integrations at which unmuted alerts are queued, and for each whether the wait is long.

    A notification refreshes its alerts only with a permit or at the next flush, so it may still have muted alerts.
    A throttled notification counts whatever its alerts are, until it is sent or dropped.
    """

    async def has_unmuted_changes(sending: Sending) -> bool:
        changes = only(sending.due.alerts, sending.due.newly_firing() | sending.due.reminders)
        for position in range(len(changes)):
            if not sending.is_backlog:
                return False  # The notification has left the queue meanwhile, and its alerts may be released.
            if not await is_muted(changes.labels_at(position)):
                return True
            await clock.pause()
        return False

    is_long: dict[IntegrationName, bool] = {}
    for key, of_key in list(outbox.sending.items()):
        for sending in of_key:
            is_worse = (
                sending.is_long_backlog > is_long[key[1:]] if key[1:] in is_long else sending.is_backlog
            )
            if is_worse and await has_unmuted_changes(sending):
                is_long[key[1:]] = sending.is_long_backlog
            elif sending.is_throttled_backlog:
                is_long.setdefault(key[1:], False)
        await clock.pause()
    return dict(sorted(is_long.items()))
