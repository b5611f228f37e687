"""Prints tables, JSON, labels and matchers as amtool does (docs/development/alertmanager/amtool.md, Output)."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import Any, Final

from amfast.model.errors import AmfastError
from amfast.model.json_text import encode_for_html

Columns = Mapping[str, Callable[[Any], str]]
"""The columns of a table: title, and a function from a value of the API to the cell."""

_GAP: Final = 2
_PART_VALUES: Final = 200


@contextmanager
def expected() -> Iterator[None]:
    """Turn errors that come from an unexpected answer of the API into one clear error."""
    try:
        yield
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        raise AmfastError(f"the node does not answer as Alertmanager does ({error!r})") from None


@contextmanager
def optional() -> Iterator[None]:
    """Drop a remark that cannot be worked out.

    The command has its result by then. If it failed after a change, a script would make the change again.
    """
    with suppress(AmfastError, MemoryError), expected():
        yield


def json_line(value: object) -> str:
    """A value in one line, as Go's ``encoding/json`` writes it."""
    return encode_for_html(value) + "\n"


def write_json_list(values: Sequence[object], write: Callable[[str], None]) -> None:
    """Write what :func:`json_line` gives, in parts, as the text of a long list takes much memory."""
    write("[")
    for first in range(0, len(values), _PART_VALUES):
        write("," * bool(first) + encode_for_html(values[first : first + _PART_VALUES])[1:-1])
    write("]\n")


def table(columns: Columns, values: Iterable[object], shown: Callable[[str], str]) -> str:
    """A table with a row for each value. ``shown`` prepares the text of each cell."""
    rows = [list(columns), *([shown(cell(value)) for cell in columns.values()] for value in values)]
    return aligned("".join("\t".join(row) + "\t\n" for row in rows))


def aligned(text: str) -> str:
    """Pad cells that end in tabs, as Go's ``text/tabwriter`` does.

    A column consists of cells in lines that follow one another. Every line but the last of a column continues after the
    cell. A vertical tab ends a cell as well, and a form feed ends a line and all columns.
    """
    return "\n".join(map(_padded, text.replace("\v", "\t").split("\f")))


def _padded(text: str) -> str:
    rows = [line.split("\t") for line in text.split("\n")]
    columns: list[list[list[str]]] = []
    """The columns that are not complete yet, with their lines."""
    for line in [*rows, [""]]:
        while len(columns) >= len(line):
            block = columns.pop()
            column = len(columns)
            width = max(len(cells[column]) for cells in block) + _GAP
            for cells in block:
                cells[column] = cells[column].ljust(width)
        for column in range(len(line) - 1):
            if column == len(columns):
                columns.append([])
            columns[column].append(line)
    return "\n".join(map("".join, rows))


def printable(text: str) -> str:
    """Replace control characters, with which a label or a receiver's answer could forge lines or drive the terminal."""
    if text.isprintable():
        return text
    return "".join(char if char.isprintable() else " " for char in text)


def lines(texts: Iterable[str]) -> str:
    """Each text as one printable line."""
    return "".join(f"{printable(text)}\n" for text in texts)


def labels(pairs: Mapping[str, str]) -> str:
    """``a="b" c="d"``, without escapes."""
    return " ".join(sorted(f'{name}="{value}"' for name, value in pairs.items()))


def matchers(specs: Iterable[Mapping[str, Any]]) -> list[str]:
    """Matchers of the API, each as one text."""
    from amfast.matching.matcher import MatchType, written  # noqa: PLC0415 - slow to load

    types = {
        (True, False): MatchType.EQUAL,
        (False, False): MatchType.NOT_EQUAL,
        (True, True): MatchType.REGEXP,
        (False, True): MatchType.NOT_REGEXP,
    }
    # Old versions of Alertmanager leave out isEqual.
    return [
        written(types[spec.get("isEqual", True), spec["isRegex"]], spec["name"], spec["value"])
        for spec in specs
    ]
