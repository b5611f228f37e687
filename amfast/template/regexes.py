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
    match = regexp.search(subject)
    while match is not None and _is_inside_character(subject, start := match.span()[0]):
        match = regexp.search(subject, start + 1)
    return match is not None, work // _WORK_PER_STEP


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
    return _replaced(regexp, replacement, text)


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


def _replaced(regexp: re2._Regexp, replacement: str, text: str) -> tuple[str, int]:
    """Return the new text, and the steps that it has cost."""
    subject, source = _encoded(text)
    size, instructions, room = len(subject), regexp.programsize, function_room()
    occurrences = regexp.finditer(subject)
    parts: list[bytes | int] = []
    out = bytearray()
    position = last_end = count = work = 0
    while position <= size:
        work += (size - position) * instructions
        if work > WORK_MAX:
            raise LimitError(f"reReplaceAll: {count} matches in {size} bytes are too much work")
        if (match := next(occurrences, None)) is None:
            break
        start, end = match.span()
        if start == end and _is_inside_character(subject, start):
            continue
        if not count:  # Most texts have no match.
            parts = _parts(replacement, regexp)
        count += 1
        if not count % _MATCHES_PER_STEP:
            pause()
        out += source[last_end:start]
        if end > last_end or start == 0:
            _expand(parts, match, source, out, room)
        last_end = end
        if end > position:
            position = end
        else:  # The library would go on with the next byte, which may be inside a character.
            position += _width(subject, position)
            occurrences = regexp.finditer(subject, position)
    out += source[last_end:size]
    if len(out) > room:
        raise _too_long()
    return text_of(bytes(out)), work // _WORK_PER_STEP


def _encoded(text: str) -> tuple[bytes, bytes | _WithStrayBytes]:
    """Return the bytes to search, and those to copy from."""
    try:
        data = text.encode()
    except UnicodeEncodeError:
        return valid(text).encode(), _WithStrayBytes(whole(text))
    return data, data


def _expand(
    parts: list[bytes | int], match: re2._Match, source: bytes | _WithStrayBytes, out: bytearray, room: int
) -> None:
    for part in parts:
        out += part if isinstance(part, bytes) else source[slice(*match.span(part))]
        if len(out) > room:
            raise _too_long()


def _too_long() -> TooLongError:
    return TooLongError(f"reReplaceAll: the text is too long (at most {function_room()} bytes)")


class _WithStrayBytes:
    """Bytes that are no UTF-8 count as U+FFFD when the pattern is looked for, and stay as they are otherwise."""

    def __init__(self, text: str) -> None:
        self._source = bytes_of(text)
        self._offsets = _offsets(text)

    def __getitem__(self, searched: slice[int, int, None]) -> bytes:
        return self._source[self._offsets[searched.start] : self._offsets[searched.stop]]


def _parts(replacement: str, regexp: re2._Regexp) -> list[bytes | int]:
    """Return the literal texts of a replacement, and the numbers of those of its groups that the pattern has."""
    parse = _cached_parsed if len(replacement) <= _REMEMBERED_CHARS_MAX else _parsed
    parts: list[bytes | int] = []
    groups = None
    for part in parse(replacement):
        if isinstance(part, str):
            groups = regexp.groupindex if groups is None else groups
            if (group := groups.get(part.encode())) is not None:
                parts.append(group)
        elif isinstance(part, bytes) or part <= regexp.groups:
            parts.append(part)
    return parts


def _parsed(replacement: str) -> tuple[bytes | int | str, ...]:
    return tuple(part for part in _scanned(replacement) if part != b"")


_cached_parsed: Final = lru_cache(PATTERNS_REMEMBERED)(_parsed)


def _scanned(replacement: str) -> Iterator[bytes | int | str]:
    """Yield literal text, and numbers and names of groups. A dollar that starts neither is literal."""
    position = 0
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
        name = replacement[start:end]
        is_number = name.isascii() and name.isdigit() and len(name) <= _INDEX_DIGITS_MAX
        yield int(name) if is_number and (name == "0" or name[0] != "0") else name
        position = end + braced
    yield bytes_of(replacement[position:])


def _name_end(text: str, position: int) -> int:
    while position < len(text) and (
        text[position] == "_" or text[position].isalpha() or text[position].isdecimal()
    ):
        position += 1
    return position


def _is_inside_character(data: bytes, position: int) -> bool:
    r"""RE2 finds ``\B`` between the bytes of a character, where Go does not look."""
    return b"\x80" <= data[position : position + 1] <= b"\xbf"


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
