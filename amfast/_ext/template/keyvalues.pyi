from collections.abc import Iterable, Mapping
from typing import Any, final

@final
class Pair:
    """A label or an annotation."""

    name: str
    value: str
    def __init__(self, name: str, value: str) -> None: ...

def sorted_names(labels: Mapping[str, str]) -> list[str]:
    """The names in order, ``alertname`` before all others."""

def sorted_pairs(labels: Mapping[str, str]) -> list[Pair]:
    """The same with the values."""

def sorted_values(labels: Mapping[str, str]) -> list[str]:
    """The values alone."""

def with_status(alerts: Iterable[Any], status: str) -> list[Any]:
    """Those of the alerts that have the status."""
