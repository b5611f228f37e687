"""What the notification log says of a failing integration, after successes, reloads and a cut-off network."""

from contextlib import closing
from copy import replace
from itertools import chain

import pytest

from amfast.config.load import loads
from amfast.model.pace import Destination
from amfast.model.timestamp import NS
from amfast.notify.fallback import failure_log
from amfast.notify.health.attempt import Attempt
from amfast.notify.health.outage_changes import (
    carried_over,
    excuse_unreached,
    follow_configuration,
    follow_moves,
)
from amfast.notify.health.outage_log import OUTAGES, LoggedOutage, end_outage
from amfast.notify.log.log_keys import log_key
from amfast.notify.queue.outage import Outage
from amfast.runtime.slices import exhaust
from tests.support.alerts import alert, at
from tests.support.flush_alerts import flushed_alerts
from tests.support.notification_log import HOUR_NS, build
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, VirtualLoop

NAME = ("pager", "webhook", 0)
GROUP = "{}:{}"
KEY = log_key(GROUP, *NAME)
HOOK = "{url: 'http://pager/'}"
EDITED = "{url: 'http://pager/', send_resolved: false}"
ELSEWHERE = "{url: 'http://elsewhere/'}"
DAY_S = 86_400


class SetClock(VirtualClock):
    """A clock that stands at the second which the test sets."""

    now_s = 0

    def now_ns(self):
        return at(self.now_s).ns

    def monotonic_us(self):
        return self.us_at(self.now_s)


class OutageLog:
    """The log and the integrations of one node. Each step takes a second."""

    def __init__(self, clock, name):
        self.clock = clock
        self.log = build(clock)
        self.log.sign_as(name)
        self.receivers = {}
        self.reload(pager=HOOK)

    @property
    def health(self):
        return self.receivers["pager"][0]

    def tick(self):
        self.clock.now_s += 1
        return self.clock.now_ns()

    def reload(self, **hooks):
        now_ns = self.tick()
        listed = ", ".join(f"{{name: {name}, webhook_configs: [{text}]}}" for name, text in hooks.items())
        config = loads(f"route: {{receiver: {next(iter(hooks))}}}\nreceivers: [{listed}]", "am.yml")
        earlier, self.receivers = self.receivers, {}
        for receiver in config.receivers:
            before = earlier.get(receiver.name, ())
            records = self.receivers[receiver.name] = carried_over(self.log, self.clock, receiver, before)
            follow_configuration(self.log, records, before, now_ns)
        exhaust(follow_moves(self.log, chain(*self.receivers.values()), now_ns))

    def attempt(self, **fields):
        """Make an attempt that fails."""
        self.tick()
        attempt = Attempt(**{"is_unreached": False, **fields})
        self.health.begin(GROUP, attempt, self.clock.monotonic_us())
        self.health.fail(GROUP, attempt, "broken", None)
        return attempt

    def begin_outage(self, *, is_unreached=False, **fields):
        """Fail in a way that only the log remembers, and return the time."""
        self.attempt(is_unreached=is_unreached)
        now_ns = self.clock.now_ns()
        outage = LoggedOutage(
            now_ns,
            now_ns,
            self.health.config.send_resolved,
            "broken",
            group_key=GROUP,
            is_unreached=is_unreached,
        )
        self.health.begin_outage(replace(outage, **fields))
        self.health.forget(GROUP)
        return now_ns

    def abandon(self, attempt):
        self.tick()
        self.health.forget(GROUP)
        self.health.on_abandoned(KEY, attempt, Destination("webhook", b""))

    def deliver_another_group(self):
        self.tick()
        end_outage(self.log, NAME)

    def record(self, firing, key=KEY):
        self.tick()
        self.log.record(key, firing, (), HOUR_NS)

    def rejoin(self, cut_off_ns=0):
        self.tick()
        excuse_unreached(self.log, self.receivers["pager"], cut_off_ns)

    def failing(self):
        return self.health.failing()

    def state(self, receiver="pager"):
        health = self.receivers[receiver][0]
        if health.untried_outage:
            return "untried"
        return "failing" if health.failing() else "well"


@pytest.fixture
def node():
    with closing(VirtualLoop()) as loop:
        yield OutageLog(SetClock(loop), "here")


@pytest.fixture
def peer(node):
    return OutageLog(node.clock, "there")


@pytest.mark.parametrize("fails_again", [False, True])
@pytest.mark.parametrize("overdue_ns", [0, at(-60).ns])
def test_an_integration_is_failing_since_its_first_notification_was_overdue(node, overdue_ns, fails_again):
    began_ns = node.begin_outage(overdue_ns=overdue_ns)
    if fails_again:
        node.attempt()
    assert node.failing()[:2] == (overdue_ns or began_ns, "broken")


def test_the_time_of_a_fallback_counts_from_the_first_failure_that_is_no_rejection(node):
    refused_ns = node.begin_outage(down_ns=0)
    assert node.health.down_ns == 0
    down_ns = node.begin_outage()
    node.begin_outage()
    assert (node.failing().since_ns, node.health.down_ns) == (refused_ns, down_ns)


@pytest.mark.parametrize(
    ("hook", "firing", "state"), [(HOOK, [], "well"), (EDITED, [1], "well"), (EDITED, [], "failing")]
)
def test_only_an_entry_that_stands_for_a_message_makes_a_failure_good(node, hook, firing, state):
    node.reload(pager=hook)
    attempt = node.attempt()
    node.record(firing)
    assert node.state() == state
    node.abandon(attempt)
    assert node.state() == state


def test_an_outage_that_is_renewed_outlasts_the_retention_and_is_seldom_written(node):
    node.health.renew_outage()
    began_ns = node.begin_outage()
    changes = []
    node.log.on_change = changes.append
    for _ in range(30):
        node.clock.now_s += DAY_S
        node.log.collect_garbage()
        node.health.renew_outage()
    assert node.failing().since_ns == began_ns
    assert len(changes) <= 15


def test_an_outage_that_is_over_keeps_its_error_for_the_group_that_began_it(node):
    assert node.health.error_before_end(GROUP, 0) == ""
    began_ns = node.begin_outage()
    node.deliver_another_group()
    assert node.health.error_before_end(GROUP, began_ns - NS) == "broken"
    assert node.health.error_before_end(GROUP, began_ns + NS) == ""
    assert node.health.error_before_end("other", 0) == ""


def test_no_other_entry_is_taken_for_an_outage(node):
    failure_log.record_failure(node.log, KEY, node.tick(), (1,))
    node.record([1], log_key(GROUP, "network (outage)", "webhook", 0))
    assert not list(OUTAGES.all(node.log))


# A notification that is given up


@pytest.mark.parametrize(
    ("cause", "state"),
    [({}, "failing"), ({"outage": Outage()}, "well"), ({"is_misdirected": True}, "well")],
    ids=["message", "service", "address"],
)
def test_a_later_delivery_fixes_a_lost_page_unless_its_message_was_at_fault(node, cause, state):
    node.begin_outage()
    lost = []
    attempt = node.attempt(on_abandoned=lambda: lost.append(GROUP), is_unreached=True, **cause)
    node.deliver_another_group()
    node.abandon(attempt)
    assert (node.state(), lost) == (state, [GROUP])


def test_an_earlier_delivery_fixes_no_lost_page(node):
    node.begin_outage()
    node.deliver_another_group()
    node.abandon(node.attempt(is_misdirected=True))
    assert node.state() == "failing"


def test_a_page_is_not_lost_if_a_peer_has_delivered_and_then_logged_the_end_of_its_group(node, peer):
    node.reload(pager=EDITED)
    node.begin_outage()
    attempt = node.attempt()
    peer.log.merge(marshalled(node.log))
    peer.deliver_another_group()
    peer.record([])
    node.log.merge(marshalled(peer.log))
    node.abandon(attempt)
    assert node.state() == "well"


# A node that was cut off


@pytest.mark.parametrize(
    ("first_unreached", "last_unreached", "cut_off_s", "state"),
    [
        (True, True, 0, "untried"),
        (True, False, 0, "failing"),
        (False, True, 0, "failing"),
        (True, True, 3, "failing"),
    ],
)
def test_only_an_outage_without_any_answer_that_began_in_the_cut_is_set_aside(
    node, first_unreached, last_unreached, cut_off_s, state
):
    began_ns = node.begin_outage(is_unreached=first_unreached)
    node.begin_outage(is_unreached=last_unreached)
    node.rejoin(began_ns + cut_off_s * NS)
    assert node.state() == state


def test_a_cut_does_not_reset_the_time_of_a_fallback(node):
    began_ns = node.begin_outage(is_unreached=True)
    node.rejoin()
    assert node.health.down_ns == began_ns
    node.begin_outage()
    assert (node.state(), node.health.down_ns) == ("failing", began_ns)


def test_a_node_does_not_excuse_the_outage_of_a_peer(node, peer):
    peer.begin_outage(is_unreached=True)
    node.log.merge(marshalled(peer.log))
    node.begin_outage(is_unreached=True)
    node.rejoin()
    assert node.state() == "failing"


@pytest.mark.parametrize(("has_failed", "state"), [(False, "untried"), (True, "failing")])
def test_an_excused_outage_still_holds_at_a_peer_that_has_failed_too(node, peer, has_failed, state):
    node.begin_outage(is_unreached=True)
    if has_failed:
        peer.begin_outage()
    node.rejoin()
    peer.log.merge(marshalled(node.log))
    assert peer.state() == state


@pytest.mark.parametrize(("is_unreached", "state"), [(True, "untried"), (False, "failing")])
def test_giving_up_an_attempt_of_the_cut_counts_only_if_the_service_answered_it(node, is_unreached, state):
    attempt = node.attempt(is_unreached=is_unreached)
    node.begin_outage(is_unreached=True)
    node.rejoin()
    node.abandon(attempt)
    assert node.state() == state


# Reloads


def test_new_settings_stop_the_time_of_a_fallback_and_the_old_ones_are_still_failing(node, peer):
    node.begin_outage()
    node.reload(pager=EDITED)
    peer.log.merge(marshalled(node.log))
    assert (node.state(), peer.state(), node.health.down_ns) == ("untried", "failing", 0)


@pytest.mark.parametrize(("hook", "state"), [(HOOK, "failing"), (EDITED, "untried"), (ELSEWHERE, "well")])
def test_an_outage_follows_its_settings_or_its_address_to_another_receiver(node, hook, state):
    node.begin_outage()
    node.reload(renamed=hook)
    assert node.state("renamed") == state


def test_an_integration_that_takes_the_place_of_one_that_has_moved_is_well(node):
    node.begin_outage()
    node.reload(pager=ELSEWHERE, renamed=HOOK)
    assert (node.state(), node.state("renamed")) == ("well", "failing")
    assert node.receivers["renamed"][0].outage.set_aside is None


def test_an_integration_that_keeps_the_failed_address_stays_untried_beside_a_copy(node):
    node.begin_outage()
    node.reload(pager=EDITED, copy=HOOK)
    assert (node.state(), node.state("copy")) == ("untried", "failing")


def test_a_new_address_stays_untried_when_its_receiver_is_renamed(node):
    node.begin_outage()
    node.reload(pager=ELSEWHERE)
    node.reload(renamed=ELSEWHERE)
    assert node.state("renamed") == "untried"


def test_two_failing_integrations_that_swap_their_receivers_are_both_still_failing(node):
    node.begin_outage()
    node.reload(pager=ELSEWHERE, other=HOOK)
    node.begin_outage()
    node.reload(pager=HOOK, other=ELSEWHERE)
    assert (node.state(), node.state("other")) == ("failing", "failing")


def test_an_integration_that_has_delivered_inherits_no_outage_from_a_removed_one(node):
    node.reload(pager=HOOK, other=HOOK)
    node.record([1], log_key(GROUP, "other", "webhook", 0))
    node.begin_outage()
    node.reload(other=HOOK)
    assert node.state("other") == "well"


@pytest.mark.parametrize(("firing", "state"), [([1], "well"), ([], "failing")])
def test_a_later_page_in_the_log_ends_an_outage_when_the_configuration_is_loaded(node, firing, state):
    node.begin_outage()
    node.record(firing)
    node.reload(pager=HOOK)
    assert node.state() == state


# The failure of one group


def failed_and_undelivered(node):
    return tuple(failure_log.undelivered_alerts(node.log, KEY, even_if_over=flag) for flag in (False, True))


@pytest.mark.parametrize(("over", "failed"), [((), (1, 2)), ((1, 3), (1, 2)), ((1, 2, 3), ())])
def test_a_failure_ends_with_its_last_alert_and_they_stay_undelivered_until_a_success(node, over, failed):
    failure_log.forget_failure(node.log, KEY, over)
    assert failed_and_undelivered(node) == ((), ())
    failure_log.record_failure(node.log, KEY, node.tick(), (1, 2))
    failure_log.forget_failure(node.log, KEY, over)
    assert failed_and_undelivered(node) == (failed, (1, 2))
    node.record([1, 2])
    assert failed_and_undelivered(node) == ((), ())


# Attempts in flight


def test_alerts_are_in_flight_from_the_first_attempt_until_the_notification_is_given_up(node):
    health, attempt, alerts = node.health, Attempt(), flushed_alerts(alert(alertname="Down"))
    us_at = node.clock.us_at
    assert health.alerts_in_flight(GROUP) is None
    health.begin(GROUP, attempt, us_at(0), alerts)
    health.fail(GROUP, attempt, "503", us_at(1))
    assert health.alerts_in_flight(GROUP) is alerts
    health.begin(GROUP, attempt, us_at(1), alerts)
    health.fail(GROUP, attempt, "400", None, is_given_up=True)
    assert health.alerts_in_flight(GROUP) is None
    assert attempt.first_began_us == us_at(0)


def test_an_integration_is_failing_after_ten_seconds_without_an_answer(node):
    began_ns, attempt = node.tick(), Attempt()
    node.health.begin(GROUP, attempt, node.clock.monotonic_us())
    node.clock.now_s += 9
    assert node.failing() is None
    node.tick()
    assert node.failing()[:3] == (began_ns, "no answer", attempt)


@pytest.mark.parametrize(("took_s", "hangs"), [(1, False), (10, True)])
def test_an_attempt_that_is_cut_off_hangs_only_if_it_had_waited_for_ten_seconds(took_s, hangs):
    attempt = Attempt(began_us=1, took_us=took_s * 1_000_000, is_cut_off=True)
    assert attempt.hangs(3600 * 1_000_000) == hangs
