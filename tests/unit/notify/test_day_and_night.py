"""Two routes with the same matchers and receiver share their entries in the log. One may be in its quiet time."""

import re

import pytest

from tests.support.escalation import EXTRA, A, B, flap, got
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: pager
  group_by: [alertname]
  routes:
  - {receiver: pager, continue: true}
  - {receiver: lead, continue: true, FIRST}
  - {receiver: lead, mute_time_intervals: [day]}
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
time_intervals: [{name: day, time_intervals: [{times: [{start_time: "07:00", end_time: "09:00"}]}]}]
"""
SHIFTS = CONFIG.replace("FIRST", "active_time_intervals: [day]")
NIGHT_S = 3600
"""The nodes begin at 08:00."""


@pytest.mark.parametrize(
    ("begin_s", "count", "first"),
    [
        (100, 1, "active_time_intervals: [day]"),
        (NIGHT_S - 890, 2, "repeat_interval: 1h"),
        (NIGHT_S - 400, 1, "active_time_intervals: [day]"),
        (NIGHT_S + 100, 1, "repeat_interval: 1h"),
    ],
)
def test_the_route_that_is_quiet_does_not_stop_the_escalation_of_the_other(begin_s, first, count):
    with Nodes(CONFIG.replace("FIRST", first), count, "pager lead", EXTRA) as nodes:
        nodes.until(begin_s)
        nodes.post(A)
        nodes.pass_s(1500)
        assert set(got(nodes)) == {(begin_s + 900, 1, 0)}


def test_without_send_resolved_the_end_of_one_alert_repeats_no_other():
    with Nodes(SHIFTS.replace('lead/"', 'lead/", send_resolved: false'), 1, "pager lead", "") as nodes:
        nodes.post(A, ends_in_s=1500)
        nodes.post(B, ends_in_s=400)
        nodes.pass_s(2400)
        nodes.post(B)
        nodes.pass_s(100)
        assert [counts[1:] for counts in got(nodes)] == [(2, 0), (1, 0)]


def acknowledge(nodes):
    status, (made,) = nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
    assert status == 200
    return made["alerts"]


def test_an_acknowledgement_takes_an_alert_in_a_gap_that_the_route_on_duty_has_notified():
    with Nodes(SHIFTS.replace("  - {receiver: pager, continue: true}\n", ""), 1, "pager lead", "") as nodes:
        nodes.post(A)
        nodes.post(B, ends_in_s=400)
        nodes.pass_s(420)
        assert acknowledge(nodes) == 2


def test_the_quiet_route_does_not_take_a_lost_alert_for_one_that_waits_in_line(monkeypatch):
    monkeypatch.setattr("tests.sim.contract.receiver._UNAVAILABLE", 403)
    config = SHIFTS.replace("mute_time_intervals: [day]", "mute_time_intervals: [day], group_interval: 45s")
    with Nodes(config.replace('lead/"', 'lead/", send_resolved: false'), 1, "pager lead", "") as nodes:
        nodes.receivers["lead"].mode = "fails"
        nodes.post(A, ends_in_s=200)
        nodes.pass_s(1000)
        nodes.receivers["lead"].mode = "well"
        nodes.pass_s(1000)
        assert got(nodes) == []


@pytest.mark.parametrize(
    ("ends_s", "night_wait"), [(NIGHT_S - 200, "4m"), (NIGHT_S - 100, "10s"), (NIGHT_S - 10, "4m")]
)
def test_an_end_just_before_the_change_of_shifts_is_notified_once_and_soon(night_wait, ends_s):
    config = SHIFTS.replace(
        "mute_time_intervals: [day]", f"mute_time_intervals: [day], group_wait: {night_wait}"
    )
    with Nodes(config, 1, "pager lead", "") as nodes:
        nodes.post(A, ends_in_s=ends_s)
        nodes.until(NIGHT_S + 300)
        assert [counts[1:] for counts in got(nodes)] == [(1, 0), (0, 1)]
        nodes.pass_s(600)
        assert not list(nodes.nodes[0].app.timers())


def test_explain_and_the_summary_name_the_escalation_of_whichever_route_makes_it():
    with Nodes(SHIFTS, 1, "pager lead", EXTRA) as nodes:
        nodes.until(NIGHT_S - 600)
        nodes.post(A)
        nodes.pass_s(100)
        (explained,) = nodes.get("explain?filter=alertname=Down")["alerts"]
        assert explained["sentences"][1:] == [
            "lead is notified at 2027-01-15T09:05:00Z unless somebody acknowledges."
        ]
        groups = nodes.get("alerts/groups/summary")["groups"]
        times = [group["escalation"]["at"] for group in groups if "escalation" in group]
        assert [time[:19] for time in times if time] == ["2027-01-15T09:05:00"]


@pytest.mark.parametrize(
    ("lead_wait", "begin_s", "is_paged"),
    [("5m", 60, True), ("30s", NIGHT_S + 60, False)],
    ids=["day", "night"],
)
def test_the_escalation_receiver_is_spared_the_same_blips_as_the_pager_on_duty(begin_s, is_paged, lead_wait):
    routes = f"""\
  - {{receiver: pager, continue: true, active_time_intervals: [day]}}
  - {{receiver: pager, continue: true, mute_time_intervals: [day], group_wait: 5m}}
  - {{receiver: lead, group_wait: {lead_wait}}}
"""
    with Nodes(re.sub(r"(  - .*\n)+", routes, CONFIG), 1, "pager lead", EXTRA) as nodes:
        nodes.until(begin_s)
        flap(nodes, A, 120, 360, 8)
        assert [bool(got(nodes, receiver)) for receiver in ("pager", "lead")] == [is_paged, is_paged]


def test_without_send_resolved_an_alert_that_ends_in_a_quiet_time_beside_an_acknowledged_one_pages_again():
    config = re.sub(r"(  - .*\n)+", "  - {receiver: lead, mute_time_intervals: [day]}\n", CONFIG)
    config = config.replace("07:00", "08:20").replace('lead/"', 'lead/", send_resolved: false')
    with Nodes(config, 1, "pager lead", "") as nodes:
        nodes.post(A, ends_in_s=1500)
        nodes.post(B)
        nodes.until(200)
        nodes.request("POST", "/acknowledgements?filter=host%3Db", {"createdBy": "ada"})
        nodes.until(NIGHT_S + 1000)
        nodes.post(A)
        nodes.pass_s(300)
        assert [fires for _, fires, _ in got(nodes)] == [2, 2]


def test_explain_names_the_receiver_that_is_muted_beside_one_that_is_not():
    with Nodes(
        CONFIG.replace("  - {receiver: lead, continue: true, FIRST}\n", ""), 1, "pager lead", ""
    ) as nodes:
        nodes.post(A)
        nodes.pass_s(100)
        (explained,) = nodes.get("explain?filter=alertname=Down")["alerts"]
        assert explained["sentences"][0].startswith("The route to lead is muted until 2027-01-15T09:00:00Z")


def test_a_twin_that_no_alert_reaches_for_lack_of_continue_is_not_on_duty():
    config = CONFIG.replace("continue: true, FIRST", "mute_time_intervals: [day]")
    config = config.replace(
        "mute_time_intervals: [day]}\nreceivers", "active_time_intervals: [day]}\nreceivers"
    )
    with Nodes(config, 1, "pager lead", EXTRA) as nodes:
        nodes.post(A)
        nodes.until(NIGHT_S + 1500)
        assert got(nodes) == [(NIGHT_S + 900, 1, 0)]


TWO_ESCALATIONS = SHIFTS.replace("{receiver: lead, mute", "{receiver: night, mute").replace(
    "receivers:\n", 'receivers:\n- {name: night, webhook_configs: [{url: "http://night/"}]}\n'
)
TWO_AGES = "receivers: {lead: {min_age: 15m}, night: {min_age: 20m}}"


@pytest.mark.parametrize(
    ("count", "begin_s", "called_s"), [(2, NIGHT_S - 600, NIGHT_S + 600), (1, 100, NIGHT_S)]
)
def test_an_alert_keeps_its_age_when_the_escalation_receiver_of_the_night_takes_over(
    begin_s, called_s, count
):
    with Nodes(TWO_ESCALATIONS, count, "pager lead night", TWO_AGES) as nodes:
        nodes.until(begin_s)
        nodes.post(A, ends_in_s=9000)
        nodes.until(NIGHT_S + 1500)
        assert got(nodes, "night") == [(called_s, 1, 0)]


def test_the_escalation_receiver_of_the_night_does_not_count_an_acknowledgement_of_the_day():
    with Nodes(TWO_ESCALATIONS, 1, "pager lead night", TWO_AGES) as nodes:
        nodes.until(600)
        nodes.post(A, ends_in_s=9000)
        nodes.until(900)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada", "atMost": "40m"})
        nodes.until(NIGHT_S + 1500)
        assert (got(nodes), got(nodes, "night")) == ([], [(900 + 2400 + 900, 1, 0)])


def test_an_escalation_receiver_that_is_always_on_duty_is_no_shift_before_that_of_the_next_step():
    config = TWO_ESCALATIONS.replace(", active_time_intervals: [day]", "")
    with Nodes(config, 1, "pager lead night", TWO_AGES) as nodes:
        nodes.post(A, ends_in_s=9000)
        nodes.until(NIGHT_S + 1500)
        assert got(nodes, "night") == [(NIGHT_S + 1200, 1, 0)]


@pytest.mark.parametrize("finer", ["active_time_intervals: [day]", "mute_time_intervals: [day]"])
def test_twins_whose_groups_differ_only_by_a_label_that_the_alerts_lack_repeat_no_page(finer):
    config = SHIFTS.replace(finer, f"{finer}, group_by: [alertname, cluster]")
    config = config.replace("mute_time", "group_wait: 40s, mute_time")
    with Nodes(config.replace('lead/"', 'lead/", send_resolved: false'), 1, "pager lead", "") as nodes:
        nodes.post(A)
        nodes.post(B, ends_in_s=400)
        nodes.pass_s(1500)
        assert [counts[1:] for counts in got(nodes)] == [(2, 0)]


@pytest.mark.parametrize(
    ("routes", "called_s"),
    [
        (["{receiver: pager}", "{receiver: abroad, mute_time_intervals: [day]}"], 0),
        (["{receiver: pager, mute_time_intervals: [holiday]}"], 0),
        ([], 0),
        (
            [
                "{receiver: pager, active_time_intervals: [day]}",
                "{receiver: abroad, active_time_intervals: [late]}",
            ],
            1200,
        ),
    ],
    ids=["a chat for the night", "a pager for both shifts", "no pager", "hours of another name"],
)
def test_the_new_escalation_receiver_is_called_at_once_unless_the_pager_changes_too(routes, called_s):
    pagers = "".join(f"  - {route[:-1]}, matchers: [host=a], continue: true}}\n" for route in routes)
    config = TWO_ESCALATIONS.replace("  - {receiver: pager, continue: true}\n", pagers).replace(
        "receivers:\n", 'receivers:\n- {name: abroad, webhook_configs: [{url: "http://abroad/"}]}\n'
    )
    config = config.replace(
        "time_intervals: [{name",
        "time_intervals: [{name: holiday, time_intervals: [{months: [may]}]}, "
        '{name: late, time_intervals: [{times: [{start_time: "09:00", end_time: "20:00"}]}]}, {name',
    )
    with Nodes(config, 1, "pager abroad lead night", TWO_AGES) as nodes:
        nodes.post(A, ends_in_s=9000)
        nodes.until(NIGHT_S + 1500)
        assert got(nodes, "night") == [(NIGHT_S + called_s, 1, 0)]


@pytest.mark.parametrize(
    ("config", "receiver", "min_age_s"),
    [
        (TWO_ESCALATIONS, "night", 1200),
        (SHIFTS.replace("lead, mute", "lead, group_by: [host], mute"), "lead", 900),
    ],
    ids=["another receiver", "other groups"],
)
def test_the_night_does_not_count_a_silence_of_the_morning_that_the_node_has_forgotten(
    config, receiver, min_age_s
):
    extra = TWO_AGES if receiver == "night" else EXTRA
    with Nodes(config.replace("09:00", "11:00"), 1, "pager lead night", extra) as nodes:
        nodes.silence("host=a", for_s=3600)
        nodes.post(A, ends_in_s=20_000)
        nodes.until(3600)
        nodes.silence("host=a", for_s=8400)
        nodes.until(14_000)
        assert got(nodes, receiver) == [(pytest.approx(12_000 + min_age_s, abs=1), 1, 0)]


@pytest.mark.parametrize(
    ("begin_s", "silenced_s", "called_s", "chat"),
    [
        (100, 1, NIGHT_S + 1200, ""),
        (NIGHT_S - 600, 1, NIGHT_S + 600, "  - {receiver: chat, continue: true}\n"),
        (100, NIGHT_S - 630, NIGHT_S + 600, ""),
    ],
    ids=["old", "young, beside a chat", "silenced"],
)
def test_the_next_region_takes_over_only_the_age_of_a_young_alert(chat, begin_s, silenced_s, called_s):
    pagers = (
        chat
        + """\
  - {receiver: pager, continue: true, active_time_intervals: [day]}
  - {receiver: abroad, continue: true, mute_time_intervals: [day]}
"""
    )
    more = """\
- {name: abroad, webhook_configs: [{url: "http://abroad/"}]}
- {name: chat, webhook_configs: [{url: "http://chat/"}]}
"""
    config = TWO_ESCALATIONS.replace("  - {receiver: pager, continue: true}\n", pagers)
    with Nodes(
        config.replace("receivers:\n", f"receivers:\n{more}"), 1, "pager abroad chat lead night", TWO_AGES
    ) as nodes:
        nodes.silence("host=a", for_s=silenced_s)
        nodes.until(begin_s)
        nodes.post(A, ends_in_s=9000)
        nodes.until(NIGHT_S + 1500)
        assert got(nodes, "night") == [(pytest.approx(called_s, abs=1), 1, 0)]


def test_an_alert_that_the_last_escalation_receiver_never_got_does_not_wait_for_the_next_pager():
    chats = """\
  - {receiver: pager, continue: true, active_time_intervals: [day]}
  - {receiver: abroad, continue: true, mute_time_intervals: [day]}
"""
    config = TWO_ESCALATIONS.replace("  - {receiver: pager, continue: true}\n", chats).replace(
        "receivers:\n", 'receivers:\n- {name: abroad, webhook_configs: [{url: "http://abroad/"}]}\n'
    )
    with Nodes(config, 1, "pager abroad lead night", TWO_AGES.replace("20m", "15m")) as nodes:
        nodes.until(NIGHT_S - 1000)
        nodes.post(A, ends_in_s=870)
        nodes.until(NIGHT_S + 30)
        nodes.post(A)
        nodes.until(NIGHT_S + 1500)
        assert (got(nodes), got(nodes, "night")) == ([], [(NIGHT_S + 60, 1, 0)])


def test_a_pager_with_other_matchers_at_night_is_the_same_pager():
    pagers = """\
  - {receiver: pager, continue: true, active_time_intervals: [day]}
  - {receiver: pager, continue: true, mute_time_intervals: [day], matchers: [host=a]}
"""
    config = TWO_ESCALATIONS.replace("  - {receiver: pager, continue: true}\n", pagers)
    with Nodes(config, 1, "pager lead night", TWO_AGES) as nodes:
        nodes.post(A, ends_in_s=9000)
        nodes.until(NIGHT_S + 1500)
        assert got(nodes, "night") == [(NIGHT_S, 1, 0)]


def test_the_summary_says_before_the_change_when_the_escalation_receiver_of_the_night_is_called():
    with Nodes(TWO_ESCALATIONS, 1, "pager lead night", TWO_AGES) as nodes:
        nodes.until(NIGHT_S - 600)
        nodes.post(A, ends_in_s=9000)
        nodes.pass_s(100)

        def called_at():
            groups = nodes.get("alerts/groups/summary?acknowledged=true")["groups"]
            return next(one["escalation"]["at"] for one in groups if one["receiver"]["name"] == "night")

        assert called_at().startswith("2027-01-15T09:10:00")
        acknowledge(nodes)
        assert called_at() is None or called_at() > "2027-01-15T13:00"
