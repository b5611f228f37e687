"""A query costs by what it reads and not by products, and stops when nobody waits for it."""

import asyncio
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from amfast.history import chosen_alerts, lookups
from amfast.history.query import HistoryQuery, NoHistory, TooMuch
from amfast.history.store import HistoryStore
from amfast.matching.matcher import Matcher
from amfast.runtime.tasks import outcome_of
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import NodeWithHistory, run_node
from tests.support.nodes import Nodes
from tests.unit.history.one_pager import CONFIG
from tests.unit.history.records import ROOM, fired


def test_a_filtered_history_does_not_try_each_alert_against_each_silence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    count, tries = 200, []
    matches = Matcher.matches_labels
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        nodes.post(*({"alertname": "Pod", "instance": f"pod-{number}:80"} for number in range(count)))
        nodes.pass_s(2)
        for number in range(count):
            nodes.silence(f'instance=~"{"web" if number % 20 else "pod"}-{number}:.*"', for_s=600)
        expected = nodes.get("history?filter=alertname=Pod&event=silence")["entries"]
        monkeypatch.setattr(chosen_alerts, "MISSES_MAX", count)
        monkeypatch.setattr(Matcher, "matches_labels", lambda *given: tries.append(1) or matches(*given))
        assert nodes.get("history?filter=alertname=Pod&event=silence")["entries"] == expected
    assert len(expected) == count // 20
    assert 0 < len(tries) < 5 * count


def test_a_look_up_stops_once_it_is_given_up(tmp_path: Path) -> None:
    store, given_up = HistoryStore(tmp_path / "history.db", ROOM), threading.Event()
    store.write([fired(1, 10)], 0)
    given_up.set()
    with pytest.raises(TooMuch):
        store.serve(lookups.Select(HistoryQuery(), "", is_compared=False), 0, given_up)
    store.close()


def test_a_query_that_times_out_frees_the_thread_and_is_no_failure_of_the_disk(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    thread = asyncio.Lock()
    given_up = threading.Event()
    begun = []

    async def search(work: Callable[[], Any]) -> Any:
        async with thread:
            result = work()
            while result == "endless" and not given_up.is_set():  # noqa: ASYNC110 - as a thread looks
                await asyncio.sleep(3)
            return result

    def run(work: Callable[[], Any]) -> Any:
        job = asyncio.ensure_future(search(work))
        job.add_done_callback(lambda done: done.cancelled() or done.exception())
        return outcome_of(job)

    async def main(node: NodeWithHistory) -> None:
        history = node.app._history
        assert history is not None
        await node.clock.sleep(20.5)
        post(node.app.store, alert(ends=900, alertname="A"))
        queries = history.in_thread(lambda: "endless", given_up), history.in_thread(lambda: begun.append(1))
        errors = await asyncio.gather(*queries, return_exceptions=True)
        assert [type(error) for error in errors] == [NoHistory] * 2
        await node.clock.sleep(5)
        assert (begun, [entry["event"] for entry in await node.entries()]) == ([], ["fired"])

    run_node(main, tmp_path, run=lambda: run)
    assert "cannot be written" not in caplog.text
