"""Flushes and stages for tests that have no whole node."""

from copy import replace

from amfast._ext.alerts.table import ALL_MARKS
from amfast.dispatch.flush import DetachedGroup, Flush, Unusual
from amfast.events import Recording
from amfast.mute.inhibition import Inhibitor
from amfast.mute.intervals import IntervalsByName
from amfast.mute.recorded import RecordingInhibitor, RecordingSilences
from amfast.mute.silences import Silences
from amfast.notify.view.stages import Muters
from amfast.runtime.clock import Clock

HOUR_NS = 3600 * 10**9


def flush_at(now_ns: int, **fields) -> Flush:
    """A flush that belongs to no group."""
    return with_fields(Flush(DetachedGroup(), "team", "{}:{}", {}, HOUR_NS, now_ns, 0), **fields)


def with_fields(flush: Flush, **fields) -> Flush:
    """A copy of a flush with other fields, which may be its own or those of what is unusual about it."""
    unusual = {name: fields.pop(name) for name in Unusual.__struct_fields__ if name in fields}
    return replace(flush, unusual=replace(flush.unusual, **unusual), **fields)


def silencer(silences: Silences, clock: Clock, recording: Recording | None = None) -> RecordingSilences:
    """Checks every alert against the silences."""
    return RecordingSilences(silences, lambda: ALL_MARKS, clock, recording or Recording())


def muters(
    inhibitor: Inhibitor, silences: Silences, clock: Clock, recording: Recording | None = None
) -> Muters:
    """Checks every alert against the rules and the silences. There are no time intervals."""
    inhibitions = RecordingInhibitor(inhibitor, lambda: ALL_MARKS, clock, recording or Recording())
    return Muters(inhibitions, silencer(silences, clock, recording), IntervalsByName(()))
