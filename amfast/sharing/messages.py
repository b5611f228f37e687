"""The requests with which members share alerts, and their answers (docs/development/gossip.md, Shared alerts)."""

from typing import Final, NamedTuple

from amfast._ext.sharing.records import MessageError, unpack
from amfast.cluster.requests import BODY_BYTES_MAX

KIND: Final = "alerts"
"""This is the kind of all these requests in the cluster."""

ANNOUNCE: Final = 0
"""The asker has changes, which the addressee should pull."""
PULL: Final = 1
"""The asker wants the records from a :class:`ReadPosition` on. The answer's head is a :class:`PullHead`."""
RENEW: Final = 2
"""The records are of alerts that end soon at the asker. The answer has the records of those that end later."""
FETCH: Final = 3
"""The asker wants the alerts with these keys in full. The answer's head says how many bytes of keys are left over."""
COMPARE: Final = 4
"""The records are the asker's last changes. The answer's head is a :class:`Comparison`."""

PAGE_BYTES: Final = 256 << 10
"""An answer with texts ends once it is this long, so that storing it is one step."""
TEXT_BYTES_MAX: Final = BODY_BYTES_MAX - 2 * PAGE_BYTES
"""An alert with longer labels and annotations does not fit into an answer."""
NO_SCAN: Final = -1


class ReadPosition(NamedTuple):
    """How far a node has read what a member knows."""

    epoch: int = 0
    """This number stands for one process of the member. Any other number makes it begin a scan of all its alerts."""
    logged: int = 0
    """The position in the member's log of changes."""
    scanned: int = NO_SCAN
    """While a scan goes on, this is the next entry."""


class PullHead(NamedTuple):
    """The head of the answer to a pull. The first three numbers are the next :class:`ReadPosition`."""

    epoch: int
    logged: int
    scanned: int
    has_more: int
    digest: int
    running_s: int
    """For so long the member has been taking alerts."""


class Leftover(NamedTuple):
    """The head of the answer to a fetch."""

    size: int


class Comparison(NamedTuple):
    """The head of the answer to a comparison."""

    result: int
    """What ``Copies.compare`` has returned."""


def head_of[Head: (ReadPosition, PullHead, Leftover, Comparison)](
    shape: type[Head], numbers: list[int]
) -> Head:
    """Return the numbers of a head by name. Raises MessageError."""
    if len(numbers) != len(shape._fields):
        raise MessageError("the head has the wrong length")
    return shape(*numbers)


def read[Head: (ReadPosition, PullHead, Leftover, Comparison)](
    shape: type[Head], message: bytes
) -> tuple[Head, bytes]:
    """Return the head and the body of an answer. Raises MessageError."""
    numbers, body = unpack(message)
    return head_of(shape, numbers), body
