"""Tracks pings that are made on behalf of other members, until they are answered or time out.

See docs/development/alertmanager/gossip.md, Pings for others.
"""

from typing import final

@final
class IndirectPings:
    """The pending indirect pings. Only compiled modules use this class, through indirect_pings.pxd."""
