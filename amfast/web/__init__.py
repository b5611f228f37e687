"""Serves the API, ``/metrics`` and the web UI.

Begin with ``route_table.py``, which declares every route with its handler and permission. A request passes these:

1. ``server/`` reads it from a connection into a ``WebRequest`` (``message.py``).
2. ``access/guard.py`` finds out who the client is, and refuses it if it lacks the route's permission.
3. ``site.py`` finds the handler, and wraps it in limits, metrics and tracing.
4. The handler, mostly in ``api/``, reaches the rest of the node through the interfaces of ``ports.py``.

A handler returns a ``Response`` if it can answer at once, which costs no task, and otherwise an awaitable. Prometheus
sends the same head again and again, so the wrapped handler is cached with the head, in ``WebRequest.answers``.

The web UI is in ``ui/``: plain ES modules, in a folder for each view. Behind a balancer it may reach another node with
each request, so ``api/own_changes.py`` has a node wait for what that browser has changed.
"""
