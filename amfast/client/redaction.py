"""Masks secrets in texts that people will see.

A server that repeats a request in its error may have escaped it in any way, even several times over. A secret is
therefore looked for in the text as it is, and again after each level of escapes has been undone.
"""

import base64
import html
import re
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from itertools import takewhile
from operator import eq
from typing import Final
from urllib.parse import unquote, urlsplit

from amfast.config.kinds import SECRET_TEXT

_SECRET_CHARS_MIN: Final = 4
_START_CHARS: Final = 12
"""The start of a secret is masked from this length on, because a server may cut what it repeats."""
_LEVELS: Final = 3
_WORD: Final = re.compile(r"[^\W\d]{1,15}|\d{1,8}")
"""A secret of this form may be a part of an ordinary word or number by chance."""
_BASE64: Final = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/-_"
_BASE64_END: Final = re.compile(r"[A-Za-z0-9+/_-]*=*")
_ESCAPE: Final = re.compile(
    r"%[c-f][0-9a-f](?:%[89ab][0-9a-f]){1,3}|%[0-9a-f]{2}"
    r"|\\x[c-f][0-9a-f](?:\\x[89ab][0-9a-f]){1,3}|\\x[0-9a-f]{2}"
    r"|\\ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2}|\\u[0-9a-f]{4}|\\[nrt\W]"
    r"|&#x[0-9a-f]{1,6};|&#[0-9]{1,7};|&[a-z][a-z0-9]{1,31};",
    re.IGNORECASE | re.ASCII,
)
_URL_WORD: Final = re.compile(
    r"(alert|automation|channel|event|integration|message|path|service|space|trigger|(web)?hook|workflow)s?"
    r"|alertmanager|cgi-bin|chat|direct|enqueue|false|gettoken|incoming|invoke|json|manual|notify|open-apis|post|push"
    r"|robot|send|slack|true"
)
"""These parts of a URL are the same for all users of a service, and errors have them as ordinary words."""
_CONTROLS: Final = {"n": "\n", "r": "\r", "t": "\t"}

Span = tuple[int, int]


def without_url(text: str, url: str) -> str:
    """Mask every part of a URL in ``text`` that is long enough to be a token."""
    return without(text, parts_of(url))


def parts_of(url: str) -> set[str]:
    """Return a secret URL and each part of it that may be a token."""
    try:
        parts = urlsplit(url)
    except ValueError:
        return {url}
    values = (pair.partition("=")[2] or pair for pair in parts.query.split("&"))
    tokens = (segment for segment in (*parts.path.split("/"), *values) if not _URL_WORD.fullmatch(segment))
    whole = (url, parts.path, parts.query, f"{parts.path}?{parts.query}")
    return {*whole, parts.username or "", parts.password or "", *tokens}


def without(text: str, secrets: Iterable[str]) -> str:
    """Mask the secrets in ``text``, except those so short that they would match ordinary words."""
    spellings = {
        level for secret in secrets for level, _ in _levels(secret) if len(level) >= _SECRET_CHARS_MIN
    }
    if not spellings:
        return text
    forms = {form for secret in spellings for form in _forms(secret)}
    encoded = {form for secret in spellings for form in _in_base64(secret)}
    spans = [
        (origin(start), origin(end))
        for level, origin in _levels(text)
        for start, end in (*_find(level, forms), *_find_base64(level, encoded))
    ]
    # A mask of an earlier pass stays one mask, even if the password is "secret".
    spans += [match.span() for match in re.finditer(SECRET_TEXT, text)]
    pieces = []
    shown_from = 0
    for start, end in sorted(spans):
        if start >= shown_from:
            pieces += [text[shown_from:start], SECRET_TEXT]
        shown_from = max(shown_from, end)
    return "".join(pieces) + text[shown_from:]


def _forms(secret: str) -> set[str]:
    """Return the spellings of a secret that do not come from escapes, such as those in a wrong character set."""
    raw = secret.encode("utf-8", "replace")
    in_latin_1 = secret.encode("latin-1", "replace").decode("utf-8", "replace")
    in_utf_16 = "\0".join(secret)
    forms = {secret, " ".join(secret.split()), raw.decode("latin-1"), in_latin_1, in_utf_16}
    return {form for form in (*forms, raw.hex(), raw.hex().upper()) if len(form) >= _SECRET_CHARS_MIN}


def _in_base64(secret: str) -> Iterator[str]:
    """Yield the characters by which a secret shows in Base64, wherever it stands in the encoded data."""
    raw = secret.encode("utf-8", "replace")
    for before, skipped in enumerate((0, 2, 3)):
        for encode in (base64.b64encode, base64.urlsafe_b64encode):
            yield encode(bytes(before) + raw).decode()[skipped : (before + len(raw)) * 4 // 3]


def _find(text: str, forms: Iterable[str]) -> Iterator[Span]:
    """Yield the spans of secrets, and of their starts. A plus counts as a blank, as it does in forms."""
    text = text.replace("+", " ")
    for form in forms:
        needle = form.replace("+", " ")
        # The start of a URL or of a path says only which service it is.
        is_address = "://" in needle or needle.startswith("/")
        prefix = needle if is_address else needle[:_START_CHARS]
        start = text.find(prefix)
        while start >= 0:
            end = start + sum(
                takewhile(bool, map(eq, needle, text[start : start + len(needle)], strict=False))
            )
            if not (_WORD.fullmatch(needle) and (_is_in_word(text, start) or _is_in_word(text, end))):
                yield start, end
            start = text.find(prefix, end)


def _is_in_word(text: str, at: int) -> bool:
    """Return whether the characters before and after a position belong to one word or number."""
    if not 0 < at < len(text):
        return False
    before, after = pair = text[at - 1], text[at]
    # Letters without case do not count, because Chinese and Japanese put no blanks between words.
    is_word = (before.islower() and after.islower()) or (
        before.isupper() and (after.islower() or after.isupper())
    )
    return is_word or "_" in pair or (before.isdigit() and after.isdigit())


def _find_base64(text: str, forms: Iterable[str]) -> Iterator[Span]:
    """Yield the spans of the whole runs of Base64 in which a secret stands."""
    for form in forms:
        end = 0
        while (at := text.find(form[: 2 * _START_CHARS], end)) >= 0:
            start = end + len(text[end:at].rstrip(_BASE64))
            rest = _BASE64_END.match(text, at)
            end = rest.end() if rest else len(text)
            yield start, end


def _levels(text: str) -> Iterator[tuple[str, Callable[[int], int]]]:
    """Yield a text with ever fewer escapes, each with a function that maps a position back to the given text."""
    origin: Callable[[int], int] = int
    yield text, origin
    for _ in range(_LEVELS):
        unescaped, origin = _unescape(text, origin)
        if unescaped == text:
            return
        text = unescaped
        yield text, origin


def _unescape(text: str, origin: Callable[[int], int]) -> tuple[str, Callable[[int], int]]:
    """Undo one level of the escapes of URLs, JSON and HTML."""
    ends, removed = [0], [0]

    def replace(match: re.Match[str]) -> str:
        char = _meaning(match[0])
        removed.append(removed[-1] + len(match[0]) - len(char))
        ends.append(match.end() - removed[-1])
        return char

    return _ESCAPE.sub(replace, text), lambda at: origin(at + removed[bisect_right(ends, at) - 1])


def _meaning(escape: str) -> str:
    if escape[0] == "&":
        return html.unescape(escape)
    if escape[0] == "%" or escape[1] in "xX":
        percents = escape.lower().replace("\\x", "%")
        return unquote(percents, "latin-1" if len(percents) == len("%00") else "utf-8")
    if escape[1] in "uU":
        return bytes.fromhex(escape.lower().replace("\\u", "")).decode("utf-16-be", "replace")
    return _CONTROLS.get(escape[1], escape[1])
