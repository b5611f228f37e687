"""Kept connections and tokens end when their reasons do."""

import asyncio
import json
import os
import random
import ssl
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
import uvloop

from amfast.client import connection_pool
from amfast.client.answers import Answer
from amfast.client.http import NetworkClient
from amfast.client.sockets import dial
from amfast.client.tls import make_context
from amfast.config.http import HttpConfig, OAuth2
from amfast.config.kinds import Secret
from amfast.config.tls import TlsConfig
from amfast.daemon.loop_clock import LoopClock
from tests.support.certificates import Authority
from tests.unit.client.kept_connections import OK, Receiver, post, talking
from tests.unit.client.raw_server import reply, talk


def test_a_renewed_client_certificate_is_shown_with_the_next_request(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=authority.file)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_cert_chain(*authority.sign("server"))
    files = (tmp_path / "own.pem", tmp_path / "own.key")
    receiver = Receiver()
    tls = TlsConfig(ca_file=str(authority.file), cert_file=str(files[0]), key_file=str(files[1]))
    receiver.how = HttpConfig(tls_config=tls)

    async def main() -> list[str]:
        client = NetworkClient(LoopClock(), random.Random(1), {})
        async with await asyncio.start_server(receiver.serve, "127.0.0.1", 0, ssl=context) as server:
            receiver.url = f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}/"
            for name in ("old", "new"):
                for made, file in zip(authority.sign(name), files, strict=True):
                    made.replace(file)
                    os.utime(file, (1, 1))  # Some tools give every file the same time.
                await post(client, receiver)
                await post(client, receiver)
            shown = [str(writer.get_extra_info("peercert")["subject"]) for writer in receiver.writers]
            await client.close()
            await asyncio.gather(*filter(None, receiver.tasks))
        return shown

    old, new = asyncio.run(main())
    assert "'old'" in old
    assert "'new'" in new
    assert [number for number, _ in receiver.requests] == [0, 0, 1, 1]


def connections(between: Callable[[NetworkClient], object], *replies: bytes) -> list[int]:
    """Return the connections on which two calls are made."""
    receiver = Receiver(*replies)

    async def main() -> None:
        async with talking(receiver) as client:
            await post(client, receiver)
            between(client)
            assert (await post(client, receiver)).status == 200

    asyncio.run(main())
    return [number for number, _ in receiver.requests]


def test_a_reload_begins_with_new_connections() -> None:
    assert connections(lambda _: None) == [0, 0]
    assert connections(lambda client: client.check(HttpConfig())) == [0, 1]


def test_a_connection_in_constant_use_is_replaced_in_the_end(monkeypatch: pytest.MonkeyPatch) -> None:
    assert connections(lambda _: monkeypatch.setattr(connection_pool, "AGE_MAX_S", -1.0)) == [0, 1]


def test_a_retry_does_not_return_on_the_connection_to_a_server_that_has_failed() -> None:
    assert connections(lambda _: None, reply(503)) == [0, 1]


def test_a_misdirected_request_is_repeated_on_a_new_connection() -> None:
    assert connections(lambda _: None, OK, reply(421)) == [0, 0, 1]


@pytest.mark.parametrize(
    ("valid", "statuses", "tokens"), [(b"T2", [200, 200, 200], 2), (b"none", [200, 401, 401], 3)]
)
def test_a_revoked_token_is_replaced_once(valid: bytes, statuses: list[int], tokens: int) -> None:
    issued, found = [], []

    def answer(request: bytes) -> bytes:
        if b"/token" in request:
            issued.append(f"T{len(issued) + 1}")
            return reply(200, json.dumps({"access_token": issued[-1]}).encode())
        return reply(200 if not found or b"Bearer " + valid in request else 401)

    async def use(client: NetworkClient, url: str) -> Answer:
        config = HttpConfig(oauth2=OAuth2(client_id="a", client_secret=Secret("b"), token_url=f"{url}/token"))
        for _ in statuses:
            last = await client.request("POST", url, headers={}, body=b"{}", timeout_s=None, config=config)
            found.append(last.status)
        return last

    talk(answer, use)
    assert (found, len(issued)) == (statuses, tokens)


@pytest.mark.parametrize("run", [asyncio.run, uvloop.run])
def test_a_name_with_a_dot_at_its_end_matches_the_certificate(
    run: Callable[[Awaitable[None]], None], tmp_path: Path
) -> None:
    authority, asked = Authority(tmp_path), []
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("server", dns=("hook.example.org",)))
    context.sni_callback = lambda _socket, name, _context: asked.append(name)

    class Leaving(asyncio.Protocol):
        def connection_made(self, transport: asyncio.BaseTransport) -> None:
            transport.abort()  # type: ignore[attr-defined]

    async def main() -> None:
        async with await asyncio.get_running_loop().create_server(
            Leaving, "127.0.0.1", 0, ssl=context
        ) as server:
            ours = make_context(TlsConfig(ca_file=str(authority.file)))
            await dial(Leaving(), "127.0.0.1", server.sockets[0].getsockname()[1], ours, "hook.example.org.")

    run(main())
    assert asked == ["hook.example.org"]
