"""A node says when its access rules lock somebody out, or when there is a way around them."""

import json
from pathlib import Path

import pytest

from tests.support.gossip_key import make_shared_files
from tests.support.guarded_node import (
    PROXY,
    SAM,
    TEAMS,
    TWO_TOKENS,
    GuardedNode,
    bearer,
    person,
)
from tests.support.ports import free_port


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> GuardedNode:
    return GuardedNode(tmp_path, monkeypatch, caplog)


def test_the_health_check_warns_of_refused_senders_and_of_a_token_that_no_rule_names(
    node: GuardedNode,
) -> None:
    rules = [{"users": ["promethues"], "may": ["send"]}, {"anybody": True, "may": ["read"]}]

    @node.with_rules({"tokens": {"prometheus": {"file": "prometheus"}}, "rules": rules})
    async def _() -> None:
        assert "no rule names 'prometheus'" in node.warnings()
        assert (await node.ask("POST", "/api/v2/alerts", [], [bearer("prometheus")])).status == 403
        assert "alerts from 127.0.0.1 were refused" in (await node.ask("GET", "/api/v2/cluster")).text
        await node.pass_s(301)
        assert "were refused" not in (await node.ask("GET", "/api/v2/cluster")).text


@pytest.mark.parametrize(("agent", "tries"), [("Prometheus/2.42.0", 1), ("vmalert", 3)])
def test_the_health_check_fails_for_a_refused_prometheus_and_for_any_sender_that_keeps_trying(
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


def test_the_health_check_fails_while_a_sidecar_cannot_reload(node: GuardedNode) -> None:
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


def test_a_wrong_path_of_a_sender_and_an_expression_in_only_are_named_for_what_they_are(
    node: GuardedNode,
) -> None:
    rule = {"groups": ["db"], "may": ["silence"], "only": {"team": "db|pg"}}

    @node.with_rules(TEAMS | {"rules": [rule, *TEAMS["rules"]]})
    async def _() -> None:
        assert await node.status("POST /alertmanager/api/v2/alerts") == 404
        assert "is no regular expression" in node.warnings()


def test_the_health_check_says_that_the_proxy_is_not_recognised(node: GuardedNode) -> None:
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


def test_the_health_check_fails_while_the_key_of_the_gossip_would_not_survive_a_restart(
    node: GuardedNode,
) -> None:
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


@pytest.mark.parametrize("labels", [{}, {"team": "db"}])
def test_a_heartbeat_whose_alarm_its_team_could_not_acknowledge_is_warned_of(
    node: GuardedNode, labels: dict[str, str]
) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        heartbeat = {
            "name": "db",
            "matchers": ["alertname=Watchdog", "team=db"],
            "within": "5m",
            "labels": labels,
        }
        (node.folder / "amfast.yml").write_text(json.dumps({"access": TEAMS, "expect": [heartbeat]}))
        assert await node.status("POST /-/reload") == 200
        assert ("cannot acknowledge" in node.warnings()) == (not labels)


def test_a_misspelt_name_of_a_token_shows_in_the_reload_and_in_the_refusal(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        node.write(TEAMS | {"tokens": {"nginx": {"file": "nginx"}}, "proxy": PROXY | {"as": "ngnix"}})
        assert (
            "warning: no rule names 'nginx', nor does proxy.as" in (await node.ask("POST", "/-/reload")).text
        )
        refusal = (await node.ask("GET", "/", None, [bearer("nginx"), *SAM])).text
        assert "fits access.proxy" in refusal
        assert "no groups" not in refusal


def test_the_health_check_is_well_again_once_the_refused_user_gets_through(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS | {"rules": [{"users": ["bot"], "may": ["send", "read", "reload"]}]})
    async def _() -> None:
        sender = [bearer("prometheus"), "User-Agent: Prometheus/3"]
        assert (await node.ask("POST", "/api/v2/alerts", [], sender)).status == 403
        node.write(TWO_TOKENS)
        await node.status("POST /-/reload", [bearer("bot")])
        for who, problems in (([bearer("bot")], 1), (sender, 0)):
            assert (await node.ask("POST", "/api/v2/alerts", [], who)).status == 200
            assert (
                len(json.loads((await node.ask("GET", "/api/v2/cluster", None, SAM)).text)["problems"])
                == problems
            )


def test_a_token_ends_the_failure_of_its_address_unless_the_refusals_go_on(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        for user, problems in (("prometheus", 0), ("prometheus", 1), ("bot", 0)):
            await node.ask("POST", "/api/v2/alerts", [], ["User-Agent: Prometheus/3"])
            await node.ask("POST", "/api/v2/alerts", [], [bearer(user)])
            assert (
                len(json.loads((await node.ask("GET", "/api/v2/cluster", None, SAM)).text)["problems"])
                == problems
            )


def test_the_health_check_is_well_again_once_anybody_may_send(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        assert (await node.ask("POST", "/api/v2/alerts", [], ["User-Agent: Prometheus/3"])).status == 401
        node.write(TWO_TOKENS | {"rules": [*TWO_TOKENS["rules"], {"anybody": True, "may": ["send"]}]})
        await node.status("POST /-/reload", [bearer("bot")])
        assert (await node.ask("POST", "/api/v2/alerts", [], ["User-Agent: Prometheus/3"])).status == 200
        assert '"problems":[]' in (await node.ask("GET", "/api/v2/cluster", None, SAM)).text


def test_a_reload_warns_if_it_drops_a_token_whose_name_a_rule_still_has(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        node.write(TWO_TOKENS | {"tokens": {"bot": {"file": "bot"}}})
        answer = await node.ask("POST", "/-/reload", None, [bearer("bot")])
        assert "warning: the token of 'prometheus' is gone" in answer.text
