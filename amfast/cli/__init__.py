"""Declares and parses command lines, with the grammar and the errors of Alertmanager's.

Begin with ``declare.py``: a flag is a field of a dataclass. ``flags.py`` declares those of the daemon, ``grammar.py``
parses arguments against such declarations, and ``texts.py`` makes help and completion of them.
"""
