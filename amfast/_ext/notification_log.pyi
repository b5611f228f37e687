from collections.abc import Callable, Collection
from typing import Any, Final, TypeAlias, final

from typing_extensions import disjoint_base

from amfast._ext.codec.pb import EntryFields
from amfast._ext.containers.large import LargeDict

LOGGED_INTERVALS: Final[int]
"""Repeat intervals that an entry is kept for."""
MET_NS: Final[int]
"""Entries of two nodes this close were told side by side: neither could know of the other in time."""

_Key: TypeAlias = tuple[bytes, str, str, int]
"""Group, receiver, integration and its number."""

@final
class Logged:
    """What is stored under a key."""

    entry: EntryFields
    record: bytes
    """The entry, delimited, as files and peers get it; empty if none of them could read it."""
    told_ns: int
    """When this node last told at its turn."""

    def copy(self) -> Logged: ...

def without_known(data: bytes, known: LargeDict[_Key, Logged]) -> bytes:
    """The delimited records of entries but for those that are stored under their keys, byte by byte."""

@disjoint_base
class PlainLog:
    """The entries, and the steps that each notification takes.

    A subclass has ``_compare`` for an entry that contradicts the one before, or when ends are owed.
    """

    find: Any
    """Gives what is stored under a key, None if there is nothing; counted and timed."""
    on_change: Callable[[bytes], object] | None
    """Called with the delimited record of every entry written here."""
    pending_resolved: Any
    """Ends that are owed, by key."""
    persistence: Any
    """Has everything that is stored on disk soon."""
    _logged: LargeDict[_Key, Logged]
    _left_out: dict[_Key, frozenset[int]]
    """Of entries that came since this node last asked: what the one before had as firing and they do not name."""
    _ahead_since_us: dict[_Key, int]
    """When it was seen first that an entry is from a time to come."""
    _met: set[bytes]
    """Groups of which another node told at the same moment."""
    @property
    def _retention_ns(self) -> int: ...
    def __init__(
        self,
        now_ns: Callable[[], int],
        monotonic_us: Callable[[], int],
        retention_ns: int,
        pending_resolved: Any,  # noqa: ANN401 - the subclass knows
        persistence: Any,  # noqa: ANN401 - as above
    ) -> None: ...
    def peek(self, key: _Key) -> EntryFields | None:
        """The entry of a key, if there is one; that is not counted."""

    def is_newer(self, key: _Key, seen: EntryFields | None) -> bool:
        """Whether there is another entry by now than the one that was ``seen``."""

    def left_out(self, key: _Key) -> frozenset[int]:
        """What was told to fire, and the entry does not name.

        That is what another entry had since :meth:`looked`, and what was muted when this node last looked.
        """

    def looked(self, key: _Key) -> None:
        """This node has asked, and has nothing to say."""

    def will_have_met(self, group_key: str) -> bool:
        """What :meth:`has_met` will say when it is asked next."""

    def has_met(self, group_key: str) -> bool:
        """Whether another node told of the group at the moment at which this one did, and nobody asked since."""

    def age_ns(self, key: _Key, entry: EntryFields, now_ns: int) -> int:
        """How old the entry of a key is at a time; one that a clock ahead has stamped, since that was first seen."""

    def record(
        self,
        key: _Key,
        firing: Collection[int],
        resolved: Collection[int],
        repeat_interval_ns: int,
        receiver_data: bytes = b"",
        at_turn: bool = False,
    ) -> None:
        """Note that these alert hashes were sent now; ``at_turn`` if that took but a moment since it was this node's.

        It is stamped later than the entry it replaces, even if that came from a peer whose clock is ahead. Left alone,
        as the reference leaves it, that entry would go on telling everybody of a state that is no longer the last.
        """

    def _store(self, key: _Key, entry: EntryFields, logged: Logged | None) -> Logged:
        """``logged`` is what there is under the key."""
