"""A replay allows for what began before its period, and for what a gap has lost."""

import pytest

from tests.unit.programs.replay.pasts import (
    CONFIG,
    OTHER_ROUTE,
    Replay,
    at,
    change,
    silence,
    until,
    with_gaps,
)


def test_a_new_group_key_for_an_alert_that_was_muted_all_the_time_is_not_known_to_be_harmless(
    tool: Replay,
) -> None:
    config = CONFIG.replace("routes: []", "routes: [{matchers: [alertname=Disk]}]")
    older = {"labels": {"alertname": "Disk"}, "startsAt": at(-90_000)}
    of_node_now = {"since": at(0), "at": at(600), "alerts": [older], "silences": []}
    entries = silence('{alertname="Disk"}', 0, 90_000), until(600)
    new = config.replace("alertname=Disk", "alertname=~Disk")
    status, out = tool(new, *entries, old=config, snapshot=of_node_now)
    assert status == 3, out
    assert "its alerts get other group keys" in out, out


def test_an_alert_whose_end_a_gap_has_lost_inhibits_nothing_long_after_it(tool: Replay) -> None:
    rule = "inhibit_rules: [{source_matchers: [alertname=Rack], target_matchers: [alertname=Disk]}]"
    of_node_now = {"since": at(0), "at": at(9000), "alerts": [], "silences": []}
    story = change(0, "Rack"), change(3000, "Disk"), change(3600, "Disk", "ended"), until(9000)
    _, out = tool(CONFIG, *story, old=CONFIG + rule, snapshot=of_node_now, coverage=with_gaps((3, 7)))
    assert "would also be notified" not in out


def test_a_silence_from_before_the_replay_mutes_although_the_node_has_forgotten_it(tool: Replay) -> None:
    earlier = silence('{alertname="Disk"}', -900, 500)["silence"]
    of_node_now = {"since": at(0), "at": at(900), "alerts": [], "silences": [], "earlierSilences": [earlier]}
    story = change(0, "Disk"), change(100, "Disk", "ended"), until(900)
    _, out = tool(CONFIG.replace("group_wait: 1s", "group_wait: 9m"), *story, snapshot=of_node_now)
    assert "None of these alerts would be notified" in out


@pytest.mark.parametrize(("begins_s", "is_missing"), [(2, False), (120, True)])
def test_a_replay_of_the_whole_retention_lacks_nothing(
    tool: Replay, begins_s: int, *, is_missing: bool
) -> None:
    coverage = {"since": at(begins_s), "gaps": [], "unasked": [], "complete": False}
    _, out = tool(OTHER_ROUTE, until(0), change(200, "Other"), until(86400), coverage=coverage)
    assert ("missing from this replay" in out) == is_missing


@pytest.mark.parametrize("ended_by", ["expiry", "sender"])
def test_a_replay_pages_for_an_alert_that_resolve_timeout_has_ended_between_two_flushes(
    tool: Replay, ended_by: str
) -> None:
    config = f"global: {{resolve_timeout: 3m}}{CONFIG}".replace("hunter2'", "hunter2', send_resolved: false")
    ended = change(200, "Disk", "ended", instance="b")
    ended["alerts"][0] |= {"startsAt": at(20), "endedBy": ended_by}
    story = change(0, "Disk"), change(20, "Disk", instance="b"), ended, until(900)
    dropped = config.replace(
        "routes: []", "routes: [{matchers: [instance=b], mute_time_intervals: [morning]}]"
    )
    _, out = tool(dropped, *story, old=config)
    assert ("would no longer be notified" in out) == (ended_by == "expiry"), out
