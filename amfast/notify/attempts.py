"""The state of an integration as the API shows it: its last attempt, or a failure that goes on.

Many groups notify through one integration. One of them may fail for ever while the others succeed, for example when
a template does not fit its alerts. So a failure is shown until its own group has delivered. If that has nothing
left to send, the success of any group ends it.

But after an outage a group may wait for minutes for its turn, and "connection refused" would no longer be true. So an
error that a retry can mend ends when its destination takes a message. If the group fails again, it is its own.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from amfast.config.types import IntegrationConfig
from amfast.model.flush_alerts import Alerts
from amfast.notify.outage import Outage

FAILING_MAX: Final = 16
"""An integration remembers the failures of this many groups, those that failed last."""
OVERDUE_US: Final = 120_000_000
"""If the next attempt of a group is overdue by this much, the group is gone or muted, and its failure is not shown."""
ANY_GROUP: Final = ""
"""This stands for a group key where the success of any group ends a failure."""


@dataclass(slots=True, eq=False)
class Attempt:
    """The latest attempt to deliver one notification. Times are monotonic."""

    number: int = 0
    """Attempts are numbered from 1; before the first this is 0."""
    began_us: int | None = None
    took_us: int | None = None
    """None while there is no answer."""
    error: str = ""
    """The error of the last attempt that has ended; empty if it succeeded."""
    next_us: int | None = None
    """When the next attempt is due, if that is known; None while one is under way."""
    outage: Outage | None = None
    """The outage that the error may be due to; None if it is the notification's own."""

    @property
    def is_outdated(self) -> bool:
        return self.outage is not None and self.outage.is_over


class Attempts:
    """The attempts of one integration, by group key."""

    def __init__(self) -> None:
        self._last: Attempt | None = None
        self._failing: dict[str, Attempt] = {}
        """The group that has failed last comes last."""
        self._under_way: dict[str, tuple[Attempt, Alerts | None]] = {}
        self._abandoned: Attempt | None = None
        """The last failure whose alerts were muted or resolved before they arrived."""

    @property
    def failing_count(self) -> int:
        """How many groups are remembered as failing."""
        return len(self._failing)

    def begin(self, group_key: str, attempt: Attempt, now_us: int, alerts: Alerts | None = None) -> None:
        """Note that an attempt begins. If the group's last notification has failed, its error stays on show."""
        attempt.began_us, attempt.took_us, attempt.next_us = now_us, None, None
        attempt.number += 1
        self._last = attempt
        self._under_way[group_key] = attempt, alerts
        if group_key in self._failing:
            attempt.error, attempt.outage = self._failing[group_key].error, self._failing[group_key].outage
            self._failing[group_key] = attempt

    def fail(
        self, group_key: str, attempt: Attempt, error: str, next_us: int | None, *, is_given_up: bool = False
    ) -> None:
        """Note that an attempt has failed, and when the next is due."""
        attempt.error, attempt.next_us = error, next_us
        if is_given_up:
            self._under_way.pop(group_key, None)
        self._failing.pop(group_key, None)
        self._failing[group_key] = attempt
        if len(self._failing) > FAILING_MAX:
            del self._failing[next(iter(self._failing))]

    def settle(self, group_key: str) -> None:
        """Note that a group has nothing left to send. A failure that no success has ended stays on show."""
        self._under_way.pop(group_key, None)
        if (attempt := self._failing.pop(group_key, None)) is not None and attempt.error:
            attempt.next_us, self._abandoned = None, attempt

    def succeed(self) -> None:
        """Note that the integration has taken a notification."""
        self._abandoned = None

    def of(self, group_key: str) -> Attempt | None:
        """The attempt of a group that is under way or has failed; None if there is none, or it is forgotten."""
        under_way = self._under_way.get(group_key)
        return self._failing.get(group_key) if under_way is None else under_way[0]

    def alerts_under_way(self, group_key: str) -> Alerts | None:
        """The alerts of a group's notification that is being sent or will be retried."""
        under_way = self._under_way.get(group_key)
        return None if under_way is None else under_way[1]

    def failing(
        self, now_us: int, is_made_good: Callable[[str, Attempt], bool] | None = None
    ) -> Attempt | None:
        """The latest attempt of the groups that keep failing, except those that another node has notified since."""
        abandoned = [] if self._abandoned is None else [(ANY_GROUP, self._abandoned)]
        failing = [
            one
            for group_key, one in (*self._failing.items(), *abandoned)
            if (one.next_us is None or one.next_us > now_us - OVERDUE_US)
            and not one.is_outdated
            and not (is_made_good and is_made_good(group_key, one))
        ]
        return max(failing, key=lambda one: one.began_us or 0, default=None)

    def shown(
        self, now_us: int, is_made_good: Callable[[str, Attempt], bool] | None = None
    ) -> Attempt | None:
        """The latest attempt of the groups that keep failing, or else of all groups; None if there was none."""
        return self.failing(now_us, is_made_good) or self._last


Known = tuple[IntegrationConfig, Attempts]


def carried_over(integrations: Sequence[IntegrationConfig], before: Sequence[Known]) -> Sequence[Known]:
    """A receiver's integrations after a reload. Those whose configuration has not changed keep their attempts."""
    left = list(before)
    found = []
    for config in integrations:
        known = next((one for one in left if one[0] == config), None)
        if known is not None:
            left.remove(known)
        found.append(known or (config, Attempts()))
    return found
