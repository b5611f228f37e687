"""The errors of templates, in Go's words."""

from typing import Final

from amfast.model.errors import AmfastError
from amfast.template import nodes, quoting
from amfast.template.values import FunctionError, LimitError, TooLongError

_SHOWN_MAX: Final = 4_000


class TemplateError(AmfastError):
    """A template that cannot be parsed or executed: ``template: NAME:LINE:COLUMN: executing "NAME" at <.X>: …``.

    A very long message is cut in its middle.
    """

    written = ""
    """This is the output that was rendered before the error."""
    source_name = ""
    """This is the name of the file. It is empty for a text of the configuration."""
    line: int | None = None
    column: int | None = None
    """Only an error of execution has a column."""
    unknown_function = ""
    is_over_limit = False
    """This is true if the rendering has passed a limit of work or length, which it may keep with fewer alerts."""
    overflow: str | None = None
    """If the text has become too long, this is what a function would have added to ``written``, as far as known."""

    def __init__(self, text: str) -> None:
        if len(text) > _SHOWN_MAX:
            text = f"{text[: _SHOWN_MAX // 2]} … {text[-_SHOWN_MAX // 2 :]}"
        super().__init__(text)
        self.reason = text
        """For an error of parsing, this is the message without its location."""


def parse_error(
    source_name: str, reason: str, line: int | None = None, unknown_function: str = ""
) -> TemplateError:
    """Return the error for a source that cannot be parsed."""
    location = source_name if line is None else f"{source_name}:{line}"
    prefix = f"template: {location}: "
    error = TemplateError(prefix + reason)
    error.source_name, error.line, error.unknown_function = source_name, line, unknown_function
    error.reason = error.reason[len(prefix) :]  # It is cut as the whole message is.
    return error


def at(tree: nodes.Tree, node: nodes.Node, message: str, cause: FunctionError | None = None) -> TemplateError:
    """Return the error for a failure while ``node`` of ``tree`` was executed."""
    before = tree.source[: node.position]
    start = before.rfind("\n") + 1
    line = before.count("\n") + 1
    column = len(quoting.bytes_of(before[start:]))
    location = f"{tree.parse_name}:{line}:{column}"
    error = TemplateError(
        f"template: {location}: executing {quoting.quote(tree.name)} at <{node}>: {message}"
    )
    error.source_name, error.line, error.column = tree.parse_name, line, column
    error.is_over_limit = isinstance(cause, LimitError)
    if isinstance(cause, TooLongError):
        error.overflow = cause.start
    return error
