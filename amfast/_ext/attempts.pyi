from collections import deque
from typing import Any, final

from typing_extensions import disjoint_base

from amfast._ext.containers.histogram import Histogram

@final
class Sending:
    """The attempts to send one notification, the last of them. Times are monotonic."""

    began_us: int | None
    """None before the first."""
    took_us: int | None
    """None while there is no answer yet."""
    error: str
    """Why the last attempt that has ended failed; empty if it worked."""
    next_us: int | None
    """When the next attempt is due, as far as that is known; None while one is under way."""
    count: int
    """Attempts that have begun."""
    said: str
    """What the log was told last of why one failed."""

@disjoint_base
class PlainAttempts:
    """What is known of one integration: what begins, and what has nothing left to say."""

    _last: Sending | None
    _failing: dict[str, Sending]
    """By group, the last that failed at the end."""
    _under_way: dict[str, tuple[Sending, Any]]
    """By group, what is being sent or tried again, and the alerts that it tells of."""

    def begin(self, group_key: str, sending: Sending, now_us: int, alerts: object = None) -> None:
        """An attempt begins to tell of the alerts.

        It takes up a failure of the group's notification before, if that goes on.
        """

    def settle(self, group_key: str) -> None:
        """There is nothing left to say of a group."""

@disjoint_base
class PlainBreakers:
    """What the circuit breakers of a node have in common.

    A subclass has ``make_room`` for an attempt that has ended, and ``wait_at`` for a breaker that works again.
    """

    under_way: int
    """Attempts that have begun and not ended."""
    waited_at: dict[Any, None]
    """Those that somebody waits at; the one whose turn it is comes first."""

@disjoint_base
class PlainBreaker:
    """Counts the attempts through one integration. It trips when ``free`` have begun since the last that worked.

    A subclass has ``is_waited_at``.
    """

    _line: deque[Any]
    """Those that wait."""
    under_way: int
    """Attempts here that have begun and not ended."""

    def __init__(self, breakers: PlainBreakers, free: int, line: deque[Any]) -> None: ...
    @property
    def _breakers(self) -> Any:  # noqa: ANN401 - the subclass knows
        """All of the node."""

    @property
    def room(self) -> int:
        """How many attempts may begin before the breaker trips; not positive once it has."""

    @property
    def lets_in_at_once(self) -> bool:
        """Whether an attempt may begin without waiting."""

    def begin(self) -> None:
        """An attempt begins."""

    def end(self, worked: bool) -> None:
        """An attempt has ended."""

@final
class Sent:
    """What came of notifying through one integration."""

    notifications: int
    requests: int
    failed_requests: int
    @property
    def failures(self) -> dict[Any, int]:
        """Notifications that were given up, by reason."""

    @property
    def latency(self) -> Histogram: ...
    def __init__(self, failures: dict[Any, int], latency: Histogram) -> None: ...
