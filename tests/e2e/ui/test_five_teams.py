"""In the night of the demo, seen through a round-robin nginx, the list shows each problem once and follows changes."""

from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import Locator, Page, expect

from examples.cluster.demo import night
from tests.support.waiting import eventually

from .accessibility import AXE, faults
from .conftest import PHONE
from .five_teams import FiveTeams
from .layout import BOX, LAPTOP, NAMES_IN_FULL_VIEW, measured

ORDER = [
    *(
        "PaymentsFailing",
        "ReplicationStopped",
        "PostgresDown",
    ),  # The first is undelivered, and two have escalated.
    *("SearchLatencyHigh", "IngressErrors", "HighErrorRate", "KubeNodeNotReady"),  # These are critical.
    *("KubePodCrashLooping", "SearchClusterRed"),  # These are critical too, but acknowledged.
    *("RefundsDelayed", "KubeHpaMaxedOut", "OrderQueueGrowing", "KubePodNotReady", "KafkaConsumerLag"),
    *("SlowQueries", "TooManyConnections", "MemoryPressure", "IndexingLag", "HeapNearlyFull"),
    *("CPUThrottlingHigh", "CertificateExpires"),
]


@pytest.fixture(scope="module")
def teams(tmp_path_factory: pytest.TempPathFactory) -> Iterator[FiveTeams]:
    with closing(FiveTeams(tmp_path_factory.mktemp("teams"))) as teams:
        teams.start()
        teams.begin_night()
        yield teams


def open_list(page: Page, teams: FiveTeams, screen: dict[str, int]) -> None:
    page.set_viewport_size(screen)
    page.goto(teams.url)
    expect(page.locator(".row .open")).to_have_text(ORDER)
    expect(page.locator(".strip")).to_contain_text("payments-pager")


def expect_on_first_screen(page: Page, screen: dict[str, int], problems: int) -> None:
    page.set_viewport_size(screen)
    eventually(lambda: len(page.evaluate(NAMES_IN_FULL_VIEW)) >= problems, f"{problems} rows are painted")
    assert page.evaluate("document.documentElement.scrollWidth") <= screen["width"]


def row_of(page: Page, name: str) -> Locator:
    return page.locator(".row", has=page.locator(".open", has_text=name))


def test_each_problem_has_one_row_with_its_whole_story_and_what_needs_a_person_comes_first(
    teams: FiveTeams, page: Page
) -> None:
    upstreams = set()
    page.on("response", lambda response: upstreams.add(response.headers.get("x-upstream")))
    open_list(page, teams, LAPTOP)
    expect_on_first_screen(page, LAPTOP, 12)
    assert len(teams.api.alerts()) == 340
    assert upstreams >= {node.address for node in teams}
    for name, phrases in {
        "PaymentsFailing": ("Not delivered", "payments-pager", "payments-chat", "payments-lead"),
        "PostgresDown": ("Escalated", "db-lead", "db-pager", "db-chat"),
        "HighErrorRate": ("Escalates", "shop-lead", "shop-pager", "shop-chat"),
        "KubePodCrashLooping": ("130", "ada", "Rolling back release 4.12"),
    }.items():
        for phrase in phrases:
            expect(row_of(page, name)).to_contain_text(phrase, ignore_case=True)


def test_a_phone_shows_four_problems_and_less_than_a_quarter_of_its_screen_lies_above_them(
    teams: FiveTeams, page: Page
) -> None:
    open_list(page, teams, PHONE)
    assert measured(page.locator(".row").first, BOX)["top"] < PHONE["height"] / 4
    expect_on_first_screen(page, {**PHONE, "height": 664}, 4)  # The bars of the browser take the rest.
    expect_on_first_screen(page, PHONE, 4)
    field = page.get_by_label("Filter", exact=True)
    field.click()
    field.blur()
    assert measured(field, BOX)["width"] > PHONE["width"] * 2 / 3


@pytest.mark.skipif(not AXE.exists(), reason="needs axe-core, which `make ui` installs")
@pytest.mark.parametrize(("screen", "theme"), [(LAPTOP, "light"), (PHONE, "dark")], ids=["laptop", "phone"])
def test_axe_finds_nothing_in_either_theme(
    teams: FiveTeams, page: Page, screen: dict[str, int], theme: str
) -> None:
    page.emulate_media(color_scheme=theme)
    open_list(page, teams, screen)
    assert faults(page) == []
    row_of(page, "PaymentsFailing").locator(".open").click()
    expect(page.get_by_role("link", name="Runbook").first).to_be_visible()
    assert faults(page) == []
    page.goto(f"{teams.url}/#/silences")
    expect(page.get_by_text("130 alerts of KubePodCrashLooping")).to_be_visible()
    expect(page.get_by_role("button", name="End this window")).to_be_visible()
    assert faults(page) == []


def test_an_alert_at_any_node_shows_and_so_do_ones_own_acknowledgement_and_its_end(
    teams: FiveTeams, page: Page
) -> None:
    page.add_init_script("localStorage.setItem('defaultCreator', 'grace')")
    open_list(page, teams, LAPTOP)
    for number, node in enumerate(teams):
        problem, now = night.FLAPPING._replace(name=f"NewProblem{number}"), datetime.now(UTC)
        row = row_of(page, problem.name)
        node.api.post_alerts(*problem.alerts(now))
        # A click would be refused, because the row has only just come under the resting pointer.
        row.get_by_role("button", name="Acknowledge").press("Enter")
        expect(row).to_contain_text("grace")
        node.api.post_alerts(*problem.alerts(now, lasting=timedelta(0)))
        expect(row).to_have_count(0)
    expect(page.locator("#freshness")).to_have_text("Live")
