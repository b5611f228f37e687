"""Tells peers, and this node after a restart, how much of a destination's rate this process has used.

The entries that groups have in the notification log are not enough for that. They are written after the answer, so a
slow answer or a crash hides a message that the service has counted, and a group's next entry replaces its last. So each
process keeps one more entry in the log for each destination with a rate or a backlog, and writes it *before* each
attempt that counts against a rate. Alertmanager members pass such entries on without reading them.
"""

from collections.abc import Sequence
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.model.pace import Destination, Rate
from amfast.notify.log.log_keys import RATE, log_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import texts_in, with_texts
from amfast.runtime.clock import Clock

_KEPT_MIN_NS: Final = 60 * 10**9
"""An entry stays in the log for at least this long after it was written.

A destination without a rate needs this minimum: its entry tells the peers that this node is working off a backlog.
"""
_EXACT_ARRIVALS: Final = 50
"""An entry lists the times of the latest 50 messages one by one, and older ones in up to 50 batches, to stay small."""
_COUNT_BITS: Final = 9
"""An entry packs a wall time and a count of messages into one number: ``milliseconds << _COUNT_BITS | count``."""
_LISTED_MAX: Final = 3 * _EXACT_ARRIVALS
"""No more numbers than this are read from a peer's entry, so that a faulty entry cannot fill the memory."""
_DIGITS_MAX: Final = 15
"""A longer number in a peer's entry is ignored. No time in milliseconds has that many digits."""
_GOSSIP_US: Final = 2_000_000
"""An entry normally reaches all peers within this time. If one seems older, its writer's clock may be behind."""
_CLOCKS_APART_MAX_US: Final = 120_000_000
"""If a peer's entry seems up to this old when gossip brings it, the peer's clock is taken to be behind.

The times of its messages are then moved forward by that age, or they would stop counting against the rate too soon. An
entry that seems older still is taken to be really old, and is not corrected. Raising the limit tolerates worse clocks,
but an entry that was merely delayed then counts for too long.
"""


class RateUse(Struct, frozen=True):
    """What one process tells its peers about its use of one destination. Times are monotonic, and 0 means never."""

    arrivals_us: Sequence[int]
    busy_us: int
    """When the process last delivered a message while more messages stood in its line."""
    urgent_us: int
    """When the process last delivered a message while a new critical alert stood in its line."""
    announced: Rate | None
    """The rate that the service has named in its answers to the process."""
    is_hanging: bool = False
    """Whether the process's latest attempts get no answer. Those attempts are then left out of ``arrivals_us``."""


def record_use(
    nflog: NotificationLog, clock: Clock, destination: Destination, process: int, use: RateUse, period_us: int
) -> None:
    """Write a process's use of one destination to the log, which keeps it while those messages count against a rate."""
    shift_us = _shift_us(clock)
    texts = {}
    if use.busy_us:
        texts["busy"] = str((use.busy_us + shift_us) // 1000)
    if use.urgent_us:
        texts["urgent"] = str((use.urgent_us + shift_us) // 1000)
    if use.is_hanging:
        texts["hanging"] = "1"
    if use.announced is not None:
        texts |= {"messages": str(use.announced.messages), "seconds": str(round(use.announced.per_s))}
    listed = _listed(use.arrivals_us, shift_us)
    key = log_key(destination.digest.hex(), RATE, destination.kind, process)
    data = with_texts(b"", texts) if texts else b""
    nflog.record(key, (), listed, max(period_us * 1000, _KEPT_MIN_NS), data)


def _listed(arrivals_us: Sequence[int], shift_us: int) -> list[int]:
    """Encode the times at which messages have reached the service as the numbers of a log entry.

    Older messages are put into batches, each with the time of its latest message. Times are rounded up too, so that
    peers never stop counting a message against the rate too soon.
    """
    shift_us += 1000
    listed = [(at_us + shift_us) // 1000 << _COUNT_BITS | 1 for at_us in arrivals_us[-_EXACT_ARRIVALS:]]
    batch_size = len(arrivals_us) // _EXACT_ARRIVALS + 1
    for end in range(len(arrivals_us) - _EXACT_ARRIVALS, 0, -batch_size):
        latest_ms = (arrivals_us[end - 1] + shift_us) // 1000
        listed.append(latest_ms << _COUNT_BITS | min(batch_size, end))
    if arrivals_us and arrivals_us[0] + shift_us < 0:  # An entry cannot hold a time before 1970.
        return [max(number, number % (1 << _COUNT_BITS)) for number in listed]
    return listed


def read_use(entry: EntryFields, clock: Clock, *, is_news: bool) -> RateUse:
    """Decode a peer's entry, whatever it contains. Times in the future are moved back to about now.

    ``is_news`` says that gossip has just brought the entry, so it is not one of the old entries that a starting node
    gets. If such a fresh entry seems 30 s old, the peer's clock is probably 30 s behind. The times of its messages are
    then moved forward by 30 s, or they would stop counting against the rate too soon. If the entry was only delayed,
    the messages count for too long, which is safe.
    """
    age_us = (clock.now_ns() - entry.timestamp_ns) // 1000
    is_clock_behind = is_news and _GOSSIP_US < age_us <= _CLOCKS_APART_MAX_US
    behind_us = age_us if is_clock_behind else 0
    texts = texts_in(entry.receiver_data)
    numbers = {
        name: int(text) for name, text in texts.items() if text.isdecimal() and len(text) <= _DIGITS_MAX
    }
    shift_us = _shift_us(clock) + max(entry.timestamp_ns - clock.now_ns(), 0) // 1000
    latest_ms = entry.timestamp_ns // 1_000_000 + 1000

    def monotonic_us(wall_ms: int) -> int:
        return min(wall_ms, latest_ms) * 1000 - shift_us if wall_ms else 0

    arrivals_us: list[int] = []
    for number in sorted(entry.resolved)[-_LISTED_MAX:]:
        wall_ms, count = divmod(number, 1 << _COUNT_BITS)
        arrivals_us += [monotonic_us(wall_ms) + behind_us] * count
    announced = None
    if numbers.get("messages") and numbers.get("seconds"):
        announced = Rate(numbers["messages"], numbers["seconds"])
    busy_us, urgent_us = (monotonic_us(numbers.get(name, 0)) for name in ("busy", "urgent"))
    return RateUse(arrivals_us, busy_us, urgent_us, announced, "hanging" in numbers)


def _shift_us(clock: Clock) -> int:
    """What has to be added to a monotonic time to get the wall time."""
    return clock.now_ns() // 1000 - clock.monotonic_us()
