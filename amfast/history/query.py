"""The queries that the history answers."""

from collections.abc import Sequence
from typing import Annotated, Final, NamedTuple

from msgspec import Meta, Struct

from amfast.matching.matcher import Matcher
from amfast.model.span import Span

SHOWN: Final = 10
"""An entry shows this many alerts unless the query asks for more."""
PAGE_ALERTS_MAX: Final = 10_000
"""A page ends before the entry that would bring it beyond this many alerts."""
STEPS_MAX: Final = 500
GROUPS_MAX: Final = 250
LAST_NS: Final = (1 << 63) - 1
"""The database has no later time than this."""
IDS_A_TIME: Final = 1000
CLUSTER_ID_MIN: Final = 10**18
"""Smaller ids are the numbers of a single node's entries."""

Cursor = Annotated[str, Meta(pattern=r"\A-?[0-9]{1,19}\.[0-9]{1,31}\Z")]
"""A :class:`Position` travels as its text, because its tie does not fit 64 bits."""


class Position(NamedTuple):
    """Where an entry stands in the order of an answer, which is the same at every node of a cluster."""

    at_ns: int
    tie: int
    """This number orders entries of the same time. Records of one event that several nodes have get the same."""

    @classmethod
    def of(cls, cursor: Cursor) -> Position:
        """Read a cursor."""
        at_ns, tie = map(int, cursor.split("."))
        return cls(min(max(at_ns, 0), LAST_NS), tie)

    def __str__(self) -> str:
        """Return the opaque cursor that clients send back."""
        return f"{self.at_ns}.{self.tie}"

    @property
    def entry_id(self) -> int:
        """The id of an entry in a cluster: its microsecond and three digits for the tie, which fit 64 bits."""
        return self.at_ns // IDS_A_TIME * IDS_A_TIME + sum(divmod(self.tie, 1 << 32)) % IDS_A_TIME


class HistoryQuery(Struct, frozen=True):
    """Selects entries, the newest first. All conditions have to hold, and an empty one selects everything."""

    matchers: Sequence[Matcher] = ()
    """An entry has to concern an alert that fulfils these matchers."""
    receiver: str = ""
    """The name of the receiver has to match this regular expression."""
    group_id: str = ""
    kinds: Sequence[str] = ()
    since_ns: int = 0
    until_ns: int = LAST_NS
    before: Position | int | None = None
    """Only entries before this position are shown, or before the entry with this id."""
    limit: int = 50
    alerts: int = SHOWN
    """Each entry shows at most this many of its alerts."""
    words: Sequence[str] = ()
    """The alert that fulfils the matchers also has to have each of these texts, as in a search of firing alerts."""
    page_alerts: int = PAGE_ALERTS_MAX
    """The page may be smaller than ``PAGE_ALERTS_MAX``. Only the node that puts it together needs to know."""
    is_joined: bool = False
    """Whether entries that people read as one event become one (``runs.py``)."""


class Counting(NamedTuple):
    """Cuts a period into equal steps, and asks for each how many entries concern alerts that fulfil the matchers."""

    matchers: Sequence[Matcher]
    since_ns: int
    until_ns: int
    steps: int
    groups: Sequence[str] = ()
    """The alerts that fired are also counted for each of the groups with these ids."""
    catching_up: Sequence[Span] = ()
    """In these times the asked node learns of firings and mutes that another one has counted."""
    turns_ns: Sequence[int] = ()
    """At these times, in order, some node's record begins or ends. They cut the steps into parts."""
    words: Sequence[str] = ()
    receiver: str = ""
    """These two select as in :class:`HistoryQuery`."""

    def step_at(self, at_ns: int) -> int:
        return (at_ns - self.since_ns) * self.steps // (self.until_ns - self.since_ns)


class TooMuch(Exception):  # noqa: N818 - it stands for a response
    """Answering would take too long."""


class NoHistory(Exception):  # noqa: N818 - it stands for a response
    """The history cannot be queried, for the reason in the message."""
