"""Escapes values by their context, so that they cannot change the structure of HTML (Go's html/template)."""

from amfast.template.html.escapers import ESCAPERS
from amfast.template.html.rewriting import escape

__all__ = ["ESCAPERS", "escape"]
