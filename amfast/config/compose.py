"""Reads YAML text into a tree of nodes with libyaml (docs/development/alertmanager/configuration.md, YAML).

An alias becomes the node that it stands for, which is then shared. A few lines of aliases can stand for billions of
nodes. So the full size and depth of the tree are counted, and limited, before anybody walks it.
"""

from collections.abc import Callable, Iterator
from copy import replace
from dataclasses import dataclass
from functools import cached_property
from itertools import chain, islice
from typing import Any, Final

import yaml

from amfast.config import syntax_errors
from amfast.config.files import BYTES_MAX
from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.scalars import resolve

NODES_MAX: Final = 1_000_000
"""The most nodes of a document in which every alias is written out."""
DEPTH_MAX: Final = 128
_NODES_PER_STEP: Final = 500
_DIGESTED_NODES_MAX: Final = 1000
"""A larger mapping is not digested, because that would copy a large part of the document at once."""

_PREFIX: Final = "tag:yaml.org,2002:"
_TAGS: Final = frozenset(_PREFIX + kind for kind in ("bool", "float", "int", "map", "null", "seq", "str"))

_STR: Final = f"{_PREFIX}str"
_BOOL: Final = f"{_PREFIX}bool"
_TAGGED: Final[dict[str, type | tuple[type, ...]]] = {
    _BOOL: bool,
    f"{_PREFIX}int": int,
    f"{_PREFIX}float": (float, int),
    f"{_PREFIX}null": type(None),
}


class YamlError(Exception):
    """The text is no YAML document, or one beyond the limits. ``line`` and ``column`` count from 1."""

    def __init__(self, text: str, line: int = 1, column: int = 1) -> None:
        super().__init__(text)
        self.line = line
        self.column = column


Digest = Callable[[Mapping], Node]


def compose(
    data: bytes,
    *,
    alone: bool = False,
    pause: Callable[[], object] = bool,
    digest: Digest | None = None,
    tagged: list[Node] | None = None,
) -> Node | None:
    """Read the first document of a text; None if there is none. Raises YamlError.

    With ``alone``, it is an error if anything follows the document. ``pause`` is called between steps of the work.
    ``digest`` gives the node that replaces each small mapping within the document, as long as that has no anchors.
    With ``tagged``, a tag such as ``!unsafe`` is ignored as in yaml.v2, and its position is added to that list.
    """
    if len(data) > BYTES_MAX:
        raise YamlError(f"the file is larger than {BYTES_MAX >> 20} MiB")
    parser = yaml.CSafeLoader(data)
    try:
        parser.get_event()  # the start of the stream
        if not parser.check_event(yaml.DocumentStartEvent):
            return None
        parser.get_event()
        node = _Composer(data, digest, tagged).document(parser, pause)
        if alone and parser.get_event() and not parser.check_event(yaml.StreamEndEvent):
            raise YamlError("more follows after the document")
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        if error.context in syntax_errors.UNFINISHED and error.context_mark:
            # The parser stops far behind the beginning of something that is never closed.
            mark = error.context_mark
        line, column = (mark.line + 1, mark.column + 1) if mark else (1, 1)
        # A newer libyaml reads ahead up to a limit of its own.
        if "maximum nesting depth" in str(error.problem):
            raise YamlError(f"nested deeper than {DEPTH_MAX} levels", line, column) from None
        message, line, column = syntax_errors.unparsable(
            data, str(error.problem or error.context), line, column
        )
        raise YamlError(f"not valid YAML: {message}", line, column) from None
    except yaml.reader.ReaderError as error:
        message, line, column = syntax_errors.unreadable(data, error.reason, error.character, error.position)
        raise YamlError(f"not valid YAML: {message}", line, column) from None
    finally:
        parser.dispose()
    return node


@dataclass(slots=True)
class _Open:
    """A list or mapping that is being read. ``size`` and ``depth`` count aliases as if they were expanded."""

    node: Sequence | Mapping
    anchor: str | None
    items: list[Node] | None
    """The items of a list; None for a mapping."""
    entries: list[tuple[Node, Node]]
    key: Node | None = None
    """The key whose value comes next."""
    size: int = 1
    depth: int = 1
    """The depth of the deepest item. A scalar has 0."""
    has_braces: bool = False

    def add(self, node: Node, size: int) -> None:
        self.size += size
        if self.size > NODES_MAX:
            raise YamlError(f"more than {NODES_MAX} values, aliases counted", node.line, node.column)
        if self.items is not None:
            self.items.append(node)
        elif self.key is None:
            self.key = node
        else:
            self.entries.append((self.key, node))
            self.key = None


class _Composer:
    def __init__(self, data: bytes, digest: Digest | None, tagged: list[Node] | None) -> None:
        self._tagged = tagged
        self._data = data
        self._digest = digest
        self._open: list[_Open] = []
        self._anchors: dict[str, tuple[Node, int, int]] = {}

    def document(self, parser: yaml.CSafeLoader, pause: Callable[[], object]) -> Node:
        """Read to the end of the document. Scalars come first here, because most nodes are scalars."""
        opened = self._open
        next_event = _with_pauses(parser.get_event, pause).__next__
        while True:
            event: Any = next_event()
            mark, end = event.start_mark, event.end_mark
            if type(event) is not yaml.ScalarEvent:
                done = self._collection_or_alias(event, mark.line + 1, mark.column + 1)
                if done is not None and not opened:
                    return done
                continue
            tag = event.tag
            if tag is not None:
                tag = self._known(tag, mark.line + 1, mark.column + 1)
                _check_tagged(tag, event.value, mark.line + 1, mark.column + 1)
            plain = event.implicit[0] or tag not in (None, "!", _STR)
            # An alias can bring a secret to any key, and a text of several lines may have swallowed the next key.
            may_be_secret = (
                event.anchor is not None or tag != event.tag or (":" in event.value and end.line > mark.line)
            )
            node = Scalar(event.value, plain, mark.line + 1, mark.column + 1, may_be_secret)
            if event.anchor is not None:
                self._anchors[event.anchor] = node, 1, 1
            if not opened:
                return node
            parent = opened[-1]
            if parent.size >= NODES_MAX:
                parent.add(node, 1)  # raises the error
            parent.size += 1
            if parent.items is not None:
                parent.items.append(node)
            elif parent.key is None:
                parent.key = node
            else:
                parent.entries.append((parent.key, node))
                parent.key = None

    def _collection_or_alias(self, event: Any, line: int, column: int) -> Node | None:  # noqa: ANN401 - PyYAML's are untyped
        """Begin or end a list or mapping, or resolve an alias. Gives the node that is complete now."""
        kind = type(event)
        if kind is yaml.AliasEvent:
            name = str(event.anchor)
            if name not in self._anchors:
                raise YamlError(syntax_errors.ALIAS, line, column)
            return self._add(*self._anchors[name])
        if kind is yaml.SequenceEndEvent or kind is yaml.MappingEndEvent:
            closed = self._open.pop()
            if closed.has_braces:
                self._mark_keys_without_colons(closed.entries)
            if closed.anchor is not None:
                self._anchors[closed.anchor] = closed.node, closed.size, closed.depth + 1
            is_small_part = self._open and closed.size <= _DIGESTED_NODES_MAX and not self._anchors
            if self._digest is not None and is_small_part and isinstance(closed.node, Mapping):
                return self._add(self._digest(closed.node), 1, closed.depth + 1)
            return self._add(closed.node, closed.size, closed.depth + 1)
        if event.tag is not None:
            self._known(event.tag, line, column)
        self._anchors.pop(event.anchor, None)  # an alias inside would mean the collection itself
        if kind is yaml.SequenceStartEvent:
            items = Sequence([], line, column)
            self._open.append(_Open(items, event.anchor, items.items, []))
        else:
            entries = Mapping([], line, column)
            self._open.append(
                _Open(entries, event.anchor, None, entries.entries, has_braces=event.flow_style)
            )
        _check_depth(len(self._open), self._open[-1].node)
        return None

    def _known(self, tag: str, line: int, column: int) -> str:
        """The tag, or that of a text in place of an ignored one. Raises YamlError."""
        if tag == "!" or tag in _TAGS:
            return tag
        if self._tagged is None or not tag.startswith("!"):
            raise YamlError(syntax_errors.TAG, line, column)
        self._tagged.append(Scalar("", plain=False, line=line, column=column))
        return _STR

    def _mark_keys_without_colons(self, entries: list[tuple[Node, Node]]) -> None:
        """In ``{password: ab,cd}`` and ``{password:abcd}``, YAML takes a part of the secret for such a key."""
        for index, (name, value) in enumerate(entries):
            if type(value) is Scalar and not value.text and value.plain and type(name) is Scalar:
                line = self._lines[name.line]
                if not line.startswith(f"{name.text}:", name.column - 1):
                    entries[index] = replace(name, may_be_secret=True), replace(value, may_be_secret=True)

    @cached_property
    def _lines(self) -> list[str]:
        return syntax_errors.numbered_lines(self._data)

    def _add(self, node: Node, size: int, depth: int) -> Node:
        """Add a finished node to the collection around it.

        ``size`` and ``depth`` count its aliases as if written out.
        """
        if self._open:
            parent = self._open[-1]
            parent.depth = max(parent.depth, depth)
            _check_depth(len(self._open) + depth, node)
            parent.add(node, size)
        return node


def _with_pauses(next_event: Callable[[], object], pause: Callable[[], object]) -> Iterator[object]:
    """Return the events of a parser, with a pause after each step. Only a step, not an event, costs a Python call."""

    def steps() -> Iterator[Iterator[object]]:
        while True:
            yield islice(iter(next_event, None), _NODES_PER_STEP)
            pause()

    return chain.from_iterable(steps())


def _check_depth(depth: int, node: Node) -> None:
    if depth > DEPTH_MAX:
        raise YamlError(f"nested deeper than {DEPTH_MAX} levels", node.line, node.column)


def _check_tagged(tag: str, text: str, line: int, column: int) -> None:
    """Raise YamlError if a tag would change what a scalar is. A whole number may be tagged as a float."""
    types = _TAGGED.get(tag)
    value = resolve(text)
    if types is not None and (not isinstance(value, types) or (tag != _BOOL and isinstance(value, bool))):
        raise YamlError(f"the text is not what its tag {tag} says", line, column)
