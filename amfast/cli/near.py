"""Finds the names that somebody may have meant to type."""

from collections.abc import Iterable
from difflib import get_close_matches
from itertools import islice
from typing import Final

_NAMES_MAX: Final = 20_000
_LENGTH_MAX: Final = 100
"""The time for a comparison grows with the square of the length, so longer names are left out."""
_LIKENESS: Final = 0.75
_PART_MIN: Final = 3


def near_names(typed: str, known_names: Iterable[str], most: int = 1) -> list[str]:
    """The known names that are spelt like the typed one, the nearest first, and then those that contain it."""
    folded = typed[:_LENGTH_MAX].casefold()
    names = {name.casefold(): name for name in islice(known_names, _NAMES_MAX) if len(name) <= _LENGTH_MAX}
    closest = get_close_matches(folded, names, most, _LIKENESS)
    if len(folded) >= _PART_MIN:
        closest += sorted((name for name in names if folded in name and name not in closest), key=len)
    return [names[name] for name in closest[:most]]
