"""What takes long to search for in a large label holds up nobody else, and nobody hears a wrong answer."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from functools import partial
from threading import Event, get_ident

import pytest

from amfast.events import AlertGrouped
from amfast.matching.matcher import Matcher, MatcherMode, MatchType
from amfast.matching.regex import Pattern
from amfast.matching.regex_threads import WAIT_MAX_S, LongSearchError, searches
from amfast.matching.work_queue import WorkQueue
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.runtime.clock import Clock
from amfast.web.message import Request, Response, parse_target
from amfast.web.patience import patient
from amfast.web.ports import AlertFilter
from tests.models.flush_alerts import PlainAlerts
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.flushes import silencer
from tests.support.virtual import VirtualClock, run_virtual
from tests.support.waiting import PATIENCE_S, wait_until

LONG = "it was closed; " * 30_000
"""So long that an expression is searched for in a thread."""
CONFIG = """
route:
  receiver: others
  group_by: [a]
  routes:
  - {receiver: disks, matchers: ['message=~".*disk[0-9]+ (is )+full.*"']}
receivers: [{name: others}, {name: disks}]
inhibit_rules:
- {source_matchers: ['message=~".*rack[0-9]+ (is )+dark.*"'], target_matchers: [team=a]}
"""


@pytest.fixture
def may_end(monkeypatch: pytest.MonkeyPatch) -> Iterator[Event]:
    """No search ends before this is set, and this thread is that of the event loop."""
    event, search = Event(), Pattern.apart

    def wait(self: Pattern, value: str, most: int) -> bool:
        assert event.wait(PATIENCE_S)
        return search(self, value, most)

    monkeypatch.setattr(Pattern, "apart", wait)
    monkeypatch.setattr(searches, "event_loop", get_ident())
    monkeypatch.setattr(searches, "_known", {})
    yield event
    event.set()
    wait_until(lambda: not searches.are_under_way)


async def listed(side: AlertSide, **wanted: object) -> dict[str, tuple[list[str], str]]:
    """The receivers and the state of each alert that is listed, by its label a."""
    portions = []
    for portion in side.queries.alerts(AlertFilter(**wanted)):  # type: ignore[arg-type]
        portions.append(portion)
        await side.clock.sleep(0.01)
    found = json.loads(b"".join(portions))
    return {
        one["labels"]["a"]: ([its["name"] for its in one["receivers"]], one["status"]["state"])
        for one in found
    }


async def until(clock: Clock, is_so: object) -> None:
    while not is_so():  # type: ignore[operator]
        await clock.sleep(0.001)


def test_an_alert_gets_its_groups_once_it_is_known_which_and_others_do_not_wait(may_end: Event) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        post(side.store, alert(a="full", message=f"{LONG}disk7 is full"), alert(a="fine", message=LONG))
        post(side.store, alert(a="short", message="disk7 is full"))
        await clock.sleep(60)
        assert await listed(side) == {
            "full": ([], "active"),
            "fine": ([], "active"),
            "short": (["disks"], "active"),
        }
        may_end.set()
        await side.dispatcher.routed()
        assert await listed(side) == {
            "full": (["disks"], "active"),
            "fine": (["others"], "active"),
            "short": (["disks"], "active"),
        }

    run_virtual(main)


def test_an_alert_whose_end_is_posted_before_it_has_its_groups_gets_them_once(may_end: Event) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        labels = {"a": "full", "message": f"{LONG}disk7 is full"}
        post(side.store, alert(**labels))
        await clock.sleep(1)
        post(side.store, alert(ends=1.0, **labels))
        may_end.set()
        await side.dispatcher.routed()
        assert [len(group.members) for group in side.dispatcher.groups()] == [1]

    run_virtual(main)


def test_a_halted_dispatcher_leaves_to_the_next_one_what_it_has_not_routed(may_end: Event) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        post(side.store, alert(a="full", message=f"{LONG}disk7 is full"))
        await clock.sleep(1)
        await side.dispatcher.halt()
        may_end.set()
        post(side.store, alert(a="fine", message=LONG))
        await clock.sleep(1)
        assert not list(side.dispatcher.groups())

    run_virtual(main)


def test_the_recorder_hears_of_the_groups_when_they_are_known(may_end: Event) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        told: list[object] = []
        side.dispatcher._context.recording.record = told.append
        side.store.record(side.dispatcher.record)
        post(side.store, alert(a="full", message=f"{LONG}disk7 is full"))
        assert not [event for event in told if isinstance(event, AlertGrouped)]
        may_end.set()
        await side.dispatcher.routed()
        assert [event.alert.labels["a"] for event in told if isinstance(event, AlertGrouped)] == ["full"]

    run_virtual(main)


def test_nobody_is_told_of_an_alert_before_it_is_known_whether_another_inhibits_it(may_end: Event) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        target = alert(a="target", team="a")
        post(side.store, target, alert(a="source", message=f"{LONG}rack7 is dark"))
        assert (await listed(side))["target"][1] == "active"
        with pytest.raises(LongSearchError):
            side.inhibitor.inhibiting(target.labels)
        asking = asyncio.create_task(
            searches.patiently(lambda: side.inhibitor.inhibiting(target.labels), clock)
        )
        await clock.sleep(WAIT_MAX_S - 1 - clock.elapsed_s)
        may_end.set()
        wait_until(lambda: not searches.are_under_way)
        assert await asking
        assert (await listed(side))["target"][1] == "suppressed"

    run_virtual(main)


def test_nobody_waits_long_to_hear_whether_another_alert_inhibits(may_end: Event) -> None:
    """However many flushes wait, and however many such alerts come."""

    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        target = alert(a="target", team="a")
        ask = partial(side.inhibitor.inhibiting, target.labels)
        post(side.store, target, alert(a="source", message=f"{LONG}rack7 is dark"))
        asking = asyncio.gather(*[searches.patiently(ask, clock) for _ in range(5)])
        await clock.sleep(WAIT_MAX_S - 1)
        post(side.store, alert(a="another", message=f"{LONG}rack8 is dark"))
        assert await asking == [()] * 5
        assert WAIT_MAX_S <= clock.elapsed_s <= WAIT_MAX_S + 1.1
        assert (await listed(side))["target"][1] == "active"
        may_end.set()
        await until(clock, ask)
        assert (await listed(side))["target"][1] == "suppressed"

    run_virtual(main)


@pytest.mark.parametrize(
    ("message", "waited_s"), [("it was closed", 0), (LONG, WAIT_MAX_S)], ids=["short", "long"]
)
def test_a_flush_waits_only_for_searches_that_concern_its_silences(
    may_end: Event, message: str, waited_s: float
) -> None:
    async def main(clock: VirtualClock) -> None:
        side, now_ns = AlertSide(clock, CONFIG), clock.now_ns()
        specs = (MatcherSpec(1, "message", ".*(was )+closed[0-9]+.*"),)
        side.silences.set(Silence("", (specs,), now_ns, now_ns + 3600 * NS, 0, "me", "", {}))
        post(side.store, alert(a="is being routed", message=f"{LONG}disk7 is full"))
        await until(clock, lambda: searches.are_under_way)
        began_s, alerts = clock.elapsed_s, PlainAlerts((alert(message=f"{message} was closed7"),), now_ns)
        muted = await silencer(side.silences, clock).muted(alerts, now_ns, is_recorded=False)
        assert len(muted) == (message is not LONG), "in the end it goes on without the answer"
        assert clock.elapsed_s - began_s == pytest.approx(waited_s, abs=0.1)
        may_end.set()

    run_virtual(main)


@pytest.mark.parametrize(("search_s", "state"), [(0.5, "suppressed"), (5.0, "active")])
@pytest.mark.parametrize("end", ["rack7 is dark", "disk7 is full"], ids=["inhibited", "silenced"])
def test_a_list_waits_a_second_to_hear_whether_an_alert_is_muted(
    may_end: Event, end: str, search_s: float, state: str
) -> None:
    async def main(clock: VirtualClock) -> None:
        side, now_ns = AlertSide(clock, CONFIG), clock.now_ns()
        specs = (MatcherSpec(1, "text", ".*disk[0-9]+ (is )+full.*"),)
        side.silences.set(Silence("", (specs,), now_ns, now_ns + 3600 * NS, 0, "me", "", {}))
        source = [alert(a="source", message=f"{LONG}{end}")] if "rack" in end else []
        post(side.store, alert(a="it", team="a", text=f"{LONG}{end}"), *source)
        listing = asyncio.create_task(listed(side))
        await clock.sleep(search_s)
        may_end.set()
        wait_until(lambda: not searches.are_under_way)
        assert (await listing)["it"][1] == state

    run_virtual(main)


def test_a_short_value_may_match_while_it_takes_long_to_find_out(may_end: Event) -> None:
    """The index remembers that. If it heard that the value does not match, it would never ask again."""
    assert Pattern(".*" + "|.*".join(f"h?ost{number}" for number in range(50_000))).may_match("größe-7")
    may_end.set()


def test_a_list_is_filtered_by_an_expression_that_takes_long_to_search_for(may_end: Event) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, "route: {receiver: d}\nreceivers: [{name: d}]")
        post(side.store, alert(a="full", message=f"{LONG}disk7 is full"), alert(a="fine", message=LONG))
        matcher = Matcher(MatchType.REGEXP, "message", ".*disk[0-9]+ (is )+full.*")
        portions = side.queries.alerts(AlertFilter([matcher]))
        assert [next(portions) for _ in range(3)] == [b"", b"", b""], "the event loop goes on in between"
        may_end.set()
        assert [one["labels"]["a"] for one in json.loads(b"".join(portions))] == ["full"]

    run_virtual(main)


def test_a_request_is_answered_once_the_search_is_over() -> None:
    asked: list[Request] = []

    def answer(request: Request) -> Response:
        asked.append(request)
        if len(asked) < 3:
            raise LongSearchError
        return Response(200, b"found")

    async def answer_later(request: Request) -> Response:
        return answer(request)

    async def main(clock: VirtualClock) -> None:
        for handler in (answer, answer_later):
            asked.clear()
            request = Request("GET", parse_target(b"/api/v2/routes?filter=a=b"), [])
            response = patient(handler, clock, MatcherMode.FALLBACK)(request)
            assert not isinstance(response, Response)
            assert (await response).body == b"found"

    run_virtual(main)


def test_work_that_fails_is_told_and_does_not_keep_the_rest_from_being_done() -> None:
    async def main(clock: VirtualClock) -> None:
        queue, done = WorkQueue(clock), []
        tries = iter([True, True, False])

        def search() -> None:
            if next(tries):
                raise LongSearchError
            done.append("found")

        queue.add(lambda: done.append("first"))
        queue.add(search)
        queue.add(lambda: done.append("last"))
        assert not done, "it has a turn of its own"
        await queue.done()
        assert done == ["first", "found", "last"]
        await queue.stop()
        queue.add(lambda: done.append("too late"))
        await queue.done()
        assert len(done) == 3

    run_virtual(main)
