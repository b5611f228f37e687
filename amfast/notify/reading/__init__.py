"""All that explain, the lists, acknowledging and the health check may know of delivery. Nothing here changes the node.

``receipts.py`` says what an integration has got, ``readers.py`` what waits or fails for a group, and ``health.py`` how
an integration is doing. ``health_watch.py`` says where that may have changed. ``forecast.py`` says what comes next, by
dry runs of the node's own pipeline.
"""
