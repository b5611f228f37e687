"""The fallback: another receiver is notified when a notification does not arrive (docs/reference/delivery.md).

The integrations of the receiver itself are the *primaries*. Each integration of the fallback has entries of its own in
the notification log, and reconcilers like any other. They differ only in their start condition (``reconciler.py``) and
in the alerts that they select (``rules.py``). Begin with ``pipeline.py``.
"""
