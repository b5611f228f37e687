"""vmalert posts all alerts of a rule in one request. A node stores that while it arrives, in little memory."""

import asyncio
import json
import tracemalloc

import pytest

from amfast.web import bounds
from tests.support.running_node import RunningNode
from tests.support.waiting import until
from tests.support.web import request_bytes

COUNT = 1500
ALERTS = [
    json.dumps({"labels": {"alertname": "Down", "pod": str(number)}, "annotations": {"text": "x" * 1000}})
    for number in range(COUNT)
]
BODY = f"[{','.join(ALERTS)}]".encode()
LAST = request_bytes("GET", "/-/healthy")


@pytest.fixture
def node(tmp_path, monkeypatch, caplog):
    return RunningNode(tmp_path, monkeypatch, caplog)


def head(framing, content_type="application/json"):
    return f"POST /api/v2/alerts HTTP/1.1\r\nHost: x\r\nContent-Type: {content_type}\r\n{framing}\r\n\r\n".encode()


def with_length(body):
    return head(f"Content-Length: {len(body)}") + body


def with_known_head(body):
    return with_length(b"[]") + with_length(body)


def in_chunks(body):
    chunks = [body[at : at + 50_000] for at in range(0, len(body), 50_000)]
    return head("Transfer-Encoding: chunked") + b"".join(
        b"%x\r\n%b\r\n" % (len(c), c) for c in [*chunks, b""]
    )


FRAMINGS = pytest.mark.parametrize("framed", [with_length, with_known_head, in_chunks])


def held_bytes(node):
    return node._app._server._context.bodies_bytes


async def statuses(wire):
    await until(wire.has_ended)
    return [int(answer[:3]) for answer in wire.read().split(b"HTTP/1.1 ")[1:]]


@FRAMINGS
def test_alerts_are_stored_before_their_request_ends_and_the_connection_goes_on(node, framed):
    async def work():
        await node.start()
        request = framed(BODY)
        wire = await node.connect(request[:-100_000])
        await until(lambda: len(node._app.store) > COUNT - 200)
        await wire.send(request[-100_000:] + request + LAST)
        assert set(await statuses(wire)) == {200}
        assert len(await statuses(wire)) == (5 if framed is with_known_head else 3)
        assert (len(node._app.store), held_bytes(node), node.warnings()) == (COUNT, 0, "")

    node.run(work)


@FRAMINGS
def test_a_post_beyond_the_limit_of_other_bodies_takes_little_memory_on_a_full_node(node, framed):
    node.patch.setattr(bounds, "BODY_BYTES_MAX", 2 << 20)

    async def work():
        await node.start()
        node._app._server._context.affordable_bytes = lambda: 0
        request = memoryview(framed(f"[{','.join(ALERTS * 10)}]".encode()) + LAST)
        tracemalloc.start()
        try:
            assert set(await statuses(await node.connect(request))) == {200}
            _, peak_bytes = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
        assert peak_bytes < (4 if framed is in_chunks else 2) << 20

    node.run(work)


@FRAMINGS
def test_many_senders_post_at_once_to_a_node_that_can_afford_nothing(node, framed):
    async def work():
        await node.start()
        node._app._server._context.affordable_bytes = lambda: 0
        bodies = [BODY.replace(b"Down", b"Down%d" % number) for number in range(30)]
        wires = await asyncio.gather(*(node.connect(framed(body) + LAST) for body in bodies))
        assert {status for wire in wires for status in await statuses(wire)} == {200}
        assert (len(node._app.store), held_bytes(node)) == (30 * COUNT, 0)
        assert len(node._app._server._context.uploads) == 0

    node.run(work)


@pytest.mark.parametrize(
    ("request_", "status", "said"),
    [
        (with_length(BODY.replace(b'"pod": "1200"', b'"pod": 1200')), 400, b"cannot unmarshal number"),
        (with_length(BODY.replace(ALERTS[1200].encode(), b"{}")), 422, b"1200.labels"),
        (with_length(BODY[:-1]), 400, b"unexpected EOF"),
        (with_length(BODY.replace(b'"alertname"', b'""')), 400, b"invalid name"),
        (head(f"Content-Length: {len(BODY)}", "text/plain") + BODY, 415, b"unsupported media type"),
        (in_chunks(BODY)[:-5] + b"no size\r\n", 400, b"Bad Request"),
    ],
    ids=["a number", "no labels", "no end", "invalid alerts", "no JSON", "a broken chunk"],
)
def test_a_wrong_post_gets_its_error_and_is_not_taken_for_lost(node, request_, status, said):
    async def work():
        await node.start()
        wire = await node.connect(request_ + LAST)
        assert (await statuses(wire))[0] == status
        assert said in wire.read()
        assert wire.read().count(said) < COUNT
        assert (node._app.store.unconfirmed.lost_posts(), held_bytes(node)) == (None, 0)

    node.run(work)


@FRAMINGS
@pytest.mark.parametrize("how", ["breaks off", "stalls", "too large", "no room"])
def test_a_post_that_is_not_taken_to_its_end_is_lost(node, framed, how):
    async def work():
        await node.start()
        if how == "too large":
            node.patch.setattr(bounds, "BODY_BYTES_MAX", 1_400_000)
            node.patch.setattr(bounds, "UPLOAD_BYTES_MAX", 1_400_000)
        elif how == "no room":
            node.patch.setattr(bounds, "BODIES_BYTES_MAX", 100)
        wire = await node.connect(framed(BODY)[:-100_000])
        if how in ("breaks off", "stalls"):
            await until(lambda: len(node._app.store) > COUNT - 200)
            await node.pass_s(20)
            assert not node._app.store.unconfirmed.lost_posts()
        if how == "breaks off":
            wire.socket.close()
        else:
            await node.pass_s(20 * (how == "stalls"))
            assert (await statuses(wire))[-1] == {"stalls": 408, "too large": 413, "no room": 503}[how]
        await until(node._app.store.unconfirmed.lost_posts)
        assert "Refused alerts at a limit" in node.warnings()
        (warning,) = node._app.store.senders.warnings()
        assert ("broke off" in warning, "status" in warning) == (how == "breaks off", how != "breaks off")
        assert "resolutions of alerts that run out are held back" in warning
        await until(lambda: not held_bytes(node))

    node.run(work)


def test_a_short_post_that_its_sender_breaks_off_is_not_lost_by_the_node(node):
    async def work():
        await node.start()
        wire = await node.connect(with_length(BODY[:1000])[:-1])
        await until(lambda: held_bytes(node))
        wire.socket.close()
        await until(lambda: not held_bytes(node))
        assert not node._app.store.unconfirmed.lost_posts()

    node.run(work)
