"""The body of a long post of alerts, which its handler reads while it arrives.

vmalert posts all alerts of a rule in one request, which may be larger than the node's memory. So the connection reads
only while the handler waits for more, and TCP holds the sender back meanwhile.
"""

import asyncio
from collections.abc import Callable


class UploadBrokenOff(Exception):  # noqa: N818 - it stands for a response
    """The rest of a body will not come. The client gets the status and the text, if it still listens."""

    def __init__(self, status: int, text: bytes) -> None:
        super().__init__(status, text)
        self.status = status
        self.text = text


class Upload:
    """Passes bytes from a connection to a handler.

    ``on_wanted`` is called when the handler begins to wait, with the number of bytes that have left its memory.
    """

    def __init__(self, on_wanted: Callable[[int], None]) -> None:
        self._on_wanted = on_wanted
        self._unread = bytearray()
        self._wanted_bytes = 0
        self._arrived = asyncio.Event()
        self._refusal: tuple[int, bytes] | None = None
        self.held_bytes = 0
        """So much of the body is here or with the handler."""
        self.is_complete = False

    # For the connection

    @property
    def is_wanted(self) -> bool:
        """Whether the handler waits for more than has come."""
        return len(self._unread) < self._wanted_bytes

    def add(self, data: bytes | bytearray) -> None:
        self._unread += data
        self.held_bytes += len(data)
        if not self.is_wanted:
            self._arrived.set()

    def complete(self) -> None:
        self.is_complete = True
        self._arrived.set()

    def break_off(self, status: int, text: bytes) -> None:
        self._refusal = status, text
        self._arrived.set()

    # For the handler

    async def read_on(self, kept_bytes: int) -> bytes:
        """Return the next bytes, or none at the end. Raises UploadBrokenOff after the last that have come.

        The handler still has ``kept_bytes`` of the earlier ones, and will go over them again. It gets at least as many
        new ones, so that an alert of any length costs linear time.
        """
        released_bytes = self.held_bytes - len(self._unread) - kept_bytes
        self.held_bytes -= released_bytes
        self._wanted_bytes = max(kept_bytes, 1)
        self._on_wanted(released_bytes)
        while self.is_wanted and not self.is_complete and self._refusal is None:
            self._arrived.clear()
            await self._arrived.wait()
        self._wanted_bytes = 0
        if not self._unread and self._refusal is not None:
            raise UploadBrokenOff(*self._refusal)
        data, self._unread = bytes(self._unread), bytearray()
        return data
