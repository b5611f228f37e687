from typing import final

from amfast._ext.alerts.table import Table

@final
class TableVersion:
    """Looks through a table again and again; the order of its rows does not matter."""

    def __init__(self, table: Table) -> None: ...
    def take(self, now_ns: int) -> int | None:
        """Another number when other alerts are firing, or since another time.

        None when only some were looked at; it is to be called again.
        """
