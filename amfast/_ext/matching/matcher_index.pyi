from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from types import GenericAlias
from typing import Any, Generic, Protocol, Self, TypeAlias, TypeVar, final

from amfast._ext.matching.finder import Finder

_T = TypeVar("_T", bound=Hashable)

class _Pattern(Protocol):
    """A regular expression; see ``finder.Finder.add``."""

    @property
    def text(self) -> str: ...
    @property
    def globs(self) -> list[bytes] | None: ...
    @property
    def is_plain(self) -> bool: ...
    def may_match(self, value: str, /) -> bool: ...
    @staticmethod
    def among(patterns: tuple[Any, ...], value: str, /) -> _Candidates: ...

class _Candidates(Protocol):
    """Patterns of which a long value has a piece."""

    def matching(self, value: str, /) -> Sequence[Any]:
        """Those that may match it, and do not take long to ask. It may raise an exception instead."""

_Pair: TypeAlias = tuple[str, str | _Pattern]
"""The name and the value of a label, or a pattern that the value matches."""

_N = TypeVar("_N", bound=tuple[tuple[_Pair, ...], ...])
_Condition: TypeAlias = tuple[str, str, bool, Callable[[str], bool] | None, tuple[_Pair, ...] | None]
"""One condition on one label, whose value is empty when it is not there.

Name, expected value, whether it must not be fulfilled, a test in place of the expected value, and the pairs of
which a label set must have one to fulfil it, None where that cannot be said.
"""

@final
class Index(Generic[_T]):
    """Things under lists of conditions, filed by what they cannot do without.

    A list is filed under the label pairs of that of its conditions which files the fewest others, so that what all
    have in common does not bring them together; where still many come together they are filed once more by what else
    they need. Only lists without such a condition are tried always. The cost of a look-up grows with the labels and
    with what nearly matches, not with the lists.
    """

    @property
    def tried(self) -> int:
        """How often a thing was tried, whether it matched or not."""
    @property
    def finders(self) -> dict[str, Finder[Any]]:
        """The patterns by the name of their label. It is the same dictionary whatever comes and goes."""
    @classmethod
    def __class_getitem__(cls, item: object, /) -> GenericAlias: ...
    def __new__(
        cls,
        make: Callable[[_T], Iterable[Iterable[_Condition]]] | None = None,
        needs: Callable[[_T], Iterable[tuple[tuple[_Pair, ...], ...]]] | None = None,
    ) -> Self:
        """Both are for who uses :meth:`file`, and asked about things that are in the index.

        ``make`` gives the lists of conditions of a thing, ``needs`` what each of them needs. Things are neither dicts
        nor indexes.
        """
    def add(self, thing: _T, conditions: Iterable[_Condition]) -> None:
        """File a thing under one list of conditions, beside those it has."""
    def file(self, things: list[_T], needs: list[_N]) -> None:
        """File new things by what their lists need: the pairs of each condition that has any.

        A thing with several lists comes as many times. The needs are not kept, but asked for where things come
        together; the conditions are asked for when something might match them.
        """
    def take_crowd(self) -> list[_T]:
        """Things that will be tried together with many others, and whose conditions are yet to be made.

        Each is named once. It may not be in the index any more.
        """
    def make_ready(self, thing: _T) -> None:
        """Make the conditions of a thing that is in the index."""
    def remove(self, thing: _T) -> None:
        """Take out a thing with all its lists, if it is there. Raises KeyError for one that ``needs`` does not know."""
    def candidates(self, labels: Mapping[str, str]) -> list[_T]:
        """Everything that might match the labels, in no order; a thing with several lists may come twice."""
    def matching(self, labels: Mapping[str, str]) -> list[_T]:
        """Everything that matches: one of its lists holds altogether. As :meth:`candidates` otherwise."""
    def trial(self, labels: Mapping[str, str]) -> Trial[_T]:
        """To find out what matches, a part at a time. Until then the labels do not change, and nothing is removed."""
    def matching_of_few(self, labels: Mapping[str, str], few: int) -> list[_T] | None:
        """As :meth:`matching`; None where more than ``few`` would have to be tried."""
    def holds(self, thing: _T, labels: Mapping[str, str]) -> bool:
        """Whether one of the thing's lists holds. Raises KeyError."""
    @property
    def tries_always(self) -> bool:
        """Whether some things might match whatever the labels."""
    @property
    def has_patterns(self) -> bool:
        """Whether some things need a label that matches a pattern."""
    @property
    def changes(self) -> int:
        """Counts the pairs and patterns that came to be needed, and those that no longer are."""
    def changed_since(
        self, changes: int
    ) -> tuple[list[tuple[str, str | Any]], set[tuple[str, str | Any]]] | None:
        """Those that came and those that went since there were so many changes; None if that is forgotten."""
    def wants(self, name: str, value: str) -> bool:
        """Whether the value may match a pattern of which a label set must match one.

        A long one may, as a search through it could take long: who matches the label set sees to that.
        """
    def patterns_of(self, name: str, value: str) -> tuple[Any, ...]:
        """The patterns for a label that may match a short value, which is not remembered."""
    def interests(self) -> tuple[frozenset[tuple[str, str]], bool]:
        """The pairs of which a label set must have one to match anything; True where others may match, too."""

@final
class Trial(Generic[_T]):
    """Tries everything that might match some labels, a part at a time."""

    @property
    def found(self) -> list[_T]:
        """What matches, as :meth:`Index.matching` gives it, of what has been tried."""
    def add(self, things: list[_T]) -> None:
        """Have others tried, too, that have come into the index."""
    def go_on(self, effort: int) -> bool:
        """Try so many more things, or fewer whose conditions are yet to be made; true when all have been."""

def label_values(labels: Mapping[str, str], names: tuple[str, ...]) -> tuple[str, ...]:
    """The values of these labels, empty for those that are not there."""

def told_apart(
    labels: Mapping[str, str], asked: dict[str, frozenset[str] | None], letters: int
) -> tuple[str | None, ...] | None:
    """The names that are asked for, each before its value, or before None if the value is not asked for.

    ``asked`` has the values by name, None for all values. An empty value counts as that of a label that is not there.
    If the answer has more than so many ``letters``, it is None.
    """
