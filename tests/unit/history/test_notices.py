"""An attempt to send a notice shows in the history, the metrics and the log."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from amfast.events import NoticeAttempted
from amfast.model.notice import Notice
from amfast.programs.tool.history import describe
from tests.support.nodes import Nodes
from tests.support.one_receiver import acknowledge, fire, one_receiver
from tests.support.services.hosts import HANGS, REJECTED, Outcome
from tests.unit.read_side.explain.questions import CONFIG, PAGE

STORM = Notice("9 messages wait", ["A: 3", "B:\t2", "C", "D", "E", "F"], "http://am/#/alerts")
DELIVERED = NoticeAttempted("chat", "slack", 1, STORM, 4)
FAILED = NoticeAttempted("chat", "slack", 1, Notice("ann is on it"), 0, "no answer", may_have_arrived=True)


@pytest.mark.parametrize(("outcome", "error"), [(None, ""), (REJECTED, "400"), (HANGS, "no answer")])
def test_an_attempt_is_recorded_and_counted_and_a_failure_is_a_warning(
    outcome: Outcome, error: str, caplog: pytest.LogCaptureFixture, tmp_path: Path
) -> None:
    with one_receiver(extra={"announce_acknowledgements": True}, history=tmp_path) as nodes:
        fire(nodes, "a")
        nodes.hosts["service"].respond(outcome)
        acknowledge(nodes, "a")
        nodes.pass_s(15)
        (entry,) = notices(nodes)
        assert entry["notice"]["headline"].startswith("ann has acknowledged")
        assert error in entry["error"] if error else "error" not in entry
        assert ("mayHaveArrived" in entry) == (outcome is HANGS)
        counted = nodes.metric(
            "amfast_notices_total", integration="slack", result="failed" if error else "delivered"
        )
        assert (counted, nodes.metric("amfast_notices_total")) == (1, 1)
        warnings = [
            record.attrs["err"] for record in caplog.records if record.message == "A notice has failed"
        ]
        assert warnings == ([entry["error"]] if error else [])


@pytest.fixture(params=[1, 2], ids=["alone", "cluster"])
def nodes(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Nodes]:
    with Nodes(CONFIG, request.param, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE)
        for event in (DELIVERED, FAILED):
            nodes.pass_s(30)
            nodes.nodes[-1].app._recording.to_history(event)
        nodes.pass_s(10)
        yield nodes


def notices(nodes: Nodes, query: str = "") -> list[Any]:
    return [entry for entry in nodes.get(f"history?{query}")["entries"] if entry["event"] == "notice"]


def test_the_history_has_a_notice_with_the_lines_that_the_channel_has_got(nodes: Nodes) -> None:
    failed, delivered = notices(nodes)
    lines = {"lines": STORM.lines[:4], "more": 2}
    assert delivered["notice"] == {"headline": STORM.headline, **lines, "link": STORM.link}
    assert (
        describe(delivered) == "notice     to chat by slack[1]: 9 messages wait; A: 3; B:\t2; C; and 3 more"
    )
    assert (
        describe(failed)
        == "notice     FAILED to chat by slack[1]: no answer (it may have arrived): ann is on it"
    )


def test_a_notice_is_found_by_its_kind_and_its_receiver_but_by_no_alert_or_group(nodes: Nodes) -> None:
    queries = {"event=notice": 2, "receiver=chat": 2, "receiver=pager": 0, "filter=a!=b": 0, "group=1": 0}
    queries["search=db1"] = 0
    assert {query: len(notices(nodes, query)) for query in queries} == queries


def test_a_notice_that_fails_again_is_joined(nodes: Nodes) -> None:
    nodes.nodes[0].app._recording.to_history(FAILED)
    failed, delivered = notices(nodes, "join=true")
    assert (failed["run"]["count"], "run" in delivered) == (2, False)
    assert "2 attempts since" in describe(failed)
