"""Compiles the tree of a template into a Python function.

Nothing of a template gets into the source: its names, texts and constants are objects in the code's namespace, and the
source has names like ``c3`` for them. Truth is Python's, which is Go's for all values of ``values``.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Final, cast

from amfast._ext.template.keyvalues import pairs_text
from amfast.template import nodes
from amfast.template.access import FieldFault
from amfast.template.alert_lists import ALERT
from amfast.template.data import POINTER
from amfast.template.errors import TemplateError
from amfast.template.expressions import NIL, Code, Dot, Expressions, Variable
from amfast.template.labels import KV
from amfast.template.meter import DEPTH_MAX, Meter
from amfast.template.nodes import ListNode, PipeNode, Tree
from amfast.template.rows import RowsOfLoop, stands_alone
from amfast.template.sites import calling, entering, looping, printing
from amfast.template.values import INT, STRING, Function, GoKind, Type

NESTING_MAX: Final = 90
"""A generated line may nest this many brackets. Python's own limit is 200."""
_PAIRS_TEXT: Final = Function("SortedPairs", (KV,), STRING, pairs_text, cost=60, rate=160)
"""This takes the place of a loop over labels, and costs as many steps for many of them."""
_PAIR_FIELDS: Final = {".Name": False, ".Value": True}
_LAYOUT_PARTS_MAX: Final = 9
_LAYOUT_CHARS_MAX: Final = 200
"""No limit is checked while the pairs are written, so their text must stay in proportion to them."""


def compiled(
    tree: Tree, functions: Mapping[str, Function], meter: Meter, dot_type: Type | None = None
) -> Callable[..., None]:
    """Return a function of the run and the dot that executes ``tree``. Raises TemplateError.

    ``dot_type`` is the type of every dot that it will get, if that is known. The dot is then never nil.
    """
    return _Body(tree, functions, meter, dot_type).function()


class _Body(Expressions):
    """The code of one template, line by line."""

    def __init__(
        self, tree: Tree, functions: Mapping[str, Function], meter: Meter, dot_type: Type | None
    ) -> None:
        super().__init__(tree, functions, meter, dot_type)
        self._lines: list[str] = []
        self._indent = 0
        self._waiting: list[str] = []
        """These texts are not yet emitted, so that adjacent ones are written by one call."""

    def function(self) -> Callable[..., None]:
        self._emit("def execute(run, d0):")
        self._indent += 1
        self._emit("output = run.output")
        self._emit("v0 = d0")
        self._emit("try:")
        with self._block():
            self._listing(self.tree.root)
        self._emit("except FieldFault as fault:")
        self._emit(" raise fault.located(locals()) from None")
        source = "\n".join(self._lines)
        self._check_nesting()
        namespace = self.namespace | {
            "FieldFault": FieldFault,
            "enumerate": enumerate,
            "len": len,
            "locals": locals,
            "str": str,
            "type": type,
        }
        namespace["__builtins__"] = {}
        exec(compile(source, "<template>", "exec"), namespace)  # noqa: S102 - nothing of the template is in it
        # The namespace is the function's globals, so the two would form a cycle.
        return cast("Callable[..., None]", namespace.pop("execute"))

    def _emit(self, line: str) -> None:
        self._emit_texts()
        self._lines.append(" " * self._indent + line)

    def _emit_texts(self) -> None:
        texts, self._waiting = self._waiting, []
        if len(texts) == 1:
            self._emit(f"output.append({texts[0]})")
        elif texts:
            # Joining them here would copy a long text in each round of a loop, before the output is measured.
            self._emit(f"output.extend(({', '.join(texts)}))")

    def _check_nesting(self) -> None:
        for line in self._lines:
            depth = deepest = 0
            for char in line:
                depth += (char in "([") - (char in ")]")
                deepest = max(deepest, depth)
            if deepest > NESTING_MAX:
                raise TemplateError(f"template: {self.tree.parse_name}: an action is nested too deeply")

    @contextmanager
    def _block(self, charge_from: int = 4) -> Iterator[None]:
        """Emit an indented block.

        Its first line charges the steps of the block, if they are ``charge_from`` or more.
        """
        self._indent += 1
        start = len(self._lines)
        self._emit("pass")
        outer = self.steps, self.unset
        self.steps = 0
        self.unset = []
        yield
        prologue = [f"{name} = UNSET" for name in self.unset]
        if self.steps >= charge_from:
            prologue.append(f"meter.until_check -= {self.steps}")
        if prologue:
            self._lines[start] = " " * self._indent + "; ".join(prologue)
        self.steps, self.unset = outer
        self._indent -= 1

    @contextmanager
    def _scope(self) -> Iterator[None]:
        """Open a scope. At its end its variables are dropped, and the dot is restored."""
        outer_count = len(self.variables)
        dot = self.dot
        yield
        del self.variables[outer_count:]
        self.dot = dot

    # Actions.

    def _listing(self, listing: ListNode) -> None:
        for node in listing.nodes:
            self.steps += 1
            self.free_temporaries()
            match node:
                case nodes.TextNode():
                    self._waiting.append(self.constant(node.text))
                case nodes.ActionNode():
                    self._action(node)
                case nodes.RangeNode():
                    self._range(node)
                case nodes.IfNode() | nodes.WithNode():
                    with self._scope():
                        self._branch(node)
                case nodes.BreakNode():
                    self._emit("break")
                case nodes.ContinueNode():
                    self._emit("continue")
                case nodes.CallNode():
                    self._call(node)
        self._emit_texts()

    def _action(self, node: nodes.ActionNode) -> None:
        self.node = node
        code = self.pipe(node.pipe)
        if node.pipe.variables:
            self._emit(code.text)
        elif code.static is STRING and code.is_sure:
            self._waiting.append(code.text)
        elif code.static is STRING:
            self._emit(f"output.append({code.text})")
        elif code.static is INT:
            self._emit(f"output.append(str({code.text}))")
        else:
            self.node = node
            show = self.name("p", printing(self.site(), node))
            value = self.temporary()
            if code.is_local:
                self._emit(f"output.append({code.text} if type({code.text}) is str else {show}({code.text}))")
            else:
                self._emit(
                    f"output.append({value} if type({value} := {code.text}) is str else {show}({value}))"
                )

    def _call(self, node: nodes.CallNode) -> None:
        self.node = node
        enter = self.name("k", entering(self.site(), node.name, DEPTH_MAX))
        dot = self.pipe(node.pipe) if node.pipe is not None else NIL
        if not dot.is_sure:  # Go looks up the template before it evaluates the argument.
            self._emit(f"{enter}.check(run)")
        self._emit(f"{enter}(run, {dot.text})")

    def _branch(self, node: nodes.IfNode | nodes.WithNode) -> None:
        """Emit an ``if`` or ``with`` and the branches in its ``else``, as a flat chain of ``elif``."""
        keyword = "if"
        outer_dot = self.dot
        branch: nodes.IfNode | nodes.WithNode | None = node
        while branch is not None:
            self.free_temporaries()
            self.node = branch
            self.dot = outer_dot
            value = self.pipe(branch.pipe)
            condition = value.text
            outer_count = len(self.variables)
            if isinstance(branch, nodes.WithNode):
                self.dot = Dot(self.local("d"), static=value.static)
                condition = f"({self.dot.local} := {condition})"
            self._emit(f"{keyword} {condition}:")
            with self._block():
                self._listing(branch.body)
            del self.variables[outer_count:]
            self.dot = outer_dot
            otherwise = branch.otherwise
            branch = None
            if otherwise is not None:
                keyword = "elif"
                match otherwise.nodes:
                    case [(nodes.IfNode() | nodes.WithNode()) as only]:
                        branch = only
                    case _:
                        self._otherwise(otherwise)

    def _otherwise(self, listing: ListNode) -> None:
        self._emit("else:")
        with self._block():
            self._listing(listing)

    def _range(self, node: nodes.RangeNode) -> None:
        with self._scope():
            self.node = node
            container, items, item = self.local("s"), self.local("i"), self.local("d")
            value = self.pipe(
                PipeNode(node.pipe.position, False, [], node.pipe.commands), stands_at=node.pipe
            )
            if value.pairs_of and (layout := _layout(node)):
                write = self.name("k", calling(self.site(), _PAIRS_TEXT.name, _PAIRS_TEXT))
                self._emit(f"output.append({write}({value.pairs_of}, {self.name('c', layout)}))")
                return
            self._emit(f"{container} = {value.text}")
            if node.pipe.assigns:
                for variable in node.pipe.variables:
                    self._emit(self.assignment(variable.names[0], Code(container, is_local=True)).text)
            site = self.site()
            pairs = len(node.pipe.variables) > 1
            is_exact = value.static is not None and value.static.is_exact
            owner = value.static if is_exact else None
            if owner is not None and owner.kind is GoKind.SLICE:
                entries = f"enumerate({container})" if pairs else container
                self._emit(f"{items} = {entries} if {container} else None")
            else:
                loop = self.name("r", looping(site, pairs=pairs))
                self._emit(f"{items} = {loop}({container})")
            outer_count = len(self.variables)
            outer_dot = self.dot
            item_type = owner.elem if owner else None
            self.dot = Dot(item, container, item_type)
            self._emit(f"if {items} is not None:")
            self._indent += 1
            targets = [item]
            bindings: list[str] = []
            for number, variable in enumerate(reversed(node.pipe.variables)):
                self._loop_variable(node.pipe, variable.names[0], number, targets, bindings)
            if item_type is ALERT and self._stands_alone(node, self.variables[:outer_count]):
                items = f"{self.name('w', RowsOfLoop(self.meter))}(run, {items})"
            self._emit(f"for {', '.join(targets)} in {items}:")
            with self._block(charge_from=1):
                self.steps += 1
                for line in bindings:
                    self._emit(line)
                self._emit(f"if meter.until_check < 0: {self.name('k', site.check_limits)}()")
                self._listing(node.body)
            self._indent -= 1
            del self.variables[outer_count:]
            self.dot = outer_dot
            if node.otherwise is not None:
                self._otherwise_of_range(node.pipe, node.otherwise, container)

    def _stands_alone(self, loop: nodes.RangeNode, outer: list[Variable]) -> bool:
        root = next(variable for variable in reversed(outer) if variable.name == "$")
        return stands_alone(loop, [variable.name for variable in outer], is_root_data=root.static is POINTER)

    def _loop_variable(
        self, pipe: PipeNode, name: str, number: int, targets: list[str], bindings: list[str]
    ) -> None:
        """Bind a variable in each iteration: number 0 to the item, number 1 to its index."""
        target = targets[-1]
        if number:
            target = self.local("v")
            targets.insert(0, target)
        if pipe.assigns:
            bindings.append(self.assignment(name, Code(target, is_local=True)).text)
        elif number:
            self.variables.append(Variable(name, target))
        elif name in self.assigned:
            variable = Variable(name, self.local("v"))
            self.variables.append(variable)
            bindings.append(f"{variable.local} = {target}")
        else:
            self.variables.append(Variable(name, target, self.dot.container, self.dot.static))

    def _otherwise_of_range(self, pipe: PipeNode, listing: ListNode, container: str) -> None:
        """Emit the ``else`` of a range, in which the range's variables hold the empty container."""
        self._emit("else:")
        with self._block():
            if not pipe.assigns:
                for variable in pipe.variables:
                    self.variables.append(Variable(variable.names[0], self.local("v")))
                    self._emit(f"{self.variables[-1].local} = {container}")
            self._listing(listing)


def _layout(loop: nodes.RangeNode) -> tuple[str | bool, ...]:
    """Return what a loop over pairs writes for each, if that is only short texts, its name and its value."""
    if loop.pipe.variables or loop.otherwise is not None or len(loop.body.nodes) > _LAYOUT_PARTS_MAX:
        return ()
    layout: list[str | bool] = []
    for node in loop.body.nodes:
        if isinstance(node, nodes.TextNode) and len(node.text) <= _LAYOUT_CHARS_MAX:
            layout.append(node.text)
        elif isinstance(node, nodes.ActionNode) and str(node.pipe) in _PAIR_FIELDS:
            layout.append(_PAIR_FIELDS[str(node.pipe)])
        else:
            return ()
    return tuple(layout)
