"""The feature ``muted-alerts-in-nflog``. Alertmanager 0.35.1 gave the same reasons, but no resolution or repeat."""

from pathlib import Path

import pytest

from amfast._ext.codec.pb import EntryFields, encode_entry
from amfast.model.timestamp import NS
from tests.support.nodes import Nodes
from tests.unit.notify.nflog_files import gossip, read_nflog, stop

FEATURE = "muted-alerts-in-nflog"
FIRST = "first notification"
DB1, DB2 = ({"alertname": "Down", "instance": name} for name in ("db1", "db2"))
SOURCE = {"alertname": "Maintenance"}
MUTED_FIELD = b"\x4a\x03\x07\xac\x02"
"""Field 9 of an entry, ``muted_alerts``, with the hashes 7 and 300."""


def config(*, send_resolved: bool = True, route: str = "") -> str:
    return f"""
route:
  receiver: nobody
  group_wait: 5s
  group_interval: 1m
  routes: [{{receiver: page, matchers: [alertname=Down], {route}}}]
inhibit_rules: [{{source_matchers: [alertname=Maintenance], target_matchers: [alertname=Down]}}]
time_intervals:
- {{name: break, time_intervals: [{{times: [{{start_time: '08:02', end_time: '08:05'}}]}}]}}
receivers:
- name: nobody
- {{name: page, webhook_configs: [{{url: 'http://page/', send_resolved: {str(send_resolved).lower()}}}]}}
"""


def reasons(nodes: Nodes) -> list[str]:
    return [each.reason for each in nodes.notified]


def acknowledge(nodes: Nodes) -> None:
    assert nodes.request("POST", "/acknowledgements?filter=instance%3Ddb1", {"createdBy": "ada"})[0] == 200


def page_and_silence(nodes: Nodes, *alerts: dict[str, str], matcher: str = "alertname=Down") -> None:
    """Page at 35 s, and silence from 100 s to 300 s. The flush at 155 s finds the silence."""
    nodes.post(*alerts)
    nodes.until(100)
    nodes.silence(matcher, for_s=200)
    nodes.until(200)


@pytest.mark.parametrize("members", [1, 3])
@pytest.mark.parametrize("send_resolved", [True, False])
@pytest.mark.parametrize("mute", ["silence", "inhibition", "interval"])
def test_a_group_that_was_wholly_muted_is_notified_anew_at_the_first_flush_after_the_mute(
    mute: str, send_resolved: bool, members: int
) -> None:
    route = "mute_time_intervals: [break]" if mute == "interval" else ""
    with Nodes(config(send_resolved=send_resolved, route=route), members, features=FEATURE) as nodes:
        nodes.post(DB1)
        nodes.until(120)
        if mute == "silence":
            nodes.silence("alertname=Down", for_s=180)
        elif mute == "inhibition":
            nodes.post(SOURCE, ends_in_s=180)
        nodes.until(900)
        assert reasons(nodes) == [FIRST, FIRST]
        assert 300 < nodes.notified[1].time_us / 1e6 < 340


def test_without_the_feature_the_end_of_a_mute_notifies_nobody() -> None:
    with Nodes(config()) as nodes:
        page_and_silence(nodes, DB1)
        nodes.until(900)
        assert reasons(nodes) == [FIRST]


@pytest.mark.parametrize("send_resolved", [True, False])
def test_after_a_mute_of_a_part_of_the_group_its_alert_is_new_and_each_history_has_two_messages(
    send_resolved: bool, tmp_path: Path
) -> None:
    with Nodes(config(send_resolved=send_resolved), 3, features=FEATURE).with_histories(tmp_path) as nodes:
        page_and_silence(nodes, DB1, DB2, matcher="instance=db1")
        nodes.until(900)
        assert reasons(nodes) == [FIRST, "new alerts added"]
        for node in range(3):
            assert len(nodes.get("history?event=notified&filter=instance%3Ddb2", node)["entries"]) == 2


def test_the_alerts_beside_a_muted_one_are_still_repeated() -> None:
    with Nodes(config(route="repeat_interval: 150s"), features=FEATURE) as nodes:
        page_and_silence(nodes, DB1, DB2, matcher="instance=db1")
        nodes.until(290)
        assert reasons(nodes) == [FIRST, "repeat interval elapsed"]


@pytest.mark.parametrize("send_resolved", [True, False])
@pytest.mark.parametrize("is_crash", [True, False])
def test_the_second_page_outlasts_a_restart_under_the_mute(is_crash: bool, send_resolved: bool) -> None:
    with Nodes(config(send_resolved=send_resolved), features=FEATURE) as nodes:
        page_and_silence(nodes, DB1)
        nodes.until(290)
        if is_crash:
            nodes.crash(0)
            nodes.start(0)
        else:
            nodes.restart(0)
        nodes.post(DB1, began_s=260)
        nodes.until(400)
        assert reasons(nodes) == [FIRST, FIRST]


@pytest.mark.parametrize("resolve_while_muted", ["true", "false"])
def test_an_alert_that_resolves_under_the_mute_still_gets_its_resolution(resolve_while_muted: str) -> None:
    extra = f"receivers: {{page: {{resolve_while_muted: {resolve_while_muted}}}}}"
    with Nodes(config(), extra=extra, features=FEATURE) as nodes:
        page_and_silence(nodes, DB1)
        nodes.post(DB1, ends_in_s=0, began_s=170)
        nodes.until(900)
        assert reasons(nodes) == [FIRST, "all alerts resolved"]


@pytest.mark.parametrize("send_resolved", [True, False])
def test_explain_knows_the_first_page_and_forecasts_the_second(send_resolved: bool) -> None:
    with Nodes(config(send_resolved=send_resolved), features=FEATURE) as nodes:
        page_and_silence(nodes, DB1)
        _, (explained,) = nodes.explain("instance=db1")
        assert explained["sentences"][1:] == [
            "page/webhook[0] was notified at 2027-01-15T08:00:35Z, and is again at 2027-01-15T08:05:35Z."
        ]
        assert nodes.metric("alertmanager_notifications_total") == 1


def test_an_acknowledgement_that_is_taken_back_at_once_pages_nobody() -> None:
    with Nodes(config(), features=FEATURE) as nodes:
        nodes.post(DB1)
        nodes.until(145)
        acknowledge(nodes)
        nodes.until(160)
        assert nodes.request("DELETE", "/acknowledgements?filter=instance%3Ddb1")[0] == 200
        nodes.until(900)
        assert reasons(nodes) == [FIRST]


def test_the_end_of_a_silence_beside_an_acknowledged_alert_pages_again() -> None:
    with Nodes(config(), features=FEATURE) as nodes:
        page_and_silence(nodes, DB1, DB2, matcher="instance=db2")
        acknowledge(nodes)
        nodes.until(900)
        assert reasons(nodes) == [FIRST, "new alerts added"]


def clear_as_go_member(nodes: Nodes) -> None:
    """Hand the node the entry of an Alertmanager that has found the group muted."""
    now_ns = nodes.nodes[0].now_ns()
    key = b'{}/{alertname="Down"}:{}', "page", "webhook", 0
    entry = EntryFields(*key, now_ns, (), (), b"", MUTED_FIELD, now_ns + 3600 * NS)
    gossip(nodes, encode_entry(entry, entry.expires_at_ns))


def test_the_empty_entry_of_a_go_member_is_passed_on_whole_and_has_its_effect_without_the_feature() -> None:
    with Nodes(config(), 2) as nodes:
        stop(nodes, 1)
        page_and_silence(nodes, DB1)
        clear_as_go_member(nodes)
        nodes.restart(0)
        assert read_nflog(nodes)["page"].unknown.startswith(MUTED_FIELD)
        nodes.until(900)
        assert reasons(nodes) == [FIRST, FIRST]


def test_the_empty_entry_of_a_go_member_is_no_resolution_to_correct_for_an_acknowledged_alert() -> None:
    with Nodes(config(), 2) as nodes:
        stop(nodes, 1)
        nodes.post(DB1)
        nodes.until(100)
        acknowledge(nodes)
        nodes.until(200)
        clear_as_go_member(nodes)
        nodes.until(900)
        assert reasons(nodes) == [FIRST]


def test_the_empty_entry_of_a_go_member_does_not_show_that_a_failing_receiver_works() -> None:
    with Nodes(config(), 2) as nodes:
        stop(nodes, 1)
        nodes.receivers["page"].mode = "fails"
        page_and_silence(nodes, DB1)
        clear_as_go_member(nodes)
        assert "failingSince" in nodes.get("receivers")[-1]["integrations"][0]
