"""A server that Alertmanager reaches over TLS is reached by amfast too, or its error has the remedy.

A server with ``priorities`` uses GnuTLS, because OpenSSL can neither leave out RFC 5746 nor sign against a key's usage.
"""

import asyncio
import ctypes
import json
import random
import socketserver
import ssl
import threading
from contextlib import ExitStack, suppress

import pytest

from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig
from amfast.config.tls import TlsConfig
from amfast.daemon.loop_clock import LoopClock
from tests.support.certificate_shapes import IS_AUTHORITY, PIN, Shape, issue, key_usage, server, shapes
from tests.support.reference import ReferenceAlertmanager
from tests.support.waiting import PATIENCE_S, wait_until

ROOT = issue("root", None, IS_AUTHORITY)
USUAL = Shape("", [server(ROOT)], [ROOT])
SHAPES = shapes()
FOR_AGREEMENT = Shape("may not sign", [server(ROOT, key_usage("key_agreement"))], [ROOT])
TLS_12 = "NORMAL:-VERS-TLS1.3:%DEBUG_ALLOW_KEY_USAGE_VIOLATIONS"
WITHOUT_RFC_5746 = f"{TLS_12}:%DISABLE_SAFE_RENEGOTIATION"
HANDSHAKES = [
    WITHOUT_RFC_5746,
    f"{TLS_12}:%NO_SESSION_HASH",
    *(f"{TLS_12}:-CIPHER-ALL:+{cipher}" for cipher in ("AES-256-CBC", "AES-128-GCM", "CHACHA20-POLY1305")),
    *(f"NORMAL:-GROUP-ALL:+GROUP-{curve}" for curve in ("X25519", "SECP256R1", "SECP384R1", "SECP521R1")),
]
AS_SERVER = CERTIFICATE_CREDENTIALS = PEM = 1
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"


class Hook(socketserver.TCPServer):
    """Answers 200 to each request."""

    def __init__(self, folder, shape):
        super().__init__(("127.0.0.1", 0), None)
        self.url = f"https://127.0.0.1:{self.server_address[1]}/"
        self.requests = 0
        trusted = folder / f"{self.server_address[1]}.pem"
        trusted.write_text("".join(issued.pem for issued in shape.trusted))
        self.tls_config = {"ca_file": str(trusted), "server_name": shape.host}
        self._shown = shape.sent[0].write(trusted.with_suffix(".shown"), *shape.sent[1:])

    def finish_request(self, connection, _address):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self._shown)
        with suppress(OSError), context.wrap_socket(connection, server_side=True) as session:
            self.requests += bool(session.recv(1 << 14))
            session.sendall(OK)


class GnuHook(Hook):
    """For the path ``/renegotiate``, this one wants a second handshake before it answers."""

    def __init__(self, folder, shape, priorities):
        super().__init__(folder, shape)
        self._priorities = priorities.encode()
        self._gnutls = ctypes.CDLL("libgnutls.so.30")
        self._keys = ctypes.c_void_p()
        self._gnutls.gnutls_certificate_allocate_credentials(ctypes.byref(self._keys))
        file = bytes(self._shown)
        assert self._gnutls.gnutls_certificate_set_x509_key_file(self._keys, file, file, PEM) == 0

    def finish_request(self, connection, _address):
        gnutls, session = self._gnutls, ctypes.c_void_p()
        gnutls.gnutls_init(ctypes.byref(session), AS_SERVER)
        gnutls.gnutls_priority_set_direct(session, self._priorities, None)
        gnutls.gnutls_credentials_set(session, CERTIFICATE_CREDENTIALS, self._keys)
        gnutls.gnutls_transport_set_int2(session, connection.fileno(), connection.fileno())
        if gnutls.gnutls_handshake(session) == 0:
            self._answer(session)
        gnutls.gnutls_deinit(session)

    def _answer(self, session):
        gnutls, request = self._gnutls, ctypes.create_string_buffer(1 << 14)
        if gnutls.gnutls_record_recv(session, request, ctypes.c_size_t(len(request))) <= 0:
            return
        self.requests += 1
        if b"/renegotiate" in request.value and (
            gnutls.gnutls_rehandshake(session) or gnutls.gnutls_handshake(session)
        ):
            return
        gnutls.gnutls_record_send(session, OK, ctypes.c_size_t(len(OK)))


@pytest.fixture
def serve(tmp_path):
    with ExitStack() as stack:

        def start(shape, priorities=""):
            hook = GnuHook(tmp_path, shape, priorities) if priorities else Hook(tmp_path, shape)
            stack.enter_context(hook)
            threading.Thread(target=hook.serve_forever, args=(0.05,)).start()
            stack.callback(hook.shutdown)
            return hook

        yield start


def status_from(hook, path=""):
    async def ask():
        client = NetworkClient(LoopClock(), random.Random(1), {})
        config = HttpConfig(tls_config=TlsConfig(**hook.tls_config))
        try:
            return await client.request(
                "GET", hook.url + path, headers={}, body=None, timeout_s=PATIENCE_S, config=config
            )
        finally:
            await client.close()

    return asyncio.run(ask()).status


def test_alertmanager_reaches_all_these_servers(serve, tmp_path):
    hooks = [*map(serve, SHAPES.values()), *(serve(USUAL, priorities) for priorities in HANDSHAKES)]
    hooks.append(serve(FOR_AGREEMENT, TLS_12))
    webhooks = [{"url": hook.url, "http_config": {"tls_config": hook.tls_config}} for hook in hooks]
    config = {
        "route": {"receiver": "all", "group_wait": "0s"},
        "receivers": [{"name": "all", "webhook_configs": webhooks}],
    }
    with ReferenceAlertmanager(tmp_path / "go", json.dumps(config)) as node:
        node.post_alerts([{"labels": {"alertname": "Down"}}])
        wait_until(lambda: all(hook.requests for hook in hooks))


@pytest.mark.parametrize("priorities", HANDSHAKES)
def test_amfast_shakes_hands_in_each_of_these_ways(serve, priorities):
    assert status_from(serve(USUAL, priorities)) == 200


@pytest.mark.parametrize("priorities", [TLS_12, WITHOUT_RFC_5746])
def test_a_renegotiation_is_refused(serve, priorities):
    hook = serve(USUAL, priorities)
    with pytest.raises(HttpError):
        status_from(hook, "renegotiate")
    assert hook.requests == 1


@pytest.mark.parametrize("name", SHAPES)
def test_a_certificate_that_only_go_takes_is_refused_with_the_remedy(serve, name):
    shape = SHAPES[name]
    with pytest.raises(HttpError, match=shape.remedy) as refusal:
        status_from(serve(shape))
    assert (refusal.value.suspect == "authority") == (shape.remedy == PIN)
    if shape.remedy == PIN:
        assert status_from(serve(shape._replace(trusted=shape.sent[:1]))) == 200


@pytest.mark.parametrize("usage", ["key_encipherment", "key_agreement"])
def test_tls_13_accepts_a_certificate_whose_key_usage_is_only_for_a_key_exchange(serve, usage):
    assert status_from(serve(Shape("", [server(ROOT, key_usage(usage))], [ROOT]))) == 200


def test_a_final_dot_in_the_url_matches_a_certificate_without_it(serve):
    assert status_from(serve(Shape("", [server(ROOT, dns="a.invalid")], [ROOT], "a.invalid."))) == 200


def test_a_key_that_signs_against_its_usage_is_refused_with_the_remedy(serve):
    with pytest.raises(HttpError, match=FOR_AGREEMENT.remedy):
        status_from(serve(FOR_AGREEMENT, TLS_12))
