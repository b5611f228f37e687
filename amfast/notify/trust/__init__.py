"""Says whether the node can trust the state that it has of an alert. Begin with ``verdict.py``.

The other files collect the evidence: ``report_gaps.py`` knows which reports may be missing, ``restored_alerts.py`` what
speaks against an alert from disk, and ``cold_start.py`` which inhibiting alerts may not have arrived yet.
"""
