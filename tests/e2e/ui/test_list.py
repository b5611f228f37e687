"""The list tells the story of each problem, and shows each person what concerns them."""

import json
import re
from collections.abc import Iterator
from urllib.parse import quote

import pytest
from playwright.sync_api import Page, expect

from tests.e2e.api import alert, call, matcher, silence
from tests.e2e.node import RestartableNode
from tests.support.ports import free_port
from tests.support.programs import Programs
from tests.support.sink import Sink
from tests.support.waiting import eventually

from .accessibility import AXE, faults
from .opening import go, wait_for_rules

CONFIG = """
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 0s
  routes:
  - {receiver: deadman, matchers: [alertname=Watchdog]}
  - {receiver: pager, matchers: [alertname=Lost], continue: true}
  - {receiver: DB lead, matchers: [alertname=Old], continue: true}
  - {receiver: boss, matchers: [alertname=Old], continue: true}
  - {receiver: chat}
receivers:
- {name: chat, webhook_configs: &works [{url: "WORKS"}]}
- {name: DB lead, webhook_configs: *works}
- {name: boss, webhook_configs: *works}
- {name: deadman, webhook_configs: *works}
- {name: sms, webhook_configs: *works}
- {name: pager, webhook_configs: [{url: "FAILS"}]}
"""
SCOPES = {
    "db": {"team": "db"},
    "web": {"team": "web"},
    "calm": {"team": "calm"},
    "us": {"cluster": "us"},
    "edge": {"tier": "edge"},
}
EXTRA = {
    "receivers": {
        "DB lead": {"min_age": "1s"},
        "boss": {"min_age": "1h"},
        "pager": {"fallback": "sms", "fallback_after": "1s"},
    },
    "access": {
        "proxy": {"from": ["127.0.0.1"], "user_header": "X-User", "groups_header": "X-Groups"},
        "rules": [
            {"from": ["127.0.0.1"], "may": ["health", "send", "read", "silence", "name_author"]},
            *({"groups": [name], "may": ["read", "silence"], "only": only} for name, only in SCOPES.items()),
        ],
    },
}
OF_DB = ["Abroad", "Old", "Mixed"]
ACTIVE = [*OF_DB, "Lost"]
UNMUTED = ["Abroad", "Taken", "Old", "Mixed", "Lost"]
"""Taken is acknowledged but critical, and Lost is not delivered but of the severity info."""


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    programs, sink = Programs(tmp_path_factory.mktemp("list")), Sink()
    (programs.folder / "amfast.yml").write_text(json.dumps(EXTRA))
    config = CONFIG.replace("WORKS", sink.url()).replace("FAILS", f"http://127.0.0.1:{free_port()}/")
    flags = ["--cluster.listen-address=", f"--config.extra={programs.folder}/amfast.yml"]
    node = RestartableNode(programs, "node", "amfast", config, flags=flags)
    try:
        node.start()
        eventually(node.api.is_ready, "the node is ready")
        fill(node)
        yield node.api.base_url
    finally:
        programs.stop()
        sink.close()


def fill(node: RestartableNode) -> None:
    node.api.post_alerts(
        *(
            alert("list", alertname=name, severity=severity, team=team, **{"cluster": "eu", **labels})
            for name, severity, team, labels in (
                ("Lost", "info", "web", {}),
                ("Old", "warning", "db", {"pod": "pg-1"}),
                ("Abroad", "critical", "db", {"cluster": "us"}),
                ("Mixed", "warning", "db", {}),
                ("Mixed", "warning", "web", {"tier": "edge"}),
                ("Taken", "critical", "shop", {}),
                ("Hushed", "warning", "shop", {"owner": "@sam"}),
                ("Watchdog", "info", "shop", {}),
            )
        )
    )
    node.api.add_silence(silence(matcher("alertname", "Hushed")))
    address = f"{node.api.base_url}/api/v2/acknowledgements?filter=alertname%3DTaken"
    assert call("POST", address, {"createdBy": "bo", "comment": "Rolling back"})[0] == 200


def expect_rows(page: Page, names: list[str]) -> None:
    expect(page.locator(".row strong")).to_have_text(names)


def search(page: Page, text: str) -> None:
    page.get_by_label("Filter", exact=True).fill(text)
    page.keyboard.press("Enter")


def visit(page: Page, url: str) -> None:
    page.goto(url)
    wait_for_rules(page)


def sign_in(page: Page, url: str, groups: str) -> None:
    page.context.set_extra_http_headers({"X-User": "ada", "X-Groups": groups})
    visit(page, url)


def test_rows_tell_their_story_and_the_wall_and_the_columns_keep_their_order(url: str, page: Page) -> None:
    stories = [
        "^Notified chat at",
        "Acknowledged by bo .*Rolling back",
        "Escalated to DB lead, last at .* Notified chat at .* Escalates to boss at",
        "^Notified chat at",
        "Not delivered to pager .* Fallback sms notified at .* Notified chat at",
    ]
    for address, view in (("wall=true", ".wall"), ("", ".view:not(.wall)")):
        visit(page, f"{url}/#/alerts?{address}")
        expect(page.locator(f"{view} .notes")).to_have_text([re.compile(story) for story in stories])
    page.get_by_role("button", name="Comment…").click()
    expect(page.get_by_role("dialog")).to_be_visible()
    page.keyboard.press("Escape")
    page.get_by_role("button", name="View").click()
    page.get_by_label("Columns").select_option("team")
    expect(page.locator(".columns h2")).to_have_text(["db", "shop", "web"])


def test_a_usual_label_is_named_once_and_a_hidden_one_can_be_brought_back(url: str, page: Page) -> None:
    visit(page, url)
    expect(page.locator(".usual")).to_contain_text("cluster=eu")
    expect(page.locator(".row .label", has_text="cluster")).to_have_text(["cluster us"])
    labels = page.locator(".row", has_text="Old").locator(".label")
    page.get_by_role("button", name="Labels").click()
    page.get_by_role("checkbox", name="pod").uncheck()
    page.reload()
    wait_for_rules(page)
    expect(labels).to_have_text(["team db"])
    page.get_by_role("button", name="Labels (1 hidden)").click()
    page.get_by_role("checkbox", name="pod").check()
    expect(labels).to_have_text(["pod pg-1", "team db"])


def test_a_heartbeat_has_a_row_only_when_it_is_asked_for(url: str, page: Page) -> None:
    for address in ("search=watchd", "receiver=deadman", "filter=team=shop,severity=info"):
        page.goto(f"{url}/#/alerts?{address}")
        expect_rows(page, ["Watchdog"])
        page.goto(f"{url}/#/alerts?filter=severity=info")
        expect_rows(page, ["Lost"])
    page.get_by_role("link", name="1 heartbeat").click()
    expect_rows(page, ["Watchdog"])


def test_a_team_starts_with_its_own_alerts_and_sees_how_many_others_there_are(url: str, page: Page) -> None:
    for groups, names, others in (
        ("db", OF_DB, "3 others"),
        ("db,web", ACTIVE, "1 other"),
        ("db,us,edge", OF_DB, "2 others"),
        ("calm", [], "6 others, 1 critical"),
    ):
        sign_in(page, url, groups)
        expect(page.locator(".others")).to_have_text(others)
        expect_rows(page, names)
    expect(page.locator(".none")).to_contain_text("but others have alerts")
    page.locator(".others").click()
    expect_rows(page, UNMUTED)


def test_a_link_shows_the_same_to_every_team(url: str, page: Page) -> None:
    sign_in(page, url, "db")
    expect(page.get_by_role("link", name="Mixed")).to_have_attribute("href", re.compile("team%3D%22db"))
    page.get_by_role("link", name="2 warning").click()
    sign_in(page, page.url, "web")
    page.reload()
    expect(page.locator(".whose")).to_have_text('Only team="db"')
    expect_rows(page, ["Old", "Mixed"])
    page.goto(f"{url}/#/alerts?receiver=boss")
    expect_rows(page, ["Old"])


def test_karmas_terms_work_as_people_type_them(url: str, page: Page) -> None:
    visit(page, url)
    for text, names in (
        ("@state=active", ACTIVE),
        ('@State = "Suppressed"', ["Taken", "Hushed"]),
        ("@state!=suppressed team=web", ["Mixed", "Lost"]),
        ("@state=~ack", ["Taken"]),
        ("@state=unprocessed", []),
        ("@receiver='db lead'", ["Old"]),
        ("@receiver=~PAGE|lead @state=active", ["Old", "Lost"]),
        ("@receiver!=chat", ["Old", "Lost"]),
        ('"@sam"', ["Hushed"]),
    ):
        go(page, "alerts")
        expect(page.locator(".chip")).to_have_count(0)
        search(page, text)
        expect(page.locator(".chip").first).to_be_visible()
        expect_rows(page, names)
    go(page, f"alerts?filter={quote('{team=shop, @state=acknowledged}')}")
    expect_rows(page, ["Taken"])
    search(page, "@state=silenced")
    expect_rows(page, ["Hushed"])


def test_terms_are_suggested_and_a_wrong_one_is_explained_and_hides_nothing(url: str, page: Page) -> None:
    visit(page, f"{url}/#/alerts?search=@limit=1")
    expect(page.get_by_role("alert")).to_contain_text("does not know @limit=1")
    expect_rows(page, UNMUTED)
    for text, message in (
        ("@age>1h", "It knows @state=… and @receiver=…"),
        ("@state=sleepy", "There are active, suppressed"),
        ("@receiver=page", "names no receiver"),
        ("@receiver=~(", "cannot be read"),
    ):
        search(page, text)
        expect(page.locator(".search .problem")).to_contain_text(message)
    page.get_by_label("Filter", exact=True).fill("team=db @r")
    page.get_by_role("option", name="@receiver=", exact=True).click()
    page.get_by_role("option", name='@receiver="DB lead"').click()
    expect_rows(page, ["Old"])


@pytest.mark.skipif(not AXE.exists(), reason="needs axe-core, which `make ui` installs")
def test_axe_finds_nothing_in_a_teams_list_or_in_the_choice_of_labels(url: str, page: Page) -> None:
    sign_in(page, url, "db,web")
    expect_rows(page, ACTIVE)
    assert faults(page) == []
    page.get_by_role("button", name="Labels").click()
    expect(page.get_by_role("dialog")).to_be_visible()
    assert faults(page) == []


def test_a_double_tap_does_not_acknowledge_the_row_that_moves_up(url: str, page: Page) -> None:
    # The time between the two taps must not depend on how busy the machine is.
    page.add_init_script(
        "const wait = setTimeout; setTimeout = (act, ms) => wait(act, ms === 800 ? 1e6 : ms)"
    )
    sign_in(page, url, "db")
    page.locator(".row", has_text="Old").locator(".acknowledge").click()
    expect(page.locator("#notices")).to_contain_text("Acknowledged 1 alert of Old")
    expect_rows(page, ["Abroad", "Mixed", "Old"])
    page.mouse.down()
    page.mouse.up()
    page.get_by_role("button", name="Undo").first.click()
    expect_rows(page, OF_DB)


def test_a_typed_word_acknowledges_nothing_and_the_screen_stays_when_a_row_moves_down(
    url: str, page: Page
) -> None:
    page.set_viewport_size({"width": 390, "height": 400})
    sign_in(page, url, "db")
    expect_rows(page, OF_DB)
    page.evaluate(
        "for (const key of 'kafka') document.body.dispatchEvent(new KeyboardEvent('keydown', {key, bubbles: true}))"
    )
    page.wait_for_timeout(1000)
    expect(page.locator(".acknowledged")).to_have_count(0)
    page.keyboard.press("j")
    expect(page.locator(".open:focus")).to_have_text("Old")
    scrolled = page.evaluate("scrollY")
    page.keyboard.press("a")
    expect_rows(page, ["Abroad", "Mixed", "Old"])
    assert page.evaluate("scrollY") == scrolled
    page.keyboard.press("j")
    expect(page.locator(".open:focus")).to_have_text("Mixed")
    page.get_by_role("button", name="Undo").click()
    expect_rows(page, OF_DB)


def test_an_acknowledged_row_still_says_which_receiver_has_never_got_it(url: str, page: Page) -> None:
    sign_in(page, url, "web")
    row = page.locator(".row", has_text="Lost")
    row.locator(".acknowledge").press("Enter")
    expect(row).to_contain_text(re.compile("Acknowledged by ada.*Not sent to pager"))
    row.get_by_role("button", name="Take back").press("Enter")
    expect(row.locator(".acknowledge")).to_be_visible()
