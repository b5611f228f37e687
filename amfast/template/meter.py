"""Limits what one rendering may cost, and pauses it, so that no template can stop the node.

A step is what the cheapest action costs, about a tenth of a microsecond. Generated code takes the steps of a block from
``until_check`` at its start; loops, templates and functions check whether there are any. Functions take theirs as
``_ext/template/render_budget.pyx`` says, and those that may run for long call :func:`spend` or :func:`pause` meanwhile.
"""

import sys
from collections.abc import Callable, Mapping
from operator import methodcaller
from typing import Final

from amfast._ext.template.render_budget import RenderBudget, length_from, running
from amfast.runtime.pausing import pause_point
from amfast.template.errors import at
from amfast.template.nodes import Node, Tree
from amfast.template.values import LimitError, TooLongError

STEPS_MAX: Final = 10_000_000
"""One rendering may take this many steps, including the renderings that it starts."""
STEPS_PER_ALERT: Final = 500
"""Each alert allows this many more, so that no group is too large for a template that reads each alert a few times."""
STEPS_PER_CHAR: Final = 10
"""Each character of the output allows this many more, so that a long list ends by its length, if at all."""
OUTPUT_MAX: Final = 16_000_000
"""One rendering may produce this many characters."""
OUTPUT_PER_BYTE: Final = 8
"""A payload or a mail may have this many more for each byte of its alerts' JSON, so that it can list them all."""
UNSTOPPED: Final = sys.maxsize
"""This stands for the length at which a rendering is stopped, if its caller can use a text of any length."""
DEPTH_MAX: Final = 400
"""Template calls may nest this deeply."""

_CHECK_INTERVAL: Final = 20_000
"""After this many steps the size of the output is checked, and the rendering pauses."""
_FUNCTION_ROOM_MIN: Final = 1 << 20
"""A function may give this many characters however short the text must be, as the template may print only a part."""
_SMALL_PART_CHARS: Final = 200
"""Parts of the output that are shorter on average are joined, because each takes some 60 bytes beside its text."""
_PIECE_CHARS: Final = 16_384
"""Even Python converts so many characters one by one in some milliseconds."""


class Meter(RenderBudget):
    """Counts what the current rendering has used.

    Steps are handed out in batches, from ``in_reserve`` to ``until_check``. Code that finds ``until_check`` used up
    calls :meth:`check_limits`.
    """

    __slots__ = ()

    def __init__(self) -> None:
        super().__init__(STEPS_MAX, _CHECK_INTERVAL)

    def vary(self) -> None:
        """Record that the output of the current rendering may differ next time, so that it is not reused."""
        self.varying_uses += 1

    def check_limits(self, tree: Tree, node: Node) -> None:
        """Refill ``until_check``. Raises TemplateError at ``node`` if no steps remain or the output is too long."""
        try:
            self.refill()
        except LimitError as error:
            raise at(tree, node, str(error), error) from None

    def refill(self) -> None:
        """Refill ``until_check``, and pause. Raises LimitError if no steps remain or the output is too long."""
        output = self.output or []
        added = length_from(output, self.parts_counted)
        self.size += added
        if self.size > self.size_max:
            self.parts_counted = len(output)
            raise TooLongError(f"the text is longer than {self.size_max} characters")
        if added < _SMALL_PART_CHARS * (len(output) - self.parts_counted):
            output[self.parts_counted :] = ["".join(output[self.parts_counted :])]
            self.vary()  # The templates under way no longer know where their own output begins.
        self.parts_counted = len(output)
        self.in_reserve += added * STEPS_PER_CHAR
        if self.in_reserve + self.until_check < 0:
            raise LimitError(f"the template takes too long (more than {STEPS_MAX} steps)")
        interval = min(_CHECK_INTERVAL, self.output_max, self.size_max)
        taken = min(self.in_reserve, interval - self.until_check)
        self.in_reserve -= taken
        self.until_check += taken
        pause()


def pause() -> None:
    """Let other work run, which may render with the same meter meanwhile."""
    meter: Meter | None = running()
    if meter is None:
        pause_point()
        return
    state = meter.set_aside()
    try:
        pause_point()
    finally:
        meter.take_up(state)


def spend(steps: int) -> None:
    """Charge the rendering under way, if there is one, from within a function. Raises LimitError."""
    meter: Meter | None = running()
    if meter is not None:
        meter.until_check -= steps
        if meter.until_check < 0:
            meter.refill()


def function_room() -> int:
    """Return how many characters a function may give in the rendering under way."""
    meter: Meter | None = running()
    if meter is None:
        return _FUNCTION_ROOM_MIN
    return min(max(meter.size_max, _FUNCTION_ROOM_MIN), meter.output_max)


def in_pieces(convert: Callable[[str], str], text: str) -> str:
    """Convert a text, with pauses if it is long. ``convert`` must look at one character or ``%41`` at a time."""
    if len(text) <= _PIECE_CHARS:
        return convert(text)
    pieces = []
    start = 0
    while start < len(text):
        end = start + _PIECE_CHARS
        percent = text.rfind("%", end - len("41"), end)
        end = end if percent < 0 else percent
        pieces.append(convert(text[start:end]))
        start = end
        pause()
    return "".join(pieces)


def translated(text: str, table: Mapping[int, str]) -> str:
    """Replace the characters of a text by a table, with pauses if it is long."""
    return in_pieces(methodcaller("translate", table), text)
