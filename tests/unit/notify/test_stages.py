"""What single stages let pass and note for the deliveries. Times are seconds after 08:00, and night begins at 60."""

import logging
from random import Random
from types import SimpleNamespace

import pytest
from amfast.notify.view.shifts import Stops

from amfast.config.load import loads
from amfast.dispatch.flush import AwaitedFallback
from amfast.matching.matcher import MatchType
from amfast.model.shift import ActiveHours, Shift
from amfast.model.silence import MatcherSpec, Silence
from amfast.mute.intervals import IntervalsByName
from amfast.mute.silences import Silences
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.stages.stage import ActiveIntervals, MuteIntervals, Muters, SilenceStage
from tests.support.alerts import alert, at
from tests.support.flush_alerts import OneGroup, flushed_alerts
from tests.support.flushes import HOUR_NS, flush_at, silencer
from tests.support.virtual import run_virtual

LOG = logging.getLogger("test")
CONFIG = """
route: {receiver: team}
receivers: [{name: team}]
time_intervals:
- {name: day, time_intervals: [{times: [{start_time: "01:00", end_time: "08:01"}]}]}
- {name: night, time_intervals: [{times: [{start_time: "08:01", end_time: "20:00"}]}]}
- {name: long, time_intervals: [{times: [{start_time: "01:00", end_time: "09:05"}]}]}
"""
BY_TIME = Muters(None, None, IntervalsByName(loads(CONFIG, "am.yml").intervals))
by_day = pytest.mark.parametrize(
    ("stage", "shift"),
    [(ActiveIntervals(BY_TIME), Shift(active=("day",))), (MuteIntervals(BY_TIME), Shift(mute=("night",)))],
    ids=["active", "mute"],
)


def flush_of(shift, *twins, at_s=100, **fields):
    hours = {"active_time_intervals": shift.active, "mute_time_intervals": shift.mute}
    return flush_at(at(at_s).ns, shifts=(shift, *twins), **hours, **fields)


@by_day
@pytest.mark.parametrize(
    ("fields", "passing"),
    [
        pytest.param({}, [], id="a flush of the night"),
        pytest.param({"first_now_ns": at(90).ns}, [], id="its retry"),
        pytest.param({"first_now_ns": at(50).ns}, ["early"], id="a retry of the day"),
        pytest.param({"awaited": AwaitedFallback(at(50).ns, frozenset())}, ["early"], id="for a fallback"),
    ],
)
def test_a_quiet_time_lets_only_a_page_pass_that_was_due_before_it(stage, shift, fields, passing):
    group = OneGroup()
    group.post(alert(name="early"))
    group.post(alert(name="late", starts=70), now_ns=at(70).ns)
    flush, alerts = flush_of(shift, **fields), group.snapshot(at(100).ns).alerts()
    assert not stage.is_idle(flush, alerts)
    assert [passed.labels["name"] for passed in run_virtual(lambda _: stage(flush, alerts))] == passing


@by_day
def test_a_forecast_looks_again_when_the_quiet_time_begins(stage, shift):
    assert run_virtual(lambda _: stage.next_change_ns(flush_of(shift, at_s=0), flushed_alerts())) == at(60).ns


def test_a_route_without_hours_or_twins_needs_no_look_at_the_time():
    assert MuteIntervals(BY_TIME).is_idle(flush_of(Shift()), flushed_alerts(alert(name="a")))


@pytest.mark.parametrize(
    ("group_by", "has_group"),
    [(("name",), True), (("name", "absent"), True), (("name", "host"), False), ((), False)],
)
def test_a_twin_is_on_duty_only_for_a_group_that_it_has_too(group_by, has_group):
    shifts = Shift(active=("day",), group_by=("name",)), Shift(active=("night",), group_by=group_by)
    flush, alerts = flush_of(*shifts, group_labels={"name": "a"}), flushed_alerts(alert(name="a", host="b"))
    noted = run_virtual(lambda _: ActiveIntervals(BY_TIME).annotate(flush, alerts))
    assert noted.unusual.has_twin_on_duty is has_group


@pytest.mark.parametrize("flush_s", [-7200, 0, 1800])
@pytest.mark.parametrize(("hours", "is_later_step"), [("day", False), ("long", True)])
def test_every_flush_judges_a_slower_escalation_receiver_by_the_hour_after_the_change(
    hours, is_later_step, flush_s
):
    slower = (Shift(active=(hours,)),)
    pager = SimpleNamespace(rota=ActiveHours(reliefs=slower, slower=slower))
    flush = flush_of(Shift(active=("night",)), at_s=flush_s, pager_of=lambda _: pager)
    stopped = Stops(BY_TIME.intervals, flush, at(-9000).ns).of(flushed_alerts(alert(name="a")), 0)
    assert bool(stopped) is is_later_step


@pytest.mark.parametrize(("ends_s", "is_put_off"), [(10, True), (30, False)])
def test_the_first_flush_of_a_group_notes_a_silence_that_began_after_an_alert_ended(ends_s, is_put_off):
    async def main(clock):
        silences = Silences(clock=clock, retention_ns=HOUR_NS, new_id=lambda: "s", log=LOG)
        silence = Silence(
            id="",
            matcher_sets=((MatcherSpec(MatchType.EQUAL.value, "name", "a"),),),
            starts_at_ns=at(20).ns,
            ends_at_ns=at(500).ns,
            updated_at_ns=0,
            created_by="ada",
            comment="repair",
            annotations={},
        )
        silences.set(silence)
        await clock.sleep(100)
        nflog = NotificationLog(clock=clock, retention_ns=HOUR_NS)
        context = DeliveryContext(clock, Random(1), LOG, nflog, NotifyCounts(), lambda: 0.0, "http://am:9093")
        stage = SilenceStage(BY_TIME._replace(silences=silencer(silences, clock)), context)
        alerts = flushed_alerts(alert(name="a", ends=ends_s), now_ns=clock.now_ns())
        noted = await stage.annotate(flush_at(clock.now_ns(), number=1), alerts)
        assert bool(noted.unusual.muted_after_end) is is_put_off

    run_virtual(main)
