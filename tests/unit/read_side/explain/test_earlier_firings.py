"""Explain answers for the firing that is asked about, whatever has happened to later ones."""

from pathlib import Path

import pytest

from amfast.read_side.explain import evidence
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, NOBODY, PAGE, answer, fire, said, without_date

TOO_SHORT = f"{NOBODY}it fired for only 10s, less than the group_wait of 30s."


def ends(nodes: Nodes) -> list[str]:
    """The questions that the entries of the ends lead to, the earliest first."""
    entries = nodes.get("history?event=ended&limit=1000")["entries"]
    return [f"filter=alertname=HostDown&firing={entry['at']}" for entry in reversed(entries)]


@pytest.mark.parametrize(("count", "fires_on"), [(1, True), (2, False)])
def test_a_page_that_was_missed_is_not_explained_by_a_later_one(
    tmp_path: Path, count: int, fires_on: bool
) -> None:
    with Nodes(CONFIG, count, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.until(120)
        fire(nodes, PAGE, 10)
        nodes.until(900)
        nodes.post(PAGE)
        nodes.pass_s(120)
        if not fires_on:
            nodes.post(PAGE, ends_in_s=0)
        nodes.pass_s(10)
        (missed,) = nodes.get(f"explain?{ends(nodes)[0]}", count - 1)["alerts"]
        assert without_date(missed["sentences"]) == [
            TOO_SHORT,
            "This is about the firing from 08:02:00Z to 08:02:10Z, when its sender resolved it.",
            "It fired again at 08:15:00Z.",
        ]
        (pager,) = missed["groups"][0]["integrations"]
        assert (missed["state"], pager["lastTold"], pager["nextTold"]) == ("resolved", None, None)
        if not fires_on:
            latest = answer(nodes, ends(nodes)[1])
            assert (latest["sentences"], latest["node"]) == (answer(nodes)["sentences"], "node0")


def test_each_firing_has_its_own_page_failure_or_silence(nodes: Nodes) -> None:
    nodes.until(3600)
    fire(nodes, PAGE, 120)
    nodes.until(7200)
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 120)
    nodes.pass_s(3600)
    nodes.receivers["pager"].mode = "well"
    nodes.silence("instance=a", for_s=600)
    fire(nodes, PAGE, 120)
    nodes.pass_s(3600)
    nodes.post(PAGE)
    nodes.pass_s(60)
    paged, failed, silenced = (said(nodes, question) for question in ends(nodes))
    assert paged == [
        "pager/webhook[0] was notified at 09:00:30Z that it fired.",
        "This is about the firing from 09:00:00Z to 09:02:00Z, when its sender resolved it.",
        "pager/webhook[0] was notified at 09:05:30Z of the resolution.",
        "It fired again at 10:00:00Z.",
    ]
    assert failed[0] == f"{NOBODY}pager/webhook[0] failed (unexpected status code 503)."
    assert silenced[0] == f"{NOBODY}it was silenced by ops@example.org (node drain)."


def test_a_firing_does_not_take_the_page_of_another_in_its_episode(nodes: Nodes) -> None:
    nodes.until(3600)
    for fires_s, rests_s in ((10, 5), (60, 290), (10, 60), (100, 0)):
        fire(nodes, PAGE, fires_s)
        nodes.pass_s(rests_s)
    assert [said(nodes, question)[0] for question in ends(nodes)[:3]] == [
        f"{NOBODY}it came back before its group had sent it.",
        "pager/webhook[0] was notified at 09:00:30Z that it fired.",
        "pager/webhook[0] was notified at 09:00:30Z that it fired, but not of this firing: "
        "it fired for only 10s, less than the group_wait of 30s.",
    ]


@pytest.mark.parametrize(("later", "first"), [(15, TOO_SHORT), (75, "It is not known whether anybody")])
def test_many_later_firings_are_passed_over_or_leave_a_doubt(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch, later: int, first: str
) -> None:
    monkeypatch.setattr(evidence, "_OWN_SIZE", 6)
    nodes.until(3600)
    fire(nodes, PAGE, 10)
    nodes.pass_s(3600)
    for _ in range(later):
        fire(nodes, PAGE, 5)
        nodes.pass_s(3)
    assert said(nodes, ends(nodes)[0])[0].startswith(first)


def test_without_a_history_nothing_is_claimed_of_an_earlier_firing() -> None:
    with Nodes(CONFIG, 1, "chat pager lead") as nodes:
        nodes.until(600)
        nodes.post(PAGE)
        nodes.pass_s(60)
        assert said(nodes, "filter=alertname=HostDown&firing=2027-01-15T08:01:00Z") == [
            "It is not known whether anybody was notified that it fired: the history is switched off.",
            "It fired again at 08:10:00Z.",
        ]


def test_a_firing_that_is_no_time_is_refused(nodes: Nodes) -> None:
    for query, words in (
        ("firing=night", "firing must be a time"),
        ("firing=2027-01-15T08:01:00Z&at=2027-02-15T08:01:00Z", "either"),
    ):
        status, text = nodes.request("GET", f"/explain?filter=instance=a&{query}")
        assert (status, words in text) == (400, True)
