"""A post that has arrived whole is taken, even if its sender does not wait for the answer."""

import asyncio
import socket
import ssl
from contextlib import suppress

import pytest
import uvloop

from amfast.web import bounds
from amfast.web.message import Response
from amfast.web.server.settings import WebSettings
from amfast.web.upload import UploadBrokenOff
from tests.support.certificates import Authority
from tests.support.waiting import PATIENCE_S, wait_until
from tests.support.web import LOG, RealClock, ServerThread

BODY = bytes(range(256)) * 400


class SlowNode:
    """A TLS server on uvloop whose handler does nothing until its connection is gone."""

    def __init__(self, folder):
        self._authority = Authority(folder)
        cert, key = self._authority.sign("server")
        file = folder / "web.yml"
        file.write_text(f"tls_server_config: {{cert_file: {cert.name}, key_file: {key.name}}}")
        settings = WebSettings(str(file), LOG)
        self.thread = ServerThread(self._handle, RealClock(), uvloop.new_event_loop, settings)
        self.context = self.thread.server._context
        self.context.posts_alerts = lambda _request: True
        self.context.on_lost = lambda _request, status: self.lost.append(status)
        self.context.limit_reads(4096)
        self.lost, self.taken = [], []

    async def _handle(self, request):
        while self.context.connections:  # noqa: ASYNC110 - no event says this
            await asyncio.sleep(0.001)
        body = b"" if request.upload else request.body
        with suppress(UploadBrokenOff):
            while request.upload and (part := await request.upload.read_on(0)):
                body += part
        self.taken.append(body)
        return Response(200)

    def post_and_leave(self, body, *, says_goodbye):
        plain = socket.create_connection(("127.0.0.1", self.thread.port), timeout=PATIENCE_S)
        with self._authority.trusted().wrap_socket(plain, server_hostname="127.0.0.1") as sender:
            sender.sendall(b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%b" % (len(BODY), body))
            if says_goodbye:
                sender.setblocking(False)
                with suppress(ssl.SSLError):
                    sender.unwrap()
            # To close on unread session tickets would reset the connection.
            sender.shutdown(socket.SHUT_WR)
            wait_until(lambda: self.taken)


@pytest.mark.parametrize("says_goodbye", [True, False], ids=["close_notify", "no close_notify"])
@pytest.mark.parametrize("missing_bytes", [0, 1])
def test_a_long_post_over_tls_is_read_as_far_as_it_was_sent(
    tmp_path, monkeypatch, says_goodbye, missing_bytes
):
    monkeypatch.setattr(bounds, "LARGE_BODY_BYTES", 1000)
    node, sent = SlowNode(tmp_path), BODY[: len(BODY) - missing_bytes]
    monkeypatch.setattr(bounds, "PAD_BYTES", 4096)
    with node.thread:
        node.post_and_leave(sent, says_goodbye=says_goodbye)
    assert node.taken == [sent]
    assert (node.lost, node.context.bodies_bytes, node.context.uploads) == ([400] * missing_bytes, 0, set())


def test_a_short_post_over_tls_outlasts_its_sender_while_it_waits_as_for_a_password(tmp_path):
    node = SlowNode(tmp_path)
    with node.thread:
        node.post_and_leave(BODY, says_goodbye=True)
    assert (node.taken, node.lost, node.context.bodies_bytes) == ([BODY], [], 0)
