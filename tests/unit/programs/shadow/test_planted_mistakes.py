"""No mistake in the file ends in the advice to move, and the cluster's own file does."""

from functools import cache
from itertools import cycle
from random import Random

import pytest

from amfast.config.inhibition import InhibitRuleBlock
from amfast.config.load import loads
from amfast.config.routes import RouteBlock
from amfast.config.schema import rows_of
from amfast.model.timestamp import NS
from amfast.programs.shadow.compare import compare
from amfast.programs.shadow.files import TriedFile
from amfast.programs.shadow.observed import Observed
from amfast.programs.shadow.report import as_json, in_words
from tests.support.nodes import Nodes
from tests.unit.programs.shadow.watching import Shadow, advises_the_move, verdict_of

CONFIG = """
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 30s
  group_interval: 2m
  routes:
  - {match: {alertname: Watchdog}, receiver: switch, repeat_interval: 3m}
  - {match_re: {team: "d."}, receiver: chat, continue: true}
  - matchers: [severity=critical]
    receiver: page
    group_by: [team]
    group_wait: 10s
    group_interval: 1m
    mute_time_intervals: [night]
    active_time_intervals: [day]
    routes: [{matchers: [env=test], receiver: chat}]
inhibit_rules:
- source_matchers: [alertname=Outage]
  source_match: {env: prod}
  source_match_re: {team: "d."}
  target_matchers: [alertname=Slow]
  target_match: {env: prod}
  target_match_re: {host: "0|1"}
  equal: [team]
time_intervals:
- name: night
  time_intervals: [{times: [{start_time: "00:00", end_time: "06:00"}]}]
- name: day
  time_intervals:
  - times: [{start_time: "07:00", end_time: "12:00"}]
    weekdays: ["sunday:saturday"]
    days_of_month: ["1:31"]
    months: ["1:12"]
    years: ["2000:2100"]
    location: UTC
receivers:
- {name: page, webhook_configs: [{url: "http://page/"}]}
- {name: chat, webhook_configs: [{url: "http://chat/"}]}
- {name: switch, webhook_configs: [{url: "http://switch/", send_resolved: false}]}
"""
MISTAKES = {
    "receiver": ("receiver: page", "receiver: chat"),
    "match": ("{alertname: Watchdog}", "{alertname: WatchDog}"),
    "match_re": ('match_re: {team: "d."}, receiver', 'match_re: {team: "d"}, receiver'),
    "matchers": ("severity=critical", "severity=critcal"),
    "continue": ("continue: true", "continue: false"),
    "routes": ("[env=test]", "[env!=test]"),
    "group_by": ("group_by: [team]", "group_by: [env]"),
    "group_wait": ("group_wait: 10s", "group_wait: 15m"),
    "group_interval": ("group_interval: 1m", "group_interval: 20m"),
    "repeat_interval": (", repeat_interval: 3m", ""),
    "mute_time_intervals": ("mute_time_intervals: [night]", "mute_time_intervals: [day]"),
    "active_time_intervals": ("active_time_intervals: [day]", "active_time_intervals: [night]"),
    "source_matchers": ("[alertname=Outage]", "[alertname=Outtage]"),
    "source_match": ("source_match: {env: prod}", "source_match: {env: test}"),
    "source_match_re": ('source_match_re: {team: "d."}', 'source_match_re: {team: ".*"}'),
    "target_matchers": ("[alertname=Slow]", "[alertname!=Outage]"),
    "target_match": ("target_match: {env: prod}", "target_match: {env: test}"),
    "target_match_re": ('"0|1"', '".*"'),
    "equal": ("equal: [team]", "equal: [env]"),
    "times": ('end_time: "06:00"', 'end_time: "16:00"'),
    "weekdays": ("sunday:saturday", "saturday"),
    "days_of_month": ("1:31", "31"),
    "months": ("1:12", "12"),
    "years": ("2000:2100", "2000"),
    "location": ("location: UTC", "location: Asia/Tokyo"),
}
RHYTHMS_S = {
    "steady": ((900, 1500), (200, 400)),
    "short": ((40, 70), (300, 900)),
    "flapping": ((40, 90), (30, 80)),
}
"""How long an alert fires, and how long it rests."""
ALERTS = [
    {"alertname": name, "env": "prod", "team": team, "host": str(host)} | severity
    for name, hosts, severity in (("Errors", 1, {"severity": "critical"}), ("Slow", 3, {}))
    for team in ("db", "web")
    for host in range(hosts)
]
OUTAGES = [{"alertname": "Outage", "env": "prod", "team": team} for team in ("db", "web")]


@cache
def watched(rhythm: str, seed: int = 0) -> Observed:
    """An hour beside two nodes. Each team has an outage, one after the other."""
    draw = Random(seed)
    moments = [(100, 1500, OUTAGES[0]), (1800, 2700, OUTAGES[1])]
    for labels in ALERTS:
        end_s = 0.0
        while (begin_s := end_s + draw.uniform(*RHYTHMS_S[rhythm][1])) < 3000:
            end_s = begin_s + draw.uniform(*RHYTHMS_S[rhythm][0])
            moments.append((begin_s, end_s, labels))
    changes = [(at_s, begin_s, labels) for begin_s, end_s, labels in moments for at_s in (begin_s, end_s)]
    polls = [(at_s, 0, None) for at_s in range(0, 3600, 15)]
    with Nodes(CONFIG, 2, "page chat switch") as nodes:
        nodes.post({"alertname": "Watchdog"})
        nodes.pass_s(60)
        shadow, zero_s = Shadow(nodes), nodes.now_s
        for at_s, begin_s, labels in sorted(changes + polls, key=lambda change: change[0]):
            if at_s >= 3600:
                break
            nodes.until(max(zero_s + at_s, nodes.now_s))
            if labels is None:
                shadow.run.poll("http://am-0:9093")
            elif at_s == begin_s:
                nodes.post(labels)
            else:
                nodes.post(labels, ends_in_s=0, began_s=at_s - begin_s)
    return shadow.observed


def planted(setting: str) -> str:
    right, wrong = MISTAKES[setting]
    assert CONFIG.count(right) == 1
    return CONFIG.replace(right, wrong)


def test_each_key_that_decides_who_is_paged_has_a_mistake() -> None:
    keys = {row.name for block in (RouteBlock, InhibitRuleBlock) for row in rows_of(block)}
    assert keys - MISTAKES.keys() == {"labels", "name"}


@pytest.mark.parametrize("rhythm", RHYTHMS_S)
def test_the_file_of_the_cluster_gets_the_advice_to_move(rhythm: str) -> None:
    verdict = verdict_of(watched(rhythm), f"# A comment changes nothing.{CONFIG}")
    assert (as_json(verdict)["lacking"], verdict.counts["different"]) == ([], 0)
    assert advises_the_move(verdict)


@pytest.mark.parametrize(("setting", "rhythm"), list(zip(MISTAKES, cycle(RHYTHMS_S))))
def test_a_mistake_is_named_and_gets_no_advice_to_move(setting: str, rhythm: str) -> None:
    verdict = verdict_of(watched(rhythm), planted(setting))
    assert any(line.startswith("The file differs from the cluster's") for line in in_words(verdict))
    assert not advises_the_move(verdict)
    assert as_json(verdict)["lacking"]


@pytest.mark.parametrize(
    ("setting", "rhythm"),
    list(
        zip(
            ["receiver", "group_wait", "group_interval", "repeat_interval", "target_matchers", "times"],
            cycle(RHYTHMS_S),
        )
    ),
)
def test_missing_pages_stop_the_advice_also_where_no_setting_explains_them(setting: str, rhythm: str) -> None:
    """This stands for a fault of amfast: the files are alike, and it pages less."""
    observed = watched(rhythm)
    alike = TriedFile(observed, loads(CONFIG, ""))
    assert not advises_the_move(compare(observed, loads(planted(setting), ""), alike, 15 * NS, bool))
