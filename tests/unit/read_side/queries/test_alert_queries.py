"""Listings and counts of many alerts: in slices, whatever each alert costs."""

import asyncio
import gc
import itertools
import json
import random
from copy import replace

import pytest

from amfast.matching.matcher import Matcher, MatchType
from amfast.model.labels import Labels
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.web.ports import AlertFilter, SummaryPage
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert, at
from tests.support.group_rows import sorted_rows
from tests.support.random_matchers import any_labels
from tests.support.states import silencing
from tests.support.virtual import VirtualClock, run_virtual

ALERTS = 5000
ASKED_MAX = 50
"""Questions that may be asked before the event loop goes on."""


class Asked:
    """Counts the questions since they were last looked at."""

    def __init__(self) -> None:
        self.count = 0

    def matching(self, _labels: Labels, _key: int, _budget: object) -> tuple[str, ...]:
        self.count += 1
        return ()

    def take(self) -> int:
        count, self.count = self.count, 0
        return count


def muted_by_anything(clock: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> tuple[AlertSide, Asked]:
    """A node with a silence that every alert has to be asked about."""
    side, asked = AlertSide(clock), Asked()
    post(side.store, *(alert(a=str(i), ends=1000) for i in range(ALERTS)))
    monkeypatch.setattr(type(side.mutes), "silences_everywhere", True)
    monkeypatch.setattr(side.silences, "matching", asked.matching)
    return side, asked


@pytest.mark.parametrize("what", ["alerts", "groups"])
def test_a_portion_asks_about_few_alerts_though_it_shows_none(
    what: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, asked = muted_by_anything(clock, monkeypatch)
        portions = getattr(side.queries, what)(AlertFilter(active=False))
        total = 0
        for _ in portions:
            assert asked.count <= ASKED_MAX
            total += asked.take()
        assert total == ALERTS

    run_virtual(scenario)


def test_alerts_that_are_few_among_many_come_in_few_portions() -> None:
    """Otherwise the alerts between them would be gone through again and again."""

    async def scenario(clock: VirtualClock) -> None:
        side, many = AlertSide(clock), 45_000
        for start in range(0, many, ALERTS):
            numbers = range(start, start + ALERTS)
            post(side.store, *(alert(a=str(i), b="few" if i % 1000 == 0 else "", ends=1000) for i in numbers))
        portions = list(side.queries.alerts(AlertFilter([Matcher(MatchType.EQUAL, "b", "few")])))
        assert len(json.loads(b"".join(portions))) == many // 1000
        assert len(portions) < 10

    run_virtual(scenario)


def test_a_portion_tries_few_values_though_it_shows_none() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        post(side.store, *(alert(a=str(i), ends=1000) for i in range(ALERTS)))
        matchers = (Matcher(MatchType.REGEXP, "a", "x.*y"),)
        assert len(list(side.queries.alerts(AlertFilter(matchers=matchers)))) > ALERTS // 1000

    run_virtual(scenario)


@pytest.mark.parametrize("what", ["alerts", "groups"])
def test_a_portion_holds_few_alerts_with_large_labels(what: str) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        for number in range(20):
            post(side.store, alert(a=str(number), message="x" * 400_000))
        await side.dispatcher.routed()
        portions = list(getattr(side.queries, what)(AlertFilter()))
        assert max(map(len, portions)) < 2_000_000
        found = json.loads(b"".join(portions))
        alerts = found if what == "alerts" else found[0]["alerts"]
        assert sorted(int(one["labels"]["a"]) for one in alerts) == list(range(20))

    run_virtual(main)


def test_alerts_that_have_a_silence_each_are_counted_in_slices() -> None:
    """Each alert has a status of its own, which has to be written."""

    async def scenario(clock: VirtualClock) -> None:
        side, now_ns = AlertSide(clock), clock.now_ns()
        post(side.store, *(alert(a=str(i), ends=1000) for i in range(ALERTS)))
        for number in range(ALERTS):
            matchers = ((MatcherSpec(0, "a", str(number)),),)
            side.silences.set(Silence("", matchers, now_ns, now_ns + 10**12, now_ns, "me", "", {}))
        b"".join(side.queries.alerts(AlertFilter()))  # now it is known what mutes them
        counting, turns = asyncio.ensure_future(side.queries.count()), 0
        while not counting.done():
            turns += 1
            await asyncio.sleep(0)
        assert turns > ALERTS // 1000

    run_virtual(scenario)


def test_alerts_are_counted_in_slices(monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, asked = muted_by_anything(clock, monkeypatch)
        slept = clock.sleep
        most = 0

        async def sleep(seconds: float) -> None:
            nonlocal most
            most = max(most, asked.take())
            await slept(seconds)

        monkeypatch.setattr(clock, "sleep", sleep)
        await side.queries.count()
        assert 0 < most <= ASKED_MAX
        (family,) = side.queries.metrics()
        assert next(iter(family.samples)) == (("active",), float(ALERTS))

    run_virtual(scenario)


def test_groups_are_summed_up_in_slices(monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(clock: VirtualClock) -> None:
        side, asked = muted_by_anything(clock, monkeypatch)
        await side.dispatcher.run()
        slept = clock.sleep
        slices = []

        async def sleep(seconds: float) -> None:
            slices.append(asked.take())
            await slept(seconds)

        monkeypatch.setattr(clock, "sleep", sleep)
        answer = json.loads(await side.queries.summary(AlertFilter(), SummaryPage(1)))
        assert answer["groups"][0]["alerts"]["active"] == ALERTS
        assert 0 < max(slices) <= ASKED_MAX
        assert sum(slices) + asked.take() == ALERTS

    run_virtual(scenario)


def test_many_more_alerts_may_come_while_a_summary_is_made(monkeypatch: pytest.MonkeyPatch) -> None:
    """More alerts come than the summary has room for. The next summary counts them."""

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        numbers = itertools.count()

        def come(times: int) -> None:
            for _ in range(times):
                post(side.store, *(alert(a=str(next(numbers)), ends=1000) for _ in range(ALERTS)))

        come(4)
        await side.dispatcher.run()
        slept, has_come = clock.sleep, False

        async def sleep(seconds: float) -> None:
            nonlocal has_come
            if not has_come:
                has_come = True
                come(20)
            await slept(seconds)

        monkeypatch.setattr(clock, "sleep", sleep)
        for least in (4, 24):
            answer = json.loads(await side.queries.summary(AlertFilter(), SummaryPage(1)))
            assert least * ALERTS <= answer["total"]["alerts"]["active"] <= 24 * ALERTS

    run_virtual(scenario)


def test_the_worst_alerts_of_a_large_group_are_found_in_slices(monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        post(side.store, *(alert(a=str(i), ends=1000) for i in range(ALERTS)))
        specs = (MatcherSpec(1, "a", "[0-9]+"),)
        for _ in range(3):
            side.silences.set(Silence("", (specs,), clock.now_ns(), clock.now_ns() + 100 * NS, 0, "", "", {}))
        await side.dispatcher.run()
        await side.queries.summary(
            AlertFilter(), SummaryPage(1)
        )  # which silence matches which alert is known since
        slept, turns = clock.sleep, 0

        async def sleep(seconds: float) -> None:
            nonlocal turns
            turns += 1
            await slept(seconds)

        monkeypatch.setattr(clock, "sleep", sleep)
        await side.queries.summary(AlertFilter(), SummaryPage(1))
        turns_without, turns = turns, 0
        (group,) = json.loads(await side.queries.summary(AlertFilter(), SummaryPage(1, alerts=3)))["groups"]
        assert len(group["worst"]) == 3
        assert list(group["silencedBy"].values()) == [ALERTS] * 3
        assert turns > turns_without + 2, (turns, turns_without)

    run_virtual(scenario)


def test_groups_stay_in_order_as_they_come_and_go() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(
            clock,
            "route: {receiver: d, group_by: [a], group_wait: 1s, group_interval: 1s}\nreceivers: [{name: d}]",
        )

        def shown() -> list[str]:
            return [
                group["labels"]["a"] for group in json.loads(b"".join(side.queries.groups(AlertFilter())))
            ]

        await side.dispatcher.run()
        post(side.store, *(alert(a=name, ends=10 if name == "d" else 100) for name in "fdb"))
        assert shown() == ["b", "d", "f"]
        await clock.sleep(20)
        post(side.store, *(alert(a=name, ends=100) for name in "gec"))
        assert shown() == ["b", "c", "e", "f", "g"]
        await side.dispatcher.stop()

    run_virtual(scenario)


def test_a_list_that_the_cycle_collector_ends_lets_go_of_the_group_it_was_showing() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, "route: {receiver: d, group_wait: 1s}\nreceivers: [{name: d}]")
        await side.dispatcher.run()
        post(side.store, *(alert(a=str(i), ends=100, annotations={"b": "x" * 500}) for i in range(ALERTS)))
        await clock.sleep(10)
        listing = side.queries._listing(
            side.queries._query(AlertFilter())
        )  # The collector begins with the oldest.
        groups: list[object] = [*sorted_rows(side.dispatcher)]
        listing.set_groups(groups)
        assert listing.in_groups()
        groups.append(listing)
        del groups, listing
        gc.collect()
        await clock.sleep(1000)  # their resolutions are notified
        await side.store.collect_garbage()
        assert side.store.table.held == 0
        await side.dispatcher.stop()

    run_virtual(main)


TWINS = ("8yn0iYCKYHlIj4-BwPqk", "GReLUrM4wMqfg9yzV3KQ")
"""Names that leave FNV-1a in the same state, so that alerts that differ only by them have the same fingerprint."""


def states(side: AlertSide) -> dict[str, dict[str, object]]:
    """By the name of its label that is one of the twins, the status of each alert that is listed."""
    listed = json.loads(b"".join(side.queries.alerts(AlertFilter())))
    return {next(name for name in TWINS if name in one["labels"]): one["status"] for one in listed}


def test_a_silence_of_an_alert_is_none_of_another_with_the_same_fingerprint() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        one, other = (alert(**{name: "x"}, ends=1000) for name in TWINS)
        assert one.fingerprint == other.fingerprint
        post(side.store, one, other)
        now_ns = clock.now_ns()
        for number in range(20):  # so many that it is remembered which of them match
            matchers = ((MatcherSpec(1, TWINS[0], f"x|{number}.*"),),)
            side.silences.set(Silence("", matchers, now_ns, now_ns + 1000 * NS, 0, "", "", {}))
        shown = states(side)
        assert len(shown[TWINS[0]]["silencedBy"]) == 20
        assert shown[TWINS[1]]["silencedBy"] == []

    run_virtual(main)


def test_sources_and_targets_with_the_same_fingerprint_are_told_apart() -> None:
    config = """
    route: {receiver: d}
    receivers: [{name: d}]
    inhibit_rules:
    - {source_matchers: [z=source], target_matchers: ['z=~target|goal', '%s=x']}
    """

    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, config % TWINS[0])
        sources = [alert(**{name: "x"}, z="source", ends=1000) for name in TWINS]
        targets = [alert(**{name: "x"}, z="target", ends=1000) for name in TWINS]
        post(side.store, *sources)
        post(side.store, replace(sources[1], ends_at=at(0)))  # the other still fires
        labels = [one.labels for one in targets]
        post(side.store, *targets)
        keys = {tuple(seen.labels.items()): seen.key for seen in side.store}
        for _ in range(2):
            answers = [side.inhibitor.inhibiting(one, keys[tuple(one.items())]) for one in labels]
            assert answers == [(f"{sources[0].fingerprint:016x}",), ()]

    run_virtual(main)


@pytest.mark.parametrize("seed", range(2))
def test_a_filter_that_is_asked_again_takes_no_alert_for_the_one_that_had_its_row(seed: int) -> None:
    rng = random.Random(seed)
    wanted = AlertFilter((Matcher(MatchType.EQUAL, "team", "a"), Matcher(MatchType.REGEXP, "zone", "eu.*")))

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(
            clock, "route: {receiver: d, group_wait: 1s, group_interval: 1s}\nreceivers: [{name: d}]"
        )
        await side.dispatcher.run()
        numbers = itertools.count()
        for count in rng.sample((5, 50, 50, 500, 5000, 5000), 6):
            some = [
                {"team": rng.choice("ab"), "zone": rng.choice(("eu1", "us1")), "n": str(next(numbers))}
                for _ in range(count)
            ]
            side.store.post(json.dumps([{"labels": labels} for labels in some]).encode(), 10 * NS)
            listed = json.loads(b"".join(side.queries.alerts(wanted)))
            taken = {labels["n"] for labels in some if (labels["team"], labels["zone"]) == ("a", "eu1")}
            assert {one["labels"]["n"] for one in listed} == taken
            await clock.sleep(20)
            await side.store.collect_garbage()
            assert side.store.table.held == 0

    run_virtual(scenario)


@pytest.mark.parametrize("seed", range(4))
def test_a_list_shows_what_silences_and_rules_say_whatever_came_before(seed: int) -> None:
    """A list checks only the alerts with a label pair that a silence or a rule names."""
    rng = random.Random(seed)
    texts = ("1.*", "x.+", "(1|3)", ".*y", "2", "[a-z][.]y")
    rule = "{source_matchers: ['a=~\"x.+\"'], target_matchers: ['b=~\"1.*|.*y\"'], equal: [c]}"
    config = f"route: {{receiver: d}}\nreceivers: [{{name: d}}]\ninhibit_rules: [{rule}]"

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, config)
        now_ns = clock.now_ns()
        for _ in range(30):
            post(side.store, alert(**any_labels(rng), n=str(rng.randrange(50)), ends=1000))
            if rng.random() < 0.5:
                specs = tuple(
                    MatcherSpec(rng.choice((0, 1)), rng.choice("abcd"), rng.choice(texts))
                    for _ in range(rng.randint(1, 2))
                )
                side.silences.set(Silence("", (specs,), now_ns, now_ns + 10**12, 0, "me", "why", {}))
            for one in json.loads(b"".join(side.queries.alerts(AlertFilter()))):
                assert tuple(one["status"]["silencedBy"]) == silencing(side.silences, one["labels"])
                assert tuple(one["status"]["inhibitedBy"]) == side.inhibitor.inhibiting(one["labels"])

    run_virtual(scenario)


@pytest.mark.parametrize("name", ["0f-9", "nights", "at night", 'a"b\\c', "<b>&amp;", "nächtlich", "\n"])
def test_whatever_a_time_interval_is_called_the_status_of_an_alert_is_json_that_is_safe_in_a_page(
    name: str,
) -> None:
    async def main(clock: VirtualClock) -> None:
        text = AlertSide(clock).queries.mutes.status_json((), (), (name, "nights")).decode()
        assert json.loads(text)["mutedBy"] == [name, "nights"]
        assert not set("<>&\n") & set(text)

    run_virtual(main)
