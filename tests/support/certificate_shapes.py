"""Makes the certificates that Go accepts and OpenSSL refuses."""

import datetime as dt
from ipaddress import ip_address
from pathlib import Path
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

IS_AUTHORITY = x509.BasicConstraints(ca=True, path_length=None)
PIN = "put only the server's own certificate into ca_file"


class Issued(NamedTuple):
    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @property
    def pem(self) -> str:
        return self.certificate.public_bytes(Encoding.PEM).decode()

    def write(self, file: Path, *chain: Issued) -> Path:
        """Write all that a server needs into one file."""
        key = self.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
        file.write_text("".join(issued.pem for issued in (self, *chain)) + key)
        return file


class Shape(NamedTuple):
    """The words of the remedy, what the server sends, what the client trusts, and the name that it expects."""

    remedy: str
    sent: list[Issued]
    trusted: list[Issued]
    host: str = "127.0.0.1"


def issue(
    name: str,
    issuer: Issued | None,
    *extensions: x509.ExtensionType,
    key: ec.EllipticCurvePrivateKey | None = None,
    days: int = 30,
) -> Issued:
    """Make a certificate with just these extensions. Without an issuer it signs itself."""
    key = key or ec.generate_private_key(ec.SECP256R1())
    now = dt.datetime.now(dt.UTC)
    builder = (
        x509.CertificateBuilder()
        .subject_name(_named(name))
        .issuer_name(issuer.certificate.subject if issuer else _named(name))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - dt.timedelta(days=10))
        .not_valid_after(now + dt.timedelta(days=days))
    )
    for extension in extensions:
        builder = builder.add_extension(extension, critical=False)
    return Issued(builder.sign(issuer.key if issuer else key, hashes.SHA256()), key)


def server(
    issuer: Issued | None, *extensions: x509.ExtensionType, name: str = "server", dns: str = ""
) -> Issued:
    """Make the certificate of a server on the loopback, or of that with the name ``dns``."""
    host = x509.DNSName(dns) if dns else x509.IPAddress(ip_address("127.0.0.1"))
    return issue(name, issuer, x509.SubjectAlternativeName([host]), *extensions)


def key_usage(only: str) -> x509.KeyUsage:
    usages = """digital_signature content_commitment key_encipherment data_encipherment key_agreement key_cert_sign
        crl_sign encipher_only decipher_only"""
    return x509.KeyUsage(**{usage: usage == only for usage in usages.split()})


def shapes() -> dict[str, Shape]:
    root = issue("root", None, IS_AUTHORITY, x509.SubjectKeyIdentifier(b"root"))
    between = issue("between", root, IS_AUTHORITY)
    below = server(between)
    crossed = issue("between", issue("stranger", None, IS_AUTHORITY), IS_AUTHORITY, key=between.key)
    as_root = issue("between", None, IS_AUTHORITY, key=between.key)
    expired = issue("between", root, IS_AUTHORITY, key=between.key, days=-1)
    any_usage = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE])
    for_any = issue("any", root, IS_AUTHORITY, any_usage)
    for_clients = x509.UnrecognizedExtension(
        x509.ObjectIdentifier("2.16.840.1.113730.1.1"), b"\x03\x02\x07\x80"
    )
    own_authority = server(None, IS_AUTHORITY, key_usage("key_cert_sign"))
    bound = issue("bound", None, IS_AUTHORITY, x509.NameConstraints([x509.DNSName("in.invalid")], None))
    other_serial = x509.AuthorityKeyIdentifier(None, [x509.DirectoryName(_named("root"))], 5)
    other_key = x509.AuthorityKeyIdentifier(b"other", None, None)
    return {
        "key_usage": Shape("digitalSignature", [server(root, key_usage("data_encipherment"))], [root]),
        "own_authority": Shape("digitalSignature", [own_authority], [own_authority]),
        "any_usage": Shape("serverAuth", [server(root, any_usage)], [root]),
        "authority_for_any_usage": Shape("an authority that allows", [server(for_any), for_any], [root]),
        "netscape_type": Shape("no nsCertType", [server(root, for_clients)], [root]),
        "subject_of_authority": Shape(PIN, [server(root, name="root")], [root]),
        "other_serial": Shape(PIN, [server(root, other_serial)], [root]),
        "other_key_identifier": Shape(PIN, [server(root, other_key)], [root]),
        "crossed_first": Shape(PIN, [below, crossed, between], [root]),
        "other_root_first": Shape(PIN, [below, as_root, between], [root]),
        "namesakes": Shape("only the right one", [server(root)], [issue("root", None, IS_AUTHORITY), root]),
        "expired_authority": Shape("take an expired authority out", [below, between], [expired, root]),
        "constraints": Shape("constraints allow", [server(bound, name="out.invalid")], [bound]),
        "short_wildcard": Shape("exact name", [server(root, dns="*.invalid")], [root], "a.invalid"),
        "underscore": Shape("exact name", [server(root, dns="*.c.invalid")], [root], "a_b.c.invalid"),
        "final_dot": Shape("no dot at the end", [server(root, dns="a.invalid.")], [root], "a.invalid."),
    }


def _named(name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
