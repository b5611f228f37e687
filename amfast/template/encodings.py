"""Base64 and percent-encoding, with Go's errors (encoding/base64, net/url)."""

import base64
import re
from typing import Final

from amfast._ext.template.escape import query_unescaped
from amfast.template.quoting import bytes_of, quote, text_of
from amfast.template.values import FunctionError

_BLANKS: Final = b"\r\n"
_WHOLE: Final = re.compile(rb"[A-Za-z0-9_-]*+={0,2}")
_ALPHABET: Final = frozenset(b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_")
_PAD: Final = ord("=")


def base64_encode(text: str) -> str:
    """Encode in base64 with the alphabet for URLs, padded."""
    return base64.urlsafe_b64encode(bytes_of(text)).decode()


def base64_decode(text: str) -> str:
    """Decode base64, ignoring line ends. Raises a FunctionError that names the first wrong byte."""
    data = bytes_of(text)
    digits = data.translate(None, _BLANKS)
    if len(digits) % 4 or _WHOLE.fullmatch(digits) is None:
        raise FunctionError(f"illegal base64 data at input byte {_first_wrong(data)}")
    return text_of(base64.urlsafe_b64decode(digits))


def _first_wrong(data: bytes) -> int:
    """Return the position at which Go's decoder stops."""
    in_quantum = 0
    for position, byte in enumerate(data):
        if byte in _BLANKS:
            continue
        if byte not in _ALPHABET:
            if byte != _PAD or in_quantum < 2:  # noqa: PLR2004 - padding follows at least two digits
                return position
            return _wrong_padding(data, position, in_quantum)
        in_quantum = (in_quantum + 1) % 4
    return len(data) - in_quantum


def _wrong_padding(data: bytes, position: int, in_quantum: int) -> int:
    """Return the position of the error at or after the first ``=``, which follows two or three digits."""
    position = _next(data, position)
    if in_quantum == 2:  # noqa: PLR2004 - one more is due
        if position == len(data):
            return position
        if data[position] != _PAD:
            return position - 1
        position = _next(data, position)
    return position


def _next(data: bytes, position: int) -> int:
    position += 1
    while position < len(data) and data[position] in _BLANKS:
        position += 1
    return position


def query_unescape(text: str) -> str:
    """Decode ``%41`` and ``+`` in a query. Raises a FunctionError that shows a wrong escape."""
    try:
        return text_of(query_unescaped(bytes_of(text)))
    except ValueError as error:
        raise FunctionError(f"invalid URL escape {quote(text_of(error.args[0]))}") from None
