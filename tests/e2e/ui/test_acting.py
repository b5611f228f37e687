"""The link of a notification leads to its own problem, where the person on call can act."""

import re
from datetime import UTC, datetime, timedelta
from typing import Any

from playwright.sync_api import Page, Route, expect

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.model.labels import make_labels
from tests.e2e.api import alert, call, ended, matcher, silence
from tests.support.waiting import eventually

from .accessibility import AXE, faults
from .conftest import Visitor
from .installation import SINK, Installation
from .slow_answers import hold

CONFIG = f"""
route:
  receiver: chat
  group_by: [case]
  group_wait: 0s
  group_interval: 1s
  routes:
  - {{matchers: [case=routed, host=db1], receiver: pager, continue: true}}
  - {{matchers: [case=routed]}}
  - {{matchers: [case=worse], group_by: [case, severity]}}
  - {{matchers: [host=~"db.*", severity!=minor], receiver: pager, continue: true}}
  - {{matchers: [host=~"db.*"], receiver: chat}}
receivers:
- {{name: pager, webhook_configs: [{{url: "{SINK}"}}]}}
- {{name: chat, webhook_configs: [{{url: "{SINK}"}}]}}
inhibit_rules:
- {{source_matchers: [case=cause], target_matchers: [case=effect], equal: [host]}}
"""


def notified(nodes: Installation, case: str, *hosts: str) -> list[dict[str, Any]]:
    alerts = [alert(case, host=host) for host in hosts]
    nodes.post_alerts(alerts)
    eventually(
        lambda: {message.body["receiver"] for message in nodes.sink.of(case)} == {"pager", "chat"},
        "both receivers are notified",
    )
    return alerts


def follow_link(page: Page, nodes: Installation, case: str, query: str = "receiver=pager") -> None:
    if page.url != "about:blank":
        page.goto("about:blank")
    page.goto(f"{nodes.url}/#/group?{query}&filter=case%3D%22{case}%22%2C&acknowledge=true")
    page.evaluate("localStorage.setItem('defaultCreator', 'ada')")


def silences_of(nodes: Installation, case: str) -> list[Any]:
    return [silence for silence in nodes[1].api.silences().values() if case in str(silence["matchers"])]


def assert_accessible(page: Page) -> None:
    for scheme in ("light", "dark") if AXE.exists() else ():
        page.emulate_media(color_scheme=scheme)
        assert faults(page) == []


def test_the_link_of_a_resolved_group_neither_shows_nor_silences_the_alerts_of_another_team(
    installation: Installation, page: Page
) -> None:
    *of_db, _ = notified(installation, "teams", "db1", "db2", "web1")
    fingerprints = {listed["labels"]["host"]: listed["fingerprint"] for listed in installation.api.alerts()}
    installation.post_alerts(list(map(ended, of_db)))
    for query in ("receiver=pager", f"receiver=chat&search={fingerprints['db1']}"):
        follow_link(page, installation, "teams", query)
        expect(page.get_by_role("heading", name="Resolved at")).to_be_visible()
        for receiver in ("pager", "chat"):
            expect(page.locator(".history")).to_contain_text(f"{receiver}/webhook[0] was notified")
        expect(page.locator(".view")).to_contain_text("on other routes: 1 alert")
        expect(page.locator(".view")).not_to_contain_text("web1")
    page.get_by_role("link", name="Silence…").click()
    expect(page.get_by_role("button", name='Without host=~"db1|db2"')).to_be_visible()


def test_a_problem_is_acknowledged_in_a_gap_of_its_alert(installation: Installation, page: Page) -> None:
    installation.post_alerts(list(map(ended, notified(installation, "flapping", "db1"))))
    follow_link(page, installation, "flapping")
    page.get_by_role("button", name="Acknowledge the problem").click()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")
    assert_accessible(page)
    page.get_by_role("button", name="Take back").click()
    page.get_by_role("button", name="Acknowledge the problem").click()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")
    installation.post_alerts([alert("flapping", host="db1")])
    expect(page.get_by_role("heading", name="DemoDown")).to_be_visible()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")


def test_a_comment_and_a_deadline_added_afterwards_acknowledge_no_further_alert(
    installation: Installation, page: Page
) -> None:
    notified(installation, "amended", "db1")
    follow_link(page, installation, "amended")
    page.get_by_role("button", name="Acknowledge").click()
    page.locator("#notices").get_by_role("button", name="Comment or deadline").click()
    (before,) = silences_of(installation, "amended")
    installation.post_alerts([alert("amended", host="db2")])
    page.get_by_label("Comment", exact=True).fill("Failing over")
    page.get_by_label("Another deadline").fill("soon")
    page.keyboard.press("Enter")
    expect(page.locator("dialog .problem")).to_contain_text('"soon"')
    assert_accessible(page)
    page.get_by_role("button", name="8h").click()
    page.get_by_role("button", name="Save").click()
    expect(page.locator("#notices")).to_contain_text("Saved")
    (after,) = silences_of(installation, "amended")
    assert (after["comment"], after["annotations"]) == ("Failing over", before["annotations"])
    assert datetime.fromisoformat(after["endsAt"]) > datetime.now(UTC) + timedelta(hours=7)
    expect(page.get_by_role("button", name="Acknowledge 1 alert")).to_be_visible()


def test_a_deadline_that_is_changed_while_the_node_reads_it_is_neither_shown_nor_saved(
    installation: Installation, page: Page
) -> None:
    notified(installation, "retyped", "db1")
    follow_link(page, installation, "retyped")
    page.get_by_role("button", name="Acknowledge").click()
    page.locator("#notices").get_by_role("button", name="Comment or deadline").click()
    before = silences_of(installation, "retyped")
    release = hold(page, "**/api/v2/time?text=8h&*")
    page.get_by_role("button", name="8h").click()
    page.get_by_role("button", name="Save").click()
    page.get_by_label("Another deadline").fill("soon")
    expect(page.locator("dialog .facts")).to_have_text("Write a duration or a time.")
    release()
    expect(page.locator("dialog .problem")).to_contain_text("changed meanwhile")
    expect(page.locator("dialog .facts")).to_have_text("Write a duration or a time.")
    assert silences_of(installation, "retyped") == before


def test_a_comment_does_not_bring_back_what_a_colleague_has_taken_back(
    installation: Installation, visitor: Visitor
) -> None:
    page = visitor.open()  # The browser logs the refusal as an error.
    notified(installation, "withdrawn", "db1")
    follow_link(page, installation, "withdrawn")
    page.get_by_role("button", name="Acknowledge").click()
    page.locator(".notes").get_by_role("button", name="Comment").click()
    page.get_by_label("Comment", exact=True).fill("Too late")
    installation[1].api.expire_silence(silences_of(installation, "withdrawn")[0]["id"])
    page.keyboard.press("Enter")
    expect(page.locator("dialog .overtaken")).to_contain_text("It was taken back meanwhile")
    assert [one["status"]["state"] for one in silences_of(installation, "withdrawn")] == ["expired"]


def test_a_comment_of_a_colleague_says_whose_it_is(installation: Installation, page: Page) -> None:
    notified(installation, "signed", "db1")
    follow_link(page, installation, "signed")
    page.get_by_role("button", name="Acknowledge").click()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")
    page.evaluate("localStorage.setItem('defaultCreator', 'bob')")
    page.locator(".notes").get_by_role("button", name="Comment").press("Enter")
    page.get_by_label("Comment", exact=True).fill("Me too")
    page.keyboard.press("Enter")
    expect(page.locator(".notes")).to_contain_text("Me too (comment by bob)")


def test_a_group_tells_of_all_receivers_and_not_of_reloads(installation: Installation, page: Page) -> None:
    notified(installation, "story", "db1")
    installation.reload(CONFIG)
    follow_link(page, installation, "story", "receiver=chat")
    for part in (".notes", ".deliveries table", ".explanation", ".history"):
        expect(page.locator(part)).to_contain_text(re.compile("pager.*chat|chat.*pager"))
    expect(page.locator(".history")).not_to_contain_text("configuration")
    assert_accessible(page)


def test_inhibiting_alerts_of_one_name_are_told_apart(installation: Installation, page: Page) -> None:
    installation.post_alerts([alert(case, host=host) for case in ("cause", "effect") for host in "abc"])
    follow_link(page, installation, "effect", "receiver=chat")
    expect(page.locator(".by")).to_contain_text("inhibited by DemoDown (a, b, c)")
    page.locator(".by").get_by_role("link", name="b").click()
    expect(page.locator(".row")).to_contain_text("cause")


def shared_by_teams(nodes: Installation, case: str) -> tuple[dict[str, Any], str]:
    """Fire an alert of team a and one of team b in one group. Return the first, and the query of its link."""
    alerts = [alert(case, team=team) for team in "ab"]
    nodes.post_alerts(alerts)
    fingerprint, *_ = eventually(
        lambda: [
            sent["fingerprint"]
            for message in nodes.sink.of(case)
            for sent in message.body["alerts"]
            if sent["labels"]["team"] == "a"
        ],
        "team a is notified",
    )
    return alerts[0], f"receiver=chat&search={fingerprint}"


def acknowledged_teams(nodes: Installation, case: str) -> list[str]:
    silences = eventually(lambda: silences_of(nodes, case), "the acknowledgement has arrived")
    return [
        matcher["value"]
        for silence in silences
        for matcher in silence["matchers"]
        if matcher["name"] == "team"
    ]


def test_in_a_shared_group_the_alert_of_a_link_is_acknowledged_alone_in_its_gap(
    installation: Installation, page: Page
) -> None:
    linked, query = shared_by_teams(installation, "sibling")
    follow_link(page, installation, "sibling", query)
    expect(page.get_by_role("button", name="Acknowledge 2 alerts")).to_be_focused()
    installation.post_alerts([ended(linked)])
    for _ in ("while it is open", "when it is opened"):
        expect(page.get_by_role("button", name="Acknowledge 1 other alert")).to_be_visible()
        expect(page.locator(".of-link")).to_contain_text("Resolved at")
        expect(page.locator("button:focus")).to_have_count(0)
        page.reload()
    page.get_by_role("button", name="Acknowledge this alert").click()
    expect(page.locator(".of-link")).to_contain_text("Acknowledged by ada")
    assert acknowledged_teams(installation, "sibling") == ["a"]
    assert_accessible(page)
    page.get_by_role("button", name="Acknowledge 1 other alert").click()
    expect(page.locator(".notes .acknowledged")).to_be_visible()
    page.locator(".of-link").get_by_role("button", name="Take back").press("Enter")
    page.get_by_role("button", name="Acknowledge this alert").press("Enter")
    expect(page.locator(".of-link")).to_contain_text("Acknowledged by ada")
    page.locator(".of-link").get_by_role("link", name="Silence…").click()
    expect(page.get_by_role("button", name='Without team="a"')).to_be_visible()


def test_a_shared_group_is_not_taken_for_an_alert_that_no_history_knows(
    installation: Installation, page: Page
) -> None:
    shared_by_teams(installation, "unknown")
    follow_link(page, installation, "unknown", "receiver=chat&search=0123456789abcdef")
    expect(page.locator(".part")).to_contain_text("may be another team's")
    expect(page.locator(".history")).to_be_visible()
    expect(page.locator("button:focus, .of-link button")).to_have_count(0)
    installation.post_alerts([ended(alert("unknown", team=team)) for team in "ab"])
    expect(page.get_by_role("heading", name="Resolved at")).to_be_visible()
    page.reload()
    expect(page.locator(".part")).to_contain_text("not found among these")
    expect(page.locator(".history")).to_be_visible()
    expect(page.locator("button:focus")).to_have_count(0)


def without_history(page: Page) -> None:
    """Have the node answer as one that knows only the alerts which the page names."""

    def fate(route: Route) -> None:
        answer = route.fetch().json() | {"end": None, "unread": "the history is off"}
        is_named = re.search("only=|also=", route.request.url)
        route.fulfill(json=answer if is_named else answer | {"alerts": [], "isInGap": False})

    page.route("**/history?*", lambda route: route.fulfill(json={"entries": [], "next": None}))
    page.route("**/fate?*", fate)


def test_a_relapse_without_a_history_is_no_change_of_the_routes(
    installation: Installation, page: Page
) -> None:
    linked, query = shared_by_teams(installation, "relapse")
    installation.post_alerts([ended(linked), ended(alert("relapse", team="b"))])
    without_history(page)
    follow_link(page, installation, "relapse", query)
    expect(page.get_by_role("heading", name="Not known to be resolved")).to_be_visible()
    installation.post_alerts([alert("relapse", team="a")])
    expect(page.get_by_role("heading", name="DemoDown")).to_be_visible()
    expect(page.locator(".moved")).to_have_count(0)
    page.unroute_all(behavior="wait")


def test_a_shared_group_names_its_teams_and_a_filter_narrows_its_buttons(
    installation: Installation, page: Page
) -> None:
    page.set_viewport_size({"width": 390, "height": 844})
    follow_link(page, installation, "narrowed", shared_by_teams(installation, "narrowed")[1])
    expect(page.locator(".whose")).to_have_text("These are alerts of team a, b.")
    expect(page.locator(".deliveries:below(.listed)")).to_be_visible()
    page.locator(".whose").get_by_role("link", name="b").click()
    expect(page.locator(".part")).to_contain_text("The group has 1 more")
    page.get_by_role("button", name="Acknowledge 1 alert").click()
    assert acknowledged_teams(installation, "narrowed") == ["b"]
    page.get_by_role("button", name='Without team="b"').press("Enter")
    expect(page.get_by_role("link", name="Silence 2 alerts…")).to_be_visible()
    page.goto(page.url.partition("?")[0] + "?search=narrowed")
    expect(page.locator(".silencing")).to_have_text("Silence…")


def test_a_storm_does_not_ask_a_slow_history_again(installation: Installation, page: Page) -> None:
    held: list[Route] = []
    notified(installation, "storm", "db1")
    # After four seconds the page tries another node, and a busy machine takes that long for this test.
    page.add_init_script(
        "const every = setInterval; setInterval = (call, ms) => ms === 4000 ? 0 : every(call, ms)"
    )
    page.route(re.compile(r"/history\?.*group="), lambda route, _: held.append(route))
    follow_link(page, installation, "storm")
    expect(page.locator(".deliveries table")).to_be_visible()
    for count in (2, 3):
        installation.post_alerts([alert("storm", host=f"db{count}")])
        expect(page.locator(".about .facts")).to_contain_text(f"{count} alerts since")
    assert len(held) == 2  # One is for the entries, and one for the last day.
    page.goto("about:blank")
    for route in held:
        route.abort()


def test_the_history_says_why_a_noisy_alert_has_not_fired(installation: Installation, page: Page) -> None:
    older = {"noisiest": [{"alertname": "Old", "fired": 0, "alerts": 0, "notifications": 6}]}
    page.route("**/history/counts?*", lambda route: route.fulfill(json=route.fetch().json() | older))
    page.goto(f"{installation.url}/#/history")
    expect(page.get_by_text("Alerts that fired 0 times began before")).to_be_visible()
    page.unroute_all(behavior="wait")


def test_the_link_of_a_pager_leads_on_to_the_alerts_that_only_the_channel_gets(
    installation: Installation, page: Page
) -> None:
    installation.post_alerts([alert("wider", host="db1"), alert("wider", host="db2", severity="minor")])
    follow_link(page, installation, "wider")
    expect(page.locator(".view")).to_contain_text("also has 1 alert that pager does not get")
    page.get_by_role("link", name="Open the whole problem").click()
    expect(page.get_by_role("button", name="Acknowledge 2 alerts")).to_be_visible()


def test_a_click_does_not_acknowledge_a_row_that_has_just_moved_under_the_mouse(
    installation: Installation, page: Page
) -> None:
    # Time advances only when it is read, so that a busy machine does not delay the click.
    page.add_init_script("let ticks = 0; performance.now = () => ++ticks / 1000")
    installation.post_alerts([alert("moving-a", severity="warning")])
    page.goto(f"{installation.url}/#/alerts?search=moving")
    page.locator(".acknowledge").hover()
    page.evaluate("import('./page/alerts/moving_rows.js').then(() => {})")
    installation.post_alerts([alert("moving-b", severity="critical")])
    expect(page.locator(".row")).to_have_count(2)
    page.mouse.down()
    page.mouse.up()
    expect(page.locator("#notices")).to_contain_text("the rows have just moved")


def test_a_gap_of_two_teams_puts_no_button_in_focus_and_a_large_one_is_silenced_whole(
    installation: Installation, page: Page
) -> None:
    alerts = [alert("gaps", host=f"web{number}", team="ab"[number % 2]) for number in range(130)]
    installation.post_alerts(alerts)
    eventually(lambda: installation.sink.of("gaps"), "the chat is notified")
    follow_link(page, installation, "gaps", "receiver=chat")
    expect(page.locator(".acknowledge")).to_be_visible()
    installation.post_alerts(list(map(ended, alerts)))
    expect(page.get_by_role("button", name="Acknowledge all of these")).not_to_be_focused()
    expect(page.get_by_role("link", name="Silence…")).not_to_have_attribute("href", re.compile("host"))


def test_without_a_history_the_alert_of_a_link_is_still_acknowledged_in_its_gap(
    installation: Installation, visitor: Visitor
) -> None:
    page = visitor.open()
    linked, query = shared_by_teams(installation, "unrecorded")
    installation.post_alerts([ended(linked), ended(alert("unrecorded", team="b"))])
    without_history(page)
    follow_link(page, installation, "unrecorded", query)
    page.get_by_role("button", name="Acknowledge the alert of your link").click()
    expect(page.locator(".notes")).to_contain_text("Acknowledged by ada")
    assert acknowledged_teams(installation, "unrecorded") == ["a"]
    page.get_by_role("button", name="Take back").press("Enter")
    expect(page.locator(".notes")).to_have_count(0)
    page.unroute_all(behavior="wait")


def test_a_link_whose_host_has_recovered_acknowledges_it_and_the_other_hosts_with_one_tap(
    installation: Installation, page: Page
) -> None:
    recovered, *_ = notified(installation, "hosts", "db1", "db2", "db3")
    installation.post_alerts([ended(recovered)])
    fingerprint = label_fingerprint(make_labels(recovered["labels"]))
    follow_link(page, installation, "hosts", f"receiver=pager&search={fingerprint:016x}")
    expect(page.locator(".of-link")).to_contain_text("Resolved at")
    page.reload()
    expect(page.get_by_role("button", name="Acknowledge 2 alerts")).to_be_focused()
    expect(page.locator(".view")).not_to_contain_text("another team")
    page.keyboard.press("Enter")
    expect(page.locator("#notices")).to_contain_text(
        re.compile("Acknowledged 3 alerts.*includes 1 alert not firing")
    )
    expect(page.locator(".of-link")).to_contain_text("Acknowledged by ada")


def test_in_a_gap_the_rest_of_a_partly_acknowledged_problem_can_be_acknowledged(
    installation: Installation, page: Page
) -> None:
    alerts = notified(installation, "partly", "db1", "db2")
    address = f"{installation.url}/api/v2/acknowledgements?filter=case%3Dpartly&filter=host%3Ddb1"
    assert call("POST", address, {"createdBy": "bo"})[0] == 200
    installation.post_alerts(list(map(ended, alerts)))
    follow_link(page, installation, "partly")
    expect(page.locator(".notes")).to_contain_text("Partly acknowledged by bo")
    page.get_by_role("button", name="Acknowledge the rest").click()
    expect(page.locator(".view")).to_contain_text("Its repeats and escalation wait")
    expect(page.locator(".notes")).to_have_count(2)


def test_a_row_shows_that_its_alerts_are_of_several_teams(installation: Installation, page: Page) -> None:
    installation.post_alerts([alert("mixed", team=team, host=f"web-{team}") for team in "ab"])
    page.goto(f"{installation.url}/#/alerts?filter=case%3Dmixed")
    expect(page.locator(".row .labels")).to_contain_text(re.compile(r"team [ab].*\+ more.*web-a"))


def test_a_comment_stays_in_its_row_when_a_further_host_is_acknowledged(
    installation: Installation, page: Page
) -> None:
    notified(installation, "grown", "db1", "db2")
    for host, wish in {
        "db1": {"createdBy": "bo", "comment": "Failing over"},
        "db2": {"createdBy": "cy"},
    }.items():
        address = f"{installation.url}/api/v2/acknowledgements?filter=case%3Dgrown&filter=host%3D{host}"
        assert call("POST", address, wish)[0] == 200
    page.goto(f"{installation.url}/#/alerts?filter=case%3Dgrown")
    expect(page.locator(".notes")).to_contain_text("Acknowledged by bo, cy. bo: Failing over")


def test_rows_of_one_name_show_their_teams_before_their_pods(installation: Installation, page: Page) -> None:
    owners = (("a", "db1"), ("b", "web1"))
    installation.post_alerts(
        [alert("owners", team=team, host=host, pod=pod * 40) for team, host in owners for pod in "xy"]
    )
    page.goto(f"{installation.url}/#/alerts?filter=case%3Downers")
    expect(page.locator(".row .labels")).to_contain_text([re.compile("team [ab]")] * 2)


def test_a_row_says_that_it_lacks_the_environment_of_all_the_others(
    installation: Installation, page: Page
) -> None:
    staged = [alert(f"lacking{number}", env="staging") for number in range(4)]
    installation.post_alerts([*staged, alert("lacking")])
    page.goto(f"{installation.url}/#/alerts?search=lacking&fold=false")
    expect(page.locator(".context")).to_contain_text("Mostly env=staging")
    expect(page.locator(".row", has_text="no env")).to_have_count(1)


def test_a_row_does_not_acknowledge_the_heartbeat_that_it_hides(
    installation: Installation, visitor: Visitor
) -> None:
    installation.post_alerts([alert("beating"), alert("beating", alertname="Watchdog")])
    page = visitor.open(f"{installation.url}/#/alerts?filter=case%3Dbeating")
    page.evaluate("localStorage.setItem('defaultCreator', 'ada')")
    page.locator(".acknowledge").press("Enter")
    expect(page.locator("#notices")).to_contain_text("Acknowledged 1 alert of DemoDown")


def test_an_open_view_names_all_teams_whose_alerts_have_left_it_one_by_one(
    installation: Installation, page: Page
) -> None:
    linked, query = shared_by_teams(installation, "leaving")
    follow_link(page, installation, "leaving", query)
    expect(page.locator(".whose")).to_be_visible()
    installation.post_alerts([ended(alert("leaving", team="b"))])
    expect(page.locator(".whose")).to_have_count(0)
    installation.post_alerts([ended(linked)])
    expect(page.get_by_role("button", name="Acknowledge all of these")).to_be_visible()
    expect(page.locator(".whose")).to_have_text("These are alerts of team a, b.")


def test_a_comment_is_for_all_acknowledgements_of_a_row(installation: Installation, page: Page) -> None:
    installation.post_alerts([alert("dozen", alertname=f"Name{number}") for number in range(12)])
    follow_link(page, installation, "dozen", "receiver=chat")
    page.get_by_role("button", name="Acknowledge 12 alerts").press("Enter")
    page.get_by_role("button", name="Comment…").press("Enter")
    expect(page.get_by_role("dialog")).to_contain_text("12 alerts acknowledged by ada")


def test_the_link_of_a_warning_that_has_become_critical_leads_on(
    installation: Installation, page: Page
) -> None:
    installation.post_alerts([warning := alert("worse", severity="warning")])
    installation.sink.wait_for("worse")
    installation.post_alerts([ended(warning), alert("worse", severity="critical")])
    history = (
        f"{installation.url}/api/v2/history?filter=case%3Dworse&filter=severity%3Dwarning&event=notified"
    )
    eventually(lambda: "worse" in call("GET", history)[1], "the history has the notification")
    page.goto(f"{installation.url}/#/group?receiver=chat&filter=case%3Dworse%2Cseverity%3Dwarning")
    expect(page.locator(".view")).to_contain_text("but for the severity: 1 alert, critical")


def test_a_host_that_other_receivers_get_is_no_part_of_the_problem_of_a_link(
    installation: Installation, page: Page
) -> None:
    recovered, _ = notified(installation, "routed", "db1", "web1")
    installation.post_alerts([ended(recovered)])
    fingerprint = label_fingerprint(make_labels(recovered["labels"]))
    follow_link(page, installation, "routed", f"receiver=chat&search={fingerprint:016x}")
    expect(page.locator(".of-link")).to_contain_text("Resolved at")
    expect(page.locator(".part")).to_contain_text("may be another team's")


def test_a_search_for_silenced_alerts_shows_them_in_place_of_the_active_ones_of_their_row(
    installation: Installation, page: Page
) -> None:
    installation.post_alerts([alert("half", host=host) for host in ("loud", "hushed")])
    installation.api.add_silence(silence(matcher("host", "hushed")))
    page.goto(f"{installation.url}/#/alerts?filter=case%3Dhalf&search=@state=silenced")
    expect(page.locator(".row .count")).to_have_text("1 silenced")
    expect(page.locator(".row")).not_to_contain_text("loud")
    expect(page.locator(".total")).to_have_count(2)


def test_in_a_gap_the_link_says_that_its_alerts_are_silenced(installation: Installation, page: Page) -> None:
    installation.post_alerts(list(map(ended, notified(installation, "stilled", "db1", "db2"))))
    own = matcher("alertname", "DemoDown"), matcher("case", "stilled")
    installation.api.add_silence(silence(*own, matcher("host", "db1")))
    follow_link(page, installation, "stilled")
    expect(page.get_by_role("button", name="Acknowledge the problem")).to_be_visible()
    installation.api.add_silence(silence(*own, matcher("host", "db1|db2", is_regex=True)))
    expect(page.locator(".about")).to_contain_text("Silenced by night watch until")
    expect(page.locator(".acknowledge")).to_have_count(0)


def test_another_teams_alert_that_comes_while_one_types_a_name_is_not_acknowledged(
    installation: Installation, page: Page
) -> None:
    installation.post_alerts([alert("typing", team="a")])
    page.goto(f"{installation.url}/#/alerts?filter=case%3Dtyping")
    page.locator(".acknowledge").press("Enter")
    page.get_by_label("Your name").fill("ada")
    installation.post_alerts([alert("typing", team="b")])
    page.keyboard.press("Enter")
    assert acknowledged_teams(installation, "typing") == ["a"]
