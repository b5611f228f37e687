"""Go's double-quoted strings (the Go specification, "String literals"; ``strconv.Quote``)."""

from amfast.model.text_parts import PART_CHARS, parts_of

_ESCAPES = {
    '"': '\\"', "\\": "\\\\", "\a": "\\a", "\b": "\\b", "\f": "\\f",
    "\n": "\\n", "\r": "\\r", "\t": "\\t", "\v": "\\v",
}  # fmt: skip
_ASCII_END = 0x80
_BMP_END = 0x10000


def quote(text: str) -> str:
    """Quote ``text`` as Go prints it: printable characters as they are, everything else escaped."""
    if len(text) <= PART_CHARS:
        return f'"{_quoted(text)}"'
    return f'"{"".join([_quoted(part) for part in parts_of(text)])}"'


def _quoted(text: str) -> str:
    if text.isprintable():
        return text.replace("\\", "\\\\").replace('"', '\\"')
    return "".join(_quote_char(char) for char in text)


def _quote_char(char: str) -> str:
    escaped = _ESCAPES.get(char)
    if escaped is not None:
        return escaped
    if char.isprintable():
        return char
    code = ord(char)
    if code < _ASCII_END:
        return f"\\x{code:02x}"
    return f"\\u{code:04x}" if code < _BMP_END else f"\\U{code:08x}"
