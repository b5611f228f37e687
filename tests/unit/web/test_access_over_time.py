"""What the guard remembers between requests, and what it has to decide anew."""

import asyncio
import json
import logging

import pytest

from amfast.config.load import loads
from amfast.model.permission import Grants, Permission
from amfast.web.access.guard import Guard
from amfast.web.access.origins import AllowedOrigins
from amfast.web.message import Response, WebClient
from amfast.web.server.settings import WebSettings
from tests.support.guarded_node import PROXY
from tests.support.protected_server import answer, basic, guarding, hashed
from tests.support.web import RealClock
from tests.unit.web.guarded_requests import CONFIG, control, request

TOKEN, NEXT_TOKEN = "a" * 20, "b" * 20


class Entrance:
    """A guard whose requests need the permission to send. The user ``bot`` has a token."""

    def __init__(self, folder, handler=answer):
        self.token_file = folder / "token"
        self.token_file.write_text(TOKEN)
        self.access = control(RealClock())
        self.guard = Guard(
            None,
            handler,
            access=self.access,
            permission_of=lambda _request: Permission.SEND,
            origins=AllowedOrigins(),
            clock=RealClock(),
            secret=b"secret",
        )
        self.allow("bot")

    def allow(self, user, **other_keys):
        tokens = {"bot": {"file": str(self.token_file)}}
        access = {"tokens": tokens, "rules": [{"users": [user], "may": ["send"]}], **other_keys}
        config = loads(CONFIG, "am.yml", extra=json.dumps({"access": access}))
        self.access.put_in_force(self.access.prepare(config.extra))

    def status(self, post):
        """Prefer the handler that is cached with the head, as the server does."""
        return post.answers.get(True, self.guard.handle)(post).status

    def read_token(self, token):
        self.token_file.write_text(token)
        asyncio.run(self.access.read_tokens(asyncio.to_thread))


@pytest.fixture
def entrance(tmp_path):
    return Entrance(tmp_path)


def post_with(token, address="127.0.0.1"):
    post = request("POST", body=b"[]", authorization=f"Bearer {token}", user_agent="Prometheus/3")
    post.client = WebClient(address)
    return post


def test_a_replaced_token_is_refused_also_with_a_known_head(entrance):
    post = post_with(TOKEN)
    assert [entrance.status(post) for _ in range(3)] == [200] * 3
    entrance.read_token(NEXT_TOKEN)
    assert (entrance.status(post), entrance.status(post_with(NEXT_TOKEN))) == (401, 200)


def test_a_rule_for_an_address_does_not_hold_behind_a_proxy_whose_token_is_unknown(entrance):
    rules = [{"from": ["127.0.0.1"], "may": ["send"]}]
    entrance.allow("bot", proxy={"as": "bot", "user_header": "X-User"}, rules=rules)
    passed_on = request("POST", body=b"[]", authorization=f"Bearer {NEXT_TOKEN}", x_user="guest")
    assert (entrance.status(passed_on), entrance.status(post_with(NEXT_TOKEN))) == (401, 200)


def test_a_known_head_follows_each_of_several_reloads(entrance):
    post = post_with(TOKEN)
    for user, status in [("bot", 200), ("bot", 200), ("ada", 403), ("bot", 200)]:
        entrance.allow(user)
        assert [entrance.status(post) for _ in range(2)] == [status] * 2


def test_a_request_whose_handler_is_not_cached_can_be_repeated(tmp_path):
    entrance, post = Entrance(tmp_path, lambda _request: Response(404)), post_with(TOKEN)
    assert [entrance.status(post) for _ in range(2)] == [404] * 2


def test_a_reload_holds_although_the_tokens_were_being_read_meanwhile(entrance):
    async def read_during_reload(read):
        entrance.allow("ada")
        return read()

    entrance.token_file.write_text(NEXT_TOKEN)
    asyncio.run(entrance.access.read_tokens(read_during_reload))
    assert entrance.status(post_with(NEXT_TOKEN)) == 403


def test_an_empty_token_file_is_logged_at_once_and_only_once(entrance, caplog):
    for _ in range(3):
        entrance.read_token("")
        assert caplog.text.count("A token stays as it was") == 1


def test_each_of_two_senders_with_the_same_head_is_no_longer_locked_out_once_it_gets_in(entrance):
    addresses = ["127.0.0.2", "127.0.0.3"]
    for address in addresses:
        assert entrance.status(post_with("wrong", address)) == 401
    post = post_with(TOKEN)
    for address, still_locked_out in zip(addresses, [1, 0], strict=True):
        post.client = WebClient(address)
        assert entrance.status(post) == 200
        assert len(entrance.access.locked_out()) == still_locked_out


@pytest.mark.parametrize(
    ("token", "is_verified", "user"), [("", True, "ada"), ("", False, None), (TOKEN, True, "bot")]
)
def test_a_certificate_names_the_user_only_if_it_is_verified_and_no_token_does(
    entrance, token, is_verified, user
):
    post = post_with(token)
    post.client = WebClient("127.0.0.1", "ada", is_verified)
    entrance.status(post)
    assert post.user == user


@pytest.mark.parametrize(
    ("path", "permission", "subjects"),
    [
        ("/api/v2/alerts", Permission.SEND, ["alerts"]),
        ("/-/reload", Permission.RELOAD, ["reloads"]),
        ("/api/v2/silences", Permission.SILENCE, []),
        ("/api/v2/receivers/retest", Permission.RELOAD, []),
    ],
)
def test_the_health_check_remembers_refused_alerts_and_reloads_but_no_other_post(
    entrance, path, permission, subjects
):
    entrance.access.refuse(request("POST", path, b"[]"), permission, has_passwords=False)
    assert [warning.split()[0] for warning in entrance.access.warnings()] == subjects


@pytest.mark.parametrize("user", ["ada", "bot"])
@pytest.mark.parametrize("sign_out", [{}, {"sign_out_url": "/out"}])
def test_a_person_who_is_refused_gets_only_the_advice_that_applies(entrance, user, sign_out):
    entrance.allow("bot", proxy=PROXY | sign_out)
    refusal = entrance.guard.handle(request(x_forwarded_user=user)).body
    assert (b"signed out at" in refusal) == bool(sign_out)
    assert (b"the name of a token" in refusal) == (user == "bot")


@pytest.mark.parametrize(("user", "name"), [("ada", "ada"), (None, "anonymous")])
def test_a_refusal_for_a_scope_names_the_user(user, name):
    grants = Grants(user, frozenset({Permission.SILENCE}), ({"team": "db"},))
    assert str(grants.refusal("why")).startswith(f"{name} may silence only")


def test_without_rules_a_stream_goes_on_however_many_others_sign_in(tmp_path, monkeypatch):
    monkeypatch.setattr("amfast.web.access.passwords.REMEMBERED_MAX", 1)
    users = {name: hashed(name) for name in ("ada", "bob")}
    file = tmp_path / "web.yml"
    file.write_text(json.dumps({"basic_auth_users": users}))

    async def main():
        guard = guarding(WebSettings(str(file), logging.getLogger("test")), answer, RealClock())
        streams = [request(authorization=basic(name, name).removeprefix("Authorization: ")) for name in users]
        for stream in streams:
            assert (await asyncio.wait_for(guard.handle(stream), 10)).status == 200
        assert all(map(guard.still_allows, streams))

    asyncio.run(main())
