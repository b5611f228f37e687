"""Lists and flushes give the same answers where more silences and rules may mute an alert than a budget allows."""

import asyncio
import json
import random
from collections.abc import Awaitable, Callable
from functools import partial

import pytest

from amfast.events import Recording, SilenceMuted
from amfast.matching import budget
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.mutes_found import NO_MUTES
from amfast.model.silence import MatcherSpec, Silence
from amfast.web.ports import AlertFilter, LabelsAsked, SummaryPage
from tests.models.flush_alerts import PlainAlerts
from tests.models.matching import fulfils
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.flushes import silencer
from tests.support.random_matchers import any_labels, any_matchers
from tests.support.searches import joined
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual

STEPS = 60
"""This budget is enough for four matchers."""
HOUR_NS = 3600 * 10**9


@pytest.fixture
def begin(monkeypatch: pytest.MonkeyPatch) -> Callable[[], None]:
    """Gives a function that makes all later budgets small."""
    return lambda: monkeypatch.setattr(budget, "QUICK_STEPS", STEPS)


def some_silences(rng: random.Random, now_ns: int, matchers_max: int) -> list[Silence]:
    """Each has a matcher that only an alert can tell from the others."""
    found = []
    for _ in range(60):
        matchers = [(one.type, one.name, one.value) for one in any_matchers(rng, matchers_max)]
        specs = (*(MatcherSpec(*one) for one in matchers), MatcherSpec(2, "own", str(rng.random())))
        found.append(Silence("", (specs,), now_ns, now_ns + rng.choice((0, HOUR_NS)), 0, "me", "", {}))
    return found


async def two_sides(
    clock: VirtualClock, rng: random.Random, matchers_max: int = 1
) -> tuple[AlertSide, AlertSide]:
    """With the same alerts and silences."""
    rules = [
        {"source_matchers": ["a=1"], "target_matchers": [f"own!=x{n}"], "equal": ["b"]} for n in range(9)
    ]
    config = json.dumps({
        "route": {"receiver": "d", "group_by": ["a"]},
        "receivers": [{"name": "d"}],
        "inhibit_rules": rules,
    })  # fmt: skip
    sides = AlertSide(clock, config), AlertSide(clock, config)
    alerts = [alert(ends=1000, i=str(number), **any_labels(rng)) for number in range(40)]
    for side in sides:
        post(side.store, *alerts)
        await side.dispatcher.run()
    for silence in some_silences(rng, clock.now_ns(), matchers_max):
        sides[0].silences.set(silence)
    sides[1].silences.merge(marshalled(sides[0].silences))
    return sides


async def listed(what: str, side: AlertSide, wanted: AlertFilter) -> bytes:
    return await joined(getattr(side.queries, what)(wanted))


async def counted(side: AlertSide, _wanted: AlertFilter) -> bytes:
    await side.queries.count()
    (family,) = side.queries.metrics()
    return repr([*family.samples]).encode()


ASKING: dict[str, Callable[[AlertSide, AlertFilter], Awaitable[bytes]]] = {
    "alerts": partial(listed, "alerts"),
    "groups": partial(listed, "groups"),
    "a summary": lambda side, wanted: side.queries.summary(wanted, SummaryPage(20, None, 5)),
    "labels": lambda side, wanted: side.queries.labels(wanted, LabelsAsked("", "", 20)),
    "counts by silence": lambda side, wanted: side.queries.silenced(wanted),
    "metrics": counted,
}


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("what", ASKING)
def test_whatever_is_asked_of_alerts_has_the_same_answer(
    what: str, seed: int, begin: Callable[[], None]
) -> None:
    async def main(clock: VirtualClock) -> None:
        rng = random.Random(seed)
        whole, cut = await two_sides(clock, rng)
        matchers = [Matcher(MatchType.NOT_EQUAL, "b", "1")] if seed % 2 else []
        wanted = [AlertFilter(matchers), AlertFilter(matchers, silenced=False), AlertFilter(active=False)]
        answers = [await ASKING[what](whole, one) for one in wanted]
        begin()
        assert [await ASKING[what](cut, one) for one in wanted] == answers

    run_virtual(main)


@pytest.mark.parametrize("what", ["alerts", "groups"])
def test_a_portion_of_a_list_tries_few_silences(what: str, begin: Callable[[], None]) -> None:
    async def main(clock: VirtualClock) -> None:
        side, _ = await two_sides(clock, random.Random(1), 0)
        begin()
        tried, text = side.silences.index.tried, b""
        for part in getattr(side.queries, what)(AlertFilter()):
            assert side.silences.index.tried - tried <= 5
            text += await joined([part])
            tried = side.silences.index.tried
        assert len(json.loads(text))

    run_virtual(main)


@pytest.mark.parametrize("seed", range(5))
def test_a_flush_records_for_each_alert_once_what_mutes_it(seed: int, begin: Callable[[], None]) -> None:
    async def main(clock: VirtualClock) -> None:
        rng, events, recording = random.Random(seed), [], Recording()
        recording.to_recorder = events.append
        side, _ = await two_sides(clock, rng)
        alerts = [any_labels(rng) for _ in range(10)]
        flushed = PlainAlerts(tuple(alert(**labels) for labels in alerts), clock.now_ns())
        begin()
        silences = silencer(side.silences, clock, recording)
        muted = (await silences.muted(flushed, clock.now_ns(), NO_MUTES, is_recorded=True)).positions
        muting_each = [
            (place, silence)
            for place, labels in enumerate(alerts)
            for silence in side.silences.list()
            if silence.state(clock.now_ns()) == "active" and mutes(silence, labels)
        ]
        assert muted == sorted({place for place, _ in muting_each})
        assert [(one.labels, one.silence) for one in events if isinstance(one, SilenceMuted)] == [
            (alerts[place], silence) for place, silence in muting_each
        ]

    run_virtual(main)


def mutes(silence: Silence, labels: dict[str, str]) -> bool:
    sets = [
        [Matcher(MatchType(kind), name, value) for kind, name, value in it] for it in silence.matcher_sets
    ]
    return any(fulfils(labels, matchers) for matchers in sets)


def test_silences_that_come_during_a_search_count(begin: Callable[[], None]) -> None:
    async def main(clock: VirtualClock) -> None:
        side, _ = await two_sides(clock, random.Random(2))
        silences, labels = side.silences, {"a": "9", "i": "x"}
        begin()
        search = asyncio.ensure_future(silences.search(labels, 7))
        for _ in range(3):
            await clock.pause()
        assert not search.done()
        now_ns = clock.now_ns()
        specs = (MatcherSpec(2, "own", "other"),)
        new = [
            silences.set(Silence("", (specs,), now_ns, now_ns + HOUR_NS, 0, "me", "", {})) for _ in range(20)
        ]
        found, _ = await search
        assert found[-20:] == tuple(new)
        assert silences.known(7) == found

    run_virtual(main)
