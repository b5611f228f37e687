"""Reads scripts: strings, regular expressions, template literals and comments (Go's html/template, js.go)."""

import re
from copy import replace
from typing import Final

from amfast.template.html.context import Context, HtmlState, Slash, failed
from amfast.template.html.tags import QUOTED_MAX
from amfast.template.quoting import quote

_SPACE: Final = (
    "\f\n\r\t\v \u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a"
    "\u2028\u2029\u202f\u205f\u3000\ufeff"
)
_TOKEN: Final = re.compile("//|/\\*|#!|<!--|-->|[\"`'/{}<#-]")
_STATES: Final = {
    '"': HtmlState.JS_DOUBLE,
    "'": HtmlState.JS_SINGLE,
    "`": HtmlState.JS_LITERAL,
    "//": HtmlState.JS_LINE_COMMENT,
    "#!": HtmlState.JS_LINE_COMMENT,
    "/*": HtmlState.JS_BLOCK_COMMENT,
    "<!--": HtmlState.JS_HTML_OPEN_COMMENT,
    "-->": HtmlState.JS_HTML_CLOSE_COMMENT,
}
_QUOTES: Final = "\"'`"

_BEFORE_REGEXP: Final = frozenset(",<>=*%&|^?!~([:;{}")
"""The characters at the end of punctuators that an expression follows."""
_KEYWORDS_BEFORE_REGEXP: Final = frozenset({
    "break", "case", "continue", "delete", "do", "else", "finally", "in", "instanceof", "return", "throw",
    "try", "typeof", "void",
})  # fmt: skip
_KEYWORD_LENGTH_MAX: Final = 10
_WORD: Final = re.compile("[$0-9A-Z_a-z]*$")

_STRING_TOKENS: Final = {
    HtmlState.JS_DOUBLE: re.compile(r'[\\"]'),
    HtmlState.JS_SINGLE: re.compile(r"[\\']"),
    HtmlState.JS_REGEXP: re.compile(r"[\\/\[\]]"),
}
_LITERAL_TOKEN: Final = re.compile(r"[\\`]|\$\{")
_END_TAG: Final = re.compile("</script", re.ASCII | re.IGNORECASE)
_LINE_END: Final = re.compile("[\n\r\u2028\u2029]")


def script(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a script up to and including the start of a string, a regular expression or a comment."""
    match = _TOKEN.search(source, start, end)
    if match is None:
        return replace(context, slash=slash_after(source[start:end], context.slash)), end
    mark, at = match[0], match.end()
    slash = slash_after(source[start : match.start()], context.slash)
    if mark in _STATES:
        if mark in _QUOTES:
            slash = Slash.REGEXP
        return replace(context, state=_STATES[mark], slash=slash), at
    if mark == "/":
        return _slash(context, slash, source[match.start() : min(end, match.start() + QUOTED_MAX)]), at
    if mark in "{}":
        return _brace(context, mark, slash), at
    return replace(context, slash=slash), at


def _slash(context: Context, slash: Slash, shown: str) -> Context:
    if slash is Slash.UNKNOWN:
        return failed(f"'/' could start a division or regexp: {quote(shown)}")
    if slash is Slash.REGEXP:
        return replace(context, state=HtmlState.JS_REGEXP, slash=slash)
    return replace(context, slash=Slash.REGEXP)


def _brace(context: Context, brace: str, slash: Slash) -> Context:
    """Return the context after a brace, which may close the ``${`` of a template literal."""
    if not context.braces:
        return replace(context, slash=Slash.REGEXP)
    *outer, depth = context.braces
    if brace == "}" and depth == 0:
        return replace(context, state=HtmlState.JS_LITERAL, braces=tuple(outer), slash=slash)
    depth += 1 if brace == "{" else -1
    return replace(context, braces=(*outer, depth), slash=Slash.REGEXP)


def slash_after(tokens: str, before: Slash) -> Slash:
    """Return what a slash means after these tokens, none of which matches ``_TOKEN``."""
    tokens = tokens.rstrip(_SPACE)
    if not tokens:
        return before
    last = tokens[-1]
    if last == "+":  # An operator follows ++, but a value follows +.
        operand = (len(tokens) - len(tokens.rstrip("+"))) % 2 == 0
    elif last == ".":  # A number may end in a dot.
        operand = tokens[-2:-1] in set("0123456789")
    elif last in _BEFORE_REGEXP:
        operand = False
    else:
        operand = _last_word(tokens) not in _KEYWORDS_BEFORE_REGEXP
    return Slash.DIVISION if operand else Slash.REGEXP


def _last_word(tokens: str) -> str:
    match = _WORD.search(tokens[-_KEYWORD_LENGTH_MAX - 1 :])
    return match[0] if match else ""


def literal(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a string or a regular expression."""
    in_class = False
    at = start
    while match := _STRING_TOKENS[context.state].search(source, at, end):
        mark, at = match[0], match.end()
        if mark == "\\":
            if at == end:
                return _unfinished(source, start, end)
            at += 1
        elif mark in "[]":
            in_class = mark == "["
        elif not in_class and not (mark == "/" and _is_end_tag(source, start, at - 1, end)):
            return replace(context, state=HtmlState.JS, slash=Slash.DIVISION), at
    if in_class:
        return failed(f"unfinished JS regexp charset: {quote(source[start:end])}"), end
    return context, end


def _is_end_tag(source: str, start: int, slash: int, end: int) -> bool:
    """Return whether the slash belongs to ``</script``, which is rewritten and so ends no regular expression."""
    return slash > start and _END_TAG.match(source, slash - 1, end) is not None


def template_literal(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a template literal up to its closing backquote or a ``${``."""
    at = start
    while match := _LITERAL_TOKEN.search(source, at, end):
        mark, at = match[0], match.end()
        if mark == "`":
            return replace(context, state=HtmlState.JS), at
        if mark == "${":
            return replace(context, state=HtmlState.JS, braces=(*context.braces, 0), saw_literal=True), at
        if at == end:
            return _unfinished(source, start, end)
        at += 1
    return context, end


def _unfinished(source: str, start: int, end: int) -> tuple[Context, int]:
    return failed(f"unfinished escape sequence in JS string: {quote(source[start:end])}"), end


def block_comment(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a comment ``/* … */``."""
    closing = source.find("*/", start, end)
    if closing < 0:
        return context, end
    return replace(context, state=HtmlState.JS), closing + 2


def line_comment(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a line comment, which begins with ``//``, ``<!--``, ``-->`` or ``#!``."""
    match = _LINE_END.search(source, start, end)
    if match is None:
        return context, end
    return replace(context, state=HtmlState.JS), match.start()
