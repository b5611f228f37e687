"""Delays the removal of expired records, in case the wall clock is wrong."""

from collections.abc import Generator, Hashable
from typing import Final

from amfast._ext.containers.large import LargeDict, large_list
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches, emptying

SURE_AFTER_US: Final = 3600 * 1_000_000
"""A clock that starts with a wrong time is expected to be corrected within this time."""


class Expiry[K: Hashable]:
    """Finds the keys that have been expired at every check for an hour of monotonic time."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._since_us: LargeDict[K, int] = LargeDict()

    def look(self, expired: list[K]) -> Generator[None, None, list[K]]:
        """Take the keys that are expired by the wall clock, and return those that may now be removed.

        The generator yields after each step, and empties the given list.
        """
        now_us = self._clock.monotonic_us()
        earlier_since_us, self._since_us = self._since_us, LargeDict()
        removable: list[K] = large_list(())
        for batch in batches(expired):
            for key in batch:
                since_us = earlier_since_us.pop(key)
                if since_us is not None and now_us - since_us >= SURE_AFTER_US:
                    removable.append(key)
                else:
                    self._since_us[key] = now_us if since_us is None else since_us
            yield
        yield from emptying(earlier_since_us)
        yield from emptying(expired)
        return removable
