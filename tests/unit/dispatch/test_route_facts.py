"""What a route takes from the routes around it, and what lists and the history are told of it."""

import json

import pytest

from amfast.dispatch.group_details import recorded_route
from amfast.dispatch.route import build_routes
from amfast.dispatch.route_cache import RouteCache
from amfast.dispatch.value_kinds import KINDS_MAX, ValueKinds
from tests.support.alerts import alert
from tests.support.nodes import Nodes
from tests.support.virtual import run_virtual
from tests.unit.dispatch.dispatchers import build, route

CONFIG = """
route:
  receiver: nobody
  routes:
  - {receiver: pager, continue: true, group_interval: 5m}
  - {receiver: chat, continue: true, group_interval: 1m}
  - {receiver: lead, continue: true, active_time_intervals: [day]}
  - {receiver: nobody}
receivers:
- {name: nobody}
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: chat, webhook_configs: [{url: "http://chat/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
time_intervals: [{name: day, time_intervals: [{times: [{start_time: "08:00", end_time: "20:00"}]}]}]
"""


@pytest.fixture
def dispatcher():
    with Nodes(CONFIG, extra="receivers: {lead: {min_age: 10m}}") as nodes:
        yield nodes.nodes[0].app._coordinator.dispatcher


def test_the_history_keeps_the_min_age_of_a_route_and_that_it_reaches_nobody(dispatcher):
    pager, _, lead, nobody = (
        json.loads(b"{" + recorded_route(child, dispatcher.pipeline_of(child)))
        for child in dispatcher.root.children
    )
    assert pager == {"receiver": "pager", "groupWait": "30s", "groupInterval": "5m"}
    assert (lead["minAge"], nobody["hasIntegrations"]) == ("10m", False)


def test_routes_with_the_same_matchers_are_numbered_from_the_second_on():
    root = build_routes(route("r", "", route(), route(), route()))
    assert [child.name for child in root.children] == ["{}/{}", "{}/{}#2", "{}/{}#3"]


def test_grouping_by_all_labels_is_inherited_until_a_route_names_its_own():
    root = build_routes(route("r", "", route(), route(group_by=("team",)), group_by_all=True))
    assert [child.options.group_by_all for child in root.children] == [True, False]
    assert [child.label_names() for child in root.children] == [None, {"team"}]


def test_a_group_stays_known_when_another_of_its_route_ends():
    async def main(clock):
        dispatcher, _, put = await build(clock)
        put(alert(team="brief", i="1", ends=10), alert(team="lasting", i="2", ends=40))
        await clock.sleep(30)
        assert [key for key, _ in dispatcher.rows_by_key()] == ['{}:{team="lasting"}']
        assert dispatcher.group_of(dispatcher.root, {"team": "lasting"}) is not None
        await clock.sleep(30)
        assert dispatcher.routes_with_groups() == []

    run_virtual(main)


def tree(*matchers):
    return build_routes(route("root", "", *(route(matcher, matcher) for matcher in matchers)))


def test_an_alert_is_not_sent_the_remembered_way_of_one_that_an_expression_tells_from_it():
    cache = RouteCache(tree('host=~"db.*"'))
    assert [cache.of({"host": host}).receivers for host in ("web1", "db1")] == [("root",), ('host=~"db.*"',)]


def test_values_are_of_one_kind_if_the_same_expressions_match_them():
    kinds = ValueKinds(tree('host=~"db.*"', 'host=~".*9"', 'host="db.main"', 'team=""', 'zone=~".*"'))
    assert kinds.tested == {"host"}
    hosts = "web1", "db1", "web9", "db9", "db2", "db.main"
    assert [kinds.of("host", host) for host in hosts] == [0, 1, 2, 3, 1, None]


def test_values_beyond_the_limit_of_kinds_are_like_no_other():
    kinds = ValueKinds(tree(*(f'host=~"{number}-.*"' for number in range(KINDS_MAX + 1))))
    numbers = [kinds.of("host", f"{number}-a") for number in range(KINDS_MAX + 1)]
    assert numbers == [*range(1, KINDS_MAX + 1), None]
