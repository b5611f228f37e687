"""The nodes of a YAML document, with their positions."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True, eq=False)
class Scalar:
    """``line`` and ``column`` count from 1. If not ``plain``, the text is quoted, and never a number or null."""

    text: str
    plain: bool
    line: int
    column: int
    may_be_secret: bool = False
    """Whether a secret may have slipped into this scalar, whatever belongs here. Errors do not quote the text."""


@dataclass(frozen=True, slots=True, eq=False)
class Sequence:
    items: list[Node]
    line: int
    column: int


@dataclass(frozen=True, slots=True, eq=False)
class Mapping:
    """Keys may repeat. Merge keys are still there as ``<<``."""

    entries: list[tuple[Node, Node]]
    line: int
    column: int


Node = Scalar | Sequence | Mapping
