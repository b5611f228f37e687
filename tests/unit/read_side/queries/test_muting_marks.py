"""Which alerts of a flush are asked about: those that a silence or a rule may mute, and few others."""

import json
import random

import pytest

from amfast._ext.alerts.table import ALL_MARKS, SILENCE_ANCHOR
from amfast._ext.matching.pair_cache import CandidatePairs, Prefilter
from amfast.config.load import loads
from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.pattern_set import PatternSet
from amfast.matching.regex import Pattern
from amfast.mute.inhibition import Inhibitor
from amfast.web.ports import AlertFilter
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.muted_flushes import EQUAL, NOT_EQUAL, NOT_REGEXP, REGEXP, Flushed, silence
from tests.support.states import silencing
from tests.support.virtual import VirtualClock, run_virtual

HOSTS = tuple(f"{kind}-{number}.example.org" for kind in ("db", "web") for number in range(12))
SPECS = (
    (EQUAL, "host", HOSTS[3]),
    (REGEXP, "host", "db-1.*"),
    (REGEXP, "host", ".*-7.example.org"),
    (REGEXP, "host", "(db|web)-[3-5].+"),
    (REGEXP, "host", f"{HOSTS[0]}|{HOSTS[20]}"),
    (REGEXP, "team", "a.*"),
    (NOT_EQUAL, "host", HOSTS[5]),
    (NOT_REGEXP, "host", "web.*"),
)
RULES = """
inhibit_rules:
  - {source_matchers: [alertname="down"], target_matchers: [host=~"db-.*"], equal: [host]}
  - {source_matchers: [alertname="down"], target_matchers: [team="b", host!~"web-1.*"]}
"""


async def flushed(clock: VirtualClock, rules: str = "") -> tuple[AlertSide, Flushed]:
    """An alert for each host, in one group that was flushed."""
    pipeline = Flushed()
    config = f"route: {{receiver: d, group_wait: 1s}}\nreceivers: [{{name: d}}]\n{rules}"
    side = AlertSide(clock, config, {"d": pipeline})
    await side.dispatcher.run()
    names = ("down", "up")
    post(
        side.store,
        *(
            alert(alertname=names[i % 5 > 0], host=host, team="ab"[i % 2], ends=1000)
            for i, host in enumerate(HOSTS)
        ),
    )
    await clock.sleep(2)
    return side, pipeline


@pytest.mark.parametrize("seed", range(20))
def test_whatever_a_silence_mutes_is_asked_about(seed: int) -> None:
    async def scenario(clock: VirtualClock) -> None:
        rng = random.Random(seed)
        side, pipeline = await flushed(clock)
        for _ in range(5):
            side.silences.set(silence(clock, *rng.sample(SPECS, rng.randint(1, 2))))
            asked = pipeline.alerts.marked(0, len(HOSTS), side.mutes.silence_marks())
            every = pipeline.alerts.marked(0, len(HOSTS), ALL_MARKS)
            muted = {
                place
                for place, key in every
                if silencing(side.silences, pipeline.alerts.labels_at(place), key)
            }
            assert muted <= {place for place, _ in asked}

    run_virtual(scenario)


PATTERNS = (
    *("db-.*", "db-1.*|web-2.*", ".*-1.example.org", "(?i)WEB-.*", "[a-z]+-[0-9].*", "web-1[0-9].*", "up|a"),
    "|".join(HOSTS[:12]),
)


@pytest.mark.parametrize("seed", range(20))
def test_a_pattern_that_comes_later_is_asked_about_no_pair_but_its_own(seed: int) -> None:
    async def scenario(clock: VirtualClock) -> None:
        rng = random.Random(seed)
        side, pipeline = await flushed(clock)
        asked: list[tuple[str, str]] = []
        wanted = [("team", Pattern("a"))]

        def wants(name: str, value: str) -> bool:
            asked.append((name, value))
            return any(name == its and pattern.matches(value) for its, pattern in wanted)

        side.store.table.silence_pairs = test = CandidatePairs(wants)
        for _ in range(8):
            found = [place for place, _ in pipeline.alerts.marked(0, len(HOSTS), SILENCE_ANCHOR)]
            every = [pipeline.alerts.labels_at(place) for place in range(len(HOSTS))]
            assert found == [
                place
                for place, labels in enumerate(every)
                if any(pattern.matches(labels[name]) for name, pattern in wanted)
            ]
            assert len(asked) == len(set(asked))
            new = [(rng.choice(["host", "alertname", "team"]), Pattern(rng.choice(PATTERNS)))]
            assert test.add([(name, pattern.matches) for name, pattern in new])
            wanted += new

    run_virtual(scenario)


def test_nobody_is_asked_about_pairs_that_a_prefilter_rules_out() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, pipeline = await flushed(clock)
        asked: list[tuple[str, str]] = []
        patterns = PatternSet()
        patterns.add(Pattern("db-1.*"))
        assert patterns.candidates("web", Budget()) == [], "this compiles the union"
        side.store.table.silence_pairs = CandidatePairs(
            lambda *pair: asked.append(pair), Prefilter({"host": patterns})
        )
        assert not list(pipeline.alerts.marked(0, len(HOSTS), SILENCE_ANCHOR))
        assert sorted(asked) == [("host", host) for host in HOSTS if host.startswith("db-1")]

    run_virtual(scenario)


def test_patterns_are_added_until_it_is_better_to_begin_anew() -> None:
    test, new = CandidatePairs(lambda _name, _value: False), [("host", Pattern("a.*").matches)]
    added = 0
    while test.add(new):
        added += 1
    assert 100 < added < 256


def test_an_alert_is_asked_about_whose_search_takes_long() -> None:
    slow = r".*\b([a-z]{900}7|[b-z]{900}8|[c-z]{900}9|[d-z]{900}6|[e-z]{900}5)"

    async def scenario(clock: VirtualClock) -> None:
        side, pipeline = await flushed(clock)
        message = "x " * 15_000 + "a" * 900 + "7"
        post(side.store, alert(alertname="long", message=message, ends=1000))
        side.silences.set(silence(clock, (REGEXP, "message", slow)))
        await clock.sleep(600)
        asked = pipeline.alerts.marked(0, len(HOSTS) + 1, side.mutes.silence_marks())
        assert [pipeline.alerts.labels_at(place)["alertname"] for place, _ in asked] == ["long"]

    run_virtual(scenario)


def test_of_alerts_that_no_expression_of_a_silence_can_match_nobody_asks() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, pipeline = await flushed(clock)
        side.silences.set(silence(clock, (REGEXP, "host", "db-1.*")))
        asked = pipeline.alerts.marked(0, len(HOSTS), side.mutes.silence_marks())
        assert {pipeline.alerts.labels_at(place)["host"] for place, _ in asked} == {
            HOSTS[1],
            HOSTS[10],
            HOSTS[11],
        }
        side.silences.set(silence(clock, (NOT_EQUAL, "host", HOSTS[5])))
        assert len(pipeline.alerts.marked(0, len(HOSTS), side.mutes.silence_marks())) == len(HOSTS)

    run_virtual(scenario)


def test_whatever_a_rule_inhibits_is_asked_about() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, pipeline = await flushed(clock, RULES)
        asked = pipeline.alerts.marked(0, len(HOSTS), side.mutes.inhibition_marks(side.mutes.inhibitor))
        every = pipeline.alerts.marked(0, len(HOSTS), ALL_MARKS)
        muted = {
            place
            for place, key in every
            if side.mutes.inhibitor.inhibiting(pipeline.alerts.labels_at(place), key)
        }
        assert len(muted) > 0
        assert muted <= {place for place, _ in asked}
        assert len(asked) < len(HOSTS)

    run_virtual(scenario)


def test_alerts_that_one_source_inhibits_have_one_answer() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, _ = await flushed(clock, RULES)
        first, *others = (side.mutes.inhibiting({"team": "b", "pod": str(key)}, key) for key in range(5))
        assert first == side.inhibitor.inhibiting({"team": "b"}) != ()
        assert all(one is first for one in others)

    run_virtual(scenario)


def test_other_rules_that_ask_for_the_same_labels_mute_other_alerts() -> None:
    def rules(target: str) -> str:
        return f"inhibit_rules: [{{source_matchers: [alertname=down], target_matchers: [team=b, {target}]}}]"

    async def scenario(clock: VirtualClock) -> None:
        side, _ = await flushed(clock, rules('host=~"db.*"'))

        def inhibited() -> set[str]:
            listed = json.loads(b"".join(side.queries.alerts(AlertFilter(active=False))))
            return {one["labels"]["host"] for one in listed}

        assert inhibited() == {host for host in HOSTS[1::2] if host.startswith("db")}
        config = "route: {receiver: d}\nreceivers: [{name: d}]\n" + rules('host=~"web.*"')
        parsed = loads(config, "test.yml", {})
        inhibitor = Inhibitor(parsed.inhibit_rules, clock)
        for stored in side.store:
            inhibitor.observe(stored)
        side.mutes.watch_for(inhibitor)
        side.mutes.inhibitor = inhibitor
        assert inhibited() == {host for host in HOSTS[1::2] if host.startswith("web")}

    run_virtual(scenario)


@pytest.mark.parametrize("number", [10, 6000])
def test_what_is_known_of_a_label_is_forgotten_when_another_comes_in_its_place(number: int) -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, _ = await flushed(clock)
        wanted = AlertFilter(matchers=(Matcher(MatchType.REGEXP, "pod", "a.*"),))

        def pods() -> set[str]:
            return {one["labels"]["pod"] for one in json.loads(b"".join(side.queries.alerts(wanted)))}

        for turn, kind in enumerate("aba"):
            names = {f"{kind}-{i}" for i in range(number)}
            post(side.store, *(alert(pod=name, ends=400 * turn + 10) for name in names))
            assert pods() == (names if kind == "a" else set())
            await clock.sleep(400)
            await side.store.collect_garbage()
            assert pods() == set()

    run_virtual(scenario)
