"""Pure functions that decide what is due, and record the outcome of an attempt. Begin with ``rules.py``.

With ``--log.level=debug`` each decision is logged with its reason.
"""
