"""The settings of a run."""

from dataclasses import dataclass
from typing import Final

from amfast.programs.load.target import Target

RESEND_S: Final = 60.0
"""Seconds after which Prometheus sends a firing alert again, at the latest."""
RESOLVED_S: Final = 900.0
"""Seconds during which Prometheus repeats a resolved alert."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The settings of one run. ``flags.py`` explains them."""

    targets: tuple[Target, ...] = (Target("127.0.0.1", 9093),)
    alerts: int = 1000
    labels: int = 10
    annotations: int = 3
    senders: int = 1
    batch: int = 64
    interval_s: float = 0.0
    churn: float = 0.0
    duration_s: float | None = 10.0
    rounds: int | None = None
    connections: int = 1
    pollers: int = 0
    poll_rate: float = 1.0
    poll_path: str = "/api/v2/alerts/groups"
    pages: int = 0
    silences: int = 0
    seed: int = 1
    timeout_s: float = 10.0
    may_page: bool = False

    @property
    def validity_ns(self) -> int:
        """How far ahead ``endsAt`` lies: four resend delays, as with Prometheus."""
        return int(4 * max(self.interval_s, RESEND_S) * 1e9)
