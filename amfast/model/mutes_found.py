"""What silences or inhibition rules have said of a group's alerts, in a form that its next flush can use again."""

from __future__ import annotations

from typing import Final, NamedTuple

from amfast.model.alert import NEVER_NS


class MutesFound(NamedTuple):
    """The muted alerts of one flush. The other fields say for how long the answer holds."""

    positions: list[int]
    digest: int = 0
    """Stands for the alerts that were asked about. It is 0 if the answer is not worth remembering."""
    version: int = 0
    """That of the silences or of the inhibiting alerts."""
    since_ns: int = 0
    until_ns: int = NEVER_NS


NO_MUTES: Final = MutesFound([])
