"""Packages that only some configurations need: they are extras of the installation."""

from __future__ import annotations

import sys

__all__ = ["way_to"]


def way_to(extra: str) -> str:
    """How to get what an extra consists of, as an error says it."""
    if __file__.startswith("/bundle/"):  # see packaging/program: nothing can be added to that
        return f"this program comes without it, amfast installed by pip can have it as the extra [{extra}]"
    # By this Python: for another one, pip would install the program that is called amfast on PyPI.
    return f"{sys.executable} -m pip install 'amfast[{extra}]'"
