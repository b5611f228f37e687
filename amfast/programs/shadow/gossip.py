"""Reads the notification log and the silences from a gossip port, without becoming a member.

A member answers a push/pull with its whole state, and then merges what it was sent. This one sends no node and no
state. A member that only listened would take a position, and so delay the pages of those behind it.
"""

import socket
import ssl
from collections.abc import Sequence
from contextlib import ExitStack
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields, decode_entries, decode_full_state
from amfast._ext.gossip.stream import StreamMessage, StreamReader, wrap_stream
from amfast._ext.gossip.swim import ALIVE, SUSPECT, RemoteError
from amfast.cluster.address import format_address, split_host_port
from amfast.cluster.node import EMPTY_PUSH_PULL
from amfast.cluster.tls.context import client_source
from amfast.cluster.tls.frame import stream_frame
from amfast.config.cluster_tls import ClientTls
from amfast.model.errors import AmfastError
from amfast.notify.log.formats import revealed

TIMEOUT_S: Final = 10.0
_READ_BYTES: Final = 1 << 16


class PulledState(NamedTuple):
    """What a member knows."""

    members: Sequence[str]
    """Each has its incarnation behind its name, which shows the restart of a member with a fixed name."""
    entries: Sequence[EntryFields]
    silences: bytes


class GossipPort:
    """The port at ``address``. Without one, the node's own is tried at ``url_host``, and then at its own IP."""

    def __init__(self, address: str, url_host: str, label: str, tls: ClientTls | None) -> None:
        """Raises AmfastError."""
        self._address = split_host_port(address, "--gossip.address") if address else None
        self._url_host = url_host
        self._label = label.encode()
        self._server_name = "" if tls is None else tls.server_name
        self._contexts = None if tls is None else client_source(tls, checks_name=True)
        self._last_way: tuple[str, int, str] | None = None

    def pull(self, node_name: str, advertised: str) -> PulledState:
        """Raises AmfastError, also if another cluster answers than that of the node with this name and address."""
        own_ip, own_port = split_host_port(advertised, "the node's gossip address")
        addresses = [self._address] if self._address else [(self._url_host, own_port), (own_ip, own_port)]
        ways = [
            (host, port, self._server_name or name)
            for host, port in addresses
            # Through a forwarded port, the certificate is for another name than the one that is dialled.
            for name in ((own_ip, host) if self._contexts else ("",))
        ]
        errors: dict[str, str] = {}
        for way in sorted(dict.fromkeys(ways), key=lambda way: way != self._last_way):
            try:
                state = _state_in(self._exchange(*way), node_name)
            except (OSError, RemoteError, ValueError) as error:
                errors.setdefault(f"{way[0]}:{way[1]}", getattr(error, "strerror", None) or str(error))
            else:
                self._last_way = way
                return state
        raise AmfastError("; ".join(f"{address}: {error}" for address, error in errors.items()))

    def _exchange(self, host: str, port: int, server_name: str) -> StreamMessage:
        with ExitStack() as stack:
            connection = stack.enter_context(socket.create_connection((host, port), TIMEOUT_S))
            if self._contexts is not None:
                context: ssl.SSLContext = self._contexts.get()
                connection = stack.enter_context(context.wrap_socket(connection, server_hostname=server_name))
                connection.sendall(stream_frame())  # Alertmanager needs this in a TLS record of its own.
            connection.sendall(wrap_stream(EMPTY_PUSH_PULL, self._label))
            reader = StreamReader(None)
            while data := connection.recv(_READ_BYTES):
                if (message := reader.feed(data)) is not None:
                    return message
        raise ValueError(
            "it gives no answer, as if it needed another --cluster.label or --cluster.tls-config"
        )


def _state_in(message: StreamMessage, node_name: str) -> PulledState:
    if message.kind != "push_pull":
        raise ValueError(message.error or "it does not answer as a member does")
    if all(node.name != node_name for node in message.nodes):
        raise ValueError("it belongs to another cluster")
    members = sorted(
        f"{node.name} {format_address(node.ip, node.port)} {node.incarnation}"
        for node in message.nodes
        if node.state in (ALIVE, SUSPECT)
    )
    parts = dict(decode_full_state(message.user_state))
    entries = [revealed(entry) for entry in decode_entries(bytes(parts.get("nfl", b"")))]
    return PulledState(members, entries, bytes(parts.get("sil", b"")))
