"""What can be done with silences on the page, each with a way back."""

import re
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.e2e.api import Api, ended, matcher
from tests.e2e.api import silence as silence_of
from tests.e2e.ui.conftest import Visitor
from tests.support.reference import OurAlertmanager

CONFIG = "{route: {receiver: db}, receivers: [{name: db}]}"


@pytest.fixture(scope="module")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[OurAlertmanager]:
    with closing(OurAlertmanager(tmp_path_factory.mktemp("node"), CONFIG)) as node:
        yield node


@pytest.fixture
def node(running: OurAlertmanager) -> OurAlertmanager:
    """A node with one alert, and without a silence that holds."""
    for silence_id, one in Api(running.url).silences().items():
        if one["status"]["state"] != "expired":
            running.expire_silence(silence_id)
    labels = {"alertname": "DiskFull", "instance": "db-7"}
    others = [ended({"labels": one["labels"]}) for one in running.alerts() if one["labels"] != labels]
    running.post_alerts([*others, {"labels": labels, "annotations": {"summary": "No space on the archive"}}])
    return running


@pytest.fixture
def silence(node: OurAlertmanager) -> str:
    """The id of a silence for an hour."""
    now = datetime.now(UTC)
    matchers = [{"name": "instance", "value": "db-.*", "isRegex": True}]
    times = {"startsAt": now.isoformat(), "endsAt": (now + timedelta(hours=1)).isoformat()}
    return node.post_silence({"matchers": matchers, "createdBy": "mara", "comment": "New disks", **times})


@pytest.mark.usefixtures("silence")
def test_a_silence_is_prolonged_and_ended_and_both_can_be_undone(node: OurAlertmanager, page: Page) -> None:
    page.goto(f"{node.url}/#/silences")
    item, undo = page.locator(".silences li"), page.get_by_role("button", name="Undo")
    expect(item).to_contain_text(re.compile("· (59m|1h) left"))
    page.get_by_role("button", name="+1 h").click()
    expect(item).to_contain_text(re.compile("(1h 59m|2h) left"))
    undo.click()
    expect(item).to_contain_text(re.compile("· (59m|1h) left"))
    page.get_by_role("button", name="Expire", exact=True).click()
    undo.hover()  # Under the mouse, the row keeps its place.
    expect(item).to_have_count(0)
    undo.click()
    expect(item).to_contain_text("New disks")


def test_undoing_a_change_restores_the_silence_that_there_was(
    node: OurAlertmanager, page: Page, silence: str
) -> None:
    page.goto(f"{node.url}/#/silences/{silence}")
    page.get_by_role("link", name="Edit").click()
    expect(page.get_by_label("Your name")).to_have_value("mara")
    page.get_by_label("Another matcher").fill("team=db")
    page.get_by_role("button", name="Add").click()
    page.get_by_role("button", name="1 day").click()
    page.get_by_role("button", name="Save").click()
    expect(page.locator(".view.silence")).to_contain_text('team="db"')
    page.get_by_role("button", name="Undo").click()
    expect(page.locator(".view.silence")).not_to_contain_text('team="db"')
    expect(page.locator(".view.silence")).to_contain_text(re.compile(r"active · (59m|1h) left"))


def test_an_old_link_to_a_silence_that_was_deleted_says_so(node: OurAlertmanager, visitor: Visitor) -> None:
    for id_ in ("5d2c523e-2a87-448f-abf4-6f315ef70f23", "5d2c523e"):
        page = visitor.open(f"{node.url}/#/silences/{id_}")
        expect(page.get_by_role("alert")).to_contain_text("There is no such silence.")


def test_a_silence_that_has_ended_is_made_again_for_hours(
    node: OurAlertmanager, page: Page, silence: str
) -> None:
    node.expire_silence(silence)
    page.goto(f"{node.url}/#/silences/{silence}")
    page.get_by_role("link", name="Silence again").click()
    page.get_by_role("button", name="Silence", exact=True).click()
    expect(page.locator("#notices")).to_contain_text("Silenced until")
    page.goto(f"{node.url}/#/silences")
    expect(page.locator(".silences li")).to_contain_text(re.compile("New disks.*(3h 59m|4h) left"))


def test_a_user_who_goes_elsewhere_while_a_silence_is_sent_stays_there(
    node: OurAlertmanager, page: Page, silence: str
) -> None:
    page.goto(f"{node.url}/#/silences/{silence}")
    page.get_by_role("link", name="Edit").click()
    sent: list[Route] = []
    page.route("**/api/v2/silences", lambda route: sent.append(route), times=1)  # noqa: PLW0108 - which looks at its arguments
    with page.expect_request("**/api/v2/silences"):
        page.get_by_role("button", name="Save").click()
    page.get_by_role("link", name="Status").click()
    sent[0].continue_()
    expect(page.locator("#notices")).to_contain_text("Silenced until")
    expect(page).to_have_url(f"{node.url}/#/status")


def test_a_silence_that_grows_beyond_its_alerts_warns_and_the_author_is_remembered(
    node: OurAlertmanager, page: Page
) -> None:
    node.post_alerts([{"labels": {"alertname": "HostDown", "instance": "db-7"}}])
    page.goto(f"{node.url}/#/silences/new?filter=alertname%3D%22DiskFull%22%2Cinstance%3D%22db-7%22")
    covers = page.locator(".covers")
    expect(covers).to_have_text("Covers 1 alert now: DiskFull. See them")
    page.get_by_role("button", name='Without alertname="DiskFull"').click()
    expect(covers).to_contain_text("These are not only the ones you came from.")
    page.get_by_label("Your name").fill("mara")
    page.get_by_role("button", name="Silence", exact=True).click()
    expect(page.locator("#notices")).to_contain_text("Silenced until")
    page.goto(f"{node.url}/#/silences/new")
    expect(page.get_by_label("Your name")).to_have_value("mara")


def test_a_user_who_leaves_out_their_name_is_taken_to_its_field(node: OurAlertmanager, page: Page) -> None:
    page.goto(f"{node.url}/#/silences/new?filter=team%3Ddb")
    name, send = page.get_by_label("Your name"), page.get_by_role("button", name="Silence", exact=True)
    for text in ("", "  "):
        name.fill(text)
        send.press("Enter")
        expect(name).to_be_focused()
        assert name.evaluate("(field) => field.validationMessage")  # which screen readers say
    page.keyboard.type("mara")
    page.keyboard.press("Enter")
    expect(page.locator("#notices")).to_contain_text("Silenced until")


def test_a_silence_needs_no_comment_and_one_without_an_author_says_so(
    node: OurAlertmanager, page: Page
) -> None:
    known = node.post_silence(silence_of(matcher("instance", "db-7")) | {"createdBy": "", "comment": ""})
    page.goto(f"{node.url}/#/silences/{known}")
    expect(page.locator(".view.silence")).to_contain_text("No name · active")
    page.get_by_role("link", name="Edit").click()
    expect(page.get_by_label("Why")).to_be_empty()
    page.get_by_label("Your name").fill("mara")
    page.get_by_role("button", name="Save").click()
    expect(page.locator(".view.silence")).to_contain_text("mara · active")


@pytest.mark.usefixtures("silence")
def test_times_are_local_or_in_utc(node: OurAlertmanager, visitor: Visitor) -> None:
    page = visitor.open(f"{node.url}/#/silences")
    item, zone = page.locator(".silences li"), page.locator("#zone")
    expect(item).not_to_contain_text("UTC")
    zone.click()
    expect(item).to_contain_text("UTC")
    page.reload()
    expect(zone).to_have_text("UTC")


def test_the_end_of_a_silence_is_typed_in_the_chosen_time_zone(
    node: OurAlertmanager, browser: Browser
) -> None:
    with browser.new_context(timezone_id="America/New_York") as context:
        page = context.new_page()
        page.goto(f"{node.url}/#/silences/new?filter=team%3Ddb")
        end, in_utc = page.get_by_label("End", exact=True), page.locator(".end .facts:visible")
        end.fill("2040-01-01T12:00")
        expect(in_utc).to_have_text("2040-01-01 17:00 UTC")
        page.get_by_label("Why").fill("New disks")
        page.locator("#zone").click()
        expect(end).to_have_value("2040-01-01T17:00")
        expect(page.get_by_label("Why")).to_have_value("New disks")
        end.fill("2040-01-01T12:00")
        expect(in_utc).to_have_text("2040-01-01 12:00 UTC")


@pytest.mark.usefixtures("silence")
def test_a_silence_is_found_by_who_why_and_what_it_covers(node: OurAlertmanager, page: Page) -> None:
    page.goto(f"{node.url}/#/silences")
    item, field = page.locator(".silences li"), page.get_by_label("Search silences")
    for words in ("MARA", "new disks", "instance=~", "archive", "instance=db-7", "DiskFull"):
        field.fill("something else")
        expect(item).to_have_count(0)
        field.fill(words)
        expect(item).to_have_count(1)


def test_an_acknowledgement_covers_the_alerts_it_names_and_its_copy_names_none(
    node: OurAlertmanager, page: Page
) -> None:
    node.post_alerts([{"labels": {"alertname": "DiskFull", "instance": host}} for host in ("db-1", "db-2")])
    named, released, _ = (
        alert["fingerprint"] for alert in page.request.get(f"{node.url}/api/v2/alerts").json()
    )
    now = datetime.now(UTC)
    times = {"startsAt": now.isoformat(), "endsAt": (now + timedelta(hours=1)).isoformat()}
    annotations = {
        "amfast_acknowledged": now.isoformat(),
        "amfast_alerts": f"{named} {released}",
        "amfast_released": released,
    }
    matchers = [{"name": "instance", "value": "db-.*", "isRegex": True}]
    fields = {"matchers": matchers, "createdBy": "mara", "comment": "Mine", "annotations": annotations}
    address = f"{node.url}/#/silences/{node.post_silence(fields | times)}"
    page.goto(f"{address}/edit")
    expect(page.locator(".covers")).to_contain_text("Covers 1 alert now")
    page.get_by_label("Another matcher").fill('alertname="DiskFull"')
    expect(page.locator(".covers")).to_contain_text("Covers 3 alerts now")
    page.goto(address)
    expect(page.get_by_role("heading", name="Covers 1 alert now")).to_be_visible()
    page.get_by_role("button", name="Take back").first.click()
    page.get_by_role("link", name="Silence again").click()
    expect(page.locator(".covers")).to_contain_text("Covers 3 alerts now")
    with page.expect_request(lambda request: request.method == "POST") as posted:
        page.get_by_role("button", name="Silence", exact=True).click()
    assert "amfast_" not in (posted.value.post_data or "")
