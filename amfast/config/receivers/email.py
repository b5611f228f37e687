"""The keys of ``email_configs``."""

from __future__ import annotations

from dataclasses import replace
from typing import ClassVar, Final, TypeVar

from amfast.config.addresses import HOST_PORT, HostPort
from amfast.config.containers import BlockOf, MapOf, Pairs, ValueBlockOf
from amfast.config.globals import global_of
from amfast.config.headers import canonical
from amfast.config.http import HttpConfig, OAuth2
from amfast.config.kinds import BOOL, BOOL_OR_UNSET, HTML_TEMPLATE, PATH, SECRET, TEMPLATE, TEXT, Secret
from amfast.config.receivers.common import IntegrationBlock, default, inherited, needed
from amfast.config.schema import Block, YamlCursor, key
from amfast.config.tls import TlsConfig
from amfast.model.dataclass import dataclass
from amfast.model.pace import Pace, Rate

T = TypeVar("T")

_MICROSOFT_SERVERS: Final = ("smtp.office365.com", "smtp-legacy.office365.com", "smtp.office365.us")

COPY_HEADERS: Final = ("Cc", "Bcc")
"""The addresses in these headers get the mail, too."""
MIME_HEADERS: Final = ("Content-Type", "Content-Transfer-Encoding", "Mime-Version")
"""These headers describe the encoding of the body, so the configuration cannot set them."""
_THREADED: Final = ("none", "daily")


@dataclass(frozen=True, slots=True)
class Threading(Block):
    """Whether a mail program shows the mails of a group as one conversation."""

    enabled: bool = key(BOOL, False, "Whether it does.")
    thread_by_date: str = key(TEXT, "", "`daily` for one conversation a day, `none` for one in all.")


@dataclass(frozen=True, slots=True)
class EmailConfig(IntegrationBlock):
    """Sends a mail through a mail server."""

    kind: ClassVar[str] = "email"

    send_resolved: bool = key(BOOL, False, "Whether resolved alerts are notified.", shown=True)
    to: str = key(TEMPLATE, "", "Who gets the mail.", required=True)
    sender: str = key(TEMPLATE, "", "Who it is from; if unset, `global.smtp_from`.", name="from")
    hello: str = key(TEXT, "", "Name with which this host greets; if unset, `global.smtp_hello`.")
    smarthost: HostPort | None = key(HOST_PORT, None, "Mail server; if unset, `global.smtp_smarthost`.")
    auth_username: str = key(TEXT, "", "User; if unset, `global.smtp_auth_username`.")
    auth_password: Secret | None = key(SECRET, None, "Password; without it and its file, the global ones.")
    auth_password_file: str = key(PATH, "", "File with the password; overrides `auth_password`.")
    auth_secret: Secret | None = key(
        SECRET, None, "CRAM-MD5 secret; without it and its file, the global ones."
    )
    auth_secret_file: str = key(PATH, "", "File with the secret; overrides `auth_secret`.")
    auth_identity: str = key(TEXT, "", "Identity; if unset, `global.smtp_auth_identity`.")
    headers: Pairs = key(MapOf(TEMPLATE), (), "More headers, or other ones. `Cc` and `Bcc` get the mail.")
    html: str = key(HTML_TEMPLATE, default("email.default.html"), "HTML part of the mail.")
    text: str = key(TEMPLATE, "", "Text part of the mail.")
    require_tls: bool | None = key(
        BOOL_OR_UNSET, None, "STARTTLS or no mail; if unset, `global.smtp_require_tls`."
    )
    tls_config: TlsConfig | None = key(
        BlockOf(lambda: TlsConfig), None, "TLS; if unset, `global.smtp_tls_config`."
    )
    force_implicit_tls: bool | None = key(
        BOOL_OR_UNSET, None, "Begin with TLS; if unset, `global.smtp_force_implicit_tls`."
    )
    threading: Threading = key(ValueBlockOf(lambda: Threading), Threading(), "Conversations.")
    oauth2: OAuth2 | None = None
    """This is no key, as Alertmanager does not know it. It comes from ``smtp_oauth2`` in ``amfast.yml``."""

    @property
    def http_config(self) -> HttpConfig | None:
        """The HTTP settings that must work for the token to be fetched, or None if there is no token."""
        oauth2 = self.oauth2
        if oauth2 is None:
            return None
        return HttpConfig(oauth2=oauth2, tls_config=oauth2.tls_config)

    def destination_keys(self) -> tuple[str, ...]:
        return "smarthost", "auth_username"

    def pace(self) -> Pace:
        if self._is_microsoft:
            # Beyond these limits of a mailbox, a critical mail would wait for the next minute with all others.
            return Pace((Rate(30, 60),), at_once=3, has_pauses=True, lends_reserve=True)
        # Postfix serves this many connections by default. It refuses no further ones, but leaves them hanging.
        return Pace(at_once=100)

    @property
    def _is_microsoft(self) -> bool:
        return self.smarthost is not None and self.smarthost.host.lower() in _MICROSOFT_SERVERS

    def checked(self, cursor: YamlCursor) -> EmailConfig:
        global_ = global_of(cursor)
        config = self
        if not (self.auth_password or self.auth_password_file):
            config = replace(
                config,
                auth_password=global_.smtp_auth_password,
                auth_password_file=global_.smtp_auth_password_file,
            )
        if not (self.auth_secret or self.auth_secret_file):
            config = replace(
                config, auth_secret=global_.smtp_auth_secret, auth_secret_file=global_.smtp_auth_secret_file
            )
        require_tls = global_.smtp_require_tls
        if self.require_tls is not None:
            require_tls = self.require_tls
        force_implicit_tls = self.force_implicit_tls
        if force_implicit_tls is None:
            force_implicit_tls = global_.smtp_force_implicit_tls
        return replace(
            config,
            sender=needed(cursor, self.sender, "smtp_from", "from") or "",
            hello=inherited(cursor, self.hello, "smtp_hello") or "",
            smarthost=needed(cursor, self.smarthost, "smtp_smarthost", "smarthost"),
            auth_username=inherited(cursor, self.auth_username, "smtp_auth_username") or "",
            auth_identity=inherited(cursor, self.auth_identity, "smtp_auth_identity") or "",
            headers=self._checked_headers(cursor),
            require_tls=require_tls,
            tls_config=self.tls_config or global_.smtp_tls_config,
            force_implicit_tls=force_implicit_tls,
        )

    def used(self) -> EmailConfig:
        """Fill in the default headers."""
        defaults = {"Subject": default("email.default.subject"), "To": self.to, "From": self.sender}
        return replace(self, headers=tuple({**defaults, **dict(self.headers)}.items()))

    def _checked_headers(self, cursor: YamlCursor) -> Pairs:
        headers: dict[str, str] = {}
        for name, text in self.headers:
            if canonical(name) in headers:
                cursor.refuse(f"the header {canonical(name)} is there twice", "headers")
            headers[canonical(name)] = text
        if self.threading.enabled:
            for name in ("References", "In-Reply-To"):
                if name in headers:
                    cursor.refuse(f"threading sets the header {name} itself", "headers")
            if self.threading.thread_by_date not in _THREADED:
                cursor.refuse("needs thread_by_date, none or daily", "threading")
        return tuple(headers.items())


def with_oauth2(integrations: tuple[T, ...], oauth2: OAuth2) -> tuple[T, ...]:
    """Give the token to the mails that go to the first mail server. Any other server could misuse it."""
    first_server = next(
        (config.smarthost for config in integrations if isinstance(config, EmailConfig)), None
    )

    def with_token(config: T) -> T:
        if isinstance(config, EmailConfig) and config.smarthost == first_server:
            return replace(config, oauth2=oauth2)
        return config

    return tuple(map(with_token, integrations))
