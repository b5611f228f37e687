"""A buffer of outgoing datagrams, which lie side by side in one reused block of memory."""

from typing import final

@final
class SendBuffer:
    """The membership core fills this buffer, and its ``packets`` or a socket empties it. Only compiled code uses it."""
