"""Declares each kind of entry of the history, with the traits by which it is stored, selected, merged and counted.

A new kind takes a line in ``TRAITS`` and an event that makes it. Its sentence goes into ``programs/tool/history.py``
and ``web/ui/history/notifications.js``, and its name into ``web/ui/history/history.js``, ``web/openapi.yml`` and
docs/reference/files.md. For ``Subject.NODE`` the event is ``NodeChanged``. A kind with ``apart_ns``
needs a field ``member``, or a branch in ``_sighting`` (``history/sightings.py``).
The web UI does not show the kinds of ``ON_REQUEST``.
"""

from enum import Enum, auto
from typing import Final, NamedTuple

from amfast.model.timestamp import NS


class Subject(Enum):
    """What an entry is about, which decides what it lists."""

    CHANGE = auto()
    """Alerts began to fire or ended, and each has its time."""
    NOTIFICATION = auto()
    """An integration was given firing and resolved alerts."""
    MUTED_ALERTS = auto()
    MUTED_GROUP = auto()
    """A group was muted. An entry need not list its alerts, as for a receiver without integrations."""
    DEPARTURE = auto()
    """Alerts have left a group."""
    SILENCE = auto()
    RECEIVER = auto()
    """A receiver was told something that is of no single group. Such an entry lists no alerts."""
    NODE = auto()


class Traits(NamedTuple):
    """How the history treats the entries of a kind."""

    subject: Subject
    series: str = ""
    """The counts have such entries under this name, if there is one."""
    apart_ns: int = 0
    """If several nodes record such an event, each at its own time, these times are at most this far apart."""
    alert_time: str = ""
    """Each alert of a change has its time in this field of its JSON."""


_NOTICE_NS: Final = 300 * NS
FLUSH_NS: Final = 3600 * NS
"""A node sees a mute at its next flush of the group, which comes within this time."""

TRAITS: Final = {
    "fired": Traits(Subject.CHANGE, "fired", _NOTICE_NS, "startsAt"),
    "ended": Traits(Subject.CHANGE, "", _NOTICE_NS, "endsAt"),
    "notified": Traits(Subject.NOTIFICATION, "notified"),
    "failed": Traits(Subject.NOTIFICATION, "failed"),
    "silenced": Traits(Subject.MUTED_ALERTS, "muted", FLUSH_NS),
    "inhibited": Traits(Subject.MUTED_ALERTS, "muted", FLUSH_NS),
    "muted": Traits(Subject.MUTED_GROUP, "muted", FLUSH_NS),
    "unannounced": Traits(Subject.DEPARTURE, "", _NOTICE_NS),
    "silence": Traits(Subject.SILENCE, "", FLUSH_NS),
    "notice": Traits(Subject.RECEIVER),
    "started": Traits(Subject.NODE),
    "stopped": Traits(Subject.NODE),
    "reloaded": Traits(Subject.NODE),
    # Another member has gone, or has come after this node had settled.
    "lost": Traits(Subject.NODE, "", _NOTICE_NS),
    "joined": Traits(Subject.NODE, "", _NOTICE_NS),
    "damaged": Traits(Subject.NODE),
}


def _kinds_of(*subjects: Subject) -> tuple[str, ...]:
    return tuple([kind for kind, traits in TRAITS.items() if traits.subject in subjects])


KINDS: Final = tuple(TRAITS)
CHANGES: Final = _kinds_of(Subject.CHANGE)
NOTIFICATIONS: Final = _kinds_of(Subject.NOTIFICATION)
MUTES: Final = _kinds_of(Subject.MUTED_ALERTS)
MUTED_GROUPS: Final = _kinds_of(Subject.MUTED_GROUP)
ON_REQUEST: Final = _kinds_of(Subject.DEPARTURE)
"""Only a query that names these kinds gets them."""
OF_RECEIVERS: Final = _kinds_of(Subject.RECEIVER)
BY_ALERT: Final = _kinds_of(Subject.CHANGE, Subject.MUTED_ALERTS, Subject.MUTED_GROUP, Subject.DEPARTURE)
"""Every node makes its own entries of these kinds, each with the alerts that it saw within the same moment."""
OF_FLUSHES: Final = _kinds_of(Subject.MUTED_ALERTS, Subject.MUTED_GROUP)
"""Every node finds these at its own flushes."""
AROUND_ALERTS: Final = _kinds_of(Subject.SILENCE, Subject.NODE)
"""Entries of these kinds list no alerts. A query for some alerts has those of their time."""

TEST_REASON: Final = "test"
"""The reason of a notification of a made-up alert, which has never fired. Its labels are those of the entry's group."""

REPEAT_REASON: Final = "repeat interval elapsed"
"""The reason of a notification that says the same as the one before it."""

OVER: Final = ',"over":true'
"""The details of a mute end with this if its alerts were over when the flush came, so that it held back no page."""
