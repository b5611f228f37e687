"""Which certificates are taken: those that Go takes, on whatever Python. Real handshakes on loopback."""

import asyncio
import random
import ssl
import subprocess
import sys

import pytest
import uvloop

from amfast.client import sockets, tunnels
from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.client.tls import make_context
from amfast.config.http import HttpConfig
from amfast.config.tls import TlsConfig
from amfast.config.url import Url
from amfast.daemon.loop_clock import LoopClock
from tests.support.certificates import Authority, encrypt
from tests.support.waiting import PATIENCE_S
from tests.unit.client.handshakes import shake_hands


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path)


def test_an_authority_between_is_trusted_when_it_is_listed(tmp_path, authority):
    between = Authority(tmp_path, "between", above=authority)
    assert shake_hands(TlsConfig(ca_file=str(between.file)), between.sign("server")) == "TLSv1.3"


def test_a_server_is_trusted_whose_own_certificate_is_listed(authority):
    pair = authority.sign("server")
    assert shake_hands(TlsConfig(ca_file=str(pair[0])), pair) == "TLSv1.3"
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(TlsConfig(ca_file=str(authority.sign("another")[0])), pair)


def test_authorities_without_the_newer_extensions_are_trusted(monkeypatch, authority):
    """Since Python 3.13 its usual contexts are strict. Certificates of the tests have no Authority Key Identifier."""
    pair = authority.sign("server")
    usual = ssl.create_default_context(cafile=authority.file)
    usual.verify_flags |= ssl.VERIFY_X509_STRICT
    with pytest.raises(ssl.SSLCertVerificationError, match="Missing Authority Key Identifier"):
        shake_hands(usual, pair)
    assert shake_hands(TlsConfig(ca_file=str(authority.file)), pair) == "TLSv1.3"
    monkeypatch.setenv("SSL_CERT_FILE", str(authority.file))  # as if the system trusted it
    assert shake_hands(TlsConfig(), pair) == "TLSv1.3"


def test_a_bundle_is_good_for_the_certificates_in_it_that_can_be_read(authority):
    broken = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    bundle = f"Autorité\n{broken}{authority.file.read_text()}{broken}"
    assert shake_hands(TlsConfig(ca=bundle), authority.sign("server")) == "TLSv1.3"
    with pytest.raises(HttpError, match=r"^tls_config: ca: holds no usable PEM certificate$"):
        make_context(TlsConfig(ca=broken))


@pytest.mark.parametrize("inline", [False, True])
def test_a_key_with_a_passphrase_is_an_error_and_asks_nobody(inline, authority):
    cert, key = authority.sign("client")
    encrypt(key)
    key_is = f"key=Secret(open({str(key)!r}).read())" if inline else f"key_file={str(key)!r}"
    code = f"""if True:
        from amfast.client.tls import make_context
        from amfast.config.kinds import Secret
        from amfast.config.tls import TlsConfig
        try:
            make_context(TlsConfig(cert_file={str(cert)!r}, {key_is}))
        except Exception as error:
            print(error)
    """
    # In a session of its own, so that there is no terminal to ask on.
    done = subprocess.run(
        [sys.executable, "-c", code],
        capture_output=True,
        text=True,
        timeout=60,
        start_new_session=True,
        check=True,
    )
    name = "key" if inline else str(key)
    assert (done.stdout, done.stderr) == (
        f"tls_config: {name}: the key is encrypted, and there is nobody to ask for its password\n",
        "",
    )


def test_old_tls_versions_work_as_far_as_they_do_in_go(authority):
    trusted = TlsConfig(ca_file=str(authority.file))
    assert shake_hands(trusted, authority.sign("small", rsa_bits=1024)) == "TLSv1.3"
    old = {"maximum_version": ssl.TLSVersion.TLSv1_2}
    assert shake_hands(trusted, authority.sign("sha1"), ciphers="ECDHE-ECDSA-AES128-SHA", **old) == "TLSv1.2"
    oldest = {"minimum_version": ssl.TLSVersion.TLSv1, "maximum_version": ssl.TLSVersion.TLSv1}
    asked_for = TlsConfig(ca_file=str(authority.file), min_version="TLS10")
    with pytest.deprecated_call():
        assert shake_hands(asked_for, authority.sign("oldest"), **oldest) == "TLSv1"
    with pytest.raises(OSError):
        shake_hands(trusted, authority.sign("rsa", rsa_bits=2048), ciphers="AES128-SHA", **old)


@pytest.mark.parametrize("run", [asyncio.run, uvloop.run])
@pytest.mark.parametrize("proxy", ["", "http://127.0.0.1:{}"])
def test_a_server_that_does_not_shake_hands_is_given_up(run, proxy, monkeypatch):
    assert sockets.HANDSHAKE_S == tunnels.HANDSHAKE_S == 10
    monkeypatch.setattr(sockets, "HANDSHAKE_S", 0.1)
    monkeypatch.setattr(tunnels, "HANDSHAKE_S", 0.1)

    async def listen(reader, writer):
        if proxy:
            await reader.readuntil(b"\r\n\r\n")
            writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        await reader.read()
        writer.close()

    async def body():
        async with await asyncio.start_server(listen, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            config = HttpConfig(proxy_url=Url(proxy.format(port)) if proxy else None)
            client = NetworkClient(LoopClock(), random.Random(1), {})
            ask = client.request(
                "GET",
                f"https://127.0.0.1:{port}/",
                headers={},
                body=None,
                timeout_s=PATIENCE_S,
                config=config,
            )
            with pytest.raises(HttpError, match="cannot connect: TLS did not begin in time") as caught:
                await ask
            assert caught.value.retry
            await client.close()

    run(body())


def test_a_certificate_for_the_name_with_ss_does_not_count_for_that_with_a_sharp_s():
    session = make_context(TlsConfig()).wrap_bio(
        ssl.MemoryBIO(), ssl.MemoryBIO(), server_hostname="straße.example"
    )
    assert session.server_hostname == "xn--strae-oqa.example"
