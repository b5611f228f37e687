"""Shared alerts: their messages, the times of their reports, and the comparison with those of a peer.

Begin with ``Record`` in ``records.pxd``, which is what peers exchange. ``reports.pyx`` describes this node's alerts
as records, ``copies.pyx`` merges those of a peer, and ``saved.pyx`` keeps resolutions over a restart.
"""
