"""How answers for the whole cluster name its members, ask them, and report those that could not be asked."""

import re
from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple, Protocol

NONSENSE: Final = (KeyError, IndexError, TypeError, ValueError, AttributeError, OverflowError, RecursionError)
"""Reading a value of another shape than expected raises one of these."""
NOT_UNDERSTOOD: Final = "its answer cannot be read"
_RANDOM_NAME: Final = re.compile("[0-9A-Z]{26}")
"""A node that was given no name makes one like this at each start."""


def shown_name(name: str, address: str) -> str:
    """Return the name of a node, or its address if the name means nothing to people and changes with each start."""
    if not name or _RANDOM_NAME.fullmatch(name):
        return address
    return name


class Unasked(NamedTuple):
    """A member whose knowledge is missing from an answer."""

    node: str
    reason: str
    is_lost: bool = False
    is_retired: bool = False
    """Whether it has left in order for good, as a pod that restarts with a new address does.

    The others saw the same alerts and have its notifications from the log, so they lack only its failed attempts.
    """

    def as_json(self) -> dict[str, object]:
        fields: dict[str, object] = {"node": self.node, "reason": self.reason, "lost": self.is_lost}
        if self.is_retired:
            fields["retired"] = True
        return fields


class Members(Protocol):
    """The cluster as an answer needs it. Nodes are named by :func:`shown_name`."""

    @property
    def name(self) -> str:
        """The name of this node."""
        ...

    def others(self) -> tuple[list[str], list[Unasked]]:
        """Return the other members that can be asked, and those that cannot."""
        ...

    async def ask(self, kind: str, requests: Mapping[str, bytes]) -> dict[str, bytes | Unasked]:
        """Send each node its request, side by side, and return the answer of each or why there is none."""
        ...


def coverage(name: str, asked: Iterable[str], unasked: Iterable[Unasked]) -> dict[str, object]:
    """Return the JSON that says whose knowledge an answer has, and whose it lacks."""
    return {"node": name, "asked": sorted(asked), "unasked": [member.as_json() for member in sorted(unasked)]}
