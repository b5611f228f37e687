"""Learns from the notification log what other nodes have notified, also those that have died or are Alertmanager."""

import re
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from amfast._ext.codec.pb import EntryFields
from amfast.config.types import Config
from amfast.dispatch.route import Route
from amfast.events import (
    ONLY_CHANGES_DETAILS,
    Delivered,
    GroupInfo,
    Recording,
    fallback_details,
    warning_details,
)
from amfast.matching.matcher import MatcherError, MatcherMode, parse_matcher
from amfast.notify.log.destination_details import destination_details
from amfast.notify.log.fallback_names import notified_and_owner
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import (
    ALL_LISTED_AT,
    LEFT_OUT,
    NO_RESOLUTIONS,
    WARNING,
    WARNING_CHARS_MAX,
    listed_in,
)
from amfast.notify.log.writer import Writer, writer_of
from amfast.runtime.slices import batches

EARLY_MAX: Final = 20_000
"""This many entries are held while the node joins its cluster and has no configuration yet."""
GROUPS_MAX: Final = 5_000
_LABEL: Final = re.compile(r'([^=]+)="((?:[^"\\]|\\.)*+)"(?:, |}$)')
_UNKNOWN_REASON: Final = "unknown"


class PeerNotifications:
    """Records the peers' log entries in the history, and knows the latest entry of each integration.

    ``unsigned_writer`` names the node that wrote an entry without a name at a time, as far as that is known.
    """

    def __init__(
        self, nflog: NotificationLog, recording: Recording, unsigned_writer: Callable[[int], str]
    ) -> None:
        self._nflog = nflog
        self._recording = recording
        self._unsigned_writer = unsigned_writer
        self._active_config: Callable[[], tuple[Config, Route]] | None = None
        self._early: deque[EntryFields] = deque(maxlen=EARLY_MAX)
        self._config: Config | None = None
        self._sends_resolved: dict[IntegrationName, bool] = {}
        self._routes: dict[tuple[str, str], Route] = {}
        """The routes are filed by their receiver and key."""
        self._groups: dict[tuple[bytes, str], GroupInfo] = {}
        self._latest: dict[IntegrationName, Writer] = {}
        self._notified: dict[str, None] = {}
        nflog.peer_watchers.append(self._take)

    def begin(self, active_config: Callable[[], tuple[Config, Route]]) -> Iterator[None]:
        """Process, in steps, the entries that the log has had before the first configuration became active."""
        self._active_config = active_config
        while self._early:
            self._take(self._early.popleft())
            yield
        for entries in batches(self._nflog.entries()):
            for entry in entries:
                self._note(entry)
            yield

    def follow_configuration(self) -> None:
        """Switch to the active configuration, and keep nothing of an earlier one."""
        if self._active_config is not None and self._active_config()[0] is not self._config:
            self._read(*self._active_config())

    def latest(self, integration: IntegrationName) -> Writer | None:
        """Return who last notified an integration according to peers and files, and when."""
        return self._latest.get(integration)

    def take_notified(self) -> Iterable[str]:
        """Return the receivers for which :meth:`latest` has changed since the last call."""
        notified, self._notified = self._notified, {}
        return notified

    def _take(self, entry: EntryFields) -> None:
        if self._active_config is None:
            self._early.append(entry)
        elif (noted := self._note(entry)) and (to_history := self._recording.to_history) is not None:
            writer, resolved, notes = noted
            group = self._group(entry.group_key, entry.receiver)
            sent = Delivered(
                group, entry.integration, entry.idx, _UNKNOWN_REASON, entry.firing, resolved, 1, *writer
            )
            if notes:
                sent = _with_notes(sent, notes)
            receiver, owner = notified_and_owner(entry.receiver)
            details = sent.details + destination_details(entry)
            if owner != receiver:
                details += fallback_details(owner)
            to_history(sent._replace(details=details))

    def _note(self, entry: EntryFields) -> tuple[Writer, tuple[int, ...], dict[str, str]] | None:
        """Note the latest notification, and return its writer, resolutions and notes; None if there was none."""
        self.follow_configuration()
        integration = notified_and_owner(entry.receiver)[0], entry.integration, entry.idx
        if (sends_resolved := self._sends_resolved.get(integration)) is None:
            return None
        notes = self._nflog.notes_of(entry)
        # Without send_resolved, the resolutions of a group are logged although they are not sent.
        resolved = entry.resolved if sends_resolved and NO_RESOLUTIONS not in notes else ()
        if not (entry.firing or resolved):
            return None
        writer = writer_of(entry)
        if not writer.name:
            writer = Writer(self._unsigned_writer(writer.at_ns), writer.at_ns)
        before = self._latest.get(integration)
        if before is None or before.at_ns < writer.at_ns:
            self._latest[integration] = writer
            self._notified[integration[0]] = None
        return writer, resolved, notes

    def _read(self, config: Config, root: Route) -> None:
        self._config = config
        self._groups = {}
        self._sends_resolved = {}
        for receiver in config.receivers:
            for position, integration in enumerate(receiver.integrations):
                index = sum(
                    [earlier.kind == integration.kind for earlier in receiver.integrations[:position]]
                )
                self._sends_resolved[receiver.name, integration.kind, index] = integration.send_resolved
        self._latest = {name: writer for name, writer in self._latest.items() if name in self._sends_resolved}
        self._notified = dict.fromkeys(receiver for receiver, _, _ in self._latest)
        self._routes = {(route.options.receiver, route.key): route for route in reversed(list(root.walk()))}

    def _group(self, raw_key: bytes, receiver: str) -> GroupInfo:
        group = self._groups.get((raw_key, receiver))
        if group is None:
            if len(self._groups) >= GROUPS_MAX:
                self._groups.clear()
            group = self._groups[raw_key, receiver] = self._parsed(raw_key.decode(errors="replace"), receiver)
        return group

    def _parsed(self, key: str, logged_as: str) -> GroupInfo:
        """Read the labels out of a group's key. Its route may be unknown here, if configurations differ."""
        receiver, owner = notified_and_owner(logged_as)
        end = key.find("}:{") + 1
        for _ in range(10):  # The same characters may stand in the value of a matcher.
            if not end:
                break
            if (route := self._routes.get((owner, key[:end]))) is not None:
                labels = _labels_in(key, end + 2)
                return GroupInfo(key, labels, receiver, name=(route.name, route.group_values(labels)))
            end = key.find("}:{", end) + 1
        return GroupInfo(key, group_labels_in(key), receiver, name=(key, ()))


def _with_notes(delivered: Delivered, notes: dict[str, str]) -> Delivered:
    """Take into account what the writer of an entry has noted about its message."""
    resolved = delivered.resolved
    if left_out := listed_in(notes, LEFT_OUT):
        resolved = tuple(alert for alert in resolved if alert not in left_out)
    details = b""
    if notes.get(WARNING):
        details = warning_details(notes[WARNING][:WARNING_CHARS_MAX])
    if (listed := listed_in(notes)) is None and ALL_LISTED_AT in notes:
        details += ONLY_CHANGES_DETAILS
    delivered = delivered._replace(resolved=resolved, details=details)
    return delivered if listed is None else delivered.with_only(listed)


def group_labels_in(key: str) -> dict[str, str]:
    """Read the labels out of the key of a group whose route is not known."""
    return _labels_in(key, key.find("}:{") + 3)


def _labels_in(key: str, start: int) -> dict[str, str]:
    labels = {}
    while match := _LABEL.match(key, start):
        name, value = match.groups()
        start = match.end()
        labels[name] = _unquoted(value) if "\\" in value else value
    return labels


def _unquoted(value: str) -> str:
    try:
        return parse_matcher(f'a="{value}"', MatcherMode.UTF8).value
    except MatcherError:
        return value
