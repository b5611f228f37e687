"""Which rejected posts hold back the resolution of an alert that expires. The posts go through a real socket."""

import json

import bcrypt
import pytest

from tests.support.every_kind import Friendly
from tests.support.running_node import RunningNode
from tests.support.waiting import until
from tests.support.web import request_bytes

CONFIG = """
global: {resolve_timeout: 20s}
route: {receiver: pager, group_wait: 0s, group_interval: 2s}
receivers: [{name: pager, webhook_configs: [{url: 'http://127.0.0.1:PORT/'}]}]
"""
PASSWORD = "Authorization: Basic b3BzOnNlY3JldA=="
USERS = f"basic_auth_users: {{ops: '{bcrypt.hashpw(b'secret', b'$2b$04$' + b'.' * 22).decode()}'}}"
TOO_LARGE = f"Content-Length: {3 << 30}", "Content-Type: application/json"
CHUNKED = "Transfer-Encoding: chunked", "Content-Type: application/json"
LONG_BODY = b"[" + b" " * 400_000 + b"]"


def post_with(*headers: str, body: bytes | None = None) -> bytes:
    return request_bytes("POST", "/api/v2/alerts", body, headers)


@pytest.mark.parametrize(
    ("web_config", "post", "status", "is_held"),
    [
        ("{}", post_with(*TOO_LARGE), 413, True),
        ("{}", post_with(*CHUNKED) + b"no size\r\n", 400, False),
        (USERS, post_with(*TOO_LARGE), 413, False),
        ("rate_limit: {interval: 1h, burst: 2}", post_with(body=LONG_BODY), 429, False),
    ],
    ids=["lost", "invalid", "unauthorized", "beyond the rate limit"],
)
def test_only_a_lost_post_holds_the_resolution_back(
    web_config, post, status, is_held, tmp_path, monkeypatch, caplog
):
    node = RunningNode(tmp_path, monkeypatch, caplog)
    (tmp_path / "web.yml").write_text(web_config)
    pager = Friendly()

    def statuses():
        return [json.loads(request["body"])["status"] for request in pager.seen if "body" in request]

    async def work():
        config = CONFIG.replace("PORT", str(await node.serve(pager)))
        await node.start(config, web_config_file=str(tmp_path / "web.yml"))
        for pause_s in 5, 18:
            answer = await node.ask("POST", "/api/v2/alerts", [{"labels": {"i": "a"}}], [PASSWORD])
            assert answer.status == 200
            await until(statuses)
            await node.pass_s(pause_s)
        assert (await (await node.connect(post)).answer()).status == status
        await node.pass_s(12)
        assert statuses() == (["firing"] if is_held else ["firing", "resolved"])
        await node.pass_s(12)
        assert statuses() == ["firing", "resolved"]

    node.run(work)
