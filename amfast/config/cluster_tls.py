"""Reads the file of ``--cluster.tls-config``, which protects the gossip."""

from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from amfast.config.containers import BlockOf
from amfast.config.files import read_bytes
from amfast.config.kinds import BOOL, TEXT
from amfast.config.lines import document, lines_of
from amfast.config.schema import Block, ConfigWalk, YamlCursor, is_null, key, read_block
from amfast.config.server_tls import (
    FILE,
    PEM_FILE,
    PEM_TEXT,
    VERSION,
    Pair,
    Pem,
    ServerTls,
    check_versions,
    pair_of,
)
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import ConfigError


@dataclass(frozen=True, slots=True)
class ClientTls(Block):
    """TLS settings for the connections that this node opens."""

    NOT_BUILT: ClassVar = ("ca_ref", "cert_ref", "key_ref")

    ca: Pem | None = key(PEM_TEXT, None)
    ca_file: Pem | None = key(PEM_FILE, None)
    cert: Pem | None = key(PEM_TEXT, None)
    cert_file: Pem | None = key(PEM_FILE, None)
    key_text: Pem | None = key(PEM_TEXT, None, name="key")
    key_file: Pem | None = key(PEM_FILE, None)
    server_name: str = key(TEXT, "")
    insecure_skip_verify: bool = key(BOOL, False)
    min_version: str = key(VERSION, "")
    max_version: str = key(VERSION, "")

    def checked(self, cursor: YamlCursor) -> ClientTls:
        for name, text, file in (
            ("ca", self.ca, self.ca_file),
            ("cert", self.cert, self.cert_file),
            ("key", self.key_text, self.key_file),
        ):
            if text and file:
                cursor.refuse(f"{name} and {name}_file cannot both be set", f"{name}_file")
        cert, private_key = self.cert or self.cert_file, self.key_text or self.key_file
        if cert and not private_key:
            cursor.refuse("a certificate needs its key: key_file or key")
        elif private_key and not cert:
            cursor.refuse("a key needs its certificate: cert_file or cert")
        if not _is_host_name(self.server_name):
            cursor.refuse("is not a host name", "server_name")
        check_versions(self.min_version or "TLS12", self.max_version, cursor)
        return self

    @property
    def pair(self) -> Pair | None:
        """The certificate that is shown to a server that asks for one, and its key."""
        return pair_of(self.cert_file or self.cert, self.key_file or self.key_text)

    @property
    def authorities(self) -> Pem | None:
        """The authorities whose certificates a server may have."""
        return self.ca_file or self.ca


@dataclass(frozen=True, slots=True)
class ClusterTls(Block):
    """The contents of the file of ``--cluster.tls-config``."""

    server: ServerTls = key(BlockOf(lambda: ServerTls), ServerTls(), name="tls_server_config")
    client: ClientTls = key(BlockOf(lambda: ClientTls), ClientTls(), name="tls_client_config")

    def checked(self, cursor: YamlCursor) -> ClusterTls:
        server, client = (cursor.values.get(f"tls_{side}_config") for side in ("server", "client"))
        if server is None or is_null(server):
            cursor.refuse("needs a tls_server_config")
        if client is not None and is_null(client):
            cursor.refuse("must not be null: leave it out for the defaults", "tls_client_config")
        return self


def load_cluster_tls(path: str | Path) -> ClusterTls:
    """Read the file. Certificates and keys are read later, by :meth:`Pem.read`.

    Relative file names in it start from its own folder. Raises ConfigError with one line for each problem: file, line,
    column and reason.
    """
    path = Path(path)
    root = document(read_bytes(path, "the file of --cluster.tls-config"), path.name)
    walk = ConfigWalk(MatcherMode.FALLBACK, notes={FILE: path})
    tls = read_block(ClusterTls, YamlCursor(walk, root))
    if walk.problems:
        raise ConfigError("\n".join(lines_of(path.name, walk.problems)))
    return tls


def _is_host_name(text: str) -> bool:
    try:
        text.encode("idna")
    except UnicodeError:
        return False
    return not text.startswith(".") and "\0" not in text
