from amfast._ext.alerts.table import StoredAlert, Table

def find(table: Table, fingerprint: int, *, with_lease: bool) -> tuple[int, int, bool] | None:
    """The last episode of an alert that the table knows, as :attr:`Table.set_aside` has it.

    ``with_lease`` counts a restored alert as firing until its end.
    """

def stored_alert(table: Table, fingerprint: int) -> StoredAlert | None:
    """The stored alert with a fingerprint, whether it fires or not."""

def dump(table: Table, now_us: int, start: int, count: int) -> tuple[int, bytes]:
    """Write the episodes that have not ended, among ``count`` rows from ``start``.

    The result begins with the row to continue at. That is 0 for the last slice, which also has those set aside.
    """

def merge(table: Table, records: bytes, now_us: int, shift_us: int, set_aside_max: int) -> int:
    """Take over what :func:`dump` wrote by a clock that is ``shift_us`` behind. Raises ValueError.

    Returns the number of stored alerts whose episodes began earlier than was known.
    """

def dump_resolved(table: Table, start: int, count: int) -> tuple[int, bytes]:
    """Do as :func:`dump` does for the episodes whose last known report is a resolution."""

def merge_resolved(table: Table, records: bytes, shift_us: int) -> list[int]:
    """Cut episodes back to what :func:`dump_resolved` wrote, unless their alerts were reported since.

    Returns the fingerprints of the restored alerts among them. Raises ValueError.
    """

def assume_starts(table: Table) -> None:
    """Have each episode begin when the sender says that its alert did, if that is earlier."""
