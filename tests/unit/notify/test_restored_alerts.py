"""How far alerts from disk are trusted, given the node's downtimes and what the log has heard meanwhile."""

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.model.alert import Alert
from amfast.notify.log.log_keys import key_of_failure
from amfast.notify.view.restored_alerts import DowntimeNews, RestoredAlerts
from tests.support.alerts import alert, at
from tests.support.deliveries import KEY, hashes, team_with
from tests.support.flush_alerts import OneGroup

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
    alerts, _ = down((100, 200)).trusted(
        group.snapshot(at(210).ns).alerts(), entry_with("ab", 150), hashes("c")
    )
    assert set(alerts.hashes) == hashes(trusted)


def test_an_end_is_left_to_the_peer_that_has_dropped_the_alert_after_it():
    group = OneGroup()
    group.post(alert(i="a", ends=120), alert(i="b", ends=180), alert(i="c", ends=120), now_ns=at(205).ns)
    restored = down((100, 200), left_out_ns=dict.fromkeys(hashes("ab"), at(150).ns))
    alerts, _ = restored.trusted(group.snapshot(at(210).ns).alerts(), entry_with("d", 150))
    assert set(alerts.hashes) == hashes("bc")


def test_after_a_long_stop_an_alert_counts_by_its_own_end_and_not_by_the_time_that_it_was_lent():
    group = from_disk(alert(i="a", starts=-60, ends=3800), alert(i="b", starts=-60, ends=5000))
    alerts, _ = down((10, 3600)).trusted(group.snapshot(at(3610).ns).alerts(), None)
    assert set(alerts.hashes) == hashes("b")


@pytest.mark.parametrize("released", ["", "a"])
def test_a_repeat_or_a_reminder_waits_for_prometheus_and_has_the_group_look_again_soon(released):
    with team_with(restored=down((20, 30))) as team:
        team.deliver("a")
        team.pass_s(20)
        flush, _ = team.flush("a", released=released, repeat_interval_ns=1)
        alerts = from_disk(alert(i="a", starts=-60, ends=250)).snapshot(flush.now_ns).alerts()
        team.run(team.first.deliver(flush, alerts, flush.group.renew, 0))
        assert team.pager.messages == ["a"]
        assert flush.group.flush_by_us is not None


def test_a_stop_saves_which_lasting_alerts_were_notified():
    group = from_disk(alert(i="a", ends=DAY_S), alert(i="b", ends=240), alert(i="c", ends=DAY_S))
    with team_with() as team:
        team.deliver("a b")
        team.hear_from_peer("c", key=key_of_failure(KEY))
        assert dict(DowntimeNews(team.nflog).notified(group.table, team.clock.now_ns())) == {
            KEY: [*hashes("a")]
        }


def test_a_notified_alert_that_alertmanager_has_left_out_since_is_doubted_unless_it_was_muted():
    group = from_disk(*(alert(i=letter, ends=DAY_S) for letter in "abc"))
    with team_with() as team:
        team.pass_s(100)
        team.hear_from_peer("c", writer="")
        news = DowntimeNews(team.nflog)
        team.run(news.recall({KEY: [*hashes("abc")]}, {}, team.clock))
        team.run(news.doubt_left_out(group.table, lambda labels, _at_ns: labels["i"] == "b", team.clock))
        assert news.doubted_ns.keys() == hashes("a")


@pytest.mark.parametrize(
    ("key", "logged_s", "resolved"),
    [
        pytest.param(KEY, 150, "a", id="after the file"),
        pytest.param(KEY, 50, "", id="before the file"),
        pytest.param(key_of_failure(KEY), 150, "", id="only the note of a failure"),
    ],
)
def test_a_start_ends_the_saved_alerts_that_were_notified_as_resolved_since(key, logged_s, resolved):
    group = from_disk(alert(i="a", ends=DAY_S))
    with team_with() as team:
        team.pass_s(logged_s)
        team.hear_from_peer("", "a", key=key)
        team.pass_s(100)
        team.run(DowntimeNews(team.nflog).end_resolved(group.table, at(100).ns, team.clock))
        assert set(group.snapshot(team.clock.now_ns()).alerts().resolved) == hashes(resolved)


def test_it_also_ends_an_alert_whose_resolution_the_next_entry_has_replaced_during_the_start():
    group = from_disk(alert(i="a", ends=DAY_S))
    with team_with() as team:
        news = DowntimeNews(team.nflog)
        news.begin()
        for firing, resolved in (("", "a"), ("b", "")):
            team.pass_s(10)
            team.hear_from_peer(firing, resolved)
        team.run(news.end_resolved(group.table, at(0).ns, team.clock))
        assert set(group.snapshot(team.clock.now_ns()).alerts().resolved) == hashes("a")
