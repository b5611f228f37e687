"""How far alerts from disk are trusted, given the node's downtimes and what the log has heard meanwhile."""

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.model.alert import Alert
from amfast.notify.trust.restored_alerts import DowntimeEvidence, RestoredAlerts
from tests.support.alerts import alert, at
from tests.support.cases import KEY, SteppedClock, entry_of_peer, hashes, new_log
from tests.support.flush_alerts import OneGroup
from tests.support.virtual import run_virtual

DAY_S = 86_400


def down(*downtimes_s: tuple[int, int], **fields) -> RestoredAlerts:
    return RestoredAlerts(
        [(at(saved_s).ns, at(started_s).ns) for saved_s, started_s in downtimes_s], **fields
    )


def from_disk(*alerts: Alert, received_s: float = 0) -> OneGroup:
    group = OneGroup()
    group.post(*alerts, now_ns=at(received_s).ns)
    return group.begin_anew(at(received_s).ns)


def entry_with(firing: str, at_s: float) -> EntryFields:
    return EntryFields(*KEY, at(at_s).ns, tuple(hashes(firing)), (), b"", b"", at(DAY_S).ns)


@pytest.mark.parametrize(
    ("downtimes_s", "continues"),
    [
        ([], False),
        ([(200, 210)], True),
        ([(200, 400)], False),
        ([(90, 110)], False),
        ([(-900, 0), (200, 210)], True),
        ([(200, 400), (500, 510)], False),
    ],
)
def test_a_node_follows_the_episodes_of_a_time_if_its_files_are_younger_and_its_stops_short(
    downtimes_s, continues
):
    assert down(*downtimes_s).continues(at(100).ns) == continues


@pytest.mark.parametrize(
    ("saved_s", "began_s", "is_new"),
    [
        pytest.param(990, 100, False, id="too soon after the message"),
        pytest.param(990, 500, True, id="seen by the last process"),
        pytest.param(990, 1010, True, id="after a short stop"),
        pytest.param(500, 1010, False, id="just after a long stop"),
        pytest.param(500, 1400, True, id="well after a long stop"),
    ],
)
def test_an_episode_is_new_only_if_its_alert_cannot_have_fired_all_along(saved_s, began_s, is_new):
    began_ns = at(began_s).ns
    restored = down((saved_s, 1000))
    assert restored.is_new_episode(began_ns, began_ns, notified_ns=at(0).ns, started_ns=at(1000).ns) == is_new


@pytest.mark.parametrize(("received_s", "trusted"), [(90, "bc"), (110, "abc")])
def test_a_saved_resolution_yields_to_a_later_page_unless_it_is_younger_than_the_file(received_s, trusted):
    group = from_disk(
        alert(i="a", ends=80), alert(i="b", ends=DAY_S), alert(i="c", ends=80), received_s=received_s
    )
    stale, _ = down((100, 200)).stale(group.snapshot(at(210).ns).alerts(), entry_with("ab", 150), hashes("c"))
    assert hashes("abc") - stale == hashes(trusted)


def test_an_end_is_left_to_the_peer_that_has_dropped_the_alert_after_it():
    group = OneGroup()
    group.post(alert(i="a", ends=120), alert(i="b", ends=180), alert(i="c", ends=120), now_ns=at(205).ns)
    restored = down((100, 200), left_out_ns=dict.fromkeys(hashes("ab"), at(150).ns))
    stale, _ = restored.stale(group.snapshot(at(210).ns).alerts(), entry_with("d", 150))
    assert stale == hashes("a")


def test_after_a_long_stop_an_alert_counts_by_its_own_end_and_not_by_the_time_that_it_was_lent():
    group = from_disk(alert(i="a", starts=-60, ends=3800), alert(i="b", starts=-60, ends=5000))
    stale, _ = down((10, 3600)).stale(group.snapshot(at(3610).ns).alerts(), None)
    assert stale == hashes("a")


def test_a_start_ends_an_alert_whose_resolution_the_next_entry_has_replaced_meanwhile():
    group, clock = from_disk(alert(i="a", ends=DAY_S)), SteppedClock()
    nflog = new_log("here", clock)
    evidence = DowntimeEvidence(nflog)
    evidence.begin()
    for firing, resolved in (("", "a"), ("b", "")):
        clock.pass_s(10)
        nflog.merge(entry_of_peer(clock, firing, resolved))
    run_virtual(lambda virtual: evidence.end_resolved(group.table, at(0).ns, virtual))
    assert set(group.snapshot(clock.now_ns()).alerts().resolved) == hashes("a")
