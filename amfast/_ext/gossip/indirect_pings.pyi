"""Pings made for others, until they are answered or their time is over.

See docs/alertmanager/gossip.md, Pings for others.
"""

from typing import final

@final
class IndirectPings:
    """Used from Cython only; see indirect_pings.pxd."""
