"""Decides what a storm notice says, from all groups that notify its channel.

The counts of a name cover all its alerts in the channel. Counting only those that wait would call ``DatabaseDown``
resolved when db1 recovers, although db2 is still down and was announced an hour ago.

A team's templates may hide details on purpose, as in a channel that customers read. A notice uses no template, so it
writes a name, a severity or the address of the web UI only if one of the channel's own messages would show it.
"""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from typing import Final, NamedTuple, Protocol

from msgspec import Struct, field

from amfast.model.notice import Notice
from amfast.notify.decision.case import Due
from amfast.notify.log.log_keys import Key
from amfast.notify.log.storm_log import change_digest
from amfast.notify.sending import storm_text
from amfast.notify.sending.storm_text import NameState
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches

_RENDERED_UNNAMED_MAX: Final = 5000
"""The most groups with unnamed alerts that a draft renders, to learn which alert names the template shows.

The names of this many groups would already fill the largest notice.
"""
_RENDERED_OTHERS_MAX: Final = 500
"""The most groups whose messages a draft renders although they have nothing new for the notice to name."""
_RENDERED_PER_NAME_MAX: Final = 100
"""If this many rendered messages do not show an alert's name or severity, the template is taken to withhold it."""


class ChannelAlert(NamedTuple):
    """An alert that the counts of a notice include."""

    alert_hash: int
    name: str
    severity: str
    is_resolved: bool
    is_listed: bool
    """Whether the alert lists its name in the notice: it is unmuted, and was sent to the channel or is queued.

    Any other alert is only counted, under a name that another alert has listed.
    """


class ChannelGroup(NamedTuple):
    """An alert group, with the alerts that one of its integrations sends to the channel."""

    key: Key
    receiver: str
    alerts: Iterator[ChannelAlert]
    unsent: Iterator[ChannelAlert]
    """The firing alerts that are neither sent to the channel nor queued for it, such as inhibited ones."""
    shown_texts: Callable[[], Awaitable[tuple[str, str]]]
    """Renders what the channel would read in the group's own message, and the template's fixed text without alerts.

    The message is of the ``unsent`` alerts only if the group has no others.
    """


class ChannelGroups(Protocol):
    """See :class:`amfast.notify.reading.channel_groups.GroupsByChannel`."""

    async def visit(
        self, channel: bytes, waiting: Collection[Key], visitor: Callable[[ChannelGroup], Awaitable[None]], /
    ) -> bool: ...


class _NameTally(Struct):
    """The alerts of one name and severity, as sets of hashes, since two receivers may send an alert to one channel."""

    firing: set[int] = field(default_factory=set)
    resolved: set[int] = field(default_factory=set)
    unsent: set[int] = field(default_factory=set)
    """See :attr:`ChannelGroup.unsent`. They count only beside resolved alerts, which would else read as all clear."""
    digests: list[int] = field(default_factory=list)
    """A :func:`change_digest` for each of these alerts that a waiting message reports."""
    rendered: int = 0
    shows_severity: bool = False


def queued_changes(due: Due) -> dict[int, bool]:
    """The hashes of the alerts for which a message is sent, each with whether it is resolved.

    The result is empty for a message that only repeats an earlier one after ``repeat_interval``.
    """
    changes = dict.fromkeys(due.newly_firing() | due.reminders, False) | dict.fromkeys(due.missed, True)
    if resolved := due.sent_alerts.resolved:
        changes |= dict.fromkeys(due.case.record.notified.intersection(resolved), True)
    return changes


class NoticeDraft:
    """Counts the firing and resolved alerts of each alert name in one channel, and makes a notice of those counts.

    ``waiting`` has the messages that wait for the channel, and ``to_replace`` the keys of those that the notice may
    replace. ``is_unnamed(message, alert_hash, is_resolved)`` says whether a notice has yet to name that alert.
    """

    def __init__(
        self,
        waiting: Mapping[Key, Due],
        to_replace: Collection[Key],
        is_unnamed: Callable[[Due, int, bool], bool],
        external_url: str,
        clock: Clock,
    ) -> None:
        self._waiting = waiting
        self._places = {key: place for place, key in enumerate(waiting)}
        self._first_places: dict[str, int] = {}
        """By name, the place in ``waiting`` of the first message that waits for it."""
        self._to_replace = to_replace
        self._is_unnamed = is_unnamed
        self._external_url = external_url
        self._clock = clock
        self._tallies: dict[tuple[str, str], _NameTally] = defaultdict(_NameTally)
        self._listed_names: set[str] = set()
        self._unnamed: set[str] = set()
        self._shown: set[str] = set()
        """The names that a message of the channel would show."""
        self._messages = 0
        self._renderings_left = {True: _RENDERED_UNNAMED_MAX, False: _RENDERED_OTHERS_MAX}
        self._receivers: set[str] = set()
        self._linked_receivers: set[str] = set()
        """The receivers whose own messages have the link to their alerts in the web UI."""
        self._shows_address = False
        self._listed: dict[tuple[str, str], list[_NameTally]] = defaultdict(list)
        """The alerts that the notice counts, by name and severity. The severity is empty if the template hides it."""
        self._lines: list[storm_text.LineOfNames] = []
        self._notified_before: list[int] = []
        self.unnameable: set[int] = set()
        """The digests of the waiting alerts that the notice omits, as their name is withheld or they have changed."""

    @property
    def has_unnamed(self) -> bool:
        """Whether the notice would name an alert that no notice has named, or replace a message."""
        return not self._unnamed.isdisjoint(self._shown & self._listed_names)

    @property
    def has_withheld_names(self) -> bool:
        return not self._unnamed <= self._shown

    async def add(self, group: ChannelGroup) -> None:
        """Count the alerts of a group, and render its message if that may show a further name or severity."""
        due = self._waiting.get(group.key)
        changes = {} if due is None else queued_changes(due)
        present: set[tuple[str, str]] = set()
        has_unnamed = is_listed = False
        for alerts in batches(group.alerts):
            for alert in alerts:
                present.add((alert.name, alert.severity))
                tally = self._tallies[alert.name, alert.severity]
                (tally.resolved if alert.is_resolved else tally.firing).add(alert.alert_hash)
                if not alert.is_listed:
                    continue
                is_listed = True
                self._listed_names.add(alert.name)
                if due is not None and alert.alert_hash in changes:
                    place = self._places[group.key]
                    self._first_places[alert.name] = min(place, self._first_places.get(alert.name, place))
                    tally.digests.append(change_digest(alert.alert_hash, due.entry, alert.is_resolved))
                    if group.key in self._to_replace or self._is_unnamed(
                        due, alert.alert_hash, alert.is_resolved
                    ):
                        has_unnamed = True
                        self._unnamed.add(alert.name)
            await self._clock.pause()
        unsent = await self._add_unsent(group)
        present = present or unsent
        is_first_of_receiver = is_listed and group.receiver not in self._receivers
        if is_listed:
            self._receivers.add(group.receiver)
            self._messages += due is not None
        needs_rendering = is_first_of_receiver or any(map(self._needs_rendering, present))
        if needs_rendering and self._renderings_left[has_unnamed]:
            self._renderings_left[has_unnamed] -= 1
            await self._read_message(*await group.shown_texts(), present, group.receiver)

    async def _add_unsent(self, group: ChannelGroup) -> set[tuple[str, str]]:
        """Note the ``unsent`` alerts of a group, and return their names and severities."""
        present = set()
        for alerts in batches(group.unsent):
            for alert in alerts:
                present.add((alert.name, alert.severity))
                self._tallies[alert.name, alert.severity].unsent.add(alert.alert_hash)
            await self._clock.pause()
        return present

    def _needs_rendering(self, name_and_severity: tuple[str, str]) -> bool:
        """Whether to render one more message, to see if the channel's template shows an alert name and its severity.

        Rendering stops once a message has shown both, or after ``_RENDERED_PER_NAME_MAX`` messages with such an alert.
        """
        tally = self._tallies[name_and_severity]
        name, severity = name_and_severity
        is_shown = name in self._shown and (tally.shows_severity or not severity)
        return not is_shown and tally.rendered < _RENDERED_PER_NAME_MAX

    async def _read_message(
        self, text: str, fixed_text: str, present: Collection[tuple[str, str]], receiver: str
    ) -> None:
        """Note which alert names, severities and links a rendered message shows, as the notice may show only those."""
        url = self._external_url
        self._shows_address |= f"{url}/" in text or url in text.split()
        if storm_text.link(url, [receiver]) in text:
            self._linked_receivers.add(receiver)
        # Markdown may have a backslash within a name, as in ``node\_down``.
        text, fixed_text = (each.casefold().replace("\\", "") for each in (text, fixed_text))

        def is_shown(word: str) -> bool:
            """A word that the template has anyway, as in "Non-critical features", says nothing of an alert."""
            return _count_of_word(text, word.casefold()) > _count_of_word(fixed_text, word.casefold())

        for names in batches(present):
            for name, severity in names:
                tally = self._tallies[name, severity]
                tally.rendered += 1
                if is_shown(name):
                    self._shown.add(name)
                    tally.shows_severity |= is_shown(severity)
            await self._clock.pause()

    async def finish(self) -> None:
        """Make the notice's text lines, once all groups are added.

        Alerts of one name whose severities the channel's template withholds are counted together.
        """
        with_resolved = {name for (name, _), tally in self._tallies.items() if tally.resolved}
        for (name, severity), tally in self._tallies.items():
            if name in with_resolved:
                tally.firing |= tally.unsent
            if name in self._shown and name in self._listed_names and (tally.firing or tally.resolved):
                self._listed[name, severity if tally.shows_severity else ""].append(tally)
            await self._clock.pause()
        self._lines = storm_text.lines_of(
            [
                NameState(
                    severity,
                    name,
                    firing=sum(len(tally.firing) for tally in tallies),
                    resolved=sum(len(tally.resolved - tally.firing) for tally in tallies),
                    is_unnamed=name in self._unnamed,
                    place=self._first_places.get(name, 0),
                )
                for (name, severity), tallies in self._listed.items()
            ]
        )
        listed = self._digests()
        for due in self._waiting.values():
            for alert_hash, is_resolved in queued_changes(due).items():
                digest = change_digest(alert_hash, due.entry, is_resolved)
                if digest not in listed:
                    self.unnameable.add(digest)
                if not self._is_unnamed(due, alert_hash, is_resolved):
                    self._notified_before.append(digest)
            await self._clock.pause()

    def _digests(self, lines: int | None = None) -> set[int]:
        """The digests of the waiting alerts that the notice reports; with ``lines``, only in its first text lines."""
        states = (state for line in self._lines[:lines] for state in line.names)
        tallies = (tally for state in states for tally in self._listed[state.name, state.severity])
        return {digest for tally in tallies for digest in tally.digests}

    def notified(self, lines: int) -> list[int]:
        """The digests of the waiting alerts that an earlier notice or the first ``lines`` of this one have named."""
        return [*self._digests(lines), *self._notified_before]

    def replaced(self, lines: int | None = None) -> list[Due]:
        """The waiting messages that need not be sent any more, because the notice reports all their alerts as resolved.

        With ``lines``, only so many text lines of the notice are taken to have reached the channel.
        """
        digests = self._digests(lines)
        return [
            due
            for key, due in self._waiting.items()
            if key in self._to_replace
            and digests.issuperset(change_digest(ended, due.entry, is_resolved=True) for ended in due.missed)
        ]

    def notice(self) -> Notice:
        lines = [line.text for line in self._lines]
        if replaced := {ended for due in self.replaced() for ended in due.missed}:
            lines.append(storm_text.replacement_line(len(replaced)))
        receivers = self._receivers if self._receivers <= self._linked_receivers else ()
        link = storm_text.link(self._external_url, receivers) if self._shows_address else ""
        return Notice(storm_text.headline(self._messages), lines, link)


def _count_of_word(text: str, word: str) -> int:
    """How often a text has a word that is not part of a longer one, as the severity ``page`` is of ``homepage``.

    Only ASCII letters and digits join words, because Chinese is written without spaces.
    """
    count = 0
    start = text.find(word) if word else -1
    while start >= 0:
        neighbours = text[max(start - 1, 0) : start] + text[start + len(word) : start + len(word) + 1]
        count += not any(char.isascii() and char.isalnum() for char in neighbours)
        start = text.find(word, start + 1)
    return count
