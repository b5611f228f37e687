"""Digests of an integration's settings, audience and service, which are the same on all nodes and show no secret."""

import hashlib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import Field, fields, is_dataclass
from functools import cache
from typing import Any, Final

from amfast.config.files import read_secret
from amfast.config.kinds import JoinedName, Secret
from amfast.config.receivers.common import block_of, header_values, holds_templates, value_of
from amfast.config.remembered import remembered
from amfast.config.schema import rows_of
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.types import IntegrationConfig
from amfast.config.url import Url

_HOST: Final = re.compile(r"://(?:[^/?#]*@)?([^/?#]*)")
_URL_PASSWORD: Final = re.compile(r"^(\w+://[^/?#:]*):[^/?#]*@")
_MAY_READ_RECEIVER: Final = re.compile(r"(?s)\{\{.*(?:Receiver|\btemplate\b|\bblock\b)")
_REVEALED: Final = Secret, Url
_DIGITS: Final = 8
_AUDIENCE_BYTES: Final = 6
_CREDENTIALS_BYTES: Final = 2
"""These are too few to confirm the guess of a password."""


@remembered
def settings_digest(config: IntegrationConfig) -> str:
    """Changes with any key. Those at their defaults are left out, so that a version with a new key agrees."""
    return _digest(_plain(config))


@remembered
def audience_digest(config: IntegrationConfig, receiver_name: str) -> bytes:
    """The :func:`digest_of_audience` as the file has it, for programs that lack the node's other files."""
    return digest_of_audience(config.kind, config.audience(), receiver_name)


def digest_of_audience(kind: str, values: Mapping[str, object], receiver_name: str) -> bytes:
    """Changes only with what decides who reads the messages.

    The notification log stores it, so a later version has to give the same. The name of the receiver counts only if a
    template may choose the readers by it.
    """
    audience = _as_written(values)
    name = receiver_name if any(map(_MAY_READ_RECEIVER.search, _texts_in(audience))) else ""
    return _hashed([kind, audience, name])[:_AUDIENCE_BYTES]


@remembered
def wording_digest(config: IntegrationConfig) -> str:
    """Changes with the templates of the message, which may mention people. None of them is a secret.

    Those at their defaults are left out, so that a version with a new key agrees.
    """
    audience = config.audience_keys()
    written = [
        (row.field, _plain(value))
        for row in rows_of(block_of(config.kind))
        if (value := getattr(config, row.field)) != row.default
        and row.field not in audience
        and holds_templates(row)
    ]
    return _digest(written)


@remembered
def credentials_digest(config: IntegrationConfig) -> bytes:
    """Tells apart integrations with one audience, by secrets, files and headers as written, and by a payload."""
    credentials = [_written_text(value) for value in _credentials(config)]
    credentials += map(ascii, header_values(config).items())
    return _hashed([credentials, _plain(getattr(config, "payload", None))])[:_CREDENTIALS_BYTES]


@remembered
def login_digest(config: IntegrationConfig) -> str:
    """Is the same for integrations that reach their service in the same way, and with the same credentials."""
    audience = config.audience_keys()
    keys = [row.field for row in rows_of(block_of(config.kind)) if row.field not in audience]
    credentials = [_written_text(value) for value in _credentials_at(config, keys)]
    return _hashed([credentials, _as_written(getattr(config, "http_config", None))]).hex()


def _credentials(value: object, key: str = "") -> Iterator[object]:
    """The secrets, the names of files and the passwords of URLs in a part of a configuration."""
    if isinstance(value, Secret) or (value and isinstance(value, str) and key.endswith(("_file", "files"))):
        yield value
    elif isinstance(value, Url):
        yield from filter(None, [value.password()])
    elif isinstance(value, tuple):
        for item in value:
            yield from _credentials(item, key)
    elif names := _fields(value.__class__):
        yield from _credentials_at(value, names)


def _credentials_at(block: object, keys: Iterable[str]) -> Iterator[object]:
    for key in keys:
        if (value := getattr(block, key)) or isinstance(value, _REVEALED):
            yield from _credentials(value, key)


def _fields_of(kind: type) -> Mapping[str, Field[Any]]:
    """The fields of a data class by their names; none for another class."""
    return {field.name: field for field in fields(kind)} if is_dataclass(kind) else {}


_fields: Final[Callable[[type], Mapping[str, Field[Any]]]] = cache(_fields_of)


def _as_written(value: object) -> object:
    """A value without what is unset, without the order of its lists, and without the password of a URL."""
    if isinstance(value, Mapping):
        return sorted(
            (name, written) for name, item in value.items() if item and (written := _as_written(item))
        )
    if isinstance(value, tuple):
        return sorted(map(_as_written, value), key=ascii)
    if (names := _fields(value.__class__)) and not isinstance(value, _REVEALED):
        return _as_written({name: getattr(value, name) for name in names})
    return _URL_PASSWORD.sub(r"\1@", _written_text(value)) if value else ""


def _written_text(value: object) -> str:
    while isinstance(value, JoinedName):
        value = value.written
    if isinstance(value, Secret) and value.written:
        return value.written
    return value.reveal() if isinstance(value, _REVEALED) else str(value)


def address_digest(config: IntegrationConfig) -> str:
    """The audience of an integration, whichever receiver has it."""
    return audience_digest(config, "").hex()


@remembered
def address_templates(config: IntegrationConfig) -> Sequence[str]:
    """The templates that choose where the messages go, or to whom."""
    values = [_plain(value_of(config, key)) for key in config.audience_keys()]
    return list(dict.fromkeys(text for text in _texts_in(values) if TEMPLATE_MARK in text))


def _texts_in(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _texts_in(item)


def name_digest(receiver: str, kind: str) -> str:
    """Is the same for the integrations of one kind in one receiver."""
    return _digest([receiver, kind])


def service_digest(config: IntegrationConfig) -> str:
    """Is the same for the integrations of one kind that reach the same host."""
    addresses = [
        _plain(value_of(config, key) or _address_in(getattr(config, f"{key}_file", "")))
        for key in config.audience_keys()
        if key.endswith(("url", "host"))
    ]
    # An address that is no URL, such as that of a mail server, counts as a whole.
    hosts = [_HOST.findall(str(address))[:1] or address for address in addresses]
    return _digest([config.kind, *hosts])


def _address_in(path: str) -> str:
    """The URL in a file, or else the name of the file. Only the host of a URL gets into a digest."""
    with suppress(OSError, UnicodeDecodeError):
        if path and _HOST.search(url := read_secret(path)):
            return url
    return path


def _plain(value: object) -> object:
    if isinstance(value, _REVEALED):
        return value.reveal()
    if isinstance(value, JoinedName):
        return value.written
    if known := _fields(value.__class__):
        keys = [key for key in known.values() if key.compare and getattr(value, key.name) != key.default]
        return [(key.name, _plain(getattr(value, key.name))) for key in keys]
    if isinstance(value, Mapping):
        # A payload may have numbers among its keys.
        return _plain(sorted(value.items(), key=lambda item: str(item[0])))
    if isinstance(value, tuple | list):
        return [_plain(item) for item in value]
    return value


def _digest(value: object) -> str:
    return _hashed(value).hex()[:_DIGITS]


def _hashed(value: object) -> bytes:
    return hashlib.sha256(ascii(value).encode()).digest()
