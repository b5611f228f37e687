from collections.abc import Mapping
from typing import final

@final
class Pair:
    """A label or an annotation."""

    name: str
    value: str
    def __init__(self, name: str, value: str) -> None: ...

def sorted_names(labels: Mapping[str, str]) -> list[str]:
    """Return the names in order, with ``alertname`` before all others."""

def sorted_pairs(labels: Mapping[str, str]) -> list[Pair]:
    """Return the pairs in the order of their names, with ``alertname`` first."""

def pairs_text(labels: Mapping[str, str], layout: tuple[str | bool, ...]) -> str:
    """Write the layout for each of the sorted pairs. In it, False stands for the name and True for the value."""

def sorted_values(labels: Mapping[str, str]) -> list[str]:
    """Return the values in the order of their names, with that of ``alertname`` first."""
