"""Reads a file into nodes, and lists all errors in it by line and column."""

from typing import Final

from amfast.config import syntax_errors
from amfast.config.compose import YamlError, compose
from amfast.config.cursor import is_null, is_template
from amfast.config.nodes import Mapping, Node, Scalar
from amfast.model.errors import ConfigError
from amfast.model.goquote import quote

_PROBLEMS_MAX: Final = 50
"""The most errors that are listed. A file with more has one cause for all of them."""
_LINE_MAX: Final = 500
"""The most characters of one line, because errors quote the file."""
_QUOTED_CHARS: Final = 40
"""Errors that cut a value quote so much of it."""


def document(data: bytes, name: str, tagged: list[Node] | None = None) -> Node:
    """The first YAML document; an empty mapping if there is none. ``tagged`` is for ``compose``. Raises ConfigError."""
    try:
        root = compose(data, tagged=tagged)
    except YamlError as error:
        raise ConfigError(f"{name}:{error.line}:{error.column}: {error}") from None
    if root is not None and is_template(root):
        unfilled = "the file is a template: use what Ansible, Helm or the like make of it"
        raise ConfigError(f"{name}:{root.line}:{root.column}: {unfilled}")
    if root is None or is_null(root):
        return Mapping([], 1, 1)
    return root


def lines_of(name: str, problems: list[tuple[Node, str]]) -> list[str]:
    """One line for each error, in the order of the file, without repetitions."""
    problems = sorted(problems, key=lambda problem: (problem[0].line, problem[0].column))
    lines = list(dict.fromkeys(f"{name}:{_with_position(node, text)}" for node, text in problems))
    if len(lines) > _PROBLEMS_MAX:
        lines[_PROBLEMS_MAX:] = [f"{name}: and {len(lines) - _PROBLEMS_MAX} more"]
    return [_printable(line[:_LINE_MAX]) for line in lines]


def _printable(line: str) -> str:
    return "".join(char if char.isprintable() else " " for char in line)


def _without_secret(node: Node, text: str) -> str:
    """An error without the quotations of its value, if that may be secret."""
    if isinstance(node, Scalar) and node.may_be_secret and node.text:
        for quotation in (repr(node.text), repr(node.text[:_QUOTED_CHARS]), quote(node.text)):
            text = text.replace(quotation, "…")
        return text.replace(f"write [{node.text}]", "write […]")
    return text


def _with_position(node: Node, text: str) -> str:
    """Line, column and text of an error.

    If the value contains a character that only looks like a space, that character is reported instead.
    """
    slip = syntax_errors.stray(node.text) if isinstance(node, Scalar) else None
    if slip is None:
        return f"{node.line}:{node.column}: {_without_secret(node, text)}"
    offset, message = slip
    return f"{node.line}:{node.column + offset}: {message}"
