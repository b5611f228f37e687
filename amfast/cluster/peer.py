"""Runs this node's part of the cluster: its network, its timer and its background tasks."""

import asyncio
import logging
import random as randoms
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from typing import Literal

from amfast._ext.gossip.driver import Driver
from amfast._ext.gossip.swim import Core, StreamMessage
from amfast.cluster.address import (
    format_address,
    format_ip,
    is_loopback,
    is_unspecified,
    parse_ip,
    split_host_port,
)
from amfast.cluster.advertise import Interfaces, advertise_ip, why_alone
from amfast.cluster.batches import Batches
from amfast.cluster.channels import BACKLOG_MESSAGES, Channel, Channels, FloodedState, ReplicatedState
from amfast.cluster.conflicts import Conflicts
from amfast.cluster.detours import Detours
from amfast.cluster.errors import describe
from amfast.cluster.exchanges import Exchanges
from amfast.cluster.interfaces import interface_addresses
from amfast.cluster.joining import Joining
from amfast.cluster.log_rate_limit import LogRateLimit
from amfast.cluster.metrics import families
from amfast.cluster.network import Network
from amfast.cluster.node import GossipNode
from amfast.cluster.options import ClusterOptions
from amfast.cluster.peers import Absent, PeerTable
from amfast.cluster.questions import Questions
from amfast.cluster.requests import Requests
from amfast.cluster.resolve import Lookup, addresses_of, has_nonlocal, system_lookup
from amfast.cluster.roster import STARTED, LiveMember, Roster
from amfast.cluster.settle import SETTLED, merge_settled_member, settle
from amfast.cluster.streams import Acceptor, Streams
from amfast.cluster.tls import network as tls
from amfast.cluster.tls.names import host_names
from amfast.cluster.transport import Sockets
from amfast.cluster.ulid import new_ulid
from amfast.cluster.wrong_addresses import WrongAddresses
from amfast.memory.budget import MemoryBudget
from amfast.model.errors import AmfastError
from amfast.model.metric import Family
from amfast.runtime.clock import Clock
from amfast.runtime.gate import Gate
from amfast.runtime.slices import RunInThread
from amfast.runtime.tasks import Tasks, report_failure

_US = 1_000_000
_NAME_BYTES_MAX = 255
PATIENCE_S = 3.0
"""A start waits this long for its peers. A liveness probe gives up after some tens of seconds."""
_REFRESH_INTERVAL_S = 15.0
_ADDRESS_INTERVAL_S = 5.0
"""A node without an address looks for one this often. Peers that name it dial every 10 s."""
_ANY_IP = bytes(4)
_PORT_IS_CLOSED = "gossip port stays closed for now, so no other node can join"
_EXPIRE_INTERVAL_S = 300.0
_PRUNE_INTERVAL_S = 900.0
_SETTLE_GOSSIP_INTERVALS = 10
_GOSSIP_NODES_MIN = 3
USER_COPIES = 4
"""A node sends each update ``USER_COPIES * gossip nodes * digits of the number of members`` times.

memberlist's factor is 1. With it, one of six updates misses a node of nine although no packet is lost, and a node that
misses a log entry notifies again. The additional copies wait behind newer updates.
"""


class Peer:
    """This node's membership of the cluster.

    Call ``start``, ``add_state`` for each state, and ``join``; at the end ``leave`` and, whatever happened, ``close``.
    Without ``network``, ``lookup`` and ``interfaces``, those of the machine are used. Without ``budget`` memory has
    no limit. ``run`` compresses large messages in a thread.
    """

    def __init__(  # noqa: PLR0913 - the simulator replaces each thing that a peer takes from the machine
        self,
        options: ClusterOptions,
        *,
        clock: Clock,
        log: logging.Logger,
        random: randoms.Random,
        network: Network | None = None,
        lookup: Lookup = system_lookup,
        interfaces: Interfaces = interface_addresses,
        budget: MemoryBudget | None = None,
        run: RunInThread = asyncio.to_thread,
    ) -> None:
        self.name = options.peer_name or new_ulid(clock.now_ns() // 1_000_000, random)
        self.address = ""
        """``ip:port`` at which the other members reach this one; empty before ``start``."""
        self._options = options
        self._clock = clock
        self._log = log
        self._random = random
        self._tls: tls.TlsNetwork | None = None
        if options.tls is not None:
            self._tls = tls.TlsNetwork(
                options.tls, clock, log, options.tcp_timeout_s, host_names(options.peers)
            )
        self._network: Network = network or self._tls or Sockets(clock, options.tcp_timeout_s)
        self._lookup = lookup
        self._interfaces = interfaces
        self._budget = budget or MemoryBudget(None, clock)
        self._run = run
        self._tasks = Tasks(clock)
        self._sending_oversize: dict[str, asyncio.Task[None]] = {}
        self._batches: list[Batches] = []
        self.first_round = Gate()
        """This is set when each configured peer has given its state, or has failed once."""
        self._settled = Gate()
        self._has_left = asyncio.Event()
        self._why_closed: str | None = None
        """While the node waits for an address, this says why its port is not open."""
        self._opening: asyncio.Task[None] | None = None
        self._leaving = False
        self._closed = False
        self._driver = Driver(
            clock,
            self._network,
            on_events=lambda events: self._node.take_events(events),  # noqa: PLW0108 - start makes the node
            on_dial=lambda dial: self._tasks.begin(self._exchanges.dial(dial)),
            on_left=self._has_left.set,
        )
        # No method wraps these, because an uneventful probe calls no Python.
        self.on_readable, self.pump = self._driver.on_readable, self._driver.pump
        self.roster = Roster(self.name, self._on_announce)
        """The roster has the fields that this node and the other live members announce."""
        self.roster.announce(**{STARTED: str(clock.now_ns() // 1_000_000)})
        self.requests = Requests(self.roster, self._send_request, clock, options.tcp_timeout_s)
        self.questions = Questions(self.requests, self.roster)
        """Parts of the node ask other amfast members, and answer them, through this."""
        self._core: Core
        self._node: GossipNode
        self._streams: Streams
        self._exchanges: Exchanges
        self._detours: Detours
        self._joining: Joining
        self._wrong_addresses: WrongAddresses

    # Life cycle

    async def start(self) -> None:
        """Bind the addresses and begin to listen. Raises AmfastError.

        A node without peers that has no address to advertise does that later, when it has one.
        """
        options = self._options
        label = _checked(options.label, "--cluster.label")
        _checked(self.name, "--cluster.peer-name")
        if reason := why_alone(options, self._interfaces):
            self._start_closed(reason, label)
            return
        listen_ip, port = await self._bind()
        advertise_host, advertise_port = "", 0
        if options.advertise_address:
            advertise_host, advertise_port = split_host_port(
                options.advertise_address, "--cluster.advertise-address"
            )
        for peer in options.peers:
            split_host_port(peer, "--cluster.peer")
        ip = advertise_ip(
            listen_ip,
            advertise_host,
            self._interfaces,
            allow_public=options.allow_insecure_public_advertise,
        )
        self._build(ip, advertise_port or port, port, label)
        if not advertise_host and is_unspecified(listen_ip):
            self._log_found_address(ip, port)
        await self._listen()

    def add_state(
        self,
        key: str,
        state: ReplicatedState,
        flooded: FloodedState | None = None,
        *,
        is_urgent: bool = False,
    ) -> Callable[[bytes], None]:
        """Replicate ``state`` under the name ``key``. Return a function that broadcasts one delimited record.

        Call this after ``start`` and before ``join``.
        The updates of an urgent state do not wait for the next round of gossip.
        """
        channel = self._node.channels.add(key, state, flooded)
        if is_urgent:
            channel.on_queued = self._hurry_round
        batches = Batches(
            channel,
            self._node,
            self.requests,
            self._clock,
            patience_s=self._options.gossip_interval_s,
            timeout_s=self._options.tcp_timeout_s,
        )
        self._batches.append(batches)
        return batches.broadcast

    def hurry(self) -> None:
        """Send the queued updates without waiting for the next round of gossip."""
        for batches in self._batches:
            batches.hurry()
        self._hurry_round()

    def _hurry_round(self) -> None:
        self._core.hurry(self._clock.monotonic_us())
        self._driver.arm()

    async def join(self) -> int:
        """Join the initial peers and begin all background work.

        Returns how many exchanges worked. If none did, that is only logged.
        """
        joined = await self._joining.initial(self.address)
        self._end_first_round()
        return joined

    async def join_briefly(self, catch_up: Callable[[], Awaitable[None]]) -> None:
        """Like :meth:`join`, but leave peers that take longer than :data:`PATIENCE_S` to the background.

        In that case ``catch_up`` runs when they have answered or failed, before the first round counts as ended.
        """
        is_over = asyncio.Event()

        async def join() -> None:
            try:
                await self._joining.initial(self.address)
                if is_over.is_set():
                    await catch_up()
            except Exception as error:  # noqa: BLE001 - it is logged, and the node must still notify
                report_failure(error)
            self._end_first_round()
            is_over.set()

        self._tasks.begin(join())
        timer = self._clock.call_later(PATIENCE_S, is_over.set)
        try:
            await is_over.wait()
        finally:
            timer.cancel()
        if not self.first_round.is_set():
            self._log.info("Not all peers have answered yet; taking alerts meanwhile")

    def _end_first_round(self) -> None:
        self.first_round.set()
        self._warn_unroutable()
        self._tasks.every(self._options.reconnect_interval_s, self._joining.reconnect)
        self._tasks.every(_REFRESH_INTERVAL_S, self._joining.refresh)
        self._tasks.every(_EXPIRE_INTERVAL_S, self._joining.expire)
        self._tasks.every(_PRUNE_INTERVAL_S, self._prune)
        if not self.is_settled:
            self._tasks.keep(self._settle)

    @property
    def is_settled(self) -> bool:
        return self._settled.is_set()

    async def wait_settled(self) -> None:
        """Return when the cluster has settled, or the settle timeout has passed."""
        await self._settled.wait()

    async def leave(self, timeout_s: float = 10.0) -> None:
        """Announce that this node leaves, which takes at most ``timeout_s`` and one gossip interval.

        A second call, or one without ``start``, returns at once.
        """
        if self._leaving or self._closed or not self.address:
            return
        self._leaving = True
        await asyncio.gather(self._finish_oversize(), *(batches.finish() for batches in self._batches))
        await self._tasks.cancel()
        self._log.debug("leaving cluster")
        self._core.leave(self._clock.monotonic_us())
        self.pump()
        farewell = self._tasks.begin(self._take_leave())
        timer = self._clock.call_later(timeout_s, farewell.cancel)
        await asyncio.wait([farewell])
        timer.cancel()

    async def _finish_oversize(self) -> None:
        """Give the updates that go by TCP as much time as a batch has, because a stop writes entries for the peers."""
        if self._sending_oversize:
            await asyncio.wait(self._sending_oversize.values(), timeout=self._options.gossip_interval_s)

    async def _take_leave(self) -> None:
        await self._detours.take_leave()
        await self._has_left.wait()

    async def close(self) -> None:
        """Stop everything and close the sockets, without announcing it to the other members."""
        self._closed = True
        self._driver.close()
        for batches in self._batches:
            await batches.close()
        await self._tasks.cancel()
        await self._network.close()

    async def close_port(self) -> None:
        """Close the sockets for good. The node goes on as one that is cut off from all members."""
        if self._opening is not None:
            self._opening.cancel()
            self._why_closed = None
        await self._network.close()

    # Queries

    @property
    def status(self) -> Literal["ready", "settling"]:
        """Return ``ready`` or ``settling``."""
        return "ready" if self.is_settled else "settling"

    @property
    def is_protected(self) -> bool:
        """Return whether strangers are kept out: by TLS that verifies its clients, or by a firewall."""
        return self._options.trusts_network or self.verifies_members

    @property
    def verifies_members(self) -> bool:
        """Return whether gossip has TLS that verifies its clients."""
        return self._options.tls is not None and self._options.tls.server.keeps_strangers_out

    def wrong_files(self) -> Iterator[str]:
        """Yield a sentence for the health check if the port cannot open at its address, or TLS has unusable files."""
        if self._why_closed:
            if not why_alone(self._options, self._interfaces):
                yield f"the {_PORT_IS_CLOSED}, although the node has an address now: {self._why_closed}"
            return  # The files are read when the port opens.
        if self._tls is not None and self._network is self._tls and (fault := self._tls.fault_of_files()):
            yield f"gossip goes on with its old certificates, and a start fails: {fault}"

    def warnings(self) -> Iterator[str]:
        """Yield a sentence for the health check if the port waits for an address, or members answer by TCP only."""
        if self._why_closed:
            yield f"the {_PORT_IS_CLOSED}: {self._why_closed}"
        if names := self._detours.blocked():
            yield f"UDP is blocked, so updates go by TCP; open the gossip port for UDP to and from {', '.join(names)}"

    def wrong_addresses(self) -> list[str]:
        """Return a sentence for the health check about each member that runs, but not at its advertised address."""
        return self._wrong_addresses.sentences()

    def reached(self) -> list[str]:
        """Return the names and addresses of the configured peers that lead to a member."""
        return self._node.peers.in_reach()

    def members(self) -> list[tuple[str, str]]:
        """Return name and ``ip:port`` of every member, including this node, sorted by name."""
        return [(member.name, format_address(member.ip, member.port)) for member in self._node.members()]

    def position(self) -> int:
        """Return the position of this node among the members, sorted by name, from 0."""
        return self._core.position()

    def absent(self) -> list[Absent]:
        """Return the members that are gone and were not replaced, and the configured peers that do not answer."""
        return self._node.peers.absent(self._joining.unreachable)

    def propagated(self, key: str) -> int:
        """Return how many records of a state this node did not know and passed on."""
        return self._node.channels.by_key[key].propagated

    def metrics(self) -> Iterator[Family]:
        """Return the metrics of the cluster, including those of TLS if it is used."""
        yield from families(self._node, self._joining.counters)
        if self._tls is not None:
            yield from self._tls.metrics()

    # Called by the network

    @property
    def core(self) -> Core:
        """Return the membership core."""
        return self._core

    def datagram(self, packet: bytes, ip: bytes, port: int) -> None:
        """Pass one datagram to the core."""
        self._core.receive(self._clock.monotonic_us(), packet, ip, port)

    def accept(self) -> Acceptor | None:
        """Return a stream for a peer that has connected, or None if too many are open."""
        return self._streams.accept()

    # Setup

    def _start_closed(self, reason: str, label: bytes) -> None:
        """Run as the only member. Nobody can join, so there is nothing that has to settle."""
        _, port = split_host_port(self._options.listen_address, "--cluster.listen-address")
        self._build(_ANY_IP, port, port, label)
        self._core.start(self._clock.monotonic_us())
        self.pump()
        self._settled.set()
        self._note_closed(reason)
        self._opening = self._tasks.begin(self._open_later(label))

    async def _open_later(self, label: bytes) -> None:
        """Wait for an address, which DHCP or a VPN may bring after the start, and open the port."""
        allow_public = self._options.allow_insecure_public_advertise
        while self._why_closed:
            await self._clock.sleep(_ADDRESS_INTERVAL_S)
            try:
                ip = advertise_ip(_ANY_IP, "", self._interfaces, allow_public=allow_public)
                _, port = await self._bind()
            except AmfastError as error:
                self._note_closed(str(error))
                continue
            self._why_closed = None
            # A core keeps its address for life. Nobody has met this one, and whoever joins gets the whole state.
            self._build_core(ip, port, port, label)
            self._node.core = self._core
            self._attach_core()
            self._watch_addresses()
            self._log_found_address(ip, port)
            await self._listen()

    def _note_closed(self, reason: str) -> None:
        if reason != self._why_closed:
            self._why_closed = reason
            self._log.warning(f"The {_PORT_IS_CLOSED}", extra={"attrs": {"reason": reason}})

    def _log_found_address(self, ip: bytes, port: int) -> None:
        attrs = {"addr": format_ip(ip), "port": port}
        self._log.info("setting advertise address explicitly", extra={"attrs": attrs})

    async def _listen(self) -> None:
        self._core.start(self._clock.monotonic_us())
        await self._network.listen(self)
        self.pump()

    async def _bind(self) -> tuple[bytes, int]:
        """Bind the address to listen on.

        If the host name has several, as for IPv4 and IPv6, take the first that works.
        """
        hosts, port = split_host_port(self._options.listen_address, "--cluster.listen-address")
        errors: list[AmfastError] = []
        for host in hosts.split(","):
            try:
                bound_address = await self._bind_host(host, port)
            except AmfastError as error:
                errors.append(error)
                continue
            if host != hosts:
                attrs = {"flag": "--cluster.listen-address", "listening_on": host}
                self._log.warning("The cluster listens on one address only", extra={"attrs": attrs})
            return bound_address
        raise errors[0]

    async def _bind_host(self, host: str, port: int) -> tuple[bytes, int]:
        ip = parse_ip(host or "0.0.0.0")  # noqa: S104 - an empty host means every address
        if ip is None:
            try:
                ips = await self._lookup(host)
            except OSError as error:
                raise AmfastError(
                    f"--cluster.listen-address: cannot resolve {host!r}: {describe(error)}"
                ) from error
            # Alertmanager listens everywhere for a name, so its peers may call localhost 127.0.0.1.
            ip = min(ips, key=len) if all(map(is_loopback, ips)) else ips[0]
        return ip, self._network.bind(ip, port)

    def _build_core(self, ip: bytes, port: int, bind_port: int, label: bytes) -> None:
        options = self._options
        gossip_nodes = max(len(options.peers) // 2, _GOSSIP_NODES_MIN)
        self.address = format_address(ip, port)
        self._core = Core(
            name=self.name,
            ip=ip,
            port=port,
            seed=self._random.getrandbits(64),
            bind_port=bind_port,
            label=label,
            probe_interval_us=round(options.probe_interval_s * _US),
            probe_timeout_us=round(options.probe_timeout_s * _US),
            gossip_interval_us=round(options.gossip_interval_s * _US),
            gossip_nodes=gossip_nodes,
            push_pull_interval_us=round(options.push_pull_interval_s * _US),
            user_retransmit=gossip_nodes * USER_COPIES,
            tcp_timeout_us=round(options.tcp_timeout_s * _US),
        )
        self.roster.attach(self._core)

    def _build(self, ip: bytes, port: int, bind_port: int, label: bytes) -> None:
        self._build_core(ip, port, bind_port, label)
        self._node = GossipNode(
            core=self._core,
            channels=Channels(
                self._gossip,
                self._start_sending_oversize,
                self._log,
                LogRateLimit(self._clock).allows,
                self._is_backlogged,
            ),
            peers=PeerTable(),
            roster=self.roster,
            clock=self._clock,
            log=self._log,
            run=self._run,
            budget=self._budget,
            label=label,
        )
        self._attach_core()
        self._streams = Streams(
            label,
            self._node,
            self._log,
            clock=self._clock,
            requests=self.requests,
            begin=self._tasks.begin,
            pump=self.pump,
        )
        self._build_dialling()
        self._watch_addresses()

    def _attach_core(self) -> None:
        self._driver.attach(self._core, self._node.steady_members, self._node.channels.update)

    def _build_dialling(self) -> None:
        options = self._options
        self._exchanges = Exchanges(
            node=self._node,
            network=self._network,
            tcp_timeout_s=options.tcp_timeout_s,
            pump=self.pump,
            clock=self._clock,
            log=self._log,
        )
        self._detours = Detours(self._node, self._exchanges, self._tasks.begin, self._clock)
        if self._tls is None:  # Gossip over TLS uses no UDP.
            self._detours.watch()
        self._joining = Joining(
            options=options,
            node=self._node,
            exchanges=self._exchanges,
            lookup=self._lookup,
            clock=self._clock,
            log=self._log,
        )

    def _watch_addresses(self) -> None:
        options = self._options
        self._wrong_addresses = WrongAddresses(
            self._node,
            self.address,
            answers=partial(self._exchanges.answers, timeout_s=options.tcp_timeout_s),
            begin=self._tasks.begin,
            clock=self._clock,
            log=self._log,
        )
        self._joining.on_other_address = self._wrong_addresses.look_behind
        self._node.on_conflict = Conflicts(
            self.name,
            self._core,
            answers=partial(self._exchanges.answers, timeout_s=options.probe_interval_s),
            begin=self._tasks.begin,
            pump=self.pump,
            clock=self._clock,
            log=self._log,
        ).take

    def _warn_unroutable(self) -> None:
        ip = parse_ip(split_host_port(self.address, "--cluster.advertise-address")[0]) or b""
        resolved = addresses_of(
            {peer: sorted(self._node.peers.addresses(peer)) for peer in self._options.peers}
        )
        if has_nonlocal(resolved) and (is_loopback(ip) or is_unspecified(ip)):
            attrs = {"addr": format_ip(ip)}
            self._log.warning("this node advertises itself on an unroutable address", extra={"attrs": attrs})
            self._log.warning("this node will be unreachable in the cluster")
            self._log.warning("provide --cluster.advertise-address as a routable IP address or hostname")

    # Tasks

    async def _settle(self) -> None:
        interval_s = self._options.gossip_interval_s * _SETTLE_GOSSIP_INTERVALS
        timeout_s, clock, log = self._options.settle_timeout_s, self._clock, self._log
        rules = (
            self._tasks.keep(
                lambda: settle(lambda: len(self._node.members()), interval_s, timeout_s, clock, log)
            ),
            self._tasks.keep(
                lambda: merge_settled_member(self.roster, self._exchanges.join, interval_s, clock, log)
            ),
        )
        await asyncio.wait(rules, return_when=asyncio.FIRST_COMPLETED)
        for rule in rules:
            rule.cancel()
        self._settled.set()
        self.roster.announce(**{SETTLED: "1"})

    async def _prune(self) -> None:
        self._node.prune()

    # Outgoing updates

    def _send_request(self, member: LiveMember, part: bytes, timeout_s: float) -> Awaitable[StreamMessage]:
        if self._closed:
            raise ConnectionError("this node has left the cluster")
        return self._exchanges.ask(member, part, timeout_s)

    def _gossip(self, part: bytes) -> None:
        self._driver.broadcast(part)
        if not self._closed:
            self._detours.add(part)

    def _on_announce(self) -> None:
        self._node.steady_members.clear()  # An ack shows that a member knows the new fields.
        self._driver.arm()

    def _is_backlogged(self) -> bool:
        return self._core.queued_user_messages() > BACKLOG_MESSAGES and self._core.alive_count() > 1

    def _start_sending_oversize(self, channel: Channel) -> None:
        if channel.key not in self._sending_oversize and not (self._leaving or self._closed):
            self._sending_oversize[channel.key] = self._tasks.begin(self._send_oversize(channel))

    async def _send_oversize(self, channel: Channel) -> None:
        try:
            await self._exchanges.send_oversize(channel)
        finally:
            del self._sending_oversize[channel.key]


def _checked(text: str, flag: str) -> bytes:
    """Return a name as UTF-8. Raises AmfastError if it is invalid, or too long for the protocol."""
    try:
        encoded = text.encode()
    except UnicodeEncodeError:
        raise AmfastError(f"{flag} is not valid UTF-8") from None
    if len(encoded) > _NAME_BYTES_MAX:
        raise AmfastError(f"{flag} is {len(encoded)} bytes long, at most {_NAME_BYTES_MAX} are possible")
    return encoded
