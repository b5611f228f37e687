"""The rows of silences hold still under a hand, and those that cover nothing are found and ended together."""

import re
import zlib
from collections.abc import Iterator
from contextlib import closing

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.e2e.api import alert, matcher, silence
from tests.support.waiting import PATIENCE_S, eventually

from .accessibility import faults
from .conftest import PHONE, Visitor
from .installation import Installation
from .layout import BOX, LAPTOP, measured

HOSTS = ("a", "b", "c", "d", "e")
STANDING_TIME = "let ticks = 0; performance.now = () => ++ticks / 1000"
"""Time advances only when it is read, so that a busy machine does not delay a tap."""


@pytest.fixture
def case(request: pytest.FixtureRequest) -> str:
    """A word that only the silences of this test have."""
    return f"x{zlib.crc32(request.node.name.encode()) % 10_000:04}"


@pytest.fixture
def phone(browser: Browser) -> Iterator[Page]:
    with closing(browser.new_context(viewport=PHONE, has_touch=True, is_mobile=True)) as context:
        context.set_default_timeout(PATIENCE_S * 1000)
        yield context.new_page()


def add(installation: Installation, case: str, host: str, minutes: int, **fields: object) -> str:
    """A colleague makes a silence at another node."""
    made = silence(matcher("host", host), matcher("case", case), ends_in_s=minutes * 60)
    return installation.api.add_silence(made | {"createdBy": "mara", "comment": f"Work on {host}"} | fields)


def open_five(page: Page, installation: Installation, case: str) -> Locator:
    """The rows of five silences, which end ten minutes after each other."""
    for number, host in enumerate(HOSTS):
        add(installation, case, host, 30 + 10 * number)
    page.goto(f"{installation.url}/#/silences?search={case}")
    expect_order(page, "abcde")
    return page.locator("ul.silences > li")


def expect_order(page: Page, hosts: str) -> None:
    expect(page.locator("ul.silences > li > .text")).to_have_text([f"Work on {host}" for host in hosts])


def expect_active(installation: Installation, case: str, hosts: str) -> None:
    def active() -> str:
        own = [one for one in installation.api.silences().values() if case in str(one["matchers"])]
        return "".join(sorted(one["comment"][-1] for one in own if one["status"]["state"] == "active"))

    eventually(lambda: active() == hosts, f"the silences of {hosts} are active")


def middle(row: Locator, button: str) -> tuple[float, float]:
    box = measured(row.get_by_role("button", name=button), BOX)
    return box["x"] + box["width"] / 2, box["y"] + box["height"] / 2


def test_a_resting_mouse_ends_its_row_and_four_clicks_end_four(
    installation: Installation, page: Page, case: str
) -> None:
    page.set_viewport_size(LAPTOP)
    rows = open_five(page, installation, case)
    first, *others = (middle(rows.nth(number), "Expire") for number in range(4))
    page.mouse.move(*first)
    add(installation, case, "n", 5)
    expect_order(page, "abcden")
    page.mouse.dblclick(*first)
    expect(rows.first.locator(".fate")).to_have_text("Ended")
    page.mouse.click(*first)
    expect_active(installation, case, "bcden")
    for place in others:
        page.mouse.click(*place)
    expect(rows.locator(".fate")).to_have_count(4)
    expect_active(installation, case, "en")
    assert faults(page) == []
    page.mouse.move(0, 0)
    expect_order(page, "ne")


def test_a_resting_mouse_ends_nothing_after_another_row_was_pushed_under_it(
    installation: Installation, page: Page, case: str
) -> None:
    page.set_viewport_size(LAPTOP)
    page.add_init_script("let ticks = 0; performance.now = () => ++ticks * 1000")
    rows = open_five(page, installation, case)
    second, third = (middle(rows.nth(number), "Expire") for number in (1, 2))
    page.mouse.move(*third)
    rows.first.evaluate("(row, px) => { row.style.marginTop = px + 'px' }", third[1] - second[1])
    for _ in range(2):
        expect_active(installation, case, "abcde")
        page.mouse.down()
        page.mouse.up()
        expect(page.locator("#notices")).to_contain_text(re.compile("the rows have just moved|Expired"))
    expect_active(installation, case, "acde")


def test_a_finger_extends_one_silence_twice(installation: Installation, phone: Page, case: str) -> None:
    rows = open_five(phone, installation, case)
    place, below = middle(rows.first, "+1 h"), middle(rows.nth(1), "Expire")
    for left in ("1h (29|30)m left", "2h (29|30)m left"):
        phone.touchscreen.tap(*place)
        expect(rows.first).to_contain_text(re.compile(f"Work on a.*{left}"))
    phone.touchscreen.tap(*below)
    expect_active(installation, case, "acde")
    expect(rows.locator(".fate")).to_have_count(1)
    expect_order(phone, "abcde")


def test_a_first_tap_is_refused_if_the_rows_have_just_moved(
    installation: Installation, phone: Page, case: str
) -> None:
    phone.add_init_script(STANDING_TIME)
    place = middle(open_five(phone, installation, case).first, "Expire")
    add(installation, case, "n", 5)
    expect_order(phone, "nabcde")
    phone.touchscreen.tap(*place)
    expect(phone.locator("#notices")).to_contain_text("the rows have just moved")
    expect_active(installation, case, "abcden")


def test_the_keyboard_stays_in_its_row(installation: Installation, page: Page, case: str) -> None:
    rows = open_five(page, installation, case)
    rows.first.get_by_role("button", name="+1 h").focus()
    for left in ("1h (29|30)m left", "2h (29|30)m left"):
        page.keyboard.press("Enter")
        expect(rows.first).to_contain_text(re.compile(f"Work on a.*{left}"))
    for key in ("Tab", "Tab", "Enter"):
        page.keyboard.press(key)
    expect(rows.first.locator(".fate")).to_be_focused()
    page.keyboard.press("Enter")
    page.get_by_label("Search silences").focus()
    expect_order(page, "bcde")
    expect_active(installation, case, "bcde")


def test_a_new_silence_does_not_push_the_acknowledgement_under_the_mouse(
    installation: Installation, page: Page, case: str
) -> None:
    add(installation, case, "k", 60, comment="ACK! k")
    page.goto(f"{installation.url}/#/silences?search={case}")
    page.get_by_role("button", name="Take back").hover()
    add(installation, case, "n", 5)
    expect(page.get_by_role("button", name="active 2")).to_be_visible()
    page.mouse.down()
    page.mouse.up()
    expect_active(installation, case, "n")
    page.mouse.move(0, 0)
    expect_order(page, "n")


def test_those_that_cover_nothing_end_together_unless_a_colleague_has_changed_them(
    installation: Installation, visitor: Visitor, case: str
) -> None:
    page = visitor.open()  # The browser complains of the refusal.
    installation.post_alerts([alert(case, host="b")])
    rows = open_five(page, installation, case)
    page.get_by_label("Covering nothing").check()
    expect_order(page, "acde")
    page.get_by_label("Select all 4").check()
    rows.last.get_by_role("checkbox").uncheck()
    page.get_by_role("button", name="End 3 selected…").click()
    question = page.get_by_role("dialog", name="End 3 silences?")
    expect(question).to_contain_text(re.compile(r'None covers an alert.*By mara \(3\).*host="a"'))
    assert faults(page) == []
    stored = installation.api.silences().values()
    (changed,) = (one for one in stored if case in str(one) and one["comment"] == "Work on d")
    installation.api.add_silence(changed | {"comment": "Still on d"})
    expect(rows.nth(2)).to_contain_text("Still on d")
    question.get_by_role("button", name="End 3").click()
    expect(page.locator("#notices")).to_contain_text("Expired")
    expect_active(installation, case, "bde")
    page.get_by_role("button", name="Undo").click()
    expect_active(installation, case, "abcde")


def test_a_silence_that_gets_an_alert_during_the_question_is_spared_and_the_refusal_stays(
    installation: Installation, page: Page, case: str
) -> None:
    open_five(page, installation, case)
    page.get_by_label("Select all 5").check()
    page.get_by_role("button", name="End 5 selected…").click()
    installation.post_alerts([alert(case, host="b")])
    page.get_by_role("dialog").get_by_role("button", name="End 5").click()
    expect(page.locator("#notices p")).to_contain_text(["Expired", re.compile('host="b".*not ended')])
    expect_active(installation, case, "b")
    page.get_by_role("button", name="Close").click()
    expect(page.locator("#notices p")).to_contain_text("Expired")


def test_back_and_a_copied_address_keep_the_state_of_the_list(
    installation: Installation, page: Page, case: str
) -> None:
    page.add_init_script("localStorage.setItem('defaultCreator', 'ada')")
    for host, author in (("a", "ada"), ("b", "mara")):
        installation.expire_silence(add(installation, case, host, 60, createdBy=author))
    page.goto(f"{installation.url}/#/silences")
    typed = f'case="{case}" work'
    page.get_by_label("Search silences").fill(typed)
    page.get_by_label("Mine").check()
    page.get_by_role("button", name="expired 1").click()
    page.locator("ul.silences .title").click()
    expect(page.locator(".view.silence")).to_be_visible()
    for come_back in (page.go_back, page.reload):
        come_back()
        expect_order(page, "a")
        expect(page.get_by_label("Mine")).to_be_checked()
        expect(page.get_by_label("Search silences")).to_have_value(typed)
