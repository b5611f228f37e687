"""Escapes values by their context, so that they cannot change the structure of HTML (Go's html/template)."""

from .escapers import ESCAPERS
from .rewriting import escape

__all__ = ["ESCAPERS", "escape"]
