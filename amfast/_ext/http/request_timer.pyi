"""Measures the duration of handlers and other calls, and reads the monotonic clock."""

from collections.abc import Callable
from typing import Any, final

from amfast._ext.containers.histogram import Histogram

@final
class Meter:
    """A handler that is measured.

    The time of a whole answer with status 200 goes to ``times``, in seconds, and the size of its body to ``sizes`` if
    there are such. Any other result is given to ``otherwise``, with the time at which its making began, and what that
    returns is the result.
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
class Timed:
    """A function whose calls are counted and timed, in seconds: all of them, or the first and one of ``every`` so many.

    A call that raises is not timed.
    """

    def __init__(
        self, function: Callable[..., Any], now_ns: Callable[[], int], times: Histogram, every: int = 1
    ) -> None: ...
    @property
    def calls(self) -> int: ...
    @property
    def misses(self) -> int:
        """Calls that gave None."""
    def __call__(self, *args: Any) -> Any: ...  # noqa: ANN401 - whatever the function takes and gives
    def repeat(self, count: int) -> None:
        """Count so many calls whose result was at hand, which took no time."""

def monotonic_us() -> int:
    """Microseconds of the clock that event loops go by."""
