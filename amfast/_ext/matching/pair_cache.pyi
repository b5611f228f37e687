from collections.abc import Callable, Mapping
from typing import Protocol, Self, final

from amfast._ext.alerts.table import PairTest
from amfast._ext.matching.regex_search import Regex

class _PatternSet(Protocol):
    @property
    def unions(self) -> tuple[Regex, ...] | None: ...

@final
class Prefilter:
    """Rules out most label pairs that match no pattern and no literal, without a call of Python."""

    def __new__(
        cls, patterns: Mapping[str, _PatternSet], literals: dict[str, set[str]] | None = None
    ) -> Self:
        """Both are dictionaries by the name of the label, and may change later."""

@final
class CandidatePairs(PairTest):
    """Caches which label pairs may match a pattern. Alerts without such a pair need not be matched."""

    def __new__(cls, may_match: Callable[[str, str], bool], prefilter: Prefilter | None = None) -> Self:
        """``may_match`` is called once with the name and value of each pair that the prefilter does not rule out."""

    def add(self, tests: list[tuple[str, Callable[[str], bool]]]) -> bool:
        """Also accept the values of these labels that pass these tests. False means that there are too many."""

class UndecidedError(Exception):
    """The test of a condition has answered None. The arguments are the test and the value."""

@final
class Condition:
    """One matcher of a filter, with its cached verdicts on label pairs and on rows."""

    def __new__(
        cls,
        name: str,
        value: str | None,
        wants_equal: bool,
        without: bool,
        matches: Callable[[str], bool | None],
    ) -> Self:
        """With a ``value`` it is compared, else ``matches`` is asked, once for each value there is.

        ``without`` is the verdict on an alert that lacks the label.
        """
