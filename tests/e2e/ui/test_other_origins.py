"""What a page of another origin achieves in a real browser.

Browsers say more about a request to the loopback than about one to a plain HTTP server elsewhere. So what does not
depend on a flag is also tried under a host name, which only the browser resolves.
"""

from pathlib import Path

import bcrypt
import pytest
from playwright.sync_api import Browser, Page, expect

from tests.e2e.api import alert, matcher
from tests.e2e.api import silence as silence_of
from tests.e2e.node import RestartableNode
from tests.support.browser import NAMED_HOST
from tests.support.ports import free_port
from tests.support.programs import Programs, real_program

from .single_nodes import PROXY, await_answer, silence, start

BOTH_HOSTS = pytest.mark.parametrize("host", ["127.0.0.1", NAMED_HOST])

SEND = """async ([url, method, body, more]) => {
  const headers = body ? { "Content-Type": "application/json" } : {};
  try {
    const answer = await fetch(url, { method, headers, body: body && JSON.stringify(body), ...more });
    return [answer.status, await answer.text()];
  } catch {
    return [-1, ""];
  }
}"""
SILENCE = silence_of(matcher("a", "b"))


def proxy(programs: Programs, folder: Path, port: int, node: RestartableNode, more: str = "") -> None:
    """Start nginx, which passes ``/on/call/`` on to the node, and has a page of its own at every other path."""
    settings = folder / "nginx.conf"
    own = (
        f"{more} location / {{ default_type text/html; return 200 'Another page'; }}\n    location /on/call/"
    )
    text = PROXY.format(folder=folder, port=port, node=f"http://{node.address}/")
    settings.write_text(text.replace("location /on/call/", own))
    programs.start("nginx", [real_program("nginx", "nginx-light"), "-c", str(settings)])
    await_answer(f"http://127.0.0.1:{port}/")


def send(page: Page, url: str, method: str, body: object = None, **more: object) -> tuple[int, str]:
    """Give the status and the text that the page gets to see; -1 if the browser keeps them from it."""
    return tuple(page.evaluate(SEND, [url, method, body, more]))


def make_and_expire(page: Page, base: str) -> None:
    """Send the requests of karma."""
    status, text = send(page, f"{base}/api/v2/silences", "POST", SILENCE, credentials="include")
    assert status == 200
    made = text.split('"')[3]
    assert send(page, f"{base}/api/v2/silence/{made}", "DELETE", credentials="include")[0] == 200


@BOTH_HOSTS
def test_a_foreign_page_neither_reads_nor_silences(
    programs: Programs, visitor, tmp_path: Path, host: str
) -> None:
    node, port = start(programs), free_port()
    await_answer(node.api.base_url)
    proxy(programs, tmp_path, port, node)
    page, base = visitor.open(f"http://{host}:{port}/"), f"http://{host}:{node.http_port}"
    assert send(page, f"{base}/api/v2/alerts", "GET")[0] == -1
    assert send(page, f"{base}/api/v2/silences", "POST", SILENCE)[0] == -1
    send(page, f"{base}/api/v2/silences", "POST", SILENCE, mode="no-cors")
    assert node.api.silences() == {}
    assert "--web.cors.origin" in node.program.log_tail


@BOTH_HOSTS
def test_a_foreign_page_does_not_reload_with_the_password_that_the_browser_remembers(
    programs: Programs, browser: Browser, tmp_path: Path, host: str
) -> None:
    hashed = bcrypt.hashpw(b"secret", bcrypt.gensalt(4)).decode()
    (tmp_path / "web.yml").write_text(f"basic_auth_users: {{ops: {hashed}}}\n")
    node, port = start(programs, f"--web.config.file={tmp_path / 'web.yml'}"), free_port()
    await_answer(node.api.base_url, status=401)
    proxy(programs, tmp_path, port, node)
    base = f"http://{host}:{node.http_port}"
    with browser.new_context(http_credentials={"username": "ops", "password": "secret"}) as context:
        page = context.new_page()
        page.goto(f"{base}/-/healthy")
        assert send(page, f"{base}/-/reload", "POST")[0] == 200
        page.goto(f"http://{host}:{port}/")
        page.set_content(f'<form method="post" action="{base}/-/reload"><button>Go</button></form>')
        with page.expect_response("**/-/reload") as answer:
            page.get_by_role("button").click()
        assert answer.value.status == 403


def test_a_page_of_an_allowed_origin_makes_and_expires_silences(
    programs: Programs, visitor, tmp_path: Path
) -> None:
    port = free_port()
    node = start(programs, f"--web.cors.origin=http://{NAMED_HOST}:{port}")
    await_answer(node.api.base_url)
    proxy(programs, tmp_path, port, node)
    make_and_expire(visitor.open(f"http://{NAMED_HOST}:{port}/"), f"http://{NAMED_HOST}:{node.http_port}")


def test_a_page_that_an_expression_allows_sends_any_header_but_no_credentials(
    programs: Programs, visitor, tmp_path: Path
) -> None:
    node, port = start(programs, "--web.cors.origin=.*"), free_port()
    await_answer(node.api.base_url)
    proxy(programs, tmp_path, port, node)
    page, base = visitor.open(f"http://127.0.0.1:{port}/"), f"http://127.0.0.1:{node.http_port}/api/v2"
    made = send(page, f"{base}/silences", "POST", SILENCE)[1].split('"')[3]
    assert send(page, f"{base}/silence/{made}", "DELETE", credentials="include")[0] == -1
    assert send(page, f"{base}/silence/{made}", "DELETE", headers={"traceparent": "00"})[0] == 200


@BOTH_HOSTS
def test_a_page_with_a_proxy_of_its_own_needs_no_flag(
    programs: Programs, visitor, tmp_path: Path, host: str
) -> None:
    """The proxy of karma passes the origin on, names the node as the host, and adds the client's address."""
    node, port = start(programs), free_port()
    await_answer(node.api.base_url)
    proxy(programs, tmp_path, port, node, "proxy_set_header X-Forwarded-For $remote_addr;")
    make_and_expire(visitor.open(f"http://{host}:{port}/"), "/on/call")


@BOTH_HOSTS
def test_the_page_of_the_node_silences_behind_a_proxy_of_which_the_node_knows_nothing(
    programs: Programs, visitor, tmp_path: Path, host: str
) -> None:
    node, port = start(programs), free_port()
    await_answer(node.api.base_url)
    proxy(programs, tmp_path, port, node)
    node.api.post_alerts(alert("one"))
    page = visitor.open(f"http://{host}:{port}/on/call/")
    expect(page.locator(".row")).to_have_count(1)
    silence(page, "one", "behind")
    assert len(node.api.silences()) == 1
