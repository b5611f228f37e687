from collections.abc import Callable, Mapping
from typing import Any, final

from typing_extensions import disjoint_base

type _Outer = tuple[list[str], int, int, int, int]
"""The saved state of a rendering that waits for a nested one."""

@disjoint_base
class RenderBudget:
    """The remaining budget of a rendering, in steps of about a tenth of a microsecond."""

    until_check: int
    """The steps until the next check of the limits."""
    in_reserve: int
    """The steps that remain after ``until_check``."""
    depth: int
    """The depth of nested templates."""
    output: list[str] | None
    """The output of the rendering, or None outside of a rendering."""
    parts_counted: int
    """The number of parts of the output whose characters are counted in ``size``."""
    size: int
    size_max: int
    """The number of characters beyond which the rendering is stopped."""
    output_max: int
    """The number of characters that it may have, even if it is stopped earlier."""
    scope: Any
    """What the functions of templates need to know of the rendering. The renderer sets it."""
    varying_uses: int
    """This number grows when a template uses a value that is not the same each time, such as the current time."""

    def __init__(self, steps_max: int, check_interval: int) -> None:
        """``steps_max`` is the budget of one rendering, and ``check_interval`` the steps between two checks."""

    def enter(self, output: list[str], stop_at: int, output_max: int, steps_max: int) -> _Outer | None:
        """Begin a rendering, with the usual steps if ``steps_max`` is 0. A nested one shares those of the outer one."""

    def leave(self, outer: _Outer | None) -> None:
        """End a rendering. ``outer`` is what ``enter`` returned."""

    def set_aside(self) -> object:
        """Return the state of the rendering under way, and become free for another one."""

    def take_up(self, state: object) -> None:
        """Go on with a rendering that was set aside."""

def running() -> Any:  # noqa: ANN401 - the subclass that the templates use
    """Return the budget of the rendering under way, or None."""

@final
class RenderRun:
    """One rendering: its output, its data, and the definitions that ``template`` can call."""

    definitions: Mapping[str, Any]
    dot: Any
    mark: object
    """Renderings with the same mark have the same data. None gives the run a mark of its own."""
    output: list[str]

    def __init__(self, definitions: Mapping[str, Any], dot: object, mark: object) -> None: ...

@final
class FunctionCallSite:
    """One call site of a function in a template, which charges steps by the size of arguments and result."""

    def __init__(
        self,
        budget: RenderBudget,
        function: Callable[..., Any],
        check_limits: Callable[[], object],
        failure: Callable[[Exception], Exception],
        cost: int,
        rate: int,
        shows: bool,
    ) -> None:
        """``cost`` is the least that a call costs, and ``rate`` is the cost of 16 characters of its arguments.

        ``check_limits`` is called when no steps are left. ``failure`` converts the function's exceptions.
        ``shows`` means that the result may be the text of a list, a map or a struct.
        """

    def __call__(self, *arguments: Any) -> Any: ...  # noqa: ANN401 - whatever the function takes and gives

@final
class TemplateCallSite:
    """One call site of a template in another template.

    Its output for the dot of the whole rendering is cached with the definition, and reused while the run's ``mark``
    stays the same.
    """

    def __init__(
        self,
        budget: RenderBudget,
        name: str,
        missing: Callable[[], object],
        check_limits: Callable[[], object],
        too_deep: Callable[[], object],
        depth_max: int,
    ) -> None:
        """``missing`` and ``too_deep`` raise their errors. ``check_limits`` is called when no steps are left."""

    def check(self, run: RenderRun) -> Any:  # noqa: ANN401 - both are the templates' own
        """Return the definition. Raises if it is missing or the nesting is too deep."""

    def __call__(self, run: RenderRun, dot: Any) -> None: ...  # noqa: ANN401 - both are the templates' own

def length_from(output: list[str], start: int) -> int:
    """Return the length of the parts from ``start`` on. A long text may be among them too often to be joined."""
