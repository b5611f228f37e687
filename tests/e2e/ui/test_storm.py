"""In a storm the list has a few rows, the worst first, and one action covers all groups of a row."""

import json
import re
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.e2e.api import alert, call, matcher, silence
from tests.e2e.node import RestartableNode
from tests.support.ports import free_port
from tests.support.programs import Programs
from tests.support.sink import Sink
from tests.support.waiting import eventually

from .accessibility import AXE, faults
from .browser_time import pause
from .conftest import PHONE
from .layout import LAPTOP, NAMES_IN_FULL_VIEW
from .opening import wait_for_rules
from .slow_answers import hold

CONFIG = """
route:
  receiver: nobody
  group_by: [alertname, namespace]
  group_wait: 0s
  routes:
  - {receiver: pager, matchers: [via=pager]}
  - {receiver: chat, matchers: [via=chat]}
receivers:
- {name: nobody}
- {name: chat, webhook_configs: [{url: "WORKS"}]}
- {name: pager, webhook_configs: [{url: "FAILS"}]}
"""
SCOPES = {"db": {"team": "db"}, "us": {"cluster": "us"}}
ACCESS = {
    "proxy": {"from": ["127.0.0.1"], "user_header": "X-User", "groups_header": "X-Groups"},
    "rules": [
        {"from": ["127.0.0.1"], "may": ["health", "send", "read", "silence", "name_author"]},
        {"groups": ["guests"], "may": ["read"]},
        *({"groups": [name], "may": ["read", "silence"], "only": only} for name, only in SCOPES.items()),
    ],
}
CRITICAL = ["ApiDown", "NodeLost"]
WARNINGS = ["DiskBusy", "JobFailed", "PodNotReady", "QueueGrowing", "SlowQueries", "TargetDown"]


def start(programs: Programs, sink: Sink, **extra: object) -> RestartableNode:
    (programs.folder / "amfast.yml").write_text(json.dumps({"receivers": {"chat": {"pace": "2/1h"}}} | extra))
    config = CONFIG.replace("WORKS", sink.url()).replace("FAILS", f"http://127.0.0.1:{free_port()}/")
    flags = ["--cluster.listen-address=", f"--config.extra={programs.folder}/amfast.yml"]
    node = RestartableNode(programs, "node", "amfast", config, flags=flags)
    node.start()
    eventually(node.api.is_ready, "the node is ready")
    return node


@pytest.fixture
def node(programs: Programs, sink: Sink) -> RestartableNode:
    return start(programs, sink)


@pytest.fixture
def ada(page: Page) -> Iterator[Page]:
    """A laptop whose browser knows the name of its user."""
    page.set_viewport_size(LAPTOP)
    page.add_init_script("localStorage.setItem('defaultCreator', 'ada')")
    yield page
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


def storm(name: str, groups: int, first: int = 0, **labels: str) -> list[dict[str, Any]]:
    """An alert for each of some groups. Every fourth is in the cluster `us`."""
    alerts = []
    for number in range(first, first + groups):
        place = {"namespace": f"ns{number}", "cluster": "eu" if number % 4 else "us"}
        usual = {"alertname": name, "severity": "warning", "team": "infra"}
        alerts.append(alert("storm") | {"labels": usual | place | labels})
    return alerts


def row_of(page: Page, name: str) -> Locator:
    return page.locator(".row", has=page.locator(".open", has_text=name))


def summary_of(node: RestartableNode) -> Any:
    return json.loads(
        call("GET", f"{node.api.base_url}/api/v2/alerts/groups/summary?incidents=true&fold=true")[1]
    )


def expect_counts(node: RestartableNode, **counts: int) -> None:
    def counted() -> dict[str, int]:
        return {state: count for state, count in summary_of(node)["total"]["alerts"].items() if count}

    eventually(lambda: counted() == counts, f"the node counts {counts}")


def acknowledge(node: RestartableNode, selected: str) -> None:
    address = f"{node.api.base_url}/api/v2/acknowledgements?filter={selected}"
    assert call("POST", address, {"createdBy": "bo"})[0] == 200


def freeze_list(page: Page, node: RestartableNode) -> None:
    """From now on the list gets the same answer again and again."""
    drawn = summary_of(node)
    page.route(re.compile("fold=true"), lambda route: route.fulfill(json=drawn))


def sign_in(page: Page, address: str, groups: str) -> None:
    page.context.set_extra_http_headers({"X-User": "ada", "X-Groups": groups})
    page.goto(address)
    page.reload()
    wait_for_rules(page)


def test_2000_groups_fit_on_a_laptop_and_a_wall_and_a_phone_begins_with_the_critical_ones(
    node: RestartableNode, ada: Page
) -> None:
    for name in CRITICAL:
        node.api.post_alerts(*storm(name, 250, severity="critical"))
    for name in WARNINGS:
        node.api.post_alerts(
            *storm(name, 200), *storm(name, 50, 200, severity="info" if name < "S" else "warning")
        )
    ada.goto(node.api.base_url)
    expect(ada.locator(".row.fold")).to_have_count(12)
    eventually(lambda: len(ada.evaluate(NAMES_IN_FULL_VIEW)) == 12, "all folds are on the screen")
    expect(ada).to_have_title(re.compile(r"^\(500\)"))
    expect(ada.locator(".usual")).to_have_text(re.compile("^Shared: team=infra$"))
    for phrase in ("250 groups", "250 alerts", "cluster eu ×187, us ×63", "+249"):  # noqa: RUF001
        expect(row_of(ada, "ApiDown")).to_contain_text(phrase)
    ada.goto(f"{node.api.base_url}/#/alerts?wall=true")
    expect(ada.locator(".wall li:not(.cut) .fold")).to_have_count(12)
    expect(ada.locator(".rest")).to_be_hidden()
    ada.set_viewport_size(PHONE)
    ada.goto(f"{node.api.base_url}/#/alerts")
    eventually(
        lambda: sorted(ada.evaluate(NAMES_IN_FULL_VIEW)[:2]) == CRITICAL, "the critical ones are first"
    )


def test_a_queued_warning_is_no_failure_and_stays_below_a_critical_alert(
    node: RestartableNode, ada: Page
) -> None:
    node.api.post_alerts(*storm("PostgresDown", 1, severity="critical", team="db"))
    node.api.post_alerts(*storm("PodNotReady", 150, via="chat"), *storm("Lost", 5, via="pager"))
    ada.goto(node.api.base_url)
    expect(row_of(ada, "Lost").locator(".undelivered")).to_contain_text("Not delivered to pager (5)")
    expect(ada.locator(".row .open")).to_have_text(["PostgresDown", "Lost", "PodNotReady"])
    expect(row_of(ada, "PodNotReady")).to_contain_text(re.compile(r"150 groups.*\d notified.*14\d queued"))
    expect(row_of(ada, "PodNotReady").locator(".undelivered")).to_have_count(0)
    ada.get_by_role("link", name="Unfold all").click()
    expect(ada.locator(".row")).to_have_count(50)
    expect(ada.locator(".row .open").first).to_have_text("PostgresDown")
    expect(ada.locator(".usual")).to_have_count(0)
    expect(row_of(ada, "PodNotReady").locator(".undelivered")).to_have_count(0)
    ada.locator(".row", has_text="Queued for chat").first.locator(".open").click()
    expect(ada.locator(".deliveries")).to_contain_text("Queued")
    expect(ada.locator("#view")).not_to_contain_text("Not delivered")


def test_an_acknowledged_fold_says_that_a_pager_never_got_its_alerts(
    node: RestartableNode, ada: Page
) -> None:
    node.api.post_alerts(*storm("Lost", 5, via="pager"))
    ada.goto(node.api.base_url)
    expect(row_of(ada, "Lost")).to_contain_text("Not delivered to pager (5)")
    row_of(ada, "Lost").locator(".acknowledge").click()
    expect(row_of(ada, "Lost")).to_contain_text("5 alerts not sent to pager/webhook[0]")


def test_a_label_is_usual_only_if_nearly_all_rows_and_nearly_all_groups_have_it(
    node: RestartableNode, ada: Page
) -> None:
    node.api.post_alerts(*storm("Many", 100, team="shop", env="test"))
    node.api.post_alerts(*(one for name in WARNINGS for one in storm(name, 1, env="test")))
    ada.goto(node.api.base_url)
    expect(ada.locator(".usual")).to_have_text("Shared: env=test")
    expect(row_of(ada, "Many")).to_contain_text("team shop")
    expect(row_of(ada, "DiskBusy")).to_contain_text("team infra")


def test_a_few_groups_do_not_fold_and_a_fold_opens_into_its_groups(node: RestartableNode, ada: Page) -> None:
    node.api.post_alerts(*storm("Few", 4, severity="critical"), *storm("Many", 7))
    ada.goto(node.api.base_url)
    expect(ada.locator(".row .open")).to_have_text([*["Few"] * 4, "Many"])
    for key in (*"jjjjj", "Enter"):
        ada.keyboard.press(key)
    expect(ada.locator(".row .open")).to_have_text(["Many"] * 7)
    ada.keyboard.press("j")
    ada.keyboard.press("Escape")
    expect(ada.locator(".fold .open")).to_be_focused()
    ada.locator(".fold").click()
    expect(ada.locator(".row .open")).to_have_text(["Many"] * 7)
    ada.go_back()
    expect(ada.locator(".fold")).to_have_count(1)
    ada.goto(f"{node.api.base_url}/#/alerts?fold=false")
    expect(ada.locator(".row")).to_have_count(11)
    ada.get_by_role("link", name="Fold again").click()
    expect(ada.locator(".row")).to_have_count(5)


def test_rules_that_come_late_cost_the_list_neither_a_key_nor_its_focus(
    programs: Programs, sink: Sink, ada: Page
) -> None:
    node = start(programs, sink, access=ACCESS)
    node.api.post_alerts(
        *storm("Few", 4, severity="critical"), *storm("Some", 3), *storm("Many", 7, severity="info")
    )
    release_rules = hold(ada, "**/api/v2/user")
    ada.goto(node.api.base_url, wait_until="commit")
    expect(ada.locator(".row")).to_have_count(8)
    for key in "jjjj":
        ada.keyboard.press(key)
    release_list = hold(ada, "**/api/v2/alerts/groups/summary?*")
    release_rules()
    expect(ada).to_have_url(re.compile("scope=all$"))
    for key in "jjjj":
        ada.keyboard.press(key)
    assert ada.locator(".open:focus").all_text_contents() == ["Many"]
    release_list()
    wait_for_rules(ada)
    assert ada.locator(".open:focus").all_text_contents() == ["Many"]


def test_one_click_acknowledges_a_fold_and_another_undoes_that(node: RestartableNode, ada: Page) -> None:
    node.api.post_alerts(*storm("Many", 60), *storm("Many", 2, 60, severity="critical"))
    ada.set_viewport_size(PHONE)
    ada.goto(node.api.base_url)
    ada.get_by_role("button", name="Acknowledge 60 alerts").click()
    expect(ada.locator("#notices")).to_contain_text("Acknowledged 60 alerts of Many")
    expect(ada.locator(".fold.taken")).to_contain_text("60 acknowledged")
    expect_counts(node, active=2, acknowledged=60)
    ada.get_by_role("button", name="Undo").click()
    expect(ada.get_by_role("button", name="Acknowledge 60 alerts")).to_be_visible()
    ada.locator(".fold .open").press("a")
    ada.get_by_role("button", name="Take back 60 alerts").press("Enter")
    expect_counts(node, active=62)


def test_taps_open_a_fold_and_silence_it_for_somebody_who_has_to_give_a_name(
    node: RestartableNode, browser: Browser
) -> None:
    node.api.post_alerts(*storm("Many", 6))
    with browser.new_context(viewport=PHONE, has_touch=True, is_mobile=True) as context:
        page = context.new_page()
        page.goto(node.api.base_url)
        page.locator(".fold .open").tap()
        expect(page.locator(".row")).to_have_count(6)
        page.go_back()
        page.get_by_role("button", name="Silence…").tap()
        page.get_by_role("button", name="1 day").tap()
        page.get_by_label("Your name").fill("bo")
        page.get_by_role("button", name="Silence", exact=True).tap()
        expect_counts(node, silenced=6)
    assert [one["createdBy"] for one in node.api.silences().values()] == ["bo"]


def test_a_fold_that_changes_loses_neither_the_focus_nor_a_click(node: RestartableNode, ada: Page) -> None:
    node.api.post_alerts(*storm("Many", 60))
    ada.goto(node.api.base_url)
    button = ada.get_by_role("button", name="Silence…")
    button.focus()
    node.api.post_alerts(*storm("Many", 1, 60))
    expect(ada.locator(".fold")).to_contain_text("61 groups")
    expect(button).to_be_focused()
    button.hover()
    ada.mouse.down()
    with ada.expect_response(lambda answer: "fold=true" in answer.url and '"active":62' in answer.text()):
        node.api.post_alerts(*storm("Many", 1, 61))
    ada.evaluate("new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))")
    ada.mouse.up()
    expect(ada.get_by_role("dialog")).to_contain_text("Silence 62 alerts")


def test_taking_back_asks_first_if_it_covers_more_than_the_row_shows(
    node: RestartableNode, ada: Page
) -> None:
    node.api.post_alerts(*storm("Many", 8))
    acknowledge(node, "cluster=us")
    freeze_list(ada, node)
    ada.goto(node.api.base_url)
    acknowledge(node, "cluster=eu")
    ada.get_by_role("button", name="Take back 2 alerts").click()
    ada.get_by_role("dialog").get_by_role("button", name="Take back 8 alerts").click()
    expect(ada.locator("#notices")).to_contain_text("taken back")
    expect_counts(node, active=8)


def test_a_filter_and_a_column_narrow_what_is_acknowledged(node: RestartableNode, ada: Page) -> None:
    node.api.post_alerts(*storm("Many", 40, via="chat"), *storm("Many", 40, 40))
    for address, count in (("receiver=chat", 40), ("search=ns7", 11), ("by=cluster", 20)):
        ada.goto(f"{node.api.base_url}/#/alerts?{address}")
        ada.get_by_role("button", name=f"Acknowledge {count} alerts").press("Enter")
        expect_counts(node, active=80 - count, acknowledged=count)
        ada.get_by_role("button", name="Undo").click()
        expect_counts(node, active=80)


def test_a_silence_says_first_how_many_alerts_its_matchers_cover(node: RestartableNode, ada: Page) -> None:
    node.api.post_alerts(
        *storm("Many", 8, via="chat"), *storm("Many", 12, 8), *storm("Other", 1, severity="info")
    )
    ada.goto(f"{node.api.base_url}/#/alerts?search=ns1")
    ada.locator(".fold .open").press("s")
    expect(ada.get_by_role("dialog")).to_contain_text("Silence 20 alerts of Many?")
    expect(ada.get_by_role("dialog")).to_contain_text("Your list has only 11 of them")
    for key in (*"low", "Enter"):
        ada.keyboard.press(key)
    expect(ada.get_by_role("dialog")).to_have_count(0)
    assert node.api.silences() == {}
    ada.get_by_role("button", name="Silence…").click()
    expect(ada.get_by_role("button", name="Silence for 1 h")).to_be_focused()
    ada.keyboard.press("Enter")
    expect_counts(node, active=1, silenced=20)
    ada.get_by_role("button", name="Undo").click()
    expect_counts(node, active=21)


def test_neither_a_second_tap_nor_a_stray_word_answers_the_question_of_a_silence(
    node: RestartableNode, ada: Page
) -> None:
    node.api.post_alerts(*storm("Many", 10))
    ada.goto(node.api.base_url)
    ada.clock.install()
    pause(ada)
    ada.locator(".fold .open").press("s")
    expect(ada.get_by_role("button", name="1 day")).to_be_disabled()
    ada.keyboard.press("3")
    ada.clock.resume()
    expect(ada.get_by_role("button", name="1 day")).to_be_enabled()
    ada.keyboard.press("Enter")
    expect(ada.get_by_role("dialog")).to_have_count(0)
    assert node.api.silences() == {}


def test_a_silence_asks_again_if_the_fold_has_grown_while_its_question_was_open(
    node: RestartableNode, ada: Page
) -> None:
    node.api.post_alerts(*storm("Many", 10))
    ada.goto(node.api.base_url)
    ada.get_by_role("button", name="Silence…").click()
    expect(ada.get_by_role("dialog")).to_contain_text("Silence 10 alerts")
    node.api.post_alerts(*storm("Many", 50, 10))
    ada.get_by_role("button", name="4 h").click()
    expect(ada.get_by_role("dialog")).to_contain_text("Silence 60 alerts")
    assert node.api.silences() == {}


def test_acknowledging_a_fold_leaves_out_the_groups_that_have_just_recovered(
    node: RestartableNode, ada: Page
) -> None:
    alerts = storm("Many", 30, via="chat")
    node.api.post_alerts(*alerts)
    eventually(lambda: summary_of(node)["groups"][0]["fold"]["notified"], "some groups are notified")
    node.api.post_alerts(*(one | {"endsAt": datetime.now(UTC).isoformat()} for one in alerts[:24]))
    ada.goto(node.api.base_url)
    ada.get_by_role("button", name="Acknowledge 6 alerts").press("Enter")
    expect(row_of(ada, "Many")).to_contain_text("6 acknowledged by ada")
    node.api.post_alerts(*alerts)
    expect_counts(node, active=24, acknowledged=6)


def test_a_fold_that_has_grown_is_acknowledged_only_after_a_question_and_not_for_another_team(
    node: RestartableNode, ada: Page
) -> None:
    node.api.post_alerts(*storm("Many", 10))
    ada.goto(node.api.base_url)
    button = ada.get_by_role("button", name="Acknowledge 10 alerts")
    button.wait_for()
    freeze_list(ada, node)
    node.api.post_alerts(*storm("Many", 20, 10), *storm("Many", 3, 30, team="db"))
    button.press("Enter")
    expect(ada.get_by_role("dialog")).to_contain_text("It has grown from 10 to 30 alerts.")
    expect_counts(node, active=33)
    ada.get_by_role("button", name="Acknowledge 30 alerts").click()
    expect(ada.locator("#notices")).to_contain_text("Acknowledged 30 alerts")
    expect_counts(node, active=3, acknowledged=30)


def test_a_fold_that_is_too_large_to_acknowledge_offers_a_silence(node: RestartableNode, ada: Page) -> None:
    for pod in range(11):
        node.api.post_alerts(
            *(one for replica in range(100) for one in storm("Huge", 10, pod=f"{pod}-{replica}"))
        )
    ada.goto(node.api.base_url)
    ada.get_by_role("button", name="Acknowledge 11,000 alerts").click()
    expect(ada.get_by_role("dialog")).to_contain_text("at most 10,000 alerts")
    ada.get_by_role("button", name="4 h").click()
    expect_counts(node, silenced=11_000)


def test_the_buttons_of_a_fold_cover_only_what_the_rules_allow(
    programs: Programs, sink: Sink, ada: Page
) -> None:
    node = start(programs, sink, access=ACCESS)
    node.api.post_alerts(
        *storm("Many", 8, team="db"), *storm("Many", 24, 8), *storm("Foreign", 5, cluster="eu")
    )
    everything = f"{node.api.base_url}/#/alerts?scope=all"
    sign_in(ada, everything, "guests")
    expect(ada.locator(".fold")).to_have_count(2)
    expect(ada.locator(".fold button")).to_have_count(0)
    sign_in(ada, node.api.base_url, "db,us")
    expect(ada.locator(".fold .count")).to_have_text([re.compile("^[68] alerts")] * 2)
    sign_in(ada, everything, "db,us")
    expect(ada.locator(".fold .acknowledge")).to_have_text(["Acknowledge 14 alerts"])
    sign_in(ada, everything, "db")
    expect(row_of(ada, "Many").get_by_role("button")).to_have_text(["Acknowledge 8 alerts", "Silence…"])
    expect(row_of(ada, "Foreign").get_by_role("button")).to_have_count(0)
    ada.get_by_role("button", name="Acknowledge 8 alerts").click()
    expect_counts(node, active=29, acknowledged=8)
    ada.get_by_role("button", name="Silence…").press("Enter")
    expect(ada.get_by_role("dialog")).to_contain_text(re.compile('Silence 8 alerts of Many.*team="db"'))


@pytest.mark.skipif(not AXE.exists(), reason="needs axe-core, which `make ui` installs")
@pytest.mark.parametrize(("screen", "theme"), [(LAPTOP, "light"), (PHONE, "dark")], ids=["laptop", "phone"])
def test_axe_finds_nothing_in_folds_or_in_their_dialog(
    node: RestartableNode, ada: Page, screen: dict[str, int], theme: str
) -> None:
    node.api.post_alerts(*storm("Lost", 6, via="pager", severity="critical"), *storm("Many", 9, via="chat"))
    node.api.add_silence(silence(matcher("namespace", "ns1")))
    acknowledge(node, "namespace=ns2")
    ada.set_viewport_size(screen)
    ada.emulate_media(color_scheme=theme)
    for address, view in (("wall=true", ".wall"), ("", ".view:not(.wall)")):
        ada.goto(f"{node.api.base_url}/#/alerts?{address}")
        expect(ada.locator(f"{view} .fold .undelivered")).to_be_visible()
        assert faults(ada) == [], view
    ada.get_by_role("button", name="Silence…").first.click()
    expect(ada.get_by_role("dialog")).to_be_visible()
    assert faults(ada) == []
