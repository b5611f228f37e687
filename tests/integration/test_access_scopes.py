"""Under ``only``, a team changes what mutes its own alerts, under its own name, and nothing else."""

import json
from pathlib import Path
from typing import Any

import pytest

from amfast.model.own_alerts import SILENCE_ENDS_SOON, SILENCE_LABEL
from amfast.model.permission import Grants, Permission
from amfast.model.silence import ORIGIN, MatcherSpec, Silence
from tests.support.guarded_node import (
    ADA,
    BOB,
    NIGHTLY,
    SAM,
    TEAMS,
    GuardedNode,
    person,
    team,
)
from tests.support.running_node import NOBODY


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> GuardedNode:
    return GuardedNode(tmp_path, monkeypatch, caplog)


@pytest.mark.parametrize(
    "more", [{}, {"comment": "long " * 4000}, NIGHTLY], ids=["plain", "large", "recurring"]
)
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
            times = {"startsAt": "2099-01-01T02:00:00Z", "endsAt": "2099-01-01T03:00:00Z"}
            window = {"id": others, "day": "2099-01-01", **times}
            for change in ("skip", "finish", "unskip", "move"):
                assert (await node.ask("POST", f"/api/v2/series/{change}", window, ADA)).status == 403
        assert await node.silences() == before
        assert await node.status(f"DELETE /api/v2/silence/{own}", ADA) == 200
        assert await node.status(f"DELETE /api/v2/silence/{others}", SAM) == 200


def test_a_silence_outside_the_scope_is_told_which_matcher_to_add(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        async def advice(who: list[str], matcher: dict[str, Any], **more: Any) -> str:
            return json.loads((await node.silence(who, matcher, **more)).text)["message"].partition("}: ")[2]

        host = team("db1") | {"name": "instance"}
        assert await advice(ADA, host) == 'add team="db" to the matchers'
        assert await advice(ADA, team("db", isRegex=True)) == 'add team="db" to the matchers'
        assert await advice(ADA, team("web")) == 'add team="db" to the matchers, in place of team="web"'
        assert await advice(person("cy", "db, web"), host) == 'add team="db" or team="web" to the matchers'
        # No matcher would help with the silence of another team.
        others = json.loads((await node.silence(BOB, team("web"))).text)["silenceID"]
        assert await advice(ADA, team("web"), id=others) == "this silence can mute the alerts of others"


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
def test_the_copy_of_a_recurring_silence_of_another_team_is_one_of_its_own(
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


def test_each_team_gets_its_own_part_of_an_acknowledgement_where_scopes_overlap(node: GuardedNode) -> None:
    wide = {"groups": ["ops"], "may": ["silence"], "only": {"env": "prod"}}

    @node.with_rules(TEAMS | {"rules": [wide, *TEAMS["rules"]]})
    async def _() -> None:
        await node.fire(*({"alertname": "Down", "env": "prod", "team": name} for name in ("db", "net")))
        answer = await node.ask("POST", "/api/v2/acknowledgements?filter=env=prod", {}, person("olga", "ops"))
        assert any('team="db"' in made["matchers"] for made in json.loads(answer.text))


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


def test_the_history_names_both_a_bot_and_the_person_for_whom_it_takes_back(node: GuardedNode) -> None:
    @node.with_rules(TEAMS, history_size=16 << 20)
    async def _() -> None:
        await node.fire({"alertname": "Down"})
        target = "/api/v2/acknowledgements?filter=alertname=Down"
        await node.ask("POST", target, {}, SAM)
        assert await node.status(f"DELETE {target}&by=yan", person("karma")) == 200
        assert "karma for yan" in (await node.ask("GET", "/api/v2/history", None, SAM)).text


def test_a_second_set_of_matchers_needs_the_scope_too() -> None:
    own, other = (MatcherSpec(0, "team", "db"),), (MatcherSpec(0, "team", "web"),)
    grants = Grants("ada", frozenset({Permission.SILENCE}), ({"team": "db"},))
    silences = [Silence("", (own, second), 0, 1, 0, "ada", "", {}) for second in (own, other)]
    assert list(map(grants.covers, silences)) == [True, False]


@pytest.mark.parametrize(
    ("change", "author"),
    [
        ({"comment": "mended"}, "ada"),
        ({"endsAt": "2081-01-01T00:00:00Z"}, "ada"),
        ({"matchers": [team("web")]}, "sam"),
        ({"createdBy": "eve"}, "sam"),
        ({"id": ""}, "sam"),
    ],
)
def test_a_silence_stays_its_authors_while_a_colleague_keeps_its_matchers(
    node: GuardedNode, change: dict[str, object], author: str
) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        await node.silence(ADA, team("db"))
        (silence,) = await node.silences()
        answer = await node.ask("POST", "/api/v2/silences", silence | change, SAM)
        (edited,) = [stored for stored in await node.silences() if stored["id"] in answer.text]
        assert edited["createdBy"] == author
        assert edited.get("annotations") == ({"amfast_changed_by": "sam"} if author == "ada" else None)


def test_whoever_brings_back_an_acknowledgement_that_has_run_out_is_its_author(node: GuardedNode) -> None:
    @node.with_rules(TEAMS)
    async def _() -> None:
        await node.fire({"alertname": "Down", "team": "db"})
        await node.ask("POST", "/api/v2/acknowledgements?filter=alertname=Down", {"atMost": "1m"}, ADA)
        (silence,) = await node.silences()
        await node.pass_s(100)
        await node.ask("POST", "/api/v2/silences", silence | {"endsAt": "2080-01-01T00:00:00Z"}, SAM)
        assert [stored["createdBy"] for stored in await node.silences()] == ["sam"]
