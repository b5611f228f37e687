from typing import final

@final
class Regex:
    """A regular expression as Go reads it, of any size, to be searched for in values of any size."""

    def __new__(cls, text: bytes) -> Regex:
        """``text`` is UTF-8. Raises ValueError, in Go's words, for an invalid expression.

        Searches need a text that begins with ``^``. Other threads go on while a large one is compiled.
        """
    @property
    def size(self) -> int:
        """The program has this many steps, of eight bytes each."""
    @property
    def ranges_read(self) -> int:
        """Compiling went through this many ranges of characters, each of which takes about as long as a step."""
    @property
    def is_one_group(self) -> bool:
        """Whether the expression is ``^(…)$``, where the last parenthesis closes the first."""
    @property
    def last_cost(self) -> int:
        """The last search that was not ``is_apart`` took this many steps."""
    def matches(self, value: str, work_max: int, is_apart: bool = False) -> bool | None:
        """Return whether the expression is found in a value, or None if that takes more than ``work_max`` steps.

        With ``is_apart`` the search releases the interpreter's lock, and may use more memory.
        """
    def rest(self) -> None:
        """Free what earlier searches have left to speed up the next."""

    @property
    def kept_bytes(self) -> int:
        """The size of that."""

    def expected_after_end(self, value: str, work_max: int) -> list[int] | None:
        r"""Give the code points that the expression expects behind a ``\z`` which it reaches at the end of a value.

        In ``^(?:a.*\z1|.*b\z2)`` the digits name the alternatives that match. The result is None if the search takes
        more than ``work_max`` steps, or if the expression is found.
        """
