"""The bodies of gossip messages (docs/development/alertmanager/gossip.md, MessagePack), for compiled modules."""

class RemoteError(Exception):
    """A peer sent bytes that break the protocol or a limit; nothing of them was applied."""

    answer: bool
    """Whether the accepting side sends the peer an error reply before it closes.

    See docs/development/alertmanager/gossip.md, Streams.
    """
    def __init__(self, text: str, answer: bool = False) -> None: ...

class LabelError(RemoteError):
    """The peer's cluster label is missing, or another one than this node's."""

class SizeError(RemoteError):
    """The peer's message is longer than this node accepts."""
