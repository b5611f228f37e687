"""Whole nodes on virtual time say whether all is well in their cluster."""

import asyncio
import errno
from copy import replace

import pytest
from msgspec import to_builtins

from amfast.model.health_check import FailingIntegration
from amfast.model.stranded import Stranded
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.model.wire import pack
from amfast.read_side.answers.health_check import KIND
from amfast.read_side.answers.health_check_findings import conclude
from tests.support.health_check import BY_ALERT, CONFIG, health_check, problems, reload
from tests.support.nodes import Nodes, get

PACED = "receivers: {page: {pace: 5/5m}}"
SIX = [{"i": str(number)} for number in range(6)]


def found(nodes, node=0):
    """Return the verdict, and the kind of each finding with the indexes of its members."""
    answer = health_check(nodes, node)
    names = [one.app.peer.name for one in nodes.nodes]
    findings = (*answer.problems, *answer.unknown)
    return answer.verdict, [(one.kind, *map(names.index, one.members)) for one in findings]


def findings(nodes):
    answer = health_check(nodes)
    return [finding.kind for finding in (*answer.problems, *answer.warnings) if finding.kind != "setting"]


def test_a_healthy_cluster_gives_the_position_and_the_peer_wait_of_each_member():
    with Nodes(CONFIG, 3) as nodes:
        assert found(nodes) == ("ok", [])
        waits = [(one.position, one.report.peer_wait_ms) for one in health_check(nodes, 1).members]
        assert waits == [(0, 0), (1, 15_000), (2, 30_000)]


def test_firing_alerts_that_wait_for_a_rate_are_a_warning_and_resolutions_are_none():
    with Nodes(BY_ALERT, 2, extra=PACED) as nodes:
        nodes.post(*SIX, ends_in_s=340)
        nodes.pass_s(50)
        assert findings(nodes) == []
        nodes.pass_s(50)
        (backlog,) = health_check(nodes, 1).warnings
        assert (found(nodes, 1), backlog.kind, len(backlog.members)) == (("ok", []), "backlog", 2)
        assert "page/webhook[0]" in backlog.text
        nodes.pass_s(400)
        assert (len(nodes.notified), findings(nodes)) == (8, [])


@pytest.mark.parametrize("count", [1, 3])
def test_an_alert_that_has_waited_ten_minutes_for_a_rate_is_a_problem(count):
    with Nodes(BY_ALERT, count, extra="receivers: {page: {pace: 5/15m}}") as nodes:
        nodes.post(*SIX)
        nodes.pass_s(590)
        assert (problems(nodes), findings(nodes)) == ([], ["backlog"])
        nodes.pass_s(60)
        assert problems(nodes) == findings(nodes) == ["backlog"]
        for index in range(count):
            nodes.restart(index)
            nodes.pass_s(20)
        assert problems(nodes) == ["backlog"]


def test_alerts_that_wait_at_two_receivers_are_one_finding_and_none_beside_an_outage():
    routes = "routes: [{receiver: page, continue: true}, {receiver: chat}], group_wait"
    chat = "}]}, {name: chat, webhook_configs: [{url: 'http://chat/'}]}]"
    config = BY_ALERT.replace("group_wait", routes).replace("}]}]", chat)
    with Nodes(config, 1, "page chat", "receivers: {page: {pace: 5/5m}, chat: {pace: 5/5m}}") as nodes:
        nodes.post(*SIX)
        nodes.pass_s(100)
        (backlog,) = health_check(nodes).warnings
        assert "page/webhook[0]" in backlog.text
        assert "chat/webhook[0]" in backlog.text
        (member,) = health_check(nodes).members
    failing = tuple(FailingIntegration(name, "webhook[0]", "429", 0, "slack") for name in ("page", "chat"))
    member = replace(member, report=replace(member.report, failing_integrations=failing))
    answer = conclude("", 0, [member])
    assert [finding.kind for finding in (*answer.problems, *answer.warnings)] == ["receiver"]


def test_a_restart_does_not_hide_a_backlog():
    with Nodes(BY_ALERT, extra=PACED) as nodes:
        nodes.post(*SIX, ends_in_s=1000)
        nodes.pass_s(90)
        nodes.restart(0)
        nodes.pass_s(20)
        assert findings(nodes) == ["backlog"]


def test_a_rollout_without_disks_does_not_hide_a_backlog():
    with Nodes(BY_ALERT, 2, extra=PACED) as nodes:
        nodes.post(*SIX, ends_in_s=1000)
        nodes.pass_s(90)
        for index in (1, 0):
            nodes.replace(index)
            nodes.pass_s(20)
        nodes.pass_s(10)
        assert findings(nodes) == ["backlog"]


def test_after_an_outage_what_waits_for_the_rate_is_a_backlog_and_no_failure():
    with Nodes(BY_ALERT, 1, extra=PACED) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(*SIX, ends_in_s=1000)
        nodes.pass_s(70)
        assert set(problems(nodes)) == {"receiver"}
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(15)
        assert (problems(nodes), findings(nodes)) == ([], ["backlog"])
        assert nodes.get("receivers?integrations=true")[0]["integrations"][0]["lastNotifyAttemptError"] == ""


@pytest.mark.parametrize(("count", "muted_by"), [(1, "silence"), (3, "inhibition")])
def test_a_backlog_ends_as_soon_as_all_its_alerts_are_muted(muted_by, count):
    config = BY_ALERT.replace("30s", "5m") + "inhibit_rules: [{source_matchers: [i=site], equal: [rack]}]"
    with Nodes(config, count, extra=PACED) as nodes:
        nodes.post(*SIX[:4], ends_in_s=1000)
        nodes.pass_s(5)
        nodes.post({"i": "a", "rack": "a"}, {"i": "b", "rack": "b"}, ends_in_s=1000)
        nodes.pass_s(110)
        for rack in "ab":
            assert findings(nodes) == ["backlog"]
            if muted_by == "silence":
                nodes.silence(f"rack={rack}", for_s=600)
            else:
                nodes.post({"i": "site", "rack": rack}, ends_in_s=600)
            nodes.pass_s(2)
        assert findings(nodes) == []


def test_a_dead_node_does_not_answer_then_is_lost_and_a_restarted_member_knows_since_when():
    with Nodes(CONFIG, 3) as nodes:
        died_ns = nodes.nodes[0].now_ns()
        nodes.nodes[2].crash()
        assert found(nodes) == ("failing", [("noAnswer", 2)])
        nodes.pass_s(600)
        nodes.restart(0)
        nodes.pass_s(20)
        assert found(nodes) == ("failing", [("lost", 2)])
        answer = health_check(nodes)
        assert 0 < parse_rfc3339(answer.absent[0].since(answer.now_ns)).ns - died_ns < 15 * NS
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[2].start)
        nodes.pass_s(1)
        assert found(nodes) == ("unknown", [("settling", 2)])
        nodes.pass_s(15)
        assert found(nodes) == ("ok", [])


def test_a_configured_peer_stays_a_problem_after_the_node_has_given_up_reconnecting():
    with Nodes(CONFIG, 2) as nodes:
        nodes.nodes[1].crash()
        nodes.pass_s(30)
        nodes.nodes[0].app.peer._node.peers.expire(1 << 60, 0)
        assert found(nodes) == ("failing", [("lost",)])


def test_a_failed_reload_and_another_configuration_show_at_the_other_node():
    with Nodes(CONFIG, 2) as nodes:
        reload(nodes, 1, "route: {}")
        assert found(nodes) == ("failing", [("reload", 1)])
        reload(nodes, 1, CONFIG.replace("30s", "31s"))
        assert found(nodes) == ("failing", [("configuration", 0, 1)])
        reload(nodes, 0, nodes.config)
        assert found(nodes) == ("ok", [])


def test_a_receiver_is_failing_until_some_node_has_delivered():
    with Nodes(CONFIG, 2) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post({"alertname": "Down"})
        nodes.pass_s(5)
        assert found(nodes, 1) == ("failing", [("receiver", 0, 1)])
        assert "page/webhook[0]: unexpected status code 503" in health_check(nodes, 1).problems[0].text
        nodes.pass_s(20)
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(90)
        assert found(nodes, 1) == ("ok", [])


def test_a_failing_disk_shows_at_the_other_node(monkeypatch):
    def full(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    with Nodes(CONFIG, 2) as nodes:
        monkeypatch.setattr(nodes.nodes[1].disk, "write", full)
        nodes.silence('a="b"', for_s=600)
        nodes.pass_s(5)
        assert found(nodes) == ("failing", [("disk", 1)])
        monkeypatch.undo()
        nodes.pass_s(30)
        assert found(nodes) == ("ok", [])


def test_incidents_that_stay_open_are_one_warning_however_many_members_know_of_them(monkeypatch):
    keys = tuple(f'{{}}:{{host="{host}"}}' for host in "abcd")
    with Nodes(CONFIG, 3) as nodes:
        for node, count in zip(nodes.nodes[1:], (6, 7), strict=True):
            stranded = [Stranded("db", "pagerduty", keys, count), Stranded("web", "jira", keys[:1], 1)]
            monkeypatch.setattr(node.app.health_check._in_force, "stranded", stranded.copy)
        answer = health_check(nodes)
    many, one = (warning for warning in answer.warnings if warning.kind == "stranded")
    assert (answer.verdict, len(many.members)) == ("ok", 2)
    assert many.text.startswith("7 incidents at db/pagerduty may stay open")
    assert '{}:{host="c"} and 4 more; check at the service, and close them there' in many.text
    assert one.text.startswith("1 incident at web/jira may stay open")
    assert 'destination: {}:{host="a"}; check at the service, and close it there' in one.text


def test_a_member_of_a_later_version_with_another_view_is_understood():
    with Nodes(CONFIG, 2) as nodes:
        own = health_check(nodes).members[1]

        async def later(_member, _body):
            return pack(to_builtins(own.report) | {"version": "9.0", "members": [own.name], "new": 1})

        nodes.nodes[1].app.peer.requests.handle(KIND, later)
        assert found(nodes) == ("failing", [("members", 1), ("version", 0, 1)])


@pytest.mark.parametrize(
    "fields",
    [
        {"holes": None},
        {"members": [1]},
        {"members": ["a" * 1000] * 1000},
        {"warnings": ["a" * 401]},
        {"warnings": ["a"] * 51},
        {"absent": [{"name": "a", "address": "b", "for_ms": -1, "has_left": True, "is_missing": True}]},
        {"failing_integrations": [{"receiver": "a"}]},
    ],
    ids=range(7),
)
def test_a_malformed_report_is_no_good_news(fields):
    async def malformed(_member, _body):
        return pack({name: value for name, value in (report | fields).items() if value is not None})

    with Nodes(CONFIG, 2) as nodes:
        report = to_builtins(health_check(nodes).members[1].report)
        nodes.nodes[1].app.peer.requests.handle(KIND, malformed)
        assert found(nodes) == ("unknown", [("cannotSay", 1)])
        assert health_check(nodes).members[1].reason == "its answer cannot be read"


def test_a_member_that_does_not_know_the_question_counts_as_not_asked():
    with Nodes(CONFIG, 2) as nodes:
        del nodes.nodes[1].app.peer.requests._handlers[KIND]
        assert found(nodes) == ("unknown", [("cannotSay", 1)])


def test_each_member_reports_from_whom_it_gets_no_alerts(monkeypatch):
    with Nodes(CONFIG, 3) as nodes:
        monkeypatch.setattr(nodes.nodes[2].app._installation._rights, "may_offer_alerts", lambda: False)
        reload(nodes, 2, CONFIG)
        nodes.pass_s(20)
        members = nodes.get("cluster")["members"]
        one, other, odd = (member["name"] for member in members)
        assert [set(member["report"]["notSharingWith"]) for member in members] == [{odd}, {odd}, {one, other}]
        assert found(nodes) == ("failing", [("sharing", 2)])


def test_members_that_all_keep_their_alerts_to_themselves_are_well(monkeypatch):
    with Nodes(CONFIG, 2) as nodes:
        for node in nodes.nodes:
            monkeypatch.setattr(node.app._installation._rights, "may_offer_alerts", lambda: False)
        nodes.reload()
        nodes.pass_s(20)
        assert found(nodes) == ("ok", [])


def test_alerts_that_stay_different_are_a_problem_until_they_are_equal(monkeypatch):
    async def drop(*_):
        return b""

    with Nodes(CONFIG, 2) as nodes:
        (link,) = nodes.nodes[1].app.sharing._links()
        monkeypatch.setattr(link, "_store", drop)
        nodes.post({"alertname": "Down"}, only=0)
        nodes.pass_s(16)
        assert found(nodes) == ("ok", [])
        nodes.pass_s(60)
        assert found(nodes) == ("failing", [("alerts", 0, 1)])
        monkeypatch.undo()
        nodes.pass_s(300)
        assert found(nodes) == ("ok", [])


def test_the_list_of_receivers_waits_only_briefly_and_once_for_a_frozen_member():
    async def hanging(_member, _body):
        await asyncio.Event().wait()

    with Nodes(CONFIG, 2) as nodes:
        nodes.nodes[1].app.peer.requests.handle("ask.deliveries", hanging)
        began_s = nodes.now_s
        answers = [nodes.request("GET", "/receivers")[1] for _ in range(8)]
        assert nodes.now_s - began_s < 0.6
        assert {len(receiver["unasked"]) for (receiver,) in answers} == {1}


def test_a_thousand_pages_cause_one_round_of_requests_and_none_waits_behind_it():
    with Nodes(CONFIG, 2) as nodes:
        asked = []

        async def hanging(_member, _body):
            asked.append(True)
            await asyncio.Event().wait()

        assert nodes.get("cluster?recent=true")["health"] == "ok"
        nodes.nodes[1].app.peer.requests.handle(KIND, hanging)
        nodes.pass_s(2)
        node = nodes.nodes[0]
        pages = [node.process.spawn(get(node.app, "cluster?recent=true")) for _ in range(1000)]
        nodes.pass_s(1)
        assert (len(asked), sum(not page.done() for page in pages)) == (1, 1)
        nodes.pass_s(2.5)
        assert nodes.get("cluster?recent=true")["health"] == "failing"
        assert len(asked) == 1
