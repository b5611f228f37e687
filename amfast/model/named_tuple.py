"""``typing.NamedTuple`` for modules whose annotations are text, at half the cost.

The standard one calls ``collections.namedtuple`` too, but first compiles the annotation of each field, which nothing
here reads. mypy sees the standard one.
"""

from __future__ import annotations

from collections import namedtuple
from itertools import dropwhile
from typing import TYPE_CHECKING, Any

__all__ = ["NamedTuple"]


class _TupleMaker(type):
    """Turns the body of a class into a named tuple with the same methods."""

    def __new__(cls, name: str, bases: tuple[type, ...], body: dict[str, Any]) -> Any:  # noqa: ANN401 - no subclass
        if not bases:
            return super().__new__(cls, name, bases, body)
        field_names = body["__annotations__"]
        optional = dropwhile(lambda field_name: field_name not in body, field_names)
        defaults = [body.pop(field_name) for field_name in optional]
        tuple_class = namedtuple(name, field_names, defaults=defaults)  # type: ignore[misc] # noqa: PYI024
        for attribute, value in body.items():
            setattr(tuple_class, attribute, value)
        return tuple_class


if TYPE_CHECKING:
    from typing import NamedTuple
else:

    class NamedTuple(metaclass=_TupleMaker):
        """Derive from this alone, in a module with ``from __future__ import annotations``."""
