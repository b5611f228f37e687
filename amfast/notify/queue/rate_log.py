"""Replicates and persists how much of a destination's rate this process has used.

The entries that groups have in the notification log are not enough for that. They are written after the answer, so a
slow answer or a crash hides a message that the service has counted, and a group's next entry replaces its last. So each
process keeps a replicated fact for each destination with a rate or a backlog, and writes it *before* each attempt that
counts against a rate.
"""

from collections.abc import Sequence
from typing import Final

from msgspec import Struct

from amfast.model.pace import Destination, Rate
from amfast.notify.log.facts import Fact, Facts, Unsigned, standalone_key
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.clock import Clock

_KEPT_MIN_NS: Final = 120 * 10**9
"""A report's minimum lifetime. At a destination without a rate, the report shows that this node drains a backlog."""
_EXACT_ARRIVALS: Final = 50
"""A report lists the times of the latest 50 messages one by one, and older ones in up to 50 batches, to stay small."""
_BATCHES_MAX: Final = 3 * _EXACT_ARRIVALS
_BATCH_SIZE_MAX: Final = 511
"""No more batches than these, and no larger ones, are read, so that a faulty report cannot fill the memory."""
_GOSSIP_US: Final = 2_000_000
"""An entry normally reaches all peers within this time. If one seems older, its writer's clock may be behind."""
_CLOCKS_APART_MAX_US: Final = 120_000_000
"""The largest clock skew that :func:`read_use` corrects. An entry that seems older is taken to be really old."""


class RateUse(Struct, frozen=True):
    """One process's use of one destination. Times are monotonic, and 0 means never."""

    arrivals_us: Sequence[int]
    busy_us: int
    """When the process last delivered a message while more messages were queued."""
    urgent_us: int
    """When the process last delivered a message while a new critical alert was queued."""
    announced: Rate | None
    """The rate that the service has named in its answers to the process."""
    is_hanging: bool = False
    """Whether the process's latest attempts get no answer. Those attempts are then left out of ``arrivals_us``."""


class RateReport(Struct, frozen=True, omit_defaults=True):
    """A :class:`RateUse` as it is replicated, with wall times in milliseconds."""

    at_ms: int
    batches: list[tuple[int, Unsigned]]
    """For each batch of messages, how long before ``at_ms`` its latest one arrived, and how many it has."""
    busy_ms: int = 0
    urgent_ms: int = 0
    announced: tuple[Unsigned, Unsigned] | None = None
    """Messages, and the seconds in which the service accepts them."""
    is_hanging: bool = False


RATE_USE: Final = Facts("rate use", RateReport)


def record_use(
    nflog: NotificationLog, clock: Clock, destination: Destination, process: int, use: RateUse, period_us: int
) -> None:
    """Write a process's use of one destination to the log, which keeps it while those messages count against a rate."""
    shift_us = _shift_us(clock)
    now_ms = clock.now_ns() // 1_000_000
    # Times are rounded up, so that peers never stop counting a message against the rate too soon.
    batches = [(now_ms - (at_us + shift_us) // 1000 - 1, size) for at_us, size in _batches(use.arrivals_us)]
    busy_ms, urgent_ms = (at_us and (at_us + shift_us) // 1000 for at_us in (use.busy_us, use.urgent_us))
    announced = (use.announced.messages, round(use.announced.per_s)) if use.announced else None
    report = RateReport(now_ms, batches, busy_ms, urgent_ms, announced, use.is_hanging)
    key = standalone_key(RATE_USE.name, destination.digest.hex(), destination.kind, process)
    RATE_USE.put(nflog, key, report, max(2 * period_us * 1000, _KEPT_MIN_NS))


def _batches(arrivals_us: Sequence[int]) -> list[tuple[int, int]]:
    """The time of the latest message of each batch, and the size of the batch. Recent messages stand alone."""
    size = len(arrivals_us) // _EXACT_ARRIVALS + 1
    ends = range(len(arrivals_us) - _EXACT_ARRIVALS, 0, -size)
    older = [(arrivals_us[end - 1], min(size, end)) for end in ends]
    return older + [(at_us, 1) for at_us in arrivals_us[-_EXACT_ARRIVALS:]]


def read_use(fact: Fact[RateReport], clock: Clock, *, is_fresh: bool) -> RateUse:
    """Read a peer's report, whatever it contains. Times in the future are moved back to about now.

    ``is_fresh`` says that gossip has just brought the entry, unlike the old entries that a starting node receives. If a
    fresh entry seems 30 s old, the peer's clock is probably 30 s behind. The times of its messages are then moved
    forward by 30 s, or they would stop counting against the rate too soon. If the entry was only delayed, the messages
    count for too long, which is safe.
    """
    report, entry = fact.value, fact.entry
    age_us = (clock.now_ns() - entry.timestamp_ns) // 1000
    is_clock_behind = is_fresh and _GOSSIP_US < age_us <= _CLOCKS_APART_MAX_US
    behind_us = age_us if is_clock_behind else 0
    shift_us = _shift_us(clock) + max(entry.timestamp_ns - clock.now_ns(), 0) // 1000
    latest_ms = entry.timestamp_ns // 1_000_000 + 1000

    def monotonic_us(wall_ms: int) -> int:
        return min(wall_ms, latest_ms) * 1000 - shift_us if wall_ms else 0

    arrivals_us: list[int] = []
    for before_ms, size in reversed(sorted(report.batches)[:_BATCHES_MAX]):
        arrivals_us += [monotonic_us(report.at_ms - before_ms) + behind_us] * min(size, _BATCH_SIZE_MAX)
    announced = Rate(*report.announced) if report.announced and all(report.announced) else None
    busy_us, urgent_us = monotonic_us(report.busy_ms), monotonic_us(report.urgent_ms)
    return RateUse(arrivals_us, busy_us, urgent_us, announced, report.is_hanging)


def _shift_us(clock: Clock) -> int:
    """What has to be added to a monotonic time to get the wall time."""
    return clock.now_ns() // 1000 - clock.monotonic_us()
