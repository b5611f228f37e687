"""Parses query parameters as Alertmanager does (docs/development/alertmanager/api.md, Requests and errors)."""

import re
from functools import lru_cache
from urllib.parse import unquote_plus

_TRUE = frozenset(("true", "1", "yes", "ok", "y", "on", "selected", "checked", "t", "enabled"))
_UNREADABLE = re.compile(";|%(?![0-9a-fA-F]{2})")


class Params:
    """The parameters of one query, in the order they came.

    Pairs with a broken escape or a semicolon are dropped, as Go drops them.
    """

    __slots__ = ("_values",)

    def __init__(self, query: str) -> None:
        self._values: dict[str, list[str]] = {}
        for pair in query.split("&"):
            if not pair or _UNREADABLE.search(pair):
                continue
            name, _, value = pair.partition("=")
            self._values.setdefault(_unescape(name), []).append(_unescape(value))

    def many(self, name: str) -> list[str]:
        """Every value of a repeated parameter."""
        return self._values.get(name, [])

    def last(self, name: str) -> str:
        """The last value of a single parameter, empty without one."""
        values = self._values.get(name)
        return values[-1] if values else ""

    def flag(self, name: str) -> bool:
        """Return a boolean that defaults to true. Any value that is not a word for true counts as false."""
        text = self.last(name)
        return not text or text.lower() in _TRUE


def dropped_name(query: str) -> str | None:
    """Return the name of the first parameter that :class:`Params` drops, if there is one."""
    unreadable = _UNREADABLE.search(query)
    if unreadable is None:
        return None
    start = query.rfind("&", 0, unreadable.start()) + 1
    pair = query[start : start + 64].partition("&")[0]
    return pair.partition("=")[0]


@lru_cache(maxsize=16)
def params_of(query: str) -> Params:
    """The parameters of a query. The latest are kept, as large ones take long to read."""
    return Params(query)


def _unescape(text: str) -> str:
    return unquote_plus(text, errors="replace")
