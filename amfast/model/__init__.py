"""The values that all parts of the node share, and the protocols through which the parts see each other's data.

Begin with ``labels.py``, ``alert.py`` and ``silence.py``. ``flush_alerts.py`` and ``notification.py`` have what a flush
hands to a receiver. Times are nanoseconds since 1970 (``timestamp.py``).
"""
