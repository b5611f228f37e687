"""Escalation: a receiver with a ``min_age`` gets only the alerts that nobody has acknowledged for that long.

It joins the path at three points: ``stage.py`` has a stage that drops the alerts which are too young, and an extension
with the rules, and ``group.py`` has a kind of group that flushes when an alert is old enough. ``ages.py`` counts the
ages, and ``active_hours.py`` and ``primary_routes.py`` say how the other routes of an alert affect them.
"""
