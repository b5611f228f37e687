"""The evidence on whether the node can trust its state of an alert. ``stages/trust.py`` gives the verdict.

``report_gaps.py`` collects it for NOT_REPEATED and UNREACHED, ``restored_alerts.py`` for STALE,
and ``cold_start.py`` for INHIBITOR_AWAITED.
"""
