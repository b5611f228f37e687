"""Explains why a file is not valid YAML, with advice for common mistakes."""

import codecs
import re
import unicodedata
from typing import Final

_ODD: Final = "[\u00a0\u00ad\u1680\u2000-\u200f\u202a-\u202f\u180e\u205f-\u2064\u2066-\u2069\u3000\ufeff]"
"""Characters that look like a space, or like nothing, but are text to YAML."""
_ODD_IN_LINE = re.compile(rf"[ -]*(?:[\w.-]+:?)?({_ODD})", re.ASCII)
_ODD_ANYWHERE: Final = rf"[\t\x85\u2028\u2029]|(?!(?<=[^\x00-\x7f])[\u200c\u200d][^\x00-\x7f]){_ODD}"
"""Also tabs and the rare line breaks, but not the joiners within an emoji or a Persian word."""
_UNNAMED: Final = {"\t": "tab", "\x85": "next line"}
_POSITIONS_MAX: Final = 10
_INDICATOR_FIRST = re.compile(
    r"[ -]*[\w.-]+: +(?:([&*!|>,\]}])|([-?]) |([\[{])(?![^ ]*[:,](?: |\Z))[^ '\x22]+\Z)"
)
"""A value whose first character has a meaning in YAML. A list or a mapping mostly has a space or a quote."""
_ODD_IN_TEXT = re.compile(rf"\A(?:{_ODD}|[\u2018\u2019\u201c-\u201e])|{_ODD}\Z|(?<=:){_ODD}")
_TEMPLATE = re.compile(r"[ -]*(?:[a-z_]+: +)?(\{\{)")
_LIST_THEN_TEXT = re.compile(r"[ -]*(?:[a-z_]+: +)?(\[).*\]\Z")
_QUOTED: Final = "needs quotes around it"
_VARIABLE: Final = "variables are not replaced: write the value itself, or in a secret ${NAME} in quotes"
BRACES: Final = f"a text that begins with {{{{ {_QUOTED}"
TAG: Final = f"this tag is not supported; a text that begins with ! {_QUOTED}"
ALIAS: Final = (
    f"this alias refers to no anchor that is complete before it; a text that begins with * {_QUOTED}"
)
"""These two do not name the tag or the alias, which may be a password without its quotes."""
NO_VALUE: Final = f"without a value; a colon needs a space after it, and a text with a comma {_QUOTED}"
_MISSED: Final = ("expected key", "expected '-' indicator")
"""libyaml's errors for a line whose indentation fits no line above it."""
UNFINISHED: Final = ("while scanning a simple key", "while scanning a quoted scalar")
"""libyaml's contexts for a construct that was never closed. The error is reported where the construct began."""
_UTF16: Final = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}
_FIRST_BYTES: Final = 4
"""If one of the first bytes is zero, the file is UTF-16 or UTF-32."""

Located = tuple[str, int, int]
"""An error with its line and column, which count from 1."""


def unreadable(data: bytes, reason: str, character: int, position: int) -> Located:
    """Explain a byte that is not valid in the encoding, or a character that YAML forbids."""
    codec = _codec(data)
    if position < _FIRST_BYTES and not character:
        return "the file is in UTF-16 or UTF-32, save it as UTF-8", 1, 1
    message = f"U+{character:04X} is a control character, remove it"
    if "control" not in reason:
        try:
            data.decode(codec)
        except UnicodeDecodeError as error:
            position = error.start
        message = f"the byte 0x{data[position]:02X} is not UTF-8, save the file as UTF-8"
    lines = (data[:position].decode(codec, "replace").removeprefix("\ufeff") + ".").splitlines()
    return message, len(lines), len(lines[-1])


def numbered_lines(data: bytes) -> list[str]:
    """The lines of a file by their numbers, with an empty one before the first and after the last."""
    return ["", *_decoded(data).splitlines(), ""]


def unparsable(data: bytes, reason: str, line: int, column: int) -> Located:
    """Explain why the parser stopped at this position. The cause may be in the line before."""
    lines = numbered_lines(data)
    line_text = lines[min(line, len(lines) - 1)]
    above = next((number for number in range(line - 1, 0, -1) if lines[number].strip(" ")), 0)
    suspects = (
        (line, _ODD_IN_LINE.match(line_text)),
        (above, _ODD_IN_LINE.match(lines[above])),
        (line, re.compile(f"({_ODD})").match(line_text, column - 1)),
    )
    for number, match in suspects:
        if match:
            return odd(match[1]), number, match.start(1) + 1
    if match := _TEMPLATE.match(line_text):
        return BRACES, line, match.start(1) + 1
    before = line_text[: column - 1].rstrip(" ")
    if reason.endswith(_MISSED) and (match := _LIST_THEN_TEXT.match(before)):
        return f"a text that begins with [ {_QUOTED}", line, match.start(1) + 1
    # The parser notices an unclosed bracket only in the next line.
    if "expected ','" in reason and (problem := _indicator_first(lines[above], above, "[{")):
        return problem
    problem = _indicator_first(line_text, line)
    if problem and " " not in before[problem[2] - 1 :]:
        return problem
    return _in_words(reason, before, line_text[column - 1 :]), line, column


def _indicator_first(text: str, line: int, among: str = "") -> Located | None:
    match = _INDICATOR_FIRST.match(text)
    if match is None or match.lastindex is None:
        return None
    first = match[match.lastindex]
    if among and first not in among:
        return None
    bracket = f"{first} is not closed at the end of the value; " if first in "[{" else ""
    return f"{bracket}a text that begins with {first} {_QUOTED}", line, match.start(match.lastindex) + 1


def _in_words(reason: str, before: str, rest: str) -> str:
    """Reword libyaml's reason if it is a known mistake."""
    cases = (
        (rest.startswith("\t"), "a tab in the indentation, write spaces"),
        (rest.startswith("```"), "a Markdown fence, remove this line"),
        ("expected ':'" in reason, "a key without a colon after it"),
        ("end of stream" in reason, f"a text that begins with {rest[:1]} and does not end"),
        (before.endswith("$") and rest.startswith("{"), _VARIABLE),
        ("cannot start" in reason, f"a text that begins with {rest[:1]} {_QUOTED}"),
        (
            before.endswith(('"', "'")) and "expected" in reason,
            f"{before[-1:]} ended the text before this, put other quotes around it",
        ),
        (not before and reason.endswith(_MISSED), "the indentation fits no line above"),
        ("mapping values" in reason and ": " in before, f"a text with a colon and a space in it {_QUOTED}"),
    )
    return next((message for holds, message in cases if holds), reason)


def stray(text: str) -> tuple[int, str] | None:
    """Find a look-alike character in a key or value. Return its position, and advice on how to correct it."""
    match = _ODD_IN_TEXT.search(text)
    return (match.start(), odd(match[0])) if match else None


def odd(character: str) -> str:
    """Advice for a character that is invisible, or that looks like a space or a quote."""
    name = name_of(character)
    lookalike = "quote" if "quotation" in name else "space"
    return f"{name} is no {lookalike} for YAML, replace or remove it"


def name_of(character: str) -> str:
    """``U+00A0 (no-break space)``."""
    return f"U+{ord(character):04X} ({_UNNAMED.get(character) or unicodedata.name(character).lower()})"


def odd_in(text: str) -> str:
    """The first character of a text that looks like a space or like nothing; empty if there is none."""
    match = None if text.isprintable() else re.search(_ODD_ANYWHERE, text)
    return match[0] if match else ""


def odd_whitespace(data: bytes) -> list[str]:
    """Each such character of a file with its positions, also in comments and within texts."""
    positions: dict[str, list[str]] = {}
    for number, line in enumerate(_decoded(data).splitlines(keepends=True), 1):
        for match in re.finditer(_ODD_ANYWHERE, line):
            positions.setdefault(match[0], []).append(f"{number}:{match.start() + 1}")
    return [
        f"{name_of(character)} at {', '.join(places[:_POSITIONS_MAX])}"
        + (f" and {len(places) - _POSITIONS_MAX} more" if len(places) > _POSITIONS_MAX else "")
        for character, places in positions.items()
    ]


def _decoded(data: bytes) -> str:
    return data.decode(_codec(data), "replace").removeprefix("\ufeff")


def _codec(data: bytes) -> str:
    return _UTF16.get(data[:2], "utf-8")
