"""Limits the log lines that bad input from the network can cause."""

from amfast.runtime.clock import Clock

LINES_A_SECOND = 10


class LogRateLimit:
    """Call this before you build a log line: one datagram can cause a thousand of them."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._second = 0
        self._lines = 0

    def allows(self) -> bool:
        second = self._clock.monotonic_us() // 1_000_000
        if second != self._second:
            self._second, self._lines = second, 0
        self._lines += 1
        return self._lines <= LINES_A_SECOND
