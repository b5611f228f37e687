"""Finds files by a pattern as Go's ``path/filepath.Glob`` does.

``*`` and ``?`` stand for anything but a slash, a leading dot included; ``[a-z]`` and ``[^a-z]`` for one character; a
backslash escapes the character after it.
"""

import os
import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Final

FILES_MAX: Final = 10_000
"""One pattern may match at most this many files."""
_META = re.compile(r"[*?\[\\]")


class GlobError(ValueError):
    """A pattern that is malformed or matches too many files."""


def expand(pattern: str) -> list[str]:
    """Return the paths that match, folder by folder in byte order. Unreadable folders count as empty.

    Raises GlobError.
    """
    for part in pattern.split("/"):
        _matcher(part)
    paths: list[str] = []
    for path in _expand(pattern):
        paths.append(path)
        if len(paths) > FILES_MAX:
            raise GlobError(f"more than {FILES_MAX} files")
    return paths


def _expand(pattern: str) -> Iterator[str]:
    if not _META.search(pattern):
        if os.path.lexists(pattern):
            yield pattern
        return
    folder, slash, name = pattern.rpartition("/")
    folder = folder or slash
    match = _matcher(name)
    parents = _expand(folder) if _META.search(folder) else (folder,)
    for parent in parents:
        for entry in _entries(parent or "."):
            if match.fullmatch(entry):
                yield os.path.join(parent, entry)  # noqa: PTH118 - the result is text


def _entries(folder: str) -> list[str]:
    try:
        return sorted(os.listdir(folder), key=os.fsencode)  # noqa: PTH208 - text is what comes out
    except OSError, ValueError:
        return []


@lru_cache
def _matcher(part: str) -> re.Pattern[str]:
    """Return the regular expression for one component of a pattern. Raises GlobError."""
    chunks = [""]
    rest = part
    while rest:
        char, rest = rest[0], rest[1:]
        if char == "*":
            rest = rest.lstrip("*")
            chunks.append("")
        elif char == "?":
            chunks[-1] += "."
        elif char == "[":
            text, rest = _class(rest)
            chunks[-1] += text
        else:
            if char == "\\":
                char, rest = _char(char + rest)
            chunks[-1] += re.escape(char)
    first, *middle = chunks
    last = f".*{middle.pop()}" if middle else ""
    # The text between two stars is matched at its first occurrence, so that no name causes backtracking.
    return re.compile(first + "".join(f"(?>.*?{chunk})" for chunk in middle) + last, re.DOTALL)


def _class(rest: str) -> tuple[str, str]:
    """Return the regular expression of a class whose bracket was read, and what follows the class."""
    negated = rest.startswith("^")
    rest = rest.removeprefix("^")
    ranges: list[str] = []
    while not (rest.startswith("]") and ranges):
        low, rest = _char(rest, special="-]")
        high = low
        if rest.startswith("-"):
            high, rest = _char(rest[1:], special="-]")
        if low <= high:
            ranges.append(f"{re.escape(low)}-{re.escape(high)}")
        elif not ranges:
            ranges.append("")  # The range is reversed, and so matches nothing.
    inner = "".join(ranges)
    if not inner:
        any_or_nothing = "." if negated else "(?!)"
        return any_or_nothing, rest[1:]
    negation = "^" if negated else ""
    return f"[{negation}{inner}]", rest[1:]


def _char(rest: str, special: str = "") -> tuple[str, str]:
    """Return the next character of a pattern without its backslash, and the rest."""
    if rest.startswith("\\"):
        rest = rest[1:]
        special = ""
    if not rest or rest[0] in special:
        raise GlobError("syntax error in pattern")
    return rest[0], rest[1:]
