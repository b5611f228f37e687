"""What single stages let pass and note for the deliveries. Times are seconds after 08:00, and night begins at 60."""

import logging
from random import Random
from types import SimpleNamespace

import pytest
from msgspec.structs import astuple

from amfast.config.load import loads
from amfast.matching.matcher import MatchType
from amfast.model.route_hours import RouteHours
from amfast.model.silence import MatcherSpec, Silence
from amfast.mute.intervals import IntervalsByName
from amfast.mute.silences import Silences
from amfast.notify.decision.case import Overdue
from amfast.notify.escalation.active_hours import AgePauses
from amfast.notify.escalation.group import EscalationFlush
from amfast.notify.escalation.primary_routes import ActiveHours
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.stages.mutes import SilenceStage, TimeActiveStage, TimeMuteStage
from amfast.notify.stages.stage import Muters, StageSetup
from tests.support.alerts import alert, at
from tests.support.flush_alerts import OneGroup, flushed_alerts
from tests.support.flushes import HOUR_NS, silencer, view_at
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
SETUP = StageSetup(BY_TIME, None, (), (), min_age_ns=0)
by_day = pytest.mark.parametrize(
    ("stage", "shift"),
    [
        (TimeActiveStage(SETUP), RouteHours(active=("day",))),
        (TimeMuteStage(SETUP), RouteHours(mute=("night",))),
    ],
    ids=["active", "mute"],
)


def view_of(shift, *siblings, alerts=None, at_s=100, **fields):
    hours = {"active_time_intervals": shift.active, "mute_time_intervals": shift.mute}
    return view_at(at(at_s).ns, alerts, all_hours=(shift, *siblings), **hours, **fields)


@by_day
@pytest.mark.parametrize(
    ("fields", "passing"),
    [
        pytest.param({}, [], id="a flush of the night"),
        pytest.param({"first_now_ns": at(90).ns}, [], id="its retry"),
        pytest.param({"first_now_ns": at(50).ns}, ["early"], id="a retry of the day"),
        pytest.param({"overdue": Overdue(at(50).ns, frozenset())}, ["early"], id="for a fallback"),
    ],
)
def test_a_quiet_time_lets_only_a_page_pass_that_was_due_before_it(stage, shift, fields, passing):
    group = OneGroup()
    group.post(alert(name="early"))
    group.post(alert(name="late", starts=70), now_ns=at(70).ns)
    view = view_of(shift, alerts=group.snapshot(at(100).ns).alerts(), **fields)
    run_virtual(lambda _: stage.run(view))
    assert [passed.labels["name"] for passed in view.alerts] == passing
    assert view.is_quiet_time


@by_day
def test_a_forecast_looks_again_when_the_quiet_time_begins(stage, shift):
    flush = view_of(shift, at_s=0).flush
    assert run_virtual(lambda _: stage.next_change_ns(flush, flushed_alerts())) == at(60).ns


@pytest.mark.parametrize("stage", [TimeActiveStage, TimeMuteStage])
def test_a_route_without_hours_or_siblings_needs_no_look_at_the_time(stage):
    view = view_of(RouteHours(), alerts=flushed_alerts(alert(name="a")))
    without_intervals = SETUP._replace(muters=BY_TIME._replace(intervals=None))
    run_virtual(lambda _: stage(without_intervals).run(view))
    assert view.alerts is view.flush.alerts


@pytest.mark.parametrize(
    ("group_by", "has_group"),
    [(("name",), True), (("name", "absent"), True), (("name", "host"), False), ((), False)],
)
def test_a_sibling_route_is_active_only_for_a_group_that_it_has_too(group_by, has_group):
    shifts = RouteHours(active=("day",), group_by=("name",)), RouteHours(active=("night",), group_by=group_by)
    view = view_of(*shifts, alerts=flushed_alerts(alert(name="a", host="b")), group_labels={"name": "a"})
    run_virtual(lambda _: TimeActiveStage(SETUP).run(view))
    assert view.has_active_sibling is has_group


@pytest.mark.parametrize("flush_s", [-7200, 0, 1800])
@pytest.mark.parametrize(("hours", "is_later_step"), [("day", False), ("long", True)])
def test_every_flush_judges_a_slower_escalation_receiver_by_the_hour_after_the_change(
    hours, is_later_step, flush_s
):
    slower = (RouteHours(active=(hours,)),)
    primaries = SimpleNamespace(hours=ActiveHours(alternates=slower, slower=slower))
    plain = view_of(RouteHours(active=("night",)), at_s=flush_s).flush
    flush = EscalationFlush(*astuple(plain), primaries_of=lambda _: primaries)
    stopped = AgePauses(BY_TIME.intervals, flush, at(-9000).ns).of(flushed_alerts(alert(name="a")), 0)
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
        muters = BY_TIME._replace(silences=silencer(silences, clock))
        alerts = flushed_alerts(alert(name="a", ends=ends_s), now_ns=clock.now_ns())
        view = view_at(clock.now_ns(), alerts, number=1)
        await SilenceStage(SETUP._replace(muters=muters, context=context)).run(view)
        assert bool(view.muted_after_end) is is_put_off

    run_virtual(main)
