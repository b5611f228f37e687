"""What the keys of all integrations have in common."""

from __future__ import annotations

from dataclasses import dataclass, fields, replace
from typing import ClassVar, Final, Self, TypeVar

from amfast.config.containers import BlockOf
from amfast.config.globals import global_of
from amfast.config.http import HttpConfig
from amfast.config.kinds import BOOL, Secret
from amfast.config.schema import Block, YamlCursor, key
from amfast.config.url import Url
from amfast.model.pace import UNPACED, Pace

T = TypeVar("T")

HTTP_CONFIG: Final = BlockOf(lambda: HttpConfig, based=True)
OWN_HTTP: Final = "How HTTP requests are made. Replaces the global `http_config` as a whole."


# These two bases take the standard decorator, so that a kind of receiver may use either that or amfast's.
@dataclass(frozen=True, slots=True)
class IntegrationBlock(Block):
    """The configuration of one integration of a receiver."""

    kind: ClassVar[str]
    """``webhook``, ``email`` …"""

    send_resolved: bool = key(BOOL, True, "Whether resolved alerts are notified.", shown=True)

    def used(self) -> Self:
        """The configuration for a receiver that a route names. Some values are filled in only then."""
        return self

    def destination_keys(self) -> tuple[str, ...]:
        """The keys whose values name the destination. Unless a kind says otherwise, these are addresses and secrets."""
        return tuple(
            field.name
            for field in fields(self)
            if field.name.endswith(("_file", "http_config"))
            or isinstance(getattr(self, field.name), Secret | Url)
        )

    def pace(self) -> Pace:
        """The limits that the service documents for one destination."""
        return UNPACED


Integration = IntegrationBlock
"""The manual of 0.3.0 has this name, so kinds that people have written may import it."""


@dataclass(frozen=True, slots=True)
class HttpIntegration(IntegrationBlock):
    """The configuration of an integration that delivers over HTTP."""

    http_config: HttpConfig | None = key(HTTP_CONFIG, None, OWN_HTTP)
    """The HTTP settings, which are None until the global ones are filled in."""

    def checked(self, cursor: YamlCursor) -> Self:
        return with_http(self, cursor)


H = TypeVar("H", bound=HttpIntegration)


def with_http(config: H, cursor: YamlCursor) -> H:
    """The configuration, with the global ``http_config`` if it has none of its own."""
    http_config = config.http_config or global_of(cursor).http_config
    if http_config is not None:
        for name in http_config.references():
            cursor.cannot(f"{name} names something in a secret manager, and there is none", "http_config")
    return replace(config, http_config=http_config)


def default(name: str) -> str:
    """The template that calls one of the built-in templates."""
    return f'{{{{ template "{name}" . }}}}'


def inherited(cursor: YamlCursor, own_value: T | None, name: str) -> T | None:
    """The value of the receiver itself, or the global one of this name."""
    effective: T | None = own_value or getattr(global_of(cursor), name)
    return effective


def with_secret(config: H, cursor: YamlCursor, name: str) -> H:
    """The configuration, with the global secret and its file if it has neither ``name`` nor ``name_file``.

    Reports an error if there is none of them.
    """
    file = f"{name}_file"
    global_ = global_of(cursor)
    if getattr(config, name) or getattr(config, file):
        return config
    secrets = {key: getattr(global_, f"{config.kind}_{key}") for key in (name, file)}
    if not any(secrets.values()):
        cursor.refuse(f"needs {name} or {file}, here or in global as {config.kind}_{name}")
    return replace(config, **secrets)


def needed(cursor: YamlCursor, own_value: T | None, name: str, key: str) -> T | None:
    """Look up a value as :func:`inherited` does, and report an error if there is none."""
    effective = inherited(cursor, own_value, name)
    if not effective:
        cursor.refuse(f"must be set here or as global.{name}", key)
    return effective
