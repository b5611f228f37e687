"""Quiet flushes end without a wait or a reconciler, and the fast path decides as the rules would."""

import cProfile
import json
import re
from collections import Counter
from collections.abc import Callable
from copy import replace
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import NamedTuple
from unittest.mock import patch

import pytest

from amfast.dispatch import flush_timers
from amfast.model.entry_kinds import KINDS
from amfast.model.timestamp import NS
from amfast.model.unconfirmed import Unconfirmed
from amfast.mute.recorded import _Searches
from amfast.notify.decision import fast_path, rules
from amfast.notify.decision.case import Case, Extension
from amfast.notify.fallback.rules import PrimaryRules
from amfast.notify.log.receiver_data import ENDED, listed_text, with_texts
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending import back_off, delivery
from amfast.notify.sending.outbox import Outbox
from amfast.notify.sending.outgoing import Outgoing
from amfast.notify.sending.reconciler import Reconciler
from amfast.notify.stages.trust import _LeaveOutUnconfirmed
from amfast.programs.virtual.loop import WallClock
from amfast.runtime.slices import STEP_ITEMS
from tests.sim.contract import receiver as sim_receiver
from tests.support.cases import acknowledged, case_of, hashes, notified, unconfirmed, with_fallback
from tests.support.escalation import got
from tests.support.flushes import HOUR_NS
from tests.support.nodes import Nodes
from tests.support.predictions import Predictions, leave_all_to_the_rules
from tests.support.seed import SEED
from tests.support.virtual import run_virtual

CONFIG = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 10s
  group_interval: 60s
  repeat_interval: 10m
  routes: [{matchers: [alertname=Hours], mute_time_intervals: [pause]}]
receivers:
- name: page
  webhook_configs: [{url: "http://page/"}, {url: "http://chat/", send_resolved: false}]
- {name: sms, webhook_configs: [{url: "http://sms/"}]}
inhibit_rules: [{source_matchers: [alertname=Outage], target_matchers: [zone=east]}]
time_intervals: [{name: pause, time_intervals: [{times: [{start_time: "08:05", end_time: "08:10"}]}]}]
"""
FALLBACK = "receivers: {page: {fallback: sms}}"
OUTAGE = {"alertname": "Outage"}


def hosts(names: str, zone: str = "west", alertname: str = "Down") -> list[dict[str, str]]:
    return [{"alertname": alertname, "host": name, "zone": zone} for name in names]


def cluster(size: int = 1, extra: str = "") -> Nodes:
    return Nodes(CONFIG, size, "page chat sms", extra).with_equal_delays()


@pytest.fixture
def work(monkeypatch) -> Counter[str]:
    """Counts the reconcilers, their tasks, and the decisions of the rules."""
    counts: Counter[str] = Counter()

    def counting(name, function):
        def count(*arguments):
            counts[name] += 1
            return function(*arguments)

        return count

    monkeypatch.setattr(Reconciler, "__init__", counting("reconcilers", Reconciler.__init__))
    monkeypatch.setattr(Outbox, "spawn", counting("tasks", Outbox.spawn))
    monkeypatch.setattr(delivery, "decide", counting("rules", delivery.decide))
    return counts


@pytest.fixture
def quick_matches(monkeypatch) -> None:
    """After the match of a new alert, the virtual clock always pauses, and a real one only if its budget is used."""

    async def go_on() -> None:
        """The budget lasts."""

    def with_budget(clock, **settings) -> _Searches:
        return _Searches(SimpleNamespace(monotonic_us=clock.monotonic_us, pause=go_on), **settings)

    monkeypatch.setattr("amfast.mute.recorded._Searches", with_budget)


def waiting_flushes(nodes: Nodes) -> int:
    return sum(node.app._counts.flushes.long for node in nodes.nodes)


@pytest.mark.parametrize("extra", ["", FALLBACK], ids=["without a fallback", "with a fallback"])
def test_a_quiet_flush_ends_without_a_wait_a_reconciler_or_the_rules(work, extra):
    with cluster(1, extra) as nodes:
        nodes.post(*hosts("ab"))
        nodes.pass_s(20)
        work.clear()
        nodes.pass_s(300)
        assert (nodes.metric("amfast_flushes_total", way="short"), waiting_flushes(nodes), work) == (6, 0, {})


@pytest.mark.parametrize(
    ("extra", "size"), [("", 3), (FALLBACK, 1)], ids=["without a fallback", "with a fallback"]
)
def test_only_a_notification_has_a_task_in_a_group_that_grows_shrinks_repeats_and_ends(work, size, extra):
    with cluster(size, extra) as nodes:
        for alerts, ends_in_s, pass_s in (("ab", 9999, 180), ("c", 9999, 180), ("a", 0, 720), ("bc", 0, 120)):
            nodes.post(*hosts(alerts), ends_in_s=ends_in_s)
            nodes.pass_s(pass_s)
        assert [counts for _, *counts in got(nodes, "page")] == [[2, 0], [3, 0], [2, 1], [2, 0], [0, 2]]
        assert [counts for _, *counts in got(nodes, "chat")] == [[2, 0], [3, 0], [2, 0]]
        # The channel's repeat lacks an alert of whose end it never hears, and each node asks the rules about that once.
        assert (work["rules"], waiting_flushes(nodes)) == (size, 0)
        # The one further task logs the end of the group for the channel.
        assert work["tasks"] == len(nodes.notified) + 1


@pytest.mark.usefixtures("quick_matches")
def test_groups_that_are_partly_or_wholly_muted_take_the_fast_path(work):
    with cluster() as nodes:
        nodes.silence("host=a", for_s=3600)
        nodes.post(OUTAGE, *hosts("ab"), *hosts("xyz", "east"), *hosts("q", alertname="Hours"))
        nodes.pass_s(560)
        assert [counts for _, *counts in got(nodes, "page")] == [[1, 0], [1, 0]]
        assert (waiting_flushes(nodes), work["rules"]) == (0, 0)


def test_a_group_that_is_too_large_for_one_step_lets_other_work_run_and_is_still_predicted(work):
    with cluster() as nodes:
        nodes.post(*({"alertname": "Down", "host": str(number)} for number in range(STEP_ITEMS + 1)))
        nodes.pass_s(100)
        assert got(nodes, "page") == [(40, STEP_ITEMS + 1, 0)]
        assert (waiting_flushes(nodes), work["rules"]) == (2, 0)


def test_a_flush_that_sends_nothing_makes_no_named_tuple():
    """Python code makes each, at several times the cost of a ``Struct``."""
    groups = 100
    with cluster() as nodes:
        nodes.post(*({"alertname": f"Down{number}"} for number in range(groups)))
        nodes.pass_s(20)
        with cProfile.Profile() as profile:
            nodes.pass_s(60)
    calls: Counter[str] = Counter()
    for entry in profile.getstats():
        calls[entry.code if isinstance(entry.code, str) else entry.code.co_qualname] += entry.callcount
    assert calls["Pipeline._hand_over"] == groups
    assert sum(count for name, count in calls.items() if "method __new__ of type" in name) < groups


def test_the_metrics_count_the_flushes_and_decisions_of_each_way():
    with cluster() as nodes:
        nodes.post(*hosts("a"), *({"alertname": "Many", "host": str(host)} for host in range(STEP_ITEMS + 1)))
        nodes.pass_s(80)
        assert nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ops"})[0] == 200
        nodes.pass_s(60)
        counts = {family.name: dict(family.samples) for family in nodes.nodes[0].app._counts.metrics()}
        assert counts["amfast_flushes_total"] == {("short",): 2, ("long",): 4}
        assert counts["amfast_decisions_total"] == {("prediction",): 10, ("rules",): 2}


def test_an_acknowledgement_sends_only_its_own_group_to_the_rules(work):
    with cluster() as nodes:
        nodes.silence("alertname=Other", "host=a", for_s=3600)
        nodes.post(*hosts("a"), *hosts("ab", alertname="Other"))
        nodes.pass_s(20)
        assert (
            nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ops"})[0] == 200
        )
        nodes.pass_s(60)
        assert work["rules"] == 2, "one decision for each integration"


def company() -> Nodes:
    """Three nodes with the files of ``examples/company``, and a webhook in place of each service."""
    readme = (Path(__file__).parents[3] / "examples/company/README.md").read_text()
    files = dict(re.findall(r"(?s)```yaml\n# (\S+)\n(.*?)```", readme))

    def as_webhook(receiver: re.Match[str]) -> str:
        has_resolutions = "slack" not in receiver[0] and "send_resolved: false" not in receiver[0]
        webhook = {"url": f"http://{receiver[1]}/", "send_resolved": has_resolutions}
        return "- " + json.dumps({"name": receiver[1], "webhook_configs": [webhook]})

    config = re.sub(r"- \{name: ([\w-]+),.*", as_webhook, files["alertmanager.yml"])
    return Nodes(config, 3, "sre db web chat sms dead-mans-switch", files["amfast.yml"])


@pytest.mark.usefixtures("quick_matches")
def test_nearly_all_flushes_of_the_example_company_are_plain():
    random = Random(SEED)
    watchdogs = [{"alertname": "Watchdog", "cluster": name} for name in ("eu-1", "us-1")]
    alerts = [
        {"alertname": name, "severity": severity, "team": team, "cluster": "eu-1", "host": host}
        for name, severity in (("Down", "critical"), ("Slow", "warning"), ("Full", "warning"))
        for team in ("db", "web", "mobile")
        for host in "abc"
    ]
    with company() as nodes:
        for minute in range(120):
            nodes.post(*watchdogs, ends_in_s=240)
            nodes.post(random.choice(alerts), ends_in_s=random.randrange(600, 3600))
            if minute % 30 == 20:
                nodes.silence(f"team={random.choice(['db', 'web'])}", "host=a", for_s=1200)
            nodes.pass_s(60)
        assert {sent.receiver for sent in nodes.notified} == {"sre", "db", "web", "chat", "dead-mans-switch"}
        for counts in (node.app._counts for node in nodes.nodes):
            assert counts.flushes.long < 0.02 * counts.flushes.short
            assert counts.decisions_of_rules < 0.05 * counts.decisions


def test_a_follower_sends_an_alert_that_has_ended_in_its_wait_if_the_leader_is_dead(work):
    with cluster(2) as nodes:
        nodes.post(*hosts("a"))
        nodes.pass_s(9.9)
        nodes.crash(0)
        nodes.pass_s(2)
        assert not work["tasks"]
        nodes.post(*hosts("a"), ends_in_s=0, only=1)
        nodes.pass_s(120)
        assert [counts for _, *counts in got(nodes, "page")] == [[1, 0], [0, 1]]


@pytest.mark.parametrize("interruption", ["reload", "restart"])
def test_a_wait_without_a_task_is_not_lost_when_the_groups_are_halted(interruption):
    with cluster(2) as nodes:
        nodes.post(*hosts("a"))
        nodes.pass_s(9.9)
        nodes.crash(0)
        nodes.pass_s(2)
        nodes.reload() if interruption == "reload" else nodes.restart(1)
        nodes.pass_s(40)
        assert [counts for _, *counts in got(nodes, "page")] == [[1, 0]]


@pytest.mark.parametrize(
    "broken",
    [(Pipeline, "run_stages"), (delivery, "predict"), (Outgoing, "attempt")],
    ids=["stages", "prediction", "attempt"],
)
def test_a_defect_is_logged_and_the_next_flush_notifies(broken, monkeypatch):
    with cluster() as nodes:
        nodes.post(*hosts("a"))
        with monkeypatch.context() as defect:
            defect.setattr(*broken, lambda *_, **__: 1 / 0)
            nodes.pass_s(20)
        assert any("Flush failed" in line and "ZeroDivisionError" in line for line in nodes._defects.lines)
        nodes._defects.lines.clear()
        nodes.pass_s(60)
        assert got(nodes, "page") == [(100, 1, 0)]


def test_the_tests_fail_if_a_rule_is_added_that_the_fast_path_does_not_know(monkeypatch, predictions):
    def hold_b(case):
        return case.without(case.alerts.hashes[1:])

    monkeypatch.setattr(rules, "SELECTION", (*rules.SELECTION, hold_b))
    with cluster() as nodes:
        nodes.post(*hosts("ab"))
        nodes.pass_s(20)
    assert len(predictions.disagreements) == 2
    predictions.disagreements.clear()


def ended_before_it_was_sent() -> Case:
    """The entry has ``a`` as firing, but not among those that surely fired."""
    record = notified("a b")
    entry = record.entry._replace(receiver_data=with_texts(b"", listed_text(hashes("a"), ENDED)))
    return case_of("a b", replace(record, entry=entry), send_resolved=False)


MUTED_B = {"muted": tuple(hashes("b"))}
OMISSIONS = {
    "the notes of the record": (fast_path, "_is_plain", True, case_of("-b", notified("a", undelivered="b"))),
    "resolutions that the entry lacks": (
        fast_path,
        "_need_no_notification",
        True,
        case_of("a -b", notified("a")),
    ),
    "repeats": (fast_path, "listed_ago_ns", 0, case_of("a", notified("a", 2 * HOUR_NS))),
    "alerts that are new again": (fast_path, "new_again", frozenset(), ended_before_it_was_sent()),
    "the note on muted alerts": (
        fast_path,
        "keep_muted_pending",
        (muted := case_of("a", notified("a b"), **MUTED_B)),
        muted,
    ),
    "muted resolutions": (
        fast_path,
        "has_muted_changes",
        False,
        case_of("", notified("b"), send_resolved=False, muted_resolved=tuple(hashes("b")), **MUTED_B),
    ),
    "acknowledgements": (
        Extension,
        "is_idle",
        True,
        acknowledged(case_of("a", notified("a")), "a", ended="a"),
    ),
    "unconfirmed alerts": (
        _LeaveOutUnconfirmed,
        "is_idle",
        True,
        unconfirmed(case_of("a"), {Unconfirmed.INHIBITOR_AWAITED: "a"}),
    ),
    "the record of a fallback": (
        PrimaryRules,
        "is_idle",
        True,
        with_fallback(case_of("a", notified("a"), send_resolved=False), notified("-a", NS)),
    ),
}
"""Each has a function that only the fast path calls, a constant result for it, and a case for which that is wrong."""


@pytest.mark.parametrize("omission", OMISSIONS)
def test_the_rules_disagree_if_the_fast_path_omits(omission, monkeypatch):
    owner, function, result, case = OMISSIONS[omission]
    checked = Predictions()
    checked.predict(case)
    assert checked.disagreements == []
    monkeypatch.setattr(owner, function, lambda *_: result)
    checked.predict(case)
    assert checked.disagreements


def muted_for_two_flushes(nodes: Nodes, change: str) -> None:
    """Have x, y and z muted by one cause, which goes at second 130."""
    nodes.post(*hosts("xyz", "east"))
    if change == "the silence ends":
        nodes.silence("zone=east", for_s=100)
    elif change == "the silence is expired":
        silence_id = nodes.silence("zone=east", for_s=9999)
    else:
        nodes.post(OUTAGE, ends_in_s=100 if change == "the source runs out" else 9999)
    nodes.until(130)
    (group,) = (group for group in nodes.nodes[0].app.groups() if group.labels != OUTAGE)
    assert group.silenced.positions + group.inhibited.positions == [0, 1, 2]
    if change == "the silence is expired":
        nodes.expire(silence_id)
    elif change == "the source is resolved":
        nodes.post(OUTAGE, ends_in_s=0)


@pytest.mark.parametrize(
    "change", ["the silence ends", "the silence is expired", "the source runs out", "the source is resolved"]
)
def test_a_remembered_mute_ends_with_its_cause(change):
    with cluster() as nodes:
        muted_for_two_flushes(nodes, change)
        nodes.until(200)
        assert got(nodes, "page") == [(160, 3, 0)]


def test_a_remembered_mute_does_not_cover_the_alert_that_takes_the_position_of_a_muted_one():
    with cluster() as nodes:
        nodes.silence("zone=east", for_s=9999)
        nodes.post(*hosts("xyz", "east"))
        nodes.until(130)
        nodes.post(*hosts("a"))
        nodes.until(200)
        assert got(nodes, "page") == [(160, 1, 0)]


def test_a_pending_silence_begins_although_nothing_has_changed():
    with cluster() as nodes:
        nodes.silence("zone=east", from_s=300, for_s=9999)
        nodes.post(*hosts("xyz", "east"))
        nodes.until(1000)
        assert got(nodes, "page") == [(40, 3, 0)]


def test_flushes_without_a_task_let_other_work_run_when_they_have_used_their_time(monkeypatch):
    async def main(clock):
        order, used_us, monotonic_us = [], [0], clock.monotonic_us
        monkeypatch.setattr(clock, "monotonic_us", lambda: monotonic_us() + used_us[0])

        class Slow:
            due_us = None

            def tick(self):
                used_us[0] += flush_timers.BUDGET_US // 2
                order.append("flush")
                clock.call_later(0, lambda: order.append("other"))

        timers = flush_timers.FlushTimers(clock, 50)
        for _ in range(20):
            timers.put(clock.monotonic_us(), Slow())
        await clock.sleep(1)
        assert order.count("flush") == 20
        assert order.index("other") <= 4

    run_virtual(main)


# One play of troubles, with and without the fast path.

PLAY_S = 2100
# Messages that are due in the same microsecond, as after a reload, have no order. So no two groups share a destination
# that fails or has a rate: each of these names is that of a group, of its receiver, and of the receiver's host.
WITH_FALLBACK = ["page0", "page1", "page2", "hours0", "hours1"]
NAMES = [*WITH_FALLBACK, "team", "paced"]
WITH_PAUSES = ["hours0", "hours1", "team"]
PAUSES = [{"start_time": f"08:{minute:02}", "end_time": f"08:{minute + 3:02}"} for minute in range(2, 35, 7)]
CHAT = {"url": "http://chat/", "send_resolved": False}
PLAY_CONFIG = {
    "route": {
        "receiver": "other",
        "group_by": ["alertname"],
        "group_wait": "10s",
        "group_interval": "60s",
        "repeat_interval": "10m",
        "routes": [
            {"matchers": [f"alertname={name}"], "receiver": name}
            | ({"mute_time_intervals": ["pause"]} if name in WITH_PAUSES else {})
            for name in NAMES
        ],
    },
    "receivers": [
        {"name": name, "webhook_configs": [{"url": f"http://{name}/"}, *([CHAT] if name == "team" else [])]}
        for name in (*NAMES, "sms", "other")
    ],
    "inhibit_rules": [{"source_matchers": ["alertname=Outage"], "target_matchers": ["zone=east"]}],
    "time_intervals": [{"name": "pause", "time_intervals": [{"times": PAUSES}]}],
}
PLAY_EXTRA = {
    "receivers": {name: {"fallback": "sms", "fallback_after": "2m"} for name in WITH_FALLBACK}
    | {"paced": {"pace": "1/3m"}}
}
HOSTS = [*NAMES, "sms", "other", "chat"]
ZONES = "east", "west"
EndTrouble = Callable[[], None]


class Play:
    """Two nodes get alerts, while each kind of trouble comes and goes at its own times."""

    def __init__(self, nodes: Nodes, seed: int) -> None:
        self._nodes, self._random = nodes, Random(seed)

    def mute_before_the_fallback_is_due(self) -> None:
        """Pages fail, and then a silence, an inhibition and a pause begin. Chance alone arranges that too seldom."""
        nodes = self._nodes
        nodes.until(70)
        ends = [self._fail()]
        for name, zone, ends_in_s in ("page0", "west", 15), ("page1", "east", 15), ("hours0", "north", 300):
            nodes.post({"alertname": name, "zone": zone}, ends_in_s=ends_in_s)
        nodes.until(100)
        ends += self._silence(), self._inhibit()
        nodes.until(125)
        nodes.reload()
        nodes.until(250)
        for end in ends:
            end()

    def go_on_by_chance(self) -> None:
        nodes, random = self._nodes, self._random
        # For each trouble, the chances that it begins and that it ends at a step.
        chances = {
            self._fail: (0.15, 0.15),
            self._silence: (0.15, 0.25),
            self._inhibit: (0.15, 0.25),
            self._cut: (0.1, 0.15),
        }
        active: dict[object, EndTrouble] = {}
        while nodes.now_s < PLAY_S:
            nodes.pass_s(random.uniform(5, 25))
            for name in random.sample(NAMES, 2):
                self._post(name)
            for trouble, (to_begin, to_end) in chances.items():
                if trouble not in active and random.random() < to_begin:
                    active[trouble] = trouble()
                elif trouble in active and random.random() < to_end:
                    active.pop(trouble)()
            if random.random() < 0.1:
                nodes.reload()

    def _post(self, name: str) -> None:
        """Alerts are resolved, run out or last. A node that gets no post has a copy, which a cut leaves unconfirmed."""
        nodes, random = self._nodes, self._random
        nodes.pass_s(random.uniform(0.05, 0.5))
        nodes.post(
            *({"alertname": name, "zone": zone} for zone in random.choice([ZONES, ZONES[:1], ZONES[1:]])),
            ends_in_s=random.choice([0, 0, 15, 30, 30, 100, 900]),
            only=random.choice([None, None, 0, 1]),
        )

    def _fail(self) -> EndTrouble:
        def set_mode(mode: sim_receiver.Mode) -> None:
            for name in NAMES:
                self._nodes.receivers[name].mode = mode

        set_mode(self._random.choice(["refuses", "fails", "hangs"]))
        return lambda: set_mode("well")

    def _silence(self) -> EndTrouble:
        matcher = self._random.choice(["zone=west", 'alertname=~"page0|paced|team"'])
        silence_id = self._nodes.silence(matcher, from_s=self._random.choice([0, 0, 20]), for_s=PLAY_S)
        return lambda: self._nodes.expire(silence_id)

    def _inhibit(self) -> EndTrouble:
        self._nodes.post({"alertname": "Outage"})
        return lambda: self._nodes.post({"alertname": "Outage"}, ends_in_s=0)

    def _cut(self) -> EndTrouble:
        return self._nodes.cut_off(0)


class Seen(NamedTuple):
    """What a play has left behind, with times in whole seconds."""

    messages: list[tuple[object, ...]]
    history: list[str]


def messages_of(nodes: Nodes) -> list[tuple[object, ...]]:
    return sorted(
        (
            sent.time_us // 10**6,
            sent.receiver,
            sent.group,
            tuple(sorted(sent.firing)),
            tuple(sorted(sent.resolved)),
        )
        for sent in nodes.notified
    )


def play(folder: Path, seed: int) -> Seen:
    nodes = Nodes(json.dumps(PLAY_CONFIG), 2, " ".join(HOSTS), json.dumps(PLAY_EXTRA))
    nodes.with_equal_delays().without_probes().with_histories(folder)
    # The number of readings of the clock and of random draws must not move any time.
    for node in nodes.nodes:
        node.wall = WallClock()
    with patch.object(back_off, "BACKOFF_JITTER", 0), patch.object(sim_receiver, "_WORK_S_MAX", 0), nodes:
        troubles = Play(nodes, seed)
        troubles.mute_before_the_fallback_is_due()
        troubles.go_on_by_chance()
        return Seen(messages_of(nodes), sorted(history_of(nodes)))


def history_of(nodes: Nodes) -> list[str]:
    entries, after = [], ""
    kinds = "&".join(f"event={kind}" for kind in KINDS)
    while after is not None:
        page = nodes.get(f"history?{kinds}&limit=1000&after={after}")
        entries += [json.dumps(entry | {"id": ""}) for entry in page["entries"]]
        after = page["next"]
    return [re.sub(r'\.\d+Z"', 'Z"', entry) for entry in entries]


def test_nodes_send_and_record_the_same_at_the_same_times_without_the_fast_path(
    monkeypatch, tmp_path_factory
):
    """The fixture ``predictions`` also compares each single decision of the first play."""
    predicted = play(tmp_path_factory.mktemp("predicted"), SEED)
    leave_all_to_the_rules(monkeypatch)
    decided = play(tmp_path_factory.mktemp("decided"), SEED)
    assert {receiver for _, receiver, *_ in predicted.messages} == set(HOSTS)
    assert predicted.messages == decided.messages
    assert predicted.history == decided.history
