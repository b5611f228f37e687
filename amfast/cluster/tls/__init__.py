"""Carries all gossip over TLS, for ``--cluster.tls-config``. Packets then travel by TCP too, in frames.

Begin with ``network.py``. ``inbound.py`` accepts connections, ``outbound.py`` dials them, and ``pool.py`` keeps one
open to each address for its packets.
"""
