"""Encodes the headers and the body of a mail as short lines of ASCII, which every server accepts."""

import io
import re
from collections.abc import Iterable
from string import ascii_letters, digits
from typing import Final

from amfast._ext.template.escape import quoted_printable
from amfast.config.mailboxes import ascii_address, mailboxes
from amfast.receivers.requests import cut_to_chars
from amfast.runtime.pausing import pause_point
from amfast.runtime.slices import STEP_BYTES
from amfast.template.quoting import bytes_of

_LINE_CHARS: Final = 76
_WORD_CHARS_MAX: Final = 900
"""A longer word in a header is encoded so that it can be folded: servers may refuse lines above 998 characters."""
_VALUE_CHARS_MAX: Final = 10_000
"""An encoded header is cut to this length. It then has up to 90 kB, and servers cut or refuse headers of 100 kB."""
_ENCODED_CHARS: Final = 45
"""An encoded word holds this many characters, so that it fits on one line with the name of most headers."""
_ADDRESS_HEADERS: Final = frozenset(("From", "To", "Cc", "Bcc", "Reply-To", "Sender"))
_BOUNDARY: Final = "=_alerts"
"""This boundary cannot occur in quoted-printable text."""

_CONTROLS: Final = re.compile("[\0-\b\n-\x1f\x7f-\x9f\u2028\u2029]+")
"""This matches line breaks and other control characters."""
_PRINTABLE: Final = re.compile(r"[\t -~]*")
_WORDS: Final = re.compile(r"[\t ]*[^\t ]+")
_UNESCAPED: Final = frozenset(f"{ascii_letters}{digits}!*+-/")
_QUOTES_NEEDED: Final = re.compile(r'[()<>\[\]:;@\\,."]')


def header(name: str, value: str, *, has_utf8: bool = False) -> bytes:
    """Return a header as lines of ASCII, but for addresses with ``has_utf8``.

    Line breaks in the value become spaces, so it cannot inject a header.
    """
    is_printable = value.isascii() and value.isprintable()
    text = value.strip() if is_printable else _CONTROLS.sub(" ", value).strip()
    if text.isascii() and len(name) + len(text) < _LINE_CHARS - 2:
        return f"{name}: {text}\r\n".encode("ascii")
    if _PRINTABLE.fullmatch(text):
        words = _WORDS.findall(text)
        if max(map(len, words), default=0) > _WORD_CHARS_MAX:
            words = _encoded(text)
    elif name in _ADDRESS_HEADERS:
        words = _encoded_addresses(text, has_utf8=has_utf8)
    else:
        words = _encoded(text)
    return f"{name}: {_folded(words, len(name) + 2)}\r\n".encode("utf-8", "replace")


def _folded(words: Iterable[str], used: int) -> str:
    """Fold words into lines. Every word but the first must begin with white space."""
    lines = [""]
    for word in words:
        if lines[-1] and used + len(word) > _LINE_CHARS:
            lines.append("")
            used = 0
        lines[-1] += word
        used += len(word)
    return "\r\n".join(lines)


def _encoded(text: str) -> list[str]:
    """Return the text as encoded words (RFC 2047), without splitting a character between two of them."""
    pieces = [""]
    length = 0
    for char in cut_to_chars(text, _VALUE_CHARS_MAX):
        if char == " ":
            code = "_"
        elif char in _UNESCAPED:
            code = char
        else:
            code = _hexadecimal(char)
        if length + len(code) > _ENCODED_CHARS:
            pieces.append("")
            length = 0
        pieces[-1] += code
        length += len(code)
    words = [f" =?utf-8?q?{piece}?=" for piece in pieces]
    words[0] = words[0].removeprefix(" ")
    return words


def _hexadecimal(char: str) -> str:
    return "".join(f"={byte:02X}" for byte in char.encode("utf-8", "replace"))


def _encoded_addresses(text: str, *, has_utf8: bool) -> list[str]:
    """Encode only the display names of an address list, because mail programs need the addresses to reply."""
    words: list[str] = []
    for box in mailboxes(text)[0]:
        address = header_address(box.address, has_utf8=has_utf8)
        if not address:  # RFC 6857 shows such an address as the name of an empty group.
            box_words = [*_encoded(f"{box.name} {box.address}".strip()), " :;"]
        elif box.name:
            name = [_quoted(box.name)] if _PRINTABLE.fullmatch(box.name) else _encoded(box.name)
            box_words = [*name, f" <{address}>"]
        else:
            box_words = [address]
        if words:
            words[-1] += ","
            box_words[0] = f" {box_words[0]}"
        words += box_words
    return words or _encoded(text)


def header_address(address: str, *, has_utf8: bool) -> str:
    """Return an address as a header can have it, or "" if it needs UTF-8 and the header cannot have that."""
    try:
        return ascii_address(address)
    except ValueError:
        return address if has_utf8 else ""


def _quoted(name: str) -> str:
    if not _QUOTES_NEEDED.search(name):
        return name
    return '"' + re.sub(r'([\\"])', r"\\\1", name) + '"'


def message(headers: Iterable[bytes], parts: Iterable[tuple[str, str]]) -> bytes:
    """Return the headers, those of MIME, and the body. Each part is a subtype of ``text`` and its content."""
    written = io.BytesIO()
    written.writelines(headers)
    written.write(
        f'MIME-Version: 1.0\r\nContent-Type: multipart/alternative; boundary="{_BOUNDARY}"\r\n\r\n'.encode()
    )
    for subtype, text in parts:
        head = (
            f"--{_BOUNDARY}\r\nContent-Type: text/{subtype}; charset=UTF-8\r\n"
            "Content-Transfer-Encoding: quoted-printable\r\n\r\n"
        )
        written.write(head.encode())
        _write_quoted_printable(written, text)
        written.write(b"\r\n")
    written.write(f"--{_BOUNDARY}--\r\n".encode())
    return written.getvalue()


def _write_quoted_printable(written: io.BytesIO, text: str) -> None:
    """Encode text in lines of at most 76 characters. CR, LF and CRLF each count as one line break.

    A long text is encoded some lines at a time, so that it is not copied whole.
    """
    start = 0
    while start < len(text):
        if start:
            pause_point()
        end = text.find("\n", start + STEP_BYTES) + 1 or len(text)
        lines = text[start:end]
        if "\r" in lines:
            lines = lines.replace("\r\n", "\n").replace("\r", "\n")
        written.write(quoted_printable(lines.encode() if lines.isascii() else bytes_of(lines)))
        start = end
