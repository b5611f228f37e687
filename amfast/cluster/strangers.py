"""Judges whether the node at the address of a former member belongs to this cluster.

Without ``--cluster.label`` nothing in the protocol names a cluster, so the list of members of that node is all there is
to go by (docs/development/gossip.md, Members that go and come back).
"""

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
    companions = [member for member in listed if _address(member) != address]
    if any(peers.knows(member.name, _address(member)) for member in companions):
        return "ours"
    if not any(member.name == former.name and member.state == ALIVE for member in listed):
        return "stranger"
    # Two installations may use the same names, so a name alone counts only for a node that was merely cut off.
    is_alone = not any(member.state in (ALIVE, SUSPECT) for member in companions)
    was_cut_off = is_alone and not former.has_left
    return "ours" if was_cut_off else "unsure"


def is_looking_for_another(this_node: Member, listed: Sequence[Member], peers: PeerTable) -> bool:
    """Return whether a node that lists ``listed`` knows nobody of this cluster, and another name at this address."""
    expects_another = any(
        _address(member) == _address(this_node) and member.name != this_node.name for member in listed
    )
    return expects_another and not any(peers.knows(member.name, _address(member)) for member in listed)


def _address(member: Member) -> str:
    return format_address(member.ip, member.port)
