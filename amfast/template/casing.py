"""Upper, lower and title case, as Go's ``strings`` and golang.org/x/text/cases have them."""

import re
import unicodedata
from typing import Final, Literal

from amfast._ext.template.characters import Capitalizer, CharacterMap
from amfast.template.meter import in_pieces, pause
from amfast.template.quoting import valid

_IGNORED_MAX: Final = 31
"""At most this many caseless characters after a sigma decide whether it ends a word."""
_MIDDLE: Final = frozenset(
    "':.\u00b7\u0387\u055f\u05f4\u2018\u2019\u2024\u2027\ufe13\ufe52\ufe55\uff07\uff0e\uff1a"
)
"""One of these characters between letters does not split a word, but two do."""
_JOINING_CATEGORIES: Final = frozenset(
    ("Lu", "Ll", "Lt", "Lm", "Lo", "Mn", "Mc", "Me", "Nd", "Nl", "Pc", "Cf")
)
_JOINING: Final = re.compile(
    "[\u02c2-\u02c5\u02d2-\u02d7\u02de\u02df\u02e5-\u02eb\u02ed\u02ef-\u02ff\u055a-\u055c\u055e\u058a\u05f3\u066b\u202f"
    "\ua708-\ua716\ua720\ua721\ua789\ua78a\uab5b\U0001f3fb-\U0001f3ff]"
)
"""These signs count as parts of words."""
_PARTING_LETTERS: Final = re.compile(
    "[\u0e01-\u0e30\u0e32\u0e33\u0e40-\u0e46\u0e81-\u0eb3\u0ebd-\u0ec6\u0edc-\u0edf\u1000-\u103f\u1050-\u108f\u1780-\u17b3"
    "\u17d7\u17dc\u1950-\u19cf\u1a20-\u1a54\u1aa7\u200b\u3006\u3007\u3021-\u3029\u3031-\u3035\u3038-\u303a\u3041-\u3098"
    "\u309b-\u30ff\u31f0-\u31ff\u3400-\u4dbf\u4e00-\u9fff\ua9e0-\ua9ef\ua9fa-\ua9ff\uaa60-\uaadd\uf900-\ufaff\uff66-\uff9d"
    "\U00011700-\U0001171a\U00011740-\U0001174f\U00017000-\U00018d08\U0001aff0-\U0001b2fb\U00020000-\U0003134a]"
)
"""In these scripts words have no spaces between them, so each letter counts as a word."""


def upper(text: str) -> str:
    """Implement Go's ``strings.ToUpper``, which maps one character to one."""
    return text.upper() if text.isascii() else in_pieces(_in_upper_case, valid(text))


def lower(text: str) -> str:
    """Implement Go's ``strings.ToLower``, which maps one character to one."""
    return text.lower() if text.isascii() else in_pieces(_in_lower_case, valid(text))


def _upper(char: str) -> str:
    for mapped in (char.upper(), char.title()):
        if len(mapped) == 1:
            return mapped
    return char


def _role(char: str) -> Literal["a", "_", ".", " "]:
    """Return a character of ASCII that plays the same role in a word."""
    if char.islower() or char.isupper() or char.istitle():
        return "a"
    if char in _MIDDLE:
        return "."
    return " " if _parts_words(char) else "_"


def _inner_sigma(text: str, position: int) -> str:
    """A sigma has a form of its own at the end of a word."""
    return f"a{text[position : position + 1 + _IGNORED_MAX]}".lower()[1]


def _parts_words(char: str) -> bool:
    """Return whether a caseless character ends a word, by Unicode's Word_Break as x/text classifies it."""
    if _PARTING_LETTERS.match(char):
        return unicodedata.category(char)[0] != "M"
    return not (unicodedata.category(char) in _JOINING_CATEGORIES or _JOINING.match(char))


_in_upper_case: Final = CharacterMap(_upper)
_in_lower_case: Final = CharacterMap(lambda char: char.lower()[0])
title: Final = Capitalizer(_role, str.title, str.lower, _inner_sigma, pause)
"""This capitalizes the first cased letter of every word, and lowers all its other letters."""
