"""Keeps the peers that were seen and are gone now (docs/development/gossip.md, Members that go and come back)."""

from collections.abc import Iterable, Mapping
from enum import IntEnum, auto
from typing import NamedTuple

from msgspec import Struct

from amfast.cluster.address import is_loopback, parse_ip, split_host_port

FAILED_MAX = 1024
"""The table keeps at most this many missing peers, because anybody who reaches the port can invent peers.

Beyond that, the peer that has been missing longest is dropped.
"""

_US = 1_000_000


class _AddressNeed(IntEnum):
    """Whether the cluster needs an answer from an address of ``--cluster.peer`` at which no member has been."""

    SPARE = auto()
    IN_DOUBT = auto()
    """Its host name leads to one member. It may be another address of that member, or a node that is down."""
    NEEDED = auto()


class FailedPeer(Struct):
    """A peer to retry. Its name is empty if it has never joined."""

    name: str
    since_us: int
    has_left: bool = False
    """This is true if the peer announced its leave, and false if it stopped answering."""
    is_replaced: bool = False
    is_hearsay: bool = False
    """It was a member before this node, and has never answered it. So this node may be its successor."""
    strangers: int = 0
    """So many retries have found a node of another cluster at the address."""


class Absent(NamedTuple):
    """A peer that is not a member now. Its name is empty if it has never joined."""

    name: str
    address: str
    since_us: int
    has_left: bool
    is_missing: bool
    """This is false for a member that was taken out in order, and for an address that may be one of a member."""


class PeerTable:
    """The peers that are gone by ``ip:port``, oldest first. Times are monotonic microseconds."""

    def __init__(self) -> None:
        self.failed: dict[str, FailedPeer] = {}
        self.joined_total = self.left_total = self.updated_total = 0
        self._alive: dict[str, str] = {}
        self._members: dict[str, str] = {}
        """This has the address of each live member. After a restart under a new name, two have the same for a time."""
        self._own_address = ""
        self._answering: set[str] = set()
        """These addresses have answered when they were last dialled, and are not what their nodes advertise."""
        self._heard: dict[tuple[str, str], int] = {}
        """By name and address of a member, :attr:`joined_total` at its last answer to a probe."""
        self._hearsay: set[str] = set()
        """These live members were there before this node, and have not answered it yet."""
        self._newcomers: dict[str, int] = {}
        """By the name of a live member that has taken nobody's place, :attr:`joined_total` when it joined."""
        self._resolved: dict[str, frozenset[str]] = {}
        """This has the addresses to which each ``--cluster.peer`` resolved last."""
        self._configured: frozenset[str] = frozenset()
        self._dropped: dict[str, int] = {}
        """This has the addresses that the peers no longer resolve to, each with the number of addresses before."""
        self._size_at_answer: dict[str, int] = {}
        """By configured address, how many of them there were when its member last answered a probe."""

    def expect(self, addresses: Iterable[str], own_address: str, now_us: int) -> None:
        """Count the initial peers as missing until they join, except host names, this node and members."""
        self._own_address = own_address
        for address in addresses:
            host, _ = split_host_port(address, "--cluster.peer")
            is_known = address == own_address or address in self._alive or address in self.failed
            if not is_known and parse_ip(host) is not None:
                self._fail(address, FailedPeer("", now_us))

    def configure(self, resolved: Mapping[str, Iterable[str]]) -> bool:
        """Record the addresses of the configured peers, and return whether they have changed.

        A peer that did not resolve keeps its earlier ones.
        """
        previous_addresses = self._configured
        self._resolved |= {peer: frozenset(addresses) for peer, addresses in resolved.items() if addresses}
        self._configured = frozenset[str]().union(*self._resolved.values())
        self._answering &= self._configured
        # For a time, a host name may have the addresses of both a dead member and its successor.
        size = len(previous_addresses)
        candidates = self._dropped | {
            address: min(size, self._size_at_answer.get(address, size)) for address in previous_addresses
        }
        for address in previous_addresses - self._configured:
            self._size_at_answer.pop(address, None)
        self._dropped = {
            address: count
            for address, count in candidates.items()
            if address not in self._configured and (address in self._alive or address in self.failed)
        }
        return self._configured != previous_addresses

    def addresses(self, peer: str) -> frozenset[str]:
        """Return the addresses to which a ``--cluster.peer`` resolved last."""
        return self._resolved.get(peer, frozenset())

    def is_configured(self, address: str) -> bool:
        """Return whether a ``--cluster.peer`` resolves to the address."""
        return address in self._configured

    def is_missing(self, address: str) -> bool:
        """Return whether the cluster lacks the failed peer at an address, which was neither replaced nor removed."""
        peer = self.failed[address]
        if peer.is_replaced:
            return False
        if address in self._configured:
            return bool(peer.name) or self._is_needed(address)
        if peer.has_left or peer.is_hearsay or not peer.name:
            return False
        # The peer has died. It is replaced if its host name has other addresses now, and no fewer.
        return address not in self._dropped or len(self._configured) < self._dropped[address]

    def is_spare(self, address: str) -> bool:
        """Return whether each ``--cluster.peer`` that has an address is known to be in the cluster without it."""
        return self._need_of(address) is _AddressNeed.SPARE

    def _is_needed(self, address: str) -> bool:
        return self._need_of(address) is _AddressNeed.NEEDED

    def _need_of(self, address: str) -> _AddressNeed:
        of_peers = [addresses for addresses in self._resolved.values() if address in addresses]
        if of_peers and self._is_own_loopback(address):
            return _AddressNeed.SPARE
        return max((self._need_among(address, each) for each in of_peers), default=_AddressNeed.NEEDED)

    def _is_own_loopback(self, address: str) -> bool:
        """Many systems resolve their own name to the loopback, where the node may not listen."""
        (ip, port), (own_ip, own_port) = _parsed(address), _parsed(self._own_address or address)
        return port == own_port and is_loopback(ip) and not is_loopback(own_ip)

    def _need_among(self, address: str, addresses: frozenset[str]) -> _AddressNeed:
        """Judge by the other addresses of a host name, which may be those of one node or of all."""
        present = self._present(addresses)
        of_family = {other for other in present if other.startswith("[") == address.startswith("[")}
        if not of_family:
            return _AddressNeed.SPARE if present else _AddressNeed.NEEDED
        leads_to_one = 1 in (len(of_family), len(of_family & self._alive.keys()))
        # A node that is alone takes its name for one of all nodes, since it was given peers.
        return _AddressNeed.IN_DOUBT if leads_to_one and len(self._alive) > 1 else _AddressNeed.NEEDED

    def _present(self, addresses: Iterable[str]) -> set[str]:
        return {address for address in addresses if address in self._alive or address in self._answering}

    def in_reach(self) -> list[str]:
        """Return the configured peers that lead to a member, and those of their addresses that do."""
        peers = {peer for peer, addresses in self._resolved.items() if self._present(addresses)}
        return sorted(peers | self._present(self._configured))

    def missing_count(self) -> int:
        """Return how many peers the cluster lacks."""
        return sum(map(self.is_missing, self.failed))

    def absent(self, unreachable: Mapping[str, int]) -> list[Absent]:
        """Return the failed peers that were not replaced, and the others of ``unreachable`` that are not spare."""
        gone = [
            Absent(peer.name, address, peer.since_us, peer.has_left, self.is_missing(address))
            for address, peer in self.failed.items()
            if self.is_missing(address) or (peer.has_left and not peer.is_replaced)
        ]
        accounted = {
            address
            for address, peer in self.failed.items()
            if peer.name or self._need_of(address) is not _AddressNeed.IN_DOUBT
        }
        accounted |= self._alive.keys() | self._answering
        return gone + [
            Absent("", address, since_us, has_left=False, is_missing=self._is_needed(address))
            for address, since_us in unreachable.items()
            if accounted.isdisjoint({address, *self._resolved.get(address, ())})
            and not self.is_spare(address)
        ]

    def joined(self, name: str, address: str) -> bool:
        """Record that a member joined, and return whether it is back after a leave or a death."""
        self.joined_total += 1
        former = self.failed.pop(address, None)
        former_name = "" if former is None else former.name
        predecessor = self._alive.get(address, former_name)
        self._alive[address] = name
        self._members[name] = address
        moved = [peer for peer in self.failed.values() if peer.name == name and not peer.is_replaced]
        for peer in moved:
            if predecessor in ("", name) or (former is not None and former.is_replaced):
                peer.is_replaced = True
            else:  # The member has moved to the address of another one, which is now the one that is gone.
                peer.name = predecessor
        if not (former or predecessor or moved):
            self._take_vacant_place(name)
        return bool(former_name or moved)

    def _take_vacant_place(self, name: str) -> None:
        """Have a new name at a new address replace a missing member, first one that has left in order."""
        vacant = [
            peer
            for address, peer in self.failed.items()
            if (peer.has_left or self._is_unnamed(address)) and self.is_missing(address)
        ]
        if vacant:
            max(vacant, key=lambda peer: peer.has_left).is_replaced = True
        else:
            self._newcomers[name] = self.joined_total

    def _is_unnamed(self, address: str) -> bool:
        """Whether no ``--cluster.peer`` says if an address should be in the cluster, as behind a load balancer."""
        return address not in self._configured and address not in self._dropped

    def introduced(self, names: Iterable[str]) -> None:
        """Record the members that a peer lists when this node joins it. Only the first joins tell who came before."""
        if not self._heard:
            self._hearsay |= self._members.keys() & names

    def heard(self, name: str) -> None:
        """Record that a member has answered a probe."""
        self._hearsay.discard(name)
        if (address := self._members.get(name)) is not None:
            if address in self._configured:
                self._size_at_answer[address] = len(self._configured)
            self._heard.pop((name, address), None)
            self._heard[name, address] = self.joined_total
            if len(self._heard) > FAILED_MAX:
                del self._heard[next(iter(self._heard))]

    def was_heard(self, name: str, address: str) -> bool:
        """Return whether a member has ever answered a probe at an address."""
        return (name, address) in self._heard

    def reached(self, address: str, *, is_advertised: bool) -> None:
        """Record that a peer has answered, and whether the address that was dialled is one that a member advertises."""
        if not is_advertised:
            self._answering.add(address)
        if address in self.failed and not (is_advertised and self.failed[address].name):
            del self.failed[address]

    def missed(self, address: str) -> None:
        """Record that a peer has not answered."""
        self._answering.discard(address)

    def left(self, name: str, address: str, now_us: int, *, in_order: bool = False) -> None:
        """Record that a member left or died, so that it is retried.

        If a node was restarted under a new name and lives at the same address, there is nothing to retry.
        """
        self._members.pop(name, None)
        self._newcomers.pop(name, None)
        is_hearsay = name in self._hearsay
        self._hearsay.discard(name)
        if address not in self._alive:
            return
        self.left_total += 1
        if self._alive[address] != name:
            return
        del self._alive[address]
        for other, its_address in self._members.items():
            if its_address == address:
                self._alive[address] = other
                return
        peer = FailedPeer(name, now_us, has_left=in_order, is_hearsay=is_hearsay)
        self._fail(address, peer)
        if not in_order and self._is_unnamed(address):
            # A successor may be there before the death is noticed. It has joined after the last answer.
            heard = self._heard.get((name, address), self.joined_total)
            if successor := next((new for new, joined in self._newcomers.items() if joined > heard), None):
                del self._newcomers[successor]
                peer.is_replaced = True

    def updated(self, address: str) -> None:
        """Count that a member changed its metadata."""
        if address in self._alive:
            self.updated_total += 1

    def knows(self, name: str, address: str) -> bool:
        """Return whether a member with this name is at this address, or was there until it failed."""
        return self._alive.get(address) == name or (
            address in self.failed and self.failed[address].name == name
        )

    def expire(self, now_us: int, timeout_s: float) -> list[tuple[str, FailedPeer]]:
        """Remove and return the peers that have been gone for ``timeout_s``."""
        expired = [
            (address, peer)
            for address, peer in self.failed.items()
            if peer.since_us + timeout_s * _US <= now_us
        ]
        for address, _ in expired:
            del self.failed[address]
        return expired

    def _fail(self, address: str, peer: FailedPeer) -> None:
        self.failed[address] = peer
        if len(self.failed) > FAILED_MAX:
            del self.failed[next(iter(self.failed))]


def _parsed(address: str) -> tuple[bytes, int]:
    host, port = split_host_port(address, "--cluster.peer")
    return parse_ip(host) or b"", port
