"""Escapes values in scripts (Go's html/template, js.go)."""

import re
from typing import Final

from amfast.template.content import JS, JS_STR
from amfast.template.gojson import encode
from amfast.template.html.printed import printed
from amfast.template.meter import translated
from amfast.template.printf import sprint, text
from amfast.template.values import FunctionError, Value, type_of

_WORD_CHAR: Final = re.compile("[$0-9A-Z_a-z]")
_TAG: Final = re.compile("<(/?)[sS\u017f]cript", re.ASCII | re.IGNORECASE)

_CONTROLS: Final = {code: f"\\u{code:04x}" for code in range(0x20)} | {
    ord("\t"): "\\t",
    ord("\n"): "\\n",
    ord("\f"): "\\f",
    ord("\r"): "\\r",
    0x2028: "\\u2028",
    0x2029: "\\u2029",
}
_KEPT_ESCAPES: Final = (
    _CONTROLS | {ord(char): f"\\u{ord(char):04x}" for char in "\"&'`+<>"} | {ord("/"): "\\/"}
)
_STRING: Final = _KEPT_ESCAPES | {ord("\\"): "\\\\"}
_LITERAL: Final = _STRING | {ord(char): f"\\u{ord(char):04x}" for char in "${}"}
_REGEXP: Final = _CONTROLS | {
    ord(char): f"\\u{ord(char):04x}" if char in "\"&'+<>" else f"\\{char}"
    for char in "\"$&'()*+-./<>?[\\]^{|}"
}


def value(*values: Value) -> str:
    """Escape a value as an expression. If JSON cannot hold it, return ``null`` with the reason in a comment."""
    operand = values[0] if len(values) == 1 else sprint(values)
    go_type = type_of(operand)
    if go_type is JS:
        return str(operand)
    if go_type is JS_STR:
        return f'"{operand}"'
    if "String" in go_type.methods and "MarshalJSON" not in go_type.methods:
        operand = text(operand)
    try:
        json = encode(operand)
    except FunctionError as error:
        reason = _TAG.sub(r"\\x3C\1script", str(error)).replace("*/", "* /").replace("<!--", "\\x3C!--")
        return f" /* {reason} */null "
    json = json.replace("\u2028", "\\u2028").replace("\u2029", "\\u2029")
    if not json:
        return " null "
    # A word must not run into one that stands next to it.
    apart = _WORD_CHAR.match(json[0]) or _WORD_CHAR.match(json[-1])
    return f" {json} " if apart else json


def string(*values: Value) -> str:
    """Escape a value for a JavaScript string."""
    unescaped, content = printed(values)
    return translated(unescaped, _KEPT_ESCAPES if content is JS_STR else _STRING)


def template_literal(*values: Value) -> str:
    """Escape a value for a template literal."""
    return translated(printed(values)[0], _LITERAL)


def regexp(*values: Value) -> str:
    """Escape a value as a literal in a regular expression. It is never empty, as ``//`` would be a comment."""
    return translated(printed(values)[0], _REGEXP) or "(?:)"
