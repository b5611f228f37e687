"""Ada and Bob change one silence at two nodes. Nothing of either is lost, not even when Ada's phone has slept."""

import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, Route, expect

from tests.e2e.api import matcher, silence
from tests.support.waiting import eventually

from .browser_time import pause
from .conftest import Visitor
from .installation import Installation
from .slow_answers import hold

HOUR = timedelta(hours=1)


@pytest.fixture
def ada(visitor: Visitor) -> Iterator[Page]:
    """A phone. The browser logs each refusal, so only other errors count."""
    yield visitor.open()
    assert [error for error in visitor.errors if "Failed to load resource" not in error] == []


@pytest.fixture
def bob(browser: Browser) -> Iterator[Page]:
    with browser.new_context(viewport={"width": 1280, "height": 900}, locale="en-GB") as context:
        yield context.new_page()


def made(installation: Installation, case: str) -> str:
    ends_at = (datetime.now(UTC) + 4 * HOUR).isoformat()
    return installation.post_silence(
        silence(matcher("case", case)) | {"endsAt": ends_at, "comment": "New disk"}
    )


def holding(installation: Installation, case: str) -> list[Any]:
    """The silences of a test at Ada's node."""
    listed = installation[1].api.silences().values()
    return [
        one for one in listed if one["status"]["state"] != "expired" and one["matchers"][0]["value"] == case
    ]


def hours(installation: Installation, case: str) -> list[int]:
    ends = [datetime.fromisoformat(one["endsAt"]) for one in holding(installation, case)]
    return [round((end - datetime.now(UTC)) / HOUR) for end in ends]


def button(page: Page, name: str) -> Locator:
    return page.get_by_role("button", name=name, exact=True)


def test_a_form_shows_what_a_colleague_has_done_and_goes_on_from_there(
    installation: Installation, ada: Page, bob: Page
) -> None:
    first = made(installation, "form")
    ada.goto(f"{installation.url}/#/silences/{first}/edit")
    ada.get_by_label("Why").fill("New disks")
    bob.goto(f"{installation.api.base_url}/#/silences/{first}/edit")
    bob.get_by_label("Another matcher").fill("host=a")
    button(bob, "1 day").click()
    button(bob, "Save").click()
    change = ada.locator(".overtaken")
    expect(change).to_contain_text(
        re.compile('replaced meanwhile.*covers case="form", host="a". It now ends')
    )
    with ada.expect_response(lambda response: response.status == 412):
        button(ada, "Save").click()
    button(ada, "Go on from there").click()
    expect(ada.locator("form .chips")).to_contain_text('host="a"')
    button(ada, "Save").click()
    expect(ada.locator("#notices")).to_contain_text(re.compile('Silenced until .*: case="form", host="a"'))
    assert [(one["comment"], len(one["matchers"])) for one in holding(installation, "form")] == [
        ("New disks", 2)
    ]
    assert hours(installation, "form") == [24]

    expect(bob.locator(".view.silence")).to_contain_text("New disks")
    button(bob, "Expire").click()
    expect(bob.locator("#notices")).to_contain_text('Expired: case="form", host="a"')
    button(ada, "Undo").click()
    expect(ada.locator("#notices")).to_contain_text('case="form", host="a": It was ended meanwhile')
    assert holding(installation, "form") == []


def test_two_people_make_an_ended_silence_again_once(
    installation: Installation, ada: Page, bob: Page
) -> None:
    first = made(installation, "again")
    bob.goto(f"{installation.api.base_url}/#/silences/{first}/edit")
    bob.get_by_label("Why").fill("It takes longer")
    ada.goto(f"{installation.url}/#/silences/{first}")
    button(ada, "Expire").click()
    expect(bob.locator(".overtaken")).to_contain_text("It was ended meanwhile")
    button(bob, "Make it a new silence").click()
    button(bob, "Silence").click()
    eventually(lambda: holding(installation, "again"), "the new silence is at both nodes")
    button(ada, "Undo").click()
    expect(ada.locator("#notices")).to_contain_text("This is silenced again already")
    assert [one["comment"] for one in holding(installation, "again")] == ["It takes longer"]


def test_a_form_whose_answer_was_lost_makes_no_second_silence(installation: Installation, ada: Page) -> None:
    def lose_answer(route: Route) -> None:
        route.fetch()
        route.abort()

    ada.goto(f"{installation.url}/#/silences/new?filter=case%3Dlost")
    ada.get_by_label("Your name").fill("ada")
    ada.route("**/api/v2/silences", lose_answer, times=1)
    button(ada, "Silence").click()
    expect(ada.locator("form .problem:visible")).to_contain_text("may not have been made")
    button(ada, "Silence").click()
    expect(ada.locator("form .problem:visible")).to_contain_text("This is silenced already. By ada until")
    (twin,) = holding(installation, "lost")
    installation[1].api.add_silence(twin | {"comment": "Corrected"})
    button(ada, "Silence").click()
    expect(ada.locator("#notices")).to_contain_text("Silenced until")
    assert len(holding(installation, "lost")) == 2


def test_one_undo_brings_back_all_silences_with_the_same_matchers(
    installation: Installation, ada: Page
) -> None:
    for length_h in (1, 1, 48):
        installation.post_silence(silence(matcher("case", "equal"), ends_in_s=length_h * 3600))
    ada.goto(f"{installation.url}/#/silences?search=equal")
    ada.get_by_label("Select all 3").check()
    for name in ("End 3 selected…", "End 3", "Undo"):
        button(ada, name).click()
    expect(button(ada, "active 3")).to_be_visible()
    eventually(lambda: sorted(hours(installation, "equal")) == [1, 1, 48], "all three are back")


def test_no_other_silence_passes_for_the_successor_of_an_ended_one(
    installation: Installation, ada: Page
) -> None:
    first, _ = made(installation, "db1"), made(installation, "db1")
    ada.goto(f"{installation.url}/#/silences/{first}/edit")
    ada.get_by_label("Why").fill("Mine")
    installation.post_silence(silence(matcher("case", "web7")))
    installation.api.expire_silence(first)
    expect(ada.locator(".overtaken")).to_contain_text("It was ended meanwhile")


def test_a_silence_whose_expression_is_narrowed_is_shown_as_replaced(
    installation: Installation, ada: Page
) -> None:
    wide = silence(matcher("narrowed", "db1|db2") | {"isRegex": True})
    first = installation.post_silence(wide)
    ada.goto(f"{installation.url}/#/silences/{first}/edit")
    ada.get_by_label("Why").fill("Mine")
    installation.api.add_silence(wide | {"id": first, "matchers": [matcher("narrowed", "db1")]})
    expect(ada.locator(".overtaken")).to_contain_text(re.compile('replaced meanwhile.*covers narrowed="db1"'))


def test_a_name_that_is_changed_in_the_header_is_that_of_the_open_form(
    installation: Installation, ada: Page
) -> None:
    ada.add_init_script("localStorage.setItem('defaultCreator', 'adda')")
    ada.goto(f"{installation.url}/#/silences/new?filter=case%3Drenamed")
    expect(ada.get_by_label("Your name")).to_have_value("adda")
    button(ada, "Your name: adda").click()
    ada.get_by_role("dialog").get_by_role("textbox").fill("ada")
    button(ada, "Change the name").click()
    expect(ada.locator("form.silence").get_by_label("Your name")).to_have_value("ada")


def test_two_taps_add_two_hours_even_before_the_first_is_answered(
    installation: Installation, ada: Page
) -> None:
    ada.goto(f"{installation.url}/#/silences/{made(installation, 'twice')}")
    button(ada, "+1 h").evaluate("button => { button.click(); button.click(); }")
    expect(ada.locator(".view.silence")).to_contain_text(re.compile("(5h 59m|6h) left"))
    expect(ada.locator("#notices")).to_contain_text('case="twice"')
    assert hours(installation, "twice") == [6]


def test_a_phone_that_wakes_is_not_live_until_it_has_caught_up_and_overwrites_nothing(
    installation: Installation, ada: Page, bob: Page
) -> None:
    first = made(installation, "sleep")
    ada.clock.install()
    # The phone has no stream of events, so that nothing reaches it while its timers stand still.
    ada.route("**/api/v2/events", lambda route: route.abort())
    ada.goto(f"{installation.url}/#/silences/{first}")
    expect(ada.locator(".view.silence")).to_contain_text(re.compile("(3h 59m|4h) left"))
    expect(ada.locator("#freshness")).to_have_text("Live")
    pause(ada)

    bob.goto(f"{installation.api.base_url}/#/silences/{first}/edit")
    button(bob, "1 day").click()
    button(bob, "Save").click()
    expect(bob.locator("#notices")).to_contain_text("Silenced until")

    # The network is back, and all is answered but the question about the silence.
    release = hold(ada, "**/api/v2/silence/*")
    ada.unroute("**/api/v2/events")
    with ada.expect_response("**/api/v2/cluster*") as answer:
        ada.clock.fast_forward(30 * 60_000)
    answer.value.finished()
    with ada.expect_response(lambda response: response.status == 412):
        button(ada, "+1 h").click()
    ada.clock.run_for(500)
    expect(ada.locator("#freshness")).to_have_text("Out of date")
    assert hours(installation, "sleep") == [24]

    release()
    ada.clock.resume()
    expect(ada.locator("#notices")).to_contain_text(re.compile("It was changed meanwhile.*It now ends"))
    expect(ada.locator("#freshness")).to_have_text("Live")
    expect(ada.locator(".view.silence")).to_contain_text(re.compile(r"(23h \d+m|1d) left"))
