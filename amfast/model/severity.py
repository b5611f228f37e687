"""Orders the values of the label ``severity``, for lists and for notifications that have to wait."""

from __future__ import annotations

from functools import lru_cache
from typing import Final

_RANKS: Final = {
    name: rank
    for rank, names in enumerate(
        (
            "none debug ok",
            "info information informational notice low",
            "",  # Every other severity ranks here.
            "warning warn minor medium moderate",
            "error major high severe p2 sev2",
            "critical crit page fatal emergency disaster p0 p1 sev0 sev1",
        )
    )
    for name in names.split()
}
_OTHER_RANK: Final = 2
_URGENCY_BY_RANK: Final = (4, 3, 2, 2, 1, 0)
URGENCIES: Final = 5


@lru_cache(64)
def rank_of(severity: str) -> int:
    """The rank of a severity; a higher one is worse."""
    return _RANKS.get(severity.lower(), _OTHER_RANK)


def urgency_of(severity: str) -> int:
    """What is notified first: 0, which is critical. An unknown severity is as urgent as a warning."""
    return _URGENCY_BY_RANK[rank_of(severity)]
