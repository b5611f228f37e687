"""The sockets on which the web server listens, and how it accepts their connections."""

import asyncio
import errno
import socket
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
import uvloop

from amfast.model.errors import AmfastError
from amfast.web.message import Response, WebRequest
from amfast.web.server.http_server import Server
from amfast.web.server.sockets import format_address, split_address
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, wait_until
from tests.support.web import LOG, RealClock, ServerThread, parse_answer, read_all

ASK = b"GET / HTTP/1.0\r\n\r\n"
BOTH = ["127.0.0.1", "::1"]
NAMES = {"both.test": ["::1", "127.0.0.1"], "half.test": ["2001:db8::1", "127.0.0.1"], "six.test": ["::1"]}


def _has_ipv6_loopback() -> bool:
    try:
        with socket.create_server(("::1", 0), family=socket.AF_INET6):
            return True
    except OSError:
        return False


needs_ipv6 = pytest.mark.skipif(not _has_ipv6_loopback(), reason="needs IPv6 on the loopback")


@pytest.fixture(autouse=True)
def _names(monkeypatch: pytest.MonkeyPatch) -> None:
    look_up = socket.getaddrinfo

    def with_names(host, *more, **options):
        return [info for known in NAMES.get(host, [host]) for info in look_up(known, *more, **options)]

    monkeypatch.setattr(socket, "getaddrinfo", with_names)


def name_client(request: WebRequest) -> Response:
    return Response(200, request.client.address.encode())


def clients_seen(*addresses: str | socket.socket, loop_factory=asyncio.new_event_loop) -> list[str]:
    """Ask from each loopback address, and return what the server calls the clients that it takes."""

    def ask(port: int) -> Iterator[str]:
        for host in BOTH:
            try:
                connection = socket.create_connection((host, port), PATIENCE_S)
            except OSError:
                continue
            with connection:
                connection.sendall(ASK)
                yield parse_answer(read_all(connection)).body.decode()

    async def serve() -> list[str]:
        server = Server(name_client, clock=RealClock(), log=LOG)
        try:
            is_inherited = isinstance(addresses[0], socket.socket)
            port = server.listen_on(addresses) if is_inherited else await server.listen(*addresses)
            await server.start()
            return await asyncio.to_thread(list, ask(port))
        finally:
            await server.stop(1)

    with asyncio.Runner(loop_factory=loop_factory) as runner:
        return runner.run(serve())


@needs_ipv6
@pytest.mark.parametrize(
    ("hosts", "clients"),
    [
        ([""], BOTH),
        (["0.0.0.0"], BOTH),
        (["[::]"], BOTH),
        (["0.0.0.0", "[::]"], BOTH),
        (["[::]", "0.0.0.0"], BOTH),
        (["0.0.0.0", "[::1]"], BOTH),
        (["127.0.0.1", "[::]"], BOTH),
        (["127.0.0.1"], ["127.0.0.1"]),
        (["[::ffff:127.0.0.1]"], ["127.0.0.1"]),
        (["[::1]"], ["::1"]),
        (["both.test"], BOTH),
        (["half.test"], ["127.0.0.1"]),
        (["six.test"], ["::1"]),
    ],
    ids=str,
)
def test_listen_addresses_take_the_clients_that_they_stand_for(hosts, clients, caplog) -> None:
    port = free_port()
    assert clients_seen(*(f"{host}:{port}" for host in hosts)) == clients
    assert not caplog.text


@needs_ipv6
def test_a_port_that_the_system_chooses_is_the_same_for_both_families() -> None:
    assert clients_seen("0.0.0.0:0") == BOTH


@needs_ipv6
def test_a_wildcard_warns_if_another_program_has_the_other_family(caplog) -> None:
    async def listen(address: str) -> None:
        server = Server(name_client, clock=RealClock(), log=LOG)
        await server.listen(address)
        await server.stop(1)

    with socket.create_server(("::1", free_port()), family=socket.AF_INET6) as other:
        port = other.getsockname()[1]
        asyncio.run(listen(f"0.0.0.0:{port}"))
        assert [record.attrs["address"] for record in caplog.records] == [f"[::]:{port}"]
        for address in (f"[::]:{port}", f":{port}"):
            with pytest.raises(AmfastError, match="the port is in use"):
                asyncio.run(listen(address))


@pytest.mark.parametrize("address", [":0", "0.0.0.0:0", "both.test:0"])
def test_a_kernel_without_ipv6_is_no_obstacle(address: str, monkeypatch, caplog) -> None:
    class OnlyIpv4(socket.socket):
        def __init__(self, family: int = -1, *more, **options) -> None:
            if family == socket.AF_INET6:
                raise OSError(errno.EAFNOSUPPORT, "Address family not supported by protocol")
            super().__init__(family, *more, **options)

    monkeypatch.setattr(socket, "socket", OnlyIpv4)
    assert clients_seen(address) == ["127.0.0.1"]
    assert not caplog.text


@needs_ipv6
def test_an_ipv4_client_of_a_socket_for_both_families_has_its_ipv4_address() -> None:
    """That is the socket which systemd opens for ``ListenStream=9093``."""
    inherited = socket.create_server(("::", 0), family=socket.AF_INET6, dualstack_ipv6=True)
    assert clients_seen(inherited, loop_factory=uvloop.new_event_loop) == BOTH
    assert format_address(("::ffff:10.0.0.1", 5, 0, 0)) == "10.0.0.1:5"


def test_a_family_of_which_uvloop_knows_nothing_is_served() -> None:
    """A TCP socket is labelled as one of a virtual machine, because a test has no host that could connect."""
    tcp = socket.create_server(("127.0.0.1", 0))
    labelled = socket.socket(socket.AF_VSOCK, fileno=tcp.detach())
    assert len(clients_seen(labelled, loop_factory=uvloop.new_event_loop)) == 1


def test_a_port_may_be_named_by_its_service(monkeypatch) -> None:
    monkeypatch.setattr(socket, "getservbyname", lambda *key: {("alerts", "tcp"): 9093}[key])
    assert split_address(":Alerts") == (None, 9093)


@contextmanager
def served() -> Iterator[ServerThread]:
    with ServerThread(name_client, RealClock(), uvloop.new_event_loop) as server:
        yield server


def test_a_connection_is_probed_as_by_go_and_sends_without_delay() -> None:
    with served() as server, socket.create_connection(("127.0.0.1", server.port), PATIENCE_S):
        wait_until(lambda: server.server._context.connections)
        (connection,) = server.server._context.connections
        accepted = connection._transport.get_extra_info("socket")
        options = socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT, socket.TCP_NODELAY
        assert [accepted.getsockopt(socket.IPPROTO_TCP, option) for option in options] == [15, 15, 9, 1]
        assert accepted.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE)
