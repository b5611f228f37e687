"""Formats one scalar value under the flags of a verb (Go's fmt, format.go)."""

from typing import Final

from msgspec import Struct

from amfast.template.floats import format_float
from amfast.template.meter import in_pieces
from amfast.template.quoting import RUNE_MAX, bytes_of, can_backquote, is_printable, quote, quote_rune, rune

_LETTERS: Final = {2: "b", 8: "o", 10: "d", 16: "x"}
_WORD: Final = 1 << 64
_CODE_DIGITS: Final = 4
"""``U+0041`` has at least this many digits."""
_SHARP_DIGITS: Final = 6
"""The digits that ``%#g`` shows without a precision."""


class Flags(Struct):
    """The flags, width and precision of a verb. Those of ``%+v`` and ``%#v`` are kept separately."""

    minus: bool = False
    plus: bool = False
    sharp: bool = False
    space: bool = False
    zero: bool = False
    plus_v: bool = False
    sharp_v: bool = False
    width: int = 0
    precision: int | None = None

    def padded(self, text: str, *, zero: bool | None = None) -> str:
        """Return ``text`` filled up to the width; ``zero`` overrules the flag."""
        if len(text) >= self.width:
            return text
        if self.minus:
            return text.ljust(self.width)
        if zero is None:
            zero = self.zero
        return text.rjust(self.width, "0" if zero else " ")

    def cut(self, text: str) -> str:
        return text if self.precision is None else text[: self.precision]


def boolean(value: bool, flags: Flags) -> str:
    return flags.padded("true" if value else "false")


def integer(value: int, base: int, flags: Flags, *, upper: bool = False, letter_o: bool = False) -> str:
    """Format ``%d %b %o %x``, and with ``letter_o`` ``%O``."""
    sign = ""
    if value < 0:
        sign = "-"
    elif flags.plus:
        sign = "+"
    elif flags.space:
        sign = " "
    least = 0
    if flags.precision is not None:
        if flags.precision == value == 0:
            return " " * flags.width
        least = flags.precision
    elif flags.zero and not flags.minus:
        least = flags.width - len(sign)
    digits = format(abs(value), _LETTERS[base]).rjust(least, "0")
    if flags.sharp:
        octal_prefix = "" if digits.startswith("0") else "0"
        digits = {2: "0b", 8: octal_prefix, 10: "", 16: "0x"}[base] + digits
    if letter_o:
        digits = "0o" + digits
    if upper:
        digits = digits.upper()
    return flags.padded(sign + digits, zero=False)


def unicode(value: int, flags: Flags) -> str:
    """Format ``%U`` as ``U+0041``, followed by the character itself under ``#``."""
    code = value % _WORD
    least = max(_CODE_DIGITS, flags.precision or 0)
    text = "U+" + f"{code:X}".rjust(least, "0")
    if flags.sharp and code <= RUNE_MAX and is_printable(chr(code)):
        text += f" '{chr(code)}'"
    return flags.padded(text, zero=False)


def character(value: int, flags: Flags) -> str:
    """Format ``%c``."""
    return flags.padded(rune(value))


def quoted_character(value: int, flags: Flags) -> str:
    """Format ``%q`` of a number."""
    return flags.padded(quote_rune(value, ascii_only=flags.plus))


def string(text: str, flags: Flags) -> str:
    """Format ``%s``."""
    return flags.padded(flags.cut(text)) if flags.width or flags.precision is not None else text


def quoted(text: str, flags: Flags) -> str:
    """Format ``%q`` of a string."""
    text = flags.cut(text)
    if flags.sharp and can_backquote(text):
        return flags.padded(f"`{text}`")
    escaped = in_pieces(lambda piece: quote(piece, ascii_only=flags.plus)[1:-1], text)
    return flags.padded(f'"{escaped}"')


def hexadecimal(text: str, flags: Flags, *, upper: bool) -> str:
    """Format ``%x`` of a string: two digits for each byte, with spaces and ``0x`` if the flags ask for them."""
    data = bytes_of(text[: flags.precision])[: flags.precision]
    is_marked = flags.sharp and bool(data)
    mark = "0x" if is_marked else ""
    digits = data.hex(" ").replace(" ", " " + mark) if flags.space else data.hex()
    digits = mark + digits
    return flags.padded(digits.upper() if upper else digits)


def floating(value: float, verb: str, flags: Flags, *, bits: int = 64) -> str:
    """Format ``%e %f %g %b %x`` and their capitals. ``%v`` is ``g``."""
    precision = flags.precision
    if precision is None and verb in "eEfF":
        precision = 6
    verb = "f" if verb == "F" else verb
    number = format_float(value, verb, precision, bits)
    if number[0] not in "+-":
        number = "+" + number
    if flags.space and number[0] == "+" and not flags.plus:
        number = " " + number[1:]
    if number[1] in "IN":
        bare = number[1] == "N" and not flags.space and not flags.plus
        return flags.padded(number[1:] if bare else number, zero=False)
    if flags.sharp and verb != "b":
        number = number[0] + _sharp(number[1:], verb, precision)
    if not flags.plus and number[0] == "+":
        return flags.padded(number[1:])
    if flags.zero and not flags.minus:
        return number[0] + number[1:].rjust(flags.width - 1, "0")
    return flags.padded(number)


def _sharp(number: str, verb: str, precision: int | None) -> str:
    """Return ``number`` with a point in any case, and the zeros at the end that a ``g`` leaves out."""
    missing = 0
    if verb in "gGx":
        missing = _SHARP_DIGITS if precision is None else precision
    exponent_letters = "pP" if verb in "xX" else "eE"
    exponent_at = next((number.index(letter) for letter in exponent_letters if letter in number), len(number))
    head, tail = number[:exponent_at], number[exponent_at:]
    missing -= len(head.replace(".", "").lstrip("0"))
    if "." not in head:
        if head == "0":
            missing -= 1
        head += "."
    return head + "0" * missing + tail


def complex_number(value: complex, verb: str, flags: Flags) -> str:
    """Format both parts of a complex number, each with the width, and the second always with a sign."""
    real = floating(value.real, verb, flags)
    plus, flags.plus = flags.plus, True
    imaginary = floating(value.imag, verb, flags)
    flags.plus = plus
    return f"({real}{imaginary}i)"
