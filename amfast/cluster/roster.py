"""The live members with the fields that each announces in its meta data.

See docs/development/gossip.md, Between amfast members.
"""

from collections.abc import Callable, Mapping
from typing import Final

from msgspec import Struct

from amfast._ext.gossip.swim import ALIVE, LEFT, SUSPECT, Core
from amfast.runtime.tasks import attempt

META_BYTES_MAX: Final = 512
"""memberlist takes no longer meta data."""

STARTED: Final = "started"
"""Every member sets this field to the time of its start, so that a restart under the same name is a change."""
INSTALLATION: Final = "installation"
"""This field has the member's configurations (``sharing/policy.py``)."""
ACCESS: Final = "access"
"""A member with access rules announces their digest in this field."""

_MARK: Final = "amfast"


class LiveMember(Struct, frozen=True):
    """A member that is alive or suspected."""

    name: str
    ip: bytes
    port: int
    fields: Mapping[str, str]
    """Alertmanager announces no fields."""


class Roster:
    """Announces the fields of this node, and knows those of the others.

    Fields may be set before :meth:`attach`. ``on_announce`` is called when a change waits to be gossiped.
    """

    def __init__(self, name: str, on_announce: Callable[[], None]) -> None:
        self.name = name
        self._on_announce = on_announce
        self._fields: dict[str, str] = {}
        self._core: Core | None = None
        self._others: dict[str, LiveMember] = {}
        self._watchers: list[Callable[[str], object]] = []
        self.has_lost_all = False
        """Whether all other members are gone, and the last of them did not leave by a regular stop."""

    @property
    def fields(self) -> Mapping[str, str]:
        """Return the fields of this node."""
        return self._fields

    def announce(self, **fields: str) -> None:
        """Set fields of this node. An empty value removes its field.

        Raises ValueError if a value has a line break, or all fields together exceed ``META_BYTES_MAX``.
        """
        merged = {name: value for name, value in (self._fields | fields).items() if value}
        meta = encode_fields(merged)
        if merged != self._fields:
            self._fields = merged
            if self._core is not None:
                self._core.set_meta(meta)
                self._on_announce()

    def others(self) -> list[LiveMember]:
        """Return the live members except this node, sorted by name."""
        return [self._others[name] for name in sorted(self._others)]

    def get(self, name: str) -> LiveMember | None:
        """Return another member if it is live."""
        return self._others.get(name)

    def watch(self, callback: Callable[[str], object]) -> None:
        """Call ``callback`` with the name of each other member that joins, goes, moves or changes its fields."""
        self._watchers.append(callback)

    def attach(self, core: Core) -> None:
        """Give the fields to a core that has not started yet."""
        self._core = core
        core.set_meta(encode_fields(self._fields))

    def refresh(self, name: str) -> None:
        """Read a member anew after the core has reported a change."""
        if self._core is None or name == self.name:
            return
        before = self._others.pop(name, None)
        entry_and_meta = self._core.member(name)
        if entry_and_meta is not None and entry_and_meta[0].state in (ALIVE, SUSPECT):
            entry, meta = entry_and_meta
            self._others[name] = LiveMember(name, entry.ip, entry.port, decode_fields(meta))
        if self._others.get(name) != before:
            has_left = entry_and_meta is not None and entry_and_meta[0].state == LEFT
            self.has_lost_all = not (self._others or has_left)
            for watcher in self._watchers:
                attempt(lambda: watcher(name))  # noqa: B023 - it is called at once


def encode_fields(fields: Mapping[str, str]) -> bytes:
    """Return the meta data for ``fields``: a mark, then one line ``name=value`` for each. Raises ValueError."""
    if any("\n" in value for value in fields.values()):
        raise ValueError("a field of the meta data must not contain a line break")
    meta = "\n".join([_MARK, *(f"{name}={value}" for name, value in sorted(fields.items()))]).encode()
    if len(meta) > META_BYTES_MAX:
        raise ValueError(f"the meta data has {len(meta)} bytes, at most {META_BYTES_MAX} are possible")
    return meta


def decode_fields(meta: bytes) -> dict[str, str]:
    """Return the fields in any meta data. That of another program has none."""
    mark, *lines = meta.decode(errors="replace").split("\n")
    if mark != _MARK:
        return {}
    pairs = (line.partition("=") for line in lines)
    return {name: value for name, _, value in pairs if value}
