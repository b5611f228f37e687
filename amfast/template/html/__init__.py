"""Escapes values by their context, so that they cannot change the structure of HTML (Go's html/template).

Begin with ``rewriting.py``. It has ``walk.py`` find the context (``context.py``) of each action, by reading the text
before it with ``transitions.py``. ``pipelines.py`` then appends the ``escapers.py`` that this context needs.
"""

from amfast.template.html.escapers import ESCAPERS
from amfast.template.html.rewriting import escape

__all__ = ["ESCAPERS", "escape"]
