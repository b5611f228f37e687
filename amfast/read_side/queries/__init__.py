"""The read side of the API: lists, counts and summaries of the alerts and groups of this node.

Begin with ``alert_queries.py``, which the handlers of the API call. It drives the compiled listings in steps, and
``mutes.py`` tells them what mutes an alert. ``group_summary.py`` makes the summary that the web UI shows, and
``problem_rows.py`` explains how groups become its rows.
"""
