"""Keeps the current settings of ``--web.config.file``."""

import logging
import ssl
from collections.abc import Callable
from pathlib import Path
from typing import Final, NamedTuple

from amfast.config.contexts import RenewedContext, server_source
from amfast.config.files import read_bytes
from amfast.config.lines import document
from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.schema import is_null
from amfast.config.server_tls import IF_GIVEN, REQUIRED
from amfast.config.web_config import WebConfig, parse_web_config
from amfast.model.errors import AmfastError, ConfigError
from amfast.runtime.named_files import NAMED_FILES
from amfast.runtime.tls import certificates_in, subject_names
from amfast.web.message import Headers

_FILE_DESCRIPTION: Final = "the file of --web.config.file"


class Demands(NamedTuple):
    """What a handshake demands of a client's certificate."""

    client_auth: str
    authorities: frozenset[bytes]

    @property
    def verify_names(self) -> bool:
        return self.client_auth in (IF_GIVEN, REQUIRED) and bool(self.authorities)

    def are_met_by(self, earlier: Demands) -> bool:
        """Return whether every client that has passed earlier demands would pass these."""
        return not self.client_auth or (
            self.client_auth == earlier.client_auth and self.authorities >= earlier.authorities
        )


class WebSettings:
    """The settings in force. The file and the files that it names are read again at each check.

    While they are invalid, the previous settings stay in force. So a typo neither removes protection nor turns alerts
    away.
    """

    def __init__(self, path: str, log: logging.Logger) -> None:
        """Read the settings. Raises AmfastError, with a line for each mistake."""
        self._path = Path(path)
        self._log = log
        self._complaint = ""
        self._certificates: RenewedContext | None = None
        self.check_change: Callable[[WebConfig], None] = lambda _config: None
        """This raises ConfigError if a changed file must not come into force."""
        self.on_change: Callable[[], None] = lambda: None
        self.version = 0
        """This number changes whenever other settings come into force."""
        self._data = read_bytes(path, _FILE_DESCRIPTION)
        NAMED_FILES.read_ahead([str(self._path)])
        self.config = self._parse(self._data)
        self.tls = self.config.tls
        if self.tls.pair:
            self._certificates = server_source(self.tls)
        self._seen_context: ssl.SSLContext | None = None
        self._demands = Demands("", frozenset())

    @property
    def has_tls(self) -> bool:
        """Whether the server speaks TLS, which a change of the file does not change."""
        return self._certificates is not None

    @property
    def asks_credentials(self) -> bool:
        """Whether clients are asked for a password or a certificate."""
        return bool(self.config.users or self.tls.client_auth)

    def headers(self) -> Headers:
        """Return the headers that are configured for all responses."""
        return self.config.http.headers

    def poll(self) -> None:
        """Read the files again, and apply what has changed."""
        try:
            data = self._read()
            if data != self._data:
                self._take(data)
            if self._certificates is not None:
                self._certificates.get()
        except AmfastError as error:
            if str(error) != self._complaint:
                self._complaint = str(error)
                self._complain(str(error))
        else:
            self._complaint = ""

    def context(self) -> ssl.SSLContext:
        """Return the TLS context for the next connection."""
        self.poll()
        if self._certificates is None:
            raise RuntimeError("this server does not speak TLS")
        return self._certificates.last

    @property
    def demands(self) -> Demands:
        """What the present TLS context demands of clients."""
        source = self._certificates
        if source is not None and source.last is not self._seen_context:
            self._seen_context = source.last
            text = source.texts[self.tls.authorities] if self.tls.authorities else b""
            self._demands = Demands(self.tls.client_auth, certificates_in(text))
        return self._demands

    def still_admits(self, user: str | None, earlier: WebConfig) -> bool:
        """Return whether a user whom earlier settings have let in still has that password, or needs none."""
        if earlier is self.config or not self.config.users:
            return True
        before, now = (
            [hashed.reveal() for name, hashed in config.users if name == user]
            for config in (earlier, self.config)
        )
        return bool(now) and now == before

    def takes(self, connection: ssl.SSLObject) -> bool:
        """Return whether a client's certificate has one of the allowed names, if any are configured."""
        allowed = self.tls.client_allowed_sans
        return allowed is None or not subject_names(connection).isdisjoint(allowed)

    def _read(self) -> bytes:
        try:
            return NAMED_FILES.read(str(self._path))
        except OSError as error:
            raise ConfigError(f"cannot read {_FILE_DESCRIPTION} {self._path}: {error.strerror}") from None

    def _take(self, data: bytes) -> None:
        config = self._parse(data)
        self.check_change(config)
        self._check_whole(data, config)
        asked_certificates = bool(self.tls.client_auth)
        if self.has_tls and config.tls.pair:
            self._certificates = server_source(config.tls)
            self.tls = config.tls
        elif config.tls.pair or self.has_tls:
            word = "begin" if config.tls.pair else "cease"
            self._complain(f"{self._path}: to {word} to speak TLS takes a restart")
        if self.config.users and not config.users:
            self._log.warning(
                "The web server no longer asks for passwords", extra=_attrs(file=str(self._path))
            )
        if asked_certificates and not self.tls.client_auth:
            self._log.warning(
                "The web server no longer asks for certificates", extra=_attrs(file=str(self._path))
            )
        self._data = data
        self.config = config
        self.version += 1
        self.on_change()
        self._log.info("Took the changed configuration of the web server", extra=_attrs(file=str(self._path)))

    def _check_whole(self, data: bytes, config: WebConfig) -> None:
        """Raise ConfigError if a file that would end the protection looks as if only a part of it was written."""
        root = document(data, str(self._path))
        entries = root.entries if isinstance(root, Mapping) else []
        if not entries and self.config.protects:
            raise ConfigError(f"{self._path}: is empty; to be without protection takes a restart")
        if not self.config.users or config.users:
            return
        users = [
            value for key, value in entries if isinstance(key, Scalar) and key.text == "basic_auth_users"
        ]
        if is_null(users[0] if users else _last_value(root)):
            raise ConfigError(
                f"{self._path}: seems to be cut off; to be without passwords, write basic_auth_users: {{}}"
            )

    def _parse(self, data: bytes) -> WebConfig:
        config, warnings = parse_web_config(data, self._path)
        for warning in warnings:
            self._log.warning(warning)
        return config

    def _complain(self, text: str) -> None:
        for line in text.splitlines():
            self._log.error(
                "The configuration of the web server is not in force",
                extra=_attrs(file=str(self._path), err=line),
            )


def _last_value(node: Node) -> Node:
    """Return the value with which the text of a node ends, however deeply it is nested."""
    if isinstance(node, Mapping) and node.entries:
        return _last_value(node.entries[-1][1])
    if isinstance(node, Sequence) and node.items:
        return _last_value(node.items[-1])
    return node


def _attrs(**attrs: str) -> dict[str, dict[str, str]]:
    return {"attrs": attrs}
