from collections.abc import Callable
from typing import Literal, final

@final
class CharacterMap:
    """Replaces each character of a text. From its first use on it has a table of 33 KiB, in which some 4,000 fit."""

    def __init__(self, convert: Callable[[str], str]) -> None:
        """``convert`` gives the text for one character, and always the same."""

    def __call__(self, text: str) -> str: ...

@final
class Capitalizer:
    """Converts the first cased letter of each word in one way, and its other cased letters in another."""

    def __init__(
        self,
        role: Callable[[str], Literal["a", "_", ".", " "]],
        first: Callable[[str], str],
        inner: Callable[[str], str],
        inner_sigma: Callable[[str, int], str],
        pause: Callable[[], object],
    ) -> None:
        """``role`` names a character that is like the given one.

        These are a cased letter, a sign that continues a word, one that ends it if it follows another of its kind,
        and one that ends it.

        ``inner_sigma`` gets the text and a position, as that letter depends on what follows it. ``pause`` is called
        now and then in a long text.
        """

    def __call__(self, text: str) -> str: ...
