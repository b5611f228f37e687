"""What each command of ``amfast-load`` needs around its work: a loop, signals, and a folder for its report."""

import asyncio
import contextlib
import signal
import sys
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any

import uvloop

from amfast.model.errors import AmfastError


def make_folder(path: Path) -> None:
    try:
        path.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise AmfastError(f"cannot make the folder --report={path}: {error.strerror}") from None


def on_signals(stop: Callable[[], None], *, second_kills: bool = True) -> None:
    """Stop in order at the first signal, and at once at the second if ``second_kills``.

    The end of the terminal counts as a signal, unless ``nohup`` ignores it: servers must not be left running.
    """
    loop = asyncio.get_running_loop()
    numbers = [signal.SIGINT, signal.SIGTERM]
    if sys.platform != "win32" and signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:
        numbers.append(signal.SIGHUP)

    def first() -> None:
        for number in numbers:
            loop.remove_signal_handler(number)
        stop()

    for number in numbers:
        with contextlib.suppress(NotImplementedError):
            loop.add_signal_handler(number, first if second_kills else stop)


def in_loop[T](work: Coroutine[Any, Any, T]) -> T:
    return asyncio.run(work, loop_factory=uvloop.new_event_loop)


def show(text: str) -> None:
    sys.stdout.write(text)
    sys.stdout.flush()
