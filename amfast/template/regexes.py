"""Regular expressions of templates: RE2, with the replacements and errors of Go's package regexp."""

from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import Final

import re2

from amfast.matching.regex import PatternError
from amfast.template.meter import function_room, pause
from amfast.template.quoting import bytes_of, can_backquote, quote, text_of, valid, whole
from amfast.template.re2_patterns import compiled
from amfast.template.values import FunctionError, LimitError, TooLongError

PATTERNS_REMEMBERED: Final = 32
"""The cache of compiled patterns is bounded, because a template may build patterns from its data."""
WORK_MAX: Final = 2_000_000_000
"""This limits searches times bytes of text times instructions of the pattern, their cost at worst."""
_WORK_PER_STEP: Final = 200
_MATCHES_PER_STEP: Final = 256
_RESULTS_REMEMBERED: Final = 64
_REMEMBERED_CHARS_MAX: Final = 200

_INDEX_DIGITS_MAX: Final = 9


class _Effort:
    """Counts the steps that the last call has cost."""

    def __init__(self) -> None:
        self._steps = 0

    def add(self, steps: int) -> None:
        self._steps += steps

    def take(self) -> int:
        """Return the steps since the last call of this method, and reset them."""
        steps, self._steps = self._steps, 0
        return steps


_effort: Final = _Effort()
work: Final = _effort.take
"""This returns the steps that the last call took beyond those charged for the lengths of its arguments."""


def _remembered[T](function: Callable[..., tuple[T, int]]) -> Callable[..., T]:
    """Cache a function that gives a result and its steps, as templates ask the same of the labels of every alert.

    Only short arguments are kept. A result from the cache costs the same steps, so the limits do not depend on it.
    """
    cached = lru_cache(_RESULTS_REMEMBERED)(function)

    def call(*texts: str) -> T:
        is_short = sum(map(len, texts)) <= _REMEMBERED_CHARS_MAX
        result, steps = cached(*texts) if is_short else function(*texts)
        _effort.add(steps)
        return result

    return call


@_remembered
def matches(pattern: str, text: str) -> tuple[bool, int]:
    """Return whether ``pattern`` is found anywhere in ``text``. Raises FunctionError if it is malformed."""
    try:
        regexp = _compile(pattern)
    except PatternError as error:
        raise FunctionError(f"error parsing regexp: {error}") from None
    subject = valid(text).encode()
    work = len(subject) * regexp.programsize
    if work > WORK_MAX:
        raise LimitError(f"match: the pattern is too much work for {len(subject)} bytes")
    return regexp.search(subject) is not None, work // _WORK_PER_STEP


@_remembered
def replace_all(pattern: str, replacement: str, text: str) -> tuple[str, int]:
    """Return ``text`` with every match replaced. ``$1`` and ``${name}`` in the replacement stand for groups.

    Raises FunctionError if ``pattern`` is malformed, or if the work or the result gets too large.
    """
    try:
        regexp = _compile(pattern)
    except PatternError as error:
        name = f"`{pattern}`" if can_backquote(pattern) else quote(pattern)
        raise FunctionError(f"regexp: Compile({name}): error parsing regexp: {error}") from None
    return _Replacing(regexp, replacement, text).run()


def _compile(pattern: str) -> re2._Regexp:
    """Return the compiled pattern from the cache. Raises PatternError."""
    regexp_or_error = _compiled(pattern)
    if isinstance(regexp_or_error, str):
        raise PatternError(regexp_or_error)
    return regexp_or_error


@lru_cache(PATTERNS_REMEMBERED)
def _compiled(pattern: str) -> re2._Regexp | str:
    """Return the compiled pattern or its error. Errors are cached too, as finding one may take as long."""
    try:
        regexp, steps = compiled(pattern)
    except PatternError as error:
        return str(error)
    _effort.add(steps)
    return regexp


def _names(regexp: re2._Regexp) -> dict[str, int]:
    return {name.decode(): index for name, index in regexp.groupindex.items()}


class _Replacing:
    """One text whose matches are replaced.

    Bytes that are no UTF-8 count as U+FFFD when the pattern is looked for, and stay as they are otherwise.
    """

    def __init__(self, regexp: re2._Regexp, replacement: str, text: str) -> None:
        self._pattern = regexp
        self._instructions: int = regexp.programsize
        self._replacement = replacement
        self._parsed: list[bytes | int] = []
        """The parts of the replacement, from the first match on. Most texts have none."""
        text = whole(text)
        self._subject = valid(text).encode()
        self._source = bytes_of(text)
        self._offsets = None if self._subject == self._source else _offsets(text)
        self._out: list[bytes] = []
        self._room = function_room()

    def run(self) -> tuple[str, int]:
        """Return the new text, and the steps that it has cost."""
        subject = self._subject
        position = last_end = count = work = 0
        while position <= len(subject):
            work += (len(subject) - position) * self._instructions
            if work > WORK_MAX:
                raise LimitError(f"reReplaceAll: {count} matches in {len(subject)} bytes are too much work")
            match = self._pattern.search(subject, position)
            if match is None:
                break
            count += 1
            if not count % _MATCHES_PER_STEP:
                pause()
            start, end = match.span()
            self._copy(last_end, start)
            if end > last_end or start == 0:
                self._expand(match)
            last_end = end
            position = end if end > position else position + _width(subject, position)
        self._copy(last_end, len(subject))
        return text_of(b"".join(self._out)), work // _WORK_PER_STEP

    def _copy(self, start: int, end: int) -> None:
        if self._offsets is not None:
            start = self._offsets[start]
            end = self._offsets[end]
        self._write(self._source[start:end])

    def _write(self, data: bytes) -> None:
        self._room -= len(data)
        if self._room < 0:
            raise TooLongError(f"reReplaceAll: the text is too long (at most {function_room()} bytes)")
        self._out.append(data)

    def _expand(self, match: re2._Match) -> None:
        if not self._parsed:
            self._parsed = list(self._parts(self._replacement))
        for part in self._parsed:
            if isinstance(part, bytes):
                self._write(part)
            else:
                start, end = match.span(part)
                if start >= 0:
                    self._copy(start, end)

    def _parts(self, replacement: str) -> Iterator[bytes | int]:
        """Yield literal text and numbers of groups. A dollar that starts neither a name nor a number is literal."""
        position = 0
        names = _names(self._pattern)
        while (dollar := replacement.find("$", position)) >= 0:
            yield bytes_of(replacement[position:dollar])
            position = dollar + 1
            if replacement.startswith("$", position):
                yield b"$"
                position += 1
                continue
            braced = replacement.startswith("{", position)
            start = position + braced
            end = _name_end(replacement, start)
            if end == start or (braced and not replacement.startswith("}", end)):
                yield b"$"
                continue
            group = self._group(replacement[start:end], names)
            if group is not None:
                yield group
            position = end + braced
        yield bytes_of(replacement[position:])

    def _group(self, name: str, names: dict[str, int]) -> int | None:
        is_number = name.isascii() and name.isdigit() and len(name) <= _INDEX_DIGITS_MAX
        if is_number and (name == "0" or name[0] != "0"):
            return int(name) if int(name) <= self._pattern.groups else None
        return names.get(name)


def _name_end(text: str, position: int) -> int:
    while position < len(text) and (
        text[position] == "_" or text[position].isalpha() or text[position].isdecimal()
    ):
        position += 1
    return position


def _width(data: bytes, position: int) -> int:
    """Return the length in bytes of the character at ``position``, or 1 at the end."""
    first = data[position] if position < len(data) else 0
    return 1 + (first >= 0xC0) + (first >= 0xE0) + (first >= 0xF0)  # noqa: PLR2004 - as UTF-8 has it


def _offsets(text: str) -> list[int]:
    """Map positions in the searched text, which has U+FFFD for stray bytes, to those in ``text``."""
    offsets: list[int] = []
    position = 0
    for char in text:
        size = len(bytes_of(char))
        offsets.extend([position] * len(valid(char).encode()))
        position += size
    return [*offsets, position]
