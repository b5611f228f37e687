"""Fits a text to a service's limit, as the service counts it, by leaving out whole alerts.

A text that is too large is rendered again with as many alerts as fit, the news and the most urgent first, and ends with
a note that says how many are left out and where to see them. ``FallbackTexts.fitted`` and ``FallbackTexts.body`` do
this for a template. :func:`fit` does it for any rendering, and :func:`most_alerts` for what is not a text.
"""

from __future__ import annotations

import html
import re
from bisect import bisect_right
from collections.abc import Callable
from functools import cache
from typing import Final

from amfast.model.lazy_regex import lazy_regex
from amfast.model.named_tuple import NamedTuple
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.texts import Texts

_INTERPOLATIONS: Final = 4
"""The search guesses this often from the sizes, which is enough for similar alerts. Then it halves the range."""
_PIECE: Final = lazy_regex(r"<(?P<end>/?)(?P<tag>[A-Za-z][\w-]*)[^<>]*>|&#?\w{1,8};|.", re.DOTALL)
"""This matches the pieces of HTML that must not be cut in two."""


def utf8_bytes(text: str) -> int:
    """Count the bytes of a text. A byte that is not UTF-8 counts as the replacement character that is sent for it."""
    if text.isascii():
        return len(text)
    return len(text.encode("utf-8", "surrogatepass"))


def utf16_units(text: str) -> int:
    """Count as Java, JavaScript and .NET do, where most emoji are two characters."""
    if text.isascii():
        return len(text)
    return len(text.encode("utf-16-le", "surrogatepass")) // 2


def text_note(words: str, url: str) -> str:
    """Format the note about omitted alerts as plain text."""
    return f"\n\n{words}: {url}"


def markdown_note(words: str, url: str) -> str:
    """Format the note about omitted alerts for Markdown, where a bare URL may not become a link."""
    return f"\n\n[{words}]({url})"


def html_note(words: str, url: str) -> str:
    """Format the note about omitted alerts for HTML. Its URL is visible, as a service may drop links."""
    return html.escape(text_note(words, url))


def cut_html(text: str, most: int) -> str:
    """Cut HTML to at most ``most`` characters, including an ellipsis and the end tags of open elements."""
    if len(text) <= most:
        return text
    cut_at = 0
    closing = ""
    still_open = ""
    for piece in _PIECE.finditer(text):
        if tag := piece["tag"]:
            end = f"</{tag.lower()}>"
            still_open = still_open.removeprefix(end) if piece["end"] else end + still_open
        if piece.end() + len("…") + len(still_open) > most:
            break
        cut_at, closing = piece.end(), still_open
    return f"{text[:cut_at]}…{closing}"


class Limit(NamedTuple):
    """The limit of one text: ``size(text)`` must not exceed ``most``."""

    most: int
    size: Callable[[str], int] = len
    note: Callable[[str, str], str] = text_note
    """This formats the note about omitted alerts in the text's markup, from its words and its URL."""
    cut: Callable[[str, int], str] = cut_to_chars
    """This shortens a text to a number of characters without breaking its markup."""

    def truncate(self, text: str, suffix: str = "") -> str:
        """Return as much of the text as fits before ``suffix``, with an ellipsis if that is not all of it."""
        if self.size(text + suffix) <= self.most:
            return text + suffix

        def size(chars: int) -> int:
            return self.size(self.cut(text, chars) + suffix)

        end = self.most + 1  # Doubling keeps the work in proportion to the limit, however long the text is.
        while end < len(text) and size(end) <= self.most:
            end *= 2
        chars = bisect_right(range(min(end, len(text))), self.most, key=size) - 1
        if chars <= 0 and suffix:
            return self.truncate(text)
        return self.cut(text, max(chars, 0)) + suffix


def fit(texts: Texts, text: str, render: Callable[[Texts], str], limit: Limit) -> str:
    """Return ``text``, which ``render`` has made from all alerts, or a shorter one that keeps to the limit.

    If even one alert is too large, its text is truncated.
    """
    size = limit.size(text)
    if size <= limit.most:
        return text
    total = len(texts.data.alerts)
    if total == 1:
        return limit.truncate(text)

    @cache
    def part(count: int) -> str:
        return render(texts.of_first(count))

    def note(count: int) -> str:
        return limit.note(texts.left_out(count), texts.alerts_url)

    count = most_alerts(
        total, size, limit.most, lambda listed: limit.size(part(listed).rstrip() + note(listed))
    )
    shorter = part(max(count, 1))
    if shorter == text:  # The template does not list alerts, so none is left out.
        return limit.truncate(text)
    return limit.truncate(shorter.rstrip(), note(max(count, 1)))


def most_alerts(total: int, size: int, most: int, size_of: Callable[[int], int]) -> int:
    """Return the largest number of alerts whose ``size_of`` is at most ``most``, or 0 if there is none.

    All ``total`` alerts have the size ``size``, which is too large.
    """
    low, low_size = 1, size_of(1)
    high, high_size = total, size
    if low_size > most:
        return 0
    guesses = 0
    while high - low > 1:
        count = (low + high) // 2
        if guesses < _INTERPOLATIONS:
            count = max(low + 1, low + (high - low) * (most - low_size) // (high_size - low_size))
        guesses += 1
        if (probed_size := size_of(count)) <= most:
            low, low_size = count, probed_size
        else:
            high, high_size = count, probed_size
    return low
