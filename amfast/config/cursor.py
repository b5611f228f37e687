"""A cursor that points at a value in a file, and collects the errors and warnings while the file is read."""

from collections.abc import Callable, Collection, Iterable, Iterator
from collections.abc import Mapping as AnyMapping
from dataclasses import dataclass, field
from typing import Any, Final

import msgspec
from msgspec import Struct

from amfast.config import syntax_errors
from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.scalars import NULLS
from amfast.matching.matcher import MatcherMode

MERGE: Final = "<<"
UNNAMED: Final = "?"
"""This stands in a path for a key that is no text, or that may be a secret."""
SECRETS: Final = "secrets"
"""The note with the cursors of all secrets, which ``misread.py`` compares with the text of the file."""

TemplateProblem = Callable[[str], str | None]
Advice = dict[tuple[str | None, str], str]
"""What to say about unknown keys, by the path of the list or map that has their block (None at the top) and by name."""


def any_template(_: str) -> None:
    """Accepts any text as a template, for callers without templates."""


@dataclass(frozen=True, slots=True)
class LocatedTemplate:
    """A template of a receiver, with its position in the file for a warning. The text may be secret."""

    position: str
    text: str = field(repr=False)
    is_html: bool

    def in_file(self, name: str) -> LocatedTemplate:
        """Put the name of the file before line and column."""
        return LocatedTemplate(f"{name}:{self.position}", self.text, self.is_html)


@dataclass(slots=True)
class ConfigWalk:
    """One reading of one file: its settings, and what was found."""

    mode: MatcherMode
    directory: str = "."
    """The folder of the file, from which most relative file names in it start."""
    template_problem: TemplateProblem = any_template
    """Returns why a text with ``{{`` is not a valid template, without quoting secrets; None if it is valid."""
    working_directory: str = ""
    """The folder from which the other relative file names start; empty for the working directory of the process."""
    advice: Advice = field(default_factory=dict)
    environment: AnyMapping[str, str] | None = field(default=None, repr=False)
    """The variables that secrets may refer to; None without ``--config.expand-env``."""
    keeps_variables: bool = False
    """Whether a variable that ``environment`` lacks stays as ``${NAME}``, for a value that is right but not known."""
    notes: dict[str, Any] = field(default_factory=dict)
    """Values that a block passes to blocks that are read later, by name."""
    problems: list[tuple[Node, str]] = field(default_factory=list)
    warnings: list[tuple[Node, str]] = field(default_factory=list)
    unsupported: list[tuple[Node, str]] = field(default_factory=list)
    """Valid settings that amfast does not support. A node refuses such a configuration."""
    templates: list[LocatedTemplate] = field(default_factory=list)


class YamlCursor(Struct, frozen=True, eq=False):
    """A node with its path. For a block, also the nodes of its values by key."""

    walk: ConfigWalk
    node: Node
    parent: YamlCursor | None = None
    key: str = ""
    """The last part of the path; empty for an item of a list."""
    index: int = 0
    """The position of an item of a list."""
    base: str = ""
    """The folder from which relative file names here start; empty for none."""
    values: dict[str, Node] = msgspec.field(default_factory=dict)
    invalid_keys: Collection[str] = ()
    """Keys whose values have errors already. No further error is reported for them."""

    @property
    def path(self) -> str:
        """The path, such as ``route.routes[0]``. It is only made for an error."""
        if self.parent is None:
            return self.key
        node = self.node
        # A key without a value may be a part of a mistyped secret, as in {password: ab,cd}.
        if self.key and isinstance(node, Scalar) and node.may_be_secret and node.text in ("", self.key):
            return join_path(self.parent.path, UNNAMED)
        if self.key:
            return join_path(self.parent.path, self.key)
        return f"{self.parent.path}[{self.index}]"

    def refuse(self, text: str, key: str | None = None) -> None:
        """Report an error in this node, or in the value of one of its keys, unless that has an error already."""
        if key in self.invalid_keys:
            return
        path = self.path if key is None else join_path(self.path, key)
        node = self.node if key is None else self.values.get(key, self.node)
        message = f"{path}: {text}" if path else text
        self.walk.problems.append((node, message))

    def warn(self, text: str) -> None:
        """Report a setting that works but should be changed."""
        self.walk.warnings.append((self.node, f"{self.path}: {text}"))

    def cannot(self, text: str, key: str | None = None) -> None:
        """Report a valid setting that amfast does not support."""
        path = self.path if key is None else join_path(self.path, key)
        node = self.node if key is None else self.values.get(key, self.node)
        self.walk.unsupported.append((node, f"{path}: {text}"))

    def at_key(self, name: str, node: Node) -> YamlCursor:
        return YamlCursor(self.walk, node, self, name, 0, self.base)

    def at_index(self, index: int, node: Node) -> YamlCursor:
        return YamlCursor(self.walk, node, self, "", index, self.base)

    def based(self) -> YamlCursor:
        """Copy this cursor, so that relative file names below it start from the folder of the file."""
        return YamlCursor(self.walk, self.node, self.parent, self.key, self.index, self.walk.directory)

    def with_values(self, values: dict[str, Node], invalid_keys: Collection[str]) -> YamlCursor:
        """Copy this cursor, with the nodes of its values and the keys whose values have errors."""
        return YamlCursor(
            self.walk, self.node, self.parent, self.key, self.index, self.base, values, invalid_keys
        )


def join_path(path: str, name: str) -> str:
    """``route.receiver`` from ``route`` and ``receiver``."""
    return f"{path}.{name}" if path else name


def is_null(node: Node) -> bool:
    """Whether the node is missing or an explicit null."""
    return isinstance(node, Scalar) and node.plain and node.text in NULLS


def pairs(cursor: YamlCursor, *, once_with_merges: bool) -> Iterable[tuple[Scalar, Node]]:
    """The entries of a mapping in the order of the file, with each merge key replaced by what it brings.

    If a merge brings a key again, the last one counts as in yaml.v2, unless ``once_with_merges``.
    """
    node = cursor.node
    if not isinstance(node, Mapping):
        cursor.refuse(f"expected a mapping, found {describe(node)}")
        return ()
    if _is_simple(node):
        return node.entries  # type: ignore[return-value] # its keys are scalars
    return _pairs(cursor, node, set(), once_with_merges=once_with_merges)


def _is_simple(mapping: Mapping) -> bool:
    """Whether a mapping has only scalars as keys, none of them twice, and no merge key. Nearly all mappings do."""
    names = set()
    for name, _ in mapping.entries:
        if type(name) is not Scalar or name.text == MERGE or name.text in names:
            return False
        names.add(name.text)
    return True


def _pairs(
    cursor: YamlCursor, mapping: Mapping, seen: set[str], *, once_with_merges: bool
) -> Iterator[tuple[Scalar, Node]]:
    for name, node in mapping.entries:
        if not isinstance(name, Scalar):
            cursor.at_key(UNNAMED, name).refuse(f"expected a key, found {describe(name)}")
        elif name.plain and name.text == MERGE:
            for merged in _merged(cursor, node):
                inner = seen if once_with_merges else set()
                yield from _pairs(cursor, merged, inner, once_with_merges=once_with_merges)
        elif name.text in seen:
            cursor.at_key(name.text, name).refuse("the key is there twice")
        else:
            seen.add(name.text)
            yield name, node


def _merged(cursor: YamlCursor, node: Node) -> list[Mapping]:
    """The mappings behind a merge key. The ones that win come last."""
    sources = reversed(node.items) if isinstance(node, Sequence) else (node,)
    mappings = []
    for source in sources:
        if isinstance(source, Mapping):
            mappings.append(source)
        else:
            cursor.at_key(MERGE, source).refuse(f"expected a mapping to merge, found {describe(source)}")
    return mappings


def is_template(node: Node) -> bool:
    """Whether the node comes from two braces, which YAML reads as a mapping with a mapping as its key."""
    return isinstance(node, Mapping) and bool(node.entries) and isinstance(node.entries[0][0], Mapping)


def describe(node: Node) -> str:
    """The type of a node. Its value may be a secret."""
    if isinstance(node, Mapping):
        if is_template(node):
            return f"a mapping ({syntax_errors.BRACES})"
        return "a mapping"
    if isinstance(node, Sequence):
        return "a list"
    return "nothing" if is_null(node) else "a single value"
