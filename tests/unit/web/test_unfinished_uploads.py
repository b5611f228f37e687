"""A client that will be refused cannot have the node hold its body."""

import asyncio
import json

import pytest

from amfast.web import bounds
from amfast.web.access import passwords
from tests.support.protected_server import basic, hashed
from tests.support.running_node import RunningNode
from tests.support.waiting import until
from tests.support.web import request_bytes

TOKEN = "a" * 20
SIGNED = f"Authorization: Bearer {TOKEN}"
LARGE = 3 * bounds.PAD_BYTES
ANNOUNCED = f"Content-Length: {LARGE}"


@pytest.fixture
def node(tmp_path, monkeypatch, caplog):
    return RunningNode(tmp_path, monkeypatch, caplog)


def head(*headers, line="POST /api/v2/alerts"):
    return request_bytes(*line.split(), None, ["Content-Type: application/json", *headers])


async def status(node, data):
    return (await (await node.connect(data)).answer()).status


async def start_with_rules(node):
    (node.folder / "token").write_text(TOKEN)
    rules = [{"anybody": True, "may": ["health"]}, {"users": ["bot"], "may": ["send"]}]
    file = node.folder / "amfast.yml"
    file.write_text(json.dumps({"access": {"tokens": {"bot": {"file": "token"}}, "rules": rules}}))
    await node.start(config_extra=str(file))


async def start_with_password(node):
    file = node.folder / "web.yml"
    file.write_text(f"basic_auth_users: {{ops: {hashed('secret')}}}")
    await node.start(web_config_file=str(file))


UNFINISHED = {
    "no token": (head(ANNOUNCED), 401),
    "no permission": (head(ANNOUNCED, SIGNED, line="POST /api/v2/silences"), 403),
    "an open route without bodies": (head(ANNOUNCED, line="GET /-/healthy"), 413),
    "asks first": (head("Content-Length: 2", "Expect: 100-continue"), 401),
    "chunks": (head("Transfer-Encoding: chunked") + b"%x\r\n" % LARGE + bytes(LARGE // 2), 401),
}


@pytest.mark.parametrize("case", UNFINISHED)
def test_an_upload_is_refused_before_its_end_whether_or_not_its_head_is_known(node, case):
    data, expected = UNFINISHED[case]

    async def work():
        await start_with_rules(node)
        assert await status(node, data) == expected
        if ANNOUNCED.encode() in data:
            await status(node, data.replace(ANNOUNCED.encode(), b"Content-Length: 2") + b"[]")
            assert await status(node, data) == expected
        for _ in range(2):
            assert await status(node, head(ANNOUNCED, SIGNED) + b"[]".ljust(LARGE)) == 200

    node.run(work)


def test_many_small_uploads_without_a_token_leave_room_for_the_sender(node):
    node.patch.setattr(bounds, "UNSCREENED_BYTES_MAX", 2000)
    node.patch.setattr(bounds, "BODIES_BYTES_MAX", 5000)

    async def work():
        await start_with_rules(node)
        for wire in [await node.connect(head("Content-Length: 1001")) for _ in range(5)]:
            await wire.send(bytes(1000))
        await node.pass_s(0.1)
        assert await status(node, head("Content-Length: 2", SIGNED) + b"[]") == 200

    node.run(work)


def test_a_large_body_waits_for_the_check_of_its_password(node):
    async def work():
        await start_with_password(node)
        assert await status(node, head(ANNOUNCED, basic("ops", "wrong"))) == 401
        assert await status(node, head(ANNOUNCED, basic("ops", "secret")) + b"[]".ljust(LARGE)) == 200

    node.run(work)


def test_few_bodies_wait_for_their_passwords_and_a_known_password_passes_them(node):
    node.patch.setattr(bounds, "UNCHECKED_BYTES_MAX", 1)

    def post(password):
        return head("Content-Length: 2", basic("ops", password)) + b"[]"

    async def work():
        await start_with_password(node)
        assert await status(node, post("secret")) == 200
        verdict, asked = asyncio.Future(), []
        node.patch.setattr(passwords, "_in_thread", lambda *claim: asked.append(claim) or verdict)
        first = await node.connect(head(ANNOUNCED, basic("ops", "wrong")))
        await until(lambda: asked)
        assert await status(node, head(ANNOUNCED, basic("ops", "other"))) == 503
        assert [await status(node, post(password)) for password in ("other", "secret")] == [503, 200]
        verdict.set_result(False)
        assert (await first.answer()).status == 401

    node.run(work)


def test_unfinished_uploads_with_wrong_passwords_leave_room_for_a_whole_post(node):
    node.patch.setattr(bounds, "UNCHECKED_BYTES_MAX", 2 << 20)

    async def work():
        await start_with_password(node)
        verdict = asyncio.Future()
        node.patch.setattr(passwords, "_in_thread", lambda *_: verdict)
        uploads = [await node.connect(head(ANNOUNCED, basic("ops", "wrong"))) for _ in range(20)]
        assert (await uploads[-1].answer()).status == 503
        post = await node.connect(head("Content-Length: 2", basic("ops", "secret")) + b"[]")
        assert await status(node, head(ANNOUNCED, basic("ops", "wrong"))) == 503
        verdict.set_result(True)
        assert (await post.answer()).status == 200

    node.run(work)


def test_many_small_posts_wait_for_the_first_check_of_their_password(node):
    async def work():
        await start_with_password(node)
        verdict = asyncio.Future()
        node.patch.setattr(passwords, "_in_thread", lambda *_: verdict)
        post = head("Content-Length: 2", basic("ops", "secret")) + b"[]"
        wires = [await node.connect(post) for _ in range(200)]
        verdict.set_result(True)
        assert {(await wire.answer()).status for wire in wires} == {200}

    node.run(work)


@pytest.mark.parametrize(
    ("start", "signed", "limit", "expected"),
    [
        (start_with_rules, SIGNED, "BODY_BYTES_MAX", 413),
        (start_with_rules, SIGNED, "BODIES_BYTES_MAX", 503),
        (start_with_password, basic("ops", "secret"), "BODY_BYTES_MAX", 413),
        (start_with_password, basic("ops", "secret"), "UNCHECKED_BYTES_MAX", 503),
    ],
    ids=["too large", "no room", "too large with a new password", "no room to wait"],
)
def test_alerts_beyond_a_limit_are_a_warning_if_their_sender_has_access(node, start, signed, limit, expected):
    async def work():
        await start(node)
        node.patch.setattr(bounds, limit, 0)
        warnings = node._app.store.senders.warnings
        await status(node, head("Content-Length: 2") + b"[]")
        await status(node, head("Content-Length: 2", signed, line="POST /api/v2/silences") + b"[]")
        assert not warnings()
        assert await status(node, head("Content-Length: 2", signed) + b"[]") == expected
        await until(warnings)
        assert f"refused with status {expected}" in warnings()[0]
        assert "Refused alerts at a limit" in node.warnings()

    node.run(work)


@pytest.mark.parametrize("extra", [(), ("Expect: 100-continue",)])
def test_nothing_of_a_long_post_is_stored_without_the_right_password(node, extra):
    body = b'[{"labels":{"a":"b"}},'.ljust(2 << 20) + b'{"labels":{"a":"c"}}]'

    async def work():
        await start_with_password(node)
        for password, answer, alerts in ("wrong", b" 401 ", 0), ("secret", b" 200 ", 2):
            wire = await node.connect(
                head(f"Content-Length: {len(body)}", basic("ops", password), *extra) + body
            )
            await until(wire.has_ended)
            assert answer in wire.read()
            assert (len(node._app.store), node._app.store.unconfirmed.lost_posts()) == (alerts, None)

    node.run(work)
