"""Knows at which receivers something is going on, so that nobody has to look at all the others.

A receiver is *at rest* if it has no outage in the log, and no attempt that is under way or to be repeated. It is not
failing then, and time alone changes nothing of its last attempt. Only an attempt or an entry of the log ends the rest.
"""

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import count
from typing import Final

from amfast.notify.health.attempts import TrackedIntegration
from amfast.notify.health.failing import named_integrations
from amfast.notify.health.failure_log import OUTAGES, integration_of, logged_outage
from amfast.notify.log.log_keys import key_of_integration
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.clock import Clock

_CLOCK_SET_NS: Final = 20_000_000
"""If the wall clock and the monotonic one are this much further apart than before, the former was set."""


class HealthWatch:
    """Watches the receivers of the configuration in force."""

    def __init__(self, nflog: NotificationLog, clock: Clock) -> None:
        self._nflog = nflog
        self._clock = clock
        self._known: Mapping[str, Sequence[TrackedIntegration]] = {}
        self._versions: Mapping[str, int] = {}
        self._numbers = count()
        self._stirred: set[str] = set()
        """All receivers that are not at rest, and those that have come to rest since they were last looked at."""
        self._zero_ns = 0
        OUTAGES.watch(nflog, lambda outage: self.stir(integration_of(outage)[0]), own_too=True)

    def follow(self, known: Mapping[str, Sequence[TrackedIntegration]]) -> None:
        """Watch the integrations of another configuration."""
        self._known = known
        self._versions = dict.fromkeys(known, 0)
        self._stirred = set(known)
        for receiver, integrations in known.items():
            for _, attempts in integrations:
                attempts.on_change = partial(self._stirred.add, receiver)

    def stir(self, receiver: str) -> None:
        """Note that something is new about a receiver."""
        if receiver in self._known:
            self._stirred.add(receiver)

    def versions(self) -> Mapping[str, int]:
        """A number for each receiver, which is another whenever its attempts or its failures may look otherwise."""
        self._look()
        return self._versions

    def restless(self) -> list[str]:
        """The receivers that are not at rest, in the order of the configuration."""
        self._look()
        return list(filter(self._stirred.__contains__, self._known)) if self._stirred else []

    def _look(self) -> None:
        zero_ns = self._clock.now_ns() - self._clock.monotonic_us() * 1000
        if abs(zero_ns - self._zero_ns) > _CLOCK_SET_NS:  # Attempts are shown with wall times.
            self._zero_ns = zero_ns
            self._versions = dict.fromkeys(self._known, next(self._numbers))
        if self._stirred:
            self._versions = {**self._versions, **dict.fromkeys(self._stirred, next(self._numbers))}
            self._stirred.difference_update([name for name in self._stirred if self._is_at_rest(name)])

    def _is_at_rest(self, receiver: str) -> bool:
        return all(
            attempts.is_at_rest and logged_outage(self._nflog, key_of_integration(name)) is None
            for name, _, attempts in named_integrations(receiver, self._known[receiver])
        )
