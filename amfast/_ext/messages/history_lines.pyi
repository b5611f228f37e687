from collections.abc import Callable
from typing import Any

def notification_lines(
    events: list[tuple[int, Any]],
    first: int,
    groups: dict[int, tuple[object, bytes]],
    whom: dict[tuple[str, int, str], bytes],
    describe_group: Callable[[Any], bytes],
    describe_whom: Callable[[str, int, str], bytes],
) -> tuple[bytes, bytes]:
    """The lines of notifications, each a ``Delivered`` with its time, and the hashes of their alerts.

    ``first`` is the place of the first line in its row of the database. ``groups`` has those that the row tells of
    already, by address, and at which line it does; later lines name that. ``whom`` remembers what was described.
    """
