"""Parses the values of flags: numbers and durations (docs/development/alertmanager/process.md, Command line).

Flag durations are Go's, with ``d`` and ``w`` added; the configuration file has a different syntax of its own.
"""

import math
import re

from amfast.model.errors import AmfastError

_UNITS_NS = {
    "ns": 1,
    "us": 1_000,
    "\u00b5s": 1_000,  # micro sign
    "\u03bcs": 1_000,  # Greek mu
    "ms": 1_000_000,
    "s": 1_000_000_000,
    "m": 60_000_000_000,
    "h": 3_600_000_000_000,
    "d": 86_400_000_000_000,
    "w": 604_800_000_000_000,
}
_INT64_END = 1 << 63
_NUMBER = re.compile(r"([0-9]*)(?:\.([0-9]*))?")
_UNIT = re.compile(r"[^.0-9]+")
_FRACTION_DIGITS_MAX = 18
_SIZE = re.compile(r"([0-9]{1,6})(|[kKMGT]i?B)")
_MEMORY = re.compile(r"([0-9]{1,15}(?:\.[0-9]{1,6})?) ?(?:([KMGT])I?)?B?")
_MEMORY_MIN = 1 << 20
"""A smaller limit is a number whose unit was forgotten."""
_SIZE_SHIFTS = {"": 0, "KB": 10, "KIB": 10, "MB": 20, "MIB": 20, "GB": 30, "GIB": 30, "TB": 40, "TIB": 40}


def quote(text: str) -> str:
    """A text in quotes, in which everything but printable ASCII is written as bytes.

    Errors about durations have this form.
    """
    escaped = []
    for byte in text.encode("utf-8", "surrogateescape"):
        if byte in b'"\\':
            escaped.append("\\" + chr(byte))
        elif 0x20 <= byte < 0x7F:  # noqa: PLR2004 - the printable range of ASCII
            escaped.append(chr(byte))
        else:
            escaped.append(f"\\x{byte:02x}")
    return '"' + "".join(escaped) + '"'


def parse_duration_ns(text: str) -> int:
    """Nanoseconds of a flag duration such as ``1h30m``, ``-1.5s``, ``2d`` or ``0``. Raises AmfastError."""
    invalid = AmfastError(f"time: invalid duration {quote(text)}")
    rest = text[1:] if text[:1] in ("+", "-") else text
    if rest == "0":
        return 0
    if not rest:
        raise invalid
    total_ns = 0
    while rest:
        number = _NUMBER.match(rest)
        whole, fraction = number.groups() if number else ("", None)
        if not number or not (whole or fraction):
            raise invalid
        rest = rest[number.end() :]
        unit = _UNIT.match(rest)
        if unit is None:
            raise AmfastError(f"time: missing unit in duration {quote(text)}")
        if unit[0] not in _UNITS_NS:
            raise AmfastError(f"time: unknown unit {quote(unit[0])} in duration {quote(text)}")
        rest = rest[unit.end() :]
        total_ns += _amount_ns(whole, fraction or "", _UNITS_NS[unit[0]])
        if total_ns > _INT64_END:
            raise invalid
    if text[0] == "-":
        return -total_ns
    if total_ns == _INT64_END:
        raise invalid
    return total_ns


def _amount_ns(whole: str, fraction: str, unit_ns: int) -> int:
    """The nanoseconds of one ``<decimal><unit>``. Digits that cannot matter are cut off, which bounds the work."""
    if len(whole.lstrip("0")) > len(str(_INT64_END)):
        return _INT64_END + 1
    digits = fraction[:_FRACTION_DIGITS_MAX]
    part_ns: int = int(digits or "0") * unit_ns // 10 ** len(digits)
    return int(whole or "0") * unit_ns + part_ns


def parse_float(text: str) -> float:
    """A finite number. Raises AmfastError with Alertmanager's text."""
    try:
        if text != text.strip() or not text.isascii():
            raise ValueError  # noqa: TRY301 - the next lines say what is wrong, whatever it is
        value = float(text)
    except ValueError:
        raise AmfastError(f"strconv.ParseFloat: parsing {quote(text)}: invalid syntax") from None
    if not math.isfinite(value):
        raise AmfastError(f"strconv.ParseFloat: parsing {quote(text)}: value out of range")
    return value


def parse_int(text: str) -> int:
    """A whole number. As in Alertmanager, it may be written ``1e3`` or ``1.5``, and a fraction is cut off."""
    return int(parse_float(text))


def parse_size(text: str) -> int:
    """Bytes, as ``100MB``, ``1GB`` or ``0``. Raises AmfastError."""
    size = _SIZE.fullmatch(text)
    if size is None or (not size[2] and int(size[1])):
        raise AmfastError(f"not a size such as 100MB or 1GB, nor 0: {quote(text)}")
    return int(size[1]) << _SIZE_SHIFTS[size[2].upper()]


def parse_memory_limit(text: str) -> int | None:
    """Bytes, or None for ``auto``. It takes the spellings of Kubernetes and systemd too. Raises AmfastError."""
    if text.lower() == "auto":
        return None
    if (size := _MEMORY.fullmatch(text.upper())) is not None:
        limit = int(float(size[1]) * 1024 ** " KMGT".index(size[2] or " "))
        if not limit or limit >= _MEMORY_MIN:
            return limit
    raise AmfastError(f"not a size such as 256MiB or 1GiB, nor auto or 0: {quote(text)}")
