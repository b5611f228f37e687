"""Keeps the latest state of every alert, and reports new ones to routing and inhibition.

Begin with ``store.py``, which stands in front of the compiled table and parser of ``_ext/alerts/``. ``episodes.py``
looks up since when an alert has fired, ``recent.py`` knows the changes that have to reach the disk at once, and
``memory/admission.py`` decides which new alerts are taken.
"""
