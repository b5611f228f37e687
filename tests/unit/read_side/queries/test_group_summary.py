"""The summary of groups against a plain twin, which is made from the full list of them."""

import asyncio
import json
import random
from collections import Counter
from collections.abc import Iterable
from copy import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast.matching.matcher import Matcher, MatchType
from amfast.model.severity import rank_of
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.web.api.filters import read_page
from amfast.web.params import Params
from amfast.web.ports import AlertFilter, SummaryPage
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route:
  receiver: d
  group_by: [alertname]
  routes:
    - {matchers: [team="a"], receiver: a, continue: true}
    - {matchers: [team=~"a|b"], receiver: b, group_by: [alertname, team]}
receivers: [{name: d}, {name: a}, {name: b}]
inhibit_rules:
  - {source_matchers: [alertname="z"], target_matchers: [alertname="y"]}
"""
STATES = ("active", "silenced", "inhibited", "muted")


def state_of(shown: dict[str, Any]) -> str:
    status = shown["status"]
    for state, by in (("silenced", "silencedBy"), ("inhibited", "inhibitedBy"), ("muted", "mutedBy")):
        if status[by]:
            return state
    return "active"


def counts(states: Iterable[str]) -> dict[str, int]:
    found = Counter(states)
    return {state: found[state] for state in STATES}


def shared(dicts: list[dict[str, str]]) -> dict[str, str]:
    return dict(sorted(set.intersection(*(set(one.items()) for one in dicts))))


def besides(one: dict[str, str], common: dict[str, str]) -> dict[str, str]:
    return {name: value for name, value in one.items() if name not in common}


def rank_in(alert: dict[str, Any]) -> int:
    return rank_of(alert["labels"].get("severity", ""))


def twin_of_group(group: dict[str, Any]) -> dict[str, Any]:
    alerts = group["alerts"]
    deciding = [one for one in alerts if state_of(one) == "active"] or alerts
    common = shared([one["labels"] for one in alerts]), shared([one["annotations"] for one in alerts])
    rank = max(map(rank_in, deciding))
    worst = [one for one in deciding if rank_in(one) == rank]
    oldest = min(one["startsAt"] for one in worst)
    return {
        "labels": group["labels"],
        "receiver": group["receiver"],
        "alerts": counts(map(state_of, alerts)),
        "rank": rank,
        "startsAt": min(one["startsAt"] for one in deciding),
        "commonLabels": common[0],
        "commonAnnotations": common[1],
        "oldest": [
            {
                "labels": besides(one["labels"], common[0]),
                "annotations": besides(one["annotations"], common[1]),
            }
            for one in worst
            if one["startsAt"] == oldest
        ],
    }


def twin_of_worst(alerts: list[dict[str, Any]], most: int) -> dict[str, Any]:
    """What the line of a group has besides when its worst alerts are asked for."""
    order = sorted(
        alerts,
        key=lambda one: (state_of(one) != "active", -rank_in(one), one["startsAt"], one["fingerprint"]),
    )
    return {
        "worst": order[:most],
        **{
            by: Counter(mute for one in alerts for mute in one["status"][by])
            for by in ("silencedBy", "inhibitedBy")
        },
    }


def twin_of_total(groups: list[dict[str, Any]]) -> dict[str, Any]:
    """Each alert once, as active if it is in any group."""
    states: dict[str, tuple[str, str]] = {}
    for group in groups:
        for one in group["alerts"]:
            known = states.get(one["fingerprint"], ("", "muted"))[1]
            state = state_of(one) if known == "muted" else known
            states[one["fingerprint"]] = one["labels"].get("severity", ""), state
    severities = {severity for severity, _ in states.values()}
    return {
        "groups": len(groups),
        "alerts": counts(state for _, state in states.values()),
        "severities": [
            {"severity": severity, "alerts": counts(state for of, state in states.values() if of == severity)}
            for severity in sorted(severities, key=lambda severity: (-rank_of(severity), severity))
        ],
    }


def order_of(group: dict[str, Any]) -> tuple[object, ...]:
    return not group["alerts"]["active"], -rank_of(group["severity"]), *(-ord(c) for c in group["startsAt"])


async def pages(side: AlertSide, wanted: AlertFilter, limit: int) -> tuple[list[Any], dict[str, Any]]:
    """All groups of all pages, as a client goes through them, and the totals."""
    groups: list[Any] = []
    page = SummaryPage(limit)
    while True:
        answer = json.loads(await side.queries.summary(wanted, page))
        groups += answer["groups"]
        if answer["next"] is None:
            return groups, answer["total"]
        assert len(answer["groups"]) == limit
        page = read_page(Params(f"limit={limit}&after={answer['next']}"))


an_alert = st.fixed_dictionaries(
    {"alertname": st.sampled_from("xyz"), "instance": st.sampled_from("123456")},
    optional={
        "team": st.sampled_from("ab"),
        "severity": st.sampled_from(("critical", "warning", "info", "odd")),
    },
)
alerts_posted = st.lists(
    st.tuples(an_alert, st.integers(0, 5), st.sampled_from("pq")),
    max_size=25,
    unique_by=lambda it: str(it[0]),
)


@given(
    alerts_posted,
    st.lists(st.sampled_from(("1", "2", "3")), max_size=2),
    st.sampled_from(("", "a", "b")),
    st.fixed_dictionaries(
        {}, optional={name: st.booleans() for name in ("active", "silenced", "inhibited", "muted")}
    ),
    st.sampled_from((None, "x", "y")),
    st.integers(1, 6),
)
def test_the_summary_says_what_the_full_list_says(posted, silenced, muted, flags, name, limit) -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(
            side.store,
            *(
                alert(**labels, starts=starts, ends=1000, annotations={"summary": note, "runbook": "r"})
                for labels, starts, note in posted
            ),
        )
        for instance in silenced:
            specs = (MatcherSpec(0, "instance", instance),)
            side.silences.set(Silence("", (specs,), clock.now_ns(), clock.now_ns() + 100 * NS, 0, "", "", {}))
        for group in side.dispatcher.groups():
            if group.rows.receiver == muted:
                group.rows.muted_by = ("night",)
        matchers = () if name is None else (Matcher(MatchType.EQUAL, "alertname", name),)
        wanted = AlertFilter(matchers=matchers, **flags)
        listed = json.loads(b"".join(side.queries.groups(wanted)))
        groups, total = await pages(side, wanted, limit)
        assert total == twin_of_total(listed)
        assert groups == sorted(groups, key=order_of)
        assert len({group["id"] for group in groups}) == len(listed)
        for group in groups:
            shown = dict(group)
            by_id = replace(wanted, group_id=group.pop("id"))
            (alone,) = json.loads(b"".join(side.queries.groups(by_id)))
            twin = twin_of_group(alone)
            assert alone in listed
            answer = json.loads(await side.queries.summary(by_id, SummaryPage(1, alerts=limit)))
            assert answer["total"] == twin_of_total([alone])
            assert answer["groups"] == [{**shown, **twin_of_worst(alone["alerts"], limit)}]
            assert rank_of(group.pop("severity")) == twin.pop("rank")
            assert group.pop("oldest") in twin.pop("oldest")
            if varying := group.pop("varying", None):
                values = {one["labels"].get(varying["name"]) for one in alone["alerts"]}
                assert len(values) > 1
                assert values.issuperset(varying["values"])
            assert group == twin

    run_virtual(scenario)


@pytest.mark.parametrize("seed", range(2))
def test_the_summary_is_right_while_alerts_come_and_go_groups_are_flushed_and_the_clock_is_set(
    seed: int,
) -> None:
    rng = random.Random(seed)
    config = CONFIG.replace("receiver: d\n", "receiver: d\n  group_wait: 5s\n  group_interval: 20s\n", 1)

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, config)
        await side.dispatcher.run()
        seen: set[int] = set()
        for _ in range(60):
            now_s = clock.elapsed_s + clock.skew_ns / NS
            posted = [
                alert(
                    alertname=rng.choice("xyz"),
                    instance=rng.choice("1234"),
                    team=rng.choice("abc"),
                    severity=rng.choice(("critical", "info")),
                    starts=now_s,
                    ends=now_s + rng.choice((-1, 10, 50)),
                )
                for _ in range(rng.randint(0, 4))
            ]
            if posted:
                post(side.store, *posted)
            if rng.random() < 0.1:
                now_ns, specs = clock.now_ns(), (MatcherSpec(0, "instance", rng.choice("1234")),)
                begins, lasts = rng.choice((0, 5)), rng.choice((5, 40))
                times = now_ns + begins * NS, now_ns + (begins + lasts) * NS
                side.silences.set(Silence("", (specs,), *times, 0, "", "", {}))
            await clock.sleep(rng.choice((0, 1, 7)))
            if rng.random() < 0.1:
                clock.skew_ns = rng.choice((0, -30, 30)) * NS
            listed = json.loads(b"".join(side.queries.groups(AlertFilter())))
            groups, total = await pages(side, AlertFilter(), 50)
            assert total == twin_of_total(listed)
            found = {group["id"]: group["alerts"] for group in groups}
            for group_id, states in found.items():
                (alone,) = json.loads(b"".join(side.queries.groups(AlertFilter(group_id=group_id))))
                assert states == counts(map(state_of, alone["alerts"]))
            assert len(found) == len(listed)
            seen.add(len(listed))
        assert len(seen) > 3

    run_virtual(scenario)


FILTERS = (
    AlertFilter(),
    AlertFilter(matchers=(Matcher(MatchType.EQUAL, "team", "a"),)),
    AlertFilter(matchers=(Matcher(MatchType.REGEXP, "pod", ".*[0-4]"),), silenced=False),
    AlertFilter(matchers=(Matcher(MatchType.NOT_EQUAL, "severity", ""),), active=False),
    AlertFilter(words=("pod-1",), inhibited=False),
)


@pytest.mark.parametrize("seed", range(2))
def test_what_open_pages_with_different_filters_share_says_what_each_would_find(seed: int) -> None:
    rng = random.Random(seed)
    config = CONFIG.replace("receiver: d\n", "receiver: d\n  group_wait: 5s\n  group_interval: 20s\n", 1)

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, config)
        await side.dispatcher.run()
        totals = set()
        for step in range(40):
            posted = [
                alert(
                    alertname=rng.choice("xyz"),
                    pod=f"pod-{step % 30}{rng.randrange(9)}",  # rows get other labels all the time
                    **({"team": rng.choice("abc")} if rng.random() < 0.7 else {}),
                    **({"severity": rng.choice(("critical", "info"))} if rng.random() < 0.7 else {}),
                    ends=clock.elapsed_s + rng.choice((-1, 10.5, 50.5)),
                )
                for _ in range(rng.randint(0, 6))
            ]
            if posted:
                post(side.store, *posted)
            if rng.random() < 0.2:
                now_ns, specs = clock.now_ns(), (MatcherSpec(1, "pod", f".*{rng.randrange(9)}"),)
                times = now_ns, now_ns + rng.choice((5, 40)) * NS
                side.silences.set(Silence("", (specs,), *times, 0, "", "", {}))
            await clock.sleep(rng.choice((0.001, 1, 7)))
            if rng.random() < 0.3:
                side.store.table.collect(clock.now_ns(), 0, 1 << 30)
                side.store.table.sweep(0, 1 << 30)
            for number in rng.sample(range(len(FILTERS)), 3):
                wanted = FILTERS[number]
                live = await side.queries.summary(wanted, SummaryPage(50), str(number), is_live=True)
                fresh = await side.queries.summary(wanted, SummaryPage(50))
                assert json.loads(live) == json.loads(fresh), (step, wanted)
                totals.add(live)
        assert len(totals) > 30

    run_virtual(scenario)


def test_an_alert_that_fires_again_as_the_clock_was_set_back_counts_only_where_it_is_left() -> None:
    config = CONFIG.replace("receiver: a,", "receiver: a, group_wait: 5s, group_interval: 20s,")

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, config)
        await side.dispatcher.run()
        post(side.store, *(alert(alertname="x", team="a", ends=ends, i=str(ends)) for ends in (10, 900)))
        await clock.sleep(26)
        clock.skew_ns = -20 * NS
        listed = json.loads(b"".join(side.queries.groups(AlertFilter())))
        groups, total = await pages(side, AlertFilter(), 50)
        found = {group["receiver"]["name"]: group["alerts"]["active"] for group in groups}
        assert found == {"a": 1, "b": 2}
        assert total == twin_of_total(listed)

    run_virtual(scenario)


def test_all_clients_of_the_same_page_get_one_answer_until_something_changes() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()

        async def ask(query: str = "limit=9") -> bytes:
            return await side.queries.summary(AlertFilter(), SummaryPage(9), query)

        def total(answer: bytes) -> dict[str, int]:
            return json.loads(answer)["total"]["alerts"]

        post(side.store, alert(alertname="x", ends=1000), alert(alertname="y", ends=0.5))
        first = await ask()
        assert await ask() is first
        assert await ask("") is not first
        post(side.store, alert(alertname="w", ends=1000))
        assert total(await ask())["active"] == 3
        now_ns = clock.now_ns()
        specs = ((MatcherSpec(0, "alertname", "x"),),)
        side.silences.set(Silence("", specs, now_ns, now_ns + NS * 7 // 10, 0, "", "", {}))
        assert total(await ask())["silenced"] == 1
        await clock.sleep(0.6)
        assert total(await ask()) == {"active": 1, "silenced": 1, "inhibited": 0, "muted": 0}  # y is over
        await clock.sleep(0.2)
        assert total(await ask()) == {
            "active": 2,
            "silenced": 0,
            "inhibited": 0,
            "muted": 0,
        }  # and the silence

    run_virtual(scenario)


def test_a_slow_answer_is_made_once_for_all_waiting_clients_and_again_after_a_change() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *(alert(alertname="x", pod=str(number), ends=1000) for number in range(12_000)))

        async def ask() -> bytes:
            return await side.queries.summary(AlertFilter(), SummaryPage(9), "limit=9")

        waiting = [asyncio.create_task(ask()) for _ in range(5)]
        await clock.sleep(0)
        assert not any(task.done() for task in waiting), "it takes longer than one turn of the event loop"
        post(side.store, alert(alertname="w", ends=1000))
        late = [asyncio.create_task(ask()) for _ in range(3)]
        first, *others = await asyncio.gather(*waiting)
        newer, *more = await asyncio.gather(*late)
        assert all(answer in (first, newer) for answer in others)
        assert all(answer is newer for answer in more)
        assert json.loads(newer)["total"]["alerts"]["active"] == 12_001

    run_virtual(scenario)


def test_a_client_that_gives_up_leaves_the_answer_to_the_next() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *(alert(alertname="x", pod=str(number), ends=1000) for number in range(12_000)))
        first, second = (
            asyncio.create_task(side.queries.summary(AlertFilter(), SummaryPage(9), "limit=9"))
            for _ in range(2)
        )
        await clock.sleep(0)
        first.cancel()
        assert json.loads(await second)["total"]["alerts"]["active"] == 12_000

    run_virtual(scenario)
