"""Decides who may make a request.

Begin with ``guard.py``, which stands before every handler. ``policy.py`` turns a request into its user and grants,
``control.py`` keeps the rules in force and reports refusals, and ``origins.py`` handles requests of other web sites.
"""
