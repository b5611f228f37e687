"""Chooses, orders and writes silences as API version 2 shows them, straight from their records."""

from collections.abc import Collection, Iterable
from typing import final

from amfast._ext.codec.silence_records import SilenceRecord

@final
class SilenceList:
    """One answer. It shows the silences as they were when it was made, whatever changes meanwhile."""

    stored_bytes: int
    """The size of the chosen records."""
    digest: int
    """A hash of the chosen silences and their states, in any order."""
    unshowable: str | None
    """The id of a chosen silence that has several sets of matchers."""
    is_written: bool
    """Whether :meth:`portion` has returned the end of the array."""

    def __init__(
        self,
        records: Iterable[SilenceRecord],
        states: Collection[str],
        matchers: Iterable[tuple[int, str, str]],
        now_ns: int,
        ended_after_ns: int,
    ) -> None:
        """List the records that have one of the states, end after a time, and have all matchers in one set."""
    def choose(self) -> bool:
        """Go through the records of one step, and return whether that was the last."""

    def portion(self, size: int) -> bytes:
        """Return the next piece of the JSON array, of ``size`` bytes or a silence more. It is empty after the last.

        Active silences come first by their end, then pending ones by their start, then the last to have expired.
        """

def silence_json(record: SilenceRecord, now_ns: int) -> bytes | None:
    """Return one silence as a list has it, or None if it has several sets of matchers."""

def count_states(records: Iterable[SilenceRecord], now_ns: int, ended_after_ns: int) -> dict[str, int]:
    """Count by state the records that end after a time."""
