"""Matchers, their grammar, and regular expressions.

Begin with ``matcher.py``, which has one condition on one label. ``matcher_index.py`` finds, among thousands of lists of
matchers, those that an alert fulfils. On the event loop a match has a budget (``budget.py``), and one that exceeds it
is repeated in a thread (``search_thread.py``). ``regions.py`` and ``samples.py`` are for alerts that have not fired.
"""
