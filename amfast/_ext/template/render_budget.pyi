from collections.abc import Callable, Mapping
from typing import Any, TypeAlias, final

from typing_extensions import disjoint_base

_Outer: TypeAlias = tuple[list[str], int, int, int]
"""What is known of a rendering that waits for another."""

@disjoint_base
class RenderBudget:
    """What a rendering may still cost; a step is about a tenth of a microsecond."""

    left: int
    """Until somebody has to look."""
    rest: int
    """Steps that there are after ``left``."""
    depth: int
    """The depth of nested templates."""
    output: list[str] | None
    """What the rendering has put out; None while there is none."""
    counted: int
    """Its parts whose characters are in ``size``."""
    size: int
    varied: int
    """Grows when a template has asked for something that is not the same each time, such as the time."""

    def __init__(self, most: int, between: int) -> None:
        """``most`` is what one rendering may take, ``between`` the steps between two looks."""

    def enter(self, output: list[str]) -> _Outer | None:
        """Begin a rendering, which shares its steps with the one that asks for it, if there is any."""

    def leave(self, outer: _Outer | None) -> None:
        """End a rendering; ``outer`` is what ``enter`` gave."""

@final
class Run:
    """One rendering: where the text goes, what it is of, and what ``template`` finds."""

    definitions: Mapping[str, Any]
    dot: Any
    mark: object
    """Other renderings with the same one are of the same data; None makes one of its own."""
    output: list[str]

    def __init__(self, definitions: Mapping[str, Any], dot: object, mark: object) -> None: ...

@final
class Call:
    """A function as one place of a template calls it, which takes steps by what it is given and gives."""

    def __init__(
        self,
        steps: RenderBudget,
        function: Callable[..., Any],
        look: Callable[[], object],
        failure: Callable[[Exception], Exception],
        cost: int,
        rate: int,
        shows: bool,
    ) -> None:
        """``cost`` is what one call takes at least, ``rate`` what 16 characters of its arguments do.

        ``look`` is called when no steps are left, ``failure`` says what to raise for what the function raises.
        ``shows``: the result may be the text of a list, a map or a struct.
        """

    def __call__(self, *arguments: Any) -> Any: ...  # noqa: ANN401 - whatever the function takes and gives

@final
class Entry:
    """A template as one place of another one runs it.

    What it says of the dot of the whole rendering is kept with the definition, and said again while the ``mark`` of the
    run is the same.
    """

    def __init__(
        self,
        steps: RenderBudget,
        name: str,
        missing: Callable[[], object],
        look: Callable[[], object],
        too_deep: Callable[[], object],
        depth_max: int,
    ) -> None:
        """``missing`` and ``too_deep`` raise what is to be raised then; ``look`` is as for a call."""

    def check(self, run: Run) -> Any:  # noqa: ANN401 - both are the templates' own
        """The definition, which must be there and may still be entered."""

    def __call__(self, run: Run, dot: Any) -> None: ...  # noqa: ANN401 - both are the templates' own
