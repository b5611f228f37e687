from collections.abc import Callable
from typing import Any, Literal, final

def html_escaped(text: str) -> str:
    """The text as it may stand between tags and in quoted attributes."""

def joined(separator: str, items: list[str], most: int) -> str | None:
    """The texts with the separator between them; None if that is longer than ``most``."""

@final
class Escaper:
    """An escaper of ``html/template`` that sees to what it is mostly given by itself: one text or number."""

    def __init__(self, way: Literal["html", "url", "start of url"], rest: Callable[..., str]) -> None:
        """``way`` is for HTML, for a URL that stays as it is, or for one that begins with ``http``.

        ``rest`` escapes everything else.
        """

    def __call__(self, *values: Any) -> str: ...  # noqa: ANN401 - any value of a template
