"""Flushes and stages for tests that have no whole node."""

from copy import replace

from amfast._ext.alerts.table import ALL_MARKS
from amfast.dispatch.flush import DetachedGroup, Flush
from amfast.events import Recording
from amfast.model.flush_alerts import Alerts
from amfast.mute.inhibition import Inhibitor
from amfast.mute.intervals import IntervalsByName
from amfast.mute.recorded import RecordingInhibitor, RecordingSilences
from amfast.mute.silences import Silences
from amfast.notify.decision.case import View
from amfast.notify.stages.stage import Muters
from amfast.runtime.clock import Clock
from tests.models.flush_alerts import PlainAlerts

HOUR_NS = 3600 * 10**9


def flush_at(now_ns: int, alerts: Alerts | None = None, **fields) -> Flush:
    """A flush that belongs to no group."""
    alerts = PlainAlerts((), now_ns) if alerts is None else alerts
    return replace(Flush(DetachedGroup(), alerts, "team", "{}:{}", {}, HOUR_NS, now_ns), **fields)


def view_at(now_ns: int, alerts: Alerts | None = None, **fields) -> View:
    """A view of such a flush. ``fields`` may be those of the view or of the flush."""
    of_view = {name: fields.pop(name) for name in View.__struct_fields__ if name in fields}
    flush = flush_at(now_ns, alerts, **fields)
    return View(flush, flush.alerts, **of_view)


def silencer(silences: Silences, clock: Clock, recording: Recording | None = None) -> RecordingSilences:
    """Checks every alert against the silences."""
    return RecordingSilences(silences, lambda: ALL_MARKS, clock, recording or Recording())


def muters(
    inhibitor: Inhibitor, silences: Silences, clock: Clock, recording: Recording | None = None
) -> Muters:
    """Checks every alert against the rules and the silences. There are no time intervals."""
    inhibitions = RecordingInhibitor(inhibitor, lambda: ALL_MARKS, clock, recording or Recording())
    return Muters(inhibitions, silencer(silences, clock, recording), IntervalsByName(()))
