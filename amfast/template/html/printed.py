"""Converts the arguments of escapers to text."""

from typing import Final

from amfast.template.content import CSS, HTML, HTML_ATTR, JS, JS_STR, SRCSET, URL
from amfast.template.printf import sprint, text
from amfast.template.values import STRING, Type, TypedString, Value

FAILSAFE: Final = "ZgotmplZ"
"""This word is printed in place of an unsafe value. It is harmless everywhere, and easy to search for."""

_VOUCHED_FOR: Final = frozenset({CSS, HTML, HTML_ATTR, JS, JS_STR, SRCSET, URL})
"""With these types a template's author declares text safe in the matching context."""


def printed(values: tuple[Value, ...]) -> tuple[str, Type]:
    """Return the text of an escaper's arguments, and what kind of content it is; nil prints as nothing."""
    if len(values) == 1:
        value = values[0]
        if type(value) is str:
            return value, STRING
        if isinstance(value, TypedString) and value.go_type in _VOUCHED_FOR:
            return str(value), value.go_type
        if value is None:
            return "", STRING
        return text(value), STRING
    return sprint([value for value in values if value is not None]), STRING


def evaluated(*values: Value) -> str:
    """Return the text of the arguments of a predefined escaper."""
    if len(values) == 1 and values[0] is not None:
        return text(values[0])
    return sprint(values)
