"""Lets plain functions pause, however deep in their calls they are.

A template is rendered by ``texts.text(...)``, which is no coroutine, and may take seconds for a large group. So the
attempt runs under :func:`with_pauses`, on a stack of its own (a greenlet). The rendering calls :func:`pause_point`
every few milliseconds. That leaves the stack as it is, awaits the clock's pause in the attempt's task, and comes back.
It is one thread, so other work runs only at those points, and a cancellation is raised there as at any ``await``.
"""

import threading
import types
from collections.abc import Awaitable, Callable, Coroutine, Generator
from functools import partial
from typing import Any, Final, cast

from greenlet import getcurrent, greenlet

_PAUSED: Final = object()


class _Stack(greenlet):
    """Runs one piece of work after the other, because a new stack costs as much as a small message."""

    def __init__(self) -> None:
        super().__init__()
        self.work: list[Callable[[], Any]] = []
        self.results: list[Any] = []
        self.is_reusable = type(getcurrent()) is not _Stack
        """A stack inherits the depth of calls at its start. If stacks begat stacks, that would reach Python's limit."""

    def run(self) -> None:
        # No local variable holds work or result, which an idle stack would keep alive. An error ends the stack.
        while self.work:
            self.results.append(self.work.pop()())
            cast("greenlet", self.parent).switch(None)


class _Spare(threading.local):
    """The idle stack of each thread."""

    stack: _Stack | None = None


_spare: Final = _Spare()


def pause_point() -> None:
    """Let other work run if it is its turn. This does nothing unless :func:`steps_of` runs the caller."""
    current = getcurrent()
    if type(current) is _Stack:
        cast("greenlet", current.parent).switch(_PAUSED)


def steps_of[T](work: Callable[[], T]) -> Generator[None, None, T]:
    """Run a function, and yield at each of its pause points. What is thrown into the generator is raised there."""
    stack, _spare.stack = _spare.stack or _Stack(), None
    stack.work.append(work)
    resume: Callable[[], object] = stack.switch
    try:
        while True:
            stack.parent = caller = getcurrent()
            stack.gr_context = caller.gr_context
            if resume() is not _PAUSED:
                break
            try:
                yield
            except BaseException as error:  # noqa: BLE001 - it is raised again in the work
                resume = partial(stack.throw, error)
            else:
                resume = stack.switch
    finally:
        del work, resume  # Either may hold an error, which would form a cycle with this frame.
    stack.gr_context = None
    if stack.is_reusable and _spare.stack is None:
        _spare.stack = stack
    else:
        stack.switch()  # A suspended greenlet refers to itself, and is never freed. Without work it ends.
    return cast("T", stack.results.pop())


@types.coroutine
def with_pauses[T](
    coroutine: Coroutine[Any, Any, T],
    pause: Callable[[], Awaitable[None]],
    on_wait: Callable[[], None] | None = None,
) -> Generator[Any, Any, T]:
    """Await a coroutine, and await ``pause`` at each pause point of the functions that it calls.

    ``on_wait`` is called whenever the coroutine itself waits for something.
    """
    steps = steps_of(partial(_advanced, coroutine.send, None))
    while True:
        try:
            next(steps)
            while True:
                try:
                    yield from pause().__await__()
                except BaseException as error:  # noqa: BLE001 - it is raised again at the pause point
                    steps.throw(error)
                else:
                    next(steps)
        except StopIteration as end:
            has_ended, outcome = end.value
        if has_ended:
            return cast("T", outcome)
        if on_wait is not None:
            on_wait()
        try:
            steps = steps_of(partial(_advanced, coroutine.send, (yield outcome)))
        except BaseException as error:  # noqa: BLE001 - it is raised again in the coroutine
            steps = steps_of(partial(_advanced, coroutine.throw, error))
        finally:
            del outcome  # A future that has failed holds its error, which would form a cycle with this frame.


def _advanced(resume: Callable[[Any], Any], given: object) -> tuple[bool, Any]:
    """Run a coroutine until it waits. Return whether it has ended, and its result or what it waits for."""
    try:
        return False, resume(given)
    except StopIteration as end:
        return True, end.value
    finally:
        del given  # An error that passes through would form a cycle with this frame.
