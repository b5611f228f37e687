"""Fields and requests between amfast members, over real sockets with and without TLS."""

import asyncio

import pytest

from amfast.cluster.requests import BODY_BYTES_MAX, IN_FLIGHT_MAX, RefusedError, RequestError
from tests.integration.peers import until
from tests.integration.tls_peers import counts


@pytest.fixture(params=["tcp", "tls"])
def pair(request, tls):
    """Starts the members a and b with a label. b answers the kind ``echo``."""

    async def start(cluster):
        options = {"reconnect_interval_s": 600.0}

        def of(name):
            return {"label": "ours", "tls": tls(name) if request.param == "tls" else None} | options

        first = await cluster.start("a", **of("a"))
        second = await cluster.start("b", [first], **of("b"))
        second.peer.requests.handle("echo", echo)
        return first, second

    return start


async def echo(member, body):
    return member.name.encode() + body


def test_a_changed_field_reaches_the_other_members_and_their_watchers(on_loop, pair):
    async def body(cluster):
        a, b = await pair(cluster)
        changed = []
        a.peer.roster.watch(changed.append)
        b.peer.roster.announce(config="x=1")
        await until(lambda: a.peer.roster.get("b").fields.get("config") == "x=1")
        b.peer.roster.announce(config="")
        await until(lambda: "config" not in a.peer.roster.get("b").fields)
        with pytest.raises(ValueError, match="at most 512"):
            b.peer.roster.announce(config="x" * 500)
        await b.peer.leave()
        await until(lambda: a.peer.roster.others() == [])
        assert changed == ["b"] * 3
        assert b.peer.core.counters()["refutations"] == 0

    on_loop(body)


def test_requests_of_any_size_are_answered_and_those_beyond_the_limit_are_not_sent(on_loop, pair):
    async def body(cluster):
        a, _ = await pair(cluster)
        for size in (0, 10, 3 << 20, 10):
            assert await a.peer.requests.ask("b", "echo", bytes(size), 30) == b"a" + bytes(size)
        with pytest.raises(RefusedError, match="the answer has"):
            await a.peer.requests.ask("b", "echo", bytes(BODY_BYTES_MAX), 30)
        with pytest.raises(RequestError, match="the request has"):
            await a.peer.requests.ask("b", "echo", bytes(BODY_BYTES_MAX + 1), 30)
        with pytest.raises(RefusedError, match="of the kind 'other'"):
            await a.peer.requests.ask("b", "other", b"", 30)
        with pytest.raises(RequestError, match="not a live member"):
            await a.peer.requests.ask("c", "echo", b"", 30)

    on_loop(body)


def test_many_requests_share_a_few_connections(on_loop, tls):
    async def body(cluster):
        a = await cluster.start("a", tls=tls("a"), push_pull_interval_s=600.0, tcp_timeout_s=60.0)
        b = await cluster.start("b", [a], tls=tls("b"), tcp_timeout_s=60.0)
        b.peer.requests.handle("echo", echo)
        bodies = [b"%d" % number for number in range(100)]
        answers = await asyncio.gather(*(a.peer.requests.ask("b", "echo", one, 30) for one in bodies))
        assert answers == [b"a" + one for one in bodies]
        assert counts(a)["stream_connections_sent_total"] <= IN_FLIGHT_MAX

    on_loop(body)


def test_a_late_answer_is_not_taken_for_that_of_the_next_request(on_loop, pair):
    async def body(cluster):
        a, b = await pair(cluster)
        go_on = asyncio.Event()

        async def slow(_member, _body):
            await go_on.wait()
            return b"late"

        b.peer.requests.handle("slow", slow)
        with pytest.raises(RequestError, match="timed out"):
            await a.peer.requests.ask("b", "slow", b"", 0.05)
        go_on.set()
        assert await a.peer.requests.ask("b", "echo", b"!", 30) == b"a!"

    on_loop(body)


@pytest.mark.parametrize(
    ("successor", "outcome"),
    [({"name": "b"}, "a!"), ({"name": "c"}, "another node has its address"), ({"label": "theirs"}, "")],
)
def test_only_the_same_member_answers_at_the_address_of_a_killed_one(on_loop, successor, outcome):
    async def body(cluster):
        a = await cluster.start("a", label="ours")
        b = await cluster.start("b", [a], label="ours")
        b.peer.requests.handle("echo", echo)
        await a.peer.requests.ask("b", "echo", b"", 30)
        await b.peer.close()
        after = await cluster.start(
            **{"name": "b", "label": "ours"} | successor, peers=[a], listen=b.peer.address
        )
        after.peer.requests.handle("echo", echo)
        if outcome == "a!":
            assert await a.peer.requests.ask("b", "echo", b"!", 30) == b"a!"
        else:
            with pytest.raises(RequestError, match=outcome or "without an answer|reset"):
                await a.peer.requests.ask("b", "echo", b"!", 30)

    on_loop(body)
