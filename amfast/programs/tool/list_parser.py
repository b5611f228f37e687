"""Parses a JSON list of objects while it arrives, as all alerts of a large node take hundreds of megabytes."""

import codecs
import json
import re
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Final

_BEFORE_ITEM: Final = re.compile(r"\s*[\[,]\s*")
_END: Final = re.compile(r"\s*(\[\s*)?\]\s*")


class ListParser:
    """Hands each whole item to ``take``, and keeps only the text of the one that is not whole yet."""

    def __init__(self, take: Callable[[Any], None]) -> None:
        self._take = take
        self._utf8 = codecs.getincrementaldecoder("utf-8")("replace")
        self._json = json.JSONDecoder()
        self._rest = ""

    def feed(self, part: bytes) -> None:
        """Read the next bytes of the list."""
        text = self._rest + self._utf8.decode(part)
        position = 0
        items = []
        with suppress(ValueError, RecursionError):
            while separator := _BEFORE_ITEM.match(text, position):
                item, position = self._json.raw_decode(text, separator.end())
                items.append(item)
        self._rest = text[position:]
        for item in items:
            self._take(item)

    @property
    def is_complete(self) -> bool:
        """Whether the bytes so far were a whole list."""
        return bool(_END.fullmatch(self._rest))
