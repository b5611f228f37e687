"""Makes the alerts of a flush with a real table."""

from amfast._ext.alerts.alert_parser import AlertParser
from amfast._ext.alerts.alert_rows import dump, restore
from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.snapshot import Snapshot, SnapshotAlerts
from amfast._ext.alerts.table import Table
from amfast.model.alert import Alert, make_alert
from amfast.web.api.uri import is_request_uri
from tests.support.alert_side import FAR_NS, body_of
from tests.support.virtual import START_NS


class OneGroup:
    """A table whose alerts are all in one group."""

    def __init__(self, seed: int = 1) -> None:
        self.table = Table(seed)
        self._places = Places(self.table)
        self._places.begin([])
        self.rows = GroupRows(self._places, "r", lambda _members: b"")
        self._intake = AlertParser(self.table, classic_names=False, is_uri=is_request_uri)

    def post(self, *alerts: Alert, now_ns: int = START_NS) -> None:
        """Post the alerts at a time; those without an end last for long. All must be valid."""
        posted = self._intake.post(body_of(*alerts), now_ns, 0, FAR_NS)
        assert not posted.complaints, posted.complaints
        self._place()

    def begin_anew(self, now_ns: int) -> OneGroup:
        """The group of the next process, which has read what this one has written, both at that time."""
        again = OneGroup()
        restore(again.table, dump(self.table, now_ns, 0, 10_000)[1], now_ns, now_ns, 0)
        again._places.sweep(0, 10_000)
        again._place()
        return again

    def _place(self) -> None:
        for stored in self._places.take_unplaced():
            self._places.put(stored, (self.rows,), b"[]", ("r",))

    def snapshot(self, now_ns: int = START_NS, *, with_texts: bool = True) -> Snapshot:
        """A complete snapshot of the group's alerts, in order."""
        while not self.rows.sort(1000):
            pass
        snapshot = Snapshot(self.rows, now_ns, make_alert)
        while not snapshot.read(1000, with_texts):
            pass
        return snapshot


def flushed_alerts(*alerts: Alert, now_ns: int = START_NS) -> SnapshotAlerts:
    """The alerts, in group order, as a flush sees them."""
    group = OneGroup()
    if alerts:
        group.post(*alerts)
    return group.snapshot(now_ns).alerts()
