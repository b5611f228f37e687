"""Measures a run, and what it cost the server if its process is on this machine."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from amfast.programs.load.process import cpu_ns, rss_bytes
from amfast.programs.load.run import LoadOutcome
from amfast.programs.load.tally import RequestTally, percentile


@dataclass(frozen=True, slots=True)
class Cost:
    """What the server's process used during a run."""

    cpu_us: float
    rss_before: int
    """The resident memory before the run, in bytes."""
    rss_after: int


@dataclass(frozen=True, slots=True)
class MeasuredRun:
    """A run, with its cost if the process is known."""

    outcome: LoadOutcome
    cost: Cost | None

    @property
    def alerts_per_s(self) -> float:
        """Alerts taken by the servers, per second."""
        return self.outcome.tally.alerts / self.outcome.seconds

    @property
    def cpu_us_per_alert(self) -> float | None:
        alerts = self.outcome.tally.alerts
        if self.cost is None or not alerts:
            return None
        return self.cost.cpu_us / alerts

    @property
    def bytes_per_alert(self) -> float | None:
        """The growth of the process's memory, divided by the firing alerts."""
        alerts = self.outcome.plan.alerts
        if self.cost is None or not alerts:
            return None
        return (self.cost.rss_after - self.cost.rss_before) / alerts

    def post_ms(self, percent: float) -> float | None:
        """A percentile of the latency of all POSTs."""
        kinds = [kind for kind in self.outcome.tally.kinds.values() if is_post(kind)]
        ordered = sorted(us for kind in kinds for us in kind.latencies_us)
        return percentile(ordered, percent) / 1000 if ordered else None

    def get_ms(self, percent: float) -> float | None:
        """A percentile of the latency of all GETs."""
        kinds = [kind for kind in self.outcome.tally.kinds.values() if not is_post(kind)]
        ordered = sorted(us for kind in kinds for us in kind.latencies_us)
        return percentile(ordered, percent) / 1000 if ordered else None


def is_post(kind: RequestTally) -> bool:
    """Whether the request had alerts."""
    return kind.posted > 0


async def measured(go: Callable[[], Awaitable[LoadOutcome]], pid: int | None, pause_s: float) -> MeasuredRun:
    """Run, and look at the process before and after. Memory is read after a pause, when it has stopped changing."""
    if pid is None:
        return MeasuredRun(await go(), None)
    rss_before = rss_bytes(pid)
    before_ns = cpu_ns(pid)
    outcome = await go()
    cpu_us = (cpu_ns(pid) - before_ns) / 1000
    await asyncio.sleep(pause_s)
    rss_after = rss_bytes(pid)
    if not rss_after:  # the process has ended, so its figures are gone
        return MeasuredRun(outcome, None)
    return MeasuredRun(outcome, Cost(cpu_us, rss_before, rss_after))
