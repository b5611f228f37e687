"""An alert that fails again is news to a receiver without resolutions, whatever else fires in its group."""

from random import Random

import pytest

from tests.support.escalation import (
    CONFIG,
    FALLBACK,
    ONLY_PAGER,
    A,
    B,
    counts,
    firing,
    flap,
    got,
    without_resolutions,
)
from tests.support.nodes import Nodes

C = {"alertname": "Down", "host": "c"}


@pytest.mark.parametrize(("count", "gap_s"), [(1, 400), (3, 120)])
def test_beside_an_acknowledged_alert_it_pages_as_it_does_beside_a_silenced_one(count, gap_s):
    with Nodes(without_resolutions("pager"), count, "pager lead sms", "") as nodes:
        nodes.post(A)
        nodes.pass_s(100)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        flap(nodes, B, 120, 120 + gap_s, 1)
        nodes.restart(0)
        flap(nodes, B, 120, 120 + gap_s, 2)
        assert counts(nodes, "pager") == [(1, 0), (2, 0), (2, 0), (2, 0)]


def test_beside_an_alert_that_nobody_has_acknowledged_it_waits_for_the_repeat_as_with_alertmanager():
    with Nodes(without_resolutions("pager"), 1, "pager lead sms", "") as nodes:
        nodes.post(A, C)
        nodes.pass_s(100)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        flap(nodes, B, 120, 240, 3)
        assert counts(nodes, "pager") == [(2, 0), (3, 0)]


@pytest.mark.parametrize(("count", "mode_in_gap", "gap_s"), [(1, "well", 120), (3, "fails", 400)])
def test_a_fallback_gets_it_while_the_pager_is_down(count, gap_s, mode_in_gap):
    with Nodes(without_resolutions("sms"), count, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, B)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = mode_in_gap
        nodes.pass_s(60)
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(gap_s)
        nodes.receivers["pager"].mode = "fails"
        nodes.post(B)
        nodes.pass_s(400)
        assert counts(nodes, "sms") == [(2, 0), (2, 0)]


def test_a_fallback_gets_no_relapse_within_an_episode_whose_resolution_nobody_has_got():
    with Nodes(without_resolutions("sms"), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, B)
        nodes.pass_s(200)
        flap(nodes, B, 100, 200, 4)
        assert counts(nodes, "sms") == [(2, 0)]


def test_a_fallback_keeps_to_group_interval_while_many_alerts_flap():
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        hosts, random = [{**A, "host": f"h{number}"} for number in range(8)], Random(5)
        nodes.post(A, *hosts)
        nodes.pass_s(205)
        for _ in range(100):
            nodes.pass_s(10)
            nodes.post(random.choice(hosts), ends_in_s=random.choice((0, 1000)))
        first_s, *later_s = [second for second, _, _ in got(nodes, "sms")]
        assert [round(second - first_s, -1) for second in later_s] == [180, 480, 780]


def test_a_fallback_that_got_an_alert_only_after_its_end_does_not_wait_for_the_interval_when_it_fires_again():
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A)
        flap(nodes, B, 100, 200, 1)
        nodes.post(B)
        nodes.pass_s(35)
        assert counts(nodes, "sms") == [(2, 0), (1, 1), (2, 0)]


def test_a_fallback_gets_it_even_if_it_ends_before_it_has_arrived():
    with Nodes(without_resolutions("sms"), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, B)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(900)
        nodes.receivers["pager"].mode = "fails"
        flap(nodes, B, 70, 900, 1)
        assert counts(nodes, "sms") == [(2, 0), (2, 0)]


def test_a_fallback_gets_the_acknowledged_relapse_that_a_dead_pager_is_owed():
    with Nodes(without_resolutions("sms"), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, B)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(60)
        nodes.request("POST", "/acknowledgements?filter=host%3Db", {"createdBy": "ada"})
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(120)
        nodes.receivers["pager"].mode = "fails"
        nodes.post(B)
        nodes.pass_s(900)
        assert counts(nodes, "sms") == [(2, 0), (2, 0)]


@pytest.mark.parametrize("has_escalation", [False, True])
def test_a_fallback_does_not_get_it_beside_a_pager_that_works_again(has_escalation):
    config, extra = without_resolutions("sms"), FALLBACK
    if has_escalation:
        config = config.replace(
            "[{receiver: pager}]", "[{receiver: pager, continue: true}, {receiver: lead}]"
        )
        extra = extra.replace("{pager:", "{lead: {min_age: 15m}, pager:")
    with Nodes(config, 1, "pager lead sms", extra) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, B, C)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(900)
        nodes.post(B)
        nodes.post(C, ends_in_s=0)
        nodes.pass_s(900)
        assert counts(nodes, "sms") == [(3, 0)]


def test_a_fallback_gets_it_although_its_sender_names_the_start_of_the_first_outage():
    with Nodes(without_resolutions("sms"), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(A, B)
        nodes.pass_s(200)
        nodes.post(B, ends_in_s=0, began_s=200)
        nodes.pass_s(400)
        nodes.post(B, began_s=600)
        nodes.pass_s(400)
        assert counts(nodes, "sms") == [(2, 0), (2, 0)]


@pytest.mark.parametrize(("mode", "is_heard"), [("well", False), ("fails", True), ("forbids", True)])
def test_an_alert_in_step_with_the_flushes_is_caught_for_a_fallback_only_in_an_outage(
    mode, is_heard, monkeypatch
):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        if mode == "forbids":
            monkeypatch.setattr("tests.sim.contract.receiver._UNAVAILABLE", 403)
        nodes.receivers["pager"].mode = "well" if mode == "well" else "fails"
        nodes.post(A)
        nodes.until(400)
        flap(nodes, B, 180, 300, 4)
        assert ((2, 0) in counts(nodes, "pager") + counts(nodes, "sms")) == is_heard


def test_a_crash_keeps_it_for_the_fallback_although_the_pager_has_got_the_end_of_the_first():
    with Nodes(ONLY_PAGER, 1, "pager lead sms", FALLBACK) as nodes:
        flap(nodes, A, 100, 600, 1)
        nodes.receivers["pager"].mode = "hangs"
        nodes.post(A, ends_in_s=45)
        nodes.pass_s(50)
        nodes.crash(0)
        nodes.start(0)
        nodes.pass_s(600)
        assert counts(nodes, "sms") == [(1, 0)]
        nodes.pass_s(3600)  # The file has the alert as firing, so its end is unconfirmed.
        assert counts(nodes, "sms") == [(1, 0), (0, 1)]


def test_an_acknowledgement_takes_a_paged_alert_in_a_gap_although_the_escalation_receiver_has_its_earlier_resolution():
    with Nodes(CONFIG, 1, "pager lead sms", "receivers: {lead: {min_age: 15m}}") as nodes:
        nodes.post(A, ends_in_s=1200)
        nodes.until(3000)
        assert counts(nodes, "lead") == [(1, 0), (0, 1)]
        nodes.post(A, ends_in_s=100)
        nodes.post(B)
        nodes.pass_s(120)
        _, (made,) = nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        nodes.pass_s(60)
        nodes.post(A)
        nodes.pass_s(1800)
        assert (made["alerts"], counts(nodes, "lead")) == (2, [(1, 0), (0, 1)])


def test_a_node_that_still_has_the_last_outage_does_not_hand_its_age_to_the_next() -> None:
    with firing(CONFIG.replace("7m", "2m"), count=2) as nodes:
        nodes.post(B)
        nodes.until(1000)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        nodes.until(3600)
        nodes.post(A, ends_in_s=0, began_s=3400)
        nodes.until(3890)
        nodes.post(A, ends_in_s=-290, began_s=3690)  # Prometheus repeats the resolution.
        nodes.until(3909)
        network = nodes.nodes[0]._port._network
        mends = [network.cut([0], [1]), network.cut([1], [0])]
        nodes.until(3910)
        nodes.post(A, only=1)
        nodes.until(3960)
        for mend in mends:
            mend()
        nodes.until(5000)
        assert got(nodes) == [(3910 + 900, 1, 0)]
