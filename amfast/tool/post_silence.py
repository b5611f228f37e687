"""Posts silences to a node."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Final

from amfast.tool import formats
from amfast.tool.api import Api

_POSTED: Final = ("id", "annotations", "comment", "createdBy", "endsAt", "matchers", "startsAt")
"""The fields of a silence that are posted. The node computes the others."""


def post(api: Api, silence: Mapping[str, Any]) -> str:
    """Add or change a silence. Gives the ID that it has then. Raises AmfastError."""
    taken = {name: value for name, value in silence.items() if name in _POSTED}
    with formats.expected():
        return str(api.post("/silences", taken)["silenceID"])
