"""Finds values that YAML reads as something else: ``channel: #alerts`` names no channel, ``password: &x`` is empty."""

import re
from collections.abc import Iterator
from typing import Final

from amfast.config.cursor import SECRETS, ConfigWalk, YamlCursor, join_path
from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.scalars import NULLS
from amfast.config.syntax_errors import name_of, numbered_lines, odd_in

_WORD: Final = re.compile(r"[ \t]+#[^\s#]\S*\s*\Z")
"""Matches a comment of one word. A real comment beside a key whose value follows below usually has several."""
_WARNING: Final = "nothing is set, as # begins a comment: a text that begins with # needs quotes around it"
IGNORED_TAG: Final = (
    "! begins a tag in YAML, which is ignored up to the next space, so the value is empty unless more follows: "
    "a text that begins with ! needs quotes around it"
)
_GLUED_ANCHOR: Final = re.compile(r"&[\w-]++\S")
_BARE_TAG: Final = re.compile(r"!(?:\s|\Z)")
_GLUED_COMMENT: Final = re.compile(r"[ \t]+#+[^\s#]")


def misread_secrets(data: bytes, walk: ConfigWalk) -> list[tuple[Node, str]]:
    """A warning for each secret that is not what was written. It quotes no more than the character at fault."""
    cursors: list[YamlCursor] = walk.notes.pop(SECRETS, [])
    lines = numbered_lines(data) if cursors else []
    warnings: list[tuple[Node, str]] = []
    for cursor in cursors:
        node = cursor.node
        if not isinstance(node, Scalar) or cursor.parent is None:
            continue
        if cause := _cause(node, lines[min(node.line, len(lines) - 1)][node.column - 1 :]):
            path = join_path(cursor.parent.path, cursor.key) if cursor.key else cursor.path
            # A node without text, so that the position is that of the secret and the message stays as it is.
            warnings.append((Scalar("", node.plain, node.line, node.column), f"{path}: {cause}"))
    return warnings


def _cause(node: Scalar, written: str) -> str:
    """``written`` is the rest of the line, from the node's anchor, tag or first character on."""
    text = node.text
    if written.startswith("&") and ((node.plain and not text) or _GLUED_ANCHOR.match(written)):
        meaning = "& begins an anchor"
    elif _BARE_TAG.match(written):
        meaning = "! begins a tag"
    elif written.startswith(("|", ">")) and not text:
        meaning = f"{written[0]} begins a block"
    elif node.plain and not text and _GLUED_COMMENT.match(written):
        meaning = "# begins a comment"
    elif character := odd_in(text.removeprefix("\ufeff")):
        return f"the secret has {name_of(character)} in it, remove that unless it belongs there"
    else:
        return ""
    loss = "only a part of the secret is read" if text not in NULLS else "no secret is set"
    return f"{meaning} in YAML, so {loss}: such a secret needs quotes around it"


def values_lost_to_comments(
    data: bytes, root: Node, secrets: list[tuple[Node, str]]
) -> Iterator[tuple[Node, str]]:
    """Warn of empty values that are followed by a comment of one word, unless ``secrets`` has a warning for them."""
    if b" #" not in data:
        return
    lines = numbered_lines(data)
    warned = {(node.line, node.column) for node, _ in secrets}
    for node, path in _empty(root, ""):
        is_new = node.line < len(lines) and (node.line, node.column) not in warned
        if is_new and _WORD.match(lines[node.line][node.column - 1 :]):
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
