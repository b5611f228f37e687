from amfast._ext.alerts.table import Table

def firing_checksum(table: Table, now_ns: int) -> int:
    """Return a number that changes when other alerts fire, or the same ones since another time."""
