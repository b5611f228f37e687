"""What a node answers for its whole cluster, and how it asks the other members.

Begin with ``members.py``, which asks the members and answers them. ``cluster_answers.py`` merges their explanations and
the states of their receivers. ``health_check.py`` collects their reports, from which ``health_check_findings.py``
concludes.
"""
