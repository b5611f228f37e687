"""Builds the node from its parts, and starts, reloads and stops it.

Begin with ``app.py``, which connects the parts that ``parts.py`` builds from the flags. ``process.py`` runs it on an
event loop with signals, ``coordinator.py`` builds what a reload replaces, and ``maintenance.py`` has the periodic work.
``environment.py`` lists what the simulator replaces. Most other modules connect one feature that needs several parts,
as ``on_call.py`` does for acknowledgements.
"""
