"""Labels and annotations as templates see them.

Lists and maps have classes of their own, by which compiled templates know their types.
"""

from collections.abc import Callable, Iterable
from typing import Any, Final

from amfast._ext.template.keyvalues import Pair, sorted_names, sorted_pairs, sorted_values
from amfast.model.labels import Labels
from amfast.template.values import STRING, STRINGS, TYPES, Function, GoKind, StructField, Type


def _method(name: str, result: Type, call: Callable[..., Any], *parameters: Type) -> Function:
    return Function(name, parameters, result, call)


WORDS: Final = Type("template.Strings", GoKind.SLICE, elem=STRING, is_exact=True)
PAIR: Final = Type(
    "template.Pair",
    GoKind.STRUCT,
    fields=(StructField("Name", STRING, "name", "Name"), StructField("Value", STRING, "value", "Value")),
    is_exact=True,
)
PAIRS: Final = Type("template.Pairs", GoKind.SLICE, elem=PAIR, is_exact=True)
KV: Final = Type("template.KV", GoKind.MAP, key=STRING, elem=STRING, is_exact=True)
TYPES[Pair] = PAIR


class Words(list[str]):
    """A list of label names or label values."""

    __slots__ = ()
    go_type = WORDS


class Pairs(list[Pair]):
    """Labels or annotations in order."""

    __slots__ = ()
    go_type = PAIRS


class KeyValues(dict[str, str]):
    """Labels or annotations."""

    __slots__ = ()
    go_type = KV


def _text(pairs: Iterable[Pair]) -> str:
    return ", ".join([f"{pair.name}={pair.value}" for pair in pairs])


def _without(labels: Labels, names: Iterable[str]) -> KeyValues:
    remaining = KeyValues(labels)
    for name in names:
        remaining.pop(name, None)
    return remaining


WORDS.methods["Join"] = _method("Join", STRING, lambda words, separator: separator.join(words), STRING)
PAIRS.methods.update(
    Names=_method("Names", WORDS, lambda pairs: Words([pair.name for pair in pairs])),
    Values=_method("Values", WORDS, lambda pairs: Words([pair.value for pair in pairs])),
    String=_method("String", STRING, _text),
)
KV.methods.update(
    SortedPairs=_method("SortedPairs", PAIRS, lambda labels: Pairs(sorted_pairs(labels))),
    Remove=_method("Remove", KV, _without, STRINGS),
    Names=_method("Names", WORDS, lambda labels: Words(sorted_names(labels))),
    Values=_method("Values", WORDS, lambda labels: Words(sorted_values(labels))),
    String=_method("String", STRING, lambda labels: _text(sorted_pairs(labels))),
)
