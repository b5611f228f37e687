"""Compiles pipelines and operands into Python expressions."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager, nullcontext
from copy import replace
from typing import Any

from msgspec import Struct, structs

from amfast.template import nodes
from amfast.template.access import AccessChain, find_field, find_method, is_unexported
from amfast.template.alert_lists import ALERTS, PLAIN_ALERTS
from amfast.template.builtin import AND, CALL, EQ, GE, GT, LE, LEN, LT, NE, NOT, OR
from amfast.template.conversions import VALUE, constant, conversion, is_assignable, parameter_type, wrong_call
from amfast.template.errors import TemplateError, at
from amfast.template.labels import KV
from amfast.template.meter import Meter
from amfast.template.nodes import CommandNode, Node, PipeNode, Tree
from amfast.template.sites import Argument, ExecutedNode, Method, calling, failing
from amfast.template.values import ANY, BOOL, INT, STRING, Function, GoKind, Type, Value, type_of

_WALKED_MIN = 5
"""A chain of this many names is walked by a loop and not written out."""


_YES, _NO = "True", "False"
_SIGNS = {EQ: "==", NE: "!=", LT: "<", LE: "<=", GT: ">", GE: ">="}


class Code(Struct, frozen=True):
    """An expression, and what is known of its value."""

    text: str
    static: Type | None = None
    """This is the type of the value if it is known at compile time. The value is then not nil."""
    is_local: bool = False
    is_constant: bool = False
    is_read: bool = False
    """This is true if the expression only reads a field or key of a value whose type is known."""
    in_interface: str = _NO
    """This code says whether a nil has the type ``interface {}``. It is evaluated after the value."""
    pairs_of: str = ""
    """If the expression gives the sorted pairs of some labels, this is the code for those labels."""

    @property
    def is_simple(self) -> bool:
        """Whether the expression may be evaluated earlier, later or more than once."""
        return self.is_local or self.is_constant

    @property
    def is_sure(self) -> bool:
        """Whether the expression cannot fail."""
        return self.is_simple or self.is_read


class Dot(Struct, frozen=True):
    """The local variable that holds the dot, and the one that holds its container if it is an item of a range."""

    local: str
    container: str | None = None
    static: Type | None = None
    """This is the type of the dot if it is known at compile time. The dot is then not nil."""


class Variable(Struct):
    """A variable of the template, with the local variables that hold it and, for an item of a range, its container."""

    name: str
    local: str
    container: str | None = None
    static: Type | None = None
    """This is the type if it is known at compile time. It is None for a variable that is reassigned."""
    may_be_unset: bool = False
    """This is true if the pipeline that declares the variable may be skipped."""


NIL = Code("None", is_constant=True)


class Expressions:
    """Compiles the contents of actions into code. ``node`` is where Go would report an error.

    As in Go, ``final`` is the value that a pipe hands to a command as its last argument. It has to be evaluated before
    the other arguments, so ``final_first`` is the code that does this and saves it in a temporary variable.
    """

    def __init__(
        self, tree: Tree, functions: Mapping[str, Function], meter: Meter, dot_type: Type | None
    ) -> None:
        self.tree = tree
        self.meter = meter
        self.node: Node = nodes.DotNode(0)
        self.dot = Dot("d0", static=dot_type)
        self.assigned = _assigned(tree.root)
        self.variables = [Variable("$", "v0")]
        self.variables[0].static = self.lasting("$", dot_type)
        self.steps = 0
        """The cost of the block so far, in steps."""
        self.unset: list[str] = []
        """Local variables that have no value at the start of the block."""
        self.namespace: dict[str, Any] = {"meter": meter, "UNSET": object()}
        self._functions = functions
        self._constants: dict[tuple[type, Value], str] = {}
        self._locals = 0
        self._temporaries = 0

    # Names.

    def site(self) -> ExecutedNode:
        """Return the current node, at which the generated code reports its errors."""
        return ExecutedNode(self.tree, self.node, self.meter)

    def name(self, letter: str, value: object) -> str:
        """Put an object into the code's namespace, and return its name."""
        name = f"{letter}{len(self.namespace)}"
        self.namespace[name] = value
        return name

    def constant(self, value: Value) -> str:
        """Return the name of a constant."""
        is_shared = type(value) in (str, int, bool)
        key = (type(value), value) if is_shared else (object, len(self.namespace))
        if key not in self._constants:
            self._constants[key] = self.name("c", value)
        return self._constants[key]

    def local(self, letter: str) -> str:
        """Return the name of a new local variable."""
        self._locals += 1
        return f"{letter}{self._locals}"

    def temporary(self) -> str:
        """Return the name of a local variable for the rest of the statement."""
        self._temporaries += 1
        return f"t{self._temporaries}"

    def free_temporaries(self) -> None:
        """Make all temporary variables available again, at the start of a statement."""
        self._temporaries = 0

    def fail(self, message: str) -> Code:
        """Return code that raises an error at the current node."""
        return self._raising(at(self.tree, self.node, message))

    def _raising(self, error: TemplateError) -> Code:
        return Code(f"{self.name('k', failing(error))}()")

    def _after(self, first: Code | None, code: Code) -> Code:
        """Return code that evaluates ``first`` and then has the value of ``code``."""
        if first is None or first.is_simple:
            return code
        return Code(f"({first.text}, {code.text})[1]", code.static)

    def saved(self, code: Code) -> tuple[str, Code]:
        """Return the code for the first use of a value, which saves it, and the code for later uses."""
        if code.is_simple:
            return code.text, code
        return self._in_temporary(code)

    # Pipelines and commands.

    def pipe(self, pipe: PipeNode, stands_at: PipeNode | None = None) -> Code:
        """Return the code for the value of a pipeline, which also sets the pipeline's variables."""
        self.node = stands_at or pipe
        first, *rest = pipe.commands
        value = replace(self._command(first, None), in_interface=_NO)
        for command in rest:
            value = replace(self._command(command, value), in_interface=_NO)
        for variable in pipe.variables:
            name = variable.names[0]
            value = self.assignment(name, value) if pipe.assigns else self._declaration(name, value)
        return value

    def lasting(self, name: str, static: Type | None) -> Type | None:
        """Return the static type of a variable: that of its first value, unless it is reassigned."""
        return None if name in self.assigned else static

    def _declaration(self, name: str, value: Code) -> Code:
        variable = Variable(name, self.local("v"), static=self.lasting(name, value.static))
        self.variables.append(variable)
        return Code(f"({variable.local} := {value.text})", value.static)

    def assignment(self, name: str, value: Code) -> Code:
        """Return code that assigns a value to a variable, and has that value."""
        for variable in reversed(self.variables):
            if variable.name == name:
                return Code(f"({variable.local} := {value.text})", value.static)
        return self._after(value, self.fail(f"undefined variable: {name}"))

    def _variable(self, name: str) -> tuple[Code, str | None]:
        """Return the code for the value of a variable, and the name of its container if it is an item of a range."""
        maybe_unset: list[str] = []
        code = None
        container = None
        for variable in reversed(self.variables):
            if variable.name != name:
                continue
            if variable.may_be_unset:
                maybe_unset.append(variable.local)
                continue
            code = Code(variable.local, variable.static, is_local=True)
            container = variable.container
            break
        if code is None:
            code = self.fail(f"undefined variable: {name}")
        for local in reversed(maybe_unset):
            code = Code(f"({local} if {local} is not UNSET else {code.text})")
        return code, container

    def _command(self, command: CommandNode, final: Code | None) -> Code:  # noqa: PLR0911 - a case for each operand
        first = command.arguments[0]
        self.steps += 1
        match first:
            case nodes.FieldNode():
                self.node = first
                root = Code(self.dot.local, self.dot.static, is_local=True)
                return self._chain(first, root, first.names, command.arguments, final, self.dot.container)
            case nodes.ChainNode():
                return self._chained(first, command.arguments, final)
            case nodes.IdentifierNode():
                return self._function(first, command, command.arguments, final)
            case nodes.VariableNode():
                return self._of_variable(first, command.arguments, final)
            case nodes.PipeNode():
                refusal = self._not_a_function(command.arguments, final)
                return self.pipe(first) if refusal is None else refusal
        self.node = first
        refusal = self._not_a_function(command.arguments, final)
        if refusal is not None:
            return refusal
        match first:
            case nodes.DotNode():
                return Code(self.dot.local, self.dot.static, is_local=True)
            case nodes.NilNode():
                return self.fail("nil is not a command")
        return self._constant_of(first, ANY)

    def _not_a_function(self, arguments: list[Node], final: Code | None) -> Code | None:
        if len(arguments) == 1 and final is None:
            return None
        return self._after(final, self.fail(f"can't give argument to non-function {arguments[0]}"))

    def _constant_of(self, node: Node, target: Type) -> Code:
        try:
            value = constant(self.tree, node, target)
        except TemplateError as error:
            return self._raising(error)
        static = None if value is None else type_of(value)
        return Code(self.constant(value), static, is_constant=True)

    # Fields.

    def _of_variable(self, node: nodes.VariableNode, arguments: list[Node], final: Code | None) -> Code:
        self.node = node
        value, container = self._variable(node.names[0])
        if len(node.names) > 1:
            return self._chain(node, value, node.names[1:], arguments, final, container)
        refusal = self._not_a_function(arguments or [node], final)
        if refusal is not None:
            return refusal
        return replace(value, in_interface=_YES if container else _NO)

    def _chained(self, node: nodes.ChainNode, arguments: list[Node], final: Code | None) -> Code:
        self.node = node
        if isinstance(node.node, nodes.NilNode):
            return self._after(final, self.fail(f"indirection through explicit nil in {node}"))
        final_first = None
        if final is not None:
            final_first, final = self.saved(final)
        root = self._argument(node.node, VALUE)
        code = self._chain(node, root, node.names, arguments, final, None)
        if final_first is None or final is None or final.text == final_first:
            return code
        return replace(code, text=f"({final_first}, {code.text})[1]", pairs_of="")

    def _chain(
        self,
        node: Node,
        root: Code,
        names: list[str],
        arguments: list[Node],
        final: Code | None,
        container: str | None,
    ) -> Code:
        """Return the code for ``root.A.B``, where B may be a method that takes arguments."""
        self.steps += len(names)
        first = root.text
        if not root.is_local:
            first, root = self._in_temporary(root)
        chain = AccessChain(self.tree, self.node, node, self.meter, names, root.text, container)
        if len(arguments) > 1 or final is not None:
            return self._method(chain, first, root, arguments, final)
        in_interface = _YES if container else f"{root.text} is not None"
        return replace(self._fields_of(chain, first, root, len(names)), in_interface=in_interface)

    def _in_temporary(self, code: Code) -> tuple[str, Code]:
        name = self.temporary()
        return f"({name} := {code.text})", Code(name, code.static, is_local=True)

    def _fields_of(self, chain: AccessChain, first: str, root: Code, count: int) -> Code:
        """Return the code for the first ``count`` names of a chain, as fields or methods without arguments."""
        code = Code(first, root.static, is_read=first == root.text)
        resolved = 0
        while resolved < count and (access := self._static_access(chain, resolved, code)) is not None:
            code = access
            resolved = resolved + 1
        if resolved == count:
            return code
        if resolved == 0 and count >= _WALKED_MIN:
            for index in range(count):
                chain.field(index)
            return Code(f"{self.name('w', chain.walk)}({first})")
        is_checked = root.static is None and count > 1 and chain.container is None
        text = root.text if is_checked else code.text
        for index in range(resolved, count):
            value = self.temporary() if index else root.text
            held = f"({value} := {text})" if index else text
            text = f"{self._getter(chain, index)}[type({held})]({value})"
        if is_checked:
            return Code(f"({text} if {first} is not None else None)")
        return Code(text)

    def _static_access(self, chain: AccessChain, index: int, code: Code) -> Code | None:
        """Return the code for a field, or a method without arguments, of a value whose type is known, or None."""
        name = chain.names[index]
        owner = code.static
        if owner is None:
            return None
        method = find_method(owner, name)
        field = find_field(owner, name)
        if method is not None and not wrong_call(name, method, 0, 0):
            getter = self.name("g", chain.field(index).calling(method))
            pairs_of = code.text if method is KV.methods["SortedPairs"] else ""
            return Code(f"{getter}({code.text})", _static_result(owner, method.result), pairs_of=pairs_of)
        if method is not None or not owner.is_exact:
            return None
        access = None
        if field is not None and not is_unexported(field):
            access = Code(f"{code.text}.{field.attribute}", field.type, is_read=code.is_read)
        elif owner.kind is GoKind.MAP and owner.key is owner.elem is STRING:
            text = f"{code.text}.get({self.constant(name)}, {self.constant('')})"
            access = Code(text, STRING, is_read=code.is_read)
        if access is not None:
            chain.field(index)
        return access

    def _getter(self, chain: AccessChain, index: int) -> str:
        return self.name("g", chain.field(index))

    def _method(
        self, chain: AccessChain, first: str, root: Code, arguments: list[Node], final: Code | None
    ) -> Code:
        if chain.container is not None or root.static is not None:
            return self._of_receiver(chain, first, root, arguments, final)
        final_first = None
        if final is not None:
            final_first, final = self.saved(final)
        with self._maybe_skipped():
            call = self._of_receiver(chain, root.text, root, arguments, final)
        text = f"({call.text} if {first} is not None else None)"
        if final_first is None or final is None or final.text == final_first:
            return Code(text)
        return Code(f"({final_first}, {text})[1]")

    def _of_receiver(
        self, chain: AccessChain, first: str, root: Code, arguments: list[Node], final: Code | None
    ) -> Code:
        name = chain.names[-1]
        receiver = self._fields_of(chain, first, root, len(chain.names) - 1)
        if receiver.static is not None and final is None:
            static_call = self._called_on(receiver, chain, arguments[1:])
            if static_call is not None:
                return static_call
        site = self.site()
        called = ExecutedNode(self.tree, chain.called_at, self.meter)
        specs: list[Argument] = []
        codes: list[Code] = []
        for node in arguments[1:]:
            code, spec = self._untyped(node)
            codes.append(code)
            specs.append(spec)
        if final is not None:
            specs.append(Argument(self.node))
        method = Method(site, called, chain.field(len(chain.names) - 1), name, specs, len(codes))
        return self._invoked(f"{self.name('m', method)}({receiver.text})", codes, final, None)

    def _called_on(self, receiver: Code, chain: AccessChain, arguments: list[Node]) -> Code | None:
        """Return the code for a method call on a value whose type is known, or None if the call does not fit."""
        name = chain.names[-1]
        owner = receiver.static
        method = None if owner is None else find_method(owner, name)
        if owner is None or method is None or wrong_call(name, method, len(arguments), len(arguments)):
            return None
        chain.field(len(chain.names) - 1)
        call = self.name("k", calling(ExecutedNode(self.tree, chain.called_at, self.meter), name, method))
        codes = [
            self._argument(argument, parameter_type(method, index))
            for index, argument in enumerate(arguments)
        ]
        text = ", ".join(code.text for code in (receiver, *codes))
        return Code(f"{call}({text})", _static_result(owner, method.result))

    @contextmanager
    def _maybe_skipped(self) -> Iterator[None]:
        """Mark the variables that are declared in the block as possibly unset."""
        outer_count = len(self.variables)
        yield
        for variable in self.variables[outer_count:]:
            variable.may_be_unset = True
            self.unset.append(variable.local)

    def _untyped(self, node: Node) -> tuple[Code, Argument]:
        """Compile an argument whose parameter type is known only at run time, with the method."""
        if isinstance(node, nodes.BoolNode | nodes.NumberNode | nodes.StringNode | nodes.NilNode):
            self.node = node
            return NIL, Argument(node, is_constant=True)
        code = self._argument(node, VALUE)
        return code, Argument(self.node, in_interface=code.in_interface != _NO)

    def _invoked(self, callee: str, arguments: list[Code], final: Code | None, static: Type | None) -> Code:
        """Return the code for a call. The argument ``final`` comes from the pipe: it is last, but evaluated first."""
        texts = [code.text for code in arguments]
        if final is None:
            return Code(f"{callee}({', '.join(texts)})", static)
        if all(code.is_simple for code in arguments) and not callee.endswith(")"):
            return Code(f"{callee}({', '.join([*texts, final.text])})", static)
        first, final = self.saved(final)
        call = f"{callee}({', '.join([*texts, final.text])})"
        return Code(call if first == final.text else f"({first}, {call})[1]", static)

    # Functions.

    def _function(
        self, node: nodes.IdentifierNode, command: Node, arguments: list[Node], final: Code | None
    ) -> Code:
        self.node = node
        name = node.name
        function = self._functions.get(name)
        if function is None:
            return self._after(final, self.fail(f'"{name}" is not a defined function'))
        written = arguments[1:]
        number = len(written) + (final is not None)
        refusal = wrong_call(name, function, len(written), number)
        if refusal:
            return self._after(final, self.fail(refusal))
        if function is AND or function is OR:
            return self._logic("and" if function is AND else "or", written, final)
        codes = [
            self._argument(argument, parameter_type(function, index))
            for index, argument in enumerate(written)
        ]
        final_first = None
        if final is not None:
            if not all(code.is_simple for code in codes) and not final.is_simple:
                final_first, final = self.saved(final)
            final = self._converted(final, parameter_type(function, number - 1))
            codes.append(final)
        code = self._called(function, command, name, codes, written)
        if final_first is not None:
            return Code(f"({final_first}, {code.text})[1]", code.static)
        return code

    def _called(
        self, function: Function, command: Node, name: str, codes: list[Code], written: list[Node]
    ) -> Code:
        if function is NOT:
            return Code(f"(not {codes[0].text})", BOOL)
        if function is CALL:
            callee = str(written[0]) if written else "value"
            codes = [Code(self.constant(callee), STRING, is_constant=True), *codes]
        site = ExecutedNode(self.tree, command, self.meter)
        compared = self._compared(function, codes)
        if compared is not None:
            return compared
        if function is LEN:
            if codes[0].static in (ALERTS, PLAIN_ALERTS):
                return Code(f"{codes[0].text}.count()", INT)
            if codes[0].static is not None and codes[0].static.kind in (GoKind.SLICE, GoKind.MAP):
                return Code(f"len({codes[0].text})", INT)
            codes = [*codes, Code(codes[0].in_interface)]
        call = self.name("k", calling(site, name, function))
        static = function.result if function is LEN or function.result in (STRING, BOOL) else None
        if function in (EQ, NE) and codes[1:] and all(_is_literal(code) for code in codes[1:]):
            first, value = self.saved(codes[0])
            literals = "".join(f"{code.text}, " for code in codes[1:])
            return Code(
                f"({value.text} {'in' if function is EQ else 'not in'} ({literals}) if type({first}) is str"
                f" else {call}({value.text}, {literals}))",
                BOOL,
            )
        return Code(f"{call}({', '.join(code.text for code in codes)})", static)

    def _compared(self, function: Function, codes: list[Code]) -> Code | None:
        """Return a Python comparison for two integers or for the equality of two strings, and otherwise None."""
        if function not in _SIGNS or len(codes) != 2:  # noqa: PLR2004 - a pair
            return None
        first, second = codes
        are_integers = first.static is second.static is INT
        are_strings = first.static is second.static is STRING
        if are_integers or (are_strings and function in (EQ, NE)):
            return Code(f"({first.text} {_SIGNS[function]} {second.text})", BOOL)
        return None

    def _logic(self, word: str, arguments: list[Node], final: Code | None) -> Code:
        final_first = None
        if final is not None and not final.is_simple:
            final_first, final = self.saved(final)
        codes = []
        for number, node in enumerate(arguments):
            # Only the first operand is sure to be evaluated.
            scope = self._maybe_skipped() if number else nullcontext()
            with scope:
                codes.append(self._argument(node, VALUE))
        if final is not None:
            codes.append(final)
        text = f"({f' {word} '.join(code.text for code in codes)})"
        static = codes[0].static if all(code.static is codes[0].static for code in codes) else None
        return Code(text if final_first is None else f"({final_first}, {text})[1]", static)

    def _argument(self, node: Node, target: Type) -> Code:
        """Return the code for an argument of type ``target``."""
        self.node = node
        self.steps += 1
        match node:
            case nodes.DotNode():
                in_interface = _YES if self.dot.container else _NO
                code = Code(self.dot.local, self.dot.static, is_local=True, in_interface=in_interface)
            case nodes.FieldNode():
                root = Code(self.dot.local, self.dot.static, is_local=True)
                code = self._chain(node, root, node.names, [], None, self.dot.container)
            case nodes.VariableNode():
                code = self._of_variable(node, [], None)
            case nodes.PipeNode():
                code = self.pipe(node)
            case nodes.IdentifierNode():
                code = self._function(node, node, [], None)
            case nodes.ChainNode():
                code = self._chained(node, [], None)
            case _:
                return self._constant_of(node, target)
        return self._converted(code, target)

    def _converted(self, code: Code, target: Type) -> Code:
        if (
            target is ANY
            or target is VALUE
            or (code.static is not None and is_assignable(code.static, target))
        ):
            return code
        convert = self.name("a", conversion(self.tree, self.node, target))
        if target is not STRING:
            return Code(f"{convert}({code.text}, {code.in_interface})")
        first, value = self.saved(code)
        checked = f"{convert}({value.text}, {code.in_interface})"
        return Code(f"({value.text} if type({first}) is str else {checked})", STRING)


def _is_literal(code: Code) -> bool:
    return code.is_constant and code.static is STRING


def _static_result(owner: Type, result: Type) -> Type | None:
    """Return the result type of a method if it can be relied on, and otherwise None."""
    is_reliable = owner.is_exact or result in (STRING, BOOL)
    return result if is_reliable else None


def _assigned(root: Any) -> frozenset[str]:  # noqa: ANN401 - any part of a tree
    """Return the names of the variables that are set again after their declaration."""
    names: set[str] = set()
    waiting = [root]
    while waiting:
        part = waiting.pop()
        if isinstance(part, list):
            waiting += part
        elif isinstance(part, Struct):
            if isinstance(part, PipeNode) and part.assigns:
                names.update(variable.names[0] for variable in part.variables)
            waiting += structs.astuple(part)
    return frozenset(names)
