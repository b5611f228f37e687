"""What the checkers of the contract take for a copy, in stories that are written by hand."""

from contextlib import closing

import pytest

from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.duplicate_checker import RepeatedNotifications
from tests.sim.contract.history_checker import HistoryChecker
from tests.sim.contract.prometheus import Prometheus, Rule
from tests.sim.contract.promises import Promises
from tests.sim.contract.receiver import ReceivedNotification
from tests.sim.contract.world import ContractWorld


@pytest.fixture
def world():
    """A calm cluster of three, whose log gets the first notifications."""
    with closing(ContractWorld(Promises(3), 1)) as world:
        for index in range(3):
            world.troubles.end("node", index)
        world.receivers["page"].logged |= set(range(1, 10))
        yield world


def too_many(world, *messages, polled_s=None):
    """Count the violations. A message has its second, its node, and its firing and resolved alerts."""
    violations = Violations()
    checker = RepeatedNotifications(world, violations, 0.0)
    if polled_s is not None:
        world.run_until(polled_s)
        checker.poll()
    for number, (at_s, node, *alerts) in enumerate(messages, 1):
        checker.on_notification(
            ReceivedNotification(
                number, at_s * MILLION, node, "page", "{}:{}", *map(frozenset, alerts), "any"
            )
        )
    return violations.count


def alert_with(world, **times_s):
    rule = Rule({"alertname": "Blip"}, lambda _time_s: False, **times_s)
    world.senders.append(Prometheus(0, (rule,), evaluation_s=15, resend_s=60, wrong_s=0, send=None))
    return {rule.fingerprint}


@pytest.mark.parametrize(("apart_s", "count"), [(1, 0), (5, 1)])
def test_an_alert_on_which_colliding_nodes_contradicted_each_other_may_be_notified_again(
    world, apart_s, count
):
    """Later, the nodes know from the log which of them was the last."""
    assert too_many(world, (2000, 0, "a", ""), (2000 + apart_s, 1, "", "a"), (2300, 0, "", "a")) == count


@pytest.mark.parametrize(("apart_s", "count"), [(1, 0), (5, 1)])
@pytest.mark.parametrize("more", [("ab", ""), ("a", "b")], ids=["firing", "resolved"])
def test_of_two_messages_that_crossed_the_log_may_keep_the_one_with_fewer_alerts(world, more, apart_s, count):
    assert too_many(world, (2000, 0, "a", ""), (2000 + apart_s, 1, *more), (2300, 0, *more)) == count


def test_a_second_resolution_is_a_copy_even_if_the_alert_has_fired_in_between(world):
    alert = alert_with(world, fired_s=2100, changed_s=2200)
    assert too_many(world, (2000, 0, "", alert), (2300, 0, "", alert)) == 1


@pytest.mark.parametrize(("returned_s", "count"), [(2200, 0), (1900, 1)])
def test_a_new_episode_is_no_copy_although_nobody_heard_the_last_one_end(world, returned_s, count):
    alert = alert_with(world, returned_s=returned_s)
    assert too_many(world, (2000, 0, alert, ""), (2300, 0, alert, "")) == count


@pytest.mark.parametrize(("logged", "count"), [({2}, 0), ({1, 2}, 1)])
def test_a_message_that_was_never_logged_may_come_again_long_after(world, logged, count):
    world.receivers["page"].logged &= logged
    assert too_many(world, (2000, 0, "a", ""), (2600, 1, "a", "")) == count


@pytest.mark.parametrize(("all_down_s", "count"), [(2100, 0), (1900, 1)])
def test_a_message_may_come_again_if_all_nodes_were_down_since(world, all_down_s, count):
    assert too_many(world, (2000, 0, "a", ""), (2600, 1, "a", ""), polled_s=all_down_s) == count


@pytest.mark.parametrize(("copies", "count"), [(1, 0), (2, 1)])
def test_turns_may_meet_by_chance_but_seldom(world, copies, count):
    assert too_many(world, *((2000, node, "a", "") for node in range(1 + copies))) == count


@pytest.mark.parametrize(("between", "count"), [("fired", 0), ("notified", 1)])
def test_the_history_may_have_an_end_twice_only_if_the_alert_has_fired_between(
    world, tmp_path, between, count
):
    """That happens when a clock is set back."""
    alerts = [{"fingerprint": "0a", "endsAt": "2027-01-15T08:00:00Z"}]
    entries = [
        {"event": event, "node": node, "at": f"2027-01-15T08:00:00.{tenths}Z", "alerts": alerts}
        for event, node, tenths in [("ended", "node1", 3), (between, "node1", 2), ("ended", "node0", 1)]
    ]
    violations = Violations()
    HistoryChecker(world, violations, tmp_path)._check_once(0, entries)
    assert violations.count == count
