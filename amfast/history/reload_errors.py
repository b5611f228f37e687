"""Withholds the errors of reloads that earlier versions have recorded, because these may quote a secret.

An entry says itself that its error is safe. Its age would not tell, as a node can go back to an earlier version.
"""

from __future__ import annotations

from typing import Any, Final

IS_SAFE: Final = "errorIsSafe"
"""This field is stored and sent to peers. The API leaves it out."""
_WITHHELD: Final = (
    "the reason is not shown, as an earlier version may have quoted a secret in it; see the log"
)


def without_unsafe_error(kind: str, fields: dict[str, Any]) -> dict[str, Any]:
    """Return the fields of an entry as they may leave this node."""
    if kind == "reloaded" and "error" in fields and fields.get(IS_SAFE) is not True:
        return fields | {"error": _WITHHELD}
    return fields
