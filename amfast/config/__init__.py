"""Reads the configuration files: YAML in, a frozen and checked configuration out.

Begin with ``load.py``, which takes a file through three steps:

1. ``compose.py`` turns the text into nodes that know their line and column.
2. ``schema.py`` reads the nodes into blocks. A block is a frozen dataclass with one field for each key, and the kind
   of a field (``kinds.py``, ``containers.py``) reads and prints its value. A ``YamlCursor`` (``cursor.py``) points at
   the node that is being read. Errors are reported to it and not raised, so that one reading finds them all.
3. The blocks become the ``Config`` of ``types.py``, which the rest of the program uses.

``tree.py`` declares the top level of ``alertmanager.yml``, ``extra.py`` that of ``amfast.yml``, and ``receivers/`` the
integrations. To add a key, add a field to its block. The docstring of a block is printed in the manual.

From that field also come the key's printing, the JSON Schema and the reference.
"""
