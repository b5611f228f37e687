from collections.abc import Callable, Container, Iterator
from typing import Any, final

from typing_extensions import disjoint_base

from amfast._ext.alerts.grouping import Members

@final
class Snapshot:
    """The alerts of a group at one moment, in order."""

    now_ns: int
    version: int
    """That of the members."""
    has_ended: bool
    """Whether any of those that were looked at closely does not fire any more."""

    def __init__(self, members: Members, now_ns: int, make_alert: Callable[..., Any]) -> None:
        """Those members that are in order, as a flush at ``now_ns`` sees them.

        ``make_alert`` is given ``StoredAlert.fields`` and ``now_ns``.
        """

    def __len__(self) -> int: ...
    def look(self, count: int, closely: bool) -> bool:
        """Note what state up to ``count`` more of them are in, with ``closely`` also what is told of them.

        True when there are no more. It is to be called while the group holds them.
        """

    def look_back(self, count: int) -> bool:
        """After :meth:`look`, at a time at which all of them fired: look closely after all, at up to ``count`` more.

        True when there are no more. What is told of them may be later news, but all of them fire.
        """

    def told(self) -> Told:
        """All of them. Raises ValueError before all were looked at."""

    def forget_ended(self, owed: Container[int] = ...) -> int:
        """Have the group drop those that had ended and were not reported since; returns how many.

        ``owed`` are hashes of such that stay, which takes that they were looked at closely.
        """

@final
class Told:
    """All alerts of a snapshot, or some of them, as a flush sees them; see ``amfast.model.flush_alerts.Alerts``.

    What is not asked of the labels alone raises ValueError unless they were looked at closely.
    """

    def __len__(self) -> int: ...
    def __iter__(self) -> Iterator[Any]: ...
    def has_marked(self, marks: int) -> bool: ...
    def marked(self, start: int, count: int, marks: int) -> list[tuple[int, int]]: ...
    def labels_at(self, i: int) -> dict[str, str]: ...
    def without(self, gone: list[int]) -> Told: ...
    def first(self, count: int) -> Told: ...
    def still_firing(self) -> Told: ...
    def ended(self) -> Told:
        """Those that do not fire any more."""
    def begun_before(self, time_ns: int) -> list[int]: ...
    def heard(self, since_ns: int, also: Container[int]) -> Told: ...
    @property
    def hashes(self) -> tuple[int, ...]: ...
    @property
    def firing(self) -> tuple[int, ...]: ...
    @property
    def resolved(self) -> tuple[int, ...]: ...
    def json(self) -> AlertsJson: ...
    def made(self, make: Callable[..., Any]) -> AlertsMade: ...
    def common(self) -> tuple[dict[str, str], dict[str, str]]: ...

@disjoint_base
class Walk:
    """Goes through alerts, and knows the pairs that all it has seen have in common."""

    def __init__(self, told: Told, *_: object) -> None: ...

@final
class AlertsMade(Walk):
    """What somebody makes of each alert, some at a time; see ``amfast.model.flush_alerts.AlertsMade``."""

    made: list[Any]
    def __init__(self, told: Told, make: Callable[..., Any]) -> None: ...
    def go_on(self, most: int) -> bool: ...
    @property
    def common_labels(self) -> dict[str, str]: ...
    @property
    def common_annotations(self) -> dict[str, str]: ...

@final
class AlertsJson(Walk):
    """What the message of a webhook says of alerts, written some at a time; see ``flush_alerts.AlertsJson``."""

    def go_on(self, most: int) -> bool: ...
    @property
    def alerts(self) -> bytes: ...
    @property
    def common_labels(self) -> bytes: ...
    @property
    def common_annotations(self) -> bytes: ...
