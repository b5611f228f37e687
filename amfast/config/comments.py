"""Finds values that YAML takes for comments: ``channel: #alerts`` names no channel."""

import re
from collections.abc import Iterator

from amfast.config.cursor import join_path
from amfast.config.nodes import Mapping, Node, Scalar, Sequence

_WORD = re.compile(r"[ \t]+#[^\s#]\S*\s*\Z")
"""Matches a comment of one word. A real comment beside a key whose value follows below usually has several."""
_WARNING = "nothing is set, as # begins a comment: a text that begins with # needs quotes around it"


def values_lost_to_comments(data: bytes, root: Node) -> Iterator[tuple[Node, str]]:
    """Find empty values that are followed by a comment of one word, and give a warning for each."""
    if b" #" not in data:
        return
    lines = data.decode("utf-8", "replace").splitlines()
    for node, path in _empty(root, ""):
        if node.line <= len(lines) and _WORD.match(lines[node.line - 1][node.column - 1 :]):
            yield node, f"{path}: {_WARNING}"


def _empty(node: Node, path: str) -> Iterator[tuple[Node, str]]:
    if isinstance(node, Mapping):
        for name, value in node.entries:
            key = name.text if isinstance(name, Scalar) else "?"
            yield from _empty(value, join_path(path, key))
    elif isinstance(node, Sequence):
        for index, value in enumerate(node.items):
            yield from _empty(value, f"{path}[{index}]")
    elif node.plain and not node.text:
        yield node, path
