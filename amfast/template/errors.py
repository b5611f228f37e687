"""The errors of templates, in Go's words."""

from __future__ import annotations

from typing import Final

from amfast.model.errors import AmfastError
from amfast.template import nodes, quoting

_SHOWN_MAX: Final = 4_000


class TemplateError(AmfastError):
    """A template that cannot be parsed or executed: ``template: NAME:LINE:COLUMN: executing "NAME" at <.X>: …``.

    A very long message is cut in its middle.
    """

    written = ""
    """This is the output that was rendered before the error."""

    def __init__(self, text: str) -> None:
        if len(text) > _SHOWN_MAX:
            text = f"{text[: _SHOWN_MAX // 2]} … {text[-_SHOWN_MAX // 2 :]}"
        super().__init__(text)


def at(tree: nodes.Tree, node: nodes.Node, message: str) -> TemplateError:
    """Return the error for a failure while ``node`` of ``tree`` was executed."""
    before = tree.source[: node.position]
    start = before.rfind("\n") + 1
    line = before.count("\n") + 1
    column = len(quoting.bytes_of(before[start:]))
    location = f"{tree.parse_name}:{line}:{column}"
    return TemplateError(f"template: {location}: executing {quoting.quote(tree.name)} at <{node}>: {message}")
