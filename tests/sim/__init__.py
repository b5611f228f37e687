"""Simulates clusters of the compiled membership core on virtual time and a simulated network.

Begin with ``run.py``. It builds a ``GossipWorld`` (``world.py``), injects the faults of a scenario (``scenarios.py``),
and has ``checkers.py`` hold the nodes to the bounds of ``timing.py``. All chance comes from one seed, so every run can
be repeated. ``contract/`` runs whole nodes on the same network, and checks what they notify.
"""
