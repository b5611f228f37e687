"""Masks secrets in texts that people will see."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final
from urllib.parse import parse_qsl, unquote, urlsplit

_SECRET_CHARS_MIN: Final = 4


def without_url(text: str, url: str) -> str:
    """Mask every part of a URL in ``text`` that is long enough to be a token."""
    parts = urlsplit(url)
    pieces = {url, parts.path, parts.query, f"{parts.path}?{parts.query}", parts.username, parts.password}
    pieces.update(parts.path.split("/"), (value for _, value in parse_qsl(parts.query)))
    pieces.update({unquote(piece) for piece in pieces if piece})
    return without(text, filter(None, pieces))


def without(text: str, secrets: Iterable[str]) -> str:
    """Mask the secrets in ``text``, except those so short that they would match ordinary words."""
    for piece in sorted(secrets, key=len, reverse=True):
        if len(piece) >= _SECRET_CHARS_MIN:
            text = text.replace(piece, "<secret>")
    return text
