"""The kinds of single values: how each is read from YAML, and printed."""

import posixpath
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, ClassVar, Final

from amfast.config.cursor import is_template
from amfast.config.emit import Tree
from amfast.config.nodes import Scalar
from amfast.config.scalars import resolve
from amfast.config.schema import JsonSchema, Kind, YamlCursor, describe
from amfast.config.variables import expanded, is_variable, unreplaced
from amfast.model.duration import (
    DurationError,
    format_duration,
    format_go_duration,
    parse_duration,
    parse_go_duration,
)

SECRET_TEXT: Final = "<secret>"  # noqa: S105 - what is shown in place of one
_INT_END: Final = 1 << 63
_UINT_END: Final = 1 << 64
_SCALAR_TYPES: Final = ["string", "number", "boolean"]
"""An unquoted text may look like any of these."""


@dataclass(frozen=True, slots=True)
class Secret:
    """A value that is never shown. Call ``reveal`` only where it is used."""

    _value: str
    parts: tuple[str, ...] = field(default=(), compare=False)
    """The parts that came from the environment. Errors mask each, as a server may repeat one without the rest."""
    written: str = field(default="", compare=False)
    """The text in the file if it has ``${``, whether or not variables were replaced."""

    def reveal(self) -> str:
        return self._value

    def __repr__(self) -> str:
        return SECRET_TEXT


def text_of(cursor: YamlCursor) -> str | None:
    """The text of a scalar, whatever it looks like; None after an error."""
    if isinstance(cursor.node, Scalar):
        return cursor.node.text
    cursor.refuse(f"expected text, found {describe(cursor.node)}")
    return None


def secret_of(cursor: YamlCursor, *, may_be_template: bool) -> Secret | None:
    """A scalar as a secret, with the values of the variables that it refers to; None after an error."""
    if not isinstance(cursor.node, Scalar):
        advice = (
            "" if is_template(cursor.node) else "; a secret that begins with { or [ needs quotes around it"
        )
        cursor.refuse(f"expected text, found {describe(cursor.node)}{advice}")
        return None
    text = cursor.node.text
    if text == SECRET_TEXT:
        cursor.warn(f"{SECRET_TEXT} is what a node prints in place of a secret, and no service takes it")
    # The block warns only of its own keys, not of the items of a list.
    if not cursor.key and cursor.walk.environment is None and is_variable(text):
        cursor.warn(unreplaced(cursor.walk, "", ()))
    expansion = expanded(cursor, text, may_be_template=may_be_template)
    if expansion is None:
        return None
    written = text if "${" in text else ""
    return Secret(*expansion, written=written)


def may_equal(cursor: YamlCursor, secret: Secret | None, text: str) -> bool:
    """Whether a secret is this text, or has a variable whose value is not known."""
    if secret is None:
        return False
    has_unknown_variable = cursor.walk.keeps_variables and bool(secret.parts)
    return secret.reveal() == text or has_unknown_variable


def plain_value(cursor: YamlCursor) -> Any:  # noqa: ANN401 - it is whatever the file says
    """What an unquoted scalar means, or the text of a quoted one; None if the node is no scalar."""
    node = cursor.node
    if not isinstance(node, Scalar):
        return None
    return resolve(node.text) if node.plain else node.text


class Text(Kind[str]):
    """Text as it was written."""

    is_text = True

    def __init__(self, title: str = "text", zero: str = "") -> None:
        super().__init__(zero)
        self.title = title

    def read(self, cursor: YamlCursor) -> str:
        return text_of(cursor) or ""

    def show(self, value: str) -> Tree:
        return value

    def json_schema(self) -> JsonSchema:
        return {"type": _SCALAR_TYPES}


class _FileName(Text):
    """A file name. A relative one starts from the folder that ``folder`` gives for its cursor."""

    is_text = False

    def __init__(self, folder: Callable[[YamlCursor], str]) -> None:
        super().__init__("file name")
        self._folder = folder

    def read(self, cursor: YamlCursor) -> str:
        return join(self._folder(cursor), text_of(cursor) or "")


class JoinedName(str):
    """A relative file name with its folder in front. A configuration that moves to another folder has not changed."""

    __slots__ = ("written",)
    written: str


def join(folder: str, name: str) -> str:
    """A file name that starts from a folder, without ``..`` and the like. Empty and absolute names stay as they are."""
    if not folder or not name or name.startswith("/"):
        return name
    joined = JoinedName(posixpath.normpath(posixpath.join(folder, name)))
    joined.written = name
    return joined


class Word(Text):
    """One of several words. ``zero`` is the value of a null."""

    is_text = False

    def __init__(self, words: Iterable[str], zero: str = "") -> None:
        self.words = tuple(words)
        super().__init__(" or ".join(f"`{word}`" for word in self.words if word), zero)

    def read(self, cursor: YamlCursor) -> str:
        text = text_of(cursor)
        if text is not None and text not in self.words:
            cursor.refuse(f"expected one of {', '.join(filter(None, self.words))}, found {text[:40]!r}")
        return text or ""

    def json_schema(self) -> JsonSchema:
        return {"enum": list(self.words)}


class _Secret(Kind["Secret | None"]):
    """A text that is never shown. An empty one counts as missing, unless it has a meaning of its own."""

    is_secret: ClassVar = True

    def __init__(self, *, empty_is_unset: bool = True, may_be_template: bool = False) -> None:
        super().__init__(None)
        self.title = "secret template" if may_be_template else "secret"
        self._may_be_template = may_be_template
        self._empty_is_unset = empty_is_unset

    def read(self, cursor: YamlCursor) -> Secret | None:
        secret = secret_of(cursor, may_be_template=self._may_be_template)
        if secret is None or (not secret.reveal() and self._empty_is_unset):
            return None
        # A block of YAML ends with a line break, and a tool that inlines a file brings its byte order mark along.
        value, written = (
            text.removeprefix("\ufeff").strip("\r\n") for text in (secret.reveal(), secret.written)
        )
        return Secret(value, secret.parts, written)

    def show(self, value: Secret | None) -> Tree:
        if value is None or not value.reveal():
            return None
        return SECRET_TEXT

    def empty(self, value: Secret | None) -> bool:
        return value is None

    def json_schema(self) -> JsonSchema:
        return {"type": _SCALAR_TYPES}


class _Bool[B: (bool, bool | None)](Kind[B]):
    title = "true or false"

    def read(self, cursor: YamlCursor) -> B:
        value = plain_value(cursor)
        if isinstance(value, bool):
            return value
        cursor.refuse("expected true or false, without quotes")
        return self.zero

    def show(self, value: B) -> Tree:
        return value

    def empty(self, value: B) -> bool:
        return value == self.zero

    def json_schema(self) -> JsonSchema:
        return {"enum": [True, False, "y", "yes", "on", "n", "no", "off"]}


class _Whole(Kind[int]):
    """A whole number from ``first`` up to but not including ``end``. A fraction is cut off."""

    def __init__(self, title: str, first: int, end: int) -> None:
        super().__init__(0)
        self.title = title
        self._first = first
        self._end = end

    def read(self, cursor: YamlCursor) -> int:
        value = _number(cursor)
        if value is not None and self._first <= value < self._end:
            return int(value)
        cursor.refuse(f"expected {self.title}{_unquoted(cursor)}")
        return self.zero

    def show(self, value: int) -> Tree:
        return value

    def json_schema(self) -> JsonSchema:
        if self._first == 0:
            return {"type": "number", "minimum": 0}
        return {"type": "number"}


class _Float(Kind[float]):
    title = "number"

    def read(self, cursor: YamlCursor) -> float:
        value = _number(cursor)
        if value is not None:
            return float(value)
        cursor.refuse(f"expected a number{_unquoted(cursor)}")
        return self.zero

    def show(self, value: float) -> Tree:
        return value

    def json_schema(self) -> JsonSchema:
        return {"type": "number"}


def _unquoted(cursor: YamlCursor) -> str:
    """The advice to add to “expected a number” if the value is a number in quotes."""
    node = cursor.node
    is_number = isinstance(node, Scalar) and isinstance(resolve(node.text), int | float)
    return ", without quotes" if is_number else ""


def _number(cursor: YamlCursor) -> float | None:
    value = plain_value(cursor)
    if isinstance(value, int | float) and not isinstance(value, bool):
        return value
    return None


class _Duration[D: (int, int | None)](Kind[D]):
    """A duration in Prometheus' notation, in nanoseconds."""

    title = "duration"

    def read(self, cursor: YamlCursor) -> D:
        text = text_of(cursor)
        if text is None:
            return self.zero
        try:
            return parse_duration(text)
        except DurationError as error:
            cursor.refuse(str(error))
            return self.zero

    def show(self, value: D) -> Tree:
        return None if value is None else format_duration(value)

    def empty(self, value: D) -> bool:
        return value == self.zero

    def json_schema(self) -> JsonSchema:
        pattern = "^(0|([0-9]+y)?([0-9]+w)?([0-9]+d)?([0-9]+h)?([0-9]+m)?([0-9]+s)?([0-9]+ms)?)$"
        return {"type": ["string", "integer"], "pattern": pattern, "minLength": 1}


class _GoDuration(Kind[int]):
    """A duration in Go's notation, in nanoseconds. Where a bare number is allowed, it means nanoseconds."""

    title = "Go duration"

    def __init__(self, *, bare_numbers: bool = True) -> None:
        super().__init__(0)
        self._bare_numbers = bare_numbers

    def read(self, cursor: YamlCursor) -> int:
        text = text_of(cursor)
        if text is None:
            return self.zero
        value = _number(cursor) if self._bare_numbers else None
        if value is not None and abs(value) < _INT_END:
            return int(value)
        try:
            return parse_go_duration(text)
        except DurationError as error:
            cursor.refuse(str(error))
            return self.zero

    def show(self, value: int) -> Tree:
        return format_go_duration(value)

    def json_schema(self) -> JsonSchema:
        return {"type": ["string", "number"]}


TEXT: Final = Text()
TEMPLATE: Final = Text("template")
HTML_TEMPLATE: Final = Text("HTML template")
PATH: Final = _FileName(lambda cursor: cursor.walk.working_directory)
"""A file name that is relative to the working directory of the process, or in ``amfast.yml`` to its folder."""
FILE: Final = _FileName(lambda cursor: cursor.base)
"""A file name that is relative to the folder of the configuration file if its block is ``based``."""
FILE_BESIDE: Final = _FileName(lambda cursor: cursor.walk.directory)
"""A file name that is always relative to the folder of the configuration file."""
SECRET: Final = _Secret()
SECRET_OR_EMPTY: Final = _Secret(empty_is_unset=False)
SECRET_TEMPLATE: Final = _Secret(may_be_template=True)
BOOL: Final = _Bool[bool](zero=False)
BOOL_ON: Final = _Bool[bool](zero=True)
"""A switch that is on by default, and so is printed when it is off."""
BOOL_OR_UNSET: Final = _Bool["bool | None"](None)
UINT: Final = _Whole("a number from 0 up", 0, _UINT_END)
INT: Final = _Whole("a whole number", -_INT_END, _INT_END)
FLOAT: Final = _Float(0.0)
DURATION: Final = _Duration[int](0)
DURATION_OR_UNSET: Final = _Duration["int | None"](None)
GO_DURATION: Final = _GoDuration()
GO_DURATION_WITH_UNIT: Final = _GoDuration(bare_numbers=False)
