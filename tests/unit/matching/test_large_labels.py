"""A long search in a large label holds up no other work, and no answer is given as known before it is."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from copy import replace

import pytest

from amfast._ext.codec.pb import encode_silence
from amfast.events import AlertGrouped, Recording
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.search_thread import FLUSH_WAIT_US
from amfast.model.alert import Alert
from amfast.model.mutes_found import NO_MUTES
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.runtime.slices import exhaust
from amfast.web.ports import AlertFilter, LabelsAsked, SummaryPage
from tests.models.flush_alerts import PlainAlerts
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.flushes import muters
from tests.support.nodes import Nodes
from tests.support.searches import HeldSearches, joined
from tests.support.virtual import VirtualClock, run_virtual

WAIT_S = FLUSH_WAIT_US / 1e6
LONG = "it was closed; " * 30_000
"""An expression is searched for in this value only in a thread."""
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
def held(monkeypatch: pytest.MonkeyPatch) -> HeldSearches:
    return HeldSearches(monkeypatch)


async def listed(side: AlertSide, **wanted: object) -> dict[str, tuple[list[str], str]]:
    """The receivers and the state of each alert that is listed, by its label a."""
    found = json.loads(await joined(side.queries.alerts(AlertFilter(**wanted))))  # type: ignore[arg-type]
    return {
        one["labels"]["a"]: ([its["name"] for its in one["receivers"]], one["status"]["state"])
        for one in found
    }


def silence(side: AlertSide, name: str, expression: str) -> str:
    now_ns, specs = side.clock.now_ns(), (MatcherSpec(1, name, expression),)
    return side.silences.set(Silence("", (specs,), now_ns, now_ns + 3600 * NS, 0, "me", "", {}))


class Flushes:
    """Asks what a flush asks about one alert."""

    def __init__(self, side: AlertSide) -> None:
        self._clock = side.clock
        self.history: list[object] = []
        recording = Recording()
        recording.to_history = self.history.append
        self._muters = muters(side.inhibitor, side.silences, side.clock, recording)

    async def mute(self, one: Alert) -> bool:
        now_ns = self._clock.now_ns()
        for muter in (self._muters.inhibitions, self._muters.silences):
            if (await muter.muted(PlainAlerts((one,), now_ns), now_ns, NO_MUTES, is_recorded=True)).positions:
                return True
        return False


def test_an_alert_gets_its_groups_once_it_is_known_which_and_others_do_not_wait(held: HeldSearches) -> None:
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
        held.release()
        await side.dispatcher.routed()
        assert await listed(side) == {
            "full": (["disks"], "active"),
            "fine": (["others"], "active"),
            "short": (["disks"], "active"),
        }

    run_virtual(main)


def test_an_alert_whose_end_is_posted_before_it_has_its_groups_gets_them_once(held: HeldSearches) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        labels = {"a": "full", "message": f"{LONG}disk7 is full"}
        post(side.store, alert(**labels))
        await clock.sleep(1)
        post(side.store, alert(ends=1.0, **labels))
        held.release()
        await side.dispatcher.routed()
        assert [len(group.rows) for group in side.dispatcher.groups()] == [1]

    run_virtual(main)


def test_a_halted_dispatcher_leaves_to_the_next_one_what_it_has_not_routed(held: HeldSearches) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        post(side.store, alert(a="full", message=f"{LONG}disk7 is full"))
        await clock.sleep(1)
        await side.dispatcher.halt()
        held.release()
        post(side.store, alert(a="fine", message=LONG))
        await clock.sleep(1)
        assert not list(side.dispatcher.groups())

    run_virtual(main)


def test_the_recorder_gets_the_groups_when_they_are_known(held: HeldSearches) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        events: list[object] = []
        side.dispatcher._context.recording.to_recorder = events.append
        side.store.record(side.dispatcher.record)
        post(side.store, alert(a="full", message=f"{LONG}disk7 is full"))
        assert not [event for event in events if isinstance(event, AlertGrouped)]
        held.release()
        await side.dispatcher.routed()
        assert [event.alert.labels["a"] for event in events if isinstance(event, AlertGrouped)] == ["full"]

    run_virtual(main)


def test_a_flush_waits_to_learn_whether_another_alert_inhibits(held: HeldSearches) -> None:
    async def main(clock: VirtualClock) -> None:
        side, target = AlertSide(clock, CONFIG), alert(a="target", team="a")
        post(side.store, target, alert(a="source", message=f"{LONG}rack7 is dark"))
        flushes = Flushes(side)
        assert not await flushes.mute(alert(a="no target"))
        assert clock.elapsed_s == 0
        clock.call_later(WAIT_S - 1, held.release)
        assert await flushes.mute(target)
        assert (await listed(side))["target"][1] == "suppressed"

    run_virtual(main)


def test_no_flush_waits_long_to_learn_whether_another_alert_inhibits(held: HeldSearches) -> None:
    """That holds however many flushes wait, and however many such alerts come."""

    async def main(clock: VirtualClock) -> None:
        side, target = AlertSide(clock, CONFIG), alert(a="target", team="a")
        post(side.store, target, alert(a="source", message=f"{LONG}rack7 is dark"))
        asking = asyncio.gather(*[Flushes(side).mute(target) for _ in range(5)])
        await clock.sleep(WAIT_S - 1)
        post(side.store, alert(a="another", message=f"{LONG}rack8 is dark"))
        assert not await Flushes(side).mute(target)
        assert await asking == [False] * 5
        assert clock.elapsed_s == pytest.approx(WAIT_S, abs=0.01)
        assert (await listed(side))["target"][1] == "unprocessed"
        await side.dispatcher.run()
        total = json.loads(await side.queries.summary(AlertFilter(), SummaryPage(1)))["total"]
        assert (total["unprocessed"], total["alerts"]["inhibited"]) == (1, 0)
        held.release()
        await clock.sleep(1)
        assert (await listed(side))["target"][1] == "suppressed"

    run_virtual(main)


@pytest.mark.parametrize(
    ("message", "waited_s"), [("it was closed", 0), (LONG, WAIT_S)], ids=["short", "long"]
)
def test_a_flush_waits_only_for_searches_that_concern_its_silences_and_only_once(
    held: HeldSearches, message: str, waited_s: float
) -> None:
    async def main(clock: VirtualClock) -> None:
        side, one = AlertSide(clock, CONFIG), alert(message=f"{message} was closed7")
        silence(side, "message", ".*(was )+closed[0-9]+.*")
        post(side.store, alert(a="is being routed", message=f"{LONG}disk7 is full"))
        flushes = Flushes(side)
        for _ in range(2):
            assert await flushes.mute(one) is (message is not LONG), "it notifies without the answer"
            assert clock.elapsed_s == pytest.approx(waited_s, abs=0.01)
        version = side.silences.version
        held.release()
        await clock.sleep(1)
        assert await flushes.mute(one)
        assert (side.silences.version > version) is (message is LONG), "open pages are to ask again"

    run_virtual(main)


@pytest.mark.usefixtures("held")
def test_a_silence_that_is_known_to_match_mutes_while_another_is_searched_for() -> None:
    async def main(clock: VirtualClock) -> None:
        side, one = AlertSide(clock), alert(a="it", message=LONG)
        silence(side, "message", ".*disk[0-9]+")
        silence(side, "a", "i.*")
        post(side.store, one)
        assert await Flushes(side).mute(one)
        assert (await listed(side))["it"][1] == "suppressed"

    run_virtual(main)


def test_the_history_does_not_take_an_unknown_verdict_for_a_change(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        side, one = AlertSide(clock), alert(message=f"{LONG}disk7")
        silence(side, "message", ".*disk[0-9]+")
        flushes = Flushes(side)
        for may_end in (True, False, True):
            with monkeypatch.context() as patch:
                held = HeldSearches(patch)
                if may_end:
                    held.release()
                assert await flushes.mute(one) is may_end
                held.release()
                await clock.sleep(1)
            for _ in range(2 * may_end):
                exhaust(side.silences.collecting())  # Twice drops the cached verdict.
        assert len(flushes.history) == 1

    run_virtual(main)


def test_a_search_that_began_before_a_silence_got_other_matchers_is_not_believed(held: HeldSearches) -> None:
    async def main(clock: VirtualClock) -> None:
        side, labels = AlertSide(clock), {"message": f"{LONG}disk7"}
        old = side.silences.get(silence(side, "message", ".*disk[0-9]+"))
        assert old is not None
        search = asyncio.ensure_future(side.silences.search(labels, 1))
        await clock.sleep(1)
        new = replace(
            old, matcher_sets=((MatcherSpec(1, "message", ".*rack"),),), updated_at_ns=clock.now_ns()
        )
        side.silences.merge(encode_silence(new, new.ends_at_ns))
        held.release()
        assert await search == ((), True)

    run_virtual(main)


@pytest.mark.parametrize(("search_s", "state"), [(0.5, "suppressed"), (5.0, "unprocessed")])
@pytest.mark.parametrize("end", ["rack7 is dark", "disk7 is full"], ids=["inhibited", "silenced"])
def test_a_list_waits_a_second_to_learn_whether_an_alert_is_muted(
    held: HeldSearches, end: str, search_s: float, state: str
) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        silence(side, "text", ".*disk[0-9]+ (is )+full.*")
        source = [alert(a="source", message=f"{LONG}{end}")] if "rack" in end else []
        post(side.store, alert(a="it", team="a", text=f"{LONG}{end}"), *source)
        clock.call_later(search_s, held.release)
        assert (await listed(side))["it"][1] == state
        assert clock.elapsed_s <= 1.01
        await side.queries.count()
        (family,) = side.queries.metrics()
        assert dict(family.samples)[state,] == 1
        await clock.sleep(5)
        assert (await listed(side))["it"][1] == "suppressed"

    run_virtual(main)


QUERIES: dict[str, Callable[[AlertSide, AlertFilter], Awaitable[bytes]]] = {
    "alerts": lambda side, wanted: joined(side.queries.alerts(wanted)),
    "groups": lambda side, wanted: joined(side.queries.groups(wanted)),
    "summary": lambda side, wanted: side.queries.summary(wanted, SummaryPage(20, None, 5)),
    "labels": lambda side, wanted: side.queries.labels(wanted, LabelsAsked("", "a", 20)),
}


@pytest.mark.parametrize("count", [1, 20])
@pytest.mark.parametrize("query", QUERIES)
def test_a_filter_is_waited_for_however_long_its_searches_take(
    held: HeldSearches, query: str, count: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        post(side.store, alert(a="taken", message=f"{LONG}disk7 is full"), alert(a="left out", message=LONG))
        await side.dispatcher.run()
        matchers = [Matcher(MatchType.REGEXP, "message", f".*disk[0-9]+ is full|{n}") for n in range(count)]
        clock.call_later(20, held.release)
        text = await QUERIES[query](side, AlertFilter(matchers))
        assert b"taken" in text
        assert b"left out" not in text
        assert held.begun == count + 1

    run_virtual(main)


def test_a_filtered_list_is_whole_though_alerts_come_and_go_while_it_waits(held: HeldSearches) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        post(side.store, *[alert(a=a, message=f"{a}{LONG}disk7") for a in "xy"], alert(a="gone", ends=1))
        await side.dispatcher.run()
        listing = asyncio.ensure_future(
            listed(side, matchers=[Matcher(MatchType.REGEXP, "message", ".*disk7")])
        )
        await clock.sleep(40)
        await side.store.collect_garbage()
        post(side.store, alert(a="new"))
        held.release()
        assert set(await listing) == {"x", "y"}

    run_virtual(main)


NODE_CONFIG = """
route:
  receiver: page
  group_wait: 1s
  group_interval: 1s
  routes: [{receiver: page, matchers: ['route=~".*disk[0-9]+"']}]
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
inhibit_rules: [{source_matchers: [a=source], target_matchers: ['message=~".*rack[0-9]+"']}]
"""


@pytest.mark.usefixtures("held")
def test_a_page_goes_out_though_the_searches_for_what_mutes_it_never_end() -> None:
    """Each wait is as long as a flush may take with so short an interval."""
    with Nodes(NODE_CONFIG) as nodes:
        nodes.silence('message=~".*rack7"', for_s=3600)
        nodes.post({"a": "source"}, {"a": "it", "message": f"{LONG}rack7"})
        nodes.pass_s(WAIT_S)
        assert nodes.notified == []
        nodes.pass_s(2 * WAIT_S)
        assert len(nodes.notified) == 1


def test_explain_awaits_its_searches(held: HeldSearches) -> None:
    held.release()
    with Nodes(NODE_CONFIG) as nodes:
        silence_id = nodes.silence('route=~".*disk7"', for_s=3600)
        nodes.post({"a": "source"}, {"a": "it", "route": f"{LONG}disk7", "message": f"{LONG}rack7"})
        nodes.pass_s(0.5)
        _, (found,) = nodes.explain('message=~".*rack7"', step_s=0.001)
        assert found["inhibitedBy"]["labels"] == {"a": "source"}
        assert silence_id in json.dumps(found)
        assert [group["matchers"] for group in found["groups"]] == [['route=~".*disk[0-9]+"']]
