"""Describes a failed exchange for the log."""

import logging
import os


def describe(error: Exception) -> str:
    """Return why an exchange failed, in the same words for every event loop."""
    if isinstance(error, TimeoutError):
        return "timed out"
    if isinstance(error, OSError) and error.errno is not None and error.errno > 0:
        return os.strerror(error.errno)
    return getattr(error, "strerror", None) or str(error)


def warn_of_size(log: logging.Logger, error: Exception, **extra_attrs: str) -> None:
    """Warn that a peer has sent more than the limits of docs/reference/limits.md allow."""
    hint = "this node may lack silences and notify twice: expire silences, or lower --data.retention on all nodes"
    attrs = {**extra_attrs, "err": str(error), "hint": hint}
    log.warning("state of a peer is too large and was refused", extra={"attrs": attrs})
