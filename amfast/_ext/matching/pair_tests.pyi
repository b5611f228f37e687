from collections.abc import Callable
from typing import Any, Self, final

from amfast._ext.alerts.table import PairTest
from amfast._ext.matching.finder import Finder

@final
class Sieve:
    """Rules out, at a glance, most label pairs that match no pattern and have none of some values."""

    def __new__(cls, finders: dict[str, Finder[Any]], named: dict[str, set[bytes]] | None = None) -> Self:
        """Both are by the name of the label, and may change later. The values are in UTF-8."""

@final
class Wanted(PairTest):
    """Label pairs of which an alert must have one to be asked about."""

    def __new__(cls, wants: Callable[[str, str], bool], sieve: Sieve | None = None) -> Self:
        """``wants`` is asked once for the name and the value of each pair that the sieve does not rule out."""

    def add(self, pairs: list[tuple[str, Any]]) -> bool:
        """Want pairs with these names besides, whose values match the pattern; false if they are too many."""

@final
class Condition:
    """One matcher of a filter."""

    def __new__(
        cls,
        name: str,
        value: str | None,
        wants_equal: bool,
        without: bool,
        matches: Callable[[str], bool],
    ) -> Self:
        """With a ``value`` it is compared, else ``matches`` is asked, once for each value there is.

        ``without`` is the verdict on an alert that lacks the label.
        """
