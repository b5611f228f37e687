"""A receiver is in doubt when some alert can be made up that two configurations notify otherwise."""

from itertools import product
from random import Random

import pytest

from amfast.config.load import loads
from amfast.dispatch.route import build_routes
from amfast.programs.replay.untried import untried

DB = "{matchers: [team=db], receiver: chat, continue: true}"
PAGER = "{matchers: [severity=page], receiver: pager}"
WEEKEND = "time_intervals: [{name: weekend, time_intervals: [{weekdays: [saturday]}]}]"


def config(*routes, more="", group_by=""):
    text = f"""
route: {{receiver: chat, group_by: [{group_by}], routes: [{", ".join(routes)}]}}
receivers: [{{name: chat}}, {{name: pager}}, {{name: mail}}]
{more}"""
    return loads(text, "alertmanager.yml")


def to_pager(*matchers):
    return f"{{matchers: {list(matchers)}, receiver: pager}}"


@pytest.mark.parametrize(
    ("routes", "more", "is_in_doubt"),
    [
        ((DB.replace("true", "false"), PAGER), "", True),
        ((DB, "{matchers: ['severity=~page|info']}", PAGER), "", True),
        ((DB, PAGER), "inhibit_rules: [{target_matchers: [severity=page]}]", True),
        ((DB, PAGER.replace("}", ", mute_time_intervals: [weekend]}")), WEEKEND, True),
        ((DB, PAGER.replace("}", ", repeat_interval: 100h}")), "", True),
        ((DB, to_pager("severity=page", "env!=dev")), "", True),
        ((DB, "{matchers: ['host=~db[0-9]+']}", PAGER), "", True),
        ((DB, "{matchers: [severity=info]}", PAGER), "", False),
        ((DB, PAGER, "{matchers: [team=web]}"), "", False),
        ((DB, PAGER), "inhibit_rules: [{target_matchers: [severity=info]}]", False),
        ((DB, to_pager("severity=page", "env=dev"), to_pager("severity=page", "env!=dev")), "", True),
    ],
)
def test_the_pager_is_in_doubt_only_by_what_can_change_its_alerts(routes, more, is_in_doubt):
    assert ("pager" in untried(config(DB, PAGER), config(*routes, more=more))) == is_in_doubt


def test_a_typing_error_in_one_of_two_routes_is_shown_with_an_alert_that_it_loses():
    old, new = (config(to_pager("team=db"), to_pager(f"team={team}")) for team in ("web", "wbe"))
    assert (
        untried(old, new)["pager"]
        == 'an alert such as {alertname="Example",team="web"} would no longer go there'
    )


@pytest.mark.parametrize(
    "route",
    [
        "{match_re: {severity: page}, receiver: pager}",
        f"{{matchers: ['severity=~page|info'], routes: [{PAGER}]}}",
    ],
)
def test_other_group_keys_are_a_doubt_although_the_same_alerts_go_there(route):
    assert untried(config(PAGER), config(route))["pager"].startswith("its alerts get other group keys")


def test_a_value_that_an_expression_loses_is_found():
    old, new = (config(to_pager(f"severity=~{values}")) for values in ("page|critical", "page"))
    assert 'severity="critical"' in untried(old, new)["pager"]


@pytest.mark.parametrize("seed", range(3))
def test_the_samples_find_a_difference_whenever_any_alert_has_one(seed):
    draw = Random(seed)
    names, values = ("team", "env", "severity"), ("a", "b", "c")

    def route():
        matchers = [
            name + draw.choice(("=a", "=b", "=c", "=c", "!=a", "=~a|b"))
            for name in draw.sample(names, draw.randint(1, 2))
        ]
        receiver, goes_on = draw.choice(("chat", "pager", "mail")), draw.random() < 0.3
        return f"{{matchers: {matchers}, receiver: {receiver}, continue: {str(goes_on).lower()}}}"

    def takers(routes):
        root = build_routes(config(*routes).route)
        alerts = (dict(zip(names, chosen, strict=True)) for chosen in product(("", "d", *values), repeat=3))
        return [
            sorted((taker.options.receiver, taker.key) for taker in root.match(labels)) for labels in alerts
        ]

    for _ in range(15):
        old = [route() for _ in range(draw.randint(2, 6))]
        new = old.copy()
        moved = new.pop(draw.randrange(len(new)))
        for added in draw.choice(([], [moved], [moved], [route()], [moved, route()])):
            new.insert(draw.randint(0, len(new)), added)
        doubts = untried(config(*old, group_by="..."), config(*new, group_by="..."))
        assert bool(doubts) == (takers(old) != takers(new)), (old, new)


@pytest.mark.parametrize("group_by", ["alertname", "env"])
def test_routes_that_are_merged_put_their_alerts_into_one_group(group_by):
    def route(matcher):
        return to_pager(matcher).replace("}", f", group_by: [{group_by}]}}")

    doubts = untried(config(route("env=prod"), route("env=test")), config(route("env=~prod|test")))
    assert doubts.get("pager", "").endswith("would now share a group") == (group_by == "alertname")
    assert ("other group keys" in doubts["pager"]) == (group_by == "env")


def test_a_typing_error_is_found_behind_routes_for_missing_labels():
    unowned = [f"{{matchers: ['{name}=\"\"'], receiver: mail}}" for name in ("team", "service", "env")]
    old, new = (config(*unowned, to_pager(f"severity={name}")) for name in ("critical", "critcal"))
    assert "pager" in untried(old, new)


def test_a_route_with_two_lists_is_tried_with_the_one_pair_that_earlier_routes_leave_to_it():
    earlier = "{matchers: [env=test]}", "{matchers: [severity=warning]}"
    last = to_pager("env=~test|prod", "severity=~warning|critical")
    assert 'env="prod",severity="critical"' in untried(config(*earlier, last), config(*earlier))["pager"]


def test_routes_whose_expressions_may_overlap_are_in_doubt_when_they_are_swapped():
    routes = to_pager("namespace=~.*-prod"), "{matchers: ['namespace=~shop-.*'], receiver: mail}"
    assert untried(config(*routes), config(*reversed(routes))).keys() == {"pager", "mail"}


def test_a_route_that_is_merged_into_its_parent_puts_its_alerts_into_the_groups_of_that():
    old = config(PAGER.replace("}", ", routes: [{matchers: [team=db]}]}"))
    assert untried(old, config(PAGER))["pager"].endswith("would now share a group")


@pytest.mark.parametrize("pattern", ["prod(uction)?", "(?i)prod", "prod[0-9]"])
def test_a_typing_error_is_in_doubt_behind_a_route_that_leaves_only_what_an_expression_matches(pattern):
    first = f"{{matchers: ['env!~\"{pattern}\"'], receiver: mail}}"
    old, new = (config(first, to_pager(f"team={team}")) for team in ("web", "wbe"))
    assert untried(old, new).keys() == {"pager", "chat"}


@pytest.mark.parametrize("seed", range(3))
def test_no_change_of_receivers_or_groups_is_missed_in_nested_routes_with_expressions(seed):
    draw = Random(seed)
    names, values = ("team", "env", "severity"), ("", "a", "b", "c", "a1", "b1")
    tests = ("=a", "=b", "!=a", "=~a|b", "!~a|c", "=~a.*", "!~[ab]1?", "=~.+", '=""')
    alerts = [dict(zip(names, chosen, strict=True)) for chosen in product(values, repeat=3)]

    def route(depth=0):
        matchers = [name + draw.choice(tests) for name in draw.sample(names, draw.randint(1, 2))]
        below = ", ".join(route(1) for _ in range(0 if depth else draw.choice((0, 0, 2))))
        receiver, goes_on = draw.choice(("chat", "pager", "mail")), str(draw.random() < 0.3).lower()
        return f"{{matchers: {matchers}, receiver: {receiver}, continue: {goes_on}, routes: [{below}]}}"

    def groups(routes, receiver):
        root, found = build_routes(config(*routes, group_by="env").route), {}
        for place, labels in enumerate(alerts):
            for taker in root.match(labels):
                if taker.options.receiver == receiver:
                    found.setdefault((taker, taker.group_values(labels)), []).append(place)
        return sorted(found.values())

    for _ in range(5):
        old = [route() for _ in range(draw.randint(2, 5))]
        new = old.copy()
        moved = new.pop(draw.randrange(len(new)))
        for added in draw.choice(([], [moved], [moved], [route()])):
            new.insert(draw.randint(0, len(new)), added)
        changed = {name for name in ("chat", "pager", "mail") if groups(old, name) != groups(new, name)}
        assert changed <= untried(config(*old, group_by="env"), config(*new, group_by="env")).keys(), (
            old,
            new,
        )


def test_a_thousand_teams_are_compared():
    teams = [to_pager(f"team=t{number}", f"service=s{number % 50}") for number in range(1000)]
    assert untried(config(*teams), config(*reversed(teams))) == {}
    assert 'team="t999"' in untried(config(*teams), config(*teams[:-1]))["pager"]


def test_routes_with_too_many_labels_are_all_in_doubt():
    routes = [to_pager(f"label{number}=a") for number in range(401)]
    assert set(untried(config(*routes), config(*routes[1:])).values()) == {
        "the routes are too intricate to compare"
    }


def test_routes_are_merged_also_beside_a_third_that_takes_the_same_alerts():
    every, rest = "{receiver: pager, continue: true, group_by: ['...']}", "{receiver: pager}"
    doubts = untried(config(every, to_pager("team=db"), rest), config(every, rest))
    assert doubts["pager"].endswith("would now share a group")


@pytest.mark.parametrize(("slower", "is_in_doubt"), [("page", True), ("info", False)])
def test_an_escalation_receiver_is_in_doubt_if_the_pager_waits_otherwise_for_its_alerts(slower, is_in_doubt):
    def with_escalation(*routes):
        text = f"""
route: {{receiver: chat, routes: [{{matchers: [severity=page], receiver: lead, continue: true}}, {", ".join(routes)}]}}
receivers: [{{name: chat}}, {{name: pager}}, {{name: lead}}]"""
        return loads(text, "alertmanager.yml", extra="receivers: {lead: {min_age: 15m}}")

    routes = {severity: to_pager(f"severity={severity}") for severity in ("page", "info")}
    changed = routes | {slower: routes[slower].replace("}", ", group_wait: 5m}")}
    assert (
        "lead" in untried(with_escalation(*routes.values()), with_escalation(*changed.values()))
    ) == is_in_doubt
