"""Label sets: names to values, held in name order, and the texts and orders the protocol fixes for them."""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from itertools import repeat
from typing import Final

from amfast.model.goquote import quote

type Labels = Mapping[str, str]
"""A label set whose iteration order is the byte order of the names (which is the order of code points)."""

_EMPTY_VALUES: Final = repeat("")


def make_labels(pairs: Mapping[str, str] | Iterable[tuple[str, str]]) -> dict[str, str]:
    """Bring labels into name order; a repeated name keeps its last value."""
    return dict(sorted(dict(pairs).items()))


def label_key(labels: Labels) -> int:
    """A number that no other label set has, in this process. Sets with the same fingerprint are easily made."""
    return hash(tuple(labels.items()))


def label_values(labels: Labels, names: tuple[str, ...]) -> tuple[str, ...]:
    """The values of the named labels. A missing label has the empty value."""
    return tuple(map(labels.get, names, _EMPTY_VALUES, strict=False))


def format_labels(labels: Labels) -> str:
    """``{a="b", c="d"}`` with Go string quoting: the form inside a group key.

    See docs/development/alertmanager/notify.md, Groups.
    """
    return "{" + ", ".join([f"{name}={quote(value)}" for name, value in labels.items()]) + "}"


def labels_order(labels: Labels) -> tuple[object, ...]:
    """Sort key for label sets: fewer labels first, then by the sorted union of names.

    At the first difference the set that lacks the name is the smaller, else the smaller value decides
    (docs/development/alertmanager/notify.md, Order within a group).
    """
    return len(labels), *(part for name, value in labels.items() for part in (_backwards(name), value))


@lru_cache(1024)
def _backwards(name: str) -> tuple[int, ...]:
    """A key that sorts names in reverse, because the label set that has the earlier name is the greater one."""
    return *(-ord(char) for char in name), 1
