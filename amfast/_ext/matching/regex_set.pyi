from typing import Self, final

@final
class RegexSet:
    """Which of many regular expressions may match a value, at a cost that depends on the value.

    The expressions have numbers, which should be low.
    """

    def __new__(cls) -> Self: ...
    def __len__(self) -> int: ...
    def add(self, number: int, text: str) -> bool:
        """Add an expression under a number that has none.

        False, with nothing added, for one that is not read or so long that it would be found with nearly every value.
        """
    def remove(self, number: int) -> int:
        """Take out an expression, if there is one of this number."""
    def candidates(self, value: str) -> list[int]:
        """The numbers of all that match, and of some that do not.

        Which ones match altogether is for who asks to find out: word boundaries, for instance, are not looked at.
        """
