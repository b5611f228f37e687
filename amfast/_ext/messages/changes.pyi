from collections.abc import Callable
from typing import Any, final

from amfast._ext.alerts.grouping import Places

@final
class Changes:
    """Looks through a table again and again for alerts that came to fire or ended since it last looked.

    Nothing is noted when an alert comes in; what begins and ends between two looks is not seen. A
    table has one at most.
    """

    def __init__(self, places: Places) -> None: ...
    def has_news(self, now_ns: int) -> bool:
        """Whether a look may find something: something was posted, and not only again, or an end has come."""

    def take(
        self, now_ns: int, identify: Callable[[Any], int], size: int
    ) -> tuple[bool, int, bytes, bytes, bytes, bytes, bytes]:
        """Whether all rows have been looked at, so that the next call begins anew; then what was found.

        First when the earliest of it happened, in nanoseconds since 1970; ``now_ns`` if nothing did.

        Then a line for each alert that came to fire: its JSON, and the id and the receiver of each group that it is in.
        ``identify`` gives the id of :class:`Members` as a number, and is asked once for each group. The rest are
        numbers of 64 bits with a sign: the hashes of their label sets, and since when they fire; the hashes of those
        that ended, and when they did.
        """

    def begin_anew(self) -> None:
        """Take everything that fires for news."""
