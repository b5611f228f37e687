from collections.abc import Callable, Container
from typing import Any, final

from amfast._ext.alerts.grouping import Places

@final
class ChangeFinder:
    """Scans a table repeatedly for alerts that began to fire or were resolved since the last scan.

    Posting an alert records nothing, so an alert that begins and ends between two scans is not seen. A table has at
    most one scanner.
    """

    def __init__(self, places: Places) -> None: ...
    def has_changes(self, now_ns: int) -> bool:
        """Return whether a scan may find something: an alert has changed, or its end has come."""

    def take(
        self, now_ns: int, identify: Callable[[Any], int], size: int
    ) -> tuple[bool, int, bytes, bytes, bytes, bytes, bytes]:
        """Continue the scan until it has about ``size`` bytes of text.

        The result begins with whether the scan is complete, and the time of the earliest change or else ``now_ns``.
        Then comes a line for each alert that began to fire: its JSON, and the id and receiver of each of its groups.
        The JSON has its routes, each with the ``route_json`` of the group's details.
        ``identify`` returns the id of :class:`GroupRows` as a number, and is called once for each group. The rest are
        signed 64-bit numbers: the hashes and starts of those alerts, and the hashes and ends of the resolved ones.
        Their ends are followed by the times at which they were last reported.
        """

    def revised(self, alerts: object, size: int) -> bytes:
        """Return the annotations of those alerts of a snapshot that began to fire with others, as JSON fields.

        Each is named by the hash of its alert in hexadecimal. Beyond ``size`` bytes, ``"others":null`` ends the list.
        Alerts of a first scan always count as changed, as the history may have them from an earlier process.
        """

    def watch_revived(self, hashes: Container[int]) -> None:
        """Watch alerts that were restored as firing after their end was recorded.

        The first report that such an alert fires counts as a new start, with the time of that report.
        """

    def begin_anew(self) -> None:
        """Have the next scan report all firing alerts."""
