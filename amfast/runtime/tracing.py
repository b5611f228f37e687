"""The interface through which the parts make tracing spans.

Without a tracer, no span is made. The current span belongs to the running task.
"""

from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from types import TracebackType
from typing import Final, Literal, Protocol, Self

Attribute = str | bool | int | Sequence[str]
SpanKind = Literal["internal", "server", "client"]


class TraceSpan(Protocol):
    """One traced operation."""

    def set(self, name: str, value: Attribute) -> None:
        """Set an attribute of the span."""
        ...

    def event(self, name: str) -> None:
        """Add an event with the current time."""
        ...

    def fail(self, text: str) -> None:
        """Mark the span as failed, with a reason."""
        ...


class Tracer(Protocol):
    """Makes spans and exports them."""

    def span(
        self,
        name: str,
        attributes: Mapping[str, Attribute],
        kind: SpanKind,
        caller: Mapping[str, str] | None,
    ) -> AbstractContextManager[TraceSpan]:
        """Open a span, with the arguments of :meth:`CurrentTracer.span`."""
        ...

    def headers(self) -> Mapping[str, str]:
        """Return the W3C Trace Context headers of the current span."""
        ...


class _NoSpan:
    """A span that records nothing."""

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Let errors pass."""

    def set(self, name: str, value: Attribute) -> None:
        """Ignore the attribute."""

    def event(self, name: str) -> None:
        """Ignore the event."""

    def fail(self, text: str) -> None:
        """Ignore the failure."""


_NO_SPAN: Final = _NoSpan()
_NOTHING: Final[Mapping[str, str]] = {}


class CurrentTracer:
    """Holds the tracer of the current configuration, which is None while tracing is off."""

    def __init__(self) -> None:
        self.tracer: Tracer | None = None

    def span(
        self,
        name: str,
        attributes: Mapping[str, Attribute],
        *,
        kind: SpanKind = "internal",
        caller: Mapping[str, str] | None = None,
    ) -> AbstractContextManager[TraceSpan]:
        """Return a span that lasts for a ``with`` block.

        ``caller`` has the request headers, with lower-case names, that may name a parent; if it is empty, the span has
        no parent. With None the parent is the task's current span.
        """
        tracer = self.tracer
        if tracer is None:
            return _NO_SPAN
        return tracer.span(name, attributes, kind, caller)

    def headers(self) -> Mapping[str, str]:
        """Return the W3C Trace Context headers that tie an outgoing request to the current span."""
        return _NOTHING if self.tracer is None else self.tracer.headers()
