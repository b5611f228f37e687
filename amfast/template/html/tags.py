"""Follows the context through text, tags and comments of HTML.

A transition takes a context and the span of text that is to be read in it. It gives the context after a first part of
the span, and where that part ends (Go's html/template, transition.go).
"""

import re
from collections.abc import Callable
from copy import replace
from typing import Final

from amfast.template.html.attributes import attr_of
from amfast.template.html.context import (
    COMMENTS,
    SCRIPT_LITERALS,
    VALUE_STATES,
    Context,
    Delim,
    Element,
    HtmlState,
    failed,
)
from amfast.template.quoting import quote

type Transition = Callable[[Context, str, int, int], tuple[Context, int]]

SPACE: Final = " \t\n\f\r"
QUOTED_MAX: Final = 32
"""Some errors quote this many characters of the template."""

_MARKUP: Final = re.compile("<(?:(!--)|(/?)([a-zA-Z][a-zA-Z0-9]*(?:[:-][a-zA-Z0-9]+)*))")
_SPACE_END: Final = re.compile(f"[^{SPACE}]")
_NAME_END: Final = re.compile(f"""[{SPACE}=>'"<]""")
_NAME_QUOTES: Final = "'\"<"

_ELEMENTS: Final = {
    "script": Element.SCRIPT,
    "style": Element.STYLE,
    "textarea": Element.TEXTAREA,
    "title": Element.TITLE,
    "meta": Element.META,
}
_BODY_STATES: Final = {
    Element.SCRIPT: HtmlState.JS,
    Element.STYLE: HtmlState.CSS,
    Element.TEXTAREA: HtmlState.RCDATA,
    Element.TITLE: HtmlState.RCDATA,
}
_END_TAG_NAMES: Final = {element: name for name, element in _ELEMENTS.items()} | {Element.META: ""}
_END_TAGS: Final = {
    element: re.compile(f"</{name}(?=[> \t\n\f/])", re.ASCII | re.IGNORECASE)
    for element, name in _END_TAG_NAMES.items()
}
_QUOTES: Final = {'"': Delim.DOUBLE, "'": Delim.SINGLE}


def text(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read text between tags, up to a tag's name or the start of a comment."""
    match = _MARKUP.search(source, start, end)
    if match is None:
        return context, end
    comment, slash, name = match.groups()
    if comment:
        return Context(HtmlState.HTML_COMMENT), match.end()
    element = Element.NONE if slash else _ELEMENTS.get(name.lower(), Element.NONE)
    return Context(HtmlState.TAG, element=element), match.end()


def comment(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a comment of HTML."""
    closing = source.find("-->", start, end)
    return (context, end) if closing < 0 else (Context(), closing + 3)


def special_body(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read the body of a ``textarea``, ``title``, ``script`` or ``style``, up to its end tag."""
    end_tag = find_end_tag(context.element, source, start, end)
    return (context, end) if end_tag == end else (Context(), end_tag)


def ends_at_tag(context: Context) -> bool:
    """Return whether an end tag counts here. It does not in a script's literals and comments, which are rewritten."""
    if context.element is Element.SCRIPT:
        return context.state not in SCRIPT_LITERALS and context.state not in COMMENTS
    return context.element is not Element.NONE


def find_end_tag(element: Element, source: str, start: int, end: int) -> int:
    """Return the position of the end tag of a special element, or ``end``."""
    match = _END_TAGS[element].search(source, start, end)
    return end if match is None else match.start()


def skip_space(source: str, start: int, end: int) -> int:
    """Return the position of the first character that is not HTML's space."""
    match = _SPACE_END.search(source, start, end)
    return end if match is None else match.start()


def tag(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a tag up to its end, or up to the end of the next attribute's name."""
    at = skip_space(source, start, end)
    if at == end:
        return context, end
    if source[at] == ">":
        if context.element is Element.META:  # A meta element has no body.
            return Context(), at + 1
        return Context(_BODY_STATES.get(context.element, HtmlState.TEXT), element=context.element), at + 1
    name_end, problem = _end_of_name(source, at, end, start)
    if problem is not None:
        return problem, end
    if name_end == at:
        return failed(f"expected space, attr name, or end of tag, but got {quote(source[at:end])}"), end
    attr = attr_of(context.element, source[at:name_end])
    state = HtmlState.ATTR_NAME if name_end == end else HtmlState.AFTER_NAME
    return Context(state, attr=attr, element=context.element), name_end


def attr_name(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read the rest of an attribute's name."""
    name_end, problem = _end_of_name(source, start, end, start)
    if problem is not None:
        return problem, end
    if name_end == end:
        return context, end
    return replace(context, state=HtmlState.AFTER_NAME), name_end


def _end_of_name(source: str, at: int, end: int, start: int) -> tuple[int, Context | None]:
    match = _NAME_END.search(source, at, end)
    if match is None:
        return end, None
    if match[0] in _NAME_QUOTES:
        shown = quote(source[start : min(end, start + QUOTED_MAX)])
        return end, failed(f"{quote(match[0])} in attribute name: {shown}")
    return match.start(), None


def after_name(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read from the name of an attribute to its equals sign, if it has one."""
    at = skip_space(source, start, end)
    if at == end:
        return context, end
    if source[at] != "=":
        return replace(context, state=HtmlState.TAG), at
    return replace(context, state=HtmlState.BEFORE_VALUE), at + 1


def before_value(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read from the equals sign to the value, including its opening quote."""
    at = skip_space(source, start, end)
    if at == end:
        return context, end
    delim = _QUOTES.get(source[at], Delim.SPACE)
    after = at if delim is Delim.SPACE else at + 1
    return replace(context, state=VALUE_STATES[context.attr], delim=delim), after


def rest(context: Context, _source: str, _start: int, end: int) -> tuple[Context, int]:
    """Skip a value whose content does not affect the context."""
    return context, end
