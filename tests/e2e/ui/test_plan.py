"""Silences that begin later or repeat: their form, the list and the week, against three nodes."""

import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.e2e.api import matcher, silence
from tests.e2e.node import RestartableNode
from tests.support.waiting import eventually

from .conftest import Visitor
from .installation import Installation


@pytest.fixture
def node(installation: Installation, visitor: Visitor) -> Iterator[RestartableNode]:
    """The first node, whose silences end with the test, and a browser that shows UTC and knows its user."""
    visitor.context.add_init_script(
        "if (location.host) Object.assign(localStorage, {defaultCreator: 'mara', zone: 'UTC'})"
    )
    node = installation[0]
    yield node
    for one in coming(node):
        node.api.expire_silence(one["id"])


def coming(node: RestartableNode) -> list[dict[str, Any]]:
    found = [one for one in node.api.silences().values() if one["status"]["state"] != "expired"]
    return sorted(found, key=lambda one: one["startsAt"])


def times_of(one: dict[str, Any]) -> tuple[datetime, datetime]:
    return datetime.fromisoformat(one["startsAt"]), datetime.fromisoformat(one["endsAt"])


def day(ahead: int, hour: int = 0) -> datetime:
    return datetime.now(UTC).replace(hour=hour, minute=0, second=0, microsecond=0) + timedelta(days=ahead)


def unfold(page: Page) -> None:
    """Show the rarer buttons of a running window."""
    page.get_by_role("button", name="More", exact=True).click()


def send(page: Page, notice: str) -> None:
    page.locator("form.silence [type=submit]").click()
    expect(page.locator(".view.silence")).to_be_visible()
    expect(page.locator("#notices")).to_contain_text(notice)


def test_a_silence_is_planned_shown_in_the_week_of_another_node_and_keeps_its_length_when_it_is_moved(
    installation: Installation, node: RestartableNode, page: Page
) -> None:
    page.goto(f"{node.api.base_url}/#/plan")
    page.get_by_role("link", name="Plan a silence").click()
    page.get_by_label("Another matcher").fill("job=backup")
    start = page.get_by_label("Start", exact=True)
    start.fill("2020-01-01T10:00")
    page.locator("form.silence [type=submit]").click()
    expect(page.locator(".problem:visible")).to_contain_text("This start is in the past")
    start.fill(f"{day(2, 23):%Y-%m-%dT%H:%M}")
    page.get_by_label("Duration").fill("2h")
    send(page, "Planned from")
    assert [times_of(one) for one in coming(node)] == [(day(2, 23), day(3, 1))]

    page.get_by_role("link", name="Edit").click()
    expect(page.get_by_label("Duration")).to_have_value("2h")
    start.fill(f"{day(3, 23):%Y-%m-%dT%H:%M}")
    send(page, "Planned from")
    assert [times_of(one) for one in coming(node)] == [(day(3, 23), day(4, 1))]

    with page.context.new_page() as other:
        other.goto(f"{installation[2].api.base_url}/#/plan")
        expect(other.locator(".week > li").nth(4)).to_contain_text("to 01:00")
        assert [one.locator("rect.once").count() for one in other.locator(".week > li").all()] == [
            0,
            0,
            0,
            1,
            1,
            0,
            0,
        ]


def test_a_planned_silence_can_begin_now(node: RestartableNode, page: Page) -> None:
    its_id = node.api.add_silence(silence(matcher("a", "b"), starts_in_s=80_000, ends_in_s=87_200))
    page.goto(f"{node.api.base_url}/#/silences/{its_id}/edit")
    page.get_by_label("Now").check()
    page.get_by_label("Duration").fill("1h")
    send(page, "Silenced until")
    assert [one["status"]["state"] for one in coming(node)] == ["active"]


def test_a_recurring_silence_is_made_changed_and_changed_back(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = visitor.open(f"{node.api.base_url}/#/silences/new?filter=job%3Dbackup")
    page.get_by_label("Repeating").check()
    page.get_by_role("button", name=f"{day(5):%a}", exact=True).click()
    page.get_by_label("Zone", exact=True).fill("Mars/Olympus")
    page.locator("form.silence [type=submit]").click()
    expect(page.locator(".problem:visible")).to_contain_text("unknown time zone")
    expect(page.get_by_label("Zone", exact=True)).to_be_focused()
    page.get_by_label("Zone", exact=True).fill("UTC")
    send(page, "The recurring silence is planned")
    expect(page.locator(".windows li")).to_have_count(5)
    assert [times_of(one) for one in coming(node)] == [(day(5, 2), day(5, 4))]

    page.get_by_role("link", name="Edit recurrence").click()
    page.get_by_role("button", name=f"{day(3):%a}", exact=True).click()
    send(page, "The recurring silence is planned")
    assert [times_of(one) for one in coming(node)] == [(day(3, 2), day(3, 4))]
    page.evaluate("location.hash = '#/plan'")
    expect(page.locator("rect.again")).to_have_count(2)
    page.get_by_role("button", name="Undo").click()
    expect(page.locator("rect.again")).to_have_count(1)
    eventually(
        lambda: [times_of(one) for one in coming(node)] == [(day(5, 2), day(5, 4))],
        "the old schedule is back",
    )


def test_a_running_window_has_two_buttons_and_the_others_one_tap_away(
    node: RestartableNode, page: Page
) -> None:
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(30):%Y-%m-%d}"}
    node.api.add_silence(silence(matcher("job", "buttons")) | {"annotations": notes})
    eventually(lambda: len(coming(node)) == 2, "the next window is made")
    page.goto(f"{node.api.base_url}/#/silences?filter=job%3Dbuttons")
    buttons = page.locator(".silences .actions > :visible")
    usual = ["+1 h", "End this window", "More"]
    expect(buttons).to_have_text(usual)
    unfold(page)
    page.locator("#zone").click()  # This makes the row anew, which must leave it unfolded.
    expect(buttons).to_have_text(
        [*usual, "Skip the next", "Edit window", "Edit recurrence", "End recurrence"]
    )
    page.get_by_role("button", name="More", expanded=True).click()
    expect(buttons).to_have_text(usual)


def test_a_recurring_silence_whose_window_runs_is_listed_once_and_a_copy_does_not_bring_it_back(
    node: RestartableNode, page: Page
) -> None:
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(30):%Y-%m-%d}", "ticket": "7"}
    first = node.api.add_silence(silence(matcher("job", "copy")) | {"annotations": notes})
    page.goto(f"{node.api.base_url}/#/silences?filter=job%3Dcopy")
    eventually(lambda: len(coming(node)) == 2, "the next window is made")
    unfold(page)
    expect(page.get_by_role("link", name="Edit recurrence")).to_be_visible()
    page.get_by_role("link", name="History").click()
    expect(page.locator(".entries")).to_contain_text(
        "by the node, as the next window of its recurring silence"
    )
    page.go_back()
    expect(page.locator(".tabs button")).to_have_text(["active 1", "pending 0", "expired 0"])
    page.get_by_role("link", name="Edit recurrence").click()
    page.get_by_label("Why").fill("Another reason")
    send(page, "The recurring silence is planned")
    assert [(one["comment"], one["annotations"]["ticket"]) for one in coming(node)][1] == (
        "Another reason",
        "7",
    )

    for one in coming(node):
        node.api.expire_silence(one["id"])
    page.evaluate(f"location.hash = '#/silences/{first}/edit'")
    page.locator("form.silence [type=submit]").click()
    expect(page.locator("#notices")).to_contain_text("Silenced until")
    assert [one["annotations"] for one in coming(node)] == [{"ticket": "7"}]


def test_a_search_that_fails_does_not_pass_for_one_that_finds_nothing(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = visitor.open(f"{node.api.base_url}/#/silences")
    page.get_by_label("Search silences").fill('a=~"("')
    expect(page.locator("#view")).to_contain_text("The alerts were not searched")


def test_a_weekend_is_planned_and_skipped_and_stays_one_recurring_silence_when_its_end_changes(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = visitor.open(f"{node.api.base_url}/#/silences/new?filter=job%3Dweekend")
    page.get_by_label("Repeating").check()
    page.get_by_role("button", name=f"{day(2):%a}", exact=True).click()
    page.get_by_label("Day on which a window ends").select_option(f"on {day(5):%a}")
    send(page, "The recurring silence is planned")
    (first,) = coming(node)
    assert times_of(first) == (day(2, 2), day(5, 4))
    page.get_by_role("button", name="Skip the next").click()
    expect(page.locator("#notices")).to_contain_text("Skipped")
    assert [times_of(window) for window in coming(node)] == [(day(9, 2), day(12, 4))]

    page.get_by_role("link", name="Edit recurrence").click()
    expect(page.get_by_label("Day on which a window ends")).to_have_value(f"{day(5):%a}".lower())
    page.get_by_label("Day on which a window ends").select_option(f"on {day(4):%a}")
    send(page, "The recurring silence is planned")
    (edited,) = coming(node)
    assert (times_of(edited), edited["annotations"]["amfast_origin"]) == (
        (day(9, 2), day(11, 4)),
        first["id"],
    )


def test_a_running_window_is_finished_and_the_end_of_its_recurring_silence_is_taken_back(
    node: RestartableNode, page: Page
) -> None:
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(30):%Y-%m-%d}"}
    first = node.api.add_silence(silence(matcher("job", "early")) | {"annotations": notes})
    page.goto(f"{node.api.base_url}/#/silences/{first}")
    unfold(page)
    page.get_by_role("button", name="End recurrence").click()
    expect(page.locator("#notices")).to_contain_text("The recurring silence has ended")
    assert coming(node) == []
    page.get_by_role("button", name="Undo").click()
    eventually(lambda: len(coming(node)) == 2, "the recurring silence is back")
    page.goto(f"{node.api.base_url}/#/silences/{coming(node)[0]['id']}")
    page.reload()
    page.get_by_role("button", name="End this window").click()
    expect(page.locator("#notices")).to_contain_text(
        'The window ends in two seconds: job="early". The next begins'
    )
    eventually(lambda: len(coming(node)) == 1, "only the next window is left")
    assert coming(node)[0]["annotations"]["amfast_origin"] == first


@pytest.mark.parametrize(("last_day", "left"), [(9, []), (12, [12])])
def test_an_earlier_last_day_does_not_bring_a_skipped_window_back(
    node: RestartableNode, page: Page, last_day: int, left: list[int]
) -> None:
    notes = {"amfast_repeat": f"{day(5):%a} 02:00-04:00 UTC".lower(), "amfast_until": f"{day(40):%Y-%m-%d}"}
    times = {"startsAt": day(5, 2).isoformat(), "endsAt": day(5, 4).isoformat()}
    first = node.api.add_silence(silence(matcher("job", f"last{last_day}")) | times | {"annotations": notes})
    page.goto(f"{node.api.base_url}/#/silences/{first}")
    page.get_by_role("button", name="Skip the next").click()
    expect(page.locator("#notices")).to_contain_text("Skipped")
    page.get_by_role("link", name="Edit recurrence").click()
    page.get_by_label("Last day").fill(f"{day(last_day - 365):%Y-%m-%d}")
    page.locator("form.silence [type=submit]").click()
    expect(page.locator(".problem:visible")).to_contain_text("no window is left")
    page.get_by_label("Last day").fill(f"{day(last_day):%Y-%m-%d}")
    send(page, "The recurring silence is planned" if left else "The recurring silence has ended")
    assert [times_of(window)[0] for window in coming(node)] == [day(ahead, 2) for ahead in left]


def test_a_form_whose_window_has_begun_meanwhile_changes_nothing(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = visitor.open()  # The browser logs the refusal as an error.
    notes = {"amfast_repeat": "daily 02:00-04:00 UTC", "amfast_until": f"{day(40):%Y-%m-%d}"}
    times = {"startsAt": day(1, 2).isoformat(), "endsAt": day(1, 4).isoformat()}
    first = node.api.add_silence(silence(matcher("job", "begun")) | times | {"annotations": notes})
    page.goto(f"{node.api.base_url}/#/silences/{first}")
    page.get_by_role("link", name="Edit recurrence").click()
    page.get_by_label("Why").fill("Too late")
    node.api.add_silence(coming(node)[0] | {"startsAt": datetime.now(UTC).isoformat()})
    with page.expect_response(lambda response: response.status == 412):
        page.locator("form.silence [type=submit]").click()
    expect(page.locator(".problem:visible")).to_contain_text("meanwhile")
    assert "Too late" not in [window["comment"] for window in coming(node)]


@pytest.mark.parametrize(("form", "deed"), [("Edit recurrence", "skip"), ("Edit window", "end")])
def test_a_form_does_not_take_back_what_a_colleague_has_done_meanwhile(
    node: RestartableNode, visitor: Visitor, form: str, deed: str
) -> None:
    page = visitor.open()  # The browser logs the refusal as an error.
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(40):%Y-%m-%d}"}
    first = node.api.add_silence(silence(matcher("job", "stale")) | {"annotations": notes})
    eventually(lambda: len(coming(node)) == 2, "the next window is made")
    page.goto(f"{node.api.base_url}/#/silences/{first}")
    unfold(page)
    page.get_by_role("link", name=form).click()
    page.get_by_label("Why").fill("Too late")
    if deed == "skip":
        page.request.post(f"{node.api.base_url}/api/v2/series/skip", data={"id": first})
    else:
        page.request.delete(f"{node.api.base_url}/api/v2/silence/{first}")
    left = coming(node)
    with page.expect_response(lambda response: response.status == 412):
        page.locator("form.silence [type=submit]").click()
    expect(page.locator(".problem:visible")).to_contain_text(
        "changed meanwhile" if deed == "skip" else "ended meanwhile"
    )
    assert coming(node) == left


def test_planning_a_recurring_silence_that_exists_says_so_and_offers_no_undo(
    node: RestartableNode, visitor: Visitor
) -> None:
    for words in ("The recurring silence is planned", "This recurring silence exists already"):
        page = visitor.open(f"{node.api.base_url}/#/silences/new?filter=job%3Dtwice")
        page.get_by_label("Repeating").check()
        page.get_by_role("button", name=f"{day(5):%a}", exact=True).click()
        send(page, words)
    expect(page.get_by_role("button", name="Undo")).to_have_count(0)
    assert len(coming(node)) == 1


def test_a_change_of_one_window_that_would_change_its_recurring_silence_is_asked_about(
    node: RestartableNode, page: Page
) -> None:
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(30):%Y-%m-%d}"}
    node.api.add_silence(silence(matcher("job", "asked")) | {"annotations": notes})
    eventually(lambda: len(coming(node)) == 2, "the next window is made")
    before, questions = coming(node), []
    page.on("dialog", lambda dialog: (questions.append(dialog.message), dialog.dismiss()))
    running, pending = before
    page.goto(f"{node.api.base_url}/#/silences/{running['id']}/edit")
    page.locator("form.silence input").first.fill('job=~"asked|other"')
    with page.expect_event("dialog"):
        page.locator("form.silence [type=submit]").click()
    page.goto(f"{node.api.base_url}/#/silences/{pending['id']}/edit")
    page.get_by_label("Later").check()
    with page.expect_event("dialog"):
        page.locator("form.silence [type=submit]").click()
    assert [question.partition(".")[0] for question in questions] == [
        "Other matchers hold for all coming windows too",
        "This ends the recurrence, and leaves a single silence",
    ]
    assert coming(node) == before


def test_the_link_of_a_recurring_silence_shows_it_when_its_first_window_is_over(
    node: RestartableNode, page: Page
) -> None:
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(30):%Y-%m-%d}"}
    first = node.api.add_silence(silence(matcher("job", "ticket")) | {"annotations": notes})
    page.goto(f"{node.api.base_url}/#/silences/{first}")
    page.get_by_role("button", name="End this window").click()
    expect(page.locator("#view")).to_contain_text("The silence recurs")
    page.reload()
    expect(page.locator(".windows li")).to_have_count(5)
    page.get_by_role("button", name="End recurrence").click()
    expect(page.get_by_role("link", name="Silence again")).to_be_visible()
    assert coming(node) == []


def test_a_recurring_silence_whose_first_window_is_no_longer_stored_is_found_and_ended_by_its_id(
    node: RestartableNode, visitor: Visitor
) -> None:
    recurring_id, window_id = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"
    notes = {
        "amfast_repeat": "daily 00:00-24:00 UTC",
        "amfast_until": f"{day(30):%Y-%m-%d}",
        "amfast_origin": recurring_id,
    }
    node.api.add_silence(silence(matcher("job", "old")) | {"id": window_id, "annotations": notes})
    assert recurring_id not in node.api.silences()
    page = visitor.open(f"{node.api.base_url}/#/silences")
    page.get_by_label("Search silences").fill(recurring_id)
    expect(page.locator(".tabs button").first).to_have_text("active 1")
    page.goto(f"{node.api.base_url}/#/silences/{recurring_id}")
    expect(page.locator(".windows li")).to_have_count(5)
    unfold(page)
    page.get_by_role("button", name="End recurrence").click()
    expect(page.get_by_role("link", name="Silence again")).to_be_visible()
    assert coming(node) == []


def test_an_edit_of_a_colleague_s_recurring_silence_takes_neither_her_name_nor_the_running_window(
    node: RestartableNode, page: Page
) -> None:
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(2):%Y-%m-%d}"}
    # A running window that went on past midnight would be listed with the coming ones.
    hers = {"annotations": notes, "createdBy": "ada", "endsAt": day(1).isoformat()}
    first = node.api.add_silence(silence(matcher("job", "hers")) | hers)
    eventually(lambda: len(coming(node)) == 2, "the next window is made")
    page.goto(f"{node.api.base_url}/#/silences/{first}")
    unfold(page)
    page.get_by_role("link", name="Edit recurrence").click()
    page.get_by_label("Another matcher").fill("instance=db1")
    send(page, "The recurring silence is planned")
    expect(page.locator(".windows li")).to_have_count(2)
    assert page.evaluate("localStorage.defaultCreator") == "mara"


def test_a_form_does_not_bring_back_an_acknowledgement_that_was_taken_back_meanwhile(
    node: RestartableNode, visitor: Visitor
) -> None:
    page = visitor.open()  # The browser logs the refusal as an error.
    node.api.post_alerts({"labels": {"alertname": "TakenBack"}})
    acknowledgements = f"{node.api.base_url}/api/v2/acknowledgements?filter=alertname%3DTakenBack"
    (made,) = page.request.post(acknowledgements, data={"createdBy": "ada"}).json()
    page.goto(f"{node.api.base_url}/#/silences/{made['silenceID']}/edit")
    page.get_by_label("Why").fill("Still on it")
    page.request.delete(acknowledgements)
    with page.expect_response(lambda response: response.status == 412):
        page.locator("form.silence [type=submit]").click()
    expect(page.locator(".problem:visible")).to_contain_text("taken back meanwhile")
    assert coming(node) == []


def rows_of(page: Page, ahead: int) -> Locator:
    return page.locator(".week > li").nth(ahead).locator("ul > li")


def test_two_people_skip_move_and_bring_back_any_window_of_the_plan(
    installation: Installation, node: RestartableNode, page: Page, visitor: Visitor
) -> None:
    notes = {"amfast_repeat": "daily 02:00-04:00 UTC", "amfast_until": f"{day(40):%Y-%m-%d}"}
    times = {"startsAt": day(1, 2).isoformat(), "endsAt": day(1, 4).isoformat()}
    node.api.add_silence(silence(matcher("job", "any")) | times | {"annotations": notes})
    desktop = visitor.open()
    desktop.set_viewport_size({"width": 1280, "height": 800})
    desktop.goto(f"{installation[1].api.base_url}/#/plan")
    page.goto(f"{node.api.base_url}/#/plan")

    rows_of(desktop, 4).get_by_role("button", name="Change").click()
    rows_of(page, 3).get_by_role("button", name="Change").click()
    page.get_by_role("button", name="Skip this window").click()
    expect(page.locator("#notices")).to_contain_text('job="any"')
    expect(rows_of(desktop, 3)).to_contain_text("skipped")
    desktop.get_by_role("button", name="Skip this window").click()
    expect(desktop.locator("dialog .problem:visible")).to_contain_text("changed meanwhile")
    desktop.get_by_role("button", name="Cancel").click()

    rows_of(desktop, 4).get_by_role("button", name="Change").click()
    desktop.get_by_label("Start", exact=True).fill(f"{day(4, 22):%Y-%m-%dT%H:%M}")
    desktop.get_by_label("Duration").fill("22:00-23:00")
    desktop.get_by_role("button", name="Move it").click()
    expect(desktop.locator("dialog .problem:visible")).to_contain_text("write 1h or 'until 23:00'")
    desktop.get_by_label("Duration").fill("1h")
    desktop.get_by_role("button", name="Move it").click()
    expect(rows_of(page, 4)).to_contain_text(re.compile("22:00 to 23:00.*moved"))
    desktop.get_by_role("button", name="Undo").click()
    expect(rows_of(page, 4)).to_contain_text(re.compile("02:00 to 04:00.*repeats"))

    rows_of(page, 3).get_by_role("button", name="Change").click()
    page.get_by_role("button", name="Bring it back").click()
    expect(rows_of(desktop, 3)).to_contain_text("repeats")
    # Early in the day, today's window is listed as skipped, because the first one is tomorrow's.
    assert coming(node)[0]["annotations"].get("amfast_exceptions", "") in ("", f"{day(0):%Y-%m-%d}")
    visitor.errors[:] = [error for error in visitor.errors if "412" not in error]


def test_a_window_that_becomes_a_silence_of_its_own_is_named_and_can_be_put_back(
    node: RestartableNode, page: Page
) -> None:
    notes = {"amfast_repeat": f"{day(2):%a} 02:00-04:00 UTC".lower(), "amfast_until": f"{day(40):%Y-%m-%d}"}
    first = node.api.add_silence(
        silence(matcher("job", "apart"))
        | {"startsAt": day(2, 2).isoformat(), "endsAt": day(2, 4).isoformat(), "annotations": notes}
    )
    page.goto(f"{node.api.base_url}/#/plan")
    for ahead in 10, 5:
        rows_of(page, 2).get_by_role("button", name="Change").click()
        page.get_by_label("Start", exact=True).fill(f"{day(ahead, 2):%Y-%m-%dT%H:%M}")
        page.get_by_role("button", name="Move it").click()
        if ahead == 10:
            expect(page.locator("#notices")).to_contain_text("a silence of its own")
            page.get_by_role("button", name="Undo").click()
            expect(rows_of(page, 2)).to_contain_text("repeats")
    expect(rows_of(page, 5)).to_contain_text("moved")
    (moved,) = coming(node)
    assert moved["annotations"]["amfast_origin"] == first
    page.goto(f"{node.api.base_url}/#/silences/{moved['id']}")
    page.get_by_role("link", name="Edit recurrence").click()
    page.get_by_role("button", name=f"{day(4):%a}", exact=True).click()
    send(page, "which stays if you end the recurrence")


def test_the_plan_shows_the_matchers_that_each_window_has(node: RestartableNode, page: Page) -> None:
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(30):%Y-%m-%d}"}
    first = {"annotations": notes, "endsAt": day(1).isoformat()}
    node.api.add_silence(silence(matcher("job", "before")) | first)
    eventually(lambda: len(coming(node)) == 2, "the next window is made")
    node.api.add_silence(coming(node)[1] | {"matchers": [matcher("job", "after")]})
    page.goto(f"{node.api.base_url}/#/plan")
    expect(page.locator(".week .label")).to_have_text(['job="before"', *['job="after"'] * 6])
    rows_of(page, 0).get_by_role("link").click()
    expect(page.locator("#view")).to_contain_text('The later windows cover job="after".')


def test_a_click_in_the_plan_does_not_end_a_window_that_has_just_moved_under_the_mouse(
    node: RestartableNode, page: Page
) -> None:
    # Time advances only when it is read, so that a busy machine does not delay the click.
    page.add_init_script("let ticks = 0; performance.now = () => ++ticks / 1000")
    notes = {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": f"{day(1):%Y-%m-%d}"}
    running = {"annotations": notes, "endsAt": day(1).isoformat()}
    first, *_ = (node.api.add_silence(silence(matcher("job", name)) | running) for name in "abc")
    page.goto(f"{node.api.base_url}/#/plan")
    buttons = page.get_by_role("button", name="End this window")
    buttons.first.hover(position={"x": 10, "y": 3})
    node.api.expire_silence(first)
    expect(buttons).to_have_count(2)
    page.mouse.down()
    page.mouse.up()
    expect(page.locator("#notices")).to_contain_text("the rows have just moved")
