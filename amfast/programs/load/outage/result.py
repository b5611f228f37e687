"""What a run has shown, and whether that is a pass."""

from dataclasses import dataclass, field

from amfast.programs.load.identity import Identity
from amfast.programs.load.outage.cluster import Usage
from amfast.programs.load.outage.intake import Intake
from amfast.programs.load.outage.ledger import OutageVerdict


@dataclass(frozen=True, slots=True)
class OutageResult:
    """The result of a whole outage, or of a trial of the search."""

    alerts: int
    members: int
    verdict: OutageVerdict
    stopped: bool
    """Whether a signal has ended the run."""
    problems: list[str]
    """What went wrong with the requests."""
    bottlenecks: list[str]
    """Where this program was too slow itself."""
    phases: dict[str, Usage]
    """The processor time within each phase and the memory at its end, where they are known."""
    longest_wait_s: float
    longest_pause_s: float
    timeline: list[tuple[float, float]]
    """Seconds since the beginning, and the processor time of a node until then."""
    short_flushes: float | None = None
    """The part of all flushes that ended without waiting. Only amfast counts them."""
    identity: Identity = field(default_factory=Identity)
    intake: Intake | None = None
    messages: dict[str, int] = field(default_factory=dict)
    """By kind, what the user's integrations have sent, besides the webhooks that are judged."""
    failed_messages: dict[str, int] = field(default_factory=dict)
    """By kind, the notifications that the nodes have given up, as for an error in a template."""

    @property
    def failures(self) -> list[str]:
        """Why this is no pass; empty if it is one."""
        reasons = self.verdict.faults.failures + self.problems
        if self.stopped:
            return ["stopped before the end", *reasons]
        if not reasons and (self.verdict.awaited or not self.verdict.delays_s["firing"]):
            return ["the notifications were not seen"]
        return reasons
