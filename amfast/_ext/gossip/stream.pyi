"""Messages on TCP streams: put together from pieces, and wrapped for sending.

See docs/development/alertmanager/gossip.md, Streams.
"""

from typing import NamedTuple, final

class Member(NamedTuple):
    """One entry of the member table as others may see it."""

    name: str
    ip: bytes
    """The address has 4 or 16 bytes, in network order."""
    port: int
    state: int
    """The state is ALIVE, SUSPECT, DEAD or LEFT."""
    incarnation: int

class StreamMessage(NamedTuple):
    """One message read from a stream. ``kind``: ``push_pull``, ``user``, ``ping``, ``ack`` or ``error``.

    Entries of a push/pull that no table could hold (no or too long a name, invalid UTF-8, an address of another size
    than 4 or 16) are left out of ``nodes``.
    """

    kind: str
    join: bool = False
    nodes: tuple[Member, ...] = ()
    versions: tuple[bytes, ...] = ()
    """The version bytes of each of ``nodes``."""
    user_state: bytes = b""
    """User state of a push/pull, or the payload of a user message."""
    seq_no: int = 0
    name: str = ""
    """The name of the node that a ping is for."""
    error: str = ""
    metas: tuple[bytes, ...] = ()
    """The meta of each of ``nodes``."""

@final
class StreamReader:
    """Puts one message together from the bytes of a stream, in whatever pieces they come.

    ``label`` is what the peer must send first. It is None on the dialling side, because replies carry no label. Bytes
    after the message are ignored. With ``apart``, a long message is reported by ``has_long``, and then read in pieces.
    """

    message: StreamMessage | None
    """Of a long message this is all that precedes the user state, once that has been read."""
    state_size: int
    """The size of the user state that ``message`` announces."""
    missing_bytes: int
    """So many bytes of a long message have yet to be given to :meth:`read_piece`."""

    def __init__(self, label: bytes | None, apart: bool = False) -> None: ...
    def feed(self, data: bytes) -> StreamMessage | None:
        """Add bytes. Return the message once it is complete, and None before.

        Raises RemoteError as soon as the bytes cannot become a message within the limits.
        """

    def has_long(self) -> bool:
        """Whether a message of more than 64 KiB has begun, so that :meth:`read_piece` takes over."""

    def read_piece(self, data: bytes) -> bytes | None:
        """Add bytes, and return the next piece of the user state. Raises RemoteError.

        It is empty while the list of members is read. None says that more bytes are needed, or that all was read.
        """

def wrap_stream(message: bytes, label: bytes) -> bytes:
    """Return the bytes of a stream that carries ``message`` compressed. An empty ``label`` adds no header.

    Raises ValueError for a message over 40 MiB, which some receivers refuse.
    """
