"""Decides who may make a request.

Begin with ``guard.py``, which stands before every handler. ``policy.py`` turns a request into its user and grants,
``control.py`` keeps the rules in force and reports refusals, and ``origins.py`` handles requests of other web sites.

The guard holds the grants (``model/permission.py``) against the permission of the route, and the handlers that change
silences check the scopes. Heads are cached for all connections, so a decision is remembered only for a head and a
client together.

On the gossip port, ``daemon/member_rights.py`` decides every question, by its topic and by the fields that the member
announces. A batch of updates needs no right, because anybody can gossip the same.
"""
