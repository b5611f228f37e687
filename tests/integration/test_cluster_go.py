"""Our Peer in one cluster with the real Alertmanager."""

import asyncio
import re
import signal
from types import SimpleNamespace

import pytest

from amfast.cluster import transport
from amfast.cluster.datagrams import NoSocket, datagrams_of
from amfast.cluster.requests import RequestError
from tests.integration.go_peers import (
    EmptyLog,
    Our,
    gone,
    has,
    lists,
    pinged_and_healthy,
    silence_body,
    until_true,
)
from tests.integration.peers import until
from tests.support.waiting import stays_quiet


def test_ours_joins_go_and_each_lists_the_other(world):
    async def body(start_go, start_our):
        go = await start_go()
        our = await start_our([go.cluster])
        assert len(our.members) == 2
        await until_true(lambda: lists(go, our.peer.address))
        assert go.cluster in our.members.values()
        assert await go.peers() == our.members

    world(body)


def test_go_joins_ours_and_each_lists_the_other(world):
    async def body(start_go, start_our):
        our = await start_our()
        go = await start_go([our.peer.address])
        await until(lambda: len(our.members) == 2)
        assert await go.peers() == our.members

    world(body)


@pytest.mark.parametrize("size", [10, 400, 1500])
def test_a_silence_of_any_size_reaches_the_other_kind(world, size):
    async def body(start_go, start_our):
        go = await start_go()
        our = await start_our([go.cluster], push_pull_interval_s=600.0)
        await until_true(lambda: lists(go, our.peer.address))
        comment = "ours ".ljust(size, "x")
        our.broadcast(our.silences.add(1, comment))
        await until_true(lambda: has(go, comment))
        await go.get("/api/v2/silences", silence_body("go's ".ljust(size, "x")))
        await until(lambda: "go's ".ljust(size, "x") in our.silences.comments())

    world(body)


def test_alertmanager_takes_the_batches_of_a_burst(world):
    async def body(start_go, start_our):
        go = await start_go()
        our = await start_our([go.cluster], push_pull_interval_s=600.0)
        await until_true(lambda: lists(go, our.peer.address))
        comments = [f"ours {number}".ljust(800, "x") for number in range(300)]
        for number, comment in enumerate(comments):
            our.broadcast(our.silences.add(number, comment))
        our.silences.by_id.clear()  # A push/pull must not bring them.
        await until_true(lambda: has(go, *comments))

    world(body)


def test_full_state_is_exchanged_both_ways_when_joining(world):
    async def body(start_go, _start_our):
        go = await start_go()
        for number in range(5):
            await go.get("/api/v2/silences", silence_body(f"go {number}"))
        our = Our([go.cluster])
        try:
            await our.peer.start()
            our.peer.add_state("nfl", EmptyLog())
            our.peer.add_state("sil", our.silences)
            comments = {f"ours {number}" for number in range(300)}
            for number, comment in enumerate(sorted(comments)):
                our.silences.add(number, comment)
            await our.peer.join()
            assert {f"go {number}" for number in range(5)} <= our.silences.comments()
            await until_true(lambda: has(go, *comments))
        finally:
            await our.peer.close()

    world(body)


def test_a_killed_go_node_is_noticed(world):
    async def body(start_go, start_our):
        go = await start_go()
        our = await start_our([go.cluster])
        await until(lambda: len(our.members) == 2)
        go.kill()
        await until(lambda: list(our.members) == ["ours"])

    world(body)


def test_our_killed_node_is_noticed_by_go_and_found_again(world):
    async def body(start_go, start_our):
        go = await start_go()
        our = await start_our([go.cluster])
        address = our.peer.address
        await until_true(lambda: lists(go, address))
        await our.peer.close()
        await until_true(lambda: gone(go))
        back = await start_our(listen=address)
        await until_true(lambda: lists(go, address))
        assert go.cluster in back.members.values()

    world(body)


def metrics_of(our):
    return {family.name: family.samples for family in our.peer.metrics()}


def test_an_orderly_leave_is_noticed_in_both_directions(world, caplog):
    async def body(start_go, start_our):
        stays = await start_go()
        goes = await start_go([stays.cluster])
        our = await start_our([stays.cluster])
        await until(lambda: len(our.members) == 3)
        goes.signal(signal.SIGTERM)
        await until(lambda: goes.cluster not in our.members.values())
        await until_true(lambda: lists(stays, our.peer.address))
        await our.peer.leave(3)
        await until_true(lambda: gone(stays))  # it still answers, so nobody takes it for dead

    world(body)
    assert "peer is dead" not in caplog.messages


def test_a_stall_of_ours_makes_it_suspect_nobody_and_both_find_together_again(world):
    async def body(start_go, start_our):
        go = await start_go()
        our = await start_our([go.cluster])
        await until_true(lambda: lists(go, our.peer.address))
        for _ in range(3):
            stays_quiet(0.9)  # This blocks the event loop.
            await asyncio.sleep(0.3)
        await until_true(lambda: lists(go, our.peer.address))
        metrics = {family.name: dict(family.samples) for family in our.peer.metrics()}
        assert metrics["alertmanager_cluster_peers_left_total"] == {(): 0}
        assert len(our.members) == 2

    world(body)


def test_an_idle_mixed_cluster_stays_healthy(world):
    async def body(start_go, start_our):
        first = await start_go()
        second = await start_go([first.cluster])
        our = await start_our([first.cluster])
        await until(lambda: len(our.members) == 3)
        await asyncio.sleep(5)
        for go in (first, second):
            await until_true(lambda go=go: pinged_and_healthy(go, 6))
            assert await go.metric("alertmanager_cluster_peers_left_total") == [0]
        await until(lambda: dict(metrics_of(our)["alertmanager_cluster_health_score"]) == {(): 0})
        assert dict(metrics_of(our)["alertmanager_cluster_peers_left_total"]) == {(): 0}
        assert len(metrics_of(our)["alertmanager_cluster_pings_seconds"]) == 2

    world(body)


def test_go_passes_fields_on_and_drops_a_stray_request_without_a_word(world, tmp_path):
    async def body(start_go, start_our):
        go = await start_go()
        rarely = {"push_pull_interval_s": 600.0, "probe_interval_s": 10.0, "probe_timeout_s": 5.0}
        our = await start_our([go.cluster], **rarely)
        our.peer.roster.announce(config="abc")
        await until_true(lambda: updated(go))
        late = await start_our([go.cluster], peer_name="late", **rarely)
        assert late.peer.roster.get("ours").fields == our.peer.roster.fields
        (member,) = (member for member in late.peer.roster.others() if not member.fields)
        with pytest.raises(RequestError, match="takes no requests"):
            await late.peer.requests.ask(member.name, "echo", b"", 30)
        member.fields["requests"] = "1"  # This is the view of a node that has not noticed a replacement yet.
        with pytest.raises(RequestError, match="without an answer"):
            await late.peer.requests.ask(member.name, "echo", b"", 30)
        assert not re.search("(?i)level=(warn|error)|\\[ERR", (tmp_path / "go0" / "log").read_text())

    world(body)


async def updated(go):
    return await go.metric("alertmanager_cluster_peers_update_total") != [0]


def test_alertmanager_gets_silences_and_our_leave_although_none_of_our_datagrams_arrives(world, monkeypatch):
    def without_sending(sock):
        return SimpleNamespace(receive=datagrams_of(sock).receive, send=NoSocket().send)

    monkeypatch.setattr(transport, "datagrams_of", without_sending)

    async def body(start_go, start_our):
        go = await start_go(push_pull="1h")
        our = await start_our([go.cluster], push_pull_interval_s=3600)
        await until(lambda: any(our.peer.warnings()))
        comments = {f"silence {number}" for number in range(20)}
        for number, comment in enumerate(sorted(comments)):
            our.broadcast(our.silences.add(number, comment))

        async def has_all():
            return await go.silences() == comments

        async def is_alone():
            return len(await go.peers()) == 1

        await until_true(has_all)
        await our.peer.leave()
        await until_true(is_alone)

    world(body)
