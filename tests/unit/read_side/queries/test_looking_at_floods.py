"""A request costs what its answer shows. One that the node cannot afford is answered with less, and says so."""

import gc
import random
import tracemalloc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import pytest

from amfast.memory import LEAST_BYTES
from amfast.memory.budget import MemoryBudget, answer_bytes
from amfast.memory.estimates import ANSWER_COPIES, FORECAST_ALERT_BYTES, SPOT_BYTES
from amfast.read_side.queries.open_lists import OpenLists
from tests.support.nodes import Nodes
from tests.support.virtual import VirtualClock, run_virtual

CONFIG: Final = """
route: {receiver: page, group_by: [%s], group_wait: 5s, group_interval: 60s}
receivers: [{name: page, webhook_configs: [{url: "http://page/", max_alerts: 1}]}]
inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=warning], equal: [job]}]
"""
LIST: Final = "alerts/groups/summary?incidents=true&fold=true"
IN_ONE_GROUP: Final = 40_000
GROUPS: Final = 4000
PLENTY: Final = 1 << 40


@contextmanager
def flooded(folder: Path, group_by: str, alerts: int) -> Iterator[Nodes]:
    """Two other alerts come in the middle of the flood."""
    with Nodes(CONFIG % group_by).with_histories(folder) as nodes:
        nodes.nodes[0].app._queries.mutes.inhibitor.is_memory_short = lambda: True
        for first in range(0, alerts, 1000):
            paths = range(first, first + 1000)
            flood = [
                {"alertname": "Slow", "job": "api", "path": f"/{path}", "severity": "warning"}
                for path in paths
            ]
            nodes.post(*flood, ends_in_s=100_000)
            if first == alerts // 2:
                others = (
                    {"alertname": "Down", "severity": "critical"},
                    {"alertname": "Old", "severity": "info"},
                )
                nodes.post(*others, ends_in_s=100_000)
            nodes.pass_s(0.1)
        nodes.pass_s(10)
        yield nodes


@pytest.fixture(scope="class")
def one_group(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    with flooded(tmp_path_factory.mktemp("history"), "alertname", IN_ONE_GROUP) as nodes:
        yield nodes


@pytest.fixture(scope="class")
def many_groups(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    with flooded(tmp_path_factory.mktemp("history"), "alertname, path", GROUPS) as nodes:
        yield nodes


@pytest.fixture
def afford(monkeypatch: pytest.MonkeyPatch) -> Callable[[int], None]:
    return lambda size: monkeypatch.setattr(MemoryBudget, "affordable_bytes", lambda _budget: size)


def left_and_peak_bytes(work: Callable[[], object]) -> tuple[int, int]:
    tracemalloc.start()
    try:
        work()
        gc.collect()
        return tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()


class TestOneGroup:
    def test_the_list_takes_and_leaves_little_for_each_alert(self, one_group: Nodes) -> None:
        left, peak = left_and_peak_bytes(lambda: one_group.get(LIST))
        assert left < 30 * IN_ONE_GROUP
        assert peak < 100 * IN_ONE_GROUP

    def test_the_portions_of_a_row_add_up(self, one_group: Nodes) -> None:
        (row,) = one_group.get(f"{LIST}&filter=job%3Dapi")["groups"]
        assert row["alerts"]["active"] == IN_ONE_GROUP
        assert sorted(row["receivers"][0]) == ["groups", "name", "notifiedAt"]

    @pytest.mark.parametrize("target", ["history/counts?group={id}", "history?filter=job%3Dapi&limit=5"])
    def test_the_history_takes_little_for_each_alert(self, one_group: Nodes, target: str) -> None:
        (row,) = one_group.get(f"{LIST}&filter=job%3Dapi")["groups"]
        _, peak = left_and_peak_bytes(lambda: one_group.get(target.format(id=row["id"])))
        assert peak < 80 * IN_ONE_GROUP

    @pytest.mark.parametrize("affordable", [0, 3 * LEAST_BYTES])
    def test_a_page_of_the_history_ends_early_and_says_so(
        self, one_group: Nodes, afford: Callable[[int], None], affordable: int
    ) -> None:
        afford(affordable)
        pages = []
        _, peak = left_and_peak_bytes(lambda: pages.append(one_group.get("history?limit=1000&alerts=10000")))
        assert peak < affordable + (6 << 20)  # The selection of entries has a bound of its own.
        (page,) = pages
        assert page["isCut"]
        assert 0 < sum(len(entry["alerts"]) for entry in page["entries"]) < 10_000
        assert one_group.get(f"history?after={page['next']}")["entries"]
        assert "isCut" not in one_group.get("history?event=fired")

    def test_a_forecast_takes_what_is_claimed_for_it_and_is_left_out_if_that_is_refused(
        self, one_group: Nodes, afford: Callable[[int], None]
    ) -> None:
        def sentences() -> list[str]:
            return list(one_group.explain("path=/7", step_s=0.01)[1][0]["sentences"])

        claimed = IN_ONE_GROUP * FORECAST_ALERT_BYTES
        afford(claimed)
        assert "this repeats at" in " ".join(sentences())
        assert claimed / 2 < left_and_peak_bytes(sentences)[1] < claimed
        afford(claimed - 1)
        assert sentences()[1:] == [
            "The node has not worked out what page gets next: memory is too short for so large a group."
        ]
        assert not one_group.nodes[0].app._budget._claims


class TestManyGroups:
    def test_the_rows_take_what_is_claimed_for_them(self, many_groups: Nodes) -> None:
        _, peak = left_and_peak_bytes(lambda: many_groups.get(LIST))
        assert GROUPS * SPOT_BYTES / 2 < peak < GROUPS * SPOT_BYTES

    def test_a_full_node_makes_rows_of_some_groups_and_hides_no_other_alert(
        self, many_groups: Nodes, afford: Callable[[int], None]
    ) -> None:
        afford(0)
        answer = many_groups.get(f"{LIST}&limit=10")
        rows = [(row["commonLabels"]["alertname"], row["alerts"]["active"]) for row in answer["groups"]]
        assert rows == [("Down", 1), ("Slow", GROUPS), ("Old", 1)]
        total = answer["total"]
        assert total["groups"] == LEAST_BYTES // SPOT_BYTES
        assert total["groups"] + total["omitted"] == total["alerts"]["active"] == GROUPS + 2
        assert "omitted" not in many_groups.get(f"{LIST}&filter=path%3D~/2.")["total"]

    def test_plain_groups_are_all_on_the_pages_of_a_full_node(
        self, many_groups: Nodes, afford: Callable[[int], None]
    ) -> None:
        afford(0)
        pages = [many_groups.get("alerts/groups/summary?limit=1000&alerts=1")]
        assert pages[0]["total"]["isCut"]
        while after := pages[-1]["next"]:
            pages.append(many_groups.get(f"alerts/groups/summary?limit=1000&alerts=1&after={after}"))
        ids = [group["id"] for page in pages for group in page["groups"]]
        assert len(ids) == len(set(ids)) == GROUPS + 2

    def test_the_list_of_groups_leaves_little_for_each(self, many_groups: Nodes) -> None:
        assert left_and_peak_bytes(lambda: many_groups.get("alerts/groups"))[0] < 300 * GROUPS


@pytest.mark.parametrize("target", ["alerts/groups/summary?limit=1&alerts=100", "history?alerts=100"])
def test_large_annotations_take_no_more_than_is_affordable(
    tmp_path: Path, afford: Callable[[int], None], target: str
) -> None:
    affordable = 8 << 20
    with Nodes(CONFIG % "alertname").with_histories(tmp_path) as nodes:
        for number in range(100):
            alert = {
                "labels": {"alertname": "Dump", "n": str(number)},
                "annotations": {"n": f"{number:50000}"},
            }
            assert nodes.request("POST", "/alerts", [alert])[0] == 200
        nodes.pass_s(10)
        afford(affordable)
        answers = []
        _, peak = left_and_peak_bytes(lambda: answers.append(nodes.get(target)))
        assert answers[0].get("total", answers[0])["isCut"]
        assert 2 * affordable / ANSWER_COPIES < peak < affordable


def test_summaries_that_are_kept_take_no_more_than_one_may(afford: Callable[[int], None]) -> None:
    with Nodes(CONFIG % "alertname") as nodes:
        alert = {"labels": {"alertname": "Dump"}, "annotations": {"dump": "x" * 100_000}}
        assert nodes.request("POST", "/alerts", [alert])[0] == 200
        nodes.pass_s(10)
        afford(0)
        targets = [f"alerts/groups/summary?limit={limit}" for limit in range(1, 30)]
        left, _ = left_and_peak_bytes(lambda: [nodes.get(target) for target in targets])
        assert left < 1.5 * answer_bytes(0)


@pytest.mark.parametrize("affordable", [0, PLENTY])
def test_a_reload_keeps_the_rest_of_a_list_whole_or_has_it_fail(
    afford: Callable[[int], None], affordable: int
) -> None:
    portions = [random.Random(number).randbytes(LEAST_BYTES // 2) for number in range(6)]

    async def main(clock: VirtualClock) -> None:
        lists = OpenLists(clock, MemoryBudget(None, clock))
        reading = lists.portions(lambda: iter(portions))
        assert next(reading) == portions[0]
        await lists.finish()
        if affordable:
            assert list(reading) == portions[1:]
        else:
            with pytest.raises(MemoryError):
                next(reading)

    afford(affordable)
    run_virtual(main)
