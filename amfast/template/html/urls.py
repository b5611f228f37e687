"""Follows and escapes URLs (Go's html/template, url.go)."""

import re
import string
from copy import replace
from typing import Final

from amfast.template.content import SRCSET, URL
from amfast.template.html.context import Context, UrlPart
from amfast.template.html.printed import FAILSAFE, printed
from amfast.template.meter import in_pieces
from amfast.template.quoting import bytes_of
from amfast.template.values import Value

_QUERY: Final = re.compile("[#?]")
_NOT_SPACE: Final = re.compile("[^ \t\n\f\r]")
_SCHEMES: Final = frozenset({"http", "https", "mailto"})

_UNRESERVED: Final = frozenset((string.ascii_letters + string.digits + "-._~").encode())
_RESERVED: Final = frozenset(b"!#$&*+,/:;=?@[]")
_ESCAPED: Final = [chr(byte) if byte in _UNRESERVED else f"%{byte:02x}" for byte in range(256)]
_NORMAL: Final = [chr(byte) if byte in _RESERVED else text for byte, text in enumerate(_ESCAPED)]
_NORMAL_ALREADY: Final = re.compile(r"(?:[-._~!#$&*+,/:;=?@\[\]A-Za-z0-9]|%[0-9a-fA-F]{2})*+")
_PERCENT: Final = re.compile(rb"(%[0-9a-fA-F]{2})")

_SOURCE: Final = re.compile(r"([\t\n\f\r ]*+)([^\t\n\f\r ]*+)([\t\n\f\r 0-9a-zA-Z]*+)")
"""One entry of a ``srcset``: space, a URL, and its descriptor."""


def part_of_url(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read the text of a URL."""
    return after(context, source, start, end), end


def after(context: Context, source: str, start: int, end: int) -> Context:
    """Return the context with the part of the URL that the span leads to."""
    if _QUERY.search(source, start, end):
        return replace(context, url=UrlPart.QUERY)
    if context.url is UrlPart.NONE and _NOT_SPACE.search(source, start, end):
        return replace(context, url=UrlPart.BEFORE_QUERY)
    return context


def is_safe(url: str) -> bool:
    """Return whether the URL has no scheme, or one that runs nothing."""
    scheme, colon, _ = url.partition(":")
    return not colon or "/" in scheme or scheme.casefold() in _SCHEMES


def filtered(*values: Value) -> str:
    """Filter a whole URL, replacing it if its scheme may run code."""
    text, content = printed(values)
    if content is URL or is_safe(text):
        return text
    return "#" + FAILSAFE


def escaped(*values: Value) -> str:
    """Percent-encode a value for a query. A URL that is declared safe is only normalized."""
    text, content = printed(values)
    if content is URL:
        return normal(text)
    return in_pieces(lambda piece: "".join(map(_ESCAPED.__getitem__, bytes_of(piece))), text)


def normalized(*values: Value) -> str:
    """Percent-encode a URL without changing its structure."""
    return normal(printed(values)[0])


def normal(url: str) -> str:
    """Return ``url`` with everything percent-encoded that is neither allowed in a URL nor an encoded byte."""
    return in_pieces(_normal, url)


def _normal(url: str) -> str:
    if _NORMAL_ALREADY.fullmatch(url):
        return url
    # Every second piece is an encoded byte, which stays as it is.
    pieces = _PERCENT.split(bytes_of(url))
    return "".join(
        piece.decode() if number % 2 else "".join(map(_NORMAL.__getitem__, piece))
        for number, piece in enumerate(pieces)
    )


def srcset(*values: Value) -> str:
    """Escape the entries of a ``srcset``, replacing each one whose URL is unsafe."""
    text, content = printed(values)
    if content is SRCSET:
        return text
    if content is URL:
        return normal(text).replace(",", "%2c")
    return ",".join(map(_safe_source, text.split(",")))


def _safe_source(source: str) -> str:
    match = _SOURCE.fullmatch(source)
    if match is None or not is_safe(match[2]):
        return "#" + FAILSAFE
    return match[1] + normal(match[2]) + match[3]
