from typing import final

@final
class Regex:
    """A regular expression as Go reads it, of any size, to be searched for in values of any size."""

    def __new__(cls, text: bytes) -> Regex:
        """``text`` is UTF-8 and begins with ``^``. Raises ValueError, in Go's words, for what is no expression.

        Other threads go on while a large one is read.
        """
    @property
    def size(self) -> int:
        """Steps of its program, of eight bytes each."""
    @property
    def is_one_group(self) -> bool:
        """Whether it is ``^(…)$``, where the last parenthesis closes the first."""
    def matches(self, value: str, most: int, is_apart: bool = False) -> bool | None:
        """Whether the expression is found in a value; None if more than ``most`` steps would have to be looked at.

        Other threads go on meanwhile if it is to be done apart.
        """
