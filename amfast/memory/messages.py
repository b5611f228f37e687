"""Has large messages made in turns, each within the memory that the earlier ones have left.

Making a message takes twenty times its size, and pauses. Two hundred groups of a flood would all do so at once, and a
small page would queue behind each of them at every pause. So an integration makes one large message of an
``alertname`` at a time. The turn and its claim end when the message waits for its service.
"""

import asyncio
from collections.abc import Awaitable, Callable, Hashable
from contextlib import ExitStack
from weakref import WeakValueDictionary

from amfast.memory import FEW_CHARS, HELD_LINE, LEAST_CHARS
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import BYTES_PER_CHAR, MESSAGE_BYTES
from amfast.model.flush_alerts import Alerts
from amfast.model.severity import urgency_of


class MessageTurns:
    """Gives out the turns of all integrations of a node."""

    def __init__(self, budget: MemoryBudget) -> None:
        self.budget = budget
        self._locks: WeakValueDictionary[Hashable, asyncio.Lock] = WeakValueDictionary()

    def turn_for(self, integration: object, alerts: Alerts, *, is_fitted: bool) -> MessageTurn | None:
        """The turn of a message; None if it is small. It ``is_fitted`` if its service has a limit."""
        if (text_bytes := alerts.text_bytes()) <= FEW_CHARS:
            return None
        name, urgency = next(alerts.values_of("alertname")), urgency_of(next(alerts.values_of("severity")))
        lock = self._locks.setdefault((integration, name, urgency), asyncio.Lock())
        wanted_bytes = BYTES_PER_CHAR * text_bytes
        return MessageTurn(self.budget, lock, min(wanted_bytes, MESSAGE_BYTES) if is_fitted else wanted_bytes)


class MessageTurn:
    """The turn of one attempt, which it takes whenever it renders."""

    def __init__(self, budget: MemoryBudget, lock: asyncio.Lock, wanted_bytes: int) -> None:
        self._budget = budget
        self._lock = lock
        self._wanted_bytes = wanted_bytes
        self._held: ExitStack | None = None
        self.on_end: Callable[[], None] = lambda: None
        """This drops what only the making has needed."""
        self.affordable_chars = LEAST_CHARS
        """How long a text may be, as of when the turn was last taken."""

    async def take(self) -> None:
        """Wait for the turn, unless the attempt has it."""
        if self._held is None:
            await self._lock.acquire()
            self._held = ExitStack()
            self._held.callback(self._lock.release)
            # A message stays for as long as its service is down, so it leaves more than other work does.
            self.affordable_chars = max(
                self._budget.affordable_bytes(HELD_LINE) // BYTES_PER_CHAR, LEAST_CHARS
            )
            self._held.enter_context(self._budget.claim(self._wanted_bytes))

    async def __aenter__(self) -> None:
        await self.take()

    async def __aexit__(self, *_: object) -> None:
        self.end()

    async def pause(self, pause: Callable[[], Awaitable[None]]) -> None:
        """Pause in a rendering. One that follows a request takes the turn again."""
        await self.take()
        await pause()

    def end(self) -> None:
        if self._held is not None:
            self._held.close()
            self._held = None
            self.on_end()
