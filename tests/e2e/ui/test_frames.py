"""Which pages may show the web UI in a frame, in a real browser."""

import threading
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from playwright.sync_api import expect

from tests.e2e.api import alert
from tests.support.browser import NAMED_HOST
from tests.support.programs import Programs

from .single_nodes import await_answer, start


@pytest.fixture
def portal_port(tmp_path: Path) -> Iterator[int]:
    """The port of another site, which serves the files of the test's folder."""
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as site:
        threading.Thread(target=site.serve_forever, args=(0.01,), daemon=True).start()
        yield site.server_port
        site.shutdown()


def test_the_page_works_in_the_frame_of_a_named_origin_and_in_no_other(
    programs: Programs, visitor, tmp_path: Path, portal_port: int
) -> None:
    named, stranger = f"http://{NAMED_HOST}:{portal_port}", f"http://127.0.0.1:{portal_port}"
    policy = f"script-src 'unsafe-inline'; frame-ancestors {named}"
    (tmp_path / "web.yml").write_text(
        f'http_server_config:\n  headers:\n    Content-Security-Policy: "{policy}"'
    )
    node = start(programs, f"--web.config.file={tmp_path / 'web.yml'}")
    await_answer(node.api.base_url)
    node.api.post_alerts(alert("one"))
    (tmp_path / "index.html").write_text(
        f'<iframe src="http://{node.address}/" width=360 height=800></iframe>'
    )

    (frame,) = visitor.open(named).main_frame.child_frames
    expect(frame.locator(".row")).to_have_count(1)
    frame.evaluate("location.hash = '#/silences/new?filter=case%3D%22one%22&comment=framed'")
    frame.get_by_label("Your name").fill("night watch")
    frame.get_by_role("button", name="Silence", exact=True).click()
    frame.wait_for_selector("#notices p")
    assert len(node.api.silences()) == 1
    assert [error for error in visitor.errors if "404" not in error] == []  # The portal has no icon.

    inline = """() => {
      document.body.append(Object.assign(document.createElement("script"), { text: "window.hasRun = true" }));
      return window.hasRun;
    }"""
    assert frame.evaluate(inline) is None

    refused = visitor.open()
    with refused.expect_console_message(lambda message: "frame-ancestors" in message.text):
        refused.goto(stranger)
    expect(refused.frame_locator("iframe").locator("#notices")).to_have_count(0)
