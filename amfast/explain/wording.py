"""What the sentences of an explanation have in common."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from amfast.model.timestamp import NS

ARRIVAL_NS: Final = 60 * NS
"""An alert may take this long to arrive. An incident that began this close to its start needs no mention."""
LISTED_MAX: Final = 5
UNANSWERED: Final = "an attempt without an answer may have arrived"


def listed(names: Sequence[object]) -> str:
    """Join names as in "a, b and c"."""
    *others, last = map(str, names)
    return f"{', '.join(others)} and {last}" if others else last
