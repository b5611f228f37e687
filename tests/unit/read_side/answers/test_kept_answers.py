"""The status, the list of receivers and the metrics keep what has not changed, and are never stale."""

import json
import random
from copy import replace

import pytest

from amfast.model.timestamp import NS
from amfast.notify.health.outage_log import LoggedOutage, write_outage
from amfast.read_side.answers.status import StatusQueries
from amfast.web.ports import IntegrationStatus
from tests.support.call_budgets import calls_in
from tests.support.nodes import Nodes
from tests.support.seed import SEED


def config_with(receivers: int, label: str = "a") -> str:
    names = [f"r{number}" for number in range(receivers)]
    routes = [{"matchers": [f"team={name}"], "receiver": name} for name in names]
    timers = {"group_wait": "1s", "group_interval": "30s"}
    return json.dumps(
        {
            "route": {"receiver": "r0", "group_by": ["i"], **timers, "routes": routes},
            "receivers": [
                {"name": name, "labels": {"l": label}, "webhook_configs": [{"url": f"http://page/{name}"}]}
                for name in names
            ],
        }
    )


def attempts(nodes: Nodes, node: int = 0) -> list[str | None]:
    return [receiver["integrations"][0]["lastNotifyAttempt"] for receiver in nodes.get("receivers", node)]


def is_same(kept: IntegrationStatus, fresh: IntegrationStatus) -> bool:
    """The time of an attempt is worked out from two clocks, which are not read at the same moment."""
    is_near = abs((kept.attempted_at_ns or 0) - (fresh.attempted_at_ns or 0)) < NS / 1000
    times = {"attempted_at_ns": 0, "next_at_ns": 0, "failing_since_ns": 0}
    has_same_next = (kept.next_at_ns is None) == (fresh.next_at_ns is None)
    return is_near and has_same_next and replace(kept, **times) == replace(fresh, **times)


@pytest.mark.parametrize("size", [1, 2])
def test_what_is_kept_of_integrations_is_what_a_fresh_look_finds_whatever_happens(size):
    dice = random.Random(SEED)
    with Nodes(config_with(4), size) as nodes:
        apps = [node.app for node in nodes.nodes]
        kept: list[StatusQueries] = [app._site._alerts._status for app in apps]
        for _ in range(40):
            match dice.choice(["post", "post", "mode", "reload", "clock", "wait"]):
                case "post":
                    alert = {"team": f"r{dice.randrange(4)}", "i": str(dice.randrange(3))}
                    nodes.post(alert, ends_in_s=dice.choice([5, 100]))
                case "mode":
                    nodes.receivers["page"].mode = dice.choice(["well", "well", "fails", "hangs"])
                case "reload":
                    nodes.reload()
                case "clock":
                    nodes.nodes[0].wall.wrong_ns += dice.choice([-NS, NS])
            for seconds in (1.01, dice.choice([0.5, 11, 140])):
                nodes.pass_s(seconds)
                for app, status in zip(apps, kept, strict=True):
                    failing = [health.receiver for health, _ in app._coordinator._failing()]
                    for name, (shown,) in status.integrations().items():
                        (fresh,) = status._integrations_of(name)
                        assert is_same(shown, fresh), (shown, fresh)
                        assert (name in failing) == fresh.is_failing


def test_an_outage_that_only_the_log_has_is_listed_at_once():
    with Nodes(config_with(2)) as nodes:
        assert attempts(nodes) == [None, None]
        outage = LoggedOutage(NS, NS, send_resolved=True, error="refused")
        (node,) = nodes.nodes
        name = "r1", "webhook", 0
        nodes.loop.at(nodes.loop.now_us, node.process.run, write_outage, node.app.nflog, name, outage)
        nodes.pass_s(0.01)
        assert attempts(nodes) == [None, "1970-01-01T00:00:01.000Z"]


def test_the_list_of_a_cluster_follows_the_attempts_of_all_members_and_the_members_themselves():
    with Nodes(config_with(2), 2) as nodes:
        assert attempts(nodes, 0) == attempts(nodes, 1) == [None, None]
        nodes.post({"team": "r1"})
        nodes.pass_s(5)
        assert [[bool(at) for at in attempts(nodes, node)] for node in (0, 1)] == [[False, True]] * 2
        assert not any("unasked" in receiver for receiver in nodes.get("receivers"))
        nodes.crash(1)
        assert all("unasked" in receiver for receiver in nodes.get("receivers"))


def test_the_list_and_the_status_follow_a_reload():
    with Nodes(config_with(2)) as nodes:
        for receivers, label in ((2, "a"), (2, "b"), (3, "b"), (1, "b")):
            nodes.config = config_with(receivers, label)
            nodes.reload()
            assert [receiver["labels"]["l"] for receiver in nodes.get("receivers")] == [label] * receivers
            assert len(nodes.get('receivers?receiver_matchers=name="r0"')) == 1
            assert nodes.get("status")["config"]["original"].count(f" l: {label}\n") == receivers


@pytest.mark.parametrize("size", [1, 2])
def test_the_list_and_the_metrics_cost_nothing_for_a_receiver_at_which_nothing_has_happened(size):
    def calls(receivers: int) -> int:
        with Nodes(config_with(receivers), size).without_probes() as nodes:

            def ask() -> None:
                nodes.get("receivers")
                list(nodes.nodes[0].app._coordinator.metrics())

            ask()
            nodes.post({"team": "r1"})
            nodes.pass_s(5)
            return calls_in(ask)

    assert calls(102) - calls(2) < 100
