"""A web server that --web.config.file protects, as those see it who ask: over real sockets and real TLS."""

import asyncio
import socket
import ssl
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import pytest
import uvloop

from amfast.config.web_config import RateLimit
from amfast.model.errors import AmfastError
from amfast.web import bounds
from amfast.web.access import passwords
from amfast.web.access.guard import TokenBucket, credentials
from amfast.web.access.passwords import Passwords
from amfast.web.message import Response, WebRequest
from amfast.web.server.settings import WebSettings
from amfast.web.server.streaming import Feed
from tests.support.certificates import Authority
from tests.support.protected_server import answer, basic, guarding, hashed, trusting
from tests.support.waiting import PATIENCE_S, loop_iterations
from tests.support.web import (
    LOG,
    Answer,
    FakeClock,
    RealClock,
    ServerThread,
    parse_answer,
    read_all,
    request_bytes,
)


@contextmanager
def served(file: Path, loop_factory: Callable[[], object] | None = None) -> Iterator[ServerThread]:
    clock, settings = RealClock(), WebSettings(str(file), LOG)
    guard = guarding(settings, answer, clock)
    with ServerThread(guard.handle, clock, loop_factory, settings) as server:
        yield server


class Client:
    """A connection that stays."""

    def __init__(self, port: int, context: ssl.SSLContext | None = None) -> None:
        connection = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S)
        self.socket = (
            context.wrap_socket(connection, server_hostname="127.0.0.1")
            if context is not None
            else connection
        )

    def status(self, *headers: str) -> int:
        self.socket.sendall("\r\n".join(["GET /a HTTP/1.1", "Host: x", *headers, "\r\n"]).encode())
        received = b""
        while b"\r\n\r\n" not in received:
            chunk = self.socket.recv(4096)
            if not chunk:
                raise ConnectionError("closed")
            received += chunk
        head, _, body = received.partition(b"\r\n\r\n")
        length = int(head.lower().partition(b"content-length: ")[2].split(b"\r\n")[0])
        while len(body) < length:
            body += self.socket.recv(4096)
        return int(head.split()[1])

    def close(self) -> None:
        self.socket.close()


def asked(port: int, *headers: str, context: ssl.SSLContext | None = None) -> Answer:
    with closing(Client(port, context)) as client:
        client.socket.sendall(request_bytes("GET", "/a", headers=headers))
        return parse_answer(read_all(client.socket))


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "web.yml"


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority(tmp_path)


def tls_text(authority: Authority, name: str = "server", more: str = "") -> str:
    cert, key = authority.sign(name)
    return f"tls_server_config:\n  cert_file: {cert.name}\n  key_file: {key.name}\n{more}"


def test_only_a_client_that_knows_the_password_is_let_in(file: Path) -> None:
    file.write_text(f"basic_auth_users: {{ops: {hashed('secret')}, dev: {hashed('ä' * 60)}}}")
    with served(file) as server:
        refused = asked(server.port)
        assert (refused.status, refused.header("WWW-Authenticate"), refused.body) == (
            401,
            "Basic",
            b"Unauthorized\n",
        )
        for _ in range(2):  # the second time it is remembered
            assert asked(server.port, basic("ops", "secret")).body == b"in"
            assert asked(server.port, basic("dev", "ä" * 60)).body == b"in"
            for user, password in (("ops", "Secret"), ("dev", "secret"), ("nobody", "secret"), ("", "")):
                assert asked(server.port, basic(user, password)).status == 401
        assert asked(server.port, "Authorization: Bearer secret").status == 401


def test_others_are_answered_while_a_password_is_checked(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file.write_text(f"basic_auth_users: {{ops: {hashed('secret')}}}")
    right = passwords._is_right
    with served(file) as server:
        client = Client(server.port)
        assert client.status(basic("ops", "secret")) == 200

        def check_late(password: bytes, text: str) -> bool:
            """Check the password only after another client has been answered."""
            assert client.status(basic("ops", "secret")) == 200
            return right(password, text)

        monkeypatch.setattr(passwords, "_is_right", check_late)
        assert asked(server.port, basic("ops", "wrong")).status == 401
        client.close()


def test_an_unknown_user_takes_as_long_to_check_as_a_known_one(
    file: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    costly = hashed("secret")
    checked = []
    monkeypatch.setattr(passwords, "_is_right", lambda password, text: checked.append((password, text)))
    file.write_text(f"basic_auth_users: {{ops: {costly}}}")
    with served(file) as server:
        assert asked(server.port, basic("ops", "a")).status == 401
        assert asked(server.port, basic("nobody", "b")).status == 401
    assert checked == [(b"a", costly), (b"b", costly)]


def test_few_passwords_are_remembered_and_the_wrong_do_not_push_out_the_right(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def run() -> None:
        monkeypatch.setattr(passwords, "_is_right", lambda password, _: password.startswith(b"right"))
        memory = Passwords(b"x" * 32)
        assert await memory.check(b"right", "h")
        for number in range(passwords.REMEMBERED_MAX + 1):
            assert not await memory.check(b"%d" % number, "h")
        assert memory.remembered(b"0", "h") is None
        assert memory.remembered(b"1", "h") is False
        assert memory.remembered(b"right", "h") is True
        assert memory.remembered(b"right", "another") is None

    asyncio.run(run())


def test_no_password_is_checked_for_those_who_have_left(monkeypatch: pytest.MonkeyPatch) -> None:
    async def run() -> list[bytes]:
        begun, may_end, checked = threading.Event(), threading.Event(), []

        def check(password: bytes, _: str) -> bool:
            checked.append(password)
            begun.set()
            return may_end.wait(PATIENCE_S)

        monkeypatch.setattr(passwords, "_is_right", check)
        memory = Passwords(b"x" * 32)
        asking = [asyncio.create_task(memory.check(password, "h")) for password in (b"a", b"b", b"c", b"c")]
        await asyncio.to_thread(begun.wait, PATIENCE_S)
        for left in asking[:2]:
            left.cancel()
        await asyncio.sleep(0)
        may_end.set()
        assert await asyncio.gather(*asking[2:]) == [True, True]
        assert memory.remembered(b"a", "h") is True
        return checked

    assert asyncio.run(run()) == [b"a", b"c"]


def test_a_changed_file_is_in_force_for_the_next_connection_and_soon_for_those_that_stay(file: Path) -> None:
    file.write_text(f"basic_auth_users: {{ops: {hashed('secret')}}}")
    with served(file) as server:
        staying = Client(server.port)
        assert [staying.status(basic("ops", "secret")) for _ in range(3)] == [200] * 3
        file.write_text(f"basic_auth_users: {{ops: {hashed('other')}}}")
        assert asked(server.port, basic("ops", "secret")).status == 401
        assert asked(server.port, basic("ops", "other")).status == 200
        assert staying.status(basic("ops", "secret")) == 401
        staying.close()


@pytest.mark.parametrize(
    "text",
    [
        "",
        " \n",
        "# Users\n",
        "---\n",
        "{}",
        "basic_auth_users:\n",
        "http_server_config:\n",
        "http_server_config:\n  headers:\n",
        "basic_auth_users: {ops: x}",
        "nonsense",
        None,
    ],
)
def test_a_file_that_is_spoilt_leaves_in_force_what_was(
    file: Path, text: str | None, caplog: pytest.LogCaptureFixture
) -> None:
    good = f"basic_auth_users: {{ops: {hashed('secret')}}}"
    file.write_text(good)
    with served(file) as server:
        file.unlink() if text is None else file.write_text(text)
        for _ in range(2):
            assert asked(server.port).status == 401
            assert asked(server.port, basic("ops", "secret")).status == 200
        levels = [record.levelname for record in caplog.records if "is not in force" in record.message]
        assert levels == ["ERROR"]
        file.write_text(good)
        assert asked(server.port, basic("ops", "secret")).status == 200


@pytest.mark.parametrize("text", ["basic_auth_users: {}", "http_server_config: {http2: false}"])
def test_passwords_that_are_removed_on_purpose_leave_a_warning(
    file: Path, text: str, caplog: pytest.LogCaptureFixture
) -> None:
    file.write_text(f"basic_auth_users: {{ops: {hashed('secret')}}}")
    with served(file) as server:
        file.write_text(text)
        assert asked(server.port).status == 200
    assert "no longer asks for passwords" in caplog.text


def test_a_renewed_certificate_is_shown_to_the_next_connection(file: Path, authority: Authority) -> None:
    file.write_text(tls_text(authority))
    with served(file) as server:
        staying, seen = Client(server.port, trusting(authority)), set()
        for _ in range(2):
            client = Client(server.port, trusting(authority))
            assert client.status() == 200
            assert isinstance(client.socket, ssl.SSLSocket)
            seen.add(client.socket.getpeercert(binary_form=True))
            client.close()
            authority.sign("server")
        assert len(seen) == 2
        assert staying.status() == 200
        staying.close()


def test_a_client_without_an_allowed_name_in_its_certificate_is_cut_off(
    file: Path, authority: Authority
) -> None:
    more = f"  client_auth_type: RequireAndVerifyClientCert\n  client_ca_file: {authority.file}\n"
    file.write_text(tls_text(authority, more=f"{more}  client_allowed_sans: [prom.example]\n"))
    with served(file) as server:
        good = trusting(authority, authority.sign("a", dns=("prom.example",)))
        assert asked(server.port, context=good).status == 200
        for pair in (None, authority.sign("b", dns=("other.example",))):
            with pytest.raises((ssl.SSLError, ConnectionError, IndexError)):
                asked(server.port, context=trusting(authority, pair))
        assert asked(server.port, context=good).status == 200


@pytest.mark.parametrize("loop_factory", [asyncio.new_event_loop, uvloop.new_event_loop])
def test_a_stop_does_not_wait_for_clients_that_do_not_listen(
    file: Path, authority: Authority, monkeypatch: pytest.MonkeyPatch, loop_factory: Callable[[], object]
) -> None:
    monkeypatch.setattr(bounds, "LINGER_US", 10**12)
    file.write_text(tls_text(authority))
    with (
        served(file, loop_factory) as server,
        socket.create_connection(("127.0.0.1", server.port)),
        closing(Client(server.port, trusting(authority))) as client,
    ):
        assert client.status() == 200
        server.call(server.server.stop(10**6))


@pytest.mark.parametrize("loop_factory", [asyncio.new_event_loop, uvloop.new_event_loop])
def test_the_last_answer_comes_whole_to_a_client_that_is_slow(
    file: Path, authority: Authority, monkeypatch: pytest.MonkeyPatch, loop_factory: Callable[[], object]
) -> None:
    size = 20_000_000
    monkeypatch.setattr(sys.modules[__name__], "answer", lambda _: Response(200, bytes(size)))
    file.write_text(tls_text(authority))
    with (
        served(file, loop_factory) as server,
        closing(Client(server.port, trusting(authority))) as client,
    ):
        client.socket.sendall(request_bytes("GET", "/a"))
        server.call(loop_iterations(200))  # By then the server has filled the socket.
        assert len(parse_answer(read_all(client.socket)).body) == size


def test_a_client_that_speaks_http_to_a_port_of_https_gets_an_error_that_says_so(
    file: Path, authority: Authority
) -> None:
    file.write_text(tls_text(authority))
    with served(file) as server:
        assert asked(server.port) == Answer(400, [], b"Client sent an HTTP request to an HTTPS server.\n")


def test_every_answer_has_the_headers_of_the_file_but_none_twice(file: Path) -> None:
    file.write_text(
        "http_server_config: {headers: {X-Content-Type-Options: nosniff, X-Frame-Options: deny}}\n"
        f"basic_auth_users: {{ops: {hashed('secret')}}}"
    )
    with served(file) as server:
        for headers in ((), (basic("ops", "secret"),)):
            found = [name for name, _ in asked(server.port, *headers).headers]
            assert found.count("X-Frame-Options") == found.count("X-Content-Type-Options") == 1


def test_a_limit_lets_through_one_request_in_each_interval_and_a_burst_after_a_pause() -> None:
    clock = FakeClock()
    bucket = TokenBucket(RateLimit(interval_ns=10**9, burst=2), clock)
    assert [bucket.take() for _ in range(3)] == [True, True, False]
    clock.now_s += 1
    assert [bucket.take() for _ in range(2)] == [True, False]
    clock.now_s += 60
    assert [bucket.take() for _ in range(3)] == [True, True, False]


def test_requests_beyond_the_limit_are_refused_also_on_a_connection_that_stays(file: Path) -> None:
    file.write_text("rate_limit: {interval: 1h, burst: 2}")
    with served(file) as server:
        client = Client(server.port)
        assert [client.status() for _ in range(4)] == [200, 200, 429, 429]
        client.close()


@pytest.mark.parametrize(
    ("header", "found"),
    [
        (None, None),
        ("Basic", None),
        ("Basic b3BzOnM6dA==", (b"ops", b"s:t")),
        ("bASIC b3BzOg==", (b"ops", b"")),
        ("Basic b3Bz", None),
        ("Basic b3BzOnM6dA", None),
        ("Basic !!!!", None),
        ("Basic ä", None),
        ("Digest b3BzOnM6dA==", None),
    ],
)
def test_credentials_are_read_as_go_reads_them(header: str | None, found: tuple[bytes, bytes] | None) -> None:
    assert credentials(header) == found


@pytest.mark.parametrize("text", ["key_file: none.pem", "cert_file: web.yml", "key_file: web.yml"])
def test_a_certificate_that_is_of_no_use_ends_the_start(file: Path, authority: Authority, text: str) -> None:
    name, _, value = text.partition(": ")
    given = {"cert_file": "server.pem", "key_file": "server-key.pem", name: value}
    authority.sign("server")
    file.write_text("tls_server_config:\n" + "".join(f"  {key}: {one}\n" for key, one in given.items()))
    with pytest.raises(AmfastError, match=rf"web.yml:\d:\d+: tls_server_config.{name}"):
        WebSettings(str(file), LOG)


def test_each_request_names_the_user_of_its_own_password_or_certificate(
    file: Path, authority: Authority
) -> None:
    users: list[str | None] = []

    def note(request: WebRequest) -> Response:
        request.answers[False] = note_again
        return note_again(request)

    def note_again(request: WebRequest) -> Response:
        users.append(request.user)
        return Response(200, b"in")

    def ask_twice(text: str, *ways: tuple[str | None, tuple[str, ...]]) -> None:
        file.write_text(tls_text(authority, more=more) + text)
        clock, settings = RealClock(), WebSettings(str(file), LOG)
        with ServerThread(guarding(settings, note, clock).handle, clock, None, settings) as server:
            for name, headers in ways * 2:
                with closing(
                    Client(server.port, trusting(authority, name and authority.sign(name)))
                ) as client:
                    assert client.status(*headers) == client.status(*headers) == 200

    more = f"  client_auth_type: VerifyClientCertIfGiven\n  client_ca_file: {authority.file}\n"
    ask_twice("", ("ada", ()), ("bo", ()), (None, (basic("unchecked", "x"),)))
    ask_twice(f"basic_auth_users: {{cy: '{hashed('x')}'}}", ("ada", (basic("cy", "x"),)))
    assert users == ["ada", "ada", "bo", "bo", None, None] * 2 + ["cy"] * 4


def check_connections(server: ServerThread) -> None:
    """Do what the node does every few seconds."""

    async def check() -> None:
        context = server.server._context
        assert context.settings is not None
        context.settings.poll()
        for connection in tuple(context.connections):
            connection.check(context.clock.monotonic_us())

    server.call(check())


def open_connections(server: ServerThread) -> int:
    async def count() -> int:
        return sum(not one._transport.is_closing() for one in server.server._context.connections)

    return server.call(count())


async def _late_feed() -> Response:
    return Response(200, b"", parts=Feed(b"first", id))


LONG_ANSWERS = {
    "events": lambda _: Response(200, b"", parts=Feed(b"first", id)),
    "awaited": lambda _: _late_feed(),
    "parts": lambda _: Response(200, b"", parts=iter(lambda: bytes(100_000), None)),
    "large": lambda _: Response(200, bytes(30_000_000)),
}


def begin_long_answer(client: Client, *headers: str) -> None:
    client.socket.sendall("\r\n".join(["GET /a HTTP/1.1", "Host: x", *headers, "\r\n"]).encode())
    assert client.socket.recv(12) == b"HTTP/1.1 200"


@pytest.mark.parametrize("kind", LONG_ANSWERS)
def test_a_long_answer_ends_when_its_user_is_removed_or_gets_another_password(
    file: Path, monkeypatch: pytest.MonkeyPatch, kind: str
) -> None:
    monkeypatch.setattr(sys.modules[__name__], "answer", LONG_ANSWERS[kind])
    old = hashed("old")
    file.write_text("{}")
    with served(file) as server:
        clients = {name: Client(server.port) for name in ("anybody", "stays", "removed", "changed")}
        begin_long_answer(clients["anybody"])
        file.write_text(f"basic_auth_users: {{stays: {old}, removed: {old}, changed: {old}}}")
        check_connections(server)
        for name in ("stays", "removed", "changed"):
            begin_long_answer(clients[name], basic(name, "old"))
        assert open_connections(server) == 3
        file.write_text(f"basic_auth_users: {{stays: {old}, changed: {hashed('new')}, added: {old}}}")
        check_connections(server)
        assert open_connections(server) == 1
        for name in ("anybody", "removed", "changed"):
            with pytest.raises(ConnectionResetError):  # noqa: PT012 - what was sent before comes first
                while clients[name].socket.recv(1 << 20):
                    pass
        for client in clients.values():
            client.close()


@pytest.mark.parametrize("loop_factory", [asyncio.new_event_loop, uvloop.new_event_loop])
@pytest.mark.parametrize(
    ("change", "stays"),
    [("name removed", False), ("authority removed", False), ("name added", True), ("authority added", True)],
)
def test_connections_end_when_their_certificate_is_no_longer_allowed(
    file: Path, monkeypatch: pytest.MonkeyPatch, change: str, stays: bool, loop_factory: Callable[[], object]
) -> None:
    long = LONG_ANSWERS["events"]
    monkeypatch.setattr(
        sys.modules[__name__],
        "answer",
        lambda asked: long(asked) if asked.header(b"long") else Response(200, b""),
    )
    authority, other, trusted = (
        Authority(file.parent),
        Authority(file.parent, "other"),
        file.parent / "trusted.pem",
    )
    trusted.write_text(authority.file.read_text())
    more = f"  client_auth_type: RequireAndVerifyClientCert\n  client_ca_file: {trusted}\n"
    text = tls_text(authority, more=f"{more}  client_allowed_sans: [prom.example]\n")
    file.write_text(text)
    context = trusting(authority, authority.sign("a", dns=("prom.example",)))
    with (
        served(file, loop_factory) as server,
        closing(Client(server.port, context)) as idle,
        closing(Client(server.port, context)) as reading,
    ):
        assert idle.status() == 200
        begin_long_answer(reading, "Long: yes")
        kept = "" if "removed" in change else "prom.example, " if "name" in change else trusted.read_text()
        if "name" in change:
            file.write_text(text.replace("prom.example", f"{kept}other.example"))
        else:
            trusted.write_text(other.file.read_text() + kept)
        check_connections(server)
        assert open_connections(server) == (2 if stays else 0)
        status = 0
        with suppress(OSError):
            status = idle.status()
        assert status == (200 if stays else 0)
