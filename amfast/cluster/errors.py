"""Describes a failed exchange for the log."""

from __future__ import annotations

import os


def describe(error: Exception) -> str:
    """Return why an exchange failed, in the same words for every event loop."""
    if isinstance(error, TimeoutError):
        return "timed out"
    if isinstance(error, OSError) and error.errno is not None and error.errno > 0:
        return os.strerror(error.errno)
    return getattr(error, "strerror", None) or str(error)
