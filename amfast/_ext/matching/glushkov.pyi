from collections.abc import Callable
from typing import Any, final

@final
class Matcher:
    """Whether all of a value matches an expression."""

    def __call__(self, value: str) -> bool: ...

def matcher_of(text: str, otherwise: Callable[[str], Any]) -> Matcher | None:
    """What needs no compiled program to match an expression; None for one that is unusual, too large, or none at all.

    ``otherwise`` is asked about values that are long or not all ASCII.
    """
