"""The age of an alert leaves out its mutes and the long downtimes of the node. The tables are in seconds."""

import pytest

from amfast.model.span import UNKNOWN_STOP_NS, Span
from amfast.model.timestamp import NS
from amfast.notify.escalation.ages import AgeSample, are_expiring, read_samples, still_needed, write_samples
from amfast.notify.log.log_keys import key_of_ages
from tests.support.alerts import at
from tests.support.notification_log import build
from tests.support.virtual import run_virtual

DAY_S = 86_400
BEGUN = AgeSample(at(0).ns)


def spans(times_s):
    return [Span(at(since_s).ns, at(until_s).ns) for since_s, until_s in times_s]


@pytest.mark.parametrize(
    ("stopped_ns", "started_s", "age_s"),
    [
        pytest.param(at(400).ns, 700, 1000, id="five minutes"),
        pytest.param(at(400).ns, 701, 699, id="a second more"),
        pytest.param(at(-900).ns, -100, 1000, id="before the alert"),
        pytest.param(UNKNOWN_STOP_NS, 200, 1000, id="unknown but short"),
        pytest.param(UNKNOWN_STOP_NS, 400, 600, id="unknown and perhaps long"),
    ],
)
def test_only_a_downtime_of_more_than_five_minutes_is_left_out(stopped_ns, started_s, age_s):
    assert BEGUN.advanced(at(1000).ns, [(stopped_ns, at(started_s).ns)]) == age_s * NS


@pytest.mark.parametrize(
    ("mutes_s", "is_muted", "age_s"),
    [
        pytest.param([(10, 30)], False, 80, id="over"),
        pytest.param([(60, 70), (10, 40), (20, 30)], False, 60, id="several"),
        pytest.param([(40, 500)], True, 40, id="goes on"),
        pytest.param([(40, 500), (200, 300)], True, 40, id="goes on, and another is planned"),
        pytest.param([(200, 300)], True, 100, id="only a planned one is known"),
        pytest.param([(40, 500)], False, 100, id="the flush has not found it"),
    ],
)
def test_the_age_grows_in_the_gaps_between_mutes(mutes_s, is_muted, age_s):
    reading = BEGUN.after_mutes(spans(mutes_s), at(100).ns, (), is_muted=is_muted)
    assert (reading.advanced(at(100).ns, ()), reading.is_muted) == (age_s * NS, is_muted)


@pytest.mark.parametrize(("mutes_s", "age_s"), [([], 5), ([(-50, -40)], 5), ([(60, 70)], 35)])
def test_a_forgotten_mute_lasts_until_the_next_known_one_or_else_until_the_flush(mutes_s, age_s):
    muted = AgeSample(at(0).ns, 5 * NS, is_muted=True)
    reading = muted.after_mutes(spans(mutes_s), at(100).ns, (), is_muted=False)
    assert reading == AgeSample(at(100).ns, age_s * NS)


@pytest.mark.parametrize(
    ("mutes_s", "known_since_s", "is_wrong"),
    [
        ([], -100, True),
        ([], 100, False),
        ([(-50, 50)], -100, False),
        ([(-50, -10), (10, 50)], -100, True),
        pytest.param([(-50, -2)], -100, False, id="a peer has seen the end later"),
        pytest.param([(2, 50)], -100, False, id="a peer has seen the beginning sooner"),
    ],
)
def test_a_muted_reading_is_wrong_if_the_node_knows_that_nothing_muted_then(mutes_s, known_since_s, is_wrong):
    muted = AgeSample(at(0).ns, is_muted=True)
    assert muted.is_contradicted(spans(mutes_s), at(known_since_s).ns) is is_wrong


def test_a_reading_is_dropped_when_it_is_a_day_old_and_its_alert_has_left_the_group():
    recent = AgeSample(at(100).ns)
    assert still_needed({1: BEGUN, 2: BEGUN, 3: recent}, [1], at(DAY_S + 1).ns) == {1: BEGUN, 3: recent}


def test_readings_ask_to_be_written_again_before_the_log_drops_them():
    async def main(clock):
        log, key = build(clock), key_of_ages("{}:{}", "lead")
        assert not are_expiring(log, key, clock.now_ns())
        write_samples(log, key, {1: BEGUN})
        await clock.sleep(3600)
        assert not are_expiring(log, key, clock.now_ns())
        await clock.sleep(DAY_S)
        log.collect_garbage()
        assert are_expiring(log, key, clock.now_ns())
        assert read_samples(log, key) == {1: BEGUN}

    run_virtual(main)
