"""Keeps what a receiver got as a fallback apart from what it got by a route of its own.

Say that ``chat`` has a route, and is also the fallback of ``pager``. The history has both kinds of messages under the
receiver ``chat``. An explanation files the second kind under ``chat (fallback of pager)``, so that neither is taken for
the other.
"""

from __future__ import annotations

from collections import defaultdict
from functools import cached_property
from typing import Any, Final

from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.route import Route
from amfast.model.entry_kinds import NOTIFICATIONS
from amfast.model.group_name import id_of
from amfast.model.labels import format_labels, make_labels
from amfast.model.outcome_words import AS_FALLBACK, CUT
from amfast.notify.reading.readers import ReceiverReader

_FALLBACK_OF: Final = " (fallback of "


def as_fallback(receiver: str, owner: str) -> str:
    """The name under which an explanation files what ``receiver`` got in place of ``owner``."""
    return f"{receiver}{_FALLBACK_OF}{owner})"


def is_fallback(name: tuple[str, str]) -> bool:
    """Whether a receiver and its integration are named in the role of a fallback."""
    return _FALLBACK_OF in name[0]


def as_object(name: tuple[str, str]) -> str:
    """An integration within a sentence: ``chat/slack[0]``, or ``the fallback chat/slack[0]``."""
    receiver, role, _ = name[0].partition(_FALLBACK_OF)
    return f"the fallback {receiver}/{name[1]}" if role else f"{receiver}/{name[1]}"


def as_subject(name: tuple[str, str]) -> str:
    """An integration at the beginning of a sentence. The name of a receiver keeps its case."""
    words = as_object(name)
    return words[0].upper() + words[1:] if is_fallback(name) else words


def recorded_owner(entry: Any) -> str:  # noqa: ANN401 - JSON
    """Whose fallback the receiver of an entry was, if the entry says so."""
    reason = entry.get("reason", "").removesuffix(CUT)
    return str(entry.get("fallbackFor") or reason.partition(AS_FALLBACK)[2])


class Roles:
    """Says in which role the receiver of an entry of the history was notified."""

    def __init__(self, dispatcher: Dispatcher | None) -> None:
        self._dispatcher = dispatcher
        self._owners: dict[tuple[str, str], str] = {}
        """By the id of a group and a receiver, whose fallback that receiver is; empty if nobody's."""

    def receiver_of(self, entry: Any) -> str:  # noqa: ANN401 - JSON
        """The receiver of a notification or a failed attempt, with its role; empty for other entries."""
        if entry["event"] not in NOTIFICATIONS:
            return ""
        receiver: str = entry["group"]["receiver"]["name"]
        owner = recorded_owner(entry)
        # Up to 0.6.0, only the node that has notified records the role. For the rest, the present routes have to do.
        if not owner and (entry["event"] == "failed" or entry.get("fromLog")):
            key = entry["group"]["id"], receiver
            if key not in self._owners:
                self._owners[key] = self._owner(entry["group"])
            owner = self._owners[key]
        return as_fallback(receiver, owner) if owner else receiver

    def _owner(self, group: Any) -> str:  # noqa: ANN401 - JSON
        """The entries of a fallback have the group of the receiver that has failed."""
        labels = make_labels(group["labels"])
        for route in self._routes_by_key.get(group["key"].removesuffix(f":{format_labels(labels)}"), ()):
            if self._dispatcher and id_of((route.name, route.group_values(labels))) == group["id"]:
                owner = ReceiverReader(self._dispatcher.pipeline_of(route), route.options.receiver)
                return owner.name if owner.fallback == group["receiver"]["name"] else ""
        return ""

    @cached_property
    def _routes_by_key(self) -> dict[str, list[Route]]:
        routes = defaultdict(list)
        for route in self._dispatcher.root.walk() if self._dispatcher else ():
            routes[route.key].append(route)
        return routes
