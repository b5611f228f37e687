"""Tracks the receivers whose health may have changed, so that readers can skip all others.

A receiver is *idle* if it has no outage in the log, and no attempt that is in flight or to be retried. An idle receiver
is not failing, and time alone does not change how its last attempt is shown. Only an attempt or a logged outage makes
the receiver active again.
"""

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import count
from typing import Final

from amfast.notify.health.health import Health
from amfast.notify.health.outage_changes import watch_outages
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.clock import Clock, wall_ns

_CLOCK_SET_NS: Final = 20_000_000
"""If the wall clock and the monotonic one are this much further apart than before, the wall clock was set."""


class HealthWatch:
    """Watches the receivers of the active configuration."""

    def __init__(self, nflog: NotificationLog, clock: Clock) -> None:
        self._clock = clock
        self._known: Mapping[str, Sequence[Health]] = {}
        self._versions: Mapping[str, int] = {}
        self._numbers = count()
        self._changed: set[str] = set()
        """The receivers that are not idle, and those that have become idle since the last check."""
        self._zero_ns = 0
        watch_outages(nflog, self.stir)

    def follow(self, known: Mapping[str, Sequence[Health]]) -> None:
        """Watch the integrations of another configuration."""
        self._known = known
        self._versions = dict.fromkeys(known, 0)
        self._changed = set(known)
        for receiver, integrations in known.items():
            for health in integrations:
                health.on_change = partial(self._changed.add, receiver)

    def stir(self, receiver: str) -> None:
        """Note that a receiver's health may have changed."""
        if receiver in self._known:
            self._changed.add(receiver)

    def versions(self) -> Mapping[str, int]:
        """A number for each receiver, which changes whenever its attempts or its failures may have changed."""
        self._update()
        return self._versions

    def restless(self) -> list[str]:
        """The receivers that are not idle, in the order of the configuration."""
        self._update()
        return list(filter(self._changed.__contains__, self._known)) if self._changed else []

    def _update(self) -> None:
        zero_ns = wall_ns(self._clock, 0)
        if abs(zero_ns - self._zero_ns) > _CLOCK_SET_NS:  # Attempts are shown with wall times.
            self._zero_ns = zero_ns
            self._versions = dict.fromkeys(self._known, next(self._numbers))
        if self._changed:
            self._versions = {**self._versions, **dict.fromkeys(self._changed, next(self._numbers))}
            self._changed.difference_update([name for name in self._changed if self._is_idle(name)])

    def _is_idle(self, receiver: str) -> bool:
        return all(health.is_idle for health in self._known[receiver])
