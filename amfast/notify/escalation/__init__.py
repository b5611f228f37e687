"""Escalation: a receiver with a ``min_age`` gets only the alerts that nobody has acknowledged for that long.

It joins the path at three points. ``stage.py`` is a stage that drops the alerts which are too young, and its extension
has the rules. ``group.py`` is a kind of group that flushes when an alert is old enough. ``ages.py`` counts the ages,
and ``shifts.py`` and ``primary_routes.py`` say what the other routes of an alert mean for them.
"""
