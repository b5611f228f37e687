"""Counts the messages of all nodes against the rates of one destination.

An *arrival* is the time at which a message has reached the service, or is assumed to have.
Each arrival counts for one period of a rate.
"""

from bisect import bisect_left, insort
from collections.abc import Sequence
from math import ceil
from typing import Final

from amfast.model.rate import Rate

RESERVED_PART: Final = 5
"""One *reserve* is a fifth of a rate, and at least one message. It keeps a backlog of warnings from delaying a page."""
_KEPT_MIN: Final = 20
"""The times of this many messages are remembered even without a rate, as the service may yet announce one."""

Process = tuple[str, int]
"""A peer's name, and the number of its process. The number is 0 for a peer that does not report its use of rates."""


def capacity_beside(rate: Rate, reserves: float) -> int:
    """How many messages a rate allows in one period, if ``reserves`` fifths of the rate have to stay free."""
    left_free = reserves * max(rate.messages // RESERVED_PART, 1)
    # Half a reserve is rounded up, so that new critical alerts keep at least one permit. One and a half reserves are
    # rounded down, as a small rate has no permit to spare: of 5 messages, both leave 1 free.
    reserved = ceil(left_free) if reserves < 1 else int(left_free)
    return max(rate.messages - reserved, 1)


class RatePeriod:
    """The arrivals that count against the rates of a destination. Times are monotonic, and lists are in order."""

    def __init__(self) -> None:
        self.own_us: list[int] = []
        """The arrivals of this node's messages that the service has accepted, or whose attempts are in flight."""
        self.unanswered_us: list[int] = []
        """The assumed arrivals of this node's attempts that ended without an answer. They are not in ``own_us``."""
        self.peers_us: dict[Process, Sequence[int]] = {}
        self.length_us = 0
        """The longest period of any rate that was passed to :meth:`keep_for`; 0 if the destination has no rate."""
        self._arrivals_max = _KEPT_MIN

    def keep_for(self, rate: Rate) -> None:
        """From now on, remember enough arrivals to compute when ``rate`` has capacity."""
        self.length_us = max(self.length_us, int(rate.per_s * 1e6))
        # Twice as many arrivals are kept as the rate allows. If all attempts of one period fail, their arrivals are
        # removed, and the older ones are needed again.
        self._arrivals_max = max(self._arrivals_max, 2 * rate.messages)

    def free_us(self, rate: Rate, reserves: float = 0) -> int:
        """The time from which one more message fits into a rate, with ``reserves`` fifths of the rate left free.

        The result is 0 if too few messages are remembered to fill the rate that far.
        """
        self.keep_for(rate)
        return self._fewer_from_us(rate, capacity_beside(rate, reserves))

    def fits_us(self, rate: Rate, messages: int) -> int:
        """The time from which a rate has capacity for ``messages`` at once, which must be at most ``rate.messages``."""
        return self._fewer_from_us(rate, rate.messages - messages + 1)

    def free_for_retry_us(self, rate: Rate) -> int:
        """When a rate allows the retry of an attempt that got no answer.

        The rate has counted that attempt, and the retry takes its place. So this node's unanswered attempts are left
        out here, and the retry waits only if other messages, such as those of peers, have filled the rate.
        """
        return self._fewer_from_us(rate, rate.messages, is_retry=True)

    def _fewer_from_us(self, rate: Rate, capacity: int, *, is_retry: bool = False) -> int:
        """The time from which fewer than ``capacity`` arrivals lie within the last period of the rate."""
        latest_us = self.own_us[-capacity:]
        if not is_retry:
            latest_us += self.unanswered_us[-capacity:]
        for arrivals_us in self.peers_us.values():
            latest_us += arrivals_us[-capacity:]
        if len(latest_us) < capacity:
            return 0
        return sorted(latest_us)[-capacity] + int(rate.per_s * 1e6)

    def add(self, arrival_us: int, *, is_unanswered: bool = False) -> None:
        """Count a message of this node."""
        arrivals_us = self.unanswered_us if is_unanswered else self.own_us
        insort(arrivals_us, arrival_us)
        del arrivals_us[: -self._arrivals_max]

    def remove(self, arrival_us: int, *, is_unanswered: bool = False) -> None:
        """Stop counting an arrival that :meth:`add` has counted. An unknown arrival is ignored."""
        arrivals_us = self.unanswered_us if is_unanswered else self.own_us
        position = bisect_left(arrivals_us, arrival_us)
        if arrivals_us[position : position + 1] == [arrival_us]:
            del arrivals_us[position]

    def set_peer(self, peer: Process, arrivals_us: Sequence[int], since_us: int) -> None:
        """Replace the known arrivals of one peer, and forget every peer whose last arrival is before ``since_us``."""
        self.peers_us[peer] = arrivals_us
        self.peers_us = {
            name: times for name, times in self.peers_us.items() if times and times[-1] >= since_us
        }
