"""Prints a configuration as yaml.v2 does (docs/development/alertmanager/configuration.md, Printed configuration)."""

import decimal
from collections.abc import Callable, Iterable
from functools import cached_property
from typing import Final

import yaml

from amfast.config.scalars import reads_as_text

type Key = "str | float | bool | None"
type Tree = "Key | list[Tree] | Flow | dict[Key, Tree] | dict[str, Tree]"
"""A value to print. Texts are quoted if necessary, other values are not."""

_WIDTH: Final = 80


class Flow(list["Tree"]):
    """A list that is printed in one line, in brackets."""


class FlowText(str):
    """A text with yaml.v2's ``flow`` option. yaml.v2 applies that option to the next item of a list instead."""

    __slots__ = ()


class Printed:
    """A text that is made at its first use, because printing takes as long as reading the file."""

    def __init__(self, tree: Callable[[], Tree]) -> None:
        self._tree = tree

    @cached_property
    def text(self) -> str:
        return emit(self._tree())


def emit(tree: Tree) -> str:
    """Print a tree as one YAML document in block style."""
    events = [yaml.StreamStartEvent(), yaml.DocumentStartEvent(explicit=False)]
    _add_events(tree, events, flow=False)
    events += (yaml.DocumentEndEvent(explicit=False), yaml.StreamEndEvent())
    text: str = yaml.emit(events, Dumper=yaml.CSafeDumper, allow_unicode=True, width=_WIDTH)
    return text.removesuffix("...\n")


def _add_events(tree: Tree, events: list[yaml.Event], *, flow: bool) -> bool:
    """Add the YAML events of a tree. ``flow`` asks for flow style.

    Return whether flow style carries over to the next value, because nothing in this one could use it.
    """
    if isinstance(tree, dict):
        events.append(yaml.MappingStartEvent(None, None, implicit=True, flow_style=flow))
        flow = False
        for name, value in tree.items():
            events.append(_scalar(name))
            flow = _add_events(value, events, flow=isinstance(value, Flow | FlowText))
        events.append(yaml.MappingEndEvent())
    elif isinstance(tree, list):
        events.append(yaml.SequenceStartEvent(None, None, implicit=True, flow_style=flow))
        flow = False
        for value in tree:
            flow = _add_events(value, events, flow=flow)
        events.append(yaml.SequenceEndEvent())
    else:
        events.append(_scalar(tree))
    return flow


def _scalar(value: Key) -> yaml.Event:
    style = None
    if isinstance(value, bool):
        text = "true" if value else "false"
    elif value is None:
        text = "null"
    elif isinstance(value, int):
        text = str(value)
    elif isinstance(value, float):
        text = _float(value)
    else:
        text = str(value)  # a plain ``str``, as libyaml refuses subclasses
        if "\n" in value:
            style = "|"
        elif not reads_as_text(value):
            style = '"'
    return yaml.ScalarEvent(None, None, (True, True), text, style=style)


_EXPONENT_MIN: Final = -4
_EXPONENT_END: Final = 6


def _float(value: float) -> str:
    """The shortest text for the number, as Go's ``%g`` writes it."""
    if value != value or abs(value) == float("inf"):  # noqa: PLR0124 - only NaN differs from itself
        return {"nan": ".nan", "inf": ".inf", "-inf": "-.inf"}[repr(value)]
    sign, digits, last = decimal.Decimal(repr(value)).normalize().as_tuple()
    exponent = len(digits) - 1 + int(last)
    if value and not _EXPONENT_MIN <= exponent < _EXPONENT_END:
        first, rest = str(digits[0]), "".join(map(str, digits[1:]))
        mantissa = f"{first}.{rest}" if rest else first
        return f"{'-' * sign}{mantissa}e{exponent:+03d}"
    return f"{decimal.Decimal(repr(value)).normalize():f}"


def natural_order[T](pairs: Iterable[tuple[Key, T]]) -> list[tuple[Key, T]]:
    """Sort pairs as yaml.v2 sorts the keys of a map.

    Null comes first, then numbers, then texts. In texts, runs of digits count by their value, and letters come after
    everything else.
    """
    return sorted(pairs, key=lambda pair: _order(pair[0]))


def _order(name: Key) -> tuple[int, float, _NaturalKey]:
    if isinstance(name, str):
        return 2, 0.0, _NaturalKey(name)
    if name is None:
        return 0, 0.0, _NaturalKey("")
    return 1, name, _NaturalKey("")


class _NaturalKey:
    __slots__ = ("_text",)

    def __init__(self, text: str) -> None:
        self._text = text

    def __lt__(self, other: _NaturalKey) -> bool:
        text, other_text = self._text, other._text
        chars = zip(text, other_text, strict=False)
        position = next((index for index, (char, other_char) in enumerate(chars) if char != other_char), None)
        if position is None:
            return len(text) < len(other_text)
        char, other_char = text[position], other_text[position]
        if char.isalpha() and other_char.isalpha():
            return char < other_char
        if char.isalpha() or other_char.isalpha():
            return other_char.isalpha()
        # Within a number such as 100, a zero is no leading zero. A 1 before both runs makes it count.
        is_inner_zero = "0" in (char, other_char) and _digit_before(text, position)
        lead = "1" if is_inner_zero else ""
        digits, other_digits = _digits(text, position), _digits(other_text, position)
        number, other_number = int(f"0{lead}{digits}"), int(f"0{lead}{other_digits}")
        return (number, len(digits), char) < (other_number, len(other_digits), other_char)


def _digits(text: str, start: int) -> str:
    end = start
    while end < len(text) and text[end].isdecimal():
        end += 1
    return text[start:end]


def _digit_before(text: str, position: int) -> bool:
    """Whether the digits before ``position`` have any that is not zero."""
    while position and text[position - 1].isdecimal():
        position -= 1
        if text[position] != "0":
            return True
    return False
