"""The episode of an alert, which acknowledgements and escalation go by (docs/on-call.md)."""

from typing import Final, NamedTuple

QUIET_S: Final = 300
"""An episode ends when its alert has not fired for this long."""


class Episode(NamedTuple):
    """It begins when the cluster first has an alert as firing, and goes on through short gaps.

    An alert that fires from 10:00 to 10:09, from 10:10 to 10:19 and from 10:30 on has two episodes. The first lasts
    from 10:00 to 10:24.
    """

    began_ns: int
    fired_until_ns: int
    """When the alert last fired. While it fires, this is its end."""
    was_resolved: bool
    """Whether its sender has ended the alert. One that has merely expired may still be reported to other nodes."""
