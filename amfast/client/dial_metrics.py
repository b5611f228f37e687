"""Counts outgoing connections by the kind of integration that opens them."""

import asyncio
import socket
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import Final, Literal, get_args

from amfast.model.metric import Family

Reason = Literal["refused", "resolution", "timeout", "unknown"]

CALLER: Final[ContextVar[str]] = ContextVar("caller", default="")
"""The kind of integration, or the part of the node, that makes a request. The caller sets it before each request."""


class _Counts:
    def __init__(self) -> None:
        self.attempted = 0
        self.established = 0
        self.closed = 0
        self.failed: dict[Reason, int] = dict.fromkeys(get_args(Reason), 0)

    def close(self) -> None:
        self.closed += 1


class DialMetrics:
    """Counts all connections of a node to receivers."""

    def __init__(self) -> None:
        self._by_caller: dict[str, _Counts] = {}

    def expect(self) -> None:
        """Create the series of the current caller, so that they exist before its first connection."""
        if (caller := CALLER.get()) not in self._by_caller:
            self._by_caller[caller] = _Counts()

    def begin(self) -> None:
        """Count an attempt."""
        self.expect()
        self._by_caller[CALLER.get()].attempted += 1

    def succeed(self) -> Callable[[], None]:
        """Count an established connection, and return the function that counts its end."""
        counts = self._by_caller[CALLER.get()]
        counts.established += 1
        return counts.close

    def fail(self, error: BaseException) -> None:
        """Count an attempt that failed, by its cause."""
        self._by_caller[CALLER.get()].failed[_reason(error)] += 1

    def metrics(self) -> Iterator[Family]:
        rows = sorted(self._by_caller.items())
        for name, text in (
            ("attempted", "Connections to receivers begun, by kind of integration."),
            ("established", "Connections to receivers made, TLS and proxies included."),
            ("closed", "Connections to receivers that have ended."),
        ):
            samples = [((caller,), getattr(counts, name)) for caller, counts in rows]
            yield Family(
                f"net_conntrack_dialer_conn_{name}_total", "counter", text, samples, ("dialer_name",)
            )
        yield Family(
            "net_conntrack_dialer_conn_failed_total",
            "counter",
            "Connections to receivers that could not be made, each under one cause.",
            [((caller, reason), count) for caller, counts in rows for reason, count in counts.failed.items()],
            ("dialer_name", "reason"),
        )


def _reason(error: BaseException) -> Reason:
    """Classify an error by its own type or by that of an error that led to it."""
    cause: BaseException | None = error
    while cause is not None:
        if isinstance(cause, socket.gaierror):
            return "resolution"
        if isinstance(cause, ConnectionRefusedError):
            return "refused"
        if isinstance(cause, TimeoutError | asyncio.CancelledError):
            return "timeout"
        cause = cause.__context__
    return "unknown"
