"""Remembers when an alert was acknowledged at any node. Times are microseconds of the simulation."""

from typing import Final

_POLLED_US: Final = 2_000_000


class AcknowledgedTimes:
    """The acknowledgements of one alert, as far as polling the nodes shows them."""

    def __init__(self) -> None:
        self.spans: list[tuple[int, int]] = []
        """The periods in which some node had an active one."""
        self._ends_us: set[int] = set()

    def note(self, now_us: int, ends_us: int, *, is_active: bool) -> None:
        """Record an acknowledgement as one node has it now."""
        self._ends_us.add(ends_us)
        if is_active:
            goes_on = self.spans and now_us <= self.spans[-1][1]
            began_us = self.spans.pop()[0] if goes_on else now_us
            self.spans.append((began_us, now_us + _POLLED_US))

    def has_end_between(self, after_us: int, until_us: int) -> bool:
        """Whether an acknowledgement has ended in a period, which is a reason to notify again."""
        return any(after_us < end_us <= until_us for end_us in self._ends_us)
