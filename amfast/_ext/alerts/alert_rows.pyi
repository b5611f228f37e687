from amfast._ext.alerts.table import Table

def dump(table: Table, now_ns: int, start: int, count: int) -> tuple[int, bytes]:
    """The alerts among ``count`` rows from ``start``, but for those of whose end everybody was told.

    The number to go on with comes first, 0 at the end. The rows may change between two slices. What is more than 4 MiB
    is left to the next slice, unless it is one alert.
    """

def restore(table: Table, data: bytes, saved_at_ns: int, now_ns: int, lease_ns: int) -> tuple[int, int]:
    """List the alerts of a slice again, but for those that are there; returns how many, and how many make no sense.

    An alert that fired at ``saved_at_ns`` has from ``now_ns`` on the time that was left to it then, but at most
    ``lease_ns`` of it unless its end is later anyway: nobody could hear its sender in between. One that ends too early
    counts as one with all that follows. Raises ValueError where not even the texts can be read.
    """
