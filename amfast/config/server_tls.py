"""The keys of ``tls_server_config``: a server's certificates, and what it requires of clients.

The files of ``--cluster.tls-config`` and ``--web.config.file`` both have this section.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from amfast.config.containers import TEXTS_OR_UNSET, ListOf
from amfast.config.files import shown_name
from amfast.config.kinds import BOOL, TEXT, Secret
from amfast.config.schema import Block, Kind, YamlCursor, key
from amfast.model.errors import ConfigError
from amfast.runtime.named_files import NAMED_FILES

PEM_BYTES_MAX: Final = 1 << 20
FILE: Final = "file"
"""The key in ``ConfigWalk.notes`` of the path of the file."""

ASKED: Final = "asked"
"""A client may send a certificate, which is not verified."""
ANY: Final = "any"
"""A client must send a certificate, which is not verified."""
IF_GIVEN: Final = "if given"
REQUIRED: Final = "required"


@dataclass(frozen=True, slots=True)
class Pem:
    """Certificates or a key, either in the configuration (``text``) or in a file (``path``)."""

    where: str
    """File, line, column and key: the beginning of an error."""
    path: Path | None = None
    text: Secret | None = None

    def read(self) -> bytes:
        """The present PEM text. Raises ConfigError."""
        if self.path is None:
            return self.text.reveal().encode() if self.text is not None else b""
        try:
            data = NAMED_FILES.read(str(self.path), may_wait=True)
        except OSError as error:
            raise ConfigError(
                f"{self.where}: cannot read {shown_name(self.path)}: {error.strerror or error}"
            ) from None
        if len(data) > PEM_BYTES_MAX:
            raise ConfigError(f"{self.where}: {self.path} is larger than {PEM_BYTES_MAX >> 20} MiB")
        return data


Pair = tuple[Pem, Pem]
"""A certificate, followed by those between it and an authority, and its key."""


class _Pem(Kind["Pem | None"]):
    """PEM text, or the name of a file with it. An empty one counts as missing."""

    def __init__(self, *, in_file: bool) -> None:
        super().__init__(None)
        self._in_file = in_file

    def read(self, cursor: YamlCursor) -> Pem | None:
        text = TEXT.read(cursor)
        if not text:
            return None
        file: Path = cursor.walk.notes[FILE]
        where = f"{file.name}:{cursor.node.line}:{cursor.node.column}: {cursor.path}"
        if not self._in_file:
            return Pem(where, text=Secret(text))
        if "\0" in text:
            cursor.refuse("a file name cannot hold a NUL character")
        return Pem(where, path=file.parent / text)


class _Word(Kind[str]):
    """One of several words, each with its value."""

    null_is_absent = True

    def __init__(self, description: str, words: Mapping[str, str] | Iterable[str]) -> None:
        super().__init__("")
        self._description = description
        if isinstance(words, Mapping):
            self._words = words
        else:
            self._words = {word: word for word in words}

    def read(self, cursor: YamlCursor) -> str:
        text = TEXT.read(cursor)
        if text not in self._words:
            cursor.refuse(f"unknown {self._description} {text[:40]!r}, known are {', '.join(self._words)}")
        return self._words.get(text, "")


class _ClientAuth(_Word):
    """What clients must send. An empty text counts as a missing key."""

    def read(self, cursor: YamlCursor) -> str:
        return super().read(cursor) if TEXT.read(cursor) else ""


PEM_TEXT: Final = _Pem(in_file=False)
PEM_FILE: Final = _Pem(in_file=True)
VERSION: Final = _Word("TLS version", ("TLS10", "TLS11", "TLS12", "TLS13"))
_CLIENT_AUTH: Final = _ClientAuth(
    "client_auth_type",
    {
        "NoClientCert": "",
        "RequestClientCert": ASKED,
        "RequireAnyClientCert": ANY,
        "RequireClientCert": ANY,
        "VerifyClientCertIfGiven": IF_GIVEN,
        "RequireAndVerifyClientCert": REQUIRED,
    },
)
_SUITE: Final = _Word(
    "cipher suite",
    {
        **dict.fromkeys(
            ("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"), ""
        ),
        "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA": "ECDHE-ECDSA-AES128-SHA",
        "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA": "ECDHE-ECDSA-AES256-SHA",
        "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA": "ECDHE-RSA-AES128-SHA",
        "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA": "ECDHE-RSA-AES256-SHA",
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256": "ECDHE-ECDSA-AES128-GCM-SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384": "ECDHE-ECDSA-AES256-GCM-SHA384",
        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256": "ECDHE-RSA-AES128-GCM-SHA256",
        "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384": "ECDHE-RSA-AES256-GCM-SHA384",
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256": "ECDHE-ECDSA-CHACHA20-POLY1305",
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256": "ECDHE-RSA-CHACHA20-POLY1305",
    },
)
"""OpenSSL's names of the cipher suites up to TLS 1.2. Those of TLS 1.3 are always on, as in Go."""
_CURVE: Final = _Word(
    "curve",
    {"CurveP256": "prime256v1", "CurveP384": "secp384r1", "CurveP521": "secp521r1", "X25519": "X25519"},
)


@dataclass(frozen=True, slots=True)
class ServerTls(Block):
    """TLS for accepted connections. A file counts before a text in the configuration."""

    cert: Pem | None = key(PEM_TEXT, None)
    cert_file: Pem | None = key(PEM_FILE, None)
    key_text: Pem | None = key(PEM_TEXT, None, name="key")
    key_file: Pem | None = key(PEM_FILE, None)
    client_ca: Pem | None = key(PEM_TEXT, None)
    client_ca_file: Pem | None = key(PEM_FILE, None)
    client_auth: str = key(_CLIENT_AUTH, "", name="client_auth_type")
    """:data:`ASKED`, :data:`ANY`, :data:`IF_GIVEN`, :data:`REQUIRED`, or empty for no client certificates."""
    client_allowed_sans: tuple[str, ...] | None = key(TEXTS_OR_UNSET, None)
    cipher_suites: tuple[str, ...] = key(ListOf(_SUITE), ())
    """The suites by OpenSSL's names. A suite of TLS 1.3 has an empty name."""
    curve_preferences: tuple[str, ...] = key(ListOf(_CURVE), ())
    """The curves by OpenSSL's names."""
    min_version: str = key(VERSION, "")
    max_version: str = key(VERSION, "")
    prefer_server_cipher_suites: bool = key(BOOL, True)

    def checked(self, cursor: YamlCursor) -> ServerTls:
        if not (self.cert or self.cert_file):
            cursor.refuse("needs a certificate: cert_file or cert")
        if not (self.key_text or self.key_file):
            cursor.refuse("needs the key of its certificate: key_file or key")
        if not self.client_auth:
            for name in ("client_ca", "client_ca_file", "client_allowed_sans"):
                if getattr(self, name) is not None:
                    cursor.refuse("has no effect unless client_auth_type asks for certificates", name)
        if self.client_allowed_sans == ():
            cursor.refuse(
                "an empty list lets nobody in: leave it out, or name who may connect", "client_allowed_sans"
            )
        check_versions(self.min_version or "TLS12", self.max_version, cursor)
        if self.only_tls13_suites and self.max_version and self.max_version != "TLS13":
            cursor.refuse(
                f"none of the suites can be used up to max_version {self.max_version}", "cipher_suites"
            )
        return self

    @property
    def pair(self) -> Pair | None:
        """The certificate of the server, and its key."""
        return pair_of(self.cert_file or self.cert, self.key_file or self.key_text)

    @property
    def authorities(self) -> Pem | None:
        """The authorities whose certificates clients may have."""
        return self.client_ca_file or self.client_ca

    @property
    def keeps_strangers_out(self) -> bool:
        """Whether clients need more than any certificate of a public authority, which everybody can get."""
        return self.client_auth == REQUIRED and bool(self.authorities or self.client_allowed_sans)

    @property
    def only_tls13_suites(self) -> bool:
        """Whether suites were chosen, but none for TLS 1.2 or older."""
        return bool(self.cipher_suites) and not any(self.cipher_suites)


def pair_of(cert: Pem | None, private_key: Pem | None) -> Pair | None:
    if cert and private_key:
        return cert, private_key
    return None


def check_versions(lowest: str, highest: str, cursor: YamlCursor) -> None:
    """Report a highest version that is below the lowest. An empty version means any."""
    if highest and highest < lowest:
        cursor.refuse(f"is below min_version, which is {lowest}", "max_version")
