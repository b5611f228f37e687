"""Behind nginx, in the ways in which people set it up, the page says "Live" only if it is."""

import re
import time
from collections.abc import Iterator
from itertools import chain, repeat
from pathlib import Path
from typing import NamedTuple

import pytest
from playwright.sync_api import Page, expect

from tests.e2e.api import alert, call
from tests.support.ports import free_port
from tests.support.programs import real_program
from tests.support.waiting import eventually

from .conftest import Visitor
from .installation import Installation

FAULTS = {
    "login_elsewhere": ("302 http://127.0.0.1:{other_port}/login", "The login has run out."),
    "login_here": ("302 /login", "The login has run out."),
    "unauthorized": ("401", "The login has run out."),
    "forbidden": ("403", "Access is refused."),
    "no_node": ("502", "A proxy cannot reach the server (status 502)."),
    "login_page": ("200 '<html><body>Please sign in</body></html>'", "perhaps a login page"),
    "nothing": ("200 ''", "Something else answers in place of the server"),
    "closed": ("444", "The server cannot be reached."),
}
"""What nginx answers to new requests while a file of this name exists, and what the page then says."""
NGINX = """\
daemon off;
master_process off;
pid {folder}/pid;
error_log stderr;
events {{}}
http {{
  access_log off;
  client_body_temp_path {folder}/body;
  proxy_temp_path {folder}/proxied;
  fastcgi_temp_path {folder}/fastcgi;
  uwsgi_temp_path {folder}/uwsgi;
  scgi_temp_path {folder}/scgi;
  default_type text/html;
  server {{
    listen 127.0.0.1:{port};
    listen 127.0.0.1:{other_port};
    location = /login {{ return 200 '<html><body>Please sign in</body></html>'; }}
    location /on/call/ {{ {faults} proxy_pass {node}/; }}
    location /bare {{ proxy_pass {node}/; }}
    location /buffered/ {{ proxy_ignore_headers X-Accel-Buffering; proxy_pass {node}/; }}
    location /basic/ {{ auth_basic ops; auth_basic_user_file {folder}/users; proxy_pass {node}/; }}
  }}
}}
"""
HOLD_LISTS = """() => {
  const direct = fetch;
  window.held = [];
  window.fetch = async (url, options) => {
    if (url.includes("/summary?")) await new Promise((go) => held.push(go));
    return direct(url, options);
  };
  window.release = () => {
    window.fetch = direct;
    held.forEach((go) => go());
  };
}"""
"""This script delays the page's requests for the list until ``release()``."""


class Proxy(NamedTuple):
    url: str
    folder: Path


@pytest.fixture(scope="module")
def nginx(installation: Installation) -> Proxy:
    folder, port, other_port = installation.programs.folder, free_port(), free_port()
    faults = " ".join(
        f"if (-f {folder}/faults/{name}) {{ return {answer.format(other_port=other_port)}; }}"
        for name, (answer, _) in FAULTS.items()
    )
    node = installation[0].api.base_url
    (folder / "faults").mkdir()
    (folder / "users").write_text("ops:{PLAIN}secret\n")
    settings = folder / "nginx.conf"
    settings.write_text(
        NGINX.format(folder=folder, port=port, other_port=other_port, faults=faults, node=node)
    )
    installation.programs.start("nginx", [real_program("nginx", "nginx-light"), "-c", str(settings)])
    url = f"http://127.0.0.1:{port}"
    eventually(lambda: call("GET", f"{url}/login")[0] == 200, "nginx answers")
    return Proxy(url, folder / "faults")


@pytest.fixture
def proxy(nginx: Proxy, visitor: Visitor) -> Iterator[Proxy]:
    """A proxy without a fault, and a browser whose clock can be put forward."""
    visitor.context.clock.install()
    yield nginx
    for fault in nginx.folder.iterdir():
        fault.unlink()


def open_live(visitor: Visitor, url: str) -> Page:
    page = visitor.open()
    with page.expect_response("**/api/v2/events"):
        page.goto(url)
    expect(page.locator("#view")).to_have_attribute("aria-busy", "false")
    expect(page.locator("#freshness")).to_have_text("Live")
    return page


def test_a_page_whose_refresh_fails_is_not_live_although_its_stream_is_open_and_catches_up_afterwards(
    installation: Installation, proxy: Proxy, visitor: Visitor
) -> None:
    page = open_live(visitor, f"{proxy.url}/on/call/#/alerts?filter=kind%3Dfault")
    expect(page.locator(".none")).to_be_visible()
    fault = proxy.folder / "none"
    fault.touch()
    for name, (_, words) in FAULTS.items():
        fault = fault.rename(proxy.folder / name)
        if name == "login_elsewhere":
            installation.post_alert(alert("unseen", kind="fault"))
        else:
            page.clock.fast_forward(5_000)
        expect(page.locator("#outdated")).to_contain_text(words)
        expect(page.locator("#freshness")).to_have_text("Out of date")
        expect(page.locator(".none")).to_be_hidden()
    fault.unlink()
    page.clock.fast_forward(5_000)
    expect(page.locator("#view")).to_contain_text("demo unseen is down")
    expect(page.locator("#freshness")).to_have_text("Live")
    expect(page.locator("#outdated")).to_be_empty()


def test_a_login_that_runs_out_in_a_quiet_night_is_noticed_and_can_be_renewed(
    proxy: Proxy, visitor: Visitor
) -> None:
    page = open_live(visitor, f"{proxy.url}/on/call/")
    (proxy.folder / "login_here").touch()
    page.clock.fast_forward(15_000)
    page.get_by_role("button", name="Sign in again").click()
    expect(page.locator("body")).to_have_text("Please sign in")


@pytest.mark.parametrize(
    ("fault", "end"),
    [("login_page", "4 h"), ("login_here", "until"), ("nothing", "until")],
    ids=["an end that the node reads", "a known end and a redirect", "a known end and an empty response"],
)
def test_a_silence_that_a_proxy_has_swallowed_does_not_look_made(
    proxy: Proxy, visitor: Visitor, fault: str, end: str
) -> None:
    page = open_live(visitor, f"{proxy.url}/on/call/#/silences/new?filter=a%3Db")
    page.get_by_label("Your name").fill("mara")
    page.get_by_role("button", name=end).click()
    (proxy.folder / fault).touch()
    page.get_by_role("button", name="Silence", exact=True).click()
    expect(page.locator("form .problem:visible")).to_contain_text("Nothing was changed.")
    expect(page.locator("#notices")).to_be_empty()


def test_a_view_that_could_not_open_opens_by_itself_later(proxy: Proxy, visitor: Visitor) -> None:
    page = open_live(visitor, f"{proxy.url}/on/call/")
    (proxy.folder / "no_node").touch()
    page.get_by_role("link", name="Status", exact=True).click()
    expect(page.locator("#view")).to_contain_text("A proxy cannot reach the server")
    (proxy.folder / "no_node").unlink()
    page.clock.fast_forward(5_000)
    expect(page.get_by_role("heading", name="Receivers")).to_be_visible()
    expect(page.locator("#freshness")).to_have_text("Live")


def test_a_refresh_that_hangs_is_not_live(installation: Installation, proxy: Proxy, visitor: Visitor) -> None:
    page = open_live(visitor, f"{proxy.url}/on/call/")
    page.evaluate(HOLD_LISTS)
    installation.post_alert(alert("hanging"))
    eventually(lambda: page.evaluate("held.length"), "the page asks for the list")
    with page.expect_response("**/cluster?*"):  # The node still answers all else.
        page.clock.fast_forward(15_000)
    expect(page.locator("#freshness")).to_have_text("Out of date")
    page.evaluate("release()")
    expect(page.locator("#freshness")).to_have_text("Live")


def test_behind_a_proxy_that_buffers_events_the_page_asks_by_itself(
    installation: Installation, proxy: Proxy, visitor: Visitor
) -> None:
    page = visitor.open(f"{proxy.url}/buffered/#/alerts?filter=case%3Dbuffered")
    expect(page.locator(".none")).to_be_visible()
    installation.post_alert(alert("buffered"))
    page.clock.fast_forward(7_000)
    expect(page.locator("#view")).to_contain_text("demo buffered is down")
    expect(page.locator("#freshness")).to_have_text("Live")


def test_a_hidden_page_keeps_asking_for_what_its_title_says(
    installation: Installation, proxy: Proxy, visitor: Visitor
) -> None:
    page = open_live(visitor, f"{proxy.url}/on/call/#/alerts?filter=case%3Dhidden")
    page.evaluate(
        "Object.defineProperty(document, 'hidden', {value: true});"
        "document.dispatchEvent(new Event('visibilitychange'))"
    )
    installation.post_alert(alert("hidden"))
    page.clock.fast_forward(61_000)
    expect(page.locator("#view")).to_contain_text("demo hidden is down")
    (proxy.folder / "unauthorized").touch()
    page.clock.fast_forward(61_000)
    expect(page).to_have_title(re.compile("^Out of date"))


def test_an_address_with_user_and_password_works(
    installation: Installation, proxy: Proxy, visitor: Visitor
) -> None:
    url = proxy.url.replace("//", "//ops:secret@")
    page = open_live(visitor, f"{url}/basic/#/alerts?filter=case%3Dbasic")
    installation.post_alert(alert("basic"))
    page.locator(".row").click()
    expect(page.locator(".view.group")).to_be_visible()
    page.evaluate("location.hash = '#/silences/new?filter=case%3Dbasic'")
    page.get_by_label("Your name").fill("mara")
    page.get_by_role("button", name="Silence", exact=True).click()
    expect(page.locator("#notices")).to_contain_text("Silenced until")
    assert visitor.errors == []


def test_a_page_whose_files_are_not_found_says_that_it_knows_nothing(proxy: Proxy, visitor: Visitor) -> None:
    expect(visitor.open(f"{proxy.url}/bare").locator("#view")).to_contain_text("has to end with a slash")


def test_the_page_passes_over_nodes_that_are_dead_frozen_or_behind(
    installation: Installation, visitor: Visitor
) -> None:
    page = open_live(visitor, installation.url)
    expect(page.locator("#node")).to_have_text("3 nodes")
    frozen = []
    nodes = [
        lambda route: route.abort(),
        lambda route: route.fulfill(status=502),
        frozen.append,
        lambda route: route.fulfill(json="old", headers={"Amfast-Behind": "true"}),
        lambda route: route.fulfill(json="new"),
    ]
    turns = chain(nodes, repeat(nodes[-1]))
    page.route("**/api/v2/series", lambda route, _request: next(turns)(route))
    assert page.evaluate("import('./page/common/request.js').then(({ask}) => ask('series'))") == "new"
    frozen[0].abort()


@pytest.mark.parametrize("ahead_s", [180, -7200])
def test_a_silence_from_now_holds_at_once_although_the_clock_of_the_browser_is_wrong(
    installation: Installation, proxy: Proxy, visitor: Visitor, ahead_s: int
) -> None:
    visitor.context.clock.set_system_time(time.time() + ahead_s)
    page = open_live(visitor, f"{proxy.url}/on/call/#/silences/new?filter=clock%3D{ahead_s}")
    page.get_by_label("Your name").fill("mara")
    with page.expect_response(lambda answer: answer.request.method == "POST") as posted:
        page.get_by_role("button", name="Silence", exact=True).click()
    assert installation.api.silence_state(posted.value.json()["silenceID"]) == "active"
