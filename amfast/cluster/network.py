"""The protocol through which a node uses the network: real sockets in production, a simulated one in tests."""

import asyncio
from collections.abc import Callable
from typing import Protocol

from amfast._ext.gossip.swim import Core, StreamMessage
from amfast.cluster.long_messages import LongMessage


class Stream(Protocol):
    """The accepting side of one TCP stream."""

    on_answer: Callable[[bytes], object]
    """This callback gets an answer that was not ready at once. The caller of :meth:`feed` sets it."""
    transport: asyncio.ReadTransport | None
    """The stream pauses this while it cannot afford more bytes. The caller of :meth:`feed` sets it."""
    is_kept: bool
    """If this is true after an answer, the stream stays open for the peer's next request."""

    def feed(self, data: bytes) -> bytes | None:
        """Feed received bytes, and return the answer, which may be empty. The stream then closes unless it is kept.

        Returns None if more bytes are needed, or if :attr:`on_answer` gets the answer later.
        """
        ...

    def close(self) -> None:
        """Release the stream after it has ended, with or without an answer."""
        ...


class Handler(Protocol):
    """Handles what arrives from the network."""

    def on_readable(self) -> None:
        """Fetch the waiting datagrams with :meth:`Network.receive`, and :meth:`pump`."""
        ...

    def datagram(self, packet: bytes, ip: bytes, port: int) -> None:
        """Handle one datagram. The network calls :meth:`pump` after the last one that was waiting."""
        ...

    def pump(self) -> None:
        """Send the answers to the datagrams."""
        ...

    def accept(self) -> Stream | None:
        """Return a stream for a peer that has connected, or None to refuse it."""
        ...


class Network(Protocol):
    """The network as one node uses it. IP addresses are 4 or 16 bytes in network order."""

    def bind(self, ip: bytes, port: int) -> int:
        """Bind the address for UDP and TCP, and return the port. Raises AmfastError."""
        ...

    async def listen(self, handler: Handler) -> None:
        """Begin to pass on what arrives. Raises AmfastError."""
        ...

    def receive(self, core: Core, now_us: int, /) -> None:
        """Give the core the datagrams that are already here, up to a limit, so that other work gets its turn."""
        ...

    def send(self, core: Core, /) -> None:
        """Send the datagrams that the core has ready. Those that cannot be sent are lost."""
        ...

    async def exchange(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        """Connect, write, and read one message. Raises OSError (TimeoutError included) and RemoteError.

        A long message is returned without its state, which goes to ``long``.
        """
        ...

    async def ask(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        """Do the same as :meth:`exchange`, but on a connection that may be kept for the next request."""
        ...

    async def deliver(self, ip: bytes, port: int, request: bytes, timeout_s: float) -> None:
        """Connect, write, and close. Raises OSError."""
        ...

    async def close(self) -> None:
        """Close the sockets and all streams."""
        ...
