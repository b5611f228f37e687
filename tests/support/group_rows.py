"""Lists the groups of a dispatcher."""

from amfast._ext.alerts.grouping import GroupRows
from amfast.dispatch.dispatcher import Dispatcher
from amfast.runtime.slices import completed


def sorted_rows(dispatcher: Dispatcher) -> list[GroupRows]:
    """The rows of the groups that have not ended, sorted without a pause."""
    return [rows for rows in completed(dispatcher.rows_in_order()) if not rows.is_closed]
