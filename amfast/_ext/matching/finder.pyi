from collections.abc import Callable, Hashable
from types import GenericAlias
from typing import Generic, Self, TypeVar, final

_T = TypeVar("_T", bound=Hashable)

@final
class Finder(Generic[_T]):
    """Expressions, each under a key, of which it is found at once which ones match a value."""

    @classmethod
    def __class_getitem__(cls, item: object, /) -> GenericAlias: ...
    def __new__(cls) -> Self: ...
    def __len__(self) -> int: ...
    def add(
        self, key: _T, globs: list[bytes] | None, test: Callable[[str], bool] | None, text: str | None = None
    ) -> None:
        """Add an expression that is not there yet, by its globs if there are any (see ``globs.globs_of``).

        ``test`` says whether it matches a value, None where the globs say all. By its own text it is found quickly also
        where the globs have none, or none of their own.
        """
    def remove(self, key: _T) -> None:
        """Raises KeyError."""
    def matching(self, value: str) -> tuple[_T, ...]:
        """The keys of all expressions that match, in no order."""
    def rules_out(self, text: bytes) -> bool:
        """Whether a glance at a short value in UTF-8 shows that none matches: nothing is compiled or tested for it."""
    def candidates(self, value: str) -> tuple[_T, ...]:
        """Those of which the value has a piece, in no order, without comparing or testing any.

        An expression under None is named by its globs, as far as the value has a piece of them.
        """
    def finds(self, value: str) -> bool:
        """Whether any expression matches; nothing is remembered of the value."""
    def finds_in_short(self, otherwise: Callable[[str], bool], value: str) -> bool:
        """As :meth:`finds`; ``otherwise`` is asked about a value with more than 1024 characters."""
