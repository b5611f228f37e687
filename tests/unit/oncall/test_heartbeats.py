"""``expect`` raises HeartbeatMissing once for the cluster, and only when no node has had the heartbeat."""

from copy import replace

import pytest

from amfast.config.load import loads
from amfast.daemon.own_alerts import KIND, KnownHeartbeats
from amfast.model.errors import ConfigError
from amfast.model.wire import pack, unpack
from amfast.oncall.heartbeats import HeartbeatSighting, _matchers_digest
from tests.sim.contract.node import ContractNode
from tests.support.heartbeats import CONFIG, EXTRA, WATCHDOG, beat, got, missing, states
from tests.support.nodes import Nodes


@pytest.fixture
def sharing(request, monkeypatch):
    """Have the nodes share their alerts, or not."""
    options = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(options(node), cluster_share_alerts=request.param)
    )


@pytest.mark.parametrize(("count", "sharing"), [(1, False), (3, True)], indirect=["sharing"])
@pytest.mark.usefixtures("sharing")
def test_a_missing_heartbeat_is_notified_once_and_resolved_when_it_is_back(count):
    with Nodes(CONFIG, count, extra=EXTRA) as nodes:
        beat(nodes, 150)
        nodes.post(WATCHDOG | {"cluster": "test"})
        nodes.until(1100)
        (alert,) = missing(nodes, count - 1)
        assert alert["labels"] == {"alertname": "HeartbeatMissing", "expect": "prod", "severity": "page"}
        assert (
            '{alertname="Watchdog",cluster="prod"} has been reported for 5m'
            in alert["annotations"]["description"]
        )
        beat(nodes, 1300)
        assert got(nodes) == [("firing", 150 - 60 + 300 + 10), ("resolved", 1120)]


@pytest.mark.parametrize(("within", "first_s"), [("5m", 312), ("10s", 130)])
def test_a_node_that_starts_waits_until_every_sender_has_had_its_turn(within, first_s):
    with Nodes(CONFIG, extra=EXTRA.replace("5m", within)) as nodes:
        nodes.post(WATCHDOG, ends_in_s=-600)
        nodes.until(400)
        assert got(nodes) == [("firing", first_s)]


@pytest.mark.parametrize("sharing", [False, True], indirect=True)
@pytest.mark.usefixtures("sharing")
def test_deaf_nodes_raise_nothing_while_another_has_the_heartbeat():
    with Nodes(CONFIG, 3, extra=EXTRA) as nodes:
        beat(nodes, 750, only=2)
        assert [missing(nodes, node) for node in range(3)] == [[], [], []]
        nodes.until(1320)
        beat(nodes, 1440, only=2)
        assert got(nodes) == [("firing", 750 - 60 + 300 + 10), ("resolved", 1360)]


def test_a_member_that_cannot_be_asked_is_named_and_prevents_nothing():
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        del nodes.nodes[1].app.peer.requests._handlers[KIND]
        nodes.until(400)
        assert states(nodes) == ["firing"]
        assert missing(nodes)[0]["annotations"]["description"].endswith("whether they have one: node1.")


def test_heartbeats_that_are_silenced_or_shorter_than_a_check_count():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.silence("alertname=Watchdog", for_s=5000)
        for _ in range(5):
            nodes.post(WATCHDOG, ends_in_s=0.01)
            nodes.pass_s(290)
        assert got(nodes) == []


def test_the_alert_is_not_its_own_heartbeat():
    with Nodes(CONFIG, extra="expect: [{name: any, matchers: ['alertname=~\".+\"'], within: 1m}]") as nodes:
        nodes.until(900)
        assert states(nodes) == ["firing"]


@pytest.mark.parametrize(
    ("count", "loss", "sharing"),
    [(1, "nothing", False), (2, "everything", False), (2, "nothing", True)],
    indirect=["sharing"],
)
@pytest.mark.usefixtures("sharing")
def test_restarts_do_not_resolve_the_alert(count, loss):
    with Nodes(CONFIG, count, extra=EXTRA.replace("5m", "15m")) as nodes:
        nodes.until(1000)
        for index in (*range(count), 0, 0):
            if loss == "nothing":
                nodes.restart(index)
            else:
                nodes.nodes[index].crash()
                nodes.nodes[index].machine.lose(loss)
                nodes.loop.at(nodes.loop.now_us, nodes.nodes[index].start)
            nodes.pass_s(100)
        nodes.pass_s(400)
        assert states(nodes) == ["firing"]
        assert all(missing(nodes, index) for index in range(count))


def test_a_heartbeat_from_the_disk_of_a_node_that_was_down_resolves_nothing():
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        beat(nodes, 150)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[1].stop, lambda: None)
        nodes.until(700)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[1].start)
        nodes.until(1100)
        assert states(nodes) == ["firing"]


@pytest.mark.parametrize("event", ["reload", "restart"])
def test_the_alert_is_resolved_when_its_key_is_removed(event):
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.until(400)
        nodes.extra = ""
        nodes.reload() if event == "reload" else nodes.restart(0)
        nodes.pass_s(70)
        assert states(nodes) == ["firing", "resolved"]


def test_a_reload_does_not_begin_the_wait_again():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.until(250)
        nodes.reload()
        nodes.until(400)
        assert got(nodes) == [("firing", 312)]


@pytest.mark.parametrize(
    ("entries", "text"),
    [
        ("{matchers: [a=b], within: 1m}", "name"),
        ("{name: x, within: 1m}", "matchers"),
        ("{name: x, matchers: [], within: 1m}", "matchers"),
        ("{name: x, matchers: [a=b]}", "within"),
        ("{name: x, matchers: [a=b], within: 0s}", "within"),
        ("{name: x, matchers: ['a!=b'], within: 1m}", "any alert would count"),
        (
            "{name: x, matchers: [a=b], within: 1m, labels: {alertname: y}}",
            "sets the label 'alertname' itself",
        ),
        ("{name: x, matchers: [a=b], within: 1m}, {name: x, matchers: [a=c], within: 1m}", "used twice"),
    ],
)
def test_an_entry_that_cannot_work_is_refused(entries, text):
    with pytest.raises(ConfigError, match=text):
        loads(CONFIG, "test", extra=f"expect: [{entries}]")


@pytest.mark.parametrize(
    "wrong", [{"age_us": "1"}, {"age_us": -1}, {"is_missing": None}, {"listened_us": -1}]
)
def test_an_answer_of_another_form_is_not_taken(wrong):
    fields = {"age_us": 1, "is_missing": True, "listened_us": 0, "matchers_digest": "a", "fires_for_us": 0}
    assert unpack(pack({"by_name": {"a": fields}}), KnownHeartbeats).by_name["a"].is_missing
    with pytest.raises(ValueError):
        unpack(pack({"by_name": {"a": fields | wrong}}), KnownHeartbeats)


@pytest.mark.parametrize("count", [1, 2])
def test_the_limit_per_alertname_drops_no_missing_heartbeat(count, monkeypatch):
    options = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(options(node), alerts_per_alertname_limit=1)
    )
    extra = "expect: [{name: a, matchers: [job=a], within: 1m}, {name: b, matchers: [job=b], within: 1m}]"
    with Nodes(CONFIG, count, extra=extra) as nodes:
        nodes.post(*({"alertname": "HeartbeatMissing", "job": job} for job in "xy"))
        nodes.until(200)
        nodes.restart(0)
        assert sorted(alert["labels"].get("expect", "") for alert in missing(nodes)) == ["", "a", "b"]


def test_the_heartbeat_of_another_installation_does_not_put_our_alarm_off():
    with Nodes(CONFIG, 2, extra=EXTRA.replace("5m", "1m")) as nodes:
        nodes.config = CONFIG.replace("10s", "11s")
        nodes.extra = EXTRA.replace("cluster=prod", "cluster=test")
        nodes.replace(1)
        nodes.pass_s(20)
        nodes.post(WATCHDOG, ends_in_s=1, only=0)
        nodes.pass_s(50)
        nodes.post(WATCHDOG | {"cluster": "test"}, only=1)
        nodes.pass_s(15)
        assert len(missing(nodes)) == 1


def test_what_only_a_member_has_said_is_kept():
    extra = EXTRA.replace("5m", "10m")

    async def answer(_member, _body):
        sighting = HeartbeatSighting(nodes.loop.now_us - 100_000_000, False, 0, digest, 0)
        return pack(KnownHeartbeats({"prod": sighting}))

    with Nodes(CONFIG, 2, extra=extra) as nodes:
        nodes.until(100)
        digest = _matchers_digest(loads(CONFIG, "test", extra=extra).extra.expect[0])
        nodes.nodes[1].app.peer.requests.handle(KIND, answer)
        nodes.until(150)
        for node in nodes.nodes:
            nodes.loop.at(nodes.loop.now_us, node.stop, lambda: None)
        nodes.pass_s(5)
        nodes.start(0)
        nodes.start(1)
        nodes.until(750)
        assert got(nodes) == [("firing", 100 + 600 + 10)]
