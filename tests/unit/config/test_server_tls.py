"""tls_server_config as handshakes show it: what is asked of clients, and what is spoken with them."""

import ssl
import warnings

import pytest

from amfast.config import openssl
from amfast.config.cluster_tls import load_cluster_tls
from amfast.config.contexts import VERSIONS, server_source
from tests.support.certificates import Authority


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path)


@pytest.fixture
def stranger(tmp_path):
    (tmp_path / "stranger").mkdir()
    return Authority(tmp_path / "stranger", "stranger")


@pytest.fixture
def server(tmp_path, authority):
    """The context of a server with more lines in its configuration."""
    cert, key = authority.sign("server")

    def make(lines):
        file = tmp_path / "tls.yml"
        file.write_text(f"tls_server_config:\n  cert_file: {cert}\n  key_file: {key}\n{lines}")
        return server_source(load_cluster_tls(file).server).last

    return make


def client(authority, pair=None, version=None, curve=None):
    context = authority.trusted()
    if pair is not None:
        context.load_cert_chain(*pair)
    if curve is not None:
        openssl.set_curves(context, [curve])  # not every Python's own way knows X25519
    if version is not None:
        context.set_ciphers("DEFAULT:@SECLEVEL=0")
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)
            context.minimum_version = context.maximum_version = VERSIONS[version]
    return context


def handshake(server, client):
    """What both agree on; raises ssl.SSLError when the server refuses the client, or the client the server."""
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    ours = server.wrap_bio(to_server, to_client, server_side=True)
    theirs = client.wrap_bio(to_client, to_server, server_hostname="127.0.0.1")
    done = set()
    for _ in range(5):
        for side in theirs, ours:
            try:
                side.do_handshake()
                done.add(side)
            except ssl.SSLWantReadError:
                pass
    assert done == {ours, theirs}
    return ours


@pytest.mark.parametrize(("name", "curve"), [("X25519", "X25519"), ("CurveP384", "secp384r1")])
def test_one_curve_is_taken_and_no_other(server, authority, name, curve):
    context = server(f"  curve_preferences: [{name}]\n")
    handshake(context, client(authority, curve=curve))
    with pytest.raises(ssl.SSLError):
        handshake(context, client(authority, curve="prime256v1"))


def test_several_curves_are_taken_and_no_others(server, authority):
    context = server("  curve_preferences: [X25519, CurveP384]\n")
    for curve in "X25519", "secp384r1":
        handshake(context, client(authority, curve=curve))
    with pytest.raises(ssl.SSLError):
        handshake(context, client(authority, curve="prime256v1"))


@pytest.mark.parametrize("name", ["RequireAnyClientCert", "RequireClientCert"])
def test_a_certificate_of_anybody_is_enough_where_it_is_not_checked(server, authority, stranger, name):
    context = server(f"  client_auth_type: {name}\n")
    old = stranger.sign("old", days=(-9, -2))
    assert handshake(context, client(authority, pair=old)).getpeercert()["subject"] == (
        (("commonName", "old"),),
    )
    with pytest.raises(ssl.SSLError, match="PEER_DID_NOT_RETURN_A_CERTIFICATE"):
        handshake(context, client(authority))


def test_where_a_certificate_is_checked_that_of_a_stranger_is_refused(server, authority, stranger):
    lines = f"  client_ca_file: {authority.file}\n  client_auth_type: "
    strange, ours = client(authority, pair=stranger.sign("x")), client(authority, pair=authority.sign("x"))
    for name in "VerifyClientCertIfGiven", "RequireAndVerifyClientCert":
        context = server(f"{lines}{name}\n")
        handshake(context, ours)
        with pytest.raises(ssl.SSLCertVerificationError):
            handshake(context, strange)
    handshake(server(f"{lines}VerifyClientCertIfGiven\n"), client(authority))


def test_a_certificate_that_is_only_asked_for_need_not_be_good_or_there(server, authority, stranger):
    context = server("  client_auth_type: RequestClientCert\n")
    for pair in None, stranger.sign("x"):
        handshake(context, client(authority, pair=pair))


@pytest.mark.parametrize("version", VERSIONS)
def test_old_versions_are_spoken_when_asked_for(server, authority, version):
    handshake(server("  min_version: TLS10\n"), client(authority, version=version))
    usual = server("")
    if version in ("TLS12", "TLS13"):
        handshake(usual, client(authority, version=version))
    else:
        with pytest.raises(ssl.SSLError):
            handshake(usual, client(authority, version=version))
