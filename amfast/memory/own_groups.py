"""Finds the node's groups by the keys that they have in the notification log.

It reads the key, because an index would cost every new group time and memory.
"""

import re
from typing import Final

from amfast.dispatch.route import Route
from amfast.notify.log.log_keys import ALL_GROUPS
from amfast.read_side.queries.alert_queries import AlertQueries

_LABEL: Final = re.compile(r'([^=]*)="([^"\\]*(?:\\.[^"\\]*)*)"(?:, |\}$)')
_ESCAPE: Final = re.compile(r'\\(?:[abfnrtv"\\]|x[0-9a-f]{2}|u[0-9a-f]{4}|U00(?:0[0-9a-f]|10)[0-9a-f]{4})')
_ROUTE_END: Final = "}:{"


def _unescaped(escape: re.Match[str]) -> str:
    return escape[0].encode().decode("unicode_escape")


class OwnGroups:
    def __init__(self, queries: AlertQueries) -> None:
        self._queries = queries
        self._root: Route | None = None
        self._routes: dict[str, list[Route]] = {}
        """The routes below that root by their keys."""

    def count_alerts(self, group_key: bytes) -> int:
        """How many alerts the node has in the group of a key; 0 if it lacks the group."""
        if group_key == ALL_GROUPS:
            return 1  # A fact about a whole integration concerns every node.
        if (dispatcher := self._queries.dispatcher) is None:
            return 0
        if dispatcher.root is not self._root:
            self._root, self._routes = dispatcher.root, {}
            for route in dispatcher.root.walk():
                self._routes.setdefault(route.key, []).append(route)
        text = group_key.decode(errors="replace")
        end = 0
        while end := text.find(_ROUTE_END, end) + 1:  # A matcher may contain these characters too.
            if routes := self._routes.get(text[:end]):
                labels, at = {}, end + len(":{")
                while label := _LABEL.match(text, at):
                    name, value = label.groups()
                    labels[name], at = _ESCAPE.sub(_unescaped, value) if "\\" in value else value, label.end()
                for route in routes:
                    if (group := dispatcher.group_of(route, labels)) is not None:
                        return len(group.rows)
                break
        return 0
