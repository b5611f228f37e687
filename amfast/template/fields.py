"""Finds what a template asks of the data although it can never be there, such as ``.Labels`` outside a ``range``.

It follows the type of the dot through all branches and calls. Where a type is not certain, nothing is reported.
On its way it finds the regular expressions that are written out, and wrong or too large, and a duration
that stands where ``addDuration`` takes the time.
"""

import difflib
import re
from collections.abc import Callable, Sequence
from typing import Final

from amfast.matching.regex import PatternError
from amfast.template import nodes
from amfast.template.alert_lists import ALERT
from amfast.template.data import DATA, POINTER
from amfast.template.re2_patterns import checked
from amfast.template.values import GoKind, Type

_CALLS_MAX: Final = 20
"""Calls of templates are followed to this depth."""

Variables = dict[str, Type | None]


class _MistakeError(Exception):
    """A template fails whenever it gets to this node."""


def mistake(tree: nodes.Tree, tree_of: Callable[[str], nodes.Tree | None]) -> str | None:
    """Return the first mistake in a text that is rendered with the data of a notification, or None."""
    try:
        _Check(tree, tree_of, set(), 0).run(POINTER)
    except _MistakeError as error:
        return str(error)
    except RecursionError:
        return None
    return None


class _Check:
    """The check of one template. ``seen`` has the templates that were checked, each with the type of its dot."""

    def __init__(
        self,
        tree: nodes.Tree,
        tree_of: Callable[[str], nodes.Tree | None],
        seen: set[tuple[str, Type | None]],
        depth: int,
    ) -> None:
        self._tree = tree
        self._tree_of = tree_of
        self._seen = seen
        self._depth = depth
        self._reassigned: set[str] = set()
        """These variables may get a value of another type at any time."""
        if "$" in tree.source:
            self._reassigned.update(re.findall(r"(\$\w*)\s*(?==|,\s*\$\w*\s*=)", tree.source))

    def run(self, dot: Type | None) -> None:
        self._listing(self._tree.root, dot, {"$": dot})

    def _listing(self, listing: nodes.ListNode | None, dot: Type | None, outer: Variables) -> None:
        if listing is None:
            return
        variables = dict(outer)
        for node in listing.nodes:
            if isinstance(node, nodes.ActionNode):
                self._pipe(node.pipe, dot, variables)
            elif isinstance(node, nodes.CallNode):
                argument = self._pipe(node.pipe, dot, variables) if node.pipe else None
                self._call(node.name, argument)
            elif isinstance(node, nodes.IfNode | nodes.WithNode | nodes.RangeNode):
                inner = dict(variables)
                value = self._pipe(node.pipe, dot, inner)
                if isinstance(node, nodes.RangeNode):
                    if value is not None:
                        value = value.elem if value.kind in (GoKind.SLICE, GoKind.MAP) else None
                    inner |= {variable.names[0]: None for variable in node.pipe.variables}
                self._listing(node.otherwise, dot, inner)
                if isinstance(node, nodes.RangeNode) and node.pipe.variables:
                    inner[node.pipe.variables[-1].names[0]] = value
                body_dot = dot if isinstance(node, nodes.IfNode) else value
                self._listing(node.body, body_dot, inner)

    def _call(self, name: str, dot: Type | None) -> None:
        tree = self._tree_of(name)
        if tree is not None and (name, dot) not in self._seen and self._depth < _CALLS_MAX:
            self._seen.add((name, dot))
            _Check(tree, self._tree_of, self._seen, self._depth + 1).run(dot)

    def _pipe(self, pipe: nodes.PipeNode, dot: Type | None, variables: Variables) -> Type | None:
        value = None
        for command in pipe.commands:
            self._literals(command)
            value, *_ = [self._operand(argument, dot, variables) for argument in command.arguments]
        variables |= {variable.names[0]: value for variable in pipe.variables}
        return value

    def _literals(self, command: nodes.CommandNode) -> None:
        match command.arguments:
            case [
                nodes.IdentifierNode(name="match" | "reReplaceAll") as function,
                nodes.StringNode(text=text),
                *_,
            ]:
                try:
                    checked(text)
                except PatternError as error:
                    raise _MistakeError(f"{self._where(function)}fails: {error}") from None
            case [nodes.IdentifierNode(name="addDuration") as function, _, nodes.StringNode()]:
                raise _MistakeError(f"{self._where(function)}fails: write the duration first, then the time")

    def _operand(self, node: nodes.Node, dot: Type | None, variables: Variables) -> Type | None:
        if isinstance(node, nodes.DotNode):
            return dot
        if isinstance(node, nodes.PipeNode):
            return self._pipe(node, dot, variables)
        if isinstance(node, nodes.FieldNode):
            return self._follow(node, dot, node.names)
        if isinstance(node, nodes.ChainNode):
            return self._follow(node, self._operand(node.node, dot, variables), node.names)
        if isinstance(node, nodes.VariableNode) and node.names[0] not in self._reassigned:
            return self._follow(node, variables.get(node.names[0]), node.names[1:])
        return None

    def _follow(self, node: nodes.Node, value: Type | None, names: Sequence[str]) -> Type | None:
        for name in names:
            owner = DATA if value is POINTER else value
            if owner is None or not (owner.is_exact or owner.kind is GoKind.STRING):
                return None
            types = _fields_and_methods(owner)
            if name not in types and owner.kind is not GoKind.MAP:
                raise _MistakeError(f"{self._where(node)}{_advice(owner, name)}")
            value = types.get(name, owner.elem)
        return value

    def _where(self, node: nodes.Node) -> str:
        tree = self._tree
        line = tree.source.count("\n", 0, node.position) + 1
        if tree.name:
            file = f" ({tree.parse_name}:{line})" if tree.parse_name else ""
            return f'{node} in the template "{tree.name}"{file} '
        if "\n" in tree.source.strip():
            return f"{node} (line {line} of the text) "
        return f"{node} "


def _fields_and_methods(owner: Type) -> dict[str, Type]:
    fields = {field.name: field.type for field in owner.fields}
    return fields | {name: method.result for name, method in owner.methods.items()}


def _advice(owner: Type, name: str) -> str:
    """Say why a name is unknown, and what may have been meant."""
    if owner is ALERT and name in _fields_and_methods(DATA):
        return f"fails, because one alert has no {name}: inside range, write $.{name} for that of the notification"
    if (owner is DATA or owner.elem is ALERT) and name in _fields_and_methods(ALERT):
        common = ""
        if f"Common{name}" in _fields_and_methods(DATA):
            common = f", or write .Common{name}"
        return f"fails, because only one alert has {name}: put it inside {{{{ range .Alerts }}}}{common}"
    spellings = {spelling.lower(): spelling for spelling in _fields_and_methods(owner)}
    near = difflib.get_close_matches(name.lower(), spellings, n=1)
    suggestion = f': did you mean "{spellings[near[0]]}"?' if near else ""
    return f"fails, because {owner} has no {name}{suggestion}"
