"""Decides which values fit which types (package reflect, and text/template's exec.go)."""

from collections.abc import Callable
from typing import Final

from amfast.template import nodes
from amfast.template.errors import at
from amfast.template.nodes import Node, Tree
from amfast.template.values import (
    ANY,
    BOOL,
    COMPLEX128,
    FLOAT64,
    INT,
    INTS,
    STRING,
    UINTS,
    Function,
    GoKind,
    Integer,
    Type,
    TypedMap,
    TypedSlice,
    TypedString,
    Value,
    type_of,
)

VALUE: Final = Type("reflect.Value", GoKind.STRUCT)
"""The type of a parameter that takes any value, even an invalid one."""

_NILLABLE: Final = frozenset({GoKind.SLICE, GoKind.MAP, GoKind.POINTER, GoKind.FUNC, GoKind.INTERFACE})
_AS_IT_IS: Final = frozenset({GoKind.INTERFACE, GoKind.STRUCT, GoKind.FUNC, GoKind.POINTER, GoKind.FLOAT32})
_NATURAL: Final = frozenset({STRING, BOOL, INT, FLOAT64, COMPLEX128, ANY})
_UNNAMED: Final = ("[]", "map[", "*", "func")


def is_nillable(go_type: Type) -> bool:
    """Return whether ``nil`` is a value of the type."""
    return go_type.kind in _NILLABLE or go_type is VALUE


def zero(go_type: Type) -> Value:
    """Return the zero value of a type; None for those that have none here."""
    match go_type.kind:
        case GoKind.STRING:
            return typed("", go_type)
        case GoKind.BOOL:
            return False
        case GoKind.FLOAT32 | GoKind.FLOAT64:
            return 0.0
        case GoKind.COMPLEX128:
            return 0j
        case kind if kind in INTS or kind in UINTS:
            return typed(0, go_type)
    return typed(None, go_type)


def needs_typing(go_type: Type) -> bool:
    """Return whether ``typed`` may change a value that was found where this type is declared."""
    return not (go_type in _NATURAL or go_type.kind in _AS_IT_IS)


def typed(value: Value, go_type: Type) -> Value:  # noqa: PLR0911 - a case for each kind
    """Return a value with the type ``go_type``, which the field or container that held it declares."""
    kind = go_type.kind
    if kind in _AS_IT_IS or go_type in _NATURAL:
        return value
    if value is None:
        if kind is GoKind.SLICE:
            return TypedSlice((), go_type, nil=True)
        return TypedMap({}, go_type, nil=True) if kind is GoKind.MAP else None
    if type_of(value) is go_type:
        return value
    if kind is GoKind.STRING:
        return TypedString(value, go_type)
    if kind in INTS or kind in UINTS:
        return Integer(value, go_type)
    if kind is GoKind.SLICE:
        return TypedSlice(value, go_type)
    return TypedMap(value, go_type) if kind is GoKind.MAP else value


def is_assignable(source: Type, target: Type) -> bool:
    """Return whether Go lets a value of one type be assigned to another."""
    if source is target or target.kind is GoKind.INTERFACE:
        return True
    return (
        source.kind is target.kind
        and source.kind in (GoKind.SLICE, GoKind.MAP, GoKind.POINTER)
        and (source.name.startswith(_UNNAMED) or target.name.startswith(_UNNAMED))
        and source.elem is target.elem
        and source.key is target.key
    )


def conversion(tree: Tree, node: Node, target: Type) -> Callable[[Value, bool], Value]:
    """Return a function that checks a value for a parameter of type ``target``, or raises TemplateError.

    Its second argument says whether a nil was held by a field or container of type ``interface {}``.
    """
    fits: set[Type] = set()

    def convert(value: Value, in_interface: bool) -> Value:
        if value is None:
            if is_nillable(target) and not (in_interface and target.kind is not GoKind.INTERFACE):
                return zero(target)
            if in_interface:
                raise at(tree, node, f"wrong type for value; expected {target}; got {ANY}")
            raise at(tree, node, f"invalid value; expected {target}")
        source = type_of(value)
        if source in fits:
            return value
        if is_assignable(source, target):
            fits.add(source)
            return value
        if source.kind is GoKind.POINTER and source.elem is not None and is_assignable(source.elem, target):
            return value
        if target.kind is GoKind.POINTER and target.elem is source:
            return value
        raise at(tree, node, f"wrong type for value; expected {target}; got {source}")

    return convert


def constant(tree: Tree, node: Node, target: Type) -> Value:  # noqa: C901, PLR0911 - a case for each kind
    """Return the value of a constant as an argument of type ``target``. Raises TemplateError."""
    kind = target.kind
    if isinstance(node, nodes.NilNode):
        if not is_nillable(target):
            raise at(tree, node, f"cannot assign nil to {target}")
        return zero(target)
    if kind is GoKind.INTERFACE or target is VALUE:
        return ideal(tree, node)
    match kind, node:
        case GoKind.BOOL, nodes.BoolNode(value=truth):
            return truth
        case GoKind.STRING, nodes.StringNode(text=text):
            return typed(text, target)
        case GoKind.FLOAT32 | GoKind.FLOAT64, nodes.NumberNode(float_value=float(real)):
            return real
        case GoKind.COMPLEX128, nodes.NumberNode(complex_value=number) if number is not None:
            return number
        case _, nodes.NumberNode(int_value=int(whole)) if kind in INTS:
            return typed(_wrapped(whole, kind), target)
        case _, nodes.NumberNode(uint_value=int(whole)) if kind in UINTS:
            return typed(_wrapped(whole, kind), target)
    expected = _EXPECTED.get(kind)
    if expected is None:
        raise at(tree, node, f"can't handle {node} for arg of type {target}")
    raise at(tree, node, f"expected {expected}; found {node}")


_EXPECTED: Final = {
    GoKind.BOOL: "bool",
    GoKind.STRING: "string",
    GoKind.FLOAT32: "float",
    GoKind.FLOAT64: "float",
    GoKind.COMPLEX128: "complex",
    **dict.fromkeys(INTS, "integer"),
    **dict.fromkeys(UINTS, "unsigned integer"),
}
_BITS: Final = {"8": 8, "16": 16, "32": 32}


def _wrapped(value: int, kind: GoKind) -> int:
    """Wrap a number around to the width of its kind, as Go does."""
    bits = _BITS.get(kind.value.lstrip("uint"), 64)
    value &= (1 << bits) - 1
    is_negative = kind in INTS and value >> (bits - 1)
    return value - (1 << bits) if is_negative else value


def ideal(tree: Tree, node: Node) -> Value:
    """Return the value of a constant for which no type is required. Raises TemplateError."""
    match node:
        case nodes.BoolNode(value=truth):
            return truth
        case nodes.StringNode(text=text):
            return text
        case nodes.NumberNode():
            return _ideal_number(tree, node)
    raise at(tree, node, f"can't handle assignment of {node} to empty interface argument")


def _ideal_number(tree: Tree, node: nodes.NumberNode) -> Value:
    if node.complex_value is not None:
        return node.complex_value
    if node.float_value is not None and _looks_like_float(node.text):
        return node.float_value
    if node.int_value is not None:
        return node.int_value
    if node.uint_value is not None:
        raise at(tree, node, f"{node.text} overflows int")
    return None


def _looks_like_float(text: str) -> bool:
    is_hex_int = text[:2] in ("0x", "0X") and not any(char in text for char in "pP")
    return not is_hex_int and text[0] != "'" and any(char in text for char in ".eEpP")


def parameter_type(function: Function, index: int) -> Type:
    """Return the type of an argument; further arguments of a variadic function have that of its last parameter."""
    return function.parameters[min(index, len(function.parameters) - 1)]


def wrong_call(name: str, function: Function, written: int, number: int) -> str:
    """Return why a function cannot be called with ``number`` arguments, or an empty text if it can.

    ``written`` counts the arguments that do not come from a pipe.
    """
    required = len(function.parameters) - function.variadic
    if function.variadic:
        if number < required:
            return f"wrong number of args for {name}: want at least {required} got {written}"
    elif number != required:
        return f"wrong number of args for {name}: want {required} got {number}"
    return function.fault
