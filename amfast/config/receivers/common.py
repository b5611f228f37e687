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
            one.name
            for one in fields(self)
            if one.name.endswith(("_file", "http_config"))
            or isinstance(getattr(self, one.name), Secret | Url)
        )

    def pace(self) -> Pace:
        """The limits that the service documents for one destination."""
        return UNPACED


@dataclass(frozen=True, slots=True)
class HttpIntegration(IntegrationBlock):
    """The configuration of an integration that delivers over HTTP."""

    http_config: HttpConfig | None = key(HTTP_CONFIG, None, OWN_HTTP)
    """The HTTP settings, which are None until the global ones are filled in."""

    def checked(self, place: YamlCursor) -> Self:
        return with_http(self, place)


H = TypeVar("H", bound=HttpIntegration)


def with_http(config: H, place: YamlCursor) -> H:
    """The configuration, with the global ``http_config`` if it has none of its own."""
    http_config = config.http_config or global_of(place).http_config
    for name in http_config.references() if http_config is not None else ():
        place.cannot(f"{name} names something in a secret manager, and there is none", "http_config")
    return replace(config, http_config=http_config)


def default(name: str) -> str:
    """The template that calls one of the built-in templates."""
    return f'{{{{ template "{name}" . }}}}'


def inherited(place: YamlCursor, own: T | None, name: str) -> T | None:
    """The value of the receiver itself, or the global one of this name."""
    found: T | None = own or getattr(global_of(place), name)
    return found


def with_secret(config: H, place: YamlCursor, name: str) -> H:
    """The configuration, with the global secret and its file if it has neither ``name`` nor ``name_file``.

    Reports an error if there is none of them.
    """
    file, common = f"{name}_file", global_of(place)
    if getattr(config, name) or getattr(config, file):
        return config
    found = {key: getattr(common, f"{config.kind}_{key}") for key in (name, file)}
    if not any(found.values()):
        place.refuse(f"needs {name} or {file}, here or in global as {config.kind}_{name}")
    return replace(config, **found)


def needed(place: YamlCursor, own: T | None, name: str, key: str) -> T | None:
    """Look up a value as :func:`inherited` does, and report an error if neither place has one."""
    found = inherited(place, own, name)
    if not found:
        place.refuse(f"must be set here or as global.{name}", key)
    return found
