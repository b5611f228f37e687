"""A request that is under way at a reload gets its whole answer, of the configuration before or after."""

import asyncio
import json
import logging
import weakref
from collections.abc import Iterator
from itertools import chain, count
from pathlib import Path
from typing import Any

import pytest

from amfast.programs.virtual.loop import ProcessClock
from amfast.web.ports import AlertFilter
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.coordinated_node import CoordinatedNode
from tests.support.nodes import Nodes
from tests.support.running_node import RunningNode
from tests.support.virtual import VirtualClock, run_virtual
from tests.support.waiting import until
from tests.support.web import request_bytes

CONFIG = """
route:
  receiver: NAME-pager
  group_by: [GROUP]
  group_wait: 1s
  labels: {{size: '{{{{ len .Alerts }}}} for NAME'}}
  routes:
  - {{continue: true, active_time_intervals: [NAME-hours]}}
  - {{receiver: NAME-lead}}
time_intervals: [{{name: NAME-hours, time_intervals: [{{years: ['2000:9000']}}]}}]
inhibit_rules: [{{source_matchers: [i=0], target_matchers: [i={inhibited}]}}]
receivers:
- {{name: NAME-pager, webhook_configs: [{{url: 'http://page/'}}]}}
- {{name: NAME-lead, webhook_configs: [{{url: 'http://page/'}}]}}
"""
EXTRA = "receivers: {NAME-lead: {min_age: 1h}}"
OTHER = {"before": "after", "after": "before"}
TARGETS = (
    "/alerts",
    "/alerts?receiver=.*-pager",
    "/alerts?receiver_matchers=name=~.*-pager",
    "/alerts/groups",
    "/alerts/groups?receiver_matchers=name=~.*-pager",
    "/alerts/groups/summary?receiver_matchers=name=~.*-pager",
    "/alerts/groups?filter=i=~.%2B&muted=false",
    "/alerts/groups/summary?alerts=2",
    "/alerts/groups/summary?incidents=true",
    "/alerts/labels",
    "/alerts/silenced",
    "/cluster",
    "/explain?filter=i=~[12]",
    "/explain?filter=i=never",
    "/receivers",
)


def config(name: str) -> str:
    """Two configurations that share no name, no group and no inhibited alert."""
    is_before = name == "before"
    text = CONFIG.format(inhibited=1 if is_before else 2)
    return text.replace("NAME", name).replace("GROUP", "a" if is_before else "b")


def labels(alerts: int) -> list[dict[str, str]]:
    return [{"i": str(number), "a": str(number % 3), "b": str(number % 5)} for number in range(alerts)]


def configuration_of(listed: list[dict[str, Any]], alerts: int) -> str:
    """The one configuration that a list of alerts or groups is of. It must have all alerts."""
    (name,) = (name for name in OTHER if f"{name}-" in json.dumps(listed))
    shown = [one for item in listed for one in item.get("alerts", [item])]
    assert len(shown) == (2 if "alerts" in listed[0] else 1) * alerts
    inhibited = {one["labels"]["i"] for one in shown if one["status"]["inhibitedBy"]}
    assert inhibited == {"1" if name == "before" else "2"}
    return name


def size_of(answer: object) -> int:
    """How many alerts, groups, receivers and integrations an answer has."""
    text = json.dumps(answer)
    return text.count('"labels"') + text.count('"sendResolved"')


class Interruption:
    """Has a whole reload happen within one pause of long work."""

    def __init__(self, nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
        self.pauses_left = 0
        self.name = "before"
        self._nodes = nodes

        async def pause(clock: ProcessClock) -> None:
            self.pauses_left -= 1
            if self.pauses_left == 0:
                self.reload()
                await clock.sleep(0.05)
            await clock.sleep(0)

        monkeypatch.setattr(ProcessClock, "pause", pause)

    def reload(self) -> None:
        nodes = self._nodes
        self.name = OTHER[self.name]
        nodes.config, nodes.extra = config(self.name), EXTRA.replace("NAME", self.name)
        for node in nodes.nodes:
            nodes.loop.at(nodes.loop.now_us, node.reload)


@pytest.fixture
def nodes(monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> Iterator[Nodes]:
    for module in ("alert_queries", "group_summary", "problem_rows"):
        monkeypatch.setattr(f"amfast.read_side.queries.{module}.STEP_ITEMS", 2)
    with Nodes(config("before"), 2, extra=EXTRA.replace("NAME", "before")) as started:
        started.post(*labels(15))
        started.pass_s(20)
        yield started
    assert [
        record.getMessage() for record in caplog.get_records("call") if record.levelno >= logging.ERROR
    ] == []


@pytest.mark.parametrize("target", TARGETS)
def test_an_answer_is_of_one_configuration_at_whichever_step_the_reload_comes(
    target: str, nodes: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    interruption = Interruption(nodes, monkeypatch)
    sizes = set()
    for _ in OTHER:
        interruption.reload()
        nodes.pass_s(11)
        sizes.add(size_of(nodes.request("GET", target)[1]))
    for step in chain(range(8), (2**power for power in count(3))):
        nodes.pass_s(11)  # Summaries are shared for ten seconds.
        interruption.pauses_left = step
        if not step:
            interruption.reload()
        status, answer = nodes.request("GET", target)
        assert status == 200, answer
        names = [name for name in OTHER if f"{name}-" in json.dumps(answer)]
        assert len(names) <= 1, answer
        assert size_of(answer) in sizes, step
        if interruption.pauses_left > 0:
            break


@pytest.mark.parametrize("what", ["alerts", "groups"])
def test_a_list_is_whole_however_much_of_it_was_read_and_holds_no_configuration(what: str) -> None:
    async def scenario(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(config("before"))
        post(node.store, *(alert(ends=600, annotations={"a": "x" * 1000}, **one) for one in labels(600)))
        lists = []
        for read in range(12):
            portions = getattr(node.queries, what)(AlertFilter())
            lists.append((b"".join(next(portions, b"") for _ in range(read)), portions))
        replaced = weakref.ref(node.running.templates)
        await node.reload(config("after"))
        for beginning, portions in lists:
            if beginning and not beginning.endswith(b"]\n"):
                assert configuration_of(json.loads(beginning + b"".join(portions)), 600) == "before"
            elif not beginning:
                assert configuration_of(json.loads(b"".join(portions)), 600) == "after"
        assert replaced() is None
        await node.running.stop()

    run_virtual(scenario)


@pytest.mark.parametrize("what", ["alerts", "groups"])
def test_a_list_that_is_asked_for_at_any_step_of_a_reload_is_of_one_configuration(what: str) -> None:
    async def scenario(clock: VirtualClock) -> None:
        async def listed() -> str:
            parts = getattr(node.queries, what)(AlertFilter())
            texts = [part if isinstance(part, bytes) else await part() or b"" for part in parts]
            return configuration_of(json.loads(b"".join(texts)), 15)

        node = CoordinatedNode(clock)
        await node.reload(config("before"))
        post(node.store, *(alert(ends=600, **one) for one in labels(15)))
        reloading = asyncio.create_task(node.reload(config("after")))
        asked = []
        while not reloading.done():
            asked.append(asyncio.create_task(listed()))
            await clock.pause()
        assert set(await asyncio.gather(*asked)) == {"before", "after"}
        await node.running.stop()

    run_virtual(scenario)


def test_slow_clients_and_streams_of_events_keep_their_connections(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    node = RunningNode(tmp_path, monkeypatch, caplog)
    unsent = {name: config(name).replace("group_wait: 1s", "group_wait: 1h") for name in OTHER}

    async def work() -> None:
        await node.start(unsent["before"])
        posted = [{"labels": one, "annotations": {"a": "x" * 10_000}} for one in labels(1000)]
        assert (await node.ask("POST", "/api/v2/alerts", posted)).status == 200
        events = await node.connect(request_bytes("GET", "/api/v2/events"))
        slow = [await node.connect(request_bytes("GET", f"/api/v2/alerts{end}")) for end in ("", "/groups")]
        await node.hurried(node.pass_s(1))
        announced = events.read().count(b"data: alerts")
        assert (await node.reload(unsent["after"])).status == 200
        for wire in slow:
            assert configuration_of(json.loads((await wire.answer()).body), 1000) == "before"
        await node.pass_s(2)
        await until(lambda: events.read().count(b"data: alerts") > announced)
        assert not events.is_closed

    node.run(work)
    assert [record.getMessage() for record in caplog.records if record.levelno >= logging.ERROR] == []
