"""``amfast-load`` sends alerts to any Alertmanager as Prometheus servers do, and measures the answers.

Begin with ``command.py``. The flags become a ``Plan``, which ``run.py`` carries out: ``sender.py`` decides what is sent
and when, ``client.py`` sends it, ``tally.py`` counts the answers, and ``report.py`` writes them up. ``pairs.py``
compares two servers under the same load. ``paging.py`` refuses nodes that may page people.
``outage/`` is a command of its own, which judges notifications.
"""
