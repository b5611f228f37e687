from amfast._ext.alerts.table import StoredAlert
from amfast._ext.sharing.reports import Reports

def dump(reports: Reports, start: int, count: int, now_us: int, now_ns: int) -> tuple[int, bytes]:
    """Return the entry to continue at (0 at the end), and the resolutions of ``count`` entries from ``start``."""

def restore(reports: Reports, data: bytes, now_us: int, now_ns: int) -> None:
    """Take the resolutions that are still needed, after the alerts were restored. Raises MessageError."""

def add(reports: Reports, stored: StoredAlert, at_ns: int) -> None:
    """Note that a restored alert was resolved at a wall time, unless that resolution is known."""
