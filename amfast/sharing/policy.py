"""Decides which members are of this node's installation, and so with which it shares alerts.

An alert pages the people of the node that holds it. So by default only members with the same configuration share, and
a node that has met another installation by accident keeps its alerts to itself.

A configuration has two hashes, and one in common is enough. That of its content leaves out comments and layout. That of
the file's bytes comes first, because releases up to 0.4.0 know only this one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from amfast.cluster.roster import INSTALLATION

FIELD: Final = "alerts"
"""A member that shares announces in this field the version of the protocol, its mode, and its configurations."""
CONTENT: Final = "content"
"""This field says which of a member's hashes is that of the content in force."""
EARLIER_MAX: Final = 7
EARLIER_US: Final = 3600 * 1_000_000
"""A replaced configuration counts for this long, and for as long as a member has it in force."""

_VERSION: Final = "1"
_ANY: Final = "any"
_SAME: Final = "same"
_HASH: Final = re.compile(r"[0-9a-f]{12}")


class Policy:
    """``is_forced`` makes the node willing to share whatever the configurations are."""

    def __init__(self, *, is_forced: bool) -> None:
        self._is_forced = is_forced
        self._replaced_us: dict[str, int] = {}
        """When each earlier configuration was last in force, here or at a member."""
        self._in_force: list[str] = []

    @property
    def configurations(self) -> list[str]:
        """The hashes of the configuration in force, followed by those of the earlier ones."""
        return [*self._in_force, *sorted(self._replaced_us)]

    @property
    def has_earlier(self) -> bool:
        """Whether an earlier configuration still counts."""
        return bool(self._replaced_us)

    @property
    def field(self) -> str:
        """The value of :data:`FIELD` and of ``INSTALLATION`` for this node."""
        mode = _ANY if self._is_forced else _SAME
        return " ".join([_VERSION, mode, *self.configurations])

    def recall(self, configurations: Sequence[str], now_us: int) -> None:
        """Take over the configurations of the last process, so that a restart with a new one interrupts nothing."""
        self._replaced_us = dict.fromkeys(configurations, now_us)

    def update(
        self, of_bytes: str, members: Iterable[Mapping[str, str]], now_us: int, of_content: str = ""
    ) -> None:
        """Note the hashes in force, and forget earlier ones. ``members`` has the fields of the other members."""
        self._replaced_us |= dict.fromkeys(self._in_force, now_us)
        self._in_force = [of_bytes, of_content] if of_content else [of_bytes]
        by_member = []
        # A member is remembered by its content, as there is no room for the file of each.
        remembered_as: dict[str, set[str]] = {}
        for fields in members:
            if digests := configurations_in(fields):
                by_member.append(digests)
                content = fields.get(CONTENT, digests[0])
                for digest in (digests[0], content):
                    remembered_as.setdefault(digest, set()).add(content)
        in_use = set[str]().union(*remembered_as.values())
        own_digests = set(self.configurations)
        # A node with a new folder learns from a reloaded member what the others still have.
        for digests in by_member:
            if not own_digests.isdisjoint(digests):
                learned = (content for digest in digests for content in remembered_as.get(digest, ()))
                self._replaced_us |= dict.fromkeys(filter(_HASH.fullmatch, learned), now_us)
        earlier = []
        for digest, since_us in self._replaced_us.items():
            if digest in self._in_force:
                continue
            if digest in in_use:
                earlier.append((now_us, digest))
            elif now_us - since_us < EARLIER_US:
                earlier.append((since_us, digest))
        self._replaced_us = {digest: since_us for since_us, digest in sorted(earlier)[-EARLIER_MAX:]}

    def objection(self, fields: Mapping[str, str]) -> str:
        """Return why alerts are not shared with the member that announces ``fields``, or an empty text if they are."""
        version = fields.get(FIELD, "").partition(" ")[0]
        if not version:
            return "it does not share alerts"
        if version != _VERSION:
            return "it has another version of the protocol"
        if self.is_same_installation(fields):
            return ""
        return "its configuration differs"

    def is_same_installation(self, fields: Mapping[str, str]) -> bool:
        """Return whether the member that announces ``fields`` belongs with this node, whether or not they share."""
        are_both_forced = self._is_forced and _words(fields)[1:2] == [_ANY]
        return are_both_forced or not set(self.configurations).isdisjoint(configurations_in(fields))


def configurations_in(fields: Mapping[str, str]) -> list[str]:
    """Return the hashes of a member's configurations, beginning with that in force. Alertmanager names none."""
    return _words(fields)[2:]


def _words(fields: Mapping[str, str]) -> list[str]:
    """An earlier release names its configurations only while it shares alerts."""
    return fields.get(INSTALLATION, fields.get(FIELD, "")).split()
