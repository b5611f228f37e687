"""Chooses the transition for each context, and how far it may read (Go's html/template, transition.go)."""

import re
from typing import Final

from msgspec import Struct

from amfast.template.html import attributes, css, js, tags, urls
from amfast.template.html.attributes import lowered
from amfast.template.html.context import Attr, Context, Delim, Element, HtmlState, failed
from amfast.template.html.entities import unescaped
from amfast.template.quoting import quote

TRANSITIONS: Final[dict[HtmlState, tags.Transition]] = {
    HtmlState.TEXT: tags.text,
    HtmlState.TAG: tags.tag,
    HtmlState.ATTR_NAME: tags.attr_name,
    HtmlState.AFTER_NAME: tags.after_name,
    HtmlState.BEFORE_VALUE: tags.before_value,
    HtmlState.HTML_COMMENT: tags.comment,
    HtmlState.RCDATA: tags.special_body,
    HtmlState.ATTR: tags.rest,
    HtmlState.URL: urls.part_of_url,
    HtmlState.SRCSET: urls.part_of_url,
    HtmlState.META_CONTENT: attributes.meta_content,
    HtmlState.META_CONTENT_URL: attributes.meta_content_url,
    HtmlState.JS: js.script,
    HtmlState.JS_DOUBLE: js.literal,
    HtmlState.JS_SINGLE: js.literal,
    HtmlState.JS_REGEXP: js.literal,
    HtmlState.JS_LITERAL: js.template_literal,
    HtmlState.JS_BLOCK_COMMENT: js.block_comment,
    HtmlState.JS_LINE_COMMENT: js.line_comment,
    HtmlState.JS_HTML_OPEN_COMMENT: js.line_comment,
    HtmlState.JS_HTML_CLOSE_COMMENT: js.line_comment,
    HtmlState.CSS: css.sheet,
    HtmlState.CSS_DOUBLE: css.literal,
    HtmlState.CSS_SINGLE: css.literal,
    HtmlState.CSS_DOUBLE_URL: css.literal,
    HtmlState.CSS_SINGLE_URL: css.literal,
    HtmlState.CSS_URL: css.literal,
    HtmlState.CSS_BLOCK_COMMENT: css.block_comment,
    HtmlState.CSS_LINE_COMMENT: css.line_comment,
    HtmlState.ERROR: tags.rest,
}

DELIM_ENDS: Final = {
    Delim.DOUBLE: re.compile('"'),
    Delim.SINGLE: re.compile("'"),
    Delim.SPACE: re.compile("[ \t\n\f\r>]"),
}
_DOUBTFUL: Final = re.compile("[\"'<=`]")
"""Browsers disagree on whether these characters end an attribute value without quotes."""

_TRIMMED: Final = "\t\n\v\f\r \x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000" + "".join(
    map(chr, range(0x2000, 0x200B))
)
_SCRIPT_TYPES: Final = frozenset(
    ["", "module", "text/jscript", "text/livescript"]
    + [
        f"{main}/{prefix}{name}script"
        for main in ("application", "text")
        for prefix in ("", "x-")
        for name in ("ecma", "java")
    ]
    + ["application/json", "application/ld+json"]
    + [f"text/javascript1.{minor}" for minor in range(6)]
)


class ContextReader(Struct):
    """Reads one text from context to context."""

    source: str
    _end_tag: tuple[Element, int] = (Element.NONE, -1)
    """This caches the next end tag, so that a body is searched for its end only once."""

    def step(self, context: Context, at: int) -> tuple[Context, int]:
        """Read the next piece of the text. Return the context after it, and the position at which it ends."""
        if context.delim is not Delim.NONE:
            return self._value(context, at)
        end = self._end_of_body(context, at)
        if end == at:
            return Context(), at
        return TRANSITIONS[context.state](context, self.source, at, end)

    def _end_of_body(self, context: Context, at: int) -> int:
        size = len(self.source)
        if not tags.ends_at_tag(context):
            return size
        element, position = self._end_tag
        if element is not context.element or position < at:
            position = tags.find_end_tag(context.element, self.source, at, size)
            self._end_tag = context.element, position
        return position

    def _value(self, context: Context, at: int) -> tuple[Context, int]:
        """Read an attribute value up to its end, or to the end of the text."""
        source = self.source
        size = len(self.source)
        closing = DELIM_ENDS[context.delim].search(source, at)
        end = size if closing is None else closing.start()
        if context.delim is Delim.SPACE and (doubtful := _DOUBTFUL.search(source, at, end)):
            return failed(f"{quote(doubtful[0])} in unquoted attr: {quote(source[at:end])}"), size
        if closing is None:
            return _read_through(context, unescaped(source[at:])), size
        element = context.element
        if (
            context.state is HtmlState.ATTR
            and element is Element.SCRIPT
            and context.attr is Attr.SCRIPT_TYPE
            and not _is_script_type(source[at:end])
        ):
            element = Element.NONE
        after_value = end if context.delim is Delim.SPACE else closing.end()
        return Context(HtmlState.TAG, element=element), after_value


def _read_through(context: Context, value: str) -> Context:
    at = 0
    while at < len(value):
        context, at = TRANSITIONS[context.state](context, value, at, len(value))
    return context


def _is_script_type(mime_type: str) -> bool:
    """Return whether a script of this type is JavaScript or JSON."""
    return lowered(mime_type.partition(";")[0]).strip(_TRIMMED) in _SCRIPT_TYPES
