"""Loads the modules that Python and the libraries would import only at their first use.

``pip`` may replace or remove the installed files under a running node, so a node imports nothing once it is ready.
amfast's own modules need no entry here, because they import each other at the top.
"""

import codecs
from importlib import import_module
from typing import Final

_CODECS: Final = (
    "ascii",
    "cp1252",
    "idna",
    "latin-1",
    "punycode",
    "unicode-escape",
    "utf-16-be",
    "utf-16-le",
)
_MODULES: Final = (
    "_strptime",  # ssl reads the dates of certificates with it.
    "concurrent.futures.thread",  # The event loop resolves names in threads.
    "importlib.resources",  # zoneinfo searches the package tzdata for a zone that the system lacks.
    "tzdata",
)


def load() -> None:
    """Import the modules and codecs."""
    for name in _MODULES:
        import_module(name)
    for name in _CODECS:
        codecs.lookup(name)
