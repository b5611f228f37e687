"""Finds values that YAML takes for comments: ``channel: #alerts`` names no channel."""

from __future__ import annotations

import re
from collections.abc import Iterator

from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.places import join_path

_WORD = re.compile(r"[ \t]+#[^\s#]\S*\s*\Z")
"""One word: what people write beside a key that has its value below it mostly has several."""
_SAID = "nothing is set, as # begins a comment: a text that begins with # needs quotes around it"


def swallowed(data: bytes, root: Node) -> Iterator[tuple[Node, str]]:
    """The empty values behind which a comment of one word stands, and what to say about them."""
    if b" #" not in data:
        return
    lines = data.decode("utf-8", "replace").splitlines()
    for node, path in _empty(root, ""):
        if node.line <= len(lines) and _WORD.match(lines[node.line - 1][node.column - 1 :]):
            yield node, f"{path}: {_SAID}"


def _empty(node: Node, path: str) -> Iterator[tuple[Node, str]]:
    if isinstance(node, Mapping):
        for name, value in node.entries:
            yield from _empty(value, join_path(path, name.text if isinstance(name, Scalar) else "?"))
    elif isinstance(node, Sequence):
        for index, value in enumerate(node.items):
            yield from _empty(value, f"{path}[{index}]")
    elif node.plain and not node.text:
        yield node, path
