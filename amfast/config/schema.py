"""Declares blocks of the configuration, and reads them: a block is a frozen dataclass, a key is one of its fields.

A field made by :func:`key` says everything about one YAML key: its kind, its default, what it is for, whether it is
required, and which other keys exclude it. Reading, printing, the JSON Schema and the documentation all come from it.
The order of the fields is the order of printing.
"""

import inspect
from collections.abc import Callable, Iterable
from copy import replace
from dataclasses import field, fields
from typing import Any, ClassVar, Final, Self

from msgspec import Struct

from amfast.config import unknown_keys
from amfast.config.cursor import SECRETS, ConfigWalk, YamlCursor, describe, is_null, join_path, pairs
from amfast.config.emit import Tree
from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.variables import has_variable, is_variable, unreplaced

__all__ = [
    "Block",
    "ConfigWalk",
    "KeyRow",
    "Kind",
    "Rows",
    "YamlCursor",
    "describe",
    "is_null",
    "key",
    "not_built",
    "pairs",
    "read_block",
    "read_rows",
    "rows_of",
    "show_rows",
]


JsonSchema = dict[str, Any]

_ROW: Final = "row"


class Kind[T]:
    """The type of a value, with how it is read and printed. ``zero`` is the value of an explicit null."""

    null_is_absent: ClassVar[bool] = False
    """Whether an explicit null counts as a missing key. In a list, ``ListOf`` then says what it means."""
    is_text: ClassVar[bool] = False
    """Whether a scalar is always taken as text, whatever it looks like."""
    is_secret: ClassVar[bool] = False
    """Whether ``--config.expand-env`` replaces variables in it."""
    title: str = ""

    def __init__(self, zero: T) -> None:
        self.zero = zero

    def read(self, cursor: YamlCursor) -> T:
        """Read the value at a cursor that is not null. After an error, return ``zero``."""
        raise NotImplementedError

    def show(self, value: T) -> Tree:
        """The value as it is printed."""
        raise NotImplementedError

    def json_schema(self) -> JsonSchema:
        """The JSON Schema of the value, without null, which the caller adds."""
        raise NotImplementedError

    def named(self) -> str:
        """The name of this kind in the documentation."""
        return self.title

    def shapes(self) -> Iterable[BlockShape]:
        """The blocks that a value of this kind can contain directly."""
        return ()

    def empty(self, value: T) -> bool:
        """Whether the value is left out when printed."""
        return not value

    def value(self, cursor: YamlCursor) -> T:
        """The value at a cursor."""
        if self.is_secret:
            cursor.walk.notes.setdefault(SECRETS, []).append(cursor)
        return self.zero if is_null(cursor.node) else self.read(cursor)


class BlockShape(Struct, frozen=True):
    """A mapping with known keys, for the documentation."""

    name: str
    about: str
    rows: Rows
    one_of: tuple[tuple[str, ...], ...] = ()


class KeyRow(Struct, frozen=True):
    """One key of a block. ``kind`` is None for a key that only Alertmanager has."""

    name: str
    field: str
    kind: Kind[Any] | None
    about: str = ""
    """What the key is for, in a few words."""
    shown: bool = False
    """Whether it is printed even if it is empty."""
    built: bool = True
    """False for a key of Alertmanager that this version does not have."""
    required: bool = False
    excludes: tuple[str, ...] = ()
    """Keys that must not be set together with this one."""
    default: Any = None
    lost: str = ""
    """For a key of ``amfast.yml``: what happens under Alertmanager, which does not read that file."""


def key(
    kind: Kind[Any],
    default: object,
    about: str = "",
    *,
    name: str = "",
    shown: bool = False,
    required: bool = False,
    excludes: tuple[str, ...] = (),
    lost: str = "",
) -> Any:  # noqa: ANN401 - as field()
    """Declare a field that is a key of the configuration. ``name`` is the key if Python needs another name."""
    row = KeyRow(
        name, "", kind, about, shown, required=required, excludes=excludes, default=default, lost=lost
    )
    return field(default=default, metadata={_ROW: row})


class Block:
    """The base of all dataclasses that describe a mapping with known keys."""

    __slots__ = ("_remembered",)  # See remembered.py.

    NOT_BUILT: ClassVar[tuple[str, ...]] = ()
    """Keys of Alertmanager that this version does not have. An error names them."""
    ONE_OF: ClassVar[tuple[tuple[str, ...], ...]] = ()
    """Groups of keys, at least one of which must be set."""

    CHECKED_ALWAYS: ClassVar[bool] = False
    """Whether :meth:`checked` is called even if some values have errors.

    These values are then zero, and what it reports about their keys is left out.
    """

    def checked(self, cursor: YamlCursor) -> Self:  # noqa: ARG002 - for those that override it
        """Check the values together, report errors at ``cursor``, and give the block that is used."""
        return self


def nullable(schema: JsonSchema) -> JsonSchema:
    """The JSON Schema, with null allowed."""
    if "enum" in schema:
        return {**schema, "enum": [*schema["enum"], None]}
    if "type" in schema:
        types = schema["type"]
        if not isinstance(types, list):
            types = [types]
        return {**schema, "type": [*types, "null"]}
    return {"anyOf": [schema, {"type": "null"}]} if schema else {}


class Rows(tuple[KeyRow, ...]):  # noqa: SLOT001 - a tuple with attributes cannot have slots
    """The keys of a mapping in the order of printing, with everything that reading needs often."""

    by_name: dict[str, KeyRow]
    built: frozenset[str]
    """The names of the keys that this version has."""
    rules: tuple[KeyRow, ...]
    """The keys that are required, or that exclude others."""

    def __new__(cls, rows: Iterable[KeyRow]) -> Self:
        self = super().__new__(cls, rows)
        self.by_name = {row.name: row for row in self}
        self.built = frozenset(row.name for row in self if row.built)
        self.rules = tuple(row for row in self if row.required or row.excludes)
        return self


_ROWS: Final[dict[type[Block], Rows]] = {}


def rows_of(block: type[Block]) -> Rows:
    """The keys of a block in the order of printing. Those without a field come last."""
    if block not in _ROWS:
        _ROWS[block] = _collect_rows(block)
    return _ROWS[block]


def _collect_rows(block: type[Block]) -> Rows:
    rows = []
    for attribute in fields(block):  # type: ignore[arg-type] # every block is a dataclass
        if _ROW in attribute.metadata:
            row: KeyRow = attribute.metadata[_ROW]
            rows.append(replace(row, name=row.name or attribute.name, field=attribute.name))
    return Rows((*rows, *not_built(block.NOT_BUILT)))


def name_of(block: type[Block]) -> str:
    """The name of a block in the documentation."""
    return block.__name__.removesuffix("Block")


def shape_of(block: type[Block]) -> BlockShape:
    """A block for the documentation."""
    return BlockShape(name_of(block), inspect.cleandoc(block.__doc__ or ""), rows_of(block), block.ONE_OF)


def not_built(names: tuple[str, ...]) -> tuple[KeyRow, ...]:
    """Rows for keys that this version does not have."""
    return tuple(KeyRow(name, "", None, built=False) for name in names)


def read_rows(cursor: YamlCursor, rows: Rows, *, in_order: bool = False) -> tuple[dict[str, Any], YamlCursor]:
    """Read the keys of a mapping. Gives the values by field name, and the cursor with their nodes.

    With ``in_order``, values are read in the order of the rows, because later ones need earlier ones.
    """
    nodes = _nodes_by_key(cursor, rows)
    by_name = rows.by_name
    problems = cursor.walk.problems
    values: dict[str, Any] = {}
    invalid_keys: set[str] = set()
    key_names: Iterable[str] = nodes
    if in_order:
        key_names = [row.name for row in rows if row.name in nodes]
    for key_name in key_names:
        row, node = by_name[key_name], nodes[key_name]
        kind = row.kind
        if kind is None or (kind.null_is_absent and is_null(node)):
            continue
        is_expanded = (
            kind.is_secret and cursor.walk.environment is not None and "${" in getattr(node, "text", "")
        )
        if type(node) is Scalar and "$" in node.text and not is_expanded and is_variable(node.text):
            cursor.at_key(key_name, node).warn(unreplaced(cursor.walk, key_name, by_name))
        if kind.is_text and type(node) is Scalar:
            values[row.field] = kind.zero if is_null(node) else node.text
            continue
        problems_before = len(problems)
        values[row.field] = kind.value(cursor.at_key(key_name, node))
        if len(problems) > problems_before:
            invalid_keys.add(key_name)
            if type(node) is Scalar and not is_expanded and has_variable(node.text):
                # The variable that nobody has replaced is the cause, so it is reported instead.
                del problems[problems_before:]
                cursor.at_key(key_name, node).refuse(unreplaced(cursor.walk, key_name, by_name))
    return values, cursor.with_values(nodes, invalid_keys)


def _nodes_by_key(cursor: YamlCursor, rows: Rows) -> dict[str, Node]:
    """The nodes of the known keys. All others are reported."""
    if type(cursor.node) is Mapping:
        by_key = {name.text: node for name, node in cursor.node.entries if type(name) is Scalar}
        if len(by_key) == len(cursor.node.entries) and by_key.keys() <= rows.built:
            return by_key  # no key is repeated, merged or unknown, as in nearly every mapping
    by_name = rows.by_name
    nodes: dict[str, Node] = {}
    for name, node in pairs(cursor, once_with_merges=False):
        row = by_name.get(name.text)
        if row is not None and row.built:
            nodes[name.text] = node
        elif row is None:
            unknown_keys.refuse(cursor, name, by_name)
        elif not (is_null(node) or (isinstance(node, Sequence) and not node.items)):
            path = join_path(cursor.path, row.name)
            cursor.walk.problems.append((name, f"{path} is not supported by this version of amfast"))
    return nodes


def is_set(value: object) -> bool:
    """Whether a value counts as set, for keys that exclude or need others."""
    return value is not None and value not in ("", 0, ())


def read_block[B: "Block"](block_class: type[B], cursor: YamlCursor) -> B:
    """Read a mapping as a block. If a value has an error, errors that may only follow from it are not reported."""
    problems_before = len(cursor.walk.problems)
    values, cursor = read_rows(cursor, rows_of(block_class))
    block = block_class(**values)
    is_wrong = len(cursor.walk.problems) > problems_before and not block_class.CHECKED_ALWAYS
    check_rows(cursor, rows_of(block_class), values, block_class.ONE_OF, is_whole=not is_wrong)
    if len(cursor.walk.problems) > problems_before and not block_class.CHECKED_ALWAYS:
        return block
    return block.checked(cursor)


def check_rows(
    cursor: YamlCursor,
    rows: Rows,
    values: dict[str, Any],
    one_of: tuple[tuple[str, ...], ...] = (),
    *,
    is_whole: bool = True,
) -> None:
    """Report keys that exclude each other. If nothing else is wrong, also report missing keys."""
    if not (rows.rules or one_of):
        return
    set_keys = {row.name for row in rows if row.field in values and is_set(values[row.field])}
    for row in rows.rules:
        if is_whole and row.required and row.name not in set_keys:
            cursor.refuse("must be set", row.name)
        if row.name in set_keys:
            for excluded in row.excludes:
                if excluded in set_keys:
                    cursor.refuse(f"cannot be set beside {excluded}", row.name)
    for names in one_of:
        if is_whole and set_keys.isdisjoint(names):
            choices = " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))
            cursor.refuse(f"set one of {choices}")


def show_rows(rows: Rows, value_of: Callable[[KeyRow], Any]) -> dict[str, Tree]:
    """The printed form of a block, with the values that ``value_of`` gives. Empty values are left out."""
    shown: dict[str, Tree] = {}
    for row in rows:
        if row.kind is not None:
            value = value_of(row)
            if row.shown or not row.kind.empty(value):
                shown[row.name] = row.kind.show(value)
    return shown
