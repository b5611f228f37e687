from collections.abc import Callable, Iterable, Iterator
from typing import Self, final

from typing_extensions import disjoint_base

from amfast._ext.alerts.pool import Pool

SILENCE_ANCHOR: int
"""Marks the pairs that silences ask for."""
SOURCE_ANCHOR: int
"""Marks the pairs that inhibition rules ask for in their sources."""
TARGET_ANCHOR: int
"""Marks the pairs that inhibition rules ask for in their targets."""
ALL_MARKS: int
"""Selects every alert, marked or not."""

@disjoint_base
class Router:
    """The interface through which the table has rows put into groups."""

@disjoint_base
class Watcher:
    """The interface through which sharing follows the reports of a table."""

    now_us: int
    """The monotonic time at which the alerts that are being stored were received."""

@disjoint_base
class PairTest:
    """The interface through which the table asks whether label pairs are of interest."""

@final
class Table:
    """Alerts by label set, merged as they are reported, and the bytes in which they were last posted."""

    pool: Pool
    stored: int
    """The number of listed alerts. It does not include alerts that only groups still hold."""
    held: int
    """The number of rows in use, listed or not."""
    parsed_bytes: int
    """A running total of the alerts and new annotations that have come, refused ones too. It never falls."""
    ask_above_bytes: int
    """While ``parsed_bytes`` is above this, the table calls the next two. At first it never is."""
    make_room: Callable[[StoredAlert, int, int], bool] | None
    """This gets a new alert, its size in bytes and its end in ns. The table drops the alert if the answer is False."""
    may_grow: Callable[[StoredAlert, int], bool] | None
    """This gets a stored alert, and by how many bytes its new annotations are longer, which may be negative.

    If the answer is False, the alert takes the times of the report, and keeps its annotations and its URL.
    """
    forms_max: int
    """Besides the current form of an alert, the table keeps at most so many, with which it spares the parser."""
    on_forgotten: Callable[[StoredAlert], None] | None
    """The table calls this with every alert that it stops storing."""
    on_shortened: Callable[[StoredAlert], None] | None
    """The table calls this with every stored alert whose end has moved back."""
    on_heard: Callable[[StoredAlert], None] | None
    """The table calls this once with an alert that is posted and no copy. See :meth:`StoredAlert.hear_again`."""
    watcher: Watcher
    """It has to be set before the first alert is stored."""
    keeps_posted: bool
    """Whether each alert that is stored is kept for :meth:`take_posted`."""
    freed: list[int] | None
    """If this is a list, it gets the key of each routed alert whose row is freed."""
    @property
    def recent(self) -> list[StoredAlert]:
        """Gets an alert when a posted report begins, ends, shortens or prolongs it, if its sender may not repeat that.

        Such a sender is known by an alert without a generator's URL, without an end, or with an end more than
        ``repeated_within_s`` ahead.
        """
    recent_max: int
    """The list ``recent`` grows no longer than this, which is 0 at first."""
    repeated_within_s: int
    quiet_us: int
    """An episode ends when its alert has not fired for this long."""
    @property
    def set_aside(self) -> dict[int, tuple[int, int, bool]]:
        """By fingerprint, the episodes of alerts that are not stored, as in ``model/episode.py``, in microseconds."""
    all_are_sources: bool
    """Whether every alert may be a source of an inhibition rule, and not only those with a marked pair."""

    silence_pairs: PairTest | None
    """This test finds the unmarked pairs that some silence asks for."""
    target_pairs: PairTest | None
    """This test finds the unmarked pairs that the target of some inhibition rule asks for."""
    source_pairs: PairTest | None
    """This test finds the unmarked pairs that the source of some rule asks for (:attr:`StoredAlert.may_inhibit`)."""

    def __new__(cls, seed: int = 0) -> Self:
        """``seed`` (64 bit) makes the slots of the hash tables unknown to senders."""

    def __len__(self) -> int: ...
    def __iter__(self) -> Iterator[StoredAlert]:
        """Iterate over the stored alerts in the order of their fingerprints."""

    def collect(self, at_ns: int, start: int, count: int, *, only_idle: bool = False) -> tuple[int, int]:
        """Remove the alerts that were resolved by ``at_ns``, among ``count`` rows from ``start``.

        With ``only_idle``, an alert stays if a group holds it or if it was posted since. Returns where to go on (0 at
        the end) and how many alerts were removed.
        """

    def clock_set(self, step_ns: int, start: int, count: int) -> int:
        """Shift the ends that came from this node's clock, after that clock was set by the given amount.

        Handles ``count`` rows from ``start``. Returns the row to continue at, or 0 at the end.
        """

    def sweep(self, start: int, count: int) -> int:
        """Free the rows that nobody holds any more among ``count`` rows from ``start``, as after :meth:`collect`.

        Returns the row to continue at, or 0 at the end.
        """

    def fit(self) -> Iterator[None]:
        """Shrink the arrays and indexes that are mostly empty, as after a storm, in steps of milliseconds."""

    def watch(self, mark: int, added: Iterable[tuple[str, str]], removed: Iterable[tuple[str, str]]) -> None:
        """Mark label pairs, or take the mark from pairs that were added under it before."""

    def sources(self, start: int, count: int) -> tuple[int, list[StoredAlert]]:
        """Return the row to continue at (0 at the end) and the possible inhibition sources among ``count`` rows."""

    def having(self, pairs: list[tuple[str, str]], start: int, count: int) -> tuple[int, list[StoredAlert]]:
        """Find the stored alerts that have all these labels, among ``count`` rows from ``start``.

        Returns the row to continue at (0 at the end) and the alerts.
        """

    def take_news(self) -> list[StoredAlert]:
        """Return the possible inhibition sources that fired, ended or got an earlier end since the last call."""

    def take_posted(
        self,
    ) -> list[
        tuple[
            bool,
            tuple[
                dict[str, str], dict[str, str], tuple[int, int], tuple[int, int], tuple[int, int], str, bool
            ],
        ]
    ]:
        """Return the reports stored since the last call, in order: whether the alert is new, and its ``fields``."""

@final
class StoredAlert:
    """One row of the table, as it is now. The row lives at least as long as this."""

    row: int
    @property
    def fingerprint(self) -> int: ...
    @property
    def key(self) -> int:
        """A number that no other label set has; others may share the fingerprint."""

    @property
    def labels(self) -> dict[str, str]:
        """The labels, in name order."""

    @property
    def starts_at_ns(self) -> int: ...
    @property
    def ends_at_ns(self) -> int: ...
    def fields(
        self,
    ) -> tuple[dict[str, str], dict[str, str], tuple[int, int], tuple[int, int], tuple[int, int], str, bool]:
        """Labels, annotations, start, end, update (each in ns and offset in s), URL, whether the end is a timeout."""

    @property
    def episode_began_ns(self) -> int:
        """When the alert's last episode began; 0 if it has not fired."""

    @property
    def updated_at_ns(self) -> int: ...
    @property
    def lent_s(self) -> int:
        """While the alert is restored, its end is so much later than the one that was saved, rounded up."""

    @property
    def is_restored(self) -> bool:
        """Whether the alert was read from disk and has not been received since."""

    @property
    def may_inhibit(self) -> bool:
        """Whether the alert has what the sources of some rule need. This is too slow to compute for every report."""

    def forget(self) -> None:
        """Remove the alert from the store. Groups may still hold it."""

    def hear_again(self) -> None:
        """Have :attr:`Table.on_heard` called again when the alert is next posted."""

    def report_again(self) -> None:
        """Report the alert to inhibition again when it is next posted as firing, as the rules have forgotten it."""
