"""Matchers, their grammar, and regular expressions.

Begin with ``matcher.py``, which has one condition on one label. ``matcher_index.py`` finds, among thousands of lists of
matchers, those that an alert fulfils. On the event loop a match has a budget (``budget.py``), and one that exceeds it
is repeated in a thread (``search_thread.py``). ``regions.py`` and ``samples.py`` are for alerts that have not fired.

**One engine decides every match** of an expression, in linear time (``_ext/matching/regex_search.pyx``). The index only
proposes candidates. It files each list under a label that an alert must have, a value before an expression, and
searches many expressions as their union, with the same engine.

A flush waits 10 s for a search in the thread, and then notifies. A list waits 1 s, and then shows the alert as
``unprocessed``.
"""
