"""What is notified of alerts that flap between flushes, are muted or were restored from disk."""

import pytest

from tests.support.edits import edit
from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN, Late
from tests.unit.notify.one_group import (
    ESCALATION,
    NO_RESOLUTIONS,
    WEBHOOK,
    acknowledge,
    config_of,
    count_groups,
    got,
    got_at,
    nodes_of,
    play,
    post,
)


def muted_from_second_90(pager: str = WEBHOOK) -> str:
    """The mute time interval lasts for a minute."""
    times = "{start_time: '08:02', end_time: '08:03'}"
    return config_of(
        pager,
        routes="[{mute_time_intervals: [break]}]",
        more=f"time_intervals: [{{name: break, time_intervals: [{{times: [{times}]}}]}}]",
    )


def test_an_alert_that_resolves_in_a_mute_time_interval_ends_its_group_and_pages_when_it_fires_again():
    with nodes_of(muted_from_second_90(NO_RESOLUTIONS)) as nodes:
        play(nodes, "a", each_s=95)
        play(nodes, "-a", each_s=20)
        assert count_groups(nodes) == 0
        nodes.until_elapsed(155)
        play(nodes, "a")
    assert got_at(nodes) == [(1, "a"), (156, "a")]


@pytest.mark.parametrize("reloads", [False, True])
def test_a_resolution_to_the_fallback_does_not_cancel_its_page_in_a_mute_time_interval(reloads):
    with nodes_of(
        muted_from_second_90(), "receivers: {pager: {fallback: sms, fallback_after: 30s}}"
    ) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", each_s=35)
        nodes.hosts["pager"].respond(None)
        nodes.until_elapsed(55)
        # The resolution of a arrives after the page of b has failed, so the fallback's entry is the later one.
        nodes.hosts["sms"].respond(Late(6), None)
        play(nodes, "-a", each_s=8)
        nodes.hosts["pager"].respond(DOWN)
        post(nodes, "b")
        nodes.until_elapsed(92)
        if reloads:
            nodes.reload()
        nodes.until_elapsed(140)
    assert got_at(nodes, "sms") == [(31, "a"), (67, "-a"), (94, "b")]


def flap(nodes: Nodes, *seconds: int) -> None:
    """Have ``b`` fire for four seconds from each of these times."""
    for second in seconds:
        nodes.until_elapsed(second)
        nodes.post({"i": "b"}, ends_in_s=4)


def test_an_acknowledged_alert_that_flaps_between_flushes_is_notified_as_firing():
    with nodes_of() as nodes:
        play(nodes, "a b", each_s=5)
        acknowledge(nodes, "ab")
        play(nodes, "-b")
        flap(nodes, *range(23, 93, 10))
    assert "a b" in got(nodes)[1:]


def test_a_flapping_alert_is_still_recognized_after_an_edit_of_its_route():
    with nodes_of() as nodes:
        play(nodes, "a b", each_s=5)
        acknowledge(nodes, "ab")
        play(nodes, "-b")
        flap(nodes, 23, 33)
        nodes.until_elapsed(42)
        edit(nodes, config_of(repeat_interval="2h"))
        flap(nodes, 44)
        nodes.pass_s(3)
    assert got_at(nodes)[-1] == (45, "a b")


def test_a_second_alert_escalates_soon_after_its_silence_although_the_group_interval_is_long():
    with nodes_of(config_of(group_interval="5m"), ESCALATION) as nodes:
        nodes.silence("i=b", for_s=40)
        play(nodes, "a b", each_s=90)
    assert got(nodes) == ["a", "a b"]


def test_a_restored_alert_that_a_message_has_left_out_still_gets_its_resolution():
    with nodes_of() as nodes:
        nodes.post({"i": "a"}, ends_in_s=240)
        nodes.pass_s(5)
        nodes.restart(0)
        nodes.pass_s(5)
        nodes.crash(0)
        nodes.freeze_s(300)
        nodes.start(0)
        play(nodes, "b", "-b", "-a", each_s=15)
    assert got(nodes)[:2] == ["a", "b"]
    assert "-a" in got(nodes)[-1]


@pytest.mark.parametrize(("is_resent", "messages"), [(True, ["a", "b", "a -b"]), (False, ["a", "b", "-b"])])
def test_a_short_alert_after_a_start_does_not_close_the_incident_before_prometheus_could_resend(
    is_resent, messages
):
    with nodes_of() as nodes:
        nodes.post({"i": "a"}, ends_in_s=240)
        nodes.pass_s(5)
        nodes.restart(0)
        nodes.pass_s(5)
        nodes.crash(0)
        nodes.freeze_s(300)
        nodes.start(0)
        play(nodes, "b", "-b", each_s=30)
        assert got(nodes) == ["a", "b"]
        if is_resent:
            nodes.post({"i": "a"}, began_s=370)
        nodes.pass_s(110)
    assert got(nodes) == messages
