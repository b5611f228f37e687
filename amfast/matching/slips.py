"""Finds matchers and label names that are valid, and yet cannot do what was meant.

An input method for Chinese or Japanese types full-width punctuation, a word processor curls quotes, and a web page
brings invisible characters along. Both grammars take all of these as part of a name or a value.
"""

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterable
from typing import Final

from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.regex import literals_of

_QUOTES: Final = "'`\u00ab\u00bb\u2018-\u201f\u2032\u2033\u300c-\u300f\u301d-\u301f\uff02\uff07"
_INVISIBLE: Final = "\u00a0\u00ad\u1680\u2000-\u200f\u2028-\u202f\u205f\u2060\u2066-\u2069\u3000\ufeff"
_SEPARATORS: Final = "\uff0c\u3001\uff1b"
"""The full-width comma, the ideographic comma, and the full-width semicolon."""
_OPERATORS: Final = "\uff01\uff1d\uff5e\u301c"
_BRACKETS: Final = "\uff5b\uff5d\uff3b\uff3d"
_LIKE_ASCII: Final = "\uff01-\uff5e\u3001\u3002\u301c\u2010-\u2015\u2212\u2026"


def _among_ascii(characters: str) -> str:
    """An expression for the first of these characters in a text that is otherwise ASCII.

    Within a Chinese or a Persian text, the same characters are ordinary.
    """
    return rf"\A(?=[\x00-\x7f{characters}]*+\Z)[\x00-\x7f]*+([{characters}])"


# In each expression, the group that takes part in a match is the character at fault. Few texts get as far as
# these, and compiling them would take 7 ms of each start.
_IN_ANY_VALUE: Final = rf"\A([{_INVISIBLE}])|([{_INVISIBLE}])\Z|{_among_ascii(_INVISIBLE)}"
_IN_NAME: Final = (
    rf'{_IN_ANY_VALUE}|([",{_QUOTES}{_SEPARATORS}{_OPERATORS}{_BRACKETS}])|{_among_ascii(_LIKE_ASCII)}'
)
_IN_BARE_VALUE: Final = (
    rf"\A([{_QUOTES}])(?:[^{_QUOTES}]*|.*[{_QUOTES}])\Z"
    rf"|\A[^{_QUOTES}]++([{_QUOTES}])(?<!['`\u2032\u2033])\Z"
    rf"|\A([{_OPERATORS}])|([{_SEPARATORS}\uff5d])\Z"
    rf"|([{_SEPARATORS}])[\w ]++[=!{_OPERATORS}]"
    rf"|{_among_ascii(_LIKE_ASCII)}"
)
_IN_EXPRESSION: Final = (
    r"\A[^|.\[\\\uff5c]*+(\uff5c)[^|.]*+\Z|[a-zA-Z0-9*+](\uff5c)[a-zA-Z0-9]"
    r"|\A(\uff08)[^\uff09|]*+\|[^\uff09]*+\uff09\Z"
    r"|[^|\uff5c]\.[*+](\uff5c)[^|\uff5c]+\.[*+]\Z|\A\.[*+][^|\uff5c]+(\uff5c)\.[*+][^|\uff5c]"
    r"|[a-zA-Z0-9]\.[*+](\uff5c)\.[*+][a-zA-Z0-9]|\([^|()\[\uff5c]++(\uff5c)[^|()]++\)"
    r"|(\u3002)[*+]|\.(\uff0a)"
)
"""The full-width forms of ``a|b``, ``a.*|b.*``, ``.*a|.*b``, ``(a|b)`` and ``.*``.

Labels may have the bar between their parts, so one with a wildcard on only one side is taken as meant.
"""
_IN_SYNTAX: Final = rf"([{_QUOTES}{_INVISIBLE}{_SEPARATORS}{_OPERATORS}{_BRACKETS}])"


def slip_in_name(name: str) -> str:
    """Say why no alert has a label of this name; empty if one may."""
    character = "" if name.isidentifier() and name.isascii() else _first(re.search(_IN_NAME, name))
    return character and f"{_named(character)} is part of the label name {name!r}: {_remedy(character)}"


def slip_in_value(value: str, *, is_quoted: bool, is_expression: bool = False) -> str:
    """Say why no label has such a value; empty if one may. Punctuation within straight quotes counts as meant."""
    if value.isascii() and not value.startswith(("'", "`")):
        return ""
    match = re.search(_IN_ANY_VALUE, value) or (re.search(_IN_EXPRESSION, value) if is_expression else None)
    if character := _first(match):
        return f"{_named(character)} is part of the value {value!r}: {_remedy(character)}"
    if not is_quoted and (character := _first(re.search(_IN_BARE_VALUE, value))):
        return (
            f"{_named(character)} is part of the value {value!r}: {_remedy(character)}. "
            'If the label really has it, put " around the value'
        )
    return ""


def slip_in_matcher(matcher: Matcher, text: str) -> str:
    """The same for a matcher that was read from a text."""
    before_escapes = re.split(r'[\\"\n]', matcher.value, maxsplit=1)[0]
    return slip_in_name(matcher.name) or slip_in_value(
        matcher.value, is_quoted=f'"{before_escapes}' in text, is_expression=matcher.pattern is not None
    )


def slip_in_syntax(text: str) -> str:
    """Name a character that may be the reason why a text is no matcher; empty if there is none."""
    character = _first(re.search(_IN_SYNTAX, text))
    return character and f"it has {_named(character)}: {_remedy(character)}"


def _first(match: re.Match[str] | None) -> str:
    return match[match.lastindex or 0] if match else ""


def _named(character: str) -> str:
    return f"U+{ord(character):04X} ({unicodedata.name(character).lower()})"


def _remedy(character: str) -> str:
    if re.match(_IN_ANY_VALUE, character):
        return "remove it, or write a plain space"
    if character in ',"':
        return "write each name by itself, without it"
    if re.match(f"[{_QUOTES}]", character):
        return 'write straight double quotes (")'
    plain = {"\u3001": ",", "\u3002": ".", "\u301c": "~"}.get(character) or unicodedata.normalize(
        "NFKC", character
    )
    return f"write {plain if plain.isascii() else '-'!r} in its place"


def contradiction(matchers: Iterable[Matcher]) -> list[Matcher]:
    """The matchers of a label that no value fulfils together; empty if none are known to be so."""
    by_name = defaultdict(list)
    for matcher in matchers:
        by_name[matcher.name].append(matcher)
    return next((same for same in by_name.values() if len(same) > 1 and _exclude_each_other(same)), [])


def _exclude_each_other(matchers: list[Matcher]) -> bool:
    expressions = {(matcher.value, matcher.negative) for matcher in matchers if matcher.pattern}
    if any((value, not negative) in expressions for value, negative in expressions):
        return True
    for matcher in matchers:
        if not matcher.negative:
            values = (matcher.value,) if matcher.type is MatchType.EQUAL else literals_of(matcher.value)
            if values is not None:
                return not any(all(other.matches(value) for other in matchers) for value in values)
    return False
