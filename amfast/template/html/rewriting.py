"""Rewrites the trees of a template so that its output is safe HTML (Go's html/template)."""

from collections.abc import Generator, Mapping
from copy import replace
from typing import Any

from amfast.template.html.pipelines import escaped
from amfast.template.html.steps import run
from amfast.template.html.walk import Walker
from amfast.template.nodes import (
    ActionNode,
    CallNode,
    IfNode,
    ListNode,
    Node,
    RangeNode,
    TextNode,
    Tree,
    WithNode,
)
from amfast.template.quoting import quote

type _Copying = Generator[Any, Any, ListNode]


def escape(trees: Mapping[str, Tree], name: str) -> dict[str, Tree]:
    """Return the template ``name`` and all that it calls, with escapers in every pipeline that prints something.

    A template that is called in another context than text gets a copy under another name. ``trees`` is not changed.
    Raises TemplateError if some action cannot be escaped safely.
    """
    walker = Walker(trees)
    walker.run(name)
    return {
        name: Tree(name, tree.parse_name, tree.source, run(_Copier(walker.edits, name).listing(tree.root)))
        for name, tree in walker.sources.items()
    }


class _Copier:
    """Copies one template with its edits."""

    def __init__(self, edits: Mapping[tuple[str, int], Any], name: str) -> None:
        self._edits = edits
        self._name = name

    def listing(self, listing: ListNode) -> _Copying:
        nodes: list[Node] = []
        for node in listing.nodes:
            if isinstance(node, IfNode | WithNode | RangeNode):
                body = yield self.listing(node.body)
                otherwise = None
                if node.otherwise is not None:
                    otherwise = yield self.listing(node.otherwise)
                nodes.append(type(node)(node.position, node.pipe, body, otherwise))
            else:
                nodes.append(self._leaf(node))
        return replace(listing, nodes=nodes)

    def _leaf(self, node: Node) -> Node:
        edit = self._edits.get((self._name, id(node)))
        if edit is None:
            return node
        if isinstance(node, TextNode):
            return TextNode(node.position, edit)
        if isinstance(node, ActionNode):
            return ActionNode(node.position, escaped(node.pipe, edit))
        if isinstance(node, CallNode):
            return CallNode(node.position, quote(edit), edit, node.pipe)
        return node
