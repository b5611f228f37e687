"""The alert: what a sender has reported about one label set, and until when it holds."""

from dataclasses import dataclass, field

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, ZERO, Time

LEASE_NS = 300 * NS
"""An alert that was read from disk fires this long without being repeated. It is the default resolve_timeout."""
NEVER_NS = 1 << 80


@dataclass(frozen=True, slots=True)
class Alert:
    """One alert; ``labels`` and ``annotations`` are in name order and never changed.

    ``timeout`` marks an ``ends_at`` that nobody sent: the receiver of the alert added ``resolve_timeout``.
    """

    labels: Labels
    annotations: Labels
    starts_at: Time
    ends_at: Time
    updated_at: Time
    generator_url: str = ""
    timeout: bool = False
    fingerprint: int = field(init=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "fingerprint", label_fingerprint(self.labels))

    @property
    def name(self) -> str:
        """The value of ``alertname``, empty without one."""
        return self.labels.get("alertname", "")

    @property
    def ends_at_ns(self) -> int:
        """When the alert ends; ``NEVER_NS`` if it has no end."""
        return NEVER_NS if self.ends_at.is_zero else self.ends_at.ns

    def resolved_at(self, now_ns: int) -> bool:
        """Whether the alert has ended at ``now_ns``; the end itself counts as ended."""
        return not self.ends_at.is_zero and self.ends_at.ns <= now_ns


def make_alert(
    labels: Labels,
    annotations: Labels,
    starts_at: tuple[int, int],
    ends_at: tuple[int, int],
    updated_at: tuple[int, int],
    generator_url: str,
    timeout: bool,
    hides_end: bool = False,
) -> Alert:
    """Build an alert from the fields in the table of alerts; times are nanoseconds and an offset in seconds.

    A flush ``hides_end`` of a firing alert, as that is only the time by which its sender will repeat it.
    """
    return Alert(
        labels,
        annotations,
        Time(*starts_at),
        ZERO if hides_end else Time(*ends_at),
        Time(*updated_at),
        generator_url,
        timeout,
    )
