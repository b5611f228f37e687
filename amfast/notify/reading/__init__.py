"""The read-only view of delivery for explain, the lists, acknowledgements and the health check.

``receipts.py`` says what an integration was notified of, ``readers.py`` what is queued or failing for a group, and
``health.py`` whether an integration is healthy. ``forecast.py`` says what comes next, by dry runs of the node's own
pipeline.
"""
