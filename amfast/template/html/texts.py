"""Rewrites the text of a template: removes comments, and escapes what could be read as other markup.

After Go's html/template, escape.go (escapeText).
"""

import re
from typing import Final

from amfast.template.html.context import COMMENTS, SCRIPT_LITERALS, Context, Delim, HtmlState
from amfast.template.html.transitions import ContextReader

_STRAY: Final = re.compile("<(?!!doctype)", re.ASCII | re.IGNORECASE)
_STRAY_LENGTH: Final = len("<!doctype")
_SCRIPT_TAG: Final = re.compile("<([sS\u017f]cript|/[sS\u017f]cript|!--)", re.ASCII | re.IGNORECASE)
_LINE_END: Final = re.compile("[\n\r\u2028\u2029]")
_START_LENGTHS: Final = {
    HtmlState.HTML_COMMENT: 4,
    HtmlState.JS_HTML_OPEN_COMMENT: 4,
    HtmlState.JS_HTML_CLOSE_COMMENT: 3,
}
"""These comments begin with a mark of this length. All others have a mark of two characters."""


def rewritten(context: Context, source: str) -> tuple[Context, str]:
    """Return the context behind a text that starts in ``context``, and what to print of it."""
    reader = ContextReader(source)
    pieces = _RewrittenText(source)
    at = 0
    while at < len(source):
        after, end = reader.step(context, at)
        if context.state in (HtmlState.TEXT, HtmlState.RCDATA):
            text_end = end if after.state is context.state else _end_of_text(source, at, end)
            pieces.escape_stray(at, text_end)
        elif _is_dropped(context):
            pieces.replace_to(end, _trace(context, source[pieces.done : end]))
        if context.state is not after.state and _is_dropped(after):
            pieces.keep_to(end - _START_LENGTHS.get(after.state, 2))
            pieces.replace_to(end, "")
        if context.state in SCRIPT_LITERALS and _SCRIPT_TAG.search(source, at, end):
            pieces.keep_to(at)
            pieces.replace_to(end, _SCRIPT_TAG.sub(r"\\x3C\1", source[at:end]))
        context, at = after, end
    if not pieces.done or context.state is HtmlState.ERROR:
        return context, source
    if not _is_dropped(context):
        pieces.keep_to(len(source))
    return context, "".join(pieces.parts)


def _is_dropped(context: Context) -> bool:
    return context.state in COMMENTS and context.delim is Delim.NONE


def _end_of_text(source: str, at: int, end: int) -> int:
    bracket = source.rfind("<", at, end)
    return end if bracket < 0 else bracket


def _trace(context: Context, comment: str) -> str:
    """Return the replacement for a removed comment. In a script it may have to keep a line break."""
    if context.state is HtmlState.JS_BLOCK_COMMENT:
        return "\n" if _LINE_END.search(comment) else " "
    return " " if context.state is HtmlState.CSS_BLOCK_COMMENT else ""


class _RewrittenText:
    """The rewritten text so far."""

    def __init__(self, source: str) -> None:
        self.source = source
        self.parts: list[str] = []
        self.done = 0
        """Up to this position the source has been copied to ``parts`` or left out."""

    def keep_to(self, end: int) -> None:
        self.parts.append(self.source[self.done : end])
        self.done = end

    def replace_to(self, end: int, text: str) -> None:
        self.parts.append(text)
        self.done = end

    def escape_stray(self, start: int, end: int) -> None:
        """Escape each ``<`` of the span, because it begins no tag."""
        for match in _STRAY.finditer(self.source, start, end + _STRAY_LENGTH):
            if match.start() >= end:
                break
            self.keep_to(match.start())
            self.replace_to(match.end(), "&lt;")
