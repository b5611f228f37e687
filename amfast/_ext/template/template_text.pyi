from collections.abc import Callable
from typing import Any, Literal, final

def html_escaped(text: str) -> str:
    """Escape a text for use between tags and in quoted attributes."""

def joined(separator: str, items: list[str], length_max: int) -> str | None:
    """Join texts with a separator. Returns None if the result would be longer than ``length_max``."""

@final
class Escaper:
    """An escaper of ``html/template`` that handles the usual argument, one text or number, by itself."""

    def __init__(self, context: Literal["html", "url", "start of url"], fallback: Callable[..., str]) -> None:
        """``context`` selects HTML, a URL that needs no escaping, or a URL that begins with ``http``.

        ``fallback`` escapes everything else.
        """

    def __call__(self, *values: Any) -> str: ...  # noqa: ANN401 - any value of a template
