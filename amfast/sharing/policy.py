"""Decides which members are of this node's installation, and so with which it shares alerts.

An alert pages the people of the node that holds it. So by default only members with the same configuration share, and
a node that has met another installation by accident keeps its alerts to itself.

A configuration is known by the hash of its content, which leaves out comments and layout.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from amfast.cluster.roster import INSTALLATION

FIELD: Final = "alerts"
"""A member that shares announces this field, with the value of ``INSTALLATION``."""
CONTENT: Final = "content"
"""This field has the hash of the configuration in force."""
EARLIER_MAX: Final = 7
EARLIER_US: Final = 3600 * 1_000_000
"""A replaced configuration counts for this long, and for as long as a member has it in force."""

_ANY: Final = "any"
_SAME: Final = "same"
_HASH: Final = re.compile(r"[0-9a-f]{12}")


class Policy:
    """``is_forced`` makes the node willing to share whatever the configurations are."""

    def __init__(self, *, is_forced: bool) -> None:
        self._is_forced = is_forced
        self._replaced_us: dict[str, int] = {}
        """When each earlier configuration was last in force, here or at a member."""
        self._in_force = ""

    @property
    def configurations(self) -> list[str]:
        """The hash of the configuration in force, followed by those of the earlier ones."""
        return [self._in_force, *sorted(self._replaced_us)]

    @property
    def has_earlier(self) -> bool:
        """Whether an earlier configuration still counts."""
        return bool(self._replaced_us)

    @property
    def field(self) -> str:
        """The value of :data:`FIELD` and of ``INSTALLATION`` for this node."""
        mode = _ANY if self._is_forced else _SAME
        return " ".join(["1", mode, *self.configurations])

    def recall(self, configurations: Sequence[str], now_us: int) -> None:
        """Take over the configurations of the last process, so that a restart with a new one interrupts nothing."""
        self._replaced_us = dict.fromkeys(configurations, now_us)

    def update(self, in_force: str, members: Iterable[Mapping[str, str]], now_us: int) -> None:
        """Note the hash in force, and forget earlier ones. ``members`` has the fields of the other members."""
        if self._in_force:
            self._replaced_us[self._in_force] = now_us
        self._in_force = in_force
        members = list(members)
        in_use = set(filter(_HASH.fullmatch, map(in_force_at, members)))
        own_digests = set(self.configurations)
        # A node with a new folder learns from a reloaded member what the others still have.
        for digests in map(configurations_in, members):
            if not own_digests.isdisjoint(digests):
                self._replaced_us |= dict.fromkeys(in_use.intersection(digests), now_us)
        earlier = []
        for digest, since_us in self._replaced_us.items():
            if digest == in_force:
                continue
            if digest in in_use:
                earlier.append((now_us, digest))
            elif now_us - since_us < EARLIER_US:
                earlier.append((since_us, digest))
        self._replaced_us = {digest: since_us for since_us, digest in sorted(earlier)[-EARLIER_MAX:]}

    def objection(self, fields: Mapping[str, str]) -> str:
        """Return why alerts are not shared with the member that announces ``fields``, or an empty text if they are."""
        if FIELD not in fields:
            return "it does not share alerts"
        if self.is_same_installation(fields):
            return ""
        return "its configuration differs"

    def is_same_installation(self, fields: Mapping[str, str]) -> bool:
        """Return whether the member that announces ``fields`` belongs with this node, whether or not they share."""
        are_both_forced = self._is_forced and _words(fields)[1:2] == [_ANY]
        return are_both_forced or not set(self.configurations).isdisjoint(configurations_in(fields))


def in_force_at(fields: Mapping[str, str]) -> str:
    """Return the hash of a member's configuration in force. That of Alertmanager is empty."""
    return fields.get(CONTENT, "")


def configurations_in(fields: Mapping[str, str]) -> list[str]:
    """Return the hashes of a member's configurations, also of the earlier ones. Alertmanager names none."""
    return _words(fields)[2:]


def _words(fields: Mapping[str, str]) -> list[str]:
    return fields.get(INSTALLATION, "").split()
