"""Explains why somebody was notified of an alert, or was not, and what comes next.

Begin with ``explainer.py``, which collects the values of ``explanation.py``. What has happened comes from the
notification log and the history (``evidence.py``, ``past.py``). What comes next is found by dry runs of the node's own
pipeline (``notify/reading/``). ``sentences.py`` puts the values into words, and ``cluster.py`` adds what peers know.
"""
