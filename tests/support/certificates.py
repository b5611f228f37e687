"""Makes certificates for a test: an authority, and what it signs."""

import datetime as dt
import ipaddress
import ssl
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

_DAY = dt.timedelta(days=1)


class Authority:
    """Signs certificates and writes them, with their keys, into a folder; ``above`` vouches for it, if not itself."""

    def __init__(self, folder: Path, name: str = "authority", above: Authority | None = None) -> None:
        self.folder = folder
        self.file = folder / f"{name}.pem"
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        signer = above or self
        builder = signer._builder(self._name, self._key.public_key(), (-1, 30))
        certificate = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        self.file.write_bytes(_pem(certificate.sign(signer._key, hashes.SHA256())))

    def trusted(self) -> ssl.SSLContext:
        """What a client needs to trust this authority, though its certificates lack what Python 3.13 insists on."""
        context = ssl.create_default_context(cafile=self.file)
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        return context

    def sign(
        self,
        name: str,
        *,
        ips: tuple[str, ...] = ("127.0.0.1",),
        dns: tuple[str, ...] = (),
        days: tuple[int, int] = (-1, 30),
        rsa_bits: int = 0,
    ) -> tuple[Path, Path]:
        """Files of a certificate for both sides, and of its key; it is valid between the two ``days`` from now."""
        key = (
            rsa.generate_private_key(65537, rsa_bits) if rsa_bits else ec.generate_private_key(ec.SECP256R1())
        )
        subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        names = [*(x509.IPAddress(ipaddress.ip_address(ip)) for ip in ips), *map(x509.DNSName, dns)]
        usage = [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
        certificate = (
            self._builder(subject, key.public_key(), days)
            .add_extension(x509.SubjectAlternativeName(names), critical=False)
            .add_extension(x509.ExtendedKeyUsage(usage), critical=False)
            .sign(self._key, hashes.SHA256())
        )
        cert_file, key_file = self.folder / f"{name}.pem", self.folder / f"{name}-key.pem"
        cert_file.write_bytes(_pem(certificate))
        key_file.write_bytes(
            key.private_bytes(
                serialization.Encoding.PEM,
                serialization.PrivateFormat.PKCS8,
                serialization.NoEncryption(),
            )
        )
        return cert_file, key_file

    def _builder(
        self, subject: x509.Name, key: ec.EllipticCurvePublicKey | rsa.RSAPublicKey, days: tuple[int, int]
    ) -> x509.CertificateBuilder:
        now = dt.datetime.now(dt.UTC)
        return (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self._name)
            .public_key(key)
            .serial_number(x509.random_serial_number())
            .not_valid_before(now + days[0] * _DAY)
            .not_valid_after(now + days[1] * _DAY)
        )


def encrypt(key_file: Path) -> None:
    """Protect the key in a file with a passphrase."""
    key = serialization.load_pem_private_key(key_file.read_bytes(), None)
    protection = serialization.BestAvailableEncryption(b"secret")
    key_file.write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, protection)
    )


def _pem(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def tls_file(
    folder: Path,
    name: str,
    *,
    trusted: Path,
    pair: tuple[Path, Path],
    as_client: bool = True,
    server: str = "",
    client: str = "",
) -> Path:
    """A file for ``--cluster.tls-config``: both sides show ``pair`` and want to see a certificate in return.

    ``server`` and ``client`` are more lines for the two parts.
    """
    shown = f"  cert_file: {pair[0]}\n  key_file: {pair[1]}\n"
    path = folder / f"{name}.yml"
    path.write_text(
        f"tls_server_config:\n{shown}  client_ca_file: {trusted}\n"
        f"  client_auth_type: RequireAndVerifyClientCert\n{server}"
        f"tls_client_config:\n{shown if as_client else ''}  ca_file: {trusted}\n{client}"
    )
    return path
