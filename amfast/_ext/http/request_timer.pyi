"""Measures the duration of handlers and other calls, and reads the monotonic clock."""

from collections.abc import Callable
from typing import Any, final

from amfast._ext.containers.histogram import Histogram

@final
class RequestMeter:
    """Wraps a handler, and measures it.

    For a complete answer with status 200, the seconds go to ``times``, and the size of the body to ``sizes`` if that is
    given. Any other result goes to ``otherwise`` with the start time, and what that returns is the result.
    """

    def __init__(
        self,
        handler: Callable[..., Any],
        now_ns: Callable[[], int],
        times: Histogram,
        sizes: Histogram | None,
        otherwise: Callable[..., Any],
    ) -> None: ...
    def __call__(self, request: Any) -> Any: ...  # noqa: ANN401 - whatever the handler takes and gives

@final
class TimedFunction:
    """Wraps a function, counts its calls, and times all of them, or the first and then one in ``every``.

    A call that raises is not timed.
    """

    def __init__(
        self, function: Callable[..., Any], now_ns: Callable[[], int], times: Histogram, every: int = 1
    ) -> None: ...
    @property
    def calls(self) -> int: ...
    @property
    def misses(self) -> int:
        """The number of calls that returned None."""
    def __call__(self, *args: Any) -> Any: ...  # noqa: ANN401 - whatever the function takes and gives
    def repeat(self, count: int) -> None:
        """Count so many calls whose result was cached, and which took no time."""

def monotonic_us() -> int:
    """Return the microseconds of the monotonic clock that event loops use."""
