"""Looks up fields, map keys and methods of any value: ``.Name`` (Go's text/template, exec.go, evalField)."""

import inspect
from collections.abc import Callable, Mapping
from copy import replace
from operator import attrgetter, methodcaller
from typing import Any, Final

import msgspec
from msgspec import Struct

from amfast._ext.template.render_budget import FunctionCallSite
from amfast.template import values
from amfast.template.conversions import needs_typing, typed, wrong_call, zero
from amfast.template.errors import TemplateError, at
from amfast.template.meter import Meter
from amfast.template.nodes import Node, Tree
from amfast.template.values import (
    ANY,
    STRING,
    TYPES,
    Function,
    FunctionError,
    GoKind,
    StructField,
    Type,
    Value,
    type_of,
)

_WITH_TYPE: Final = (values.TypedMap, values.TypedSlice)

Getter = Callable[[Value], Value]

_NO_FIELD: Final = "can't evaluate field {field} in type {type}"
_NIL: Final = "nil pointer evaluating {type}.{field}"
_UNEXPORTED: Final = "{field} is an unexported field of struct type {type}"


class FieldFault(Exception):  # noqa: N818 - it becomes an error only once its value is known
    """A field that cannot be evaluated. The generated code turns it into an error, using its local variables."""

    def __init__(self, chain: AccessChain, index: int, reason: str) -> None:
        super().__init__(reason)
        self._chain = chain
        self._index = index
        self._reason = reason

    def located(self, variables: Mapping[str, Any]) -> TemplateError:
        """Return the error, given the local variables of the code that looked for the field."""
        self.with_traceback(None)  # It is among those variables, so it would form a cycle with their frame.
        return self._chain.error(self._index, self._reason, variables)


class AccessChain(Struct):
    """The names of ``X.A.B``, with the local variables that hold X and, if X is an item of a range, its container."""

    tree: Tree
    node: Node
    """The node to which errors of the look-up belong."""
    called_at: Node
    """The node to which errors of a called method belong."""
    meter: Meter
    names: list[str]
    root: str
    container: str | None
    fields: list[Fields] = msgspec.field(default_factory=list)

    def field(self, index: int) -> Fields:
        """Add and return the getter of the field at ``index``. Fields must be added in order."""
        self.fields.append(Fields(replace(self, fields=self.fields[:index]), index))
        return self.fields[index]

    def walk(self, value: Value) -> Value:
        """Return the value of the whole chain."""
        if value is None and self.container is None:
            return None
        for field in self.fields:
            value = field[type(value)](value)
        return value

    def error(self, index: int, reason: str, variables: Mapping[str, Any]) -> TemplateError:
        """Return the error for the field at ``index``. The fields before it are evaluated again to find its type."""
        value = variables[self.root]
        in_interface = self.container is not None and type_of(variables[self.container]).elem is ANY
        for field in self.fields[:index]:
            in_interface = field.gives_interface(type_of(value))
            value = field[type(value)](value)
        is_declared_any = in_interface or value is None
        name = ANY.name if is_declared_any else type_of(value).name
        return at(self.tree, self.node, reason.format(field=self.names[index], type=name))


class Fields(dict[type, Getter]):
    """The getters for one name of a chain, by the Python type of the value.

    ``chain`` has only the earlier fields, and no getter refers to this object. A cycle would outlast a reload.
    """

    def __init__(self, chain: AccessChain, index: int) -> None:
        super().__init__()
        self._chain = chain
        self._index = index
        self._name = chain.names[index]

    def __missing__(self, python_type: type) -> Getter:
        getter: Getter
        if python_type is type(None):
            getter = _refusing(self._chain, self._index, _NIL) if self.is_in_interface() else lambda _: None
        else:
            go_type = type_of_all(python_type)
            getter = self._of_instances() if go_type is None else self.getter_for(go_type)
        self[python_type] = getter
        return getter

    def gives_interface(self, go_type: Type) -> bool:
        """Return whether what is found in a value of this type is declared as ``interface {}``."""
        method = find_method(go_type, self._name)
        if method is not None:
            return method.result is ANY
        field = find_field(go_type, self._name)
        return field.type is ANY if field is not None else go_type.elem is ANY

    def fault(self, reason: str) -> FieldFault:
        """Return the fault that this field cannot be evaluated."""
        return FieldFault(self._chain, self._index, reason)

    def is_in_interface(self) -> bool:
        """Return whether a nil here has a type, so that asking it for something is an error."""
        return self._index > 0 or self._chain.container is not None

    def _of_instances(self) -> Getter:
        """Return a getter for values whose Python class stands for many Go types."""
        find = Fields(self._chain, self._index).getter_for
        by_type: dict[Type, Getter] = {}

        def getter(value: Value) -> Value:
            of_type = by_type.get(value.go_type)
            if of_type is None:
                of_type = by_type[value.go_type] = find(value.go_type)
            return of_type(value)

        return getter

    def getter_for(self, go_type: Type) -> Getter:
        """Return the getter for the values of one type."""
        method = find_method(go_type, self._name)
        if method is not None:
            return self.calling(method)
        field = find_field(go_type, self._name)
        if field is not None:
            if is_unexported(field):
                return _refusing(self._chain, self._index, _UNEXPORTED)
            return _getting(field)
        if is_keyed_by_strings(go_type) and go_type.elem is not None:
            return _looking_up(self._name, go_type.elem)
        return _refusing(self._chain, self._index, _NO_FIELD)

    def calling(self, method: Function) -> Getter:
        """Return a getter that calls a method without arguments."""
        chain = self._chain
        name = self._name
        call_error = wrong_call(name, method, 0, 0)
        if call_error:
            return _failing(chain, call_error)

        def check_limits() -> None:
            chain.meter.check_limits(chain.tree, chain.called_at)

        def failure(error: Exception) -> Exception:
            if not isinstance(error, FunctionError):
                return error
            return at(chain.tree, chain.called_at, f"error calling {name}: {error}")

        return FunctionCallSite(chain.meter, method.call, check_limits, failure, method.cost, 1, shows=False)


def _failing(chain: AccessChain, message: str) -> Getter:
    def getter(_: Value) -> Value:
        raise at(chain.tree, chain.node, message)

    return getter


def _refusing(chain: AccessChain, index: int, reason: str) -> Getter:
    def getter(_: Value) -> Value:
        raise FieldFault(chain, index, reason)

    return getter


def no_field(chain_field: Fields) -> FieldFault:
    """Return the fault that there is neither a field nor a method of the name."""
    return chain_field.fault(_NO_FIELD)


def nil_receiver(chain_field: Fields) -> FieldFault:
    """Return the fault that nil has no fields."""
    return chain_field.fault(_NIL)


def type_of_all(python_type: type) -> Type | None:
    """Return the Go type of all objects of a Python class; None where each has its own."""
    if python_type in TYPES:
        return TYPES[python_type]
    declared = inspect.getattr_static(python_type, "go_type", None)
    return declared if isinstance(declared, Type) else None


def find_method(go_type: Type, name: str) -> Function | None:
    """Return a method of a type, or of what it points at."""
    method = go_type.methods.get(name)
    if method is None and go_type.kind is GoKind.POINTER and go_type.elem is not None:
        return go_type.elem.methods.get(name)
    return method


def find_field(go_type: Type, name: str) -> StructField | None:
    """Return a field of a struct, or of the one that it points at."""
    return next((field for field in pointed_at(go_type).fields if field.name == name), None)


def pointed_at(go_type: Type) -> Type:
    """Return the type that a pointer points at. Any other type is returned as it is."""
    if go_type.kind is GoKind.POINTER and go_type.elem is not None:
        return go_type.elem
    return go_type


def is_unexported(field: StructField) -> bool:
    """Return whether Go hides the field from other packages, and so from templates."""
    return not field.name[:1].isupper()


def is_keyed_by_strings(go_type: Type) -> bool:
    """Return whether the type is a map that a field name can index."""
    return go_type.kind is GoKind.MAP and (go_type.key is STRING or go_type.key is ANY)


def _getting(field: StructField) -> Getter:
    return _typing(attrgetter(field.attribute), field.type)


def _looking_up(name: str, declared: Type) -> Getter:
    return _typing(methodcaller("get", name, zero(declared)), declared)


def _typing(get: Getter, declared: Type) -> Getter:
    """Wrap a getter so that its result has the declared type."""
    if not needs_typing(declared):
        return get

    def getter(value: Value) -> Value:
        field_value = get(value)
        if type(field_value) in _WITH_TYPE and field_value.go_type is declared:
            return field_value
        return typed(field_value, declared)

    return getter
