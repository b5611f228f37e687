"""Decides by the name of an attribute how its value is escaped (Go's html/template, attr.go)."""

import re
from copy import replace
from enum import Enum, auto
from typing import Final

from amfast.template.html.context import Attr, Context, Element, HtmlState


class AttributeKind(Enum):
    """What the value of an attribute is."""

    PLAIN = auto()
    URL = auto()
    SRCSET = auto()
    CSS = auto()
    JS = auto()
    HTML = auto()
    UNSAFE = auto()
    """Such an attribute changes how something else is read, fetched or sent, so its name cannot come from a value."""


_URLS: Final = frozenset({
    "action", "archive", "background", "cite", "classid", "codebase", "data", "formaction", "href", "icon",
    "longdesc", "manifest", "poster", "profile", "src", "usemap", "xmlns",
})  # fmt: skip
_UNSAFE: Final = frozenset({
    "accept-charset", "async", "challenge", "charset", "content", "crossorigin", "defer", "enctype", "form",
    "formenctype", "formmethod", "formnovalidate", "http-equiv", "keytype", "language", "method",
    "novalidate", "pattern", "rel", "sandbox", "type", "value",
})  # fmt: skip
_OTHERS: Final = {
    "srcset": AttributeKind.SRCSET,
    "style": AttributeKind.CSS,
    "srcdoc": AttributeKind.HTML,
    "srclang": AttributeKind.PLAIN,
}
_SMELLS_OF_URL: Final = re.compile("src|ur[il]")
_ATTRS: Final = {
    AttributeKind.URL: Attr.URL,
    AttributeKind.SRCSET: Attr.SRCSET,
    AttributeKind.CSS: Attr.STYLE,
    AttributeKind.JS: Attr.SCRIPT,
}

_LOWER: Final = {ord("\u0130"): "i", ord("\u212a"): "k"} | {
    code: chr(code).lower() for code in range(ord("A"), ord("Z") + 1)
}
"""This maps all characters whose lower case is a letter of ASCII."""

_META_URL: Final = re.compile("url[ \t\n\f\r]*=", re.ASCII | re.IGNORECASE)


def lowered(name: str) -> str:
    """Return ``name`` with those characters lowered whose lower case is ASCII."""
    return name.translate(_LOWER)


def kind_of(name: str) -> AttributeKind:
    """Return what an attribute of this lower-case name holds. In doubt, the more dangerous kind is chosen."""
    if name.startswith("data-"):
        name = name[5:]
    else:
        namespace, colon, local = name.partition(":")
        if colon:
            if namespace == "xmlns":
                return AttributeKind.URL
            name = local
    if name in _URLS:
        return AttributeKind.URL
    if name in _UNSAFE:
        return AttributeKind.UNSAFE
    if name in _OTHERS:
        return _OTHERS[name]
    if name.startswith("on"):
        return AttributeKind.JS
    return AttributeKind.URL if _SMELLS_OF_URL.search(name) else AttributeKind.PLAIN


def attr_of(element: Element, name: str) -> Attr:
    """Return how the value of an attribute of this name has to be read."""
    name = lowered(name)
    if element is Element.SCRIPT and name == "type":
        return Attr.SCRIPT_TYPE
    if element is Element.META and name == "content":
        return Attr.META_CONTENT
    return _ATTRS.get(kind_of(name), Attr.NONE)


def meta_content(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read the content of a ``meta`` element, which may hold the URL of a redirection."""
    match = _META_URL.search(source, start, end)
    if match is None:
        return context, end
    return replace(context, state=HtmlState.META_CONTENT_URL), match.end()


def meta_content_url(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read the URL in the ``content`` of a ``meta`` element."""
    semicolon = source.find(";", start, end)
    if semicolon < 0:
        return context, end
    return replace(context, state=HtmlState.META_CONTENT), semicolon + 1
