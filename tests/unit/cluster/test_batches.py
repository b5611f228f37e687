"""Log entries and silences in confirmed batches, beside the same ones by gossip alone."""

import asyncio
import logging
import random
from copy import replace
from statistics import mean

import pytest

from amfast.cluster.address import format_address
from amfast.cluster.batches import AFTER_FAULT_S, BATCH_BYTES_MAX, BATCHES, GOSSIPED_MAX
from amfast.cluster.options import ClusterOptions
from amfast.cluster.peer import Peer
from amfast.cluster.requests import RefusedError, RequestError
from amfast.programs.virtual.loop import ProcessClock, VirtualLoop, VirtualProcess, WallClock
from tests.sim.contract.node_network import Port
from tests.sim.digest import Digest
from tests.sim.network import LinkQuality, SimNetwork
from tests.sim.node import PORT, ip_of
from tests.support.nodes import Nodes
from tests.unit.cluster.virtual_cluster import Records, record, split

ROUND_S = 0.2
CONNECTING_S = 0.005
"""The simulator dials for each request. Two such requests in a row take this much longer than a datagram."""
ENTRIES, PASSED_ON = "batch.nfl", "passed.nfl"
NEVER_S = 1000.0
SMALL, LARGE = 150, 1000
CONFIG = "route: {receiver: page, group_by: [i]}\nreceivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]"


class TimedLog(Records):
    """A log that notes when each record has first arrived, and counts the records that it was given."""

    def __init__(self, loop):
        super().__init__()
        self._loop = loop
        self.arrived_s = {}
        self.copies = 0

    def merge(self, data):
        for one in split(data):
            self.copies += 1
            self.arrived_s.setdefault(one, self._loop.time())
        return super().merge(data)


class Member:
    """A peer on the simulated network. Without ``takes_batches`` it is what Alertmanager is."""

    def __init__(self, cluster, index, takes_batches, label=""):
        process = VirtualProcess(cluster.loop)
        self.port = Port(index, ip_of(index), cluster.network, Digest())
        self.port.open(process)
        options = ClusterOptions(
            listen_address=format_address(ip_of(index), PORT),
            peers=(format_address(ip_of(0), PORT),) * bool(index),
            peer_name=f"node{index}",
            push_pull_interval_s=10_000,
            label=label,
        )
        self.peer = Peer(
            options,
            clock=ProcessClock(cluster.loop, process, WallClock()),
            log=logging.getLogger("test.cluster"),
            random=random.Random(f"{cluster.seed} {index}"),
            network=self.port,
        )
        self.log, self.silences = TimedLog(cluster.loop), TimedLog(cluster.loop)
        cluster.run(self.peer.start())
        self.broadcast = self.peer.add_state("nfl", self.log)
        self.broadcast_silence = self.peer.add_state("sil", self.silences, is_urgent=True)
        if not takes_batches:
            self.peer.roster.announce(**{BATCHES: ""})
            self.broadcast, self.broadcast_silence = (
                channel.broadcast for channel in self.peer._node.channels.by_key.values()
            )
        cluster.run(self.peer.join())

    def hang(self):
        """Accept connections from now on, and answer nothing."""
        self.port.packet = self.port.stream = lambda *_: None
        self.port.send = lambda core: core.packets()

    def metric(self, name, label):
        (family,) = (family for family in self.peer.metrics() if family.name == f"alertmanager_{name}")
        return dict(family.samples)[label,]


class BatchingCluster:
    """Settled members, of which the first writes. Each letter of ``kinds`` is one: ``b`` takes batches, ``g`` not."""

    def __init__(self, kinds, seed=1):
        self.loop = VirtualLoop()
        self.seed = seed
        self.network = SimNetwork(self.loop, seed, LinkQuality(floor_us=1000, jitter_us=0))
        self.members = [Member(self, index, kind == "b") for index, kind in enumerate(kinds)]
        self.written_s = {}
        self.pass_s(14 + random.Random(seed).random())  # By then gossip has spread that they have settled.

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.members:
            self.run(member.peer.close())
        assert (self.loop.failures(), asyncio.all_tasks(self.loop)) == ([], set())
        self.loop.close()

    def run(self, work):
        return self.loop.run_until_complete(work)

    def pass_s(self, seconds):
        self.run(asyncio.sleep(seconds))

    def cut(self, one, other):
        return self.network.cut([one], [other]), self.network.cut([other], [one])

    def write(self, count, size=SMALL, apart_s=0.0):
        self.run(self.writing(count, size, apart_s))

    async def writing(self, count, size=SMALL, apart_s=0.0):
        writer = self.members[0]
        for _ in range(count):
            entry = record(str(len(self.written_s)), size)
            self.written_s[entry] = self.loop.time()
            writer.log.seen.add(entry)
            writer.broadcast(entry)
            if apart_s:
                await asyncio.sleep(apart_s)

    def delays_s(self, index):
        """How long each entry has taken to a member, in the order of writing."""
        arrived_s = self.members[index].log.arrived_s
        return [
            arrived_s[entry] - at_s if entry in arrived_s else NEVER_S
            for entry, at_s in self.written_s.items()
        ]

    def ask(self, data, kind=ENTRIES):
        """Send the second member a batch of the first."""
        return self.run(self.members[0].peer.requests.ask("node1", kind, data, 5))


def nothing(_cluster):
    pass


def hang_second(cluster):
    cluster.members[1].hang()


def cut_to_last(cluster):
    cluster.cut(0, len(cluster.members) - 1)


def lose_a_tenth(cluster):
    cluster.network.link = replace(cluster.network.link, loss=0.1)


def delays_at_last(kinds, fault, seed=1, **writes):
    with BatchingCluster(kinds, seed) as cluster:
        fault(cluster)
        cluster.write(**writes)
        cluster.pass_s(5)
        return cluster.delays_s(-1)


@pytest.mark.parametrize("fault", [nothing, hang_second, cut_to_last])
@pytest.mark.parametrize(
    "writes",
    [
        {"count": 1},
        {"count": 12},
        {"count": 60},
        {"count": 60, "apart_s": 0.003},
        {"count": 40, "apart_s": 0.07},
        {"count": 600},
        {"count": 1, "size": LARGE},
        {"count": 40, "size": LARGE, "apart_s": 0.003},
    ],
    ids=str,
)
def test_entries_arrive_no_later_than_by_gossip_alone(fault, writes):
    """Gossip sends the newest entry first, so the comparison is of the fastest with the fastest, and so on."""
    batched, gossiped = (sorted(delays_at_last(kinds, fault, 1, **writes)) for kinds in ("bbb", "ggg"))
    assert max(ours - theirs for ours, theirs in zip(batched, gossiped, strict=True)) <= CONNECTING_S


@pytest.mark.parametrize("count", [30, 300])
def test_on_a_lossy_network_all_entries_arrive_and_on_average_sooner_than_by_gossip_alone(count):
    batched, gossiped = (
        [delay_s for seed in range(8) for delay_s in delays_at_last(kinds, lose_a_tenth, seed, count=count)]
        for kinds in ("bbb", "ggg")
    )
    assert mean(batched) < mean(gossiped)
    assert max(batched) <= min(max(gossiped), 5)


@pytest.mark.parametrize("seed", [1, 2])
def test_long_bursts_pass_a_cut_link_whole_before_and_after_the_request_over_it_has_failed(seed):
    with BatchingCluster("bbb", seed) as cluster:
        cut_to_last(cluster)
        for _ in range(2):
            cluster.write(600, apart_s=0.001)
            cluster.pass_s(15)
        assert max(cluster.delays_s(2)) < 3 * ROUND_S


@pytest.mark.parametrize("cut_off", range(1, 6))
def test_among_six_members_a_burst_passes_a_cut_link_and_a_hanging_member_at_once(cut_off):
    with BatchingCluster("bbbbbb") as cluster:
        hanging = cut_off - 1 or 5
        cluster.cut(0, cut_off)
        cluster.members[hanging].hang()
        cluster.write(200)
        cluster.pass_s(ROUND_S)
        for index in set(range(1, 6)) - {hanging}:
            assert max(cluster.delays_s(index)[GOSSIPED_MAX:]) < ROUND_S


def test_a_member_gets_the_entries_of_a_burst_twice_and_the_metrics_count_the_batches():
    with BatchingCluster("bbb") as cluster:
        cluster.write(1000, apart_s=0.001)
        cluster.pass_s(5)
        writer, follower, _ = members = cluster.members
        assert len(follower.log.seen) == follower.peer.propagated("nfl") == 1000
        assert follower.log.copies < 2300
        sent, received = (
            sum(member.metric(f"cluster_messages_{way}_total", "update") for member in members)
            for way in ("sent", "received")
        )
        assert sent == received < 1000
        assert 10 <= writer.metric("oversized_gossip_message_sent_total", "nfl") <= 30
        assert writer.metric("cluster_messages_sent_size_total", "update") > 2 * 1000 * SMALL


@pytest.mark.parametrize(("size", "connections", "copies"), [(SMALL, 0, 36), (LARGE, 2, 2)])
def test_a_lone_entry_goes_as_by_gossip_alone(size, connections, copies):
    traffic = []
    for kinds in ("bbb", "ggg"):
        with BatchingCluster(kinds) as cluster:
            streams = cluster.network.streams
            cluster.write(1, size)
            cluster.pass_s(5)
            assert cluster.members[0].peer._node.channels.update.sent == 0
            received = sum(one.peer._node.channels.update.received for one in cluster.members)
            traffic.append((cluster.network.streams - streams, received))
    assert traffic == [(connections, copies)] * 2


@pytest.mark.parametrize("kinds", ["bbg", "bgb", "gbb"])
def test_with_a_member_that_takes_no_batches_all_goes_as_by_gossip_alone(kinds):
    mixed, gossiped = (delays_at_last(one, cut_to_last, count=60) for one in (kinds, "ggg"))
    assert max(mixed) <= max(gossiped) + ROUND_S < NEVER_S
    with BatchingCluster(kinds) as cluster:
        cluster.write(60)
        cluster.pass_s(5)
        assert [member.peer._node.channels.update.sent for member in cluster.members] == [0] * 3


@pytest.mark.parametrize("takes_batches", [True, False])
def test_a_member_that_the_writer_does_not_know_yet_gets_the_burst_from_another(takes_batches):
    with BatchingCluster("bbbbbb") as cluster:
        cluster.members.append(Member(cluster, 6, takes_batches))
        cluster.pass_s(1)
        for index in (0, 2, 3, 4, 5):
            cluster.cut(index, 6)
        cluster.ask(b"".join(record(str(number), SMALL) for number in range(8)))
        cluster.pass_s(CONNECTING_S if takes_batches else 2)
        assert len(cluster.members[6].log.seen) == 8


def test_where_only_udp_is_open_a_burst_goes_by_gossip_after_one_round_and_the_next_at_once():
    with BatchingCluster("bbb") as cluster:
        cluster.network.filter = lambda _source, _target, data: bool(
            data
        )  # A connection begins without data.
        for first, bound_s in (0, 4 * ROUND_S), (16, 2 * ROUND_S):
            cluster.write(16)
            cluster.pass_s(5)
            assert max(cluster.delays_s(2)[first:]) < bound_s
        cluster.pass_s(1)
        assert cluster.members[0].metric("oversized_gossip_message_failure_total", "nfl") == 2


def test_a_refused_batch_goes_by_gossip_and_batches_are_tried_again_later():
    with BatchingCluster("bb") as cluster:
        writer, follower = cluster.members
        take = follower.peer.requests._handlers.pop(ENTRIES)
        cluster.write(16)
        cluster.pass_s(1)
        assert len(follower.log.seen) == 16
        follower.peer.requests.handle(ENTRIES, take)
        for wait_s, requests in (AFTER_FAULT_S / 2, 1), (AFTER_FAULT_S / 2, 2):
            cluster.pass_s(wait_s)
            cluster.write(16)
            cluster.pass_s(1)
            assert writer.metric("oversized_gossip_message_sent_total", "nfl") == requests


def test_a_member_that_was_taken_for_dead_gets_the_gossip_that_goes_to_the_dead():
    with BatchingCluster("bbb") as cluster:
        silent = cluster.members[2]
        cluster.network.cut([2], [0, 1])
        cluster.pass_s(15)
        assert len(cluster.members[0].peer.members()) == 2
        cluster.write(30)
        cluster.pass_s(5)
        assert len(silent.log.seen) == 30


@pytest.mark.parametrize(("fault", "apart_s"), [(nothing, 0), (hang_second, 0.002), (cut_to_last, 0.03)])
def test_silences_arrive_no_later_than_by_gossip_alone(fault, apart_s):
    delays_s = []
    for kinds in ("bbb", "ggg"):
        with BatchingCluster(kinds) as cluster:
            for member in cluster.members:
                member.log, member.broadcast = member.silences, member.broadcast_silence
            fault(cluster)
            cluster.write(80, apart_s=apart_s)
            cluster.pass_s(5)
            delays_s.append(sorted(cluster.delays_s(2)))
    assert max(ours - theirs for ours, theirs in zip(*delays_s, strict=True)) <= CONNECTING_S


def test_a_script_that_makes_silences_leaves_the_other_members_no_backlog():
    with BatchingCluster("bbb") as cluster:
        cluster.members[0].broadcast = cluster.members[0].broadcast_silence
        cluster.write(300, apart_s=0.01)
        assert max(member.peer.core.queued_user_messages() for member in cluster.members) < 50


def test_hurry_sends_a_batch_that_would_have_waited():
    with BatchingCluster("bbb") as cluster:
        cluster.write(GOSSIPED_MAX)
        cluster.members[0].peer.hurry()
        cluster.pass_s(0.001)
        cluster.write(30)
        cluster.pass_s(0.01)
        assert min(cluster.delays_s(2)[GOSSIPED_MAX:]) == NEVER_S
        cluster.loop.call_soon(cluster.members[0].peer.hurry)
        cluster.pass_s(CONNECTING_S)
        assert max(cluster.delays_s(2)) < NEVER_S


@pytest.mark.parametrize("fault", [nothing, hang_second, cut_to_last])
def test_what_is_written_right_before_a_leave_arrives(fault):
    async def stop():
        await cluster.writing(500)
        await cluster.members[0].peer.leave()
        await cluster.members[0].peer.close()

    with BatchingCluster("bbb") as cluster:
        fault(cluster)
        cluster.run(stop())
        cluster.pass_s(1)
        assert len(cluster.members[2].log.seen) == 500


def test_an_entry_that_is_longer_than_a_batch_goes_as_by_gossip_alone():
    with BatchingCluster("bb") as cluster:
        writer, follower = cluster.members
        entries = record("entry", 10_000) * (BATCH_BYTES_MAX // 10_000 + 1)
        cluster.loop.call_soon(writer.broadcast, entries)
        cluster.pass_s(CONNECTING_S)
        assert (len(follower.log.seen), writer.metric("cluster_messages_sent_total", "update")) == (1, 0)


def test_a_batch_writes_only_into_its_state_and_only_its_small_news_is_passed_on():
    with BatchingCluster("bbb") as cluster:
        _, second, third = cluster.members
        small, large = record("small", 690), record("large", 691)
        for _ in range(2):
            cluster.ask(small + large, PASSED_ON)
            cluster.pass_s(1)
        assert (second.log.seen, second.silences.seen) == ({small, large}, set())
        assert (third.log.seen, third.log.copies) == ({small}, 1)


@pytest.mark.parametrize(
    ("data", "reason"),
    [(record("whole") + record("cut off")[:-1], "cannot read"), (record("many", 99) * 700, "too long")],
    ids=["broken", "too long"],
)
def test_an_unusable_batch_is_refused_whole(data, reason):
    with BatchingCluster("bb") as cluster:
        with pytest.raises(RefusedError, match=reason):
            cluster.ask(data)
        assert not cluster.members[1].log.seen


@pytest.mark.parametrize("label", ["", "another"])
def test_a_batch_of_a_node_that_is_no_member_is_not_taken(label):
    with BatchingCluster("bb") as cluster:
        member = cluster.members[1]
        cluster.cut(2, 0)
        cluster.members.append(stranger := Member(cluster, 2, takes_batches=True, label=label))
        stranger.peer.roster.get = cluster.members[0].peer.roster.get
        with pytest.raises(RequestError, match="without an answer" if label else "does not know this node"):
            cluster.run(stranger.peer.requests.ask("node1", ENTRIES, record("entry"), 5))
        assert not member.log.seen


def test_whole_nodes_notify_an_outage_once_and_a_follower_gets_few_messages_for_it():
    with Nodes(CONFIG, 3) as nodes:
        nodes.post(*({"i": str(number)} for number in range(100)))
        nodes.pass_s(70)
        assert len(nodes.notified) == 100
        assert max(node.app.peer._node.channels.update.received for node in nodes.nodes) < 200


@pytest.mark.parametrize("kinds", ["bbb", "bbg"])
@pytest.mark.parametrize(("count", "size"), [(1, LARGE), (500, SMALL)])
def test_a_leave_waits_for_what_goes_by_tcp_without_a_batch(kinds, count, size):
    async def stop():
        await cluster.writing(count, size)
        await cluster.members[0].peer.leave()

    with BatchingCluster(kinds) as cluster:
        cluster.run(stop())
        assert len(cluster.members[2].log.seen) == count
