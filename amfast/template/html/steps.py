"""Runs recursive walks without using the stack: a walk is a generator that yields the walks it needs."""

from collections.abc import Generator
from typing import Any


def run[T](walk: Generator[Any, Any, T]) -> T:
    """Run a walk to its end, and return its result."""
    walks = [walk]
    outcome: T | None = None
    while True:
        try:
            step = walks[-1].send(outcome)
        except StopIteration as end:
            walks.pop()
            if not walks:
                result: T = end.value
                return result
            outcome = end.value
        else:
            walks.append(step)
            outcome = None
