"""What a list or a group shows is what its buttons and its address mean, also for a colleague at another node."""

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.e2e.api import alert, matcher, silence
from tests.support.waiting import PATIENCE_S, eventually

from .conftest import PHONE
from .installation import PATIENT, Installation
from .layout import LAPTOP
from .opening import go, wait_for_rules
from .slow_answers import hold

CONFIG = "route: {receiver: people, group_by: [alertname, namespace]}\nreceivers: [{name: people}]\n"
EXTRA = json.dumps(
    {
        "access": {
            "proxy": {"from": ["127.0.0.1"], "user_header": "X-User", "groups_header": "X-Groups"},
            "rules": [
                {
                    "from": ["127.0.0.1"],
                    "may": ["health", "metrics", "reload", "send", "read", "silence", "name_author"],
                },
                {"groups": ["sre"], "may": ["read", "silence"]},
                *(
                    {"groups": [team], "may": ["read", "silence"], "only": {"team": team}}
                    for team in ("db", "web")
                ),
            ],
        }
    }
)
FLAGS = [*PATIENT, "--cluster.trust-network"]
WALL = {"width": 1920, "height": 1080}
REFUSAL = "Nothing is done, because the alerts of your search are not shown yet."
BROKEN_WORDS = """(tabs) => tabs.filter((tab) => {
  const range = document.createRange();
  range.selectNodeContents(tab);
  const lines = new Set([...range.getClientRects()].map(({ y }) => y));
  return lines.size > 1 || tab.getBoundingClientRect().right > innerWidth;
}).map((tab) => tab.textContent)"""


class People:
    """Each has a browser of their own, and looks at another node than the one before."""

    def __init__(self, browser: Browser, nodes: Installation) -> None:
        self._browser, self._nodes = browser, nodes
        self.pages: list[Page] = []
        self.errors: list[str] = []

    def open(self, address: str, screen: dict[str, int], team: str = "") -> Page:
        headers = {"X-User": f"of-{team}", "X-Groups": team} if team else {}
        context = self._browser.new_context(viewport=screen, locale="en-GB", extra_http_headers=headers)
        context.set_default_timeout(PATIENCE_S * 1000)
        page = context.new_page()
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        self.pages.append(page)
        page.goto(f"{self._nodes[len(self.pages) % 3].api.base_url}/#{address.partition('#')[2]}")
        wait_for_rules(page)
        return page


@pytest.fixture
def people(browser: Browser, installation: Installation) -> Iterator[People]:
    people = People(browser, installation)
    yield people
    for page in people.pages:
        page.unroute_all(behavior="wait")  # A request on its way through the test would fail a later one.
        page.context.close()
    assert people.errors == []


def labelled(name: str, **labels: str) -> dict[str, Any]:
    return alert(name) | {"labels": {"alertname": name, "severity": "warning", **labels}, "annotations": {}}


def hosts(name: str, **labels: str) -> list[dict[str, Any]]:
    """One group of twelve alerts, of which four have the word `sql`."""
    return [labelled(name, instance=f"{'sql' if n < 4 else 'app'}{n}", **labels) for n in range(12)]


def suppressed(nodes: Installation, name: str) -> list[str]:
    namesakes = (one for one in nodes.api.alerts() if one["labels"]["alertname"] == name)
    return sorted(one["labels"]["instance"] for one in namesakes if one["status"]["silencedBy"])


def row_of(page: Page, name: str) -> Locator:
    return page.locator(".row", has=page.locator(".open", has_text=name))


def test_a_word_typed_in_a_group_narrows_its_buttons_and_its_address_and_nothing_is_done_before_the_answer(
    installation: Installation, people: People
) -> None:
    installation.post_alerts(hosts("Typed"))
    phone = people.open("#/group?filter=alertname%3DTyped", PHONE, "sre")
    expect(phone.locator(".alerts tbody")).to_have_count(12)
    release = hold(phone, "**/*search=sql*")
    field = phone.get_by_label("Find alerts of this group")
    field.fill("sql")
    for name in ("Acknowledge 12 alerts", "Silence 12 alerts…"):
        phone.locator(".about").get_by_text(name).click()
        expect(phone.locator("#notices")).to_have_text(REFUSAL)
    release()
    expect(phone.locator(".alerts tbody")).to_have_count(4)
    field.fill("sqll")
    expect(phone.locator(".about")).to_contain_text("No alert matches your filter")
    expect(phone.locator(".about").locator(".acknowledge, .silencing")).to_have_count(0)
    field.fill("sql")
    phone.get_by_role("button", name="Acknowledge 4 alerts").click()
    expect(phone.locator("#notices")).to_contain_text("Acknowledged 4 alerts")
    eventually(
        lambda: suppressed(installation, "Typed") == ["sql0", "sql1", "sql2", "sql3"], "four are taken"
    )
    expect(field).to_have_value("sql")

    laptop = people.open(phone.url, LAPTOP, "sre")
    expect(laptop.locator(".alerts tbody")).to_have_count(4)
    laptop.get_by_role("button", name="Without sql").click()
    laptop.get_by_role("button", name="Acknowledge 8 alerts").click()
    eventually(lambda: len(suppressed(installation, "Typed")) == 12, "all are taken")
    field.fill("app")
    expect(phone.locator(".alerts tbody")).to_have_count(8)
    phone.get_by_role("button", name="Take back").click()
    expect(phone.locator("#notices")).to_contain_text("taken back")
    eventually(lambda: len(suppressed(installation, "Typed")) == 4, "eight are taken back")


def test_the_address_of_the_list_has_the_typed_word_and_the_team_that_it_started_with(
    installation: Installation, people: People
) -> None:
    installation.post_alerts([*hosts("OfDb", team="db"), *hosts("OfWeb", team="web")])
    laptop = people.open("#/alerts", LAPTOP, "db")
    expect(laptop.locator(".row strong")).to_have_text(["OfDb"])
    phone = people.open(laptop.url, PHONE, "web")
    expect(phone.locator(".row strong")).to_have_text(["OfDb"])

    release = hold(laptop, "**/*search=sql*")
    laptop.get_by_label("Filter", exact=True).fill("sql")
    laptop.get_by_role("button", name="Acknowledge").click()
    expect(laptop.locator("#notices")).to_have_text(REFUSAL)
    release()
    expect(laptop.locator(".row .count")).to_have_text(["4 alerts"])
    assert "search=sql" in (laptop.get_by_role("link", name="Wall").get_attribute("href") or "")
    phone.goto(phone.url.partition("#")[0] + "#" + laptop.url.partition("#")[2])
    expect(phone.locator(".row .count")).to_have_text(["4 alerts"])
    laptop.locator(".row .open").click()
    expect(laptop.get_by_role("button", name="Acknowledge 4 alerts")).to_be_visible()
    laptop.go_back()
    expect(laptop.locator(".row .count")).to_have_text(["4 alerts"])
    assert suppressed(installation, "OfDb") == []

    of_no_team = people.open("#/", LAPTOP, "sre")
    expect(of_no_team).to_have_url(re.compile("scope=all$"))


def test_a_bad_expression_leaves_each_search_field_with_its_text_and_the_focus(
    installation: Installation, people: People
) -> None:
    installation.post_alerts(hosts("Bad"))
    phone = people.open("#/alerts?filter=instance%3D~%22(%22", PHONE, "sre")
    expect(phone.locator(".view > .problem")).to_contain_text("Nothing is listed.")
    phone.get_by_role("link", name='Without instance=~"("').click()
    expect(row_of(phone, "Bad")).to_be_visible()
    for view, name in {
        "group?filter=alertname%3DBad": "Find alerts of this group",
        "alerts": "Filter",
        "silences": "Search silences",
        "history": "Search the history",
        "status": "Labels of an alert",
    }.items():
        go(phone, view)
        field = phone.locator(f'input[aria-label="{name}"]')
        field.fill('instance=~"sql("')
        field.press("Enter")
        expect(phone.locator(".view .problem:visible").first).to_contain_text(re.compile("closing|regexp|="))
        expect(field).to_have_value('instance=~"sql("')
        expect(field).to_be_focused()
        expect(phone.locator("#freshness")).to_have_text("Live")


def test_the_worst_teams_get_the_columns_of_the_wall_and_a_tile_of_the_others_names_its_team(
    installation: Installation, people: People
) -> None:
    chatty = [
        labelled(f"Note{n}", team=f"team{n}", pod=pod, severity="info") for n in range(11) for pod in "abc"
    ]
    critical = [labelled(f"Down{team}", team=team, severity="critical") for team in "xyz"]
    installation.post_alerts(
        [one | {"labels": one["labels"] | {"site": "wall"}} for one in chatty + critical]
    )
    wall = people.open("#/alerts?filter=site%3Dwall&by=team&wall=true", WALL, "sre")
    expect(wall.locator(".columns h2")).to_have_text([*"xyz", *(f"team{n}" for n in range(8)), "All others"])
    others = wall.locator(".columns section").last.locator(".row .label:first-child")
    expect(others).to_have_count(3)
    assert sorted(others.all_text_contents()) == ["team team10", "team team8", "team team9"]


def test_a_silenced_fold_says_who_and_until_when_and_ends_the_silences_that_it_has_named(
    installation: Installation, people: People
) -> None:
    storm = [labelled("Storm", namespace=f"ns{n}", instance=f"i{n}", rack="r1") for n in range(6)]
    installation.post_alerts([*storm, labelled("Beside", instance="b", rack="r1")])
    address = "#/alerts?filter=alertname%3DStorm"
    laptop, phone = people.open(address, LAPTOP, "sre"), people.open(address, PHONE, "sre")
    laptop.get_by_role("button", name="Silence…").click()
    laptop.get_by_role("button", name="Silence for 1 h").click()
    expect(row_of(phone, "Storm")).to_contain_text(re.compile(r"Silenced by of-sre until .*\d\d:\d\d"))
    installation.post_silence(silence(matcher("rack", "r1")) | {"createdBy": "bo"})
    expect(row_of(phone, "Storm")).to_contain_text("Silenced by bo, of-sre, the first until")

    phone.get_by_role("button", name="End silence…").click()
    expect(phone.get_by_role("dialog").locator("li", has_text="bo until")).to_contain_text(
        "1 alert outside of it"
    )
    expect(phone.get_by_role("dialog").locator(".problem")).to_have_count(1)
    installation.post_silence(silence(matcher("instance", "i0")) | {"createdBy": "late"})
    phone.get_by_role("button", name="End 2 silences").click()
    expect(row_of(laptop, "Storm")).to_contain_text("Some are silenced by late")
    eventually(lambda: suppressed(installation, "Storm") == ["i0"], "only the unnamed silence goes on")


def test_a_mistyped_name_is_changed_and_with_big_text_no_tab_breaks_inside_a_word(
    installation: Installation, people: People
) -> None:
    installation.post_alerts([labelled("Named", instance="a")])
    phone = people.open("#/alerts?filter=alertname%3DNamed", PHONE)
    phone.get_by_role("button", name="Acknowledge").click()
    phone.get_by_label("Your name").fill("adda")
    phone.keyboard.press("Enter")
    phone.get_by_role("button", name="Take back").press("Enter")
    for typed, answer in (("nobody", "Cancel"), ("ada", "Change the name")):
        phone.get_by_role("button", name="adda").click()
        expect(phone.get_by_role("textbox")).to_have_value("adda")
        phone.get_by_role("textbox").fill(typed)
        phone.get_by_role("dialog").get_by_role("button", name=answer).click()
    expect(phone.locator("#name")).to_have_text("ada")
    phone.get_by_role("button", name="Acknowledge").press("Enter")
    expect(row_of(phone, "Named")).to_contain_text("Acknowledged by ada")

    phone.evaluate("document.documentElement.style.fontSize = '200%'")
    for view in ("silences", "history"):
        phone.locator("nav").get_by_text(view).click()
        phone.locator(f".view.{view}").wait_for()
        for width in (320, 360, 390):
            phone.set_viewport_size({**PHONE, "width": width})
            tabs = phone.locator("nav a, .tabs > *, .chips > .chip")
            assert tabs.evaluate_all(BROKEN_WORDS) == [], (view, width)
