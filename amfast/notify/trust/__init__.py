"""Says whether the node can trust its state of an alert. Begin with ``verdict.py``.

The other files collect the evidence: ``report_gaps.py`` for NOT_REPEATED and UNREACHED, ``restored_alerts.py`` for
STALE, and ``cold_start.py`` for INHIBITOR_AWAITED.
"""
