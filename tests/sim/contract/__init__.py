"""Simulates clusters of whole nodes, to test what docs/reference/delivery.md promises.

Begin with ``run.py``. From a seed it draws settings and alerts (``draw.py``) and faults (``faults.py``), and lets them
act on a ``ContractWorld`` (``world.py``), whose nodes run the daemon's own code. The checkers see every notification
and are polled each virtual second. Their bounds are the formulas of ``promises.py``.
"""
