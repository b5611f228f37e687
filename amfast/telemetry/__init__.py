"""What a node tells unasked: the lines of its log (``logs.py``), events (``recorder/``) and spans (``tracing/``).

Metrics are not here, because each part has its own, in ``metrics()``.
"""
