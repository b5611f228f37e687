"""Fits a text to a service's limit, as the service counts it, by leaving out whole alerts.

A text that is too large is rendered again with as many alerts as fit, the news and the most urgent first, and ends with
a note that says how many are left out and where to see them. ``FallbackTexts.fitted`` and ``FallbackTexts.body`` do
this for a template. :func:`fit` does it for any rendering, and :func:`most_alerts` for what is not a text.
"""

import html
import re
from bisect import bisect_right
from collections.abc import Callable
from functools import lru_cache
from typing import Final, NamedTuple

from amfast.receivers.built import once
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.texts import Texts

_INTERPOLATIONS: Final = 4
"""The search guesses this often from the sizes, which is enough for similar alerts. Then it halves the range."""
_GROWTH_MAX: Final = 32
"""The search tries at most this many times the alerts that are known to fit, so that its cost goes by the limit."""
_CHARS_PER_UNIT_MAX: Final = 8
"""No service counts less than one for so many characters. Telegram, which does not count markup, comes closest."""
_MARKUP_CHARS_MAX: Final = 1 << 19
"""However high a limit is, no more characters than this go uncounted."""
_STOP_AT_MIN: Final = 1 << 16
"""A text is rendered at least this far, because white space may be taken out of it before it is cut."""
_FEW_ALERTS: Final = 8
"""Stopping the text of so few alerts early would save less than it costs."""
_LINE_CHARS: Final = 200
_PIECE: Final = re.compile(r"<(?P<end>/?)(?P<tag>[A-Za-z][\w-]*)[^<>]*>|&#?\w{1,8};|.", re.DOTALL)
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


def stop_at(most: int) -> int:
    """Return the length beyond which a text surely exceeds a limit of ``most``, so that its rendering can stop."""
    return max(min(_CHARS_PER_UNIT_MAX * (most + 1), most + _MARKUP_CHARS_MAX), _STOP_AT_MIN)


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


def enough_to_tell(texts: Texts, most: int) -> int:
    """Return how much of a text usually shows that it exceeds a limit, so that other alerts need not be rendered."""
    return (
        stop_at(most)
        if len(texts.data.alerts) <= _FEW_ALERTS
        else min(most + most // 8 + _LINE_CHARS, stop_at(most))
    )


def fit(
    texts: Texts,
    text: str,
    render: Callable[[Texts], str],
    limit: Limit,
    template: str = "",
    whole: Callable[[], str] | None = None,
) -> str:
    """Return ``text``, which ``render`` has made from all alerts, or a shorter one that keeps to the limit.

    If even one alert is too large, its text is truncated. The renderings may have been ended by :func:`stop_at`.
    With the ``template`` that ``render`` renders, the result is kept for a retry.
    If ``text`` was ended at :func:`enough_to_tell`, ``whole`` renders it further, for where that leaves a doubt.
    """
    if whole is not None:
        text = text.rpartition("\n")[0]  # Markup that is cut in two would count as text.
    size = limit.size(text)
    if whole is not None and (size <= limit.most or text.isspace()):
        return fit(texts, whole(), render, limit, template)
    if size <= limit.most:
        return text
    kept = texts.built.shortened if texts.built and template else None
    return once(
        kept, (template, text, size, limit.most), lambda: _shortened(texts, text, size, render, limit, whole)
    )


def _shortened(
    texts: Texts,
    text: str,
    size: int,
    render: Callable[[Texts], str],
    limit: Limit,
    whole: Callable[[], str] | None,
) -> str:
    total = len(texts.data.alerts)
    if total == 1:
        return limit.truncate(text)

    @lru_cache(2)  # The search ends with the count that fits and the next one.
    def part(count: int) -> str:
        return render(texts.of_first(count))

    def note(count: int) -> str:
        return limit.note(texts.left_out(count), texts.alerts_url)

    def size_of(count: int) -> int:
        is_stopped = len(part(count)) > stop_at(limit.most)
        return limit.size((part(count) if is_stopped else part(count).rstrip()) + note(count))

    if whole is not None:  # The size of a beginning would mislead the first guess.
        size = max(size, total * len(part(1)))
    count = most_alerts(total, size, limit.most, size_of)
    shorter = part(max(count, 1))
    if whole is not None and (count == total - 1 or shorter.startswith(text)):
        return fit(texts, whole(), render, limit)
    if shorter == text:  # The template does not list alerts, so none is left out.
        return limit.truncate(text)
    return limit.truncate(shorter.rstrip(), note(max(count, 1)))


def most_alerts(total: int, size: int, most: int, size_of: Callable[[int], int]) -> int:
    """Return the largest number of alerts whose ``size_of`` is at most ``most``, or 0 if there is none.

    All ``total`` alerts are too large, with a size of at least ``size``.
    """
    low, high = 1, total
    earlier, last = (total, size), (1, size_of(1))
    if last[1] > most:
        return 0
    guesses = 0
    while high - low > 1:
        count = (low + high) // 2
        if guesses < _INTERPOLATIONS and earlier[1] != last[1]:
            count = last[0] + (most - last[1]) * (earlier[0] - last[0]) // (earlier[1] - last[1])
        count = max(low + 1, min(count, high - 1, low * _GROWTH_MAX))
        guesses += count < low * _GROWTH_MAX
        earlier, last = last, (count, size_of(count))
        if last[1] <= most:
            low = count
        else:
            high = count
    return low
