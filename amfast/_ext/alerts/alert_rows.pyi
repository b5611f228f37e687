from amfast._ext.alerts.table import StoredAlert, Table

def dump(table: Table, now_ns: int, start: int, count: int) -> tuple[int, bytes]:
    """Serialize the alerts among ``count`` rows from ``start``, except those whose resolution is fully notified.

    The result begins with the row to continue at, which is 0 at the end. The rows may change between two slices. A
    slice has at most 4 MiB, unless it is a single alert.
    """

def dump_alerts(table: Table, alerts: list[StoredAlert]) -> bytes:
    """Serialize these alerts as one slice, also resolved ones. Those after the first MiB are left out."""

def restore(table: Table, data: bytes, saved_at_ns: int, now_ns: int, lease_ns: int) -> tuple[int, int]:
    """Store the alerts of a slice that the table lacks. Return how many were stored and how many are invalid.

    An alert that fired at ``saved_at_ns`` gets the time that it had left then, counted from ``now_ns``, because its
    sender could not renew it in between. It gets at most ``lease_ns``, unless its end is later anyway. A truncated row
    counts as one invalid alert together with all that follows. Raises ValueError if the slice's pairs cannot be read.
    """

def end_restored(stored: StoredAlert, at_ns: int) -> None:
    """End an alert from disk at a time, unless it was received after that.

    Call this before the alert is routed or shown to inhibition.
    """
