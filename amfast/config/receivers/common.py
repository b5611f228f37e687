"""What the keys of all integrations have in common."""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from typing import ClassVar, Final, Self

from amfast.config.containers import BlockOf, ListOf, MapOf
from amfast.config.globals import global_of
from amfast.config.headers import canonical
from amfast.config.http import HttpConfig
from amfast.config.kinds import BOOL, HTML_TEMPLATE, TEMPLATE, Secret
from amfast.config.receivers.inspection import Keys
from amfast.config.receivers.service_urls import ServiceUrl, plain_url
from amfast.config.schema import Block, KeyRow, YamlCursor, key, rows_of
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.url import Url
from amfast.model.hints import Hints
from amfast.model.pace import UNPACED, Pace

HTTP_CONFIG: Final = BlockOf(lambda: HttpConfig, based=True)
OWN_HTTP: Final = "How HTTP requests are made. Replaces the global `http_config` as a whole."
_TEXT_KEYS: Final = ("text", "message", "message_text", "content")
_JSON: Final = re.compile(r"""\s*(?:\{\s*"|\{\{[^{}]*\btoJson\b[^{}]*\}\}\s*$)""")
"""A template that begins as an object does, or that is one call of ``toJson``."""
_CHAT_TIMEOUT_S: Final = 60
USER_KEYS: Final = (
    "http_config.basic_auth.username",
    "http_config.basic_auth.username_file",
    "http_config.oauth2.client_id",
)
_READER_HEADER: Final = re.compile(
    r"(?i)(?!.*(?:token|secret|passw|auth|key|sign))(?:.*[-_])?"
    r"(?:tenant|org|organi[sz]ation|team|channel|room|topic|recipient|to)s?(?:[-_]?(?:id|name))?$"
)
"""The names of headers that plainly choose who reads a message, such as ``X-Scope-OrgID``."""
_NO_AUDIENCE: Final = re.compile(r"password|^(?:http|tls)_config$|_ns$")
_AUDIENCE_WORD: Final = re.compile(
    r"(?:^|_)(?:to|cc|bcc|channel|room|chat|thread|topic|stream|user|recipient|responder|team|project|phone|number"
    r"|target|key|id)s?(?:_|$)|^(?:api_|webhook_)?url$"
)
"""Tells the templates that choose an address or recipients from those of the message, by their names."""
_BY_KIND: Final[dict[str, type[IntegrationBlock]]] = {}


# These two bases take the standard decorator, so that a kind of receiver may use either that or amfast's.
@dataclass(frozen=True, slots=True)
class IntegrationBlock(Block):
    """The configuration of one integration of a receiver. Its class declares what is true of its kind."""

    kind: ClassVar[str]
    """``webhook``, ``email`` …"""
    is_chat: ClassVar[bool] = False
    """Whether people read the messages as a chat. No other kind gets a notice."""
    is_mail: ClassVar[bool] = False
    """Whether a mail server takes the messages. It may be slow, refuses single recipients, and means its errors."""
    may_keep_incidents: ClassVar[bool] = False
    """Whether an unknown program takes the messages. It may keep an incident open until it gets a resolution."""
    kept_for_a_group: ClassVar[str] = ""
    """If the service keeps one thing for each group, which a resolution closes, this is its word for it."""
    ringing_service: ClassVar[str] = ""
    """The service's name, if it calls and escalates by itself. An acknowledgement in amfast does not stop that."""
    is_retried_on_429: ClassVar[bool] = False
    """Whether Alertmanager retries a 429 before the next flush. A new alert's retry then has no peer wait."""
    default_timeout_s: ClassVar[float] = 0
    """When a request counts as hanging and is repeated, unless ``timeout`` is set; 0 for at the next flush.

    It is short where the service merges a repeat, and long where that is a duplicate. A chat has a minute by default.
    """
    service_url: ClassVar[ServiceUrl | None] = None
    """How the service's webhooks look. Its limits then hold for every kind that posts to one."""
    notice_bytes: ClassVar[int] = 0
    """The size to which another kind has to keep a notice that it posts to this service; 0 if its own will do."""
    known_words: ClassVar[Mapping[str, tuple[str, ...]]] = {}
    """By key, the only values that the service knows. Another one gets a warning."""

    send_resolved: bool = key(BOOL, True, "Whether resolved alerts are notified.", shown=True)

    def __init_subclass__(cls) -> None:
        """Enter a class that names a kind for :func:`block_of`."""
        if "kind" in vars(cls):
            _BY_KIND[cls.kind] = cls
            if cls.is_chat and not cls.default_timeout_s:
                cls.default_timeout_s = _CHAT_TIMEOUT_S

    def used(self) -> Self:
        """The configuration for a receiver that a route names. Some values are filled in only then."""
        return self

    def audience_keys(self) -> tuple[str, ...]:
        """The keys whose values decide who reads a message: the address, and the recipients behind it.

        A key too many costs a duplicate when it is edited, and a key too few a page. So unless a kind says otherwise,
        these are all keys but switches, durations, passwords and the templates of the message.
        """
        return tuple(row.field for row in rows_of(type(self)) if _may_name_audience(row))

    def audience(self) -> dict[str, object]:
        """The values of :meth:`audience_keys`. The order of a tuple does not count."""
        return {name: value_of(self, name) for name in self.audience_keys()}

    def destination_keys(self) -> tuple[str, ...]:
        """The keys by whose values the service counts a rate. By default these are addresses and secrets."""
        return tuple(
            field.name
            for field in fields(self)
            if field.name.endswith(("_file", "http_config"))
            or isinstance(getattr(self, field.name), Secret | Url)
        )

    def counted(self, texts: Sequence[str]) -> Sequence[str]:
        """The rendered values of :meth:`destination_keys`, without what makes no difference to the service."""
        if self.pace() == UNPACED:
            return texts
        form = self.service_url
        return [
            text if (url := plain_url(text)) is None else str(form.counted_in(url) if form else url)
            for text in texts
        ]

    def pace(self) -> Pace:
        """The limits that the service documents for one destination."""
        return UNPACED

    def takes_notices(self) -> bool:
        """Whether a notice would be shown. A chat whose text is JSON is read by a program, which would refuse one."""
        return self.is_chat and not any(_JSON.match(str(getattr(self, name, ""))) for name in _TEXT_KEYS)

    def hints(self) -> Hints:
        """The keys that mend the errors of an attempt."""
        return Hints("{url}", "{url}", "title and message")

    def inspect(self, keys: Keys) -> None:
        """Warn of settings that Alertmanager accepts although they can never work."""


def _may_name_audience(row: KeyRow) -> bool:
    if isinstance(row.default, bool) or _NO_AUDIENCE.search(row.field):
        return False
    return not holds_templates(row) or _AUDIENCE_WORD.search(row.field) is not None


def holds_templates(row: KeyRow) -> bool:
    """Whether a key is a template, or a list or a map, whose items may be."""
    return row.kind in (TEMPLATE, HTML_TEMPLATE) or isinstance(row.kind, ListOf | MapOf)


def value_of(block: object, path: str) -> object:
    """The value of a key such as ``http_config.proxy_url`` or ``headers.Cc``; None if it is not set."""
    for name in path.split("."):
        block = dict(block).get(name) if isinstance(block, tuple) else getattr(block, name, None)
    return block


def header_values(config: object) -> dict[str, tuple[str, ...]]:
    """The ``values`` of an integration's HTTP headers, in the order of their names."""
    http_config: HttpConfig | None = getattr(config, "http_config", None)
    headers = (http_config and http_config.http_headers) or ()
    return dict(sorted((canonical(name), header.values) for name, header in headers if header.values))


def listed(text: str, separator: str) -> tuple[str, ...]:
    """The names in a list of recipients. A template counts as a whole."""
    names = [text] if TEMPLATE_MARK in text else text.split(separator)
    return tuple(filter(None, map(str.strip, names)))


def is_audience_key(name: str) -> bool:
    """Whether a key decides who reads the messages of any kind."""
    return any(name in block().audience_keys() for block in declared_kinds())


def declared_kinds() -> Iterable[type[IntegrationBlock]]:
    """The classes of all kinds."""
    return _BY_KIND.values()


def block_of(kind: str) -> type[IntegrationBlock]:
    """The class that declares what is true of a kind. An unknown kind has the defaults."""
    return _BY_KIND.get(kind, IntegrationBlock)


@dataclass(frozen=True, slots=True)
class HttpIntegration(IntegrationBlock):
    """The configuration of an integration that delivers over HTTP."""

    http_config: HttpConfig | None = key(HTTP_CONFIG, None, OWN_HTTP)
    """The HTTP settings, which are None until the global ones are filled in."""

    def audience(self) -> dict[str, object]:
        """A gateway, which may stand before any kind, may also choose the tenant by the user's name or a header.

        Most headers hold a token or name the sender, and their edit must send nothing again, so they count as
        credentials. But a new value in one that is named for a reader is a new reader, who would miss what fires.
        """
        readers = {name: values for name, values in header_values(self).items() if _READER_HEADER.match(name)}
        return {
            **IntegrationBlock.audience(self),
            **{name: value_of(self, name) for name in USER_KEYS},
            **{f"header {name}": values for name, values in readers.items()},
        }

    def checked(self, cursor: YamlCursor) -> Self:
        return with_http(self, cursor)


def with_http[H: HttpIntegration](config: H, cursor: YamlCursor) -> H:
    """The configuration, with the global ``http_config`` if it has none of its own."""
    http_config = config.http_config or global_of(cursor).http_config
    if http_config is not None:
        for name in http_config.references():
            cursor.cannot(f"{name} names something in a secret manager, and there is none", "http_config")
    return replace(config, http_config=http_config)


def default(name: str) -> str:
    """The template that calls one of the built-in templates."""
    return f'{{{{ template "{name}" . }}}}'


def inherited[T](cursor: YamlCursor, own_value: T | None, name: str) -> T | None:
    """The value of the receiver itself, or the global one of this name."""
    effective: T | None = own_value or getattr(global_of(cursor), name)
    return effective


def with_inherited[B: IntegrationBlock](config: B, cursor: YamlCursor, name: str, prefix: str = "") -> B:
    """The configuration, with the global secret and its file if it has neither ``name`` nor ``name_file``.

    The global keys begin with ``prefix``, by default with the kind.
    """
    keys = name, f"{name}_file"
    if any(getattr(config, key) for key in keys):
        return config
    global_ = global_of(cursor)
    return replace(config, **{key: getattr(global_, f"{prefix or config.kind}_{key}") for key in keys})


def with_secret[H: HttpIntegration](config: H, cursor: YamlCursor, name: str) -> H:
    """Inherit a secret as :func:`with_inherited` does, and report an error if there is none."""
    config = with_inherited(config, cursor, name)
    if not (getattr(config, name) or getattr(config, f"{name}_file")):
        cursor.refuse(f"needs {name} or {name}_file, here or in global as {config.kind}_{name}")
    return config


def needed[T](cursor: YamlCursor, own_value: T | None, name: str, key: str) -> T | None:
    """Look up a value as :func:`inherited` does, and report an error if there is none."""
    effective = inherited(cursor, own_value, name)
    if not effective:
        cursor.refuse(f"must be set here or as global.{name}", key)
    return effective
