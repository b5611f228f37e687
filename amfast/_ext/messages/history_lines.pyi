from collections.abc import Callable
from typing import Any

def notification_lines(
    events: list[tuple[int, Any]],
    first: int,
    groups: dict[int, tuple[object, bytes]],
    integrations: dict[tuple[object, ...], bytes],
    describe_group: Callable[[Any], bytes],
    describe_integration: Callable[[str, int, str, int, str | None], bytes],
) -> tuple[bytes, bytes]:
    """Return the history's lines for notifications, each a ``Delivered`` with its time, and the hashes of their alerts.

    ``first`` is the position of the first line in its row of the database. ``groups`` maps the address of each group
    that the row already describes to the line that does so, which later lines refer to. ``integrations`` caches the
    descriptions of integrations.
    """
