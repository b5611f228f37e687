"""Walks through the trees of a template to find the context of each action (Go's html/template, escape.go).

A template that is called in a context other than text becomes another one, named after it and the context. A template
that calls itself is first assumed to end in the context in which it starts, then in the one to which that led. What a
failed walk has found out is undone.
"""

from collections.abc import Generator, Mapping
from copy import replace
from typing import Any, Final

from msgspec import Struct, field

from amfast.template.errors import TemplateError
from amfast.template.html.context import DEAD, Context, EscapeProblem, HtmlState, failed, joined
from amfast.template.html.pipelines import escapers
from amfast.template.html.steps import run
from amfast.template.html.texts import rewritten
from amfast.template.nodes import (
    ActionNode,
    BreakNode,
    CallNode,
    ContinueNode,
    IfNode,
    ListNode,
    Node,
    RangeNode,
    TextNode,
    Tree,
    WithNode,
)
from amfast.template.quoting import bytes_of, quote

WORK_MAX: Final = 200_000
"""A walk may visit this many nodes and pieces of text. Only nested loops that change the context come near."""
_PIECE_LENGTH: Final = 64

type Walk = Generator[Any, Any, Context]


class Loop(Struct):
    """The contexts at each ``break`` and ``continue`` of a ``range``."""

    breaks: list[tuple[Context, BreakNode]] = field(default_factory=list)
    continues: list[tuple[Context, ContinueNode]] = field(default_factory=list)


class Body(Struct, frozen=True):
    """The template that is being walked, under the name that it has in its context."""

    name: str
    tree: Tree
    loop: Loop = field(default_factory=Loop)

    def location(self, node: Node) -> str:
        """Return the file, line and column of a node."""
        return location_at(self.tree, node.position)

    def located(self, context: Context, node: Node, *before: Context) -> Context:
        """Return ``context``, with its problem located at ``node`` unless one of ``before`` had it already."""
        problem = context.problem
        if problem is None or any(problem is earlier.problem for earlier in before):
            return context
        return replace(context, problem=replace(problem, location=self.location(node)))

    def line(self, node: Node) -> int:
        """Return the line of a node."""
        return self.tree.source.count("\n", 0, node.position) + 1


def location_at(tree: Tree, position: int) -> str:
    """Return ``name:line:column``, with the column in bytes from 0."""
    line_start = tree.source.rfind("\n", 0, position) + 1
    column = len(bytes_of(tree.source[line_start:position]))
    return f"{tree.parse_name}:{tree.source.count(chr(10), 0, position) + 1}:{column}"


class Walker:
    """Finds the contexts and edits for all templates that one template calls."""

    def __init__(self, trees: Mapping[str, Tree]) -> None:
        self.trees = trees
        self.outputs: dict[str, Context] = {}
        """The context at the end of each template, by its name in its context."""
        self.sources: dict[str, Tree] = {}
        """This has the tree of each template, by its name in its context."""
        self.edits: dict[tuple[str, int], Any] = {}
        """The edits are by template and ``id`` of a node: new text, an action's escapers, or a call's new name."""
        self._called: dict[str, int] = {}
        """The position in the log of the last call of each template, by name."""
        self._log: list[tuple[dict[Any, Any], Any, Any]] = []
        self._work = 0

    def run(self, name: str) -> None:
        """Walk from the template ``name``, which starts and has to end in text."""
        context = run(self._template(Context(), name, self.trees[name]))
        if context.problem is not None:
            raise TemplateError(context.problem.message(name))
        if context.state is not HtmlState.TEXT:
            raise TemplateError(EscapeProblem(f"ends in a non-text context: {context}").message(name))

    def _set(self, mapping: dict[Any, Any], key: Any, value: Any) -> None:  # noqa: ANN401
        self._log.append((mapping, key, mapping.get(key)))
        mapping[key] = value

    def _undo(self, mark: int) -> None:
        while len(self._log) > mark:
            mapping, key, before = self._log.pop()
            if before is None:
                del mapping[key]
            else:
                mapping[key] = before

    def _listing(self, context: Context, listing: ListNode | None, body: Body) -> Walk:
        if listing is None:
            return context
        for node in listing.nodes:
            self._work += 1
            if self._work > WORK_MAX:
                raise TemplateError(
                    f"html/template:{body.location(node)}: too entangled to be escaped; call and loop less deeply"
                )
            if isinstance(node, CallNode):
                context = yield self._call(context, node, body)
            elif isinstance(node, RangeNode):
                context = yield self._range(context, node, body)
            elif isinstance(node, IfNode | WithNode):
                context = yield self._branch(context, node, body)
            else:
                context = self._leaf(context, node, body)
            if context.state is HtmlState.DEAD:
                break
        return context

    def _leaf(self, context: Context, node: Node, body: Body) -> Context:
        if isinstance(node, TextNode):
            return self._text(context, node, body)
        if isinstance(node, ActionNode):
            return self._action(context, node, body)
        if isinstance(node, BreakNode):
            body.loop.breaks.append((context, node))
        elif isinstance(node, ContinueNode):
            body.loop.continues.append((context, node))
        return DEAD

    def _text(self, context: Context, node: TextNode, body: Body) -> Context:
        self._work += len(node.text) // _PIECE_LENGTH
        context, text = rewritten(context, node.text)
        if text != node.text:
            self._set(self.edits, (body.name, id(node)), text)
        return context

    def _action(self, context: Context, node: ActionNode, body: Body) -> Context:
        if node.pipe.variables:
            return context
        after, names = escapers(context, node)
        self._set(self.edits, (body.name, id(node)), names)
        return body.located(after, node, context)

    def _branch(self, context: Context, node: IfNode | WithNode, body: Body) -> Walk:
        after_body = yield self._listing(context, node.body, body)
        after_else = yield self._listing(context, node.otherwise, body)
        return body.located(joined(after_body, after_else, node.keyword), node, after_body, after_else)

    def _range(self, context: Context, node: RangeNode, body: Body) -> Walk:
        inner = replace(body, loop=Loop())
        once = yield self._listing(context, node.body, inner)
        once = _loop_joined(once, inner)
        # Otherwise a second iteration would end where the first did.
        if once.problem is None and once != context:
            mark = len(self._log)
            inner = replace(body, loop=Loop())
            twice = yield self._listing(once, node.body, inner)
            self._undo(mark)
            once = body.located(joined(once, twice, node.keyword), node, once, twice)
            if once.problem is not None:
                return _relined(once.problem, "on range loop re-entry: ", body.line(node))
            once = _loop_joined(once, inner)
        if once.problem is not None:
            return once
        never = yield self._listing(context, node.otherwise, body)
        return body.located(joined(once, never, node.keyword), node, once, never)

    def _call(self, context: Context, node: CallNode, body: Body) -> Walk:
        name = context.derived(node.name)
        if name != node.name:
            self._set(self.edits, (body.name, id(node)), name)
        self._set(self._called, name, len(self._log))
        if name in self.outputs:
            return self.outputs[name]
        tree = self.trees.get(node.name)
        if tree is None:
            return failed(f"no such template {quote(node.name)}", body.location(node))
        end: Context = yield self._template(context, name, self.trees.get(name, tree))
        return end

    def _template(self, context: Context, name: str, tree: Tree) -> Walk:
        """Walk a template that is not walked yet, and find where it ends."""
        self._set(self.sources, name, tree)
        assumed = context
        for attempt in range(2):
            self._set(self.outputs, name, assumed)
            mark = len(self._log)
            end: Context = yield self._listing(context, tree.root, Body(name, tree))
            if end.problem is None and (self._called.get(name, -1) < mark or end == assumed):
                self._set(self.outputs, name, end)
                return end
            self._undo(mark)
            if end.problem is not None and attempt == 0:
                self._set(self.outputs, name, end)
                return end
            assumed = end
        location = location_at(tree, _start(tree))
        return failed(f"cannot compute output context for template {name}", location)


def _start(tree: Tree) -> int:
    """Return the position of the first node of a template."""
    first = tree.root.nodes[0]
    if tree.name == tree.parse_name:
        return 0
    if isinstance(first, TextNode):
        return first.position
    return tree.source.rfind("{{", 0, first.position)


def _loop_joined(context: Context, body: Body) -> Context:
    """Return the context after a loop, with the rounds that ``break`` or ``continue`` has cut short."""
    if context.problem is not None:
        return context
    leaving: list[tuple[Context, Node]] = [*body.loop.breaks, *body.loop.continues]
    for number, (at_jump, node) in enumerate(leaving):
        context = body.located(joined(context, at_jump, "range"), node, context, at_jump)
        if context.problem is not None:
            word = "break" if number < len(body.loop.breaks) else "continue"
            return _relined(context.problem, f"at range loop {word}: ", body.line(node))
    return context


def _relined(problem: EscapeProblem, prefix: str, line: int) -> Context:
    return Context(HtmlState.ERROR, problem=replace(problem, text=prefix + problem.text, line=line))
