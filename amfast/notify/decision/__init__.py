"""Decides what is due, and takes in the answer. Nothing here waits or changes anything. Begin with ``rules.py``.

A rule is a function with a row in one of that file's tables. With ``--log.level=debug`` each decision is logged with
its reason.
"""
