from collections.abc import Callable
from typing import Any

from typing_extensions import disjoint_base

@disjoint_base
class EventQueue:
    """Keeps events with their times, of each sort at most ``most``.

    ``delivered`` is the class of those that tell of notifications. A subclass has ``_is_news`` for all others.
    """

    _notified: list[tuple[int, Any]]
    """Notifications."""
    _waiting: list[tuple[int, Any]]
    """Everything else."""
    _muted: dict[object, tuple[tuple[str, ...], int]]
    """By group: the time intervals that mute it, and when that was last heard."""
    _lost: int

    def __init__(self, delivered: type[tuple[Any, ...]], now_ns: Callable[[], int], most: int) -> None: ...
    def keep(self, event: object) -> None:
        """Take an event; it is lost when too many wait."""
