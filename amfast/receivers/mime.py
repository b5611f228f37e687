"""A mail as it is sent: headers that fit any server, and the parts of the body."""

from __future__ import annotations

import re
from collections.abc import Iterable
from string import ascii_letters, digits
from typing import Final

from amfast._ext.template.escape import quoted_printable
from amfast.receivers.mail_addresses import mailboxes
from amfast.receivers.requests import cut_to_chars
from amfast.template.quoting import bytes_of

_LINE_CHARS: Final = 76
_WORD_CHARS_MAX: Final = 900
"""Of what has no blank to break it at; servers need not take lines of more than 998."""
_VALUE_CHARS_MAX: Final = 10_000
"""Of a header: encoded this is up to 90 kB, and servers cut or refuse headers of 100."""
_ENCODED_CHARS: Final = 45
"""Between the marks of an encoded word, so that it fits its line behind the name of most headers."""
_ADDRESSES: Final = frozenset(("From", "To", "Cc", "Bcc", "Reply-To", "Sender"))
_BOUNDARY: Final = "=_alerts"
"""No quoted-printable text can have this in it."""

_NO_TEXT: Final = re.compile("[\0-\b\n-\x1f\x7f-\x9f\u2028\u2029]+")
"""Line breaks and other characters that steer something."""
_PRINTABLE: Final = re.compile(r"[\t -~]*")
_WORDS: Final = re.compile(r"[\t ]*[^\t ]+")
_AS_IT_IS: Final = frozenset(f"{ascii_letters}{digits}!*+-/")
_QUOTES_NEEDED: Final = re.compile(r'[()<>\[\]:;@\\,."]')


def header(name: str, value: str) -> bytes:
    """A header in lines of ASCII, whatever the value says; line breaks in it become blanks."""
    is_plain = value.isascii() and value.isprintable()
    text = (value if is_plain else _NO_TEXT.sub(" ", value)).strip()
    if text.isascii() and len(name) + len(text) < _LINE_CHARS - 2:
        return f"{name}: {text}\r\n".encode("ascii")
    if _PRINTABLE.fullmatch(text):
        words = _WORDS.findall(text)
        if max(map(len, words), default=0) > _WORD_CHARS_MAX:
            words = _encoded(text)
    elif name in _ADDRESSES:
        words = _encoded_addresses(text)
    else:
        words = _encoded(text)
    return f"{name}: {_folded(words, len(name) + 2)}\r\n".encode("ascii")


def _folded(words: Iterable[str], used: int) -> str:
    """The words, in as many lines as they take. All but the first begin with a blank."""
    lines = [""]
    for word in words:
        if lines[-1] and used + len(word) > _LINE_CHARS:
            lines.append("")
            used = 0
        lines[-1] += word
        used += len(word)
    return "\r\n".join(lines)


def _encoded(text: str) -> list[str]:
    """The text in encoded words (RFC 2047); a character is never in two of them."""
    pieces, length = [""], 0
    for char in cut_to_chars(text, _VALUE_CHARS_MAX):
        code = "_" if char == " " else char if char in _AS_IT_IS else _hexadecimal(char)
        if length + len(code) > _ENCODED_CHARS:
            pieces.append("")
            length = 0
        pieces[-1] += code
        length += len(code)
    return [f"{' ' if number else ''}=?utf-8?q?{piece}?=" for number, piece in enumerate(pieces)]


def _hexadecimal(char: str) -> str:
    return "".join(f"={byte:02X}" for byte in char.encode("utf-8", "replace"))


def _encoded_addresses(text: str) -> list[str]:
    """Addresses with their names in encoded words: programs that reply must still find the addresses."""
    boxes, problems = mailboxes(text)
    if problems:
        return _encoded(text)
    try:
        words = []
        for number, box in enumerate(boxes):
            start = " " if number else ""
            comma = "," if number + 1 < len(boxes) else ""
            address = ascii_address(box.address)
            if not box.name:
                words.append(f"{start}{address}{comma}")
                continue
            name = _encoded(box.name) if not _PRINTABLE.fullmatch(box.name) else [_quoted(box.name)]
            words += [f"{start}{name[0]}", *name[1:], f" <{address}>{comma}"]
    except ValueError:  # an address is not to be had in ASCII
        return _encoded(text)
    return words


def _quoted(name: str) -> str:
    if not _QUOTES_NEEDED.search(name):
        return name
    return '"' + re.sub(r'([\\"])', r"\\\1", name) + '"'


def ascii_address(address: str) -> str:
    """The address with its domain as name servers know it. Raises ValueError if it has other letters beyond ASCII."""
    if address.isascii():
        return address
    local, _, domain = address.rpartition("@")
    return f"{local.encode('ascii').decode()}@{domain.encode('idna').decode()}"


def body(parts: Iterable[tuple[str, str]]) -> bytes:
    """The end of the headers, and the parts: subtypes of ``text`` and what they say."""
    pieces = [
        f'MIME-Version: 1.0\r\nContent-Type: multipart/alternative; boundary="{_BOUNDARY}"\r\n\r\n'.encode()
    ]
    for subtype, text in parts:
        head = (
            f"--{_BOUNDARY}\r\nContent-Type: text/{subtype}; charset=UTF-8\r\n"
            "Content-Transfer-Encoding: quoted-printable\r\n\r\n"
        )
        pieces += (head.encode(), _quoted_printable(text), b"\r\n")
    pieces.append(f"--{_BOUNDARY}--\r\n".encode())
    return b"".join(pieces)


def _quoted_printable(text: str) -> bytes:
    """Lines of at most 76 characters; every kind of line break is one."""
    if "\r" in text:
        text = text.replace("\r\n", "\n").replace("\r", "\n")
    return quoted_printable(text.encode() if text.isascii() else bytes_of(text))
