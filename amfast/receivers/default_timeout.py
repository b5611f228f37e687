"""Cuts off a request that hangs, where the configuration sets no ``timeout``, so that it is repeated.

A server may also be merely slow, and Alertmanager waits for it until the next flush. So the kind's time holds only at
first: a message that has used it up gets more for each retry, and a server that has answered slowly gets more at once.
"""

import asyncio
from contextvars import ContextVar
from typing import Final

from amfast.model.notification import ANSWER_S, STEP_SHARE, Integration, Notification, NotifyError

UNHURRIED_S: Final[ContextVar[float | None]] = ContextVar("unhurried_s", default=None)
"""``ANSWER_S`` without the kind's time. A request that must not be repeated gains nothing from being cut off."""

_GROWTH: Final = 4
"""With this factor and the default ``group_interval``, the third attempt may take until the next flush."""
_MARGIN: Final = 2
"""An attempt gets this many times what the last successes took."""
_GROUPS_MAX: Final = 10_000


class DefaultTimeout:
    """Wraps an integration, and shortens ``ANSWER_S`` for its attempts."""

    def __init__(self, integration: Integration, timeout_s: float) -> None:
        self._integration = integration
        self._timeout_s = timeout_s
        self._lately_s = 0.0
        """How long the slowest of the last successes took. Each later success halves what an earlier one counts."""
        self._after_hang_s: dict[str, float] = {}
        """By group, the time for a message that has used up a shorter one. Quick answers to others do not take it."""
        self.kind = integration.kind
        self.index = integration.index
        self.send_resolved = integration.send_resolved

    def shown_text(self, notification: Notification) -> str:
        return self._integration.shown_text(notification)

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        if notification.notice is not None:  # A notice has a shorter time of its own.
            await self._integration.notify(notification)
            return
        group, now = notification.group_key, asyncio.get_running_loop().time
        limit_s = max(self._timeout_s, _MARGIN * self._lately_s, self._after_hang_s.get(group, 0))
        began_s, unhurried_s = now(), ANSWER_S.get()
        UNHURRIED_S.set(unhurried_s)
        ANSWER_S.set(min(limit_s, unhurried_s))
        try:
            await self._integration.notify(notification)
        except NotifyError:
            if limit_s < unhurried_s and now() - began_s >= STEP_SHARE * limit_s:
                self._note_hang(group, limit_s)
            raise
        finally:
            ANSWER_S.set(unhurried_s)
            UNHURRIED_S.set(None)
        self._after_hang_s.pop(group, None)
        self._lately_s = max(now() - began_s, self._lately_s / 2)

    def _note_hang(self, group: str, limit_s: float) -> None:
        if len(self._after_hang_s) >= _GROUPS_MAX:
            # So many hangs are the server's, so all messages get more time.
            self._after_hang_s.clear()
            self._lately_s = max(self._lately_s, limit_s)
        self._after_hang_s[group] = _GROWTH * limit_s
