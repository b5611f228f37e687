"""Escapes values in HTML text and attributes (Go's html/template, html.go)."""

import re
from typing import Final

from amfast._ext.template.template_text import html_escaped
from amfast.template.content import HTML, HTML_ATTR
from amfast.template.html import tags
from amfast.template.html.attributes import AttributeKind, kind_of, lowered
from amfast.template.html.context import TAG_PARTS, Context, Delim, Element, HtmlState
from amfast.template.html.printed import FAILSAFE, printed
from amfast.template.html.transitions import DELIM_ENDS, TRANSITIONS
from amfast.template.meter import translated
from amfast.template.values import Value

_QUOTING: Final = {ord(char): f"&#{ord(char)};" for char in "\"'+"} | {
    0: "\ufffd",
    ord("<"): "&lt;",
    ord(">"): "&gt;",
}

_KEPT_UNQUOTED: Final = (
    _QUOTING
    | {ord(char): f"&#{ord(char)};" for char in "\t\n\v\f\r =`"}
    | {code: f"&#x{code:x};" for code in (*range(0xFDD0, 0xFDF0), *range(0xFFF0, 0x10000))}
    | dict.fromkeys((0, *range(0xDC80, 0xDD00)), "&#xfffd;")
)
"""Noncharacters are written as references, and so is U+FFFD, which stands for bytes that are no UTF-8."""
_UNQUOTED: Final = _KEPT_UNQUOTED | {ord("&"): "&amp;"}

_SAFE_NAME: Final = re.compile("[0-9a-z]+")


def text(*values: Value) -> str:
    """Escape a value for the text between tags."""
    raw, content = printed(values)
    return raw if content is HTML else html_escaped(raw)


def rcdata(*values: Value) -> str:
    """Escape a value for a ``textarea`` or ``title``, where references count but tags do not."""
    raw, content = printed(values)
    return translated(raw, _QUOTING) if content is HTML else html_escaped(raw)


def quoted(*values: Value) -> str:
    """Escape a value for a quoted attribute. Of safe HTML, only the text is kept."""
    raw, content = printed(values)
    if content is HTML:
        return translated(stripped(raw), _QUOTING)
    return html_escaped(raw)


def unquoted(*values: Value) -> str:
    """Escape a value for an attribute without quotes, which must not be empty."""
    raw, content = printed(values)
    if not raw:
        return FAILSAFE
    if content is HTML:
        return translated(stripped(raw), _KEPT_UNQUOTED)
    return translated(raw, _UNQUOTED)


def name(*values: Value) -> str:
    """Filter a value for the name of a tag or attribute, allowing only attributes whose value is harmless."""
    raw, content = printed(values)
    if content is HTML_ATTR:
        return raw
    raw = lowered(raw)
    if not _SAFE_NAME.fullmatch(raw) or kind_of(raw) is not AttributeKind.PLAIN:
        return FAILSAFE
    return raw


def nothing(*_values: Value) -> str:
    """Drop a value that is printed into a comment."""
    return ""


def stripped(html: str) -> str:
    """Return the text of HTML, without tags and comments."""
    texts = []
    context = Context()
    at = 0
    all_text = True
    while at < len(html):
        if context.delim is not Delim.NONE:
            end = DELIM_ENDS[context.delim].search(html, at)
            if end is None:
                break
            at = end.start() if context.delim is Delim.SPACE else end.end()
            context = Context(HtmlState.TAG, element=context.element)
            continue
        # The body of a script or style sheet is passed over like one of a title, and not kept.
        in_body = context.element is not Element.NONE and context.state not in TAG_PARTS
        read: tags.Transition = tags.special_body if in_body else TRANSITIONS[context.state]
        after, end_at = read(context, html, at, len(html))
        if context.state in (HtmlState.TEXT, HtmlState.RCDATA):
            markup = -1 if after.state is context.state else html.rfind("<", at, end_at)
            text_end = end_at if markup < 0 else markup
            texts.append(html[at:text_end])
        else:
            all_text = False
        context, at = after, end_at
    return html if all_text else "".join(texts)
