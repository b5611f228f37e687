"""The nodes of a YAML document, with their positions."""

import hashlib

from msgspec import Struct


class Scalar(Struct, frozen=True, eq=False):
    """``line`` and ``column`` count from 1. If not ``plain``, the text is quoted, and never a number or null."""

    text: str
    plain: bool
    line: int
    column: int
    may_be_secret: bool = False
    """Whether a secret may have slipped into this scalar, whatever belongs here. Errors do not quote the text."""


class Sequence(Struct, frozen=True, eq=False):
    items: list[Node]
    line: int
    column: int


class Mapping(Struct, frozen=True, eq=False):
    """Keys may repeat. Merge keys are still there as ``<<``."""

    entries: list[tuple[Node, Node]]
    line: int
    column: int


Node = Scalar | Sequence | Mapping


def content_digest(root: Node) -> str:
    """Return twelve hexadecimal digits that depend on all keys and values, and not on comments or layout."""
    return _digest(root, {}).hex()[:12]


def _digest(node: Node, known: dict[Node, bytes]) -> bytes:
    """``known`` keeps a node from being read again for each of its aliases."""
    if node not in known:
        if isinstance(node, Scalar):
            content = (b"=" if node.plain else b'"') + node.text.encode(errors="surrogatepass")
        elif isinstance(node, Sequence):
            content = b"[" + b"".join([_digest(item, known) for item in node.items])
        else:
            content = b"{" + b"".join([_digest(part, known) for entry in node.entries for part in entry])
        known[node] = hashlib.blake2s(content, digest_size=12).digest()
    return known[node]
