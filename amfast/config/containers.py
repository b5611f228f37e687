"""The kinds of values that hold others: lists, maps, blocks and free-form values."""

from collections.abc import Callable, Iterable
from enum import Enum, auto
from types import MappingProxyType
from typing import Any, Final

from amfast.config.cursor import pairs
from amfast.config.emit import Key, Tree, natural_order
from amfast.config.kinds import TEXT, Text
from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.scalars import resolve
from amfast.config.schema import (
    Block,
    BlockShape,
    JsonSchema,
    Kind,
    YamlCursor,
    describe,
    is_null,
    name_of,
    nullable,
    read_block,
    rows_of,
    shape_of,
    show_rows,
)
from amfast.matching.matcher import (
    Matcher,
    MatcherError,
    MatcherPatternError,
    MatchType,
    matcher_order,
    parse_matchers,
    simple_matcher,
)
from amfast.matching.slips import slip_in_matcher, slip_in_syntax

Pairs = tuple[tuple[str, str], ...]
"""A map of texts, in the order of the file."""


class NullItem(Enum):
    """What a null means in a list of blocks or ranges, as a dash with nothing after it. Alertmanager's lists differ."""

    REJECTED = auto()
    IGNORED = auto()
    """Alertmanager accepts the null, and it has no effect there or causes a crash."""
    WITHOUT_KEYS = auto()
    NO_TIME = auto()
    SUNDAY = auto()


class ListOf[T](Kind[tuple[T, ...]]):
    """A list of values of one kind."""

    def __init__(self, item: Kind[T], null: NullItem = NullItem.REJECTED) -> None:
        super().__init__(())
        self._item = item
        self._null = null

    def read(self, cursor: YamlCursor) -> tuple[T, ...]:
        return tuple(value for _, value in items(cursor, self._item, self._null))

    def show(self, value: tuple[T, ...]) -> Tree:
        return [self._item.show(element) for element in value]

    def named(self) -> str:
        return f"list of {self._item.named()}"

    def json_schema(self) -> JsonSchema:
        item = self._item.json_schema()
        if not self._item.null_is_absent or self._null is not NullItem.REJECTED:
            item = nullable(item)
        return {"type": "array", "items": item}

    def shapes(self) -> Iterable[BlockShape]:
        return self._item.shapes()


def items[T](
    cursor: YamlCursor, kind: Kind[T], null: NullItem = NullItem.REJECTED
) -> list[tuple[YamlCursor, T]]:
    """The items of a list, each with its cursor."""
    if not isinstance(cursor.node, Sequence):
        single = isinstance(cursor.node, Scalar) and isinstance(kind, Text)
        found_instead = "a single value: write [ ] around it" if single else describe(cursor.node)
        cursor.refuse(f"expected a list, found {found_instead}")
        return []
    elements = []
    for index, node in enumerate(cursor.node.items):
        entry = cursor.at_index(index, node)
        if not (kind.null_is_absent and is_null(node)):
            elements.append((entry, kind.value(entry)))
        elif meant := _meant_by_null(entry, null):
            elements.append((entry, kind.read(cursor.at_index(index, meant))))
    return elements


def _meant_by_null(entry: YamlCursor, null: NullItem) -> Node | None:
    """Report an item that is null, and return the node that is read in its place."""
    line, column = entry.node.line, entry.node.column
    match null:
        case NullItem.REJECTED:
            entry.refuse("expected a mapping, found nothing")
        case NullItem.IGNORED:
            entry.warn("this item is empty and is ignored: remove it")
        case NullItem.NO_TIME:
            entry.warn("this item is empty and matches no time: fill it in")
        case NullItem.WITHOUT_KEYS:
            entry.warn(
                "this item is empty and counts as {}, with the default of every key: fill it in or remove it"
            )
            return Mapping([], line, column)
        case NullItem.SUNDAY:
            entry.warn("this item is empty and counts as sunday: fill it in or remove it")
            return Scalar("sunday", plain=True, line=line, column=column)
    return None


class _NullableTexts(Kind["tuple[str, ...] | None"]):
    """A list of texts. A null differs from an empty list."""

    title = "list of text"

    def read(self, cursor: YamlCursor) -> tuple[str, ...]:
        return ListOf(TEXT).read(cursor)

    def show(self, value: tuple[str, ...] | None) -> Tree:
        return list(value or ())

    def json_schema(self) -> JsonSchema:
        return {"type": "array", "items": TEXT.json_schema()}


class MapOf[T](Kind[tuple[tuple[str, T], ...]]):
    """A map from names to values of one kind, in the order of the file."""

    def __init__(self, item: Kind[T]) -> None:
        super().__init__(())
        self._item = item

    def read(self, cursor: YamlCursor) -> tuple[tuple[str, T], ...]:
        return tuple((entry.key, self._item.value(entry)) for entry in entries(cursor))

    def show(self, value: tuple[tuple[str, T], ...]) -> Tree:
        return {name: self._item.show(element) for name, element in natural_order(value)}

    def named(self) -> str:
        return f"map to {self._item.named()}"

    def json_schema(self) -> JsonSchema:
        return {"type": "object", "additionalProperties": nullable(self._item.json_schema())}

    def shapes(self) -> Iterable[BlockShape]:
        return self._item.shapes()


class _RegexpMap(Kind[Pairs]):
    """A map from names to regular expressions. None of them may be null."""

    title = "map to regular expression"

    def read(self, cursor: YamlCursor) -> Pairs:
        patterns = []
        for entry in entries(cursor):
            if is_null(entry.node):
                entry.refuse("expected a regular expression, found nothing")
            text = TEXT.value(entry)
            try:
                Matcher(MatchType.REGEXP, entry.key, text)
            except MatcherError as error:
                entry.refuse(_explained(error))
            patterns.append((entry.key, text))
        return tuple(patterns)

    def show(self, value: Pairs) -> Tree:
        shown: dict[Key, Tree] = {name: text or None for name, text in natural_order(value)}
        return shown

    def json_schema(self) -> JsonSchema:
        return {"type": "object", "additionalProperties": TEXT.json_schema()}


def _explained(error: MatcherError) -> str:
    """Add advice to the error of a negative lookahead, ``(?!``, with which people try to exclude values."""
    if "`(?!`" not in str(error):
        return str(error)
    return f"{error} (to leave out values, write matchers with !~)"


def entries(cursor: YamlCursor) -> list[YamlCursor]:
    """The cursors of the values of a map."""
    return [cursor.at_key(name.text, node) for name, node in pairs(cursor, once_with_merges=True)]


class _Matchers(Kind[tuple[Matcher, ...]]):
    """A list of texts, each with one or several matchers, sorted."""

    title = "list of matchers"

    def read(self, cursor: YamlCursor) -> tuple[Matcher, ...]:
        if isinstance(cursor.node, Sequence):
            simple = [_matcher_of(node) for node in cursor.node.items]
            if None not in simple:  # nearly always true
                return tuple(sorted(filter(None, simple), key=matcher_order))
        else:
            meant = cursor.node.text if isinstance(cursor.node, Scalar) else _meant_matchers(cursor.node)
            if meant:
                cursor.refuse(f"expected a list, write [{meant}]")
                return ()
        matchers: list[Matcher] = []
        for entry, text in items(cursor, _MATCHER_TEXT):
            matchers += _read_matchers(entry, text)
        return tuple(sorted(matchers, key=matcher_order))

    def show(self, value: tuple[Matcher, ...]) -> Tree:
        return [str(matcher) for matcher in value]

    def json_schema(self) -> JsonSchema:
        return {"type": "array", "items": {"type": "string"}}


def _read_matchers(cursor: YamlCursor, text: str) -> tuple[Matcher, ...]:
    of_grammar: list[str] = []
    try:
        matchers = parse_matchers(text, cursor.walk.mode, of_grammar.append)
    except MatcherError as error:
        slip = "" if isinstance(error, MatcherPatternError) else slip_in_syntax(text)
        cursor.refuse(f"{error} ({slip})" if slip else _explained(error))
        return ()
    slips = [
        f"the matcher does not work, as {slip}"
        for matcher in matchers
        if (slip := slip_in_matcher(matcher, text))
    ]
    # The grammar would advise to put quotes around the slip, and so to keep it.
    for warning in slips or of_grammar:
        cursor.warn(warning)
    return matchers


class _MatcherText(Text):
    """The text of matchers.

    If somebody writes a mapping of names to values, the error has the text to write instead.
    """

    def read(self, cursor: YamlCursor) -> str:
        if meant := _meant_matchers(cursor.node):
            cursor.refuse(f"expected text, write {meant}")
            return ""
        return super().read(cursor)


def _meant_matchers(node: Node) -> str:
    """The matchers that a mapping of names to values stands for; empty if it is something else."""
    if not isinstance(node, Mapping):
        return ""
    matchers = [
        str(Matcher(MatchType.EQUAL, name.text, value.text))
        for name, value in node.entries
        if isinstance(name, Scalar) and isinstance(value, Scalar)
    ]
    return ", ".join(matchers) if len(matchers) == len(node.entries) else ""


def _matcher_of(node: Node) -> Matcher | None:
    """The matcher in a text, if the text is so simple that it cannot be wrong."""
    if not isinstance(node, Scalar) or is_null(node) or not node.text.isascii():
        return None
    try:
        return simple_matcher(node.text)
    except MatcherError:
        return None


class BlockOf[B: Block](Kind[B]):
    """A mapping with known keys. A function returns its class, because a block may contain blocks of its own kind.

    With ``based``, relative file names below it start from the folder of the configuration file.
    """

    null_is_absent = True

    def __init__(self, block: Callable[[], type[B]], *, based: bool = False) -> None:
        self._block = block
        self._based = based

    def named(self) -> str:
        return f"[{name_of(self._block())}](#{name_of(self._block()).lower()})"

    def read(self, cursor: YamlCursor) -> B:
        if self._based:
            cursor = cursor.based()
        return read_block(self._block(), cursor)

    def show(self, value: B) -> Tree:
        return show_rows(rows_of(type(value)), lambda row: getattr(value, row.field))

    def empty(self, value: B | None) -> bool:
        return value is None

    def json_schema(self) -> JsonSchema:
        return {"$ref": f"#/$defs/{name_of(self._block())}"}

    def shapes(self) -> Iterable[BlockShape]:
        return (shape_of(self._block()),)


class ValueBlockOf[B: Block](BlockOf[B]):
    """A block that is not printed if it is empty, and that a null empties."""

    null_is_absent = False

    def __init__(self, block: Callable[[], type[B]], *, based: bool = False) -> None:
        super().__init__(block, based=based)

    def value(self, cursor: YamlCursor) -> B:
        return self._block()() if is_null(cursor.node) else self.read(cursor)

    def empty(self, value: B | None) -> bool:
        return value is None or value == type(value)()


class _Anything(Kind[Any]):
    """Any YAML value: text, numbers, booleans, null, tuples, read-only mappings."""

    title = "anything"

    def read(self, cursor: YamlCursor) -> Any:  # noqa: ANN401 - see the title
        node = cursor.node
        if isinstance(node, Scalar):
            return resolve(node.text) if node.plain else node.text
        if isinstance(node, Sequence):
            return tuple(self.value(cursor.at_index(index, child)) for index, child in enumerate(node.items))
        mapping = {}
        for name, child in pairs(cursor, once_with_merges=True):
            key = resolve(name.text) if name.plain else name.text
            mapping[key] = self.value(cursor.at_key(name.text, child))
        return MappingProxyType(mapping)

    def show(self, value: Any) -> Tree:  # noqa: ANN401 - see the title
        if isinstance(value, tuple):
            return [self.show(element) for element in value]
        if isinstance(value, MappingProxyType):
            return {name: self.show(element) for name, element in natural_order(value.items())}
        shown: Tree = value
        return shown

    def empty(self, value: Any) -> bool:  # noqa: ANN401 - see the title
        return value is None

    def json_schema(self) -> JsonSchema:
        return {}


class _Free(_Anything):
    """A map from names to anything."""

    title = "map to anything"

    def read(self, cursor: YamlCursor) -> Any:  # noqa: ANN401 - see the title
        if not isinstance(cursor.node, Mapping):
            cursor.refuse(f"expected a mapping, found {describe(cursor.node)}")
            return self.zero
        return MappingProxyType({entry.key: ANYTHING.value(entry) for entry in entries(cursor)})

    def empty(self, value: Any) -> bool:  # noqa: ANN401 - see the title
        return not value

    def json_schema(self) -> JsonSchema:
        return {"type": "object"}


TEXTS: Final = ListOf(TEXT)
TEXTS_OR_UNSET: Final = _NullableTexts(None)
TEXT_MAP: Final = MapOf(TEXT)
REGEXP_MAP: Final = _RegexpMap(())
_MATCHER_TEXT: Final = _MatcherText()
MATCHERS: Final = _Matchers(())
ANYTHING: Final = _Anything(None)
FREE_MAP: Final = _Free(None)
