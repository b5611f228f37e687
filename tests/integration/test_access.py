"""A running node lets each client do what the rules of ``access`` grant it, and nothing else."""

from __future__ import annotations

import asyncio
import json
import os
import sys
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from pathlib import Path
from subprocess import PIPE, STDOUT
from typing import Any

import pytest

from amfast.model.own_alerts import SILENCE_ENDS_SOON, SILENCE_LABEL
from amfast.model.permission import Permission
from amfast.model.silence import ORIGIN, REPEAT, UNTIL
from tests.e2e.ports import free_port
from tests.support.certificates import Authority
from tests.support.gossip_key import make_shared_files
from tests.support.running_node import NOBODY, RunningNode
from tests.support.waiting import until
from tests.support.web import Answer, request_bytes
from tests.unit.web.test_protection import basic, hashed, trusting

PROXY = {"from": ["127.0.0.1"], "user_header": "X-Forwarded-User", "groups_header": "X-Forwarded-Groups"}
TEAMS = {
    "proxy": PROXY,
    "rules": [
        {"anybody": True, "may": ["health", "metrics", "send"]},
        {"from": ["127.0.0.1"], "may": ["reload"]},
        {"groups": ["db"], "may": ["read", "silence"], "only": {"team": "db"}},
        {"groups": ["web"], "may": ["read", "silence"], "only": {"team": "web"}},
        {"groups": ["sre"], "may": ["read", "silence"]},
        {"users": ["karma"], "may": ["silence", "name_author"]},
    ],
}
NEEDS = {
    "health": "GET /-/healthy, HEAD /-/healthy, GET /-/ready, HEAD /-/ready",
    "metrics": "GET /metrics",
    "reload": "POST /-/reload, POST /api/v2/receivers/retest",
    "send": "POST /api/v2/alerts, POST /api/v1/alerts",
    "silence": "POST /api/v2/silences, DELETE /api/v2/silence/{silenceID}, POST /api/v2/acknowledgements, "
    "DELETE /api/v2/acknowledgements, POST /api/v2/series/finish, POST /api/v2/series/skip, POST /api/v1/silences, "
    "DELETE /api/v1/silence/:sid",
}
"""All other routes need ``read``."""
NIGHTLY = {
    "annotations": {REPEAT: "daily 02:00-03:00 UTC", UNTIL: "2080-01-01"},
    "startsAt": None,
    "endsAt": None,
}


def person(name: str, groups: str = "") -> list[str]:
    return [f"X-Forwarded-User: {name}", f"X-Forwarded-Groups: {groups}"]


ADA, BOB, SAM = person("ada", "db"), person("bob", "web"), person("sam", "sre")


def bearer(name: str) -> str:
    return f"Authorization: Bearer {name:x<20}"


def team(value: str, **more: bool) -> dict[str, object]:
    return {"name": "team", "value": value, "isRegex": False, **more}


class GuardedNode(RunningNode):
    def write(self, access: Any) -> None:
        for name in access.get("tokens", ()):
            (self.folder / name).write_text(f"{name:x<20}\n")
        (self.folder / "amfast.yml").write_text(json.dumps({"access": access} if access else {}))

    def with_rules(
        self, access: Any, web: object = None, **flags: Any
    ) -> Callable[[Callable[[], Awaitable[None]]], None]:
        """Return a decorator that starts the node and runs a story at once."""
        self.write(access)
        if web is not None:
            (self.folder / "web.yml").write_text(json.dumps(web))
            flags["web_config_file"] = str(self.folder / "web.yml")

        async def started(story: Callable[[], Awaitable[None]]) -> None:
            await self.start(config_extra=str(self.folder / "amfast.yml"), **flags)
            await story()

        return lambda story: self.run(lambda: started(story))

    async def status(
        self, request: str, headers: Sequence[str] = (), source: str = "127.0.0.1", **tls: Any
    ) -> int:
        """Ask with a head that keeps the connection, as only such heads are cached."""
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port, local_addr=(source, 0), **tls)
        try:
            writer.write("\r\n".join([f"{request} HTTP/1.1", "Host: x", *headers, "\r\n"]).encode())
            return int((await reader.readline()).split()[1])
        finally:
            writer.transport.abort()

    async def silence(self, who: Sequence[str], *matchers: object, **more: object) -> Answer:
        times = {"startsAt": "2000-01-01T00:00:00Z", "endsAt": "2080-01-01T00:00:00Z"}
        fields = {"matchers": matchers, "createdBy": "eve", "comment": "why", **times, **more}
        return await self.ask(
            "POST", "/api/v2/silences", {name: value for name, value in fields.items() if value}, who
        )

    async def silences(self) -> list[Any]:
        return json.loads((await self.ask("GET", "/api/v2/silences?expired=false", None, SAM)).text)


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
            for route in node._app._site.routes:
                request = f"{route.method} {route.path}"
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


@pytest.mark.parametrize("more", [{}, {"comment": "long " * 4000}, NIGHTLY], ids=["plain", "large", "series"])
def test_a_team_makes_changes_and_ends_only_its_own_silences(node: GuardedNode, more: dict[str, Any]) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        for matcher in (team("web"), team("db|web", isRegex=True), team("db", isEqual=False)):
            assert (await node.silence(ADA, matcher, **more)).status == 403
        own, others = [
            json.loads((await node.silence(who, team(name), **more)).text)["silenceID"]
            for who, name in ((ADA, "db"), (BOB, "web"))
        ]
        before = await node.silences()
        assert (await node.silence(ADA, team("web"), id=own, **more)).status == 403
        assert (await node.silence(ADA, team("db"), id=others, **more)).status == 403
        assert await node.status(f"DELETE /api/v2/silence/{others}", ADA) == 403
        if more is NIGHTLY:
            for change in ("skip", "finish"):
                assert (await node.ask("POST", f"/api/v2/series/{change}", {"id": others}, ADA)).status == 403
        assert await node.silences() == before
        assert await node.status(f"DELETE /api/v2/silence/{own}", ADA) == 200
        assert await node.status(f"DELETE /api/v2/silence/{others}", SAM) == 200


def test_an_acknowledgement_is_narrowed_to_the_alerts_of_its_user(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        await node.fire(*({"alertname": "Down", "team": name} for name in ("db", "web", "net")))
        target, both = "/api/v2/acknowledgements?filter=alertname=Down", person("cy", "db, web")
        (made,) = json.loads((await node.ask("POST", target, {"createdBy": "eve"}, BOB)).text)
        assert (made["alerts"], made["createdBy"], made["notAllowed"]) == (1, "bob", 2)
        assert await node.status(f"DELETE {target}", ADA) == 403
        assert (await node.ask("POST", f"{target}&filter=team=net", {}, ADA)).status == 403
        parts = json.loads((await node.ask("POST", target, {}, SAM)).text)
        (made,) = [part for part in parts if 'team="web"' in part["matchers"]]
        assert "notAllowed" not in made
        (ended,) = json.loads((await node.ask("DELETE", target, None, ADA)).text)
        assert ended["notAllowed"] == 2
        assert await node.status(f"DELETE /api/v2/silence/{made['silenceID']}", ADA) == 403
        assert await node.status(f"DELETE /api/v2/silence/{made['silenceID']}", both) == 200


@pytest.mark.parametrize(("who", "author"), [(person("Zoë", "sre"), "Zoë"), (person("karma"), "eve")])
def test_the_user_is_the_author_unless_a_rule_lets_it_name_another(
    node: GuardedNode, who: list[str], author: str
) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        await node.silence(who, team("db"))
        assert [silence["createdBy"] for silence in await node.silences()] == [author]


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
        ("", "takes a restart"),
        ("silences: {max_duration: 1h}", "takes a restart"),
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


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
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


def test_a_certificate_that_nobody_has_verified_names_no_user(node: GuardedNode) -> None:
    authority, stranger = Authority(node.folder), Authority(node.folder, "stranger")
    certificate, key = map(str, authority.sign("server"))
    tls = {"cert_file": certificate, "key_file": key, "client_auth_type": "RequireAnyClientCert"}

    @node.with_rules({"rules": [{"users": ["sam"], "may": ["read", "send"]}]}, {"tls_server_config": tls})
    async def _() -> None:
        assert await node.status("GET /api/v2/alerts", ssl=trusting(authority, stranger.sign("sam"))) == 401


@pytest.mark.parametrize("client_auth", [None, "", "VerifyClientCertIfGiven", "RequireAndVerifyClientCert"])
def test_only_gossip_that_verifies_its_clients_counts_as_protected(
    node: GuardedNode, client_auth: str | None
) -> None:
    authority = Authority(node.folder)
    certificate, key = map(str, authority.sign("member"))
    server = {"cert_file": certificate, "key_file": key}
    if client_auth:
        server |= {"client_auth_type": client_auth, "client_ca_file": str(authority.file)}
    (node.folder / "tls.yml").write_text(json.dumps({"tls_server_config": server}))
    tls = {} if client_auth is None else {"cluster_tls_config": str(node.folder / "tls.yml")}

    @node.with_rules(TEAMS, cluster_listen_address=f"127.0.0.1:{free_port()}", **tls)
    async def _() -> None:
        is_open = client_auth != "RequireAndVerifyClientCert"
        assert (
            "gets around the access rules" in (await node.ask("GET", "/api/v2/cluster", None, SAM)).text
        ) == is_open
        assert ("Alerts are not shared" in node.warnings()) == is_open


def test_the_health_warns_of_refused_senders_and_of_a_token_that_no_rule_names(node: GuardedNode) -> None:
    rules = [{"users": ["promethues"], "may": ["send"]}, {"anybody": True, "may": ["read"]}]

    @node.with_rules({"tokens": {"prometheus": {"file": "prometheus"}}, "rules": rules})
    async def _() -> None:
        assert "no rule names 'prometheus'" in node.warnings()
        assert (await node.ask("POST", "/api/v2/alerts", [], [bearer("prometheus")])).status == 403
        assert "alerts from 127.0.0.1 were refused" in (await node.ask("GET", "/api/v2/cluster")).text
        await node.pass_s(301)
        assert "were refused" not in (await node.ask("GET", "/api/v2/cluster")).text


def test_a_team_leaves_an_acknowledgement_of_karma_for_all_teams_as_it_is(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        await node.fire({"alertname": "Down", "team": "db"})
        await node.silence(SAM, team(".+", isRegex=True), comment="ACK! on it")
        (broad,), target = await node.silences(), "/api/v2/acknowledgements?filter=alertname=Down"
        assert await node.status(f"DELETE {target}", ADA) == 403
        assert (await node.ask("POST", target, {}, ADA)).status == 200
        assert broad in await node.silences()
        (ended,) = json.loads((await node.ask("DELETE", target, None, ADA)).text)
        assert (ended["notAllowed"], await node.silences()) == (1, [broad])


def test_somebody_in_two_teams_can_prolong_what_they_have_acknowledged(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        await node.fire(*({"alertname": "Down", "team": name} for name in ("db", "web")))
        both = person("cy", "db, web")
        await node.ask("POST", "/api/v2/acknowledgements?filter=alertname=Down", {}, both)
        longer = [silence | {"endsAt": "2080-01-01T00:00:00Z"} for silence in await node.silences()]
        assert [(await node.ask("POST", "/api/v2/silences", edit, both)).status for edit in longer] == [
            200,
            200,
        ]


def test_a_team_ends_its_rest_of_an_acknowledgement_by_the_first_id(node: GuardedNode) -> None:
    @node.with_rules({})
    async def _() -> None:
        await node.fire(*({"alertname": "Down", "team": name} for name in ("db", "web")))
        target = "/api/v2/acknowledgements?filter=alertname=Down"
        (first,) = json.loads((await node.ask("POST", target, {"createdBy": "sam"})).text)
        node.write(TEAMS)
        await node.reload(NOBODY)
        assert await node.status(f"DELETE {target}", ADA) == 200
        assert await node.status(f"DELETE /api/v2/silence/{first['silenceID']}", ADA) == 403
        assert await node.status(f"DELETE /api/v2/silence/{first['silenceID']}", BOB) == 200
        assert await node.silences() == []


@pytest.mark.parametrize("is_here", [True, False], ids=["stored", "yet to be imported"])
def test_the_copy_of_a_series_of_another_team_is_a_series_of_its_own(
    node: GuardedNode, is_here: bool
) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        other_id = "01234567-89ab-4def-8123-456789abcdef"
        if is_here:
            other_id = json.loads((await node.silence(BOB, team("web"), **NIGHTLY)).text)["silenceID"]
        before = await node.silences()
        copy = NIGHTLY | {"annotations": NIGHTLY["annotations"] | {ORIGIN: other_id}}
        assert (await node.silence(ADA, team("db"), **copy)).status == 200
        assert [silence for silence in await node.silences() if other_id in json.dumps(silence)] == before


TWO_TOKENS = TEAMS | {
    "tokens": {"bot": {"file": "bot"}, "prometheus": {"file": "prometheus"}},
    "rules": [
        {"users": ["bot", "prometheus"], "may": ["read", "send", "silence", "reload"]},
        *TEAMS["rules"][2:],
    ],
}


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


async def run_program(module: str, *words: str, token: str = "") -> tuple[int | None, str]:
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        module,
        *words,
        env=os.environ | {"AMFAST_TOKEN": token},
        stdout=PIPE,
        stderr=STDOUT,
    )
    output, _ = await process.communicate()
    return process.returncode, output.decode()


def test_the_tool_takes_a_token_and_the_history_says_who_has_reloaded(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS, history_size=16 << 20)
    async def _() -> None:
        assert await node.status("POST /-/reload", [bearer("bot")]) == 200
        (node.folder / "amfast.yml").write_text("")
        assert await node.status("POST /-/reload", [bearer("prometheus")]) == 500
        tool = partial(run_program, "amfast.tool", f"--alertmanager.url=http://127.0.0.1:{node.port}")
        assert "--token-file" in (await tool("silence"))[1]
        assert (await tool("silence", token=f"{'bot':x<20}"))[0] == 0
        _, history = await tool("history", f"--token-file={node.folder / 'bot'}", token="the file counts")
        assert "the same configuration, by bot" in history
        assert "to reload, by prometheus" in history
        status, error = await tool("silence", f"--token-file={'bot':x<20}")
        assert (status, "botx" in error, "cannot read the file" in error) == (1, False, True)


def test_the_load_generator_takes_a_token_and_keeps_it_out_of_its_report(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        flags = f"--target=127.0.0.1:{node.port} --alerts=5 --rounds=1 --pollers=1 --report={node.folder}"
        status, output = await run_program(
            "amfast.load", *flags.split(), f"--token-file={node.folder / 'bot'}"
        )
        assert status == 0, output
        assert "botx" not in output + (node.folder / "report.json").read_text()


@pytest.mark.parametrize(("agent", "tries"), [("Prometheus/2.42.0", 1), ("vmalert", 3)])
def test_the_health_fails_for_a_refused_prometheus_and_for_any_sender_that_keeps_trying(
    node: GuardedNode, agent: str, tries: int
) -> None:
    async def problems() -> list[str]:
        health = json.loads((await node.ask("GET", "/api/v2/cluster", None, SAM)).text)
        return [problem["kind"] for problem in health["problems"]]

    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        for _ in range(tries):
            assert await problems() == []
            await node.ask("POST", "/api/v2/alerts", [], [f"User-Agent: {agent}"])
            await node.pass_s(60)
        assert await problems() == ["refused"]
        await node.pass_s(241)
        assert await problems() == []


def test_a_browser_gets_its_refusal_as_a_sentence(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        answer = await node.ask("GET", "/", None, [*person("new"), "Accept: text/html,*/*"])
        assert answer.text.startswith("Access is refused: new lacks the permission read")


def test_the_tool_warns_if_the_node_does_not_take_the_author_that_it_names(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        tool = partial(
            run_program, "amfast.tool", f"--alertmanager.url=127.0.0.1:{node.port}", token=f"{'bot':x<20}"
        )
        await node.silence(ADA, team("db"))
        (export := node.folder / "export.json").write_text(json.dumps(await node.silences()))
        await node.ask("POST", "/api/v2/alerts", [{"labels": {"alertname": "Down"}}], [bearer("bot")])
        for command in (
            f"silence import {export}",
            "ack Down -a ada",
            "silence add a=b -c x -a ada --end=2080-01-01T00:00:00Z",
        ):
            assert "Warning: bot becomes the author in place of ada" in (await tool(*command.split()))[1]
        assert "Warning" not in (await tool("ack", "Down"))[1]
        silence_id = json.loads((await node.silence(BOB, team("web"))).text)["silenceID"]
        _, output = await tool("silence", "update", silence_id, "--comment=longer", "-o", "json")
        assert "in place of bob" in output
        assert '"createdBy":"bot"' in output


def test_the_tool_causes_no_refusal_with_a_token_that_may_only_send(node: GuardedNode) -> None:
    @node.with_rules({"tokens": {"bot": {"file": "bot"}}, "rules": [{"users": ["bot"], "may": ["send"]}]})
    async def _() -> None:
        url = f"--alertmanager.url=127.0.0.1:{node.port}"
        assert await run_program("amfast.tool", url, "alert", "add", "Down", token=f"{'bot':x<20}") == (0, "")
        assert "refused" not in node.warnings()


def test_check_config_warns_of_a_wrong_token_and_names_one_that_is_not_at_hand(node: GuardedNode) -> None:
    node.write(TWO_TOKENS)
    (config := node.folder / "checked.yml").write_text(NOBODY)
    check = (
        "amfast.tool",
        "check-config",
        "--strict",
        str(config),
        f"--config.extra={node.folder / 'amfast.yml'}",
    )

    @node.run
    async def _() -> None:
        (node.folder / "bot").unlink()
        status, output = await run_program(*check)
        assert (status, "A node does not start without them: bot" in output) == (0, True), output
        (node.folder / "bot").write_text("short")
        status, output = await run_program(*check)
        assert (status, "access.tokens.bot: its file must have" in output) == (1, True)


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


def test_the_health_fails_while_a_sidecar_cannot_reload(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        for _ in range(3):
            assert await node.status("POST /-/reload") == 401
        assert '"problems":[]' in (await node.ask("GET", "/api/v2/cluster", None, SAM)).text
        await node.pass_s(120)
        assert await node.status("POST /-/reload") == 401
        (problem,) = json.loads((await node.ask("GET", "/api/v2/cluster", None, SAM)).text)["problems"]
        assert "reloads from 127.0.0.1 were refused" in problem["text"]
        assert await node.status("POST /-/reload", [bearer("bot")]) == 200
        assert "refused" not in (await node.ask("GET", "/api/v2/cluster", None, SAM)).text


def test_an_empty_token_file_does_not_keep_a_reload_from_revoking_somebody_else(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        node.write(TWO_TOKENS | {"tokens": {"prometheus": {"file": "prometheus"}}})
        (node.folder / "prometheus").write_text("")
        assert await node.status("POST /-/reload", [bearer("bot")]) == 200
        assert [await node.status("GET /api/v2/user", [bearer(name)]) for name in ("bot", "prometheus")] == [
            401,
            200,
        ]


def test_each_team_gets_its_own_part_of_an_acknowledgement_where_scopes_overlap(node: GuardedNode) -> None:
    wide = {"groups": ["ops"], "may": ["silence"], "only": {"env": "prod"}}

    @node.with_rules(TEAMS | {"rules": [wide, *TEAMS["rules"]]})
    async def _() -> None:
        await node.fire(*({"alertname": "Down", "env": "prod", "team": name} for name in ("db", "net")))
        answer = await node.ask("POST", "/api/v2/acknowledgements?filter=env=prod", {}, person("olga", "ops"))
        assert any('team="db"' in made["matchers"] for made in json.loads(answer.text))


def test_a_wrong_path_of_a_sender_and_an_expression_in_only_are_named_for_what_they_are(
    node: GuardedNode,
) -> None:
    rule = {"groups": ["db"], "may": ["silence"], "only": {"team": "db|pg"}}

    @node.with_rules(TEAMS | {"rules": [rule, *TEAMS["rules"]]})
    async def _() -> None:
        assert await node.status("POST /alertmanager/api/v2/alerts") == 404
        assert "is no regular expression" in node.warnings()


def test_the_tool_says_what_the_rules_do_to_an_explanation_an_expiry_and_an_import(node: GuardedNode) -> None:
    scoped = {"users": ["bot"], "may": ["read", "silence"], "only": {"team": "db"}}

    @node.with_rules(
        TWO_TOKENS | {"rules": [scoped, {"groups": ["sre"], "may": ["send", "read", "silence"]}]}
    )
    async def _() -> None:
        tool = partial(
            run_program, "amfast.tool", f"--alertmanager.url=127.0.0.1:{node.port}", token=f"{'bot':x<20}"
        )
        await node.ask("POST", "/api/v2/alerts", [], ["User-Agent: Prometheus/3"])
        assert "alerts from 127.0.0.1 were refused" in (await tool("explain", "Down"))[1]
        others, own = [
            json.loads((await node.silence(SAM, team(name), **NIGHTLY)).text)["silenceID"]
            for name in ("web", "db")
        ]
        assert f"stopped at {others}: bot may" in (await tool("silence", "expire", others, own))[1]
        (export := node.folder / "export.json").write_text(json.dumps(await node.silences()))
        assert "skipped windows" in (await tool("silence", "import", str(export)))[1]


def test_the_health_says_that_the_proxy_is_not_recognised(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS | {"proxy": PROXY | {"as": ["bot", "prometheus"]}})
    async def _() -> None:
        statuses = [
            await node.status("GET /api/v2/user", [bearer(name), *SAM])
            for name in ("bot", "prometheus", "old")
        ]
        assert statuses == [200, 200, 401]
        health = (await node.ask("GET", "/api/v2/cluster", None, [bearer("bot")])).text
        assert "people from 127.0.0.1 were refused" in health
        assert "access.proxy" in health


def test_a_group_that_can_never_match_is_warned_of_and_a_refusal_lists_the_groups(node: GuardedNode) -> None:
    @node.with_rules(TEAMS | {"rules": [*TEAMS["rules"], {"groups": ["CN=dba,OU=it"], "may": ["read"]}]})
    async def _() -> None:
        assert "has the groups_separator in it" in node.warnings()
        assert (
            "groups: CN=dba, OU=it" in (await node.ask("GET", "/", None, person("cy", "CN=dba,OU=it"))).text
        )


def test_a_team_acknowledges_the_reminder_of_its_own_silence_and_of_no_other(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        silence_id = json.loads((await node.silence(SAM, team("db"))).text)["silenceID"]
        await node.fire({"alertname": SILENCE_ENDS_SOON, SILENCE_LABEL: silence_id})
        target = f"/api/v2/acknowledgements?filter=alertname={SILENCE_ENDS_SOON}"
        assert (await node.ask("POST", target, {}, BOB)).status == 403
        (made,) = json.loads((await node.ask("POST", target, {}, ADA)).text)
        undo = f"DELETE /api/v2/silence/{made['silenceID']}"
        assert [await node.status(undo, who) for who in (BOB, ADA)] == [403, 200]


@pytest.mark.parametrize("signs_in", [True, False])
def test_a_proxy_that_sends_another_header_is_told_which_is_missing(
    node: GuardedNode, signs_in: bool
) -> None:
    @node.with_rules(
        TEAMS
        | {"tokens": {"nginx": {"file": "nginx"}}, "proxy": PROXY | ({"as": "nginx"} if signs_in else {})}
    )
    async def _() -> None:
        own = [bearer("nginx")] if signs_in else ["X-Forwarded-For: 10.0.0.1"]
        assert (
            "names nobody in X-Forwarded-User"
            in (await node.ask("GET", "/", None, [*own, "X-User: sam"])).text
        )
        assert "people from" in (await node.ask("GET", "/api/v2/cluster", None, [*own, *SAM])).text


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


def test_the_history_names_both_a_bot_and_the_person_for_whom_it_takes_back(node: GuardedNode) -> None:
    @node.with_rules(TEAMS, history_size=16 << 20)
    async def _() -> None:
        await node.fire({"alertname": "Down"})
        target = "/api/v2/acknowledgements?filter=alertname=Down"
        await node.ask("POST", target, {}, SAM)
        assert await node.status(f"DELETE {target}&by=yan", person("karma")) == 200
        assert "karma for yan" in (await node.ask("GET", "/api/v2/history", None, SAM)).text


def test_the_health_fails_while_the_key_of_the_gossip_would_not_survive_a_restart(node: GuardedNode) -> None:
    folder = make_shared_files(node.folder / "gossip")
    key = (folder / "gossip.pem").read_text()

    @node.with_rules(
        {}, cluster_listen_address=f"127.0.0.1:{free_port()}", cluster_tls_config=str(folder / "tls.yml")
    )
    async def _() -> None:
        for content, kinds in (("", {"file"}), (key, set())):
            (folder / "gossip.pem").write_text(content)
            problems = json.loads((await node.ask("GET", "/api/v2/cluster")).text)["problems"]
            assert {problem["kind"] for problem in problems} == kinds
