"""A running node lets each client do what the rules of ``access`` grant it, and nothing else."""

import json
from pathlib import Path

import pytest

from amfast.model.permission import Permission
from tests.support.certificates import Authority
from tests.support.guarded_node import (
    ADA,
    PROXY,
    SAM,
    TEAMS,
    TWO_TOKENS,
    GuardedNode,
    bearer,
    person,
)
from tests.support.protected_server import basic, hashed, trusting
from tests.support.running_node import NOBODY
from tests.support.waiting import until
from tests.support.web import request_bytes

NEEDS = {
    "health": "GET /-/healthy, HEAD /-/healthy, GET /-/ready, HEAD /-/ready",
    "metrics": "GET /metrics",
    "reload": "POST /-/reload, POST /api/v2/receivers/retest",
    "send": "POST /api/v2/alerts, POST /api/v1/alerts",
    "silence": "POST /api/v2/silences, DELETE /api/v2/silence/{silenceID}, POST /api/v2/acknowledgements, "
    "DELETE /api/v2/acknowledgements, POST /api/v2/series/finish, POST /api/v2/series/skip, POST /api/v1/silences, "
    "DELETE /api/v1/silence/:sid, POST /api/v2/series/unskip, POST /api/v2/series/move",
}
"""All other routes need ``read``."""


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> GuardedNode:
    return GuardedNode(tmp_path, monkeypatch, caplog)


@pytest.mark.parametrize("way", ["token", "password", "certificate", "proxy by address", "proxy by token"])
def test_every_route_needs_its_permission_and_no_other(node: GuardedNode, way: str) -> None:
    names = [*map(str, Permission)]
    access = {
        "tokens": {name: {"file": name} for name in (names if way == "token" else ["nginx"])},
        "proxy": PROXY if way == "proxy by address" else {"as": "nginx", "user_header": "X-Forwarded-User"},
        "rules": [{"users": [name], "may": [name]} for name in names],
    }
    web: dict[str, object] = {"basic_auth_users": {name: hashed(name) for name in names}}
    authority = Authority(node.folder)
    if way == "certificate":
        certificate, key = authority.sign("server")
        web["tls_server_config"] = {
            "cert_file": str(certificate),
            "key_file": str(key),
            "client_ca_file": str(authority.file),
            "client_auth_type": "VerifyClientCertIfGiven",
        }

    @node.with_rules(access, web)
    async def _() -> None:
        needs = {request: name for name, requests in NEEDS.items() for request in requests.split(", ")}
        requests = [f"{route.method} {route.path}" for route in node._app._site.routes]
        if (
            way != "token"
        ):  # What a route needs does not depend on the way, so one stands for each permission.
            requests = list({needs.get(request, "read"): request for request in requests}.values())
        for user in (*names, ""):
            headers = {
                "token": [bearer(user)],
                "password": [basic(user or "read", user)],
                "certificate": [],
                "proxy by address": person(user),
                "proxy by token": [bearer("nginx"), *person(user)] if user else person("read"),
            }[way]
            tls = (
                {"ssl": trusting(authority, authority.sign(user) if user else None)}
                if way == "certificate"
                else {}
            )
            for request in requests:
                for _ in ("parsed", "cached"):
                    status = await node.status(request, headers, **tls)
                    if user == needs.get(request, "read"):
                        assert status not in (401, 403), (user, request)
                    else:
                        assert status == (403 if user else 401), (user, request)


def test_the_headers_of_the_proxy_name_nobody_from_elsewhere_twice_or_spelt_otherwise(
    node: GuardedNode,
) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        for source, status in [("127.0.0.1", 200)] * 3 + [("127.0.0.2", 401), ("127.0.0.1", 200)]:
            assert await node.status("GET /api/v2/alerts", SAM, source) == status
        for headers in ([*SAM, SAM[0]], [*ADA, SAM[1]], [line.replace("-", "_") for line in SAM]):
            assert await node.status("GET /api/v2/alerts", headers) == 401


def test_a_sidecar_reloads_past_the_passwords_but_nobody_behind_a_proxy_on_its_address(
    node: GuardedNode,
) -> None:
    @node.with_rules(TEAMS, {"basic_auth_users": {"ada": hashed("pw")}})
    async def _() -> None:
        assert await node.status("GET /-/ready", source="127.0.0.2") == 200
        assert await node.status("POST /-/reload") == 200
        assert await node.status("POST /-/reload", source="127.0.0.2") == 401
        assert await node.status("POST /-/reload", ["X-Forwarded-For: 10.1.1.1"]) == 401
        assert "sam lacks the permission reload" in (await node.ask("POST", "/-/reload", None, SAM)).text
        assert "sam lacks the permission reload" in node.warnings()
        metrics = (await node.ask("GET", "/metrics")).text
        assert 'amfast_http_requests_refused_total{code="401",permission="reload"} 2' in metrics


@pytest.mark.parametrize("first", [TEAMS, {}], ids=["fewer rules", "first rules"])
def test_a_reload_takes_a_permission_from_known_heads_and_open_streams(
    node: GuardedNode, first: object
) -> None:
    @node.with_rules(first)
    async def _() -> None:
        losing, keeping = [
            await node.connect(request_bytes("GET", "/api/v2/events", None, who)) for who in (SAM, ADA)
        ]
        await until(lambda: losing.read() and keeping.read(), "no stream begins")
        for _ in range(3):
            assert await node.status("GET /api/v2/alerts", SAM) == 200
        node.write(TEAMS | {"rules": TEAMS["rules"][:3]})
        assert (await node.reload(NOBODY)).status == 200
        assert await node.status("GET /api/v2/alerts", SAM) == 403
        await node.pass_s(6)
        await until(losing.has_ended, "the stream goes on")
        assert not keeping.has_ended()


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("", "needs-rules and restart"),
        ("silences: {max_duration: 1h}", "needs-rules and restart"),
        ("silences: {}\n---\naccess: {}", "amfast.yml:3: access stands in a second"),
        ("access:", "needs rules"),
        ("access: {rules: [{anybody: true, may: [read]}]}", "no rule grants send"),
        ("access: {rules: [{may: [send]}]}", "needs either anybody"),
        ("access: {rules: [{users: [], from: ['::1'], may: [send]}]}", "must not be empty"),
        ("access: {rules: [{anybody: true, may: [silence], only: }]}", "must not be empty"),
        ("access: {rules: [{anybody: true, may: [send, write]}]}", "'write' is none of"),
        ("access: {rules: [{from: [10.0.0.5/8], may: [send]}]}", "neither an address"),
        ("access: {proxy: {user_header: U}, rules: [{anybody: true, may: [send]}]}", "needs from or as"),
        (
            "access: {tokens: {a: {file: none}}, rules: [{anybody: true, may: [send]}]}",
            "cannot read its file",
        ),
    ],
)
def test_a_broken_file_keeps_the_old_rules(node: GuardedNode, text: str, error: str) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        (node.folder / "amfast.yml").write_text(text)
        assert error in (await node.reload(NOBODY)).text
        assert await node.status("GET /api/v2/alerts") == 401
        assert await node.status("GET /api/v2/alerts", SAM) == 200


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_token_is_replaced_without_a_reload_and_outlasts_an_empty_file(
    node: GuardedNode, encoding: str
) -> None:
    async def takes(name: str) -> bool:
        return await node.status("GET /api/v2/alerts", [bearer(name)]) == 200

    @node.with_rules(
        {"tokens": {"old": {"file": "old"}}, "rules": [{"users": ["old"], "may": ["read", "send"]}]}
    )
    async def _() -> None:
        (node.folder / "old").write_text("")
        await node.hurried(until(lambda: "A token stays as it was" in node.warnings(), "nothing is logged"))
        assert await takes("old")
        policy = node._app._web.control.policy
        (node.folder / "old").write_text(f"{'new':x<20}\r\n", encoding)
        await node.hurried(until(lambda: node._app._web.control.policy is not policy, "the file is not read"))
        assert [await takes(name) for name in ("old", "new")] == [False, True]


@pytest.mark.parametrize("access", [TEAMS, {}], ids=["rules", "passwords"])
def test_only_the_preflight_of_a_named_origin_needs_no_password(node: GuardedNode, access: object) -> None:
    @node.with_rules(
        access, {"basic_auth_users": {"ada": hashed("pw")}}, web_cors_origin=("https://karma.example",)
    )
    async def _() -> None:
        asking = [
            "Access-Control-Request-Method: POST",
            "Access-Control-Request-Headers: authorization,content-type",
        ]
        named = ["Origin: https://karma.example", *asking]
        answer = await node.ask("OPTIONS", "/api/v2/silences", None, named)
        assert "authorization,content-type" in dict(answer.headers).values()
        assert (
            await node.status("OPTIONS /api/v2/silences", ["Origin: https://other.example", *asking]) == 401
        )
        assert await node.status("GET /api/v2/silences", named) == 401


def test_a_page_of_an_allowed_origin_may_not_send_the_header_in_which_the_proxy_names_the_user(
    node: GuardedNode,
) -> None:
    access = {"proxy": PROXY, "rules": [{"anybody": True, "may": ["read", "send"]}]}

    @node.with_rules(access, web_cors_origin=(".*",))
    async def _() -> None:
        asking = ["Origin: https://other.example", "Access-Control-Request-Method: POST"]
        for headers, status in ("traceparent", 204), (f"accept, {PROXY['user_header']}", 403):
            preflight = [*asking, f"Access-Control-Request-Headers: {headers}"]
            assert await node.status("OPTIONS /api/v2/silences", preflight) == status


def test_a_certificate_that_nobody_has_verified_names_no_user(node: GuardedNode) -> None:
    authority, stranger = Authority(node.folder), Authority(node.folder, "stranger")
    certificate, key = map(str, authority.sign("server"))
    tls = {"cert_file": certificate, "key_file": key, "client_auth_type": "RequireAnyClientCert"}

    @node.with_rules({"rules": [{"users": ["sam"], "may": ["read", "send"]}]}, {"tls_server_config": tls})
    async def _() -> None:
        assert await node.status("GET /api/v2/alerts", ssl=trusting(authority, stranger.sign("sam"))) == 401


@pytest.mark.parametrize("content", ["", "short", f"{'a':x<20}\n{'b':x<20}", f"{'new':x<20}"])
def test_the_wrong_file_of_one_token_does_not_keep_another_from_being_replaced(
    node: GuardedNode, content: str
) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        (node.folder / "bot").write_text(f"{'new':x<20}")
        (node.folder / "prometheus").write_text(content)
        await node.hurried(until(lambda: "A token stays as it was" in node.warnings(), "nothing is logged"))
        statuses = [
            await node.status("GET /api/v2/alerts", [bearer(name)]) for name in ("bot", "new", "prometheus")
        ]
        assert statuses == [401, 200, 200]
        (problem,) = json.loads((await node.ask("GET", "/api/v2/cluster", None, SAM)).text)["problems"]
        assert "access.tokens.prometheus" in problem["text"]


def test_a_person_with_the_name_of_a_token_gets_only_what_their_groups_may(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        assert await node.status("GET /api/v2/alerts", person("bot", "db")) == 200
        answer = await node.ask("POST", "/-/reload", None, person("bot", "db"))
        assert answer.status == 403
        assert "hold only for the token" in answer.text


@pytest.mark.parametrize(
    ("access", "who", "shown"),
    [
        ({}, [], {"hasRules": False, "may": list(Permission), "only": []}),
        (
            TWO_TOKENS,
            person("cy", "db,sre"),
            {"name": "cy", "hasRules": True, "may": ["read", "silence"], "only": []},
        ),
        (
            TWO_TOKENS,
            ADA,
            {"name": "ada", "hasRules": True, "may": ["read", "silence"], "only": [{"team": "db"}]},
        ),
    ],
)
def test_a_client_can_ask_who_it_is_and_what_it_may(
    node: GuardedNode, access: object, who: list[str], shown: object
) -> None:
    @node.with_rules(access)
    async def _() -> None:
        assert json.loads((await node.ask("GET", "/api/v2/user", None, who)).text) == shown


def test_a_browser_gets_its_refusal_as_a_sentence(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        answer = await node.ask("GET", "/", None, [*person("new"), "Accept: text/html,*/*"])
        assert answer.text.startswith("Access is refused: new lacks the permission read")
        assert "no groups in X-Forwarded-Groups" in answer.text


@pytest.mark.parametrize(
    "keys",
    [
        "proxy_url: 'ada:hunter2@proxy:3128'",
        "oauth2: {client_id: a, token_url: 'http://a', endpoint_params: {refresh_token:hunter2}}",
    ],
)
def test_the_status_masks_a_secret_beside_a_forgotten_scheme_or_blank(node: GuardedNode, keys: str) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        assert (await node.reload(f"{NOBODY}\nglobal: {{http_config: {{{keys}}}}}")).status == 200
        assert "hunter2" not in (await node.ask("GET", "/api/v2/status", None, SAM)).text


def test_an_empty_token_file_does_not_keep_a_reload_from_revoking_somebody_else(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        node.write(TWO_TOKENS | {"tokens": {"prometheus": {"file": "prometheus"}}})
        (node.folder / "prometheus").write_text("")
        answer = await node.ask("POST", "/-/reload", None, [bearer("bot")])
        assert answer.status == 200
        assert "a token stays valid" in answer.text
        assert [await node.status("GET /api/v2/user", [bearer(name)]) for name in ("bot", "prometheus")] == [
            401,
            200,
        ]


def test_a_token_whose_file_comes_after_its_entry_is_loaded_by_the_automatic_reload(
    node: GuardedNode,
) -> None:
    @node.with_rules(TEAMS, config_auto_reload=True)
    async def _() -> None:
        node.write(TWO_TOKENS)
        late = (node.folder / "bot").rename(node.folder / "late")
        await node.hurried(until(lambda: "Reloading failed" in node.warnings(), "no reload is tried"))
        late.rename(node.folder / "bot")
        await node.hurried(
            until(lambda: node._app._web.control.policy.has_token("bot"), "the file is not seen")
        )


@pytest.mark.parametrize("next_token", ["new", "bot"], ids=["moved", "swapped"])
def test_a_token_moves_to_another_entry(node: GuardedNode, next_token: str) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        (node.folder / "prometheus").replace(node.folder / "bot")
        (node.folder / "prometheus").write_text(f"{next_token:x<20}")
        assert (await node.ask("POST", "/-/reload", None, [bearer("prometheus")])).text == ""
        assert '"name":"bot"' in (await node.ask("GET", "/api/v2/user", None, [bearer("prometheus")])).text
