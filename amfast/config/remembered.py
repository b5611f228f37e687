"""Lets a block of a configuration keep what is worked out from it, as a reload keeps the blocks that are unchanged."""

from collections.abc import Callable, Hashable
from functools import wraps
from typing import Any, cast


def remembered[Function: Callable[..., Any]](function: Function) -> Function:
    """Call a function of a block only once. It must read nothing but its arguments, and nobody may change its result.

    The result goes with the block, where a cache would keep the secrets of configurations that are long gone.
    """

    @wraps(function)
    def recall(block: object, *arguments: Hashable) -> object:
        results: dict[Hashable, object] | None = getattr(block, "_remembered", None)
        if results is None:
            object.__setattr__(block, "_remembered", results := {})
        key = (function, *arguments) if arguments else function
        if key not in results:
            results[key] = function(block, *arguments)
        return results[key]

    return cast("Function", recall)
