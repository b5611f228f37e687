"""Defines how Go values are represented in Python.

| Go | Python |
|---|---|
| untyped nil | ``None`` |
| ``bool``, ``int``, ``float64``, ``complex128`` | ``bool``, ``int``, ``float``, ``complex`` |
| ``string`` | ``str``; bytes that are no UTF-8 as lone surrogates (``surrogateescape``) |
| ``[]interface {}``, ``map[string]interface {}`` | ``list``, ``dict`` |
| anything else | an object with ``go_type`` |

Inside a slice, a map or a struct whose Go type says what is in it, a value needs no type of its own: the items of a
``[]uint8`` are ``int``. There ``None`` is a nil slice, map or pointer.

An object with ``go_type`` is an instance of its kind's Python class: an ``Integer`` is an ``int``, a ``TypedString`` a
``str``, a ``TypedSlice`` a ``list``, a ``TypedMap`` a ``dict``. A struct is any object whose attributes are its fields,
and a pointer to a struct is the struct. So ``isinstance`` gives the kind, and ``type_of`` the Go type.
Lists of alerts are no ``list`` but a ``LazySlice``.
"""

from abc import abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping
from enum import Enum
from functools import cache
from typing import Any, Final, Self

from msgspec import Struct, field

Value = Any
"""A Go value, represented as the docstring of this module describes."""


class GoKind(Enum):
    """The kinds of Go's ``reflect`` that occur here; the values are Go's words."""

    INVALID = "invalid"
    BOOL = "bool"
    INT = "int"
    INT8 = "int8"
    INT16 = "int16"
    INT32 = "int32"
    INT64 = "int64"
    UINT = "uint"
    UINT8 = "uint8"
    UINT16 = "uint16"
    UINT32 = "uint32"
    UINT64 = "uint64"
    UINTPTR = "uintptr"
    FLOAT32 = "float32"
    FLOAT64 = "float64"
    COMPLEX128 = "complex128"
    STRING = "string"
    SLICE = "slice"
    MAP = "map"
    STRUCT = "struct"
    POINTER = "ptr"
    FUNC = "func"
    INTERFACE = "interface"

    __hash__ = object.__hash__  # Enum's own hash takes a tenth of the time of a rendering.


INTS: Final = frozenset({GoKind.INT, GoKind.INT8, GoKind.INT16, GoKind.INT32, GoKind.INT64})
UINTS: Final = frozenset(
    {GoKind.UINT, GoKind.UINT8, GoKind.UINT16, GoKind.UINT32, GoKind.UINT64, GoKind.UINTPTR}
)


class Type(Struct, frozen=True, eq=False):
    """A Go type; two are the same when they are the same object."""

    name: str
    """This is the name as ``%T`` prints it: ``string``, ``[]string``, ``template.KV``."""
    kind: GoKind
    key: Type | None = None
    """The type of the keys of a map."""
    elem: Type | None = None
    """The type of the elements of a slice, map or pointer."""
    fields: tuple[StructField, ...] = ()
    """The fields of a struct, in order."""
    methods: dict[str, Function] = field(default_factory=dict)
    """The ``call`` of a method takes the receiver first, which its ``parameters`` leave out."""
    is_exact: bool = False
    """If this is true, fields, items and results of methods are never nil and have exactly their declared types.

    Compiled templates then need no checks of types at run time.
    """

    def __str__(self) -> str:
        return self.name


class StructField(Struct, frozen=True):
    """A field of a struct: its Go name, its type, the attribute that holds it, and its JSON name."""

    name: str
    type: Type
    attribute: str
    json: str = ""


class Function(Struct, frozen=True):
    """A Go function. ``call`` gets Python values of the parameters' types, already checked and converted.

    It raises FunctionError where the Go function returns an error or panics. With ``variadic`` the last parameter's
    type is that of the rest's elements.
    """

    name: str
    parameters: tuple[Type, ...]
    result: Type
    call: Callable[..., Any]
    variadic: bool = False
    cost: int = 50
    """The cost of one call in steps (see ``meter``), without what depends on the lengths of texts and lists."""
    rate: int = 16
    """Each 16 characters of the arguments cost this many steps."""
    work: Callable[[], int] | None = None
    """This returns the steps that the last call took beyond those charged for the lengths of its arguments."""
    spends: bool = False
    """If this is true, the function charges for its result itself, while it makes it."""
    fault: str = ""
    """This is Go's error if templates cannot call the function even with the right arguments, or empty."""

    @property
    def go_type(self) -> Type:
        return _function_type(self.parameters, self.result, self.variadic)


@cache
def _function_type(parameters: tuple[Type, ...], result: Type, variadic: bool) -> Type:
    names = [parameter.name for parameter in parameters]
    if variadic:
        names[-1] = f"...{names[-1]}"
    return Type(f"func({', '.join(names)}) {result.name}", GoKind.FUNC)


class FunctionError(Exception):
    """The error that a Go function returned, as its text alone."""


class LimitError(FunctionError):
    """A rendering has passed a limit of amfast's own, which it may keep with fewer alerts."""


class TooLongError(LimitError):
    """A text has become too long. ``start`` is its beginning, if a function can give that."""

    def __init__(self, text: str, start: str = "") -> None:
        super().__init__(text)
        self.start = start


INVALID: Final = Type("<nil>", GoKind.INVALID)
BOOL: Final = Type("bool", GoKind.BOOL)
INT: Final = Type("int", GoKind.INT)
INT8: Final = Type("int8", GoKind.INT8)
INT16: Final = Type("int16", GoKind.INT16)
INT32: Final = Type("int32", GoKind.INT32)
INT64: Final = Type("int64", GoKind.INT64)
UINT: Final = Type("uint", GoKind.UINT)
UINT8: Final = Type("uint8", GoKind.UINT8)
UINT16: Final = Type("uint16", GoKind.UINT16)
UINT32: Final = Type("uint32", GoKind.UINT32)
UINT64: Final = Type("uint64", GoKind.UINT64)
UINTPTR: Final = Type("uintptr", GoKind.UINTPTR)
FLOAT32: Final = Type("float32", GoKind.FLOAT32)
FLOAT64: Final = Type("float64", GoKind.FLOAT64)
COMPLEX128: Final = Type("complex128", GoKind.COMPLEX128)
STRING: Final = Type("string", GoKind.STRING)
ANY: Final = Type("interface {}", GoKind.INTERFACE)
FUNC: Final = Type("func", GoKind.FUNC)
STRINGS: Final = Type("[]string", GoKind.SLICE, elem=STRING)
ANYS: Final = Type("[]interface {}", GoKind.SLICE, elem=ANY)
BYTES: Final = Type("[]uint8", GoKind.SLICE, elem=UINT8)
MAP: Final = Type("map[string]interface {}", GoKind.MAP, key=STRING, elem=ANY)

TYPES: Final[dict[type, Type]] = {
    type(None): INVALID,
    bool: BOOL,
    int: INT,
    float: FLOAT64,
    complex: COMPLEX128,
    str: STRING,
    list: ANYS,
    dict: MAP,
}
"""The Go types of classes that cannot have ``go_type``."""


class Integer(int):
    """An integer of another type than ``int``."""

    go_type: Type

    def __new__(cls, value: int, go_type: Type) -> Self:
        """Make an integer of a Go type. ``value`` must fit the type's kind."""
        new = super().__new__(cls, value)
        new.go_type = go_type
        return new


class OwnLength(int):
    """The length of a text or list that a template has made. Having no arithmetic, templates count positions so."""

    __slots__ = ()


class Count(int):
    """The length of an abridged list (``alert_lists.py``). Its value counts the listed items, and it prints as all.

    It also compares as all, unless either side is a position: an :class:`OwnLength`, or the length of a slice.
    """

    in_all: int
    is_of_slice: bool

    def __new__(cls, listed: int, in_all: int, *, is_of_slice: bool) -> Self:
        new = super().__new__(cls, listed)
        new.in_all, new.is_of_slice = in_all, is_of_slice
        return new

    @staticmethod
    def printed(number: int) -> int:
        """Return the number that stands for an integer in a text."""
        return number.in_all if type(number) is Count else int(number)

    def __str__(self) -> str:
        return str(self.in_all)

    def __bool__(self) -> bool:
        return self._minus(0) > 0

    def _minus(self, other: Value) -> int:
        if self.is_of_slice or type(other) is OwnLength or (type(other) is Count and other.is_of_slice):
            return int(self) - int(other)
        return self.in_all - Count.printed(other)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, int) and self._minus(other) == 0

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __lt__(self, other: int) -> bool:
        return self._minus(other) < 0

    def __le__(self, other: int) -> bool:
        return self._minus(other) <= 0

    def __gt__(self, other: int) -> bool:
        return self._minus(other) > 0

    def __ge__(self, other: int) -> bool:
        return self._minus(other) >= 0

    __hash__ = int.__hash__


TYPES[Count] = TYPES[OwnLength] = INT


class LazySlice:
    """A slice whose items are made when they are read."""

    __slots__ = ()

    @abstractmethod
    def __len__(self) -> int: ...

    @abstractmethod
    def __iter__(self) -> Iterator[Value]: ...

    @abstractmethod
    def __getitem__(self, index: int) -> Value: ...

    @abstractmethod
    def count(self) -> int:
        """Return what a template gets from ``len``."""

    @abstractmethod
    def sliced(self, start: int, end: int) -> Self:
        """Return what a template gets from ``slice``."""


class TypedString(str):
    """A string of another type than ``string``."""

    __slots__ = ("go_type",)

    go_type: Type

    def __new__(cls, value: str, go_type: Type) -> Self:
        new = super().__new__(cls, value)
        new.go_type = go_type
        return new


class TypedSlice(list[Any]):
    """A slice of another type than ``[]interface {}``, or a nil one (which is empty, but ``null`` in JSON)."""

    def __init__(self, items: Iterable[Value], go_type: Type, *, nil: bool = False) -> None:
        super().__init__(items)
        self.go_type = go_type
        self.nil = nil


class TypedMap(dict[Any, Any]):
    """A map of another type than ``map[string]interface {}``, or a nil one."""

    def __init__(self, items: Mapping[Value, Value], go_type: Type, *, nil: bool = False) -> None:
        super().__init__(items)
        self.go_type = go_type
        self.nil = nil


def type_of(value: Value) -> Type:
    """Return the Go type of a value."""
    class_type = TYPES.get(type(value))
    if class_type is not None:
        return class_type
    go_type: Type = value.go_type
    return go_type
