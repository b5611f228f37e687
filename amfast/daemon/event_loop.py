"""Chooses the event loop of a node: uvloop's, or that of asyncio where uvloop is missing.

uvloop takes some names from ``inspect`` and ``ssl``. Here it gets stand-ins that do the same, so that these modules
need not run (see :mod:`amfast.lazy_import`).
"""

from __future__ import annotations

import _ssl
import asyncio
import inspect
import ssl
from collections.abc import Callable
from types import GeneratorType
from typing import Final

from amfast import lazy_import
from amfast.runtime import tls

_CO_COROUTINE: Final = 0x80
"""Marks the code of an ``async def``."""


def factory() -> Callable[[], asyncio.AbstractEventLoop] | None:
    """The function that makes the event loop; None for asyncio's own."""
    functions = {"isgenerator": _is_generator, "iscoroutinefunction": _is_coroutine_function}
    classes = {"SSLContext": _ssl._SSLContext, "create_default_context": _default_context}  # noqa: SLF001 - any context is one
    try:
        with lazy_import.standing_in(inspect, functions), lazy_import.standing_in(ssl, classes):
            import uvloop  # noqa: PLC0415 - not every platform has it
    except ImportError:
        return None
    return uvloop.new_event_loop


def _is_generator(given: object) -> bool:
    return isinstance(given, GeneratorType)


def _is_coroutine_function(given: object) -> bool:
    code = getattr(given, "__code__", None)
    return code is not None and bool(code.co_flags & _CO_COROUTINE)


def _default_context() -> ssl.SSLContext:
    context = tls.client_context()
    tls.trust(context, None)
    return context
