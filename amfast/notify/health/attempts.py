"""What this node knows of the attempts of an integration: the last one, and those of notifications that are overdue.

Many groups notify through one integration. One of them may fail for ever while the others succeed, for example when
a template does not fit its alerts. So a failure is shown until its own group has delivered, or has nothing to send.

But after an outage a group may wait for minutes for its turn, and "connection refused" would no longer be true. So an
error that a retry can mend ends when its destination takes a message. If the group fails again, it is its own.
"""

from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.config.types import IntegrationConfig
from amfast.model.flush_alerts import Alerts
from amfast.notify.health.failure_log import LoggedOutage
from amfast.notify.queue.outage import Outage

FAILING_MAX: Final = 16
"""An integration remembers the failures of this many groups, those that failed last."""
HANG_US: Final = 10_000_000
"""A notification is overdue when an attempt has failed, or has had no answer for this long."""
_ABANDONED_US: Final = 120_000_000
"""If the next attempt of a group is late by this much, the group is gone or muted, and its failure is not shown."""


class Attempt(Struct, eq=False):
    """The latest attempt to deliver one notification. Times are monotonic."""

    number: int = 0
    """Attempts are numbered from 1; before the first this is 0."""
    began_us: int | None = None
    first_began_us: int = 0
    """When the first of the attempts began that have failed in a row."""
    took_us: int | None = None
    """None while there is no answer."""
    error: str = ""
    """The error of the last attempt that has ended; empty if it succeeded."""
    next_us: int | None = None
    """When the next attempt is due, if that is known; None while one is under way."""
    outage: Outage | None = None
    """The outage that the error may be due to; None if it is the notification's own."""
    is_misdirected: bool = False
    """See :attr:`amfast.model.notification.NotifyError.is_misdirected`."""
    entry_ns: int = 0
    """The time of the group's entry in the notification log when it began; 0 if there was none."""
    on_abandoned: Callable[[], None] | None = None
    """Is called if the notification ends undelivered."""
    throttled_in: Outage | None = None
    """If the last attempt that has ended was answered with "too many requests", the outage that this was part of.

    None once the service has throttled the notification for so long that this is an error like any other.
    """
    is_unrecorded: bool = False
    """Whether the history lacks the error, because the notification was only queued by it."""
    is_unreached: bool = True
    """Whether the service has given no answer at all."""
    may_have_arrived: bool = False
    """Whether one of the attempts that have failed in a row has left the node and got no answer."""
    unanswered_count: int = 0
    """How many of them have waited for their answer in vain."""

    @property
    def is_outdated(self) -> bool:
        return self.outage is not None and self.outage.is_over

    def is_abandoned(self, now_us: int) -> bool:
        """Whether its next attempt is so late that none will come."""
        return self.next_us is not None and self.next_us <= now_us - _ABANDONED_US

    def _hangs(self, now_us: int) -> bool:
        return self.began_us is not None and self.took_us is None and now_us - self.began_us >= HANG_US

    def is_queued(self, now_us: int) -> bool:
        """Whether the notification was only throttled, by a service that is not failing."""
        outage = self.throttled_in
        return bool(self.error and outage and not outage.is_failure(now_us) and not self._hangs(now_us))

    def trouble(self, now_us: int) -> str:
        """Why the notification is overdue; empty if it is not."""
        if self._hangs(now_us) and (not self.error or self.throttled_in):
            return "no answer"
        return "" if self.is_queued(now_us) else self.error


class Doubt(NamedTuple):
    """An outage that has ended without proof that this node can page again. ``words`` say why, for the health check."""

    words: str
    outage: LoggedOutage


class Attempts:
    """The attempts of one integration, by group key."""

    def __init__(self, config: IntegrationConfig | None = None) -> None:
        self.config = config
        self.changed_ns = 0
        """When a reload put this integration at its index, instead of one with other settings; 0 if none has."""
        self.has_moved = False
        """Whether it had another index of its receiver before that."""
        self.failed_ns = 0
        """The wall time at which a notification of this node was last found overdue."""
        self.unanswered_ns = 0
        """The wall time at which an attempt of this node has last ended without an answer, and may have arrived."""
        self.flaw = ""
        """What did not work of the last notification that was delivered, such as a recipient who was refused."""
        self.outages_begun = 0
        """How many outages this node has begun as the first in turn since it last delivered."""
        self.doubt: Doubt | None = None
        self.on_change: Callable[[], object] = bool
        """Is called when an attempt begins or fails."""
        self._last: Attempt | None = None
        self._failing: dict[str, Attempt] = {}
        """The group that has failed last comes last."""
        self._in_flight: dict[str, tuple[Attempt, Alerts | None]] = {}

    @property
    def failing_count(self) -> int:
        """How many groups are remembered as failing."""
        return len(self._failing)

    @property
    def is_throttled(self) -> bool:
        """Whether a group waits because the service has answered with "too many requests"."""
        return any(attempt.throttled_in for attempt in self._failing.values())

    @property
    def is_at_rest(self) -> bool:
        """Whether all attempts have ended, and none is to be repeated."""
        last = self._last
        has_last_ended = last is None or (last.took_us is not None and last.next_us is None)
        return has_last_ended and not self._failing and not self._in_flight

    def begin(self, group_key: str, attempt: Attempt, now_us: int, alerts: Alerts | None = None) -> None:
        """Note that an attempt begins. If the group's last notification has failed, its error stays on show."""
        self.on_change()
        attempt.began_us = now_us
        attempt.took_us = None
        attempt.next_us = None
        attempt.number += 1
        attempt.first_began_us = attempt.first_began_us or now_us
        self._last = attempt
        self._in_flight[group_key] = attempt, alerts
        if (failed := self._failing.get(group_key)) is not None:
            attempt.error = failed.error
            attempt.outage = failed.outage
            attempt.throttled_in = failed.throttled_in
            attempt.first_began_us = failed.first_began_us
            attempt.may_have_arrived = failed.may_have_arrived
            attempt.unanswered_count = failed.unanswered_count
            self._failing[group_key] = attempt

    def fail(
        self, group_key: str, attempt: Attempt, error: str, next_us: int | None, *, is_given_up: bool = False
    ) -> None:
        """Note that an attempt has failed, and when the next is due."""
        self.on_change()
        attempt.error = error
        attempt.next_us = next_us
        if is_given_up:
            self._in_flight.pop(group_key, None)
        self._failing.pop(group_key, None)
        self._failing[group_key] = attempt
        if len(self._failing) > FAILING_MAX:
            del self._failing[next(iter(self._failing))]

    def mark_done(self, group_key: str) -> Attempt | None:
        """Note that a group has nothing left to send. Returns its last attempt if that was among the failing."""
        self._in_flight.pop(group_key, None)
        if (attempt := self._failing.pop(group_key, None)) is not None:
            attempt.next_us = None
        return attempt

    def of(self, group_key: str) -> Attempt | None:
        """The attempt of a group that is under way or has failed; None if there is none, or it is forgotten."""
        in_flight = self._in_flight.get(group_key)
        return self._failing.get(group_key) if in_flight is None else in_flight[0]

    def alerts_in_flight(self, group_key: str) -> Alerts | None:
        """The alerts of a group's notification that is being sent or will be retried."""
        in_flight = self._in_flight.get(group_key)
        return None if in_flight is None else in_flight[1]

    @property
    def last(self) -> Attempt | None:
        """The latest attempt of all groups; None if there was none."""
        return self._last

    def overdue(self, now_us: int) -> Attempt | None:
        """The latest attempt of the notifications that are overdue."""
        return next(iter(self.all_overdue(now_us)), None)

    def all_overdue(
        self, now_us: int, is_made_good: Callable[[str, Attempt], bool] | None = None
    ) -> list[Attempt]:
        """The attempts of the overdue notifications that no other node has delivered, the latest first."""
        hanging = [
            (group_key, attempt)
            for group_key, (attempt, _) in self._in_flight.items()
            if attempt.took_us is None
        ]
        overdue = [
            attempt
            for group_key, attempt in (*self._failing.items(), *hanging)
            if attempt.trouble(now_us)
            and not attempt.is_abandoned(now_us)
            and not attempt.is_outdated
            and not (is_made_good and is_made_good(group_key, attempt))
        ]
        return sorted(overdue, key=lambda attempt: attempt.began_us or 0, reverse=True)


TrackedIntegration = tuple[IntegrationConfig, Attempts]
"""The settings of an integration, with its attempts."""


def carried_over(
    integrations: Sequence[IntegrationConfig], before: Sequence[TrackedIntegration]
) -> Sequence[TrackedIntegration]:
    """A receiver's integrations after a reload. Those whose configuration has not changed keep their attempts."""
    unmatched = list(before)
    carried = []
    for config in integrations:
        unchanged = next((earlier for earlier in unmatched if earlier[0] == config), None)
        if unchanged is not None:
            unmatched.remove(unchanged)
        carried.append(unchanged or (config, Attempts(config)))
    return carried


def note_changes(
    integrations: Sequence[TrackedIntegration], before: Sequence[TrackedIntegration], now_ns: int
) -> None:
    """Note the integrations of a receiver that are new at their index."""
    for kind in {config.kind for config, _ in integrations}:
        earlier = [config for config, _ in before if config.kind == kind]
        present = [(config, attempts) for config, attempts in integrations if config.kind == kind]
        for index, (config, attempts) in enumerate(present):
            if [config] != earlier[index : index + 1]:
                attempts.changed_ns = now_ns
                attempts.has_moved = config in earlier
