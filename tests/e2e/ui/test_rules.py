"""Under the rules of ``access``, the page offers each person what the node would allow."""

import json
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

import bcrypt
import pytest
from playwright.sync_api import Browser, Locator, Page, Route, expect

from tests.e2e.api import alert, in_seconds, matcher, silence
from tests.e2e.node import RestartableNode
from tests.support.programs import Programs
from tests.support.waiting import eventually

from .conftest import PHONE, Visitor
from .slow_answers import hold

CONFIG = "route: {receiver: people, group_by: [case]}\nreceivers: [{name: people}]\n"
PROXY = {"from": ["127.0.0.1"], "user_header": "X-User", "groups_header": "X-Groups"}
RULES = [
    {"from": ["127.0.0.1"], "may": ["health", "send", "read", "silence", "name_author", "reload"]},
    {"groups": ["staff"], "may": ["read"]},
    {"groups": ["db"], "may": ["read", "silence"], "only": {"team": "db"}},
    {"groups": ["web"], "may": ["read", "silence"], "only": {"team": "web"}},
    {"groups": ["desk"], "may": ["read", "silence", "name_author", "reload"]},
]
ONLY_DB = 'You may acknowledge and silence only alerts with team="db".'
ONLY_READ = "You may read, but not acknowledge or silence."
USER_ASKED_MS = 15_000


def write_rules(programs: Programs, *more: dict[str, Any]) -> None:
    access = {"proxy": PROXY, "rules": [*RULES, *more]}
    (programs.folder / "amfast.yml").write_text(json.dumps({"access": access}))


@pytest.fixture(scope="module")
def programs(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Programs]:
    programs = Programs(tmp_path_factory.mktemp("rules"))
    yield programs
    programs.stop()


@pytest.fixture(scope="module")
def node(programs: Programs) -> RestartableNode:
    """A node that takes the browser for its proxy."""
    write_rules(programs)
    passwords = programs.folder / "web.yml"
    passwords.write_text(f"basic_auth_users: {{ops: {bcrypt.hashpw(b'secret', bcrypt.gensalt(4)).decode()}}}")
    files = [f"--config.extra={programs.folder}/amfast.yml", f"--web.config.file={passwords}"]
    node = RestartableNode(programs, "node", "amfast", CONFIG, flags=["--cluster.listen-address=", *files])
    node.start()
    eventually(node.api.is_ready, "the node is ready")
    return node


@pytest.fixture(autouse=True)
def no_script_fails(visitor: Visitor) -> Iterator[None]:
    yield
    assert [error for error in visitor.errors if "Failed to load resource" not in error] == []


def sign_in(visitor: Visitor, node: RestartableNode, groups: str, address: str, name: str = "ada") -> Page:
    visitor.context.set_extra_http_headers({"X-User": name, "X-Groups": groups})
    page = visitor.open(f"{node.api.base_url}/#/{address}")
    expect(page.locator("#user")).to_have_text(f"Signed in as {name}")
    expect(page.locator("#view")).to_have_attribute("aria-busy", "false")
    return page


def go(page: Page, address: str, view: str) -> None:
    page.evaluate("(hash) => { location.hash = hash }", f"#/{address}")
    page.locator(f".view.{view}").wait_for()


def button(place: Page | Locator, name: str) -> Locator:
    return place.get_by_role("button", name=name, exact=True)


def link_to_acknowledge(case: str) -> str:
    return f"group?receiver=people&filter=case%3D{case}&acknowledge=true"


def form_for(matchers: str) -> str:
    return f"silences/new?filter={quote(matchers)}"


def send_form(page: Page, node: RestartableNode) -> dict[str, Any]:
    with page.expect_response("**/api/v2/silences") as answer:
        button(page, "Silence").click()
    return node.api.silences()[answer.value.json()["silenceID"]]


def test_a_reader_is_offered_nothing_that_writes_and_links_say_why(
    node: RestartableNode, visitor: Visitor
) -> None:
    node.api.post_alerts(alert("read", pod="a"), alert("read", pod="b"), alert("read", alertname="Other"))
    silence_id = node.api.add_silence(silence(matcher("case", "read"), starts_in_s=600))
    node.api.add_silence(silence(matcher("case", "unread")))
    page = sign_in(visitor, node, "staff", "status")
    writing = page.locator(
        ".acknowledge, .actions button, [href*='/new'], [href$='/edit'], [href$='silences/plan'], form.silence"
    )
    for address, view, words in (
        ("alerts?filter=case%3Dread", "alerts", "demo read is down"),
        (link_to_acknowledge("read"), "group", ONLY_READ),
        ("silences", "silences", "unread"),
        (f"silences/{silence_id}", "silence", ONLY_READ),
        (f"silences/{silence_id}/edit", "edit", ONLY_READ),
        (form_for("case=read"), "new", ONLY_READ),
        ("plan", "plan", "Week after"),
    ):
        go(page, address, view)
        expect(page.locator("#view")).to_contain_text(words)
        expect(writing.locator("visible=true")).to_have_count(0)


def test_a_team_acknowledges_its_own_rows_without_giving_a_name(
    node: RestartableNode, visitor: Visitor
) -> None:
    node.api.post_alerts(alert("row-db", team="db"), alert("row-web", team="web"), alert("row-nobody"))
    page = sign_in(visitor, node, "db", "alerts?search=row-")
    expect(page.locator(".row")).to_have_count(3)
    expect(button(page, "Acknowledge")).to_have_count(1)
    for key in "as":
        page.locator(".row", has_text="row-web").locator(".open").press(key)
        expect(page.locator("#notices")).to_have_text(ONLY_DB)
    own_row = page.locator(".row", has_text="row-db")
    own_row.locator(".open").press("a")
    expect(own_row).to_contain_text("Acknowledged by ada")
    expect(button(page, "Take back")).to_be_visible()
    page = sign_in(visitor, node, "web", "alerts?search=row-db", "bob")
    expect(page.locator(".row")).to_contain_text("Acknowledged by ada")
    expect(button(page, "Take back")).to_have_count(0)


def test_in_a_group_of_several_teams_a_person_is_told_what_is_left_out(
    node: RestartableNode, visitor: Visitor
) -> None:
    node.api.post_alerts(*(alert("mixed", team=team) for team in ("db", "web", "net")))
    page = sign_in(visitor, node, "db,web", link_to_acknowledge("mixed"))
    expect(page.get_by_role("link", name="Silence this one")).to_have_count(2)
    expect(button(page, "Acknowledge yours")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.locator("#notices")).to_contain_text("Acknowledged 2 alerts")
    expect(page.locator("#notices")).to_contain_text("Left out as not yours to acknowledge: 1 alert.")
    expect(page.locator(".acknowledge")).to_have_count(0)
    go(page, "alerts?search=mixed", "alerts")
    expect(page.locator(".row")).to_contain_text("2 acknowledged")
    expect(button(page, "Acknowledge")).to_have_count(0)
    button(page, "Take back").click()
    expect(page.locator("#notices")).to_contain_text("The acknowledgement of ada is taken back")


def test_a_link_to_the_alerts_of_other_teams_says_why_it_has_no_button(
    node: RestartableNode, visitor: Visitor
) -> None:
    node.api.post_alerts(alert("foreign", team="web"), alert("foreign", team="net"))
    page = sign_in(visitor, node, "db", link_to_acknowledge("foreign"))
    expect(page.locator(".about")).to_contain_text(ONLY_DB)
    expect(page.locator(".acknowledge, [href*='/new']")).to_have_count(0)
    go(page, form_for("team=web"), "new")
    expect(page.locator("form .chip")).to_have_text(['team="web" \N{MULTIPLICATION SIGN}'])
    button(page, "Silence").click()
    expect(page.locator("form .problem:visible")).to_contain_text('needs team="db"')


def test_the_form_has_the_matcher_of_the_team_and_asks_for_no_name(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = sign_in(visitor, node, "db", form_for("case=form"))
    expect(page.get_by_label("Your name")).to_be_hidden()
    stored = send_form(page, node)
    assert stored["matchers"] == [matcher("case", "form"), matcher("team", "db")]
    assert stored["createdBy"] == "ada"
    button(page, "Undo").click()
    eventually(lambda: node.api.silence_state(stored["id"]) == "expired", "the silence is undone")


def test_a_person_in_two_teams_chooses_one_unless_the_alerts_tell(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = sign_in(visitor, node, "db,web", form_for("case=two"))
    button(page, "Silence").click()
    expect(page.locator("form .problem:visible")).to_contain_text('needs team="db" or team="web"')
    button(page, 'team="db"').click()
    button(page, 'team="web"').click()
    assert send_form(page, node)["matchers"] == [matcher("case", "two"), matcher("team", "web")]
    node.api.post_alerts(alert("telling", team="web"))
    page = sign_in(visitor, node, "db,web", form_for("case=telling"))
    expect(button(page, 'team="web"')).to_have_attribute("aria-pressed", "true")


def test_only_single_and_recurring_silences_with_the_matcher_of_the_team_have_buttons(
    node: RestartableNode, visitor: Visitor
) -> None:
    schedule = {"amfast_repeat": "daily 02:00-03:00 UTC", "amfast_until": in_seconds(30 * 86_400)[:10]}
    daily = {"annotations": schedule, "startsAt": None, "endsAt": None}
    page = sign_in(visitor, node, "db", "plan")
    for team, more, is_own in (
        (matcher("team", "db"), {}, True),
        (matcher("team", "db"), daily, True),
        (matcher("team", "web"), daily, False),
        (matcher("team", "db", is_regex=True), {}, False),
        (matcher("team", "db", is_equal=False), {}, False),
    ):
        silence_id = node.api.add_silence(silence(matcher("case", "listed"), team) | more)
        go(page, f"silences/{silence_id}", "silence")
        expect(page.locator(".actions")).to_have_count(int(is_own))
        go(page, f"silences/{silence_id}/edit", "edit")
        expect(button(page, "Save")).to_be_visible(visible=is_own)


def test_who_may_name_the_author_begins_with_their_own_name_each_time(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = sign_in(visitor, node, "desk", form_for("case=named"))
    page.get_by_label("Your name").fill("a caller")
    assert send_form(page, node)["createdBy"] == "a caller"
    page.locator(".view.new").wait_for(state="detached")
    go(page, form_for("case=named"), "new")
    expect(page.get_by_label("Your name")).to_have_value("ada")


def test_an_open_page_follows_the_rules_and_keeps_what_was_typed(
    programs: Programs, node: RestartableNode, visitor: Visitor
) -> None:
    def grant(**rule: object) -> None:
        write_rules(programs, {"users": ["eve"], **rule})
        assert node.api.reload()[0] == 200

    node.api.post_alerts(alert("changing"))
    visitor.context.clock.install()
    grant(may=["read"])
    page = sign_in(visitor, node, "", "alerts?search=changing", "eve")
    grant(may=["read", "silence"])
    page.clock.fast_forward(USER_ASKED_MS)
    expect(button(page, "Acknowledge")).to_be_visible()
    go(page, form_for("case=changing"), "new")
    page.get_by_label("Why").fill("a long story")

    def narrow_meanwhile(route: Route) -> None:
        grant(may=["read", "silence"], only={"team": "db"})
        route.continue_()

    page.route("**/api/v2/silences", narrow_meanwhile, times=1)
    button(page, "Silence").click()
    expect(page.locator("form .problem:visible")).to_contain_text('eve may silence only {team="db"}')
    button(page, 'team="db"').click()
    assert send_form(page, node)["comment"] == "a long story"
    grant(may=["health"])
    page.clock.fast_forward(USER_ASKED_MS)
    expect(page.locator("#outdated")).to_contain_text("eve lacks the permission read")


def test_a_change_that_finds_the_login_gone_offers_to_sign_in_again(
    node: RestartableNode, visitor: Visitor
) -> None:
    node.api.post_alerts(alert("late", team="db"))
    page = sign_in(visitor, node, "db", form_for("case=late"))
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert")
    page.route("**/api/v2/**", lambda route: route.fulfill(status=401))
    button(page, "Silence").click()
    expect(button(page, "Sign in again")).to_be_visible()
    expect(page.locator("#user")).to_be_hidden()


def test_where_anybody_may_read_one_can_still_give_a_password(
    programs: Programs, node: RestartableNode, browser: Browser
) -> None:
    write_rules(programs, {"anybody": True, "may": ["read"]}, {"users": ["ops"], "may": ["silence"]})
    assert node.api.reload()[0] == 200
    with browser.new_context(
        http_credentials={"username": "ops", "password": "secret"},
        extra_http_headers={"X-Forwarded-For": "127.0.0.1"},
    ) as context:
        page = context.new_page()
        page.goto(f"{node.api.base_url}/#/{form_for('case=password')}")
        button(page, "Sign in").click()
        expect(page.locator("#user")).to_have_text("Signed in as ops")
        assert send_form(page, node)["createdBy"] == "ops"


def test_the_list_is_shown_while_the_node_has_not_said_who_is_signed_in(
    node: RestartableNode, visitor: Visitor
) -> None:
    node.api.post_alerts(alert("early"))
    visitor.context.set_extra_http_headers({"X-User": "ada", "X-Groups": "staff"})
    page = visitor.open()
    release = hold(page, "**/api/v2/user")
    page.goto(f"{node.api.base_url}/#/alerts?search=early", wait_until="commit")
    expect(button(page, "Acknowledge")).to_be_visible()
    release()
    expect(button(page, "Acknowledge")).to_have_count(0)


def test_the_history_says_who_has_reloaded_and_a_long_name_fits_a_phone(
    node: RestartableNode, visitor: Visitor
) -> None:
    name = "augusta.ada.king.countess.of.lovelace@engines.example.org"
    page = sign_in(visitor, node, "desk", "status", name)
    assert page.request.post(f"{node.api.base_url}/-/reload").ok
    eventually(lambda: name in page.request.get(f"{node.api.base_url}/api/v2/history").text(), "it is noted")
    go(page, "history", "history")
    expect(page.locator("#view")).to_contain_text(f"configuration was loaded by {name}")
    assert page.evaluate("document.documentElement.scrollWidth") == PHONE["width"]


def test_a_link_to_silence_alerts_without_a_team_does_not_become_one_that_covers_nothing(
    node: RestartableNode, visitor: Visitor
) -> None:
    node.api.post_alerts(alert("ownerless"))
    page = sign_in(visitor, node, "db", form_for("case=ownerless"))
    button(page, "Silence").click()
    expect(page.locator("form .problem:visible")).to_contain_text('needs team="db"')


def test_the_form_asks_before_it_silences_a_whole_team_with_the_matcher_that_it_has_filled_in(
    node: RestartableNode, visitor: Visitor
) -> None:
    page, questions = sign_in(visitor, node, "db", "silences/new"), []
    page.on("dialog", lambda dialog: (questions.append(dialog.message), dialog.dismiss()))
    with page.expect_event("dialog"):
        button(page, "Silence").click()
    assert questions == ['Silence every alert with team="db"?']
    expect(button(page, "Silence")).to_be_enabled()


@pytest.mark.parametrize("layout", ["", "&by=case"], ids=["list", "columns"])
def test_a_row_of_several_teams_has_the_buttons_for_the_users_own_alerts(
    node: RestartableNode, visitor: Visitor, layout: str
) -> None:
    case = f"halves{len(layout)}"
    node.api.post_alerts(*(alert(case, team=team) for team in ("db", "web")))
    node.api.post_alerts(*(alert(f"{case}-foreign", team=team) for team in ("net", "web")))
    target = f"{node.api.base_url}/api/v2/acknowledgements?filter=case={case}&filter=team=web"
    assert visitor.context.request.post(target, data={"createdBy": "wes"}).ok
    page = sign_in(visitor, node, "db", f"alerts?search={case}{layout}")
    expect(page.locator(".row")).to_have_count(2)
    expect(page.locator(".row button")).to_have_text(["Acknowledge"])
    expect(page.locator(".row", has_text="wes").locator("button")).to_have_text(["Acknowledge"])


@pytest.mark.parametrize(("team", "buttons"), [("db", 1), ("web", 0)])
def test_only_the_team_of_a_silence_is_offered_to_acknowledge_its_reminder(
    node: RestartableNode, visitor: Visitor, team: str, buttons: int
) -> None:
    case = f"reminder-{team}"
    silence_id = node.api.add_silence(silence(matcher("team", team), matcher("case", "ending")))
    node.api.post_alerts(alert(case, alertname="SilenceEndsSoon", silence_id=silence_id))
    page = sign_in(visitor, node, "db", f"alerts?filter=case%3D{case}")
    expect(page.locator(".row")).to_have_count(1)
    expect(page.locator(".acknowledge")).to_have_count(buttons)
    go(page, link_to_acknowledge(case), "group")
    expect(page.locator(".acknowledge")).to_have_count(buttons)


@pytest.mark.parametrize("schedule", [{}, {"amfast_repeat": "daily 00:00-24:00 UTC"}])
def test_a_silence_that_a_colleague_ends_and_brings_back_stays_its_authors(
    node: RestartableNode, visitor: Visitor, schedule: dict[str, str]
) -> None:
    annotations = schedule and schedule | {"amfast_until": in_seconds(10 * 86400)[:10]}
    posted = silence(matcher("team", "db"), matcher("case", f"undone-{len(schedule)}"))
    silence_id = node.api.add_silence(posted | {"createdBy": "al", "annotations": annotations})
    page = sign_in(visitor, node, "db", f"silences/{silence_id}")
    if schedule:
        page.get_by_role("button", name="More", exact=True).click()
    page.get_by_role("button", name="End recurrence" if schedule else "Expire").click()
    button(page, "Undo").click()
    expect(page.locator(".view.silence")).to_contain_text("al, changed by ada")


def test_a_form_names_who_has_changed_its_silence_meanwhile(node: RestartableNode, visitor: Visitor) -> None:
    silence_id = node.api.add_silence(silence(matcher("case", "overtaken")))
    page = sign_in(visitor, node, "desk", f"silences/{silence_id}/edit")
    page.request.delete(f"{node.api.base_url}/api/v2/silence/{silence_id}", headers={"X-User": "bob"})
    expect(page.locator(".overtaken")).to_contain_text("It was ended meanwhile by bob")
