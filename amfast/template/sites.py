"""The helpers that generated code calls. Each is made for one node of a template, at which it reports errors."""

from collections.abc import Callable, Iterable
from copy import copy
from functools import partial
from typing import Any, Final, NoReturn

from msgspec import Struct

from amfast._ext.template.render_budget import FunctionCallSite, TemplateCallSite
from amfast.model.errors import drop_frames
from amfast.template.access import (
    Fields,
    find_field,
    find_method,
    is_keyed_by_strings,
    nil_receiver,
    no_field,
)
from amfast.template.conversions import constant, conversion, needs_typing, parameter_type, typed, wrong_call
from amfast.template.errors import TemplateError, at
from amfast.template.meter import Meter
from amfast.template.nodes import ActionNode, Node, Tree
from amfast.template.printf import text
from amfast.template.printing import sorted_keys
from amfast.template.quoting import quote
from amfast.template.values import (
    ANY,
    INT,
    INTS,
    STRING,
    UINTS,
    Function,
    FunctionError,
    LazySlice,
    Type,
    TypedSlice,
    Value,
    type_of,
)

_STEPS_PER_PART: Final = 8
"""Each printed character of a list, map or struct costs this many steps, as every element is visited."""


class ExecutedNode(Struct):
    """A node that is executed."""

    tree: Tree
    node: Node
    meter: Meter

    def error(self, message: str, cause: FunctionError | None = None) -> TemplateError:
        """Return an error that is located at this node."""
        return at(self.tree, self.node, message, cause)

    def check_limits(self) -> None:
        """Raise TemplateError if the rendering has exceeded its limits."""
        self.meter.check_limits(self.tree, self.node)


def failing(error: TemplateError) -> Callable[[], NoReturn]:
    """Return a function that raises the error."""
    drop_frames(error)

    def fail() -> NoReturn:
        raise copy(error)

    return fail


def calling(
    site: ExecutedNode, name: str, function: Function, rate: int | None = None
) -> Callable[..., Value]:
    """Return a metered call of a function or method, for arguments that were checked before."""
    call = function.call
    if function.work is not None:
        call = _working(call, function.work, site.meter)
    is_charged = function.spends or function.work is not None
    shows = not is_charged and function.result is STRING and ANY in function.parameters

    def failure(error: Exception) -> Exception:
        if isinstance(error, FunctionError):
            return site.error(f"error calling {name}: {error}", error)
        return error

    return FunctionCallSite(
        site.meter, call, site.check_limits, failure, function.cost, rate or function.rate, shows
    )


def _has_parts(value: Value) -> bool:
    return not (value is None or isinstance(value, str | int | float))


def _working(call: Callable[..., Value], work: Callable[[], int], meter: Meter) -> Callable[..., Value]:
    def invoke(*arguments: Value) -> Value:
        try:
            return call(*arguments)
        finally:
            meter.until_check -= work()

    return invoke


def printing(site: ExecutedNode, action: ActionNode) -> Callable[[Value], str]:
    """Return a function that prints a value other than a ``string``."""
    meter = site.meter

    def show(value: Value) -> str:
        if isinstance(value, Function):
            raise site.error(f"can't print {action} of type {type_of(value)}")
        try:
            shown = text(value)
        except FunctionError as error:
            raise site.error(str(error), error) from None
        steps_per_char = _STEPS_PER_PART if _has_parts(value) else 1
        meter.until_check -= 50 + len(shown) * steps_per_char
        return shown

    return show


def entering(site: ExecutedNode, name: str, depth_max: int) -> TemplateCallSite:
    """Return a call of a template, which is looked up in the set that is being rendered."""
    missing = failing(site.error(f"template {quote(name)} not defined"))
    too_deep = failing(site.error(f"exceeded maximum template depth ({depth_max})"))
    return TemplateCallSite(site.meter, name, missing, site.check_limits, too_deep, depth_max)


def looping(site: ExecutedNode, *, pairs: bool) -> Callable[[Value], Iterable[Any] | None]:
    """Return a function that gives the items of a range, or None if it is empty.

    With ``pairs``, each item comes with its index or key.
    """
    typed_items: dict[Type, bool] = {}

    def items(value: Value) -> Iterable[Any] | None:
        if type(value) is TypedSlice and not pairs:
            needs = typed_items.get(value.go_type)
            if needs is None:
                needs = typed_items[value.go_type] = needs_typing(value.go_type.elem or ANY)
            if not needs:
                return value or None
        if value is None:
            return None
        go_type = type_of(value)
        if isinstance(value, list | LazySlice):
            elements = _items(value, go_type)
            entries = enumerate(elements) if pairs else elements
            return entries if value else None
        if isinstance(value, dict):
            site.meter.until_check -= 30 + 8 * len(value)
            keys = sorted_keys(value)
            values = _items([value[key] for key in keys], go_type)
            entries = zip(_keys(keys, go_type), values, strict=True) if pairs else values
            return entries if value else None
        if go_type.kind in INTS or go_type.kind in UINTS:
            if pairs:
                raise site.error(f"can't use {text(value)} to iterate over more than one variable")
            return _numbers(value, go_type)
        raise site.error(f"range can't iterate over {text(value)}")

    return items


def _items(values: Iterable[Value], go_type: Type) -> Iterable[Value]:
    declared = go_type.elem or ANY
    if needs_typing(declared):
        return [typed(value, declared) for value in values]
    return values


def _keys(keys: list[Value], go_type: Type) -> Iterable[Value]:
    declared = go_type.key or ANY
    if needs_typing(declared):
        return [typed(key, declared) for key in keys]
    return keys


def _numbers(value: int, go_type: Type) -> Iterable[Value] | None:
    if value <= 0:
        return None
    if go_type is INT:
        return range(value)
    return (typed(number, go_type) for number in range(value))


class Argument(Struct):
    """An argument of a method: a constant, or a value whose last part stands at ``node``."""

    node: Node
    is_constant: bool = False
    in_interface: bool = False


class Method:
    """Evaluates ``X.Name arguments``. Called with X, it returns the function that takes the arguments."""

    def __init__(
        self,
        site: ExecutedNode,
        called: ExecutedNode,
        field: Fields,
        name: str,
        arguments: list[Argument],
        written: int,
    ) -> None:
        self._site = site
        self._called = called
        self._field = field
        self._name = name
        self._arguments = arguments
        self._written = written
        """This counts the arguments that do not come from a pipe."""
        self._plans: dict[Type, Callable[..., Value]] = {}

    def __call__(self, receiver: Value) -> Callable[..., Value]:
        """Return the method of ``receiver``, checked for its number of arguments.

        Raises TemplateError or FieldFault.
        """
        if receiver is None:
            if self._field.is_in_interface():
                raise nil_receiver(self._field)
            return lambda *_: None
        go_type = type_of(receiver)
        plan = self._plans.get(go_type)
        if plan is None:
            plan = self._plans[go_type] = self._plan(go_type)
        return partial(plan, receiver)

    def _plan(self, go_type: Type) -> Callable[..., Value]:
        name = self._name
        method = find_method(go_type, name)
        if method is None:
            if find_field(go_type, name) is not None:
                raise self._site.error(f"{name} has arguments but cannot be invoked as function")
            if is_keyed_by_strings(go_type):
                raise self._site.error(f"{name} is not a method but has arguments")
            raise no_field(self._field)
        call_error = wrong_call(name, method, self._written, len(self._arguments))
        if call_error:
            raise self._site.error(call_error)
        converters = [
            self._converter(argument, parameter_type(method, index))
            for index, argument in enumerate(self._arguments)
        ]
        invoke = calling(self._called, name, method)
        if len(converters) == 1:
            (convert,) = converters
            return lambda receiver, argument: invoke(receiver, convert(argument))

        def plan(receiver: Value, *arguments: Value) -> Value:
            return invoke(
                receiver,
                *(convert(argument) for convert, argument in zip(converters, arguments, strict=True)),
            )

        return plan

    def _converter(self, argument: Argument, target: Type) -> Callable[[Value], Value]:
        tree = self._site.tree
        node = argument.node
        if argument.is_constant:
            try:
                value = constant(tree, node, target)
            except TemplateError as error:
                fail = failing(error)
                return lambda _: fail()
            return lambda _: value
        convert = conversion(tree, node, target)
        in_interface = argument.in_interface
        return lambda value: convert(value, in_interface)
