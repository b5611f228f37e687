"""Command lines, parsed by Click.

Begin with ``declare.py``: a flag is a field of a frozen dataclass. ``flags.py`` declares those of the daemon,
``grammar.py`` teaches Click where Alertmanager's command lines differ, and ``texts.py`` has ``--version`` and its like.
"""
