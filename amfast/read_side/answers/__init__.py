"""What a node answers for its whole cluster, and how it asks the other members.

Begin with ``members.py``, which asks the members and answers them. ``cluster_answers.py`` merges their explanations and
the states of their receivers. ``health_check.py`` collects their reports, from which ``health_check_findings.py``
concludes.

Entries of the notification log name their writer (``notify/log/writer.py``), and each node records those of its peers,
so a dead node's notifications stay known. Everything else is fetched when somebody asks, by a ``Question``
(``cluster/questions.py``).
"""
