from collections.abc import Callable
from typing import overload

from typing_extensions import disjoint_base

from amfast._ext.alerts.alert_parser import AlertParser, PostedAlerts

@disjoint_base
class Posting:
    """Base of who takes in bodies of alerts: what is done with each besides reading it."""

    stored: int
    """Alerts so far."""
    stored_in_s: float
    """How long that took, what followed from it included."""

    def __init__(
        self,
        intake: AlertParser,
        now_ns: Callable[[], int],
        stopwatch_ns: Callable[[], int],
        zone_holds_ns: int,
    ) -> None:
        """The offset of the local zone is asked for again in every stretch of ``zone_holds_ns`` of wall time."""

    @overload
    def post(self, body: bytes | memoryview, resolve_timeout_ns: int) -> PostedAlerts:
        """Store the valid alerts of a body. Raises BodyEmpty, BodyError and BodyInvalid, with nothing stored."""

    @overload
    def post(self, body: bytes | memoryview, resolve_timeout_ns: int, effort: int) -> PostedAlerts | None:
        """None, with nothing stored, if that takes more effort, as the parser counts it."""

    def _offset_at(self, now_ns: int) -> int:
        """Seconds east of UTC at a wall time."""

    def _follow_up(self, posted: PostedAlerts) -> None:
        """Called when the body has a sequel."""
