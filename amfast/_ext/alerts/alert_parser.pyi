from collections.abc import Callable
from typing import Self, final, overload

from amfast._ext.alerts.table import StoredAlert, Table

class BodyEmpty(ValueError):  # noqa: N818 - what it is, not what went wrong
    """The body contains no JSON value."""

class BodyError(ValueError):
    """The body is not JSON or has wrong types. The text describes the fault in Alertmanager's words."""

class BodyUnfinished(BodyError):  # noqa: N818
    """The body is right as far as it goes."""

class BodyInvalid(ValueError):  # noqa: N818
    """An alert has no labels or an invalid URL. ``args`` are the alert's index, and the URL or None."""

@final
class PostedAlerts:
    """The result of posting a body of alerts."""

    firing: int
    """The number of alerts, valid or not, whose end is in the future."""
    resolved: int
    stored: int
    dropped: int
    """The number of alerts that were dropped for lack of room."""
    complaints: list[tuple[str, str | None]] | None
    """For each invalid alert, an error text and the unquoted name that ends it. It is None if all are valid."""
    has_recent: bool
    """Whether the body has added alerts to ``Table.recent``."""
    needs_follow_up: bool
    """Whether alerts were dropped, are recent or not routed yet, matter to inhibition, or wait for ``take_posted``."""

@final
class AlertParser:
    """Reads the bodies of ``POST /api/v2/alerts`` into a table.

    See docs/development/alertmanager/api.md, Posted alerts.
    """

    on_untimely: Callable[[StoredAlert, int, int], None] | None
    """This gets an alert with its posted start and end in seconds, if the start is in the future, or if the end has
    changed and the old or the new one is past. Of a body it gets only the lowest fingerprint, so that a storm costs
    little and the repeats of a body yield the same alert.
    """

    def __new__(cls, table: Table, *, classic_names: bool, is_uri: Callable[[str], bool]) -> Self:
        """``is_uri`` decides about URLs that are not obviously valid."""

    @overload
    def post(
        self, body: bytes | memoryview, now_ns: int, offset_s: int, resolve_timeout_ns: int
    ) -> PostedAlerts:
        """Store the valid alerts of a body that came at ``now_ns``, in the zone ``offset_s`` east of UTC.

        Raises BodyEmpty, BodyError and BodyInvalid, with nothing stored; MemoryError.
        """

    @overload
    def post(
        self, body: bytes | memoryview, now_ns: int, offset_s: int, resolve_timeout_ns: int, effort: int
    ) -> PostedAlerts | None:
        """Return None and store nothing if the body takes more effort than allowed.

        Effort is counted in bytes read. Alerts that are posted again take few.
        """

    def check_part(
        self,
        body: bytes,
        start: int,
        effort: int,
        alerts_before: int = 0,
        on_invalid: Callable[[ValueError], None] | None = None,
    ) -> tuple[int, int]:
        """Check the alerts from ``start`` on, at least one, until the effort is spent. Nothing is stored.

        Returns their number and the start of the next part, which is behind a comma, or 0 after the last part. The
        first part starts at 0. Raises as :meth:`post` does, but may name another one of several faults.
        In a body that breaks off, a part ends at the last comma between alerts, and the next raises BodyUnfinished.

        ``on_invalid`` takes the error of a part that was read to its end, which is then not raised. An error
        numbers the alerts from ``alerts_before`` on.
        """
