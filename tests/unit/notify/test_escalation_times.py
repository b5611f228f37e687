"""When alerts escalate with a ``min_age`` of one minute. Times are seconds after 08:00, and A fires from second 40."""

from contextlib import contextmanager
from copy import replace

import pytest

from amfast.daemon.restoring import Restoring
from amfast.notify.escalation import ages
from amfast.notify.escalation.ages import AGES
from amfast.notify.log.log_keys import key_of_ages
from tests.support.escalation import OUTAGE, A, B, forecast_s, got
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: pager
  group_by: [alertname]
  group_wait: {wait}
  group_interval: {interval}
  repeat_interval: {repeat}
  routes: [{routes}]
receivers: [{receivers}]
inhibit_rules: [{{source_matchers: [alertname=Outage], target_matchers: [alertname=Down]}}]
time_intervals:
- {{name: day, time_intervals: [{{times: [{{start_time: "07:00", end_time: "08:02"}}]}}]}}
- {{name: night, time_intervals: [{{times: [{{start_time: "08:02", end_time: "20:00"}}]}}]}}
"""
RECEIVERS = "pager abroad chat first lead"
NIGHT_S = 120


def min_ages(min_age):
    return f"receivers: {{first: {{min_age: {min_age}}}, lead: {{min_age: {min_age}}}}}"


@contextmanager
def firing(routes="pager lead", *, wait="5s", interval="1h", repeat="4h", min_age="1m", count=1):
    """``routes`` has the name of a receiver for each route, and the name of its hours behind an ``@``."""
    listed = ", ".join(
        f"{{receiver: {name}, continue: true, active_time_intervals: [{hours}]}}"
        for name, _, hours in (route.partition("@") for route in routes.split())
    )
    receivers = ", ".join(
        f"{{name: {name}, webhook_configs: [{{url: 'http://{name}/'}}]}}" for name in RECEIVERS.split()
    )
    config = CONFIG.format(routes=listed, receivers=receivers, wait=wait, interval=interval, repeat=repeat)
    with Nodes(config, count, RECEIVERS, min_ages(min_age)) as nodes:
        nodes.until(40)
        nodes.post(A)
        yield nodes


def test_the_first_alert_waits_for_one_that_follows_within_a_thirtieth_of_the_age():
    with firing() as nodes:
        nodes.until(41)
        nodes.post(B)
        nodes.until(110)
        assert got(nodes) == [(101, 2, 0)]


def test_a_steady_alert_escalates_on_time_although_the_pager_is_still_in_its_group_wait():
    with firing(wait="5m") as nodes:
        nodes.until(110)
        assert got(nodes) == [(100, 1, 0)]


@pytest.mark.parametrize(
    ("count", "interval", "begins_s", "at_s"),
    [
        (1, "150s", 150, 210),
        (2, "40s", 110, 170),
        (2, "150s", 50, 160),
        (1, "80s", 50, 125),
        (1, "40s", 50, 125),
    ],
)
def test_a_further_alert_waits_for_its_age_and_then_for_the_gap_or_a_regular_flush(
    interval, begins_s, at_s, count
):
    with firing(interval=interval, count=count) as nodes:
        nodes.until(begins_s)
        nodes.post(B)
        assert forecast_s(nodes, "b") == pytest.approx(at_s, abs=1)
        nodes.until(350)
        assert got(nodes) == [(100, 1, 0), (at_s, 2, 0)]


@pytest.mark.parametrize(
    ("interval", "calls_s"),
    [
        ("40s", [100, 125, 165, 205, 245, 285, 325]),
        ("80s", [100, 125, 185, 205, 265, 285, 345]),
        ("1h", [100, 160, 220, 280, 340]),
    ],
)
def test_a_spreading_outage_calls_at_the_regular_flushes_and_else_only_after_the_gap(interval, calls_s):
    with firing(interval=interval) as nodes:
        for host in range(45):
            nodes.pass_s(7)
            nodes.post(A | {"host": str(host)})
        assert [at_s for at_s, _, _ in got(nodes)] == pytest.approx(calls_s, abs=1)


@pytest.mark.parametrize(
    ("event", "event_s", "at_s"),
    [("reload", 105, 160), ("reload", 130, 160), ("restart", 105, 115), ("restart", 130, 140)],
)
def test_the_gap_outlasts_a_reload_but_holds_nothing_back_from_the_flush_after_a_start(event, event_s, at_s):
    with firing() as nodes:
        nodes.until(50)
        nodes.post(B)
        nodes.until(event_s)
        nodes.restart(0) if event == "restart" else nodes.reload()
        nodes.post(A, B)
        nodes.until(200)
        assert got(nodes) == [(100, 1, 0), (at_s, 2, 0)]


@pytest.mark.parametrize("is_first_acknowledged", [False, True])
def test_a_mute_puts_a_further_alert_off_by_its_own_length(is_first_acknowledged):
    with firing() as nodes:
        nodes.until(110)
        if is_first_acknowledged:
            nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.post(B)
        nodes.silence("host=b", from_s=20, for_s=1000)
        assert forecast_s(nodes, "b") == pytest.approx(1170, abs=0.1)
        nodes.until(1200)
        assert got(nodes) == [(100, 1, 0), (1170, 2, 0)]


def test_a_further_alert_that_comes_of_age_in_a_gap_escalates_after_group_wait():
    with firing() as nodes:
        nodes.until(110)
        nodes.post(B, ends_in_s=50)
        nodes.until(180)
        nodes.post(B)
        nodes.until(200)
        assert got(nodes) == [(100, 1, 0), (185, 2, 0)]


def test_a_further_alert_goes_along_with_a_resolution():
    with firing(interval="80s") as nodes:
        nodes.post(A | {"host": "brief"}, ends_in_s=70)
        nodes.until(50)
        nodes.post(B)
        nodes.until(200)
        assert got(nodes) == [(100, 2, 0), (125, 2, 1)]


def test_an_escalated_alert_repeats_although_a_reload_has_raised_the_age():
    with firing(interval="10s", repeat="30s") as nodes:
        nodes.until(110)
        nodes.extra = min_ages("1h")
        nodes.reload()
        nodes.until(150)
        assert [counts[1:] for counts in got(nodes)] == [(1, 0), (1, 0)]


@pytest.mark.parametrize("mute_s", [20, 70])
@pytest.mark.parametrize("muted_by", ["silence", "inhibition"])
def test_a_mute_puts_the_call_off_by_its_length_whether_or_not_a_flush_sees_it(muted_by, mute_s):
    with firing() as nodes:
        nodes.until(60)
        if muted_by == "silence":
            nodes.silence("host=a", for_s=mute_s)
        else:
            nodes.post(OUTAGE, ends_in_s=mute_s)
        nodes.until(180)
        assert got(nodes) == [(100 + mute_s, 1, 0)]


def test_an_inhibition_around_a_short_silence_is_left_out_as_a_whole_after_a_restart():
    with firing(interval="10s") as nodes:
        nodes.post(OUTAGE)
        nodes.silence("host=a", from_s=10, for_s=10)
        nodes.until(100)
        nodes.restart(0)
        nodes.until(130)
        nodes.post(OUTAGE, ends_in_s=0)
        nodes.post(A)
        nodes.until(200)
        assert got(nodes) == [(190, 1, 0)]


@pytest.mark.parametrize("is_inhibited", [True, False], ids=["inhibited", "outside its hours"])
def test_the_time_that_an_alert_was_muted_under_an_earlier_version_does_not_count(is_inhibited, monkeypatch):
    """Such a version has logged no ages, and its file of alerts has no episodes."""
    restore = Restoring.restore

    async def as_of_earlier_version(*arguments):
        return replace(await restore(*arguments), has_episodes=False)

    monkeypatch.setattr(Restoring, "restore", as_of_earlier_version)
    with firing("pager lead" if is_inhibited else "pager@night lead@night", interval="10s") as nodes:
        with monkeypatch.context() as earlier_version:
            earlier_version.setattr(ages, "write_samples", lambda *_: None)
            if is_inhibited:
                nodes.post(OUTAGE)
            nodes.until(90)
        nodes.restart(0)
        nodes.until(NIGHT_S)
        nodes.post(OUTAGE, ends_in_s=0)
        nodes.post(A)
        nodes.until(200)
        assert got(nodes) == [(NIGHT_S + 60, 1, 0)]


def test_ages_are_logged_only_when_a_mute_begins_or_ends():
    with firing(interval="10s") as nodes:
        log = nodes.nodes[0].app.nflog
        key = AGES.entry_key(key_of_ages('{}/{}:{alertname="Down"}', "lead"))
        nodes.until(60)
        assert log.peek(key) is None
        nodes.silence("host=a", for_s=40)
        nodes.until(70)
        muted = log.peek(key)
        nodes.until(99)
        assert log.peek(key) == muted
        nodes.until(110)
        assert log.peek(key) != muted


def test_blips_under_an_inhibition_do_not_count_after_a_reload_has_forgotten_it():
    with firing(interval="20s") as nodes:
        nodes.until(50)
        nodes.post(OUTAGE, ends_in_s=50)
        nodes.until(60)
        nodes.post(A, ends_in_s=0)
        nodes.until(101)
        nodes.reload()
        nodes.post(A)
        nodes.until(170)
        ((called_s, _, _),) = got(nodes)
        assert called_s >= 150


@pytest.mark.parametrize(("count", "earliest_s", "latest_s"), [(1, 820, 840), (2, 500, 520)])
def test_a_long_downtime_that_ends_in_a_silence_counts_only_if_a_peer_was_up(count, earliest_s, latest_s):
    with firing(min_age="400s", count=count) as nodes:
        nodes.silence("host=a", from_s=340, for_s=60)
        nodes.until(50)
        nodes.restart(0)
        nodes.until(60)
        nodes.crash(0)
        nodes.until(380)
        nodes.start(0)
        nodes.post(A)
        nodes.until(latest_s + 1)
        ((called_s, _, _),) = got(nodes)
        assert called_s >= earliest_s


def test_an_alert_does_not_age_before_the_hours_of_its_only_escalation_receiver():
    with firing("pager lead@night", interval="10s") as nodes:
        nodes.until(200)
        assert got(nodes) == [(NIGHT_S + 60, 1, 0)]


@pytest.mark.parametrize("relief", ["lead", "first"])
def test_an_alert_keeps_its_age_at_the_change_of_shifts(relief):
    with firing(f"pager {relief}@day lead@night", min_age="90s") as nodes:
        nodes.until(140)
        assert got(nodes) == [(130, 1, 0)]


@pytest.mark.parametrize(
    ("pagers", "wait_s"),
    [
        ("pager", 0),
        ("pager chat@day", 0),
        ("pager chat@night", 0),
        ("pager@night", 60),
        ("pager@day abroad@night", 60),
        ("chat pager@day abroad@night", 60),
    ],
)
def test_the_next_escalation_receiver_is_called_at_the_change_unless_a_pager_is_swapped_then(pagers, wait_s):
    with firing(f"{pagers} first@day lead@night") as nodes:
        nodes.until(NIGHT_S + 70)
        assert (got(nodes, "first"), got(nodes)) == ([(100, 1, 0)], [(NIGHT_S + wait_s, 1, 0)])


def test_a_young_alert_does_not_keep_the_next_escalation_receiver_from_being_called_on_time_after_a_swap():
    with firing("pager@day abroad@night first@day lead@night") as nodes:
        nodes.until(80)
        nodes.post(B, {**B, "host": "muted"})
        nodes.silence("host=muted", for_s=1000)
        nodes.until(150)
        assert got(nodes) == [(140, 1, 0)]


def test_an_alert_that_has_ended_before_a_swap_does_not_disturb_the_call_for_another():
    with firing("pager@day abroad@night first@day lead@night") as nodes:
        nodes.post(B, ends_in_s=70)
        nodes.until(NIGHT_S + 70)
        assert got(nodes) == [(NIGHT_S + 60, 1, 0)]


def test_the_next_escalation_receiver_does_not_count_an_inhibition_of_the_last_shift_that_a_reload_has_forgotten():
    with firing("pager first@day lead@night", interval="10s", min_age="90s") as nodes:
        nodes.post(OUTAGE, ends_in_s=30)
        nodes.until(100)
        nodes.reload()
        nodes.until(170)
        assert got(nodes) == [(160, 1, 0)]


def test_an_alert_that_comes_of_age_in_a_gap_beside_a_young_one_escalates_after_group_wait():
    with firing() as nodes:
        nodes.until(90)
        nodes.post(B)
        nodes.post(A, ends_in_s=0)
        nodes.until(110)
        nodes.post(A)
        nodes.until(120)
        assert got(nodes) == [(115, 1, 0)]


@pytest.mark.parametrize("begins_s", [130, 140, 150])
def test_a_further_alert_that_flaps_between_the_flushes_does_not_keep_escalating(begins_s):
    with firing(interval="40s") as nodes:
        for at_s in range(begins_s, 800, 40):
            nodes.until(at_s)
            nodes.post(B, ends_in_s=12)
        last_s, firing_count, _ = got(nodes)[-1]
        assert (firing_count, last_s < begins_s + 200) == (2, True)


def test_an_alert_that_the_last_call_found_in_its_gap_does_not_wait_for_the_next():
    with firing(interval="2m") as nodes:
        for at_s, labels, lasts_s in (102, B, 12), (130, A | {"host": "c"}, 1000), (170, B, 4), (235, B, 12):
            nodes.until(at_s)
            nodes.post(labels, ends_in_s=lasts_s)
        nodes.until(250)
        assert got(nodes) == [(100, 1, 0), (190, 2, 0), (240, 3, 0)]


def test_a_regular_flush_takes_an_alert_along_just_after_a_call_out_of_turn():
    with firing(interval="2m", count=1) as nodes:
        nodes.until(100.5)
        nodes.post(B)
        nodes.until(104)
        nodes.post(A | {"host": "c"}, ends_in_s=90)
        assert forecast_s(nodes, "c") == pytest.approx(165, abs=0.1)
        nodes.until(230)
        assert got(nodes) == [(100, 1, 0), (160, 2, 0), (165, 3, 0)]


@pytest.mark.parametrize(
    ("begins_s", "calls"),
    [(120, [(181, 3, 0)]), (104.5, [(165, 2, 0), (225, 3, 0)])],
    ids=["out of turn", "regular"],
)
def test_only_a_flush_out_of_turn_waits_for_a_further_alert_that_follows_closely(begins_s, calls):
    with firing(interval="2m") as nodes:
        nodes.until(begins_s)
        nodes.post(B)
        nodes.pass_s(1)
        nodes.post(A | {"host": "c"})
        assert forecast_s(nodes, "b") == pytest.approx(calls[0][0], abs=0.1)
        nodes.until(230)
        assert got(nodes)[1:] == calls


def test_a_further_alert_escalates_on_its_return_although_a_flush_has_dropped_it_while_it_was_young():
    with firing(interval="2m") as nodes:
        nodes.until(101)
        nodes.post(A | {"host": "c"}, ends_in_s=20)
        nodes.until(103)
        nodes.post(B, ends_in_s=20)
        nodes.until(200)
        nodes.post(B, ends_in_s=20)
        nodes.until(230)
        assert got(nodes) == [(100, 1, 0), (205, 2, 0)]
