"""After a reload, also of unchanged files, a node uses the rights that its OAuth 2 client has gained."""

import json
from contextlib import closing

import pytest

from tests.support.mail_server import mail_server
from tests.support.recording_server import TOKEN_PATH, Neighbourhood, RecordingServer
from tests.support.running_node import RunningNode, until


@pytest.mark.parametrize("kind", ["webhook", "email"])
def test_a_reload_of_unchanged_files_fetches_a_new_token(kind, tmp_path, monkeypatch, caplog):
    node, service = RunningNode(tmp_path, monkeypatch, caplog), RecordingServer()
    monkeypatch.setattr("amfast.receivers.mail.pool.AGE_MAX_S", -1.0)  # Each mail needs a login.

    def count(path):
        return sum(event["request"] == f"POST {path}" for event in service.seen)

    async def work():
        smtp = await node.stack.enter_async_context(mail_server(users=True, token="T"))
        url = f"http://127.0.0.1:{service.port}"
        oauth2 = {"client_id": "am", "client_secret": "s", "token_url": url + TOKEN_PATH}
        entries = {
            "webhook": {"url": f"{url}/hook", "http_config": {"oauth2": oauth2}},
            "email": {
                "to": "a@x.example",
                "from": "b@x.example",
                "smarthost": f"127.0.0.1:{smtp.port}",
                "require_tls": False,
            },
        }
        route = {"receiver": "r", "group_by": ["alertname"], "group_wait": "0s"}
        config = json.dumps(
            {"route": route, "receivers": [{"name": "r", f"{kind}_configs": [entries[kind]]}]}
        )
        extra = tmp_path / "amfast.yml"
        extra.write_text(json.dumps({"receivers": {"r": {"smtp_oauth2": oauth2} if kind == "email" else {}}}))
        await node.start(config, config_extra=str(extra))

        async def tokens_by_notification(number):
            await node.fire({"alertname": f"Alert{number}"})
            await node.hurried(
                until(lambda: count("/hook") + len(smtp.mails) == number, "nobody is notified")
            )
            return count(TOKEN_PATH)

        assert [await tokens_by_notification(1), await tokens_by_notification(2)] == [1, 1]
        assert (await node.reload(config)).status == 200
        assert await tokens_by_notification(3) == 2

    with closing(Neighbourhood([service])):
        node.run(work)
