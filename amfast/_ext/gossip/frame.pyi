"""The layers around messages in a packet: compound, compress, checksum, label.

See docs/development/alertmanager/gossip.md, Layers.
"""

from collections.abc import Sequence
from typing import final

@final
class Packer:
    """Collects the messages of one packet. Used from Cython only; see frame.pxd."""

    def __init__(self, label: bytes) -> None: ...

def checksum(data: bytes) -> int:
    """Return CRC-32 with the IEEE polynomial, as zlib does."""

def pack(messages: Sequence[bytes], label: bytes, with_checksum: bool) -> bytes:
    """Build one packet of 1 to 255 messages. It is a compound if there are several, and compressed if that is shorter.

    Raises ValueError for no or too many messages, or more than 4096 bytes in all.
    """
