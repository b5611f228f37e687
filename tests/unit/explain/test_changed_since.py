"""Explain goes by what really happened when a silence, an integration or an end has changed since it was recorded."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.explain.test_explain_past import CONFIG, PAGE, fire, said

OTHER, THIRD = PAGE | {"instance": "b"}, PAGE | {"instance": "c"}


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def text(nodes: Nodes) -> str:
    return " ".join(said(nodes, "filter=instance=a"))


@pytest.mark.parametrize("end", ["08:30:00Z", "14:00:00Z"])
def test_a_silence_has_the_end_that_it_was_given_last(nodes: Nodes, end: str) -> None:
    silence_id = nodes.silence("instance=a", for_s=3600)
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.request("POST", "/silences", nodes.get(f"silence/{silence_id}") | {"endsAt": f"2027-01-15T{end}"})
    nodes.pass_s(23_000)
    assert f"from 08:00:30Z until {end}." in text(nodes)


def test_a_silence_that_the_node_has_forgotten_has_no_end(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=3600)
    fire(nodes, PAGE, 4000)
    nodes.pass_s(600)
    nodes.crash(0)
    nodes.pass_s(6 * 86_400)
    nodes.start(0)
    nodes.pass_s(1000)
    assert "(node drain) from 08:00:30Z." in text(nodes)


def test_a_resolution_that_a_message_has_left_out_is_not_said_to_be_notified(nodes: Nodes) -> None:
    nodes.post(OTHER)
    fire(nodes, PAGE, 100)
    nodes.pass_s(300)
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 100)
    nodes.post(THIRD)
    nodes.pass_s(700)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(320)
    assert "; pager/webhook[0] was notified at" not in text(nodes)


def test_a_resolution_that_a_silence_has_kept_back_is_no_attempt_without_an_answer(nodes: Nodes) -> None:
    nodes.post(OTHER)
    nodes.post(PAGE)
    nodes.pass_s(200)
    nodes.silence("instance=a", for_s=7200)
    nodes.pass_s(400)
    nodes.post(PAGE, ends_in_s=0, began_s=600)
    nodes.post(THIRD)
    nodes.pass_s(900)
    nodes.post(PAGE)
    nodes.pass_s(100)
    assert "without an answer" not in text(nodes)


def test_an_integration_in_the_place_of_another_is_not_assured_of_its_notification(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.reload()
    assert "reload" not in text(nodes)
    nodes.config = CONFIG.replace(
        '[{url: "http://pager/"}]', '[{url: "http://lead/"}, {url: "http://pager/"}]'
    )
    nodes.reload()
    nodes.pass_s(400)
    first, second = said(nodes, "filter=instance=a")
    assert "a reload has changed or moved this integration since" in first
    assert "reload" not in second


def test_a_resolution_that_comes_after_the_expiry_is_named(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(400)
    nodes.post(PAGE, ends_in_s=-100, began_s=400)
    nodes.pass_s(5)
    assert "Its sender has resolved it since." in text(nodes)
    assert "the problem may" not in text(nodes)


@pytest.mark.parametrize("comes_back", [Nodes.restart, Nodes.replace])
@pytest.mark.parametrize("after_s", [230, 260])
def test_a_node_that_comes_back_does_not_take_an_expiry_for_a_resolution(
    tmp_path: Path, comes_back: Callable[[Nodes, int], None], after_s: int
) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE, ends_in_s=240)
        nodes.pass_s(after_s)
        comes_back(nodes, 0)
        for _ in range(12):
            nodes.pass_s(30)
            assert "has resolved it since" not in text(nodes)
