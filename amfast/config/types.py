"""The configuration as the rest of the program uses it: frozen, checked, with all defaults filled in."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import ClassVar, Final, Protocol, Self

from amfast.config.containers import Pairs
from amfast.config.cursor import LocatedTemplate
from amfast.config.emit import Printed
from amfast.config.extra import Extra, ReceiverExtra
from amfast.config.globals import Global
from amfast.config.observability import EventRecorder, Tracing
from amfast.matching.matcher import Matcher
from amfast.model.hints import Hints
from amfast.model.interval import TimeInterval
from amfast.model.pace import Pace

_SECOND_NS: Final = 1_000_000_000
DEFAULT_GROUP_WAIT_NS: Final = 30 * _SECOND_NS
DEFAULT_GROUP_INTERVAL_NS: Final = 5 * 60 * _SECOND_NS
DEFAULT_REPEAT_INTERVAL_NS: Final = 4 * 3600 * _SECOND_NS

Intervals = tuple[tuple[str, tuple[TimeInterval, ...]], ...]
"""Named time intervals. A time is in one if it is in any of its alternatives."""


@dataclass(frozen=True, slots=True)
class RouteConfig:
    """A route. Values that are None are inherited (docs/development/alertmanager/notify.md, Routing).

    ``matchers`` are those of ``match``, ``match_re`` and ``matchers``, sorted.
    """

    receiver: str = ""
    group_by: tuple[str, ...] | None = None
    group_by_all: bool = False
    group_wait_ns: int | None = None
    group_interval_ns: int | None = None
    repeat_interval_ns: int | None = None
    matchers: tuple[Matcher, ...] = ()
    continue_: bool = False
    routes: tuple[RouteConfig, ...] = ()
    mute_time_intervals: tuple[str, ...] = ()
    active_time_intervals: tuple[str, ...] = ()
    labels: Pairs = ()
    """The labels that this route adds to the inherited ones. Their values are templates."""


@dataclass(frozen=True, slots=True)
class InhibitRule:
    """Alerts that inhibit others while they fire (docs/development/alertmanager/notify.md, Inhibition).

    The matchers of each side are those of its three keys. ``equal`` names the labels whose values must be equal.
    """

    source: tuple[Matcher, ...] = ()
    target: tuple[Matcher, ...] = ()
    equal: tuple[str, ...] = ()
    name: str = ""


class IntegrationConfig(Protocol):
    """What the configurations of all integrations have in common. ``IntegrationBlock`` explains each part."""

    kind: ClassVar[str]
    """``webhook``, ``email`` …"""
    is_chat: ClassVar[bool]
    kept_for_a_group: ClassVar[str]
    default_timeout_s: ClassVar[float]

    @property
    def send_resolved(self) -> bool: ...

    def used(self) -> Self: ...

    def audience_keys(self) -> tuple[str, ...]: ...

    def audience(self) -> dict[str, object]: ...

    def destination_keys(self) -> tuple[str, ...]: ...

    def counted(self, texts: Sequence[str]) -> Sequence[str]: ...

    def pace(self) -> Pace: ...

    def takes_notices(self) -> bool: ...

    def hints(self) -> Hints: ...


@dataclass(frozen=True, slots=True)
class Receiver:
    """A receiver with its integrations, in the order in which they are built.

    See docs/development/alertmanager/notify.md, Pipeline.
    """

    name: str
    labels: Pairs = ()
    """The labels sorted by name. ``name`` is always one of them."""
    integrations: tuple[IntegrationConfig, ...] = ()
    extra: ReceiverExtra = field(default_factory=ReceiverExtra)
    """What ``amfast.yml`` says about this receiver."""


def named(receiver: Receiver) -> Iterator[tuple[str, int, IntegrationConfig]]:
    """The integrations of a receiver, each with its full name and its index among those of its kind."""
    counts: Counter[str] = Counter()
    for config in receiver.integrations:
        yield f"{receiver.name}/{config.kind}[{counts[config.kind]}]", counts[config.kind], config
        counts[config.kind] += 1


@dataclass(frozen=True, slots=True)
class Config:
    """A whole configuration without errors."""

    global_: Global
    route: RouteConfig
    receivers: tuple[Receiver, ...]
    inhibit_rules: tuple[InhibitRule, ...]
    printed: Printed = field(repr=False, compare=False)
    hash: int
    """The value of ``alertmanager_config_hash``: the first six bytes of the file's MD5, little-endian."""
    hash_of_both: int
    """The same for this file and ``amfast.yml`` together. Without that file, it equals ``hash``."""
    content_digest: str = field(compare=False)
    """Files that differ only in comments and layout have the same. ``amfast.yml`` does not count."""
    files_digest: bytes = field(default=b"", repr=False, compare=False)
    """A digest of the bytes of both files, if it was read from files."""
    warnings: tuple[str, ...] = ()
    """One line each, for the log: settings that work but should be changed."""
    intervals: Intervals = ()
    templates: tuple[str, ...] = ()
    """Patterns for template files, relative to the working directory."""
    tracing: Tracing | None = None
    event_recorder: EventRecorder = field(default_factory=EventRecorder)
    unsupported: tuple[str, ...] = ()
    """One line each, with file, line and column: valid settings that amfast does not support.

    A node refuses such a configuration, but checking the file succeeds.
    """
    located_templates: tuple[LocatedTemplate, ...] = field(default=(), compare=False)
    """The templates that the files give to receivers."""
    extra: Extra = field(default_factory=Extra)
    """What ``amfast.yml`` says."""
    printed_extra: Printed | None = field(default=None, repr=False, compare=False)
    """``amfast.yml`` as it was understood, with masked secrets; None if it sets nothing."""
    extra_content_digest: str = field(default="", repr=False, compare=False)
    """The ``content_digest`` of ``amfast.yml``. It is empty if there is no such file, or one without keys."""
    notified_without_route: frozenset[str] = frozenset()
    """The receivers that keys of ``amfast.yml`` notify. They are built even if no route names them."""
    unknown_receivers: frozenset[str] = frozenset()
    """The names in ``amfast.yml`` that no receiver has."""
    orphans: tuple[tuple[str, IntegrationConfig], ...] = field(default=(), repr=False, compare=False)
    """The integrations that ``amfast.yml`` has under such names, each with its name."""

    @property
    def original(self) -> str:
        """The configuration for the status API, as it was understood, with masked secrets.

        See docs/development/alertmanager/configuration.md, Printed configuration.
        """
        return self.printed.text
