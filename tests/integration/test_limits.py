"""Holds every limit in the tables of docs/reference/limits.md against a running node.

Each row has one check, which gets the numbers of the column "limit" in their order, as bytes and seconds. So a new row,
a further number and a changed number all fail until the node and the check agree with the page.
"""

import asyncio
import json
import random
import re
import socket
import threading
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any
from unittest.mock import Mock
from urllib.parse import quote

import pytest

from amfast._ext.gossip import lzw
from amfast.matching import regex
from amfast.read_side.explain import explainer
from amfast.runtime import dns
from amfast.web import bounds, management
from amfast.web.server.http_server import CHECK_INTERVAL_S
from tests.support.limit_checks import Hook, allow_files, flips, lower
from tests.support.limits_page import limits_on_page
from tests.support.mail_server import mail_server
from tests.support.message_bodies import encode_body
from tests.support.running_node import NOBODY, RunningNode, Wire
from tests.support.searches import HeldSearches
from tests.support.waiting import until
from tests.support.web import Answer, request_bytes

Check = Callable[..., Awaitable[None]]
CHECKS: dict[str, Check] = {}


def holds(row: str) -> Callable[[Check], Check]:
    return lambda check: CHECKS.setdefault(row, check)


@pytest.mark.parametrize("row", dict.fromkeys(limits_on_page()))
def test_a_running_node_keeps_the_limit_of_the_manual(
    row: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    assert row in CHECKS, "docs/reference/limits.md names a limit that has no check"
    node = RunningNode(tmp_path, monkeypatch, caplog)
    node.run(lambda: CHECKS[row](node, *limits_on_page()[row]))


def test_the_manual_names_every_limit_that_is_checked() -> None:
    assert CHECKS.keys() - limits_on_page().keys() == set()


# The HTTP server

HEALTHY = b"GET /-/healthy HTTP/1.1\r\nHost: x\r\n\r\n"
LONG = "it was closed; " * 30_000
"""An expression is searched for in this value only in a thread."""


def post_head(framing: str, what: str = "alerts") -> bytes:
    return request_bytes("POST", f"/api/v2/{what}", None, ["Content-Type: application/json", framing])


def filters(count: int, name: str = "filter") -> str:
    return "&".join(f"{name}=a{number}!=x" for number in range(count))


async def silence(node: RunningNode, *matchers: tuple[str, str], comment: str = "why") -> Answer:
    body = {
        "matchers": [{"name": name, "value": value, "isRegex": True} for name, value in matchers],
        "startsAt": "2000-01-01T00:00:00Z",
        "endsAt": "2090-01-01T00:00:00Z",
        "createdBy": "me",
        "comment": comment,
    }
    return await node.ask("POST", "/api/v2/silences", body)


async def unread_answer(node: RunningNode) -> Wire:
    """A connection whose answer is larger than the buffers of the system."""
    await node.fire(*({"a": str(number), "fill": "x" * 200_000} for number in range(100)))
    wire = await node.connect(request_bytes("GET", "/api/v2/alerts"))
    await node.pass_s(0.1)
    return wire


@holds("post of alerts")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    within, beyond = [await node.connect(post_head(f"Content-Length: {size}")) for size in (most, most + 1)]
    assert (await beyond.answer()).status == 413
    assert not within.read()
    lower(node, bounds, "UPLOAD_BYTES_MAX", most, 3 << 20)
    chunked = await node.connect(
        post_head("Transfer-Encoding: chunked") + b"%x\r\n" % most + b"[]".ljust((3 << 20) + 1)
    )
    assert (await chunked.answer()).status == 413


@holds("post of alerts that is checked before any is stored")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    for size, alerts in (most, 0), (most + 1, 1):
        body = b'[{"labels":{"a":"b"}},'.ljust(size - 2) + b"1]"
        assert (await node.ask("POST", "/api/v2/alerts", body)).status == 400
        assert len(json.loads((await node.ask("GET", "/api/v2/alerts")).text)) == alerts


@holds("one alert")
async def _(node: RunningNode, always: int, most: int) -> None:
    await node.start()
    for size, behind, status in (always, most, 200), (most, 0, 200), (most + 1, 0, 413):
        body = b'[{"labels":{"a":"b"}'.ljust(size - 2) + b"}]" + bytes(behind)
        assert (await node.ask("POST", "/api/v2/alerts", body)).status == status


@holds("body of another request")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    await flips(lambda size: node.ask("POST", "/api/v2/silences", b"{}".ljust(size)), most, 413)
    announced = await node.connect(post_head(f"Content-Length: {most + 1}", "silences"))
    chunked = await node.connect(
        post_head("Transfer-Encoding: chunked", "silences") + b"%x\r\n" % (2 * most) + bytes(most + 1)
    )
    assert [(await wire.answer()).status for wire in (announced, chunked)] == [413, 413]


@holds("all request bodies in memory at once")
async def _(node: RunningNode, most: int, large: int, most_for_large: int) -> None:
    def upload(size: int) -> Awaitable[Wire]:
        return node.connect(post_head(f"Content-Length: {size}", "silences") + bytes(size - 1))

    await node.start()
    wires = [await upload(most_for_large // 16 + 1) for _ in range(16)]
    await node.pass_s(1)
    assert (await (await upload(large + 1)).answer()).status == 503
    wires += [await upload(large) for _ in range((most - most_for_large) // large)]
    wires += [await upload((most - most_for_large) // large + 1)]
    await node.pass_s(1)
    assert not any(wire.read() for wire in wires)
    assert (await (await node.connect(post_head("Content-Length: 2") + b"[")).answer()).status == 503


@holds("labels or annotations per alert")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    pairs = {f"a{number}": "b" for number in range(most + 1)}
    for alert in ({"labels": pairs}, {"labels": {"a": "b"}, "annotations": pairs}):
        assert (await node.ask("POST", "/api/v2/alerts", [alert])).status == 400
    assert (await node.ask("GET", "/api/v2/alerts")).text == "[]\n"


@holds("size of a silence")
async def _(node: RunningNode, matchers: int, size: int) -> None:
    await node.start()
    await flips(lambda count: silence(node, *((f"a{number}", "b") for number in range(count))), matchers, 400)
    assert (await silence(node, ("a", "b"), comment="x" * size)).status == 400
    assert (await silence(node, ("a", "b"), comment="x" * (size - 1000))).status == 200


@holds("commas and brackets in a JSON body, except posted alerts")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    await flips(lambda count: node.ask("POST", "/api/v2/silences", {"comment": "," * (count - 1)}), most, 400)


@holds("body of a request to acknowledge, or to skip or finish a maintenance window")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    for path in ("acknowledgements?filter=a=b", "series/skip", "series/finish"):
        await flips(lambda size, path=path: node.ask("POST", f"/api/v2/{path}", b"{}".ljust(size)), most, 413)


@holds("acknowledgement: length of author and comment, times the number of alerts")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    await node.fire(*({"a": "b", "number": str(number)} for number in range(200)))

    def acknowledge(chars: int) -> Awaitable[Answer]:
        wish = {"createdBy": "I", "comment": "x" * (chars - 1)}
        return node.ask("POST", "/api/v2/acknowledgements?filter=a=b", wish)

    await flips(acknowledge, most // 200, 400, "shorten the comment")


@holds("request line and headers")
async def _(node: RunningNode, size: int, count: int) -> None:
    await node.start()
    rest = len(request_bytes("GET", "/-/healthy?", None, ["A: "]))
    await flips(lambda size: node.ask("GET", "/-/healthy?" + "x" * (size - rest), None, ["A: "]), size, 431)
    await flips(lambda size: node.ask("GET", "/-/healthy?", None, ["A: " + "x" * (size - rest)]), size, 431)
    await flips(lambda count: node.ask("GET", "/-/healthy", None, ["A: b"] * (count - 2)), count, 431)


@holds("path of a request, without its query")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    await flips(lambda size: node.ask("GET", "/".ljust(size, "x") + "?a=b"), most, 414)


@holds("`Accept*` headers")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    headers = lambda size: ["Accept: */*", "Accept-Encoding: " + "," * (size - 3)]  # noqa: E731
    await flips(lambda size: node.ask("GET", "/api/v2/status", None, headers(size)), most, 431)


ON_ALERTS = (
    *(f"GET /api/v2/alerts{path}" for path in ("", "/groups", "/groups/summary", "/labels", "/silenced")),
    *(f"GET /api/v2/{path}" for path in ("explain", "history", "history/counts", "alerts/groups/fate")),
    *(f"{method} /api/v2/acknowledgements" for method in ("POST", "DELETE")),
)


def ask_with(node: RunningNode, route: str, query: str) -> Awaitable[Answer]:
    method, path = route.split()
    return node.ask(method, f"{path}?{query}", {"createdBy": "me"} if method == "POST" else None)


@holds("matchers in `filter`, including those in braces")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    for route in (*ON_ALERTS, "GET /api/v2/silences", "GET /api/v2/routes"):
        await flips(
            lambda count, route=route: ask_with(node, route, filters(count).replace("!", "")),
            most,
            400,
            str(most),
        )
    in_braces = lambda count: quote("{" + r'a="b,\",c",' * count + "}")  # noqa: E731
    await flips(lambda count: node.ask("GET", f"/api/v2/alerts?filter={in_braces(count)}"), most, 400)


@holds("matchers in `filter`, times the alerts on the node")
async def _(node: RunningNode, product: int, always: int) -> None:
    await node.start()
    for most, routes in ((4 * always, ON_ALERTS), (always, ON_ALERTS[:1])):
        alerts = product // most * (2 if most == always else 1)
        await node.fire(*({"number": str(number)} for number in range(alerts)))
        for route in routes:
            await flips(
                lambda count, route=route: ask_with(node, route, f"filter=number=7&{filters(count - 1)}"),
                most,
                400,
                f"up to {most} matchers while the node has {alerts} alerts",
            )
    assert (await node.ask("GET", f"/api/v2/silences?{filters(4 * always)}")).status == 200


@holds("explain: individually silenced alerts, times the size of their groups")
async def _(node: RunningNode, product: int) -> None:
    await node.start(
        "route: {receiver: r, group_wait: 1h}\nreceivers: [{name: r, webhook_configs: [{url: 'http://127.0.0.1/'}]}]"
    )
    size = 100
    lower(node, explainer, "FORECAST_ALERTS_MAX", product, 10 * size)
    await node.fire(*({"alertname": "A", "number": str(number)} for number in range(size)))

    async def explained() -> tuple[int, int]:
        answer = json.loads(
            (await node.ask("GET", "/api/v2/explain?filter=number=~%22%5B1-9%5D.%22&limit=100")).text
        )
        return len(answer["alerts"]), answer["total"]

    assert await explained() == (90, 90)
    for number in range(10, 100):
        silence = {"matchers": [{"name": "number", "value": str(number), "isRegex": False}]}
        silence |= {"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2200-01-01T00:00:00Z"}
        body = json.dumps(silence | {"createdBy": "a", "comment": "b"}).encode()
        assert (await node.ask("POST", "/api/v2/silences", body)).status == 200
    assert await explained() == (1 + 10, 90)


@holds("explain with `at`: alerts, times their routes and silences")
async def _(node: RunningNode, product: int) -> None:
    await node.start(
        "route: {receiver: r, group_wait: 1h}\nreceivers: [{name: r, webhook_configs: [{url: 'http://127.0.0.1/'}]}]"
    )
    lower(node, explainer, "SUPPOSED_SILENCES_MAX", product, 7 * 5)
    await node.fire(*({"alertname": "A", "number": str(number)} for number in range(20)))
    for _ in range(5):
        assert (await silence(node, ("alertname", "A"))).status == 200
    now = json.loads((await node.ask("GET", "/api/v2/explain?filter=alertname=A&limit=100")).text)
    assert len(now["alerts"]) == 20
    target = f"/api/v2/explain?filter=alertname=A&limit=100&at={now['time']}"
    later = json.loads((await node.ask("GET", target)).text)
    assert (len(later["alerts"]), later["total"]) == (7, 20)


@holds("matchers in `receiver_matchers`")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    for route in ("GET /api/v2/receivers", "GET /api/v2/alerts"):
        await flips(
            lambda count, route=route: ask_with(node, route, filters(count, "receiver_matchers")), most, 400
        )


@holds("summary of groups: `limit` times `alerts`")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    summary = "/api/v2/alerts/groups/summary?limit=10&alerts="
    await flips(lambda count: node.ask("GET", f"{summary}{count}"), most // 10, 400)


@holds("HTTP pipelining")
async def _(node: RunningNode, at_a_time: int) -> None:
    health = Mock(wraps=management.health)
    node.patch.setattr(management, "health", health)
    await node.start()
    request = HEALTHY.replace(b"Host: x", b"Host: x".ljust(1024, b"x"))
    count = 8 * at_a_time // len(request)
    wire = await node.connect()
    sending = asyncio.ensure_future(wire.send(request * count))
    while (before := health.call_count) < count:
        await asyncio.sleep(0)
        assert health.call_count - before <= at_a_time // len(request) + 1
        assert not wire.has_ended()
    await sending


@holds("timeout for request line and headers")
async def _(node: RunningNode, seconds: int) -> None:
    await node.start()
    wire = await node.connect(HEALTHY[:-2])
    await node.happens_after(seconds, wire.read, CHECK_INTERVAL_S + 1)
    assert (await wire.answer()).status == 408


@holds("timeout for a request body")
async def _(node: RunningNode, seconds: int, per_second: int) -> None:
    await node.start()
    wire = await node.connect(post_head("Content-Length: 10000000", "silences") + bytes(20 * per_second))
    await node.happens_after(seconds + 20, wire.read, CHECK_INTERVAL_S + 1)
    assert (await wire.answer()).status == 408


@holds("idle timeout")
async def _(node: RunningNode, seconds: int, crowded_s: int, crowd: int) -> None:
    allow_files(node, 2 * crowd)
    await node.start()
    await node.happens_after(seconds, (await node.connect()).has_ended, CHECK_INTERVAL_S + 1)
    wires = [await node.connect() for _ in range(crowd + 1)]
    await node.happens_after(crowded_s, lambda: any(wire.has_ended() for wire in wires), CHECK_INTERVAL_S + 1)


@holds("idle time that ends keep-alive")
async def _(node: RunningNode, seconds: int) -> None:
    await node.start()
    early, late = await node.connect(), await node.connect()
    for wire, pause_s in ((early, seconds - 1), (late, CHECK_INTERVAL_S + 2)):
        await node.pass_s(pause_s)
        await wire.send(HEALTHY)
    assert (await late.answer()).header("Connection") == "close"
    assert b"200 OK" in early.read()
    assert not early.is_closed


@holds("size of a regular expression in a matcher, filter or receiver")
async def _(node: RunningNode, steps: int, of_example: int, of_request: int, _parts_in_go: int) -> None:
    await node.start()
    large, too_large = ("(abc){1000}" * int(steps / of_example * share) for share in (0.999, 1.001))
    for expression, status in ((large, 200), (too_large, 400)):
        assert (await node.ask("GET", f"/api/v2/alerts?receiver={expression}")).status == status
    of_filter = f"&filter=a=~%22{large}%22"
    await flips(
        lambda count: node.ask("GET", f"/api/v2/alerts?{of_filter * count}"), of_request // steps, 400
    )
    route = (
        f"route:\n  receiver: a\n  routes: [{{matchers: ['a=~\"{too_large}\"']}}]\nreceivers: [{{name: a}}]"
    )
    assert "alertmanager.yml:3" in (await node.reload(route)).text


@holds("work to match one label value")
async def _(node: RunningNode, steps: int) -> None:
    lower(node, regex, "STEPS_MAX", steps, 10_000_000)
    await node.start()
    value = "".join(random.Random(1).choices("ab", k=1_000_000)) + "a" + "b" * 1000
    await node.fire({"a": value}, {"a": value[-2000:]})
    answer = await node.ask("GET", "/api/v2/alerts?filter=" + quote('a=~"[ab]*a[ab]{1000}"'))
    assert [len(alert["labels"]["a"]) for alert in json.loads(answer.body)] == [2000]
    assert "does not match [ab]*a[ab]{1000}" in node.warnings()


async def fire_what_a_silence_is_searched_for(node: RunningNode) -> None:
    """The search does not end before the node stops."""
    await silence(node, ("message", ".*(was )+closed[0-9]+.*"))
    HeldSearches(node.patch)
    await node.fire({"message": f"{LONG}was closed7"})


@holds("time a notification waits for a slow silence or inhibition rule")
async def _(node: RunningNode, seconds: int) -> None:
    hook = await start_with_hook(node)
    await fire_what_a_silence_is_searched_for(node)
    await node.happens_after(seconds, lambda: hook.requests)


@holds("time a list of alerts waits for a slow silence or inhibition rule")
async def _(node: RunningNode, seconds: int) -> None:
    await node.start()
    await fire_what_a_silence_is_searched_for(node)
    wire = await node.connect(request_bytes("GET", "/api/v2/alerts"))
    await node.happens_after(seconds, lambda: b'"state":"unprocessed"' in wire.read())


@holds("write timeout")
async def _(node: RunningNode, seconds: int) -> None:
    await node.start()
    await unread_answer(node)
    for pause_s, in_flight in ((seconds - 2, 2), (2 * CHECK_INTERVAL_S + 2, 1)):
        await node.pass_s(pause_s)
        metrics = (await node.ask("GET", "/metrics")).text
        assert f'alertmanager_http_requests_in_flight{{method="get"}} {in_flight}\n' in metrics


@holds("concurrent GET requests")
async def _(node: RunningNode, waiting: int, seconds: int) -> None:
    allow_files(node, 2 * waiting)
    await node.start(web_get_concurrency=1)
    await unread_answer(node)
    wires = [await node.connect(request_bytes("GET", "/api/v2/status")) for _ in range(waiting)]
    assert (await node.ask("GET", "/api/v2/status")).status == 503
    for apart in ("/-/healthy", "/-/ready", "/api/v2/cluster", "/api/v2/explain?filter=a=b"):
        assert (await node.ask("GET", apart)).status == 200
    await node.happens_after(seconds, lambda: any(wire.read() for wire in wires))
    assert {(await wire.answer()).status for wire in wires} == {503}


@holds("timeout for handling a request")
async def _(node: RunningNode) -> None:
    await node.start(web_timeout_s=3.0)
    streamed = await unread_answer(node)
    HeldSearches(node.patch)
    wire = await node.connect(request_bytes("GET", f"/api/v2/alerts?receiver={'a' * 3000}"))
    await node.happens_after(3, wire.read)
    assert (await wire.answer()).status == 503
    await until(streamed.has_ended)
    assert not streamed.read().endswith(b"\r\n0\r\n\r\n")


# Gossip

REFUSED = "state of a peer is too large and was refused"


async def start_member(node: RunningNode) -> int:
    """Start the node as a cluster of one, and return the port of its gossip."""
    await node.start(cluster_listen_address="127.0.0.1:0")
    (itself,) = json.loads((await node.ask("GET", "/api/v2/status")).body)["cluster"]["peers"]
    return int(itself["address"].rpartition(":")[2])


def state_head(size: int) -> bytes:
    return b"\x06" + encode_body(6, {"Nodes": 0, "UserStateLen": size, "Join": 0})


async def refuses_last(node: RunningNode, *messages: bytes) -> None:
    """Assert that only the last of some messages is too much. Each comes on a connection that stays open."""
    port = await start_member(node)
    for message in messages:
        await node.pass_s(0.1)
        assert REFUSED not in node.warnings()
        await node.connect(message, port)
    await until(lambda: REFUSED in node.warnings(), "the message is not refused")


@holds("size of a state")
async def _(node: RunningNode, most: int) -> None:
    compressed = b"\x09" + encode_body(9, {"Buf": lzw.compress(state_head(most + 1))})
    await refuses_last(node, state_head(most), compressed)


@holds("one silence or notification log entry")
async def _(node: RunningNode, most: int) -> None:
    await refuses_last(node, *(b"\x08" + encode_body(8, {"UserMsgLen": size}) for size in (most, most + 1)))


@holds("receive buffers of all connections")
async def _(node: RunningNode, most: int) -> None:
    head = state_head(most // 8)
    await refuses_last(node, *[head.ljust(most // 8, b"\0")] * 8, head)


# Requests to receivers

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


def config_with(group_interval: str = "1h", **integrations: Any) -> str:
    """Each alert is a group, which is notified at once."""
    route = {"receiver": "it", "group_by": ["..."], "group_wait": "0s", "group_interval": group_interval}
    return json.dumps({"route": route, "receivers": [{"name": "it", **integrations}]})


async def start_with_hook(node: RunningNode, reply: Callable[[str], bytes] = lambda _path: OK) -> Hook:
    hook = Hook(reply)
    url = f"http://127.0.0.1:{await hook.listen(node)}/0"
    await node.start(config_with(webhook_configs=[{"url": url}]))
    return hook


async def gives_up_after(node: RunningNode, hook: Hook, seconds: float) -> None:
    """Assert that the node closes the connection for a new alert after so long."""
    await node.pass_s(0.1)
    earlier = len(hook.callers)
    await node.fire({"port": str(hook.ports[0])})
    await until(lambda: hook.callers[earlier:], "the node does not connect")
    await node.happens_after(seconds, lambda: hook.callers[earlier].is_closed)


async def is_failing(node: RunningNode) -> bool:
    (receiver,) = json.loads((await node.ask("GET", "/api/v2/receivers")).body)
    return bool(receiver["integrations"][0].get("lastNotifyAttemptError"))


@holds("DNS lookups")
async def _(node: RunningNode, at_a_time: int) -> None:
    asked, may_end, look_up = set(), threading.Event(), socket.getaddrinfo

    def hanging(host: str, *args: Any, **more: Any) -> Any:
        if ".invalid" not in str(host) or more.get("flags") == socket.AI_NUMERICHOST:
            return look_up(host, *args, **more)
        asked.add(host)
        may_end.wait()
        raise socket.gaierror(socket.EAI_NONAME, "there is no such name")

    def failing() -> set[str]:
        return set(re.findall(r"(webhook\[\d+\]).*the name server does not answer", node.warnings()))

    node.patch.setattr(socket, "getaddrinfo", hanging)
    node.stack.push_async_callback(until, lambda: not dns._under_way)
    node.stack.callback(may_end.set)
    urls = [{"url": f"http://host{number}.invalid/"} for number in range(at_a_time + 1)]
    await node.start(config_with("20s", webhook_configs=urls))
    await node.fire({"a": "b"})
    await node.pass_s(0.1)
    (refused,) = failing()
    await node.happens_after(18, lambda: failing() - {refused})
    await until(lambda: len(asked) >= at_a_time)
    assert len(asked) == at_a_time


@holds("connect timeout, TLS handshake timeout")
async def _(node: RunningNode, connect_s: int, tls_s: int) -> None:
    full = node.stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
    await node.connect(port=full.getsockname()[1])  # The system ignores further callers of a full backlog.
    await node.start(config_with(webhook_configs=[{"url": f"http://127.0.0.1:{full.getsockname()[1]}/"}]))
    await node.fire({"a": "b"})
    await node.happens_after(connect_s, lambda: "cannot connect" in node.warnings())
    silent = Hook(lambda _path: b"")
    await node.reload(
        config_with(webhook_configs=[{"url": f"https://127.0.0.1:{await silent.listen(node)}/"}])
    )
    await gives_up_after(node, silent, tls_s)


@holds("proxy connect timeout")
async def _(node: RunningNode, seconds: int) -> None:
    proxy = Hook(lambda _path: b"")
    port = await proxy.listen(node)
    webhook = {"url": f"https://127.0.0.1:{port}/", "http_config": {"proxy_url": f"http://127.0.0.1:{port}"}}
    await node.start(config_with(webhook_configs=[webhook]))
    await gives_up_after(node, proxy, seconds)
    assert proxy.requests[0][0] == f"127.0.0.1:{port}"


@holds("response timeout")
async def _(node: RunningNode, least_s: int) -> None:
    await node.start()
    for interval, timeout, seconds in (
        ("1h", "3s", 3),
        ("10m", "0s", 130),
        ("90s", "0s", 90),
        ("1s", "0s", least_s),
    ):
        hook = Hook(lambda _path: b"")
        webhook = {"url": f"http://127.0.0.1:{await hook.listen(node)}/", "timeout": timeout}
        await node.reload(config_with(interval, webhook_configs=[webhook]))
        await gives_up_after(node, hook, seconds)


@holds("timeout for unacknowledged TCP data")
async def _(node: RunningNode, seconds: int) -> None:
    """The system keeps this limit by its own time, so the check reads what the node has told it."""
    hook = await start_with_hook(node)
    await node.fire({"a": "b"})
    await until(lambda: hook.requests)
    assert node.option_of_socket(hook.callers[0].address, socket.TCP_USER_TIMEOUT) == seconds * 1000


@holds("response size")
async def _(node: RunningNode, head_bytes: int, body_bytes: int, body_s: int) -> None:
    endless = b"HTTP/1.1 200 OK\r\nContent-Length: 100000000\r\n\r\n"
    hook = await start_with_hook(node, lambda _path: endless + bytes(body_bytes - 1))
    await node.fire({"a": "b"})
    await until(lambda: hook.requests)
    for pause_s, ended in ((body_s - 0.5, 0), (1, 1)):
        await node.pass_s(pause_s)
        assert (
            f'latency_seconds_count{{integration="webhook"}} {ended}'
            in (await node.ask("GET", "/metrics")).text
        )
    assert not hook.callers[0].is_closed
    for number, (reply, fails) in enumerate(
        (
            (endless + bytes(body_bytes + 1), False),
            (endless.replace(b"OK", b"OK\r\nA: " + b"x" * (head_bytes - 100)) + bytes(body_bytes + 1), False),
            (endless.replace(b"OK", b"OK\r\nA: " + b"x" * head_bytes), True),
        ),
        1,
    ):
        hook.reply = lambda _path, reply=reply: reply
        await node.fire({"number": str(number)})
        await node.pass_s(0.2)
        assert hook.callers[number].is_closed
        assert await is_failing(node) is fails


@holds("redirects")
async def _(node: RunningNode, most: int) -> None:
    onward = b"HTTP/1.1 307 Onward\r\nContent-Length: 0\r\nLocation: /%d\r\n\r\n"
    hook = await start_with_hook(node, lambda path: onward % (int(path[1:]) + 1))
    await node.fire({"a": "b"})
    await node.pass_s(5)
    assert max(int(path[1:]) for path, _ in hook.requests) == most


@holds("age of a connection")
async def _(node: RunningNode, seconds: int) -> None:
    hook = await start_with_hook(node)
    for number, pause_s in enumerate((*[seconds / 4] * 3, seconds / 4 - 2, 4, 1)):
        await node.fire({"number": str(number)})
        await node.pass_s(pause_s)
    assert [hook.callers.index(caller) for _, caller in hook.requests] == [0, 0, 0, 0, 0, 1]


@holds("idle connections")
async def _(node: RunningNode, seconds: int, most: int, probe_s: int) -> None:
    allow_files(node, 3 * most)
    hook = Hook(lambda _path: OK)
    urls = [{"url": f"http://127.0.0.1:{await hook.listen(node)}/"} for _ in range(most + 1)]
    await node.start(config_with(webhook_configs=urls))
    await node.fire({"a": "b"})
    await node.pass_s(0.1)
    idle = [caller for caller in hook.callers if not caller.is_closed]
    assert (len(hook.requests), len(idle)) == (most + 1, most)
    assert node.option_of_socket(idle[0].address, socket.TCP_KEEPIDLE) == probe_s
    await node.happens_after(seconds, lambda: any(caller.is_closed for caller in idle))
    assert all(caller.is_closed for caller in idle)


@holds("idle SMTP connections")
async def _(node: RunningNode, seconds: int, most: int) -> None:
    servers = [await node.stack.enter_async_context(mail_server()) for _ in range(most + 1)]
    mail = {"to": "a@example.org", "from": "b@example.org", "require_tls": False, "html": "", "text": "x"}
    await node.start(
        config_with(email_configs=[mail | {"smarthost": f"127.0.0.1:{server.port}"} for server in servers])
    )
    await node.fire({"a": "b"})
    await until(lambda: all(server.mails for server in servers))
    await node.pass_s(0.1)
    idle = [server for server in servers if not server.disconnected.is_set()]
    assert len(idle) == most
    await node.happens_after(seconds, lambda: all(server.disconnected.is_set() for server in idle))


# Templates


async def error_of(node: RunningNode, template: str) -> str:
    """What the node says of a template, when it loads or renders it; nothing if it renders.

    The field is one that is not shortened, so that only the limits of templates hold.
    """
    hook, earlier = Hook(lambda _path: OK), len(node.warnings())
    slack = {
        "api_url": f"http://127.0.0.1:{await hook.listen(node)}/",
        "channel": "#a",
        "callback_id": template,
    }
    answer = await node.reload(config_with(slack_configs=[slack]))
    if answer.status != 200:
        return answer.text
    await node.fire({"port": str(hook.ports[0])})
    await node.hurried(until(lambda: hook.requests, "the node does not notify"))
    return node.warnings()[earlier:]


async def renders_up_to(
    node: RunningNode, template: Callable[[int], str], most: int, said: str, step: int = 1
) -> None:
    assert "template" not in await error_of(node, template(most))
    assert said in await error_of(node, template(most + step))


@holds("work of one rendering, including its route labels")
async def _(node: RunningNode, steps: int, *_seconds: int) -> None:
    await node.start()
    await renders_up_to(node, "{{range %d}}{{end}}".__mod__, steps // 100, f"more than {steps} steps", steps)


@holds("output of a template, or of one function in it")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    template = '{{$x := printf "%%1000s" ""}}{{range %d}}{{$x}}{{end}}'
    await renders_up_to(node, template.__mod__, most // 1000, f"longer than {most} characters")
    millions = most // 1_000_000
    template = '{{printf "' + "%%1000000s" * millions + '%%%ds"' + ' ""' * (millions + 1) + " | len}}"
    await renders_up_to(node, template.__mod__, 0, f"at most {most} characters")
    template = r'{{$x := printf "%%1000s" "\U0001F525"}}{{range %d}}{{$x}}{{end}}'
    await renders_up_to(node, template.__mod__, most // 1000, f"longer than {most} characters")


@holds("nested templates")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    template = '{{define "n"}}{{if .}}{{template "n" (slice . 1)}}{{end}}{{end}}{{template "n" "%s"}}'
    await renders_up_to(node, lambda depth: template % ("x" * (depth - 1)), most, str(most))


@holds("size of a template file or field")
async def _(node: RunningNode, chars: int, words: int) -> None:
    await node.start()
    await renders_up_to(
        node, lambda count: "{{1}}".ljust(count, "x"), chars, f"longer than {chars} characters"
    )
    template = "{{if false}}{{print %s}}{{end}}"
    await renders_up_to(
        node, lambda count: template % ("1 " * count), words - 10, f"more than {words} words", 10
    )


@holds("nested `if`, `with`, `range` and `block`")
async def _(node: RunningNode, most: int, ranges: int) -> None:
    await node.start()
    await renders_up_to(node, lambda depth: "{{if 1}}" * depth + "{{end}}" * depth, most, f"{most} controls")
    await renders_up_to(
        node, lambda depth: "{{range 1}}" * depth + "{{end}}" * depth, ranges, f"{ranges} ranges"
    )


@holds("branches of one `if`")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    await renders_up_to(
        node, lambda count: "{{if 0}}" + "{{else if 0}}" * (count - 1) + "{{end}}", most, f"{most} branches"
    )


@holds("nested parentheses")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    await renders_up_to(
        node, lambda depth: "{{" + "(" * depth + "1" + ")" * depth + "}}", most, "expression depth"
    )


@holds("depth of printed lists, maps and structs")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    template = "{{$l := 1}}{{range %d}}{{$l = list $l}}{{end}}{{$l}}"
    await renders_up_to(node, template.__mod__, most, f"at most {most} levels")


@holds("length of a regular expression")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    await renders_up_to(
        node, lambda count: '{{$x := "%s"}}{{match $x ""}}' % ("x" * count), most, f"at most {most}"
    )


@holds("size of a regular expression, with its repetitions written out")
async def _(node: RunningNode, most: int, of_repeat: int, classes: int) -> None:
    await node.start()
    matching = '{{$x := `%s`}}{{match $x ""}}'
    repeats = ".{0,1000}" * (most // of_repeat)
    rest = most % of_repeat - 2  # Every expression has two parts of its own.
    await renders_up_to(node, lambda count: matching % (repeats + "x" * count), rest, f"at most {most}")
    await renders_up_to(node, lambda count: matching % rf"\pL{{{count}}}", classes, "classes", classes)


@holds("length of an error message")
async def _(node: RunningNode, most: int) -> None:
    await node.start()
    (node.folder / "long.tmpl").write_text("{{%s}}" % ("q" * 2 * most))
    error = (await node.reload(f"{NOBODY}\ntemplates: [long.tmpl]")).text
    assert "q … q" in error
    assert most - 200 < error.count("q") <= most
