"""Wrappers of handlers that run for every request, and mostly have nothing to do."""

from collections.abc import Callable
from typing import Any, final

@final
class Traced:
    """Wraps a handler, and calls ``in_span`` in its place while ``tracing.tracer`` is not None."""

    def __init__(self, handler: Callable[..., Any], tracing: object, in_span: Callable[..., Any]) -> None: ...
    def __call__(self, request: Any) -> Any: ...  # noqa: ANN401 - whatever the handler takes and gives

@final
class WithHeaders:
    """Wraps a handler, and appends headers to its answers.

    An exception of the handler goes to ``recover``, which answers instead or raises. A result that is not an answer yet
    goes to ``later`` with the headers, and what that returns is the result.
    """

    def __init__(
        self,
        handler: Callable[..., Any],
        headers: tuple[tuple[str, str], ...],
        recover: Callable[[Exception], Any],
        later: Callable[..., Any],
    ) -> None: ...
    def __call__(self, request: Any) -> Any: ...  # noqa: ANN401 - whatever the handler takes and gives
