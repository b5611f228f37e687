"""Judges whether the alerts that are no part of a flood were paged once and on time."""

import re
import time

GRACE_S = 2.0
"""A page is late if it comes more than this after the end of its ``group_wait``."""
_NAME = re.compile(rb"Bystander\d+")


class Pager:
    """Expects a page for each bystander, which is an alert with a name and a group of its own."""

    def __init__(self) -> None:
        self.flood_messages = 0
        """How many messages have named no bystander."""
        self._due_s: dict[str, float] = {}
        self._paged_s: dict[str, list[float]] = {}

    def expect(self, due_s: float) -> str:
        """The name of a new bystander, whose page is due at this time of the wall clock."""
        name = f"Bystander{len(self._due_s)}"
        self._due_s[name], self._paged_s[name] = due_s, []
        return name

    def take(self, body: bytes) -> None:
        if name := _NAME.search(body):
            self._paged_s[name[0].decode()].append(time.time())
        else:
            self.flood_messages += 1

    @property
    def expected(self) -> int:
        return len(self._due_s)

    @property
    def missed(self) -> int:
        return sum(not times_s for times_s in self._paged_s.values())

    @property
    def repeated(self) -> int:
        return sum(len(times_s) > 1 for times_s in self._paged_s.values())

    @property
    def late(self) -> int:
        return sum(delay_s > GRACE_S for delay_s in self._delays_s())

    @property
    def longest_delay_s(self) -> float:
        return max([0.0, *self._delays_s()])

    def _delays_s(self) -> list[float]:
        return [times_s[0] - self._due_s[name] for name, times_s in self._paged_s.items() if times_s]
