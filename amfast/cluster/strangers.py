"""Judges whether the node at the address of a former member belongs to this cluster.

Without ``--cluster.label`` nothing in the protocol names a cluster, so the list of members of that node is all there is
to go by (docs/development/gossip.md, Members that go and come back).
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, Literal

from amfast._ext.gossip.swim import ALIVE, SUSPECT, Member
from amfast.cluster.address import format_address
from amfast.cluster.peers import FailedPeer, PeerTable

LABEL_HINT: Final = "give each cluster its own --cluster.label"


def judge(
    address: str, former: FailedPeer, listed: Sequence[Member], peers: PeerTable
) -> Literal["ours", "unsure", "stranger"]:
    """Judge the node at ``address``, which lists the members ``listed``, and where ``former`` was before."""
    others = [one for one in listed if _address(one) != address]
    if any(peers.knows(one.name, _address(one)) for one in others):
        return "ours"
    if not any(one.name == former.name and one.state == ALIVE for one in listed):
        return "stranger"
    # Two installations may use the same names, so a name alone counts only for a node that was merely cut off.
    is_alone = not any(one.state in (ALIVE, SUSPECT) for one in others)
    return "ours" if is_alone and not former.has_left else "unsure"


def is_looking_for_another(own: Member, listed: Sequence[Member], peers: PeerTable) -> bool:
    """Return whether a node that lists ``listed`` knows nobody of this cluster, and another name at this address."""
    return any(_address(one) == _address(own) and one.name != own.name for one in listed) and not any(
        peers.knows(one.name, _address(one)) for one in listed
    )


def _address(member: Member) -> str:
    return format_address(member.ip, member.port)
