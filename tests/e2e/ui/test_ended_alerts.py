"""Somebody who was not paged finds the alert after its end, and reads why."""

import json
import re

from playwright.sync_api import Locator, Page, expect

from tests.e2e.api import alert, call, ended, matcher, silence
from tests.e2e.ui.accessibility import faults
from tests.e2e.ui.conftest import Visitor
from tests.e2e.ui.installation import Installation
from tests.e2e.ui.single_nodes import await_answer, start
from tests.support.programs import Programs
from tests.support.waiting import eventually


def fire_and_end(installation: Installation, case: str, *hosts: str) -> str:
    """Gives the id of the group, whose alerts were silenced throughout."""
    installation.post_silence(silence(matcher("case", case)))
    alerts = [alert(case, host=host) for host in hosts]
    installation.post_alerts(alerts)
    summary = f"{installation.url}/api/v2/alerts/groups/summary?filter=case={case}"
    eventually(lambda: json.loads(call("GET", summary)[1])["groups"], "the alerts have a group")
    (group,) = json.loads(call("GET", summary)[1])["groups"]
    history = f"{installation.url}/api/v2/history?event=fired&filter=case={case}"
    eventually(lambda: json.loads(call("GET", history)[1])["entries"], "the history has their start")
    installation.post_alerts(list(map(ended, alerts)))
    return group["id"]


def why(place: Locator) -> Locator:
    """Open the first Why, and give its sentences."""
    place.get_by_text("Why", exact=True).first.click()
    return place.locator(".why li")


def test_a_search_without_a_firing_match_has_the_ended_alerts_and_the_nodes_answer(
    installation: Installation, page: Page
) -> None:
    fire_and_end(installation, "backup", "db1", "db2")
    rows = page.locator(".ended-alerts .entries > li")
    page.goto(f"{installation.url}/#/alerts?filter=case%3Dbackup")
    expect(rows).to_have_count(2)
    page.goto(f"{installation.url}/#/alerts")
    page.get_by_label("Filter").fill("DB2")
    expect(rows).to_have_text([re.compile("DemoDown ended.*db2")])
    page.get_by_label("Filter").blur()
    sentences = why(rows)
    explain = f"{installation.url}/api/v2/explain?filter=case=backup&filter=host=db2"
    expect(sentences).to_have_count(len(json.loads(call("GET", explain)[1])["alerts"][0]["sentences"]))
    expect(rows).to_contain_text(re.compile("Nobody was notified.*Resolved by its sender at"))
    assert faults(page) == []
    page.get_by_label("Filter").fill("db3")
    expect(page.locator(".ended-alerts")).to_contain_text("none that matches this. The history begins at")
    page.get_by_label("Filter").fill("db2")
    expect(rows).to_have_count(1)
    installation.post_alerts([alert("backup", host="db2")])
    expect(page.locator(".ended-alerts")).to_be_hidden()


def test_an_ended_group_and_an_end_in_a_history_have_why(installation: Installation, page: Page) -> None:
    group = fire_and_end(installation, "cron", "web1", "web2")
    # Until a flush has recorded the cause, a young history may have to say that it does not know.
    causes = f"{installation.url}/api/v2/history?event=unannounced&filter=case=cron"
    eventually(lambda: json.loads(call("GET", causes)[1])["entries"], "the history has why nobody got them")
    page.goto(f"{installation.url}/#/group/{group}")
    expect(page.get_by_role("heading", level=1)).to_contain_text("Resolved at")
    for part in (page.locator(".about"), page.locator(".history")):
        expect(why(part).filter(has_text="Nobody was notified").first).to_be_visible()
    assert faults(page) == []
    installation.post_alerts([alert("cron", host="web1"), alert("cron", host="web2")])
    page.goto(f"{installation.url}/#/history?filter=case%3Dcron")
    why(page.locator(".entries"))
    expect(page.locator(".entries")).to_contain_text(re.compile("Nobody was notified.*It fired again at"))


def test_a_search_admits_that_there_is_no_history(programs: Programs, visitor: Visitor) -> None:
    node = start(programs, "--history.size=0")
    await_answer(f"{node.api.base_url}/-/ready")
    page = visitor.open(f"{node.api.base_url}/#/alerts?search=db1")
    expect(page.locator(".ended-alerts")).to_contain_text("has ended: the history is switched off")


def test_a_search_names_the_member_that_cannot_be_asked(installation: Installation, visitor: Visitor) -> None:
    """This test comes last, as it leaves a node dead."""
    installation[2].kill()
    page = visitor.open(f"{installation.url}/#/alerts?search=db9")
    expect(page.locator(".ended-alerts")).to_contain_text("am-2 could not be asked")
