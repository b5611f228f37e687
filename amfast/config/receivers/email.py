"""The keys of ``email_configs``."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import ClassVar, Final

from amfast.config.addresses import HOST_PORT, HostPort
from amfast.config.containers import BlockOf, MapOf, Pairs, ValueBlockOf
from amfast.config.globals import global_of
from amfast.config.headers import canonical
from amfast.config.http import HttpConfig, OAuth2
from amfast.config.kinds import BOOL, BOOL_OR_UNSET, HTML_TEMPLATE, PATH, SECRET, TEMPLATE, TEXT, Secret
from amfast.config.mailboxes import mailboxes, sender_problem
from amfast.config.nodes import Scalar
from amfast.config.receivers.common import IntegrationBlock, default, inherited, needed, with_inherited
from amfast.config.receivers.inspection import Keys, among, is_literal, keys_at, located, text_at
from amfast.config.schema import Block, YamlCursor, key
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.tls import TlsConfig
from amfast.model.pace import Pace, Rate

_MICROSOFT_SERVERS: Final = ("smtp.office365.com", "smtp-legacy.office365.com", "smtp.office365.us")

COPY_HEADERS: Final = ("Cc", "Bcc")
"""The addresses in these headers get the mail, too."""
MIME_HEADERS: Final = ("Content-Type", "Content-Transfer-Encoding", "Mime-Version")
"""These headers describe the encoding of the body, so the configuration cannot set them."""
_MAILBOX_PORTS: Final = {"110": "POP3", "995": "POP3", "143": "IMAP", "993": "IMAP"}
_BEGINS_WITH_TLS: Final = {"465": True, "587": False, "25": False}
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
    is_mail: ClassVar = True
    default_timeout_s: ClassVar[float] = 60
    """This holds for each step before the mail itself, where a repeat is no duplicate."""
    is_retried_on_429: ClassVar = True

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

    def audience_keys(self) -> tuple[str, ...]:
        return "smarthost", "headers.To", "to", *(f"headers.{name}" for name in COPY_HEADERS)

    def audience(self) -> dict[str, object]:
        """It makes no difference whether a mailbox gets a copy, nor how it is spelt out."""
        smarthost, shown, *lists = IntegrationBlock.audience(self).values()
        mailed = {address for text in lists if text for address in _addresses(str(text))}
        only_shown = set(_addresses(str(shown or ""))) - mailed
        return {"smarthost": str(smarthost).lower(), "to": tuple(mailed), "headers.To": tuple(only_shown)}

    def destination_keys(self) -> tuple[str, ...]:
        return "smarthost", "auth_username"

    def counted(self, texts: Sequence[str]) -> Sequence[str]:
        """Hosts and mailboxes have no letter case."""
        return [text.lower() for text in texts]

    def pace(self) -> Pace:
        if self._is_microsoft:
            # Beyond these limits of a mailbox, a critical mail would wait for the next minute with all others.
            return Pace((Rate(30, 60),), concurrency=3, has_pauses=True, lends_reserve=True)
        # Postfix serves this many connections by default. It refuses no further ones, but leaves them hanging.
        return Pace(concurrency=100)

    @property
    def _is_microsoft(self) -> bool:
        return self.smarthost is not None and self.smarthost.host.lower() in _MICROSOFT_SERVERS

    def inspect(self, keys: Keys) -> None:
        _smtp_server(keys)
        if "from" in keys:
            _sender(keys["from"])
        headers: Keys = {}
        if "headers" in keys:
            headers = {name.title(): header for name, header in keys_at(keys["headers"]).items()}
        for setting in (keys["to"], *(headers[name] for name in COPY_HEADERS if name in headers)):
            _recipients(setting)
        for setting in (headers[name] for name in MIME_HEADERS if name in headers):
            setting.warn("has no effect, because this header follows from html and text")
        port = self.smarthost.port if self.smarthost else ""
        is_implicit = self.force_implicit_tls
        if is_implicit is not None and _BEGINS_WITH_TLS.get(port, is_implicit) != is_implicit:
            setting = keys.get("force_implicit_tls") or keys.get("smarthost") or keys["to"]
            begins = "does not begin" if is_implicit else "begins"
            setting.warn(f"port {port} {begins} with TLS: leave out force_implicit_tls")
        if not self.auth_username:
            for setting in among(
                keys, "auth_password", "auth_password_file", "auth_secret", "auth_secret_file"
            ):
                setting.warn("has no effect without auth_username")

    def checked(self, cursor: YamlCursor) -> EmailConfig:
        global_ = global_of(cursor)
        config = with_inherited(self, cursor, "auth_password", "smtp")
        config = with_inherited(config, cursor, "auth_secret", "smtp")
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


def _addresses(text: str) -> list[str]:
    """The addresses in a list of recipients. A template or a malformed list counts as a whole."""
    boxes, problems = mailboxes(text)
    return [text] if problems or TEMPLATE_MARK in text else [box.address.lower() for box in boxes]


def with_oauth2[T](integrations: tuple[T, ...], oauth2: OAuth2) -> tuple[T, ...]:
    """Give the token to the mails that go to the first mail server. Any other server could misuse it."""
    first_server = next(
        (config.smarthost for config in integrations if isinstance(config, EmailConfig)), None
    )

    def with_token(config: T) -> T:
        if isinstance(config, EmailConfig) and config.smarthost == first_server:
            return replace(config, oauth2=oauth2)
        return config

    return tuple(map(with_token, integrations))


def inspect_global(cursor: YamlCursor) -> None:
    """Inspect what mails inherit from ``global``."""
    keys = keys_at(cursor)
    if sender := keys.get("smtp_from"):
        _sender(sender)
        if isinstance(sender.node, Scalar) and TEMPLATE_MARK in sender.node.text:
            cursor.walk.templates.append(located(sender, sender.node, is_html=False))
    _smtp_server({name.removeprefix("smtp_"): setting for name, setting in keys.items()})


def _sender(cursor: YamlCursor) -> None:
    if is_literal(text := text_at(cursor)) and (problem := sender_problem(text)):
        cursor.warn(
            f"has to be one address, as in Alerts <alerts@example.com>, or no mail is sent: {problem}"
        )


def _recipients(cursor: YamlCursor) -> None:
    if is_literal(text := text_at(cursor)):
        _, problems = mailboxes(text)
        for problem in problems:
            cursor.warn(f"{problem}, so somebody gets no mail")


def _smtp_server(keys: Keys) -> None:
    if "hello" in keys and not re.fullmatch("[!-~]*", text_at(keys["hello"])):
        keys["hello"].warn("has to be a host name, or no mail is sent")
    if "smarthost" in keys and (
        protocol := _MAILBOX_PORTS.get(text_at(keys["smarthost"]).rpartition(":")[2])
    ):
        keys["smarthost"].warn(f"this is the port of {protocol}; mail is sent to 587, 465 or 25")
