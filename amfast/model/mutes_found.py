"""What silences or inhibition rules have said of a group's alerts, in a form that its next flush can use again."""

from collections.abc import Sequence
from typing import Final

from msgspec import Struct

from amfast.model.alert import NEVER_NS


class MutesFound(Struct, frozen=True):
    """The muted alerts of one flush. The other fields say for how long the answer holds."""

    positions: list[int]
    digest: int = 0
    """See ``Alerts.digest``. It is 0 if the answer is not worth remembering."""
    sources: Sequence[tuple[int, int | None]] = ()
    """For inhibition: the key of one alert of each cohort, and the fingerprint of the alert that inhibits it."""
    version: int = 0
    """For silences: their version, and the times between which none that matches an alert begins or ends."""
    since_ns: int = 0
    until_ns: int = NEVER_NS
    asked: int = 0
    """For how many alerts the silences were looked up, which Alertmanager's metrics count at each flush."""


NO_MUTES: Final = MutesFound([])
