"""A group of alerts, and the steps of its flushes in which nothing is waited for."""

from collections.abc import Callable, Generator
from typing import Any, final

from typing_extensions import disjoint_base

from amfast._ext.alerts.grouping import Members, Places
from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.flush import Flush, SentFlush

@final
class Sent:
    """A flush under way for which no task waits."""

    flush: Flush
    snapshot: Snapshot
    outcome: SentFlush

@final
class GroupRoute:
    """What the groups of one route have in common."""

    route: Any
    pipeline: Any
    context: Any
    has_receivers: bool
    renders_labels: bool

    def __init__(
        self,
        route: object,
        pipeline: object,
        context: object,
        places: Places,
        make_tail: Callable[[Members], bytes | Generator[None, None, bytes]],
        make_alert: Callable[..., object],
    ) -> None:
        """``make_tail`` is for :class:`Members`."""

@disjoint_base
class PlainGroup:
    """Flushes its alerts when its timer says so, and sets the timer of the next flush.

    A subclass has the rest: what to do if a flush has to wait (``_finish_in_task``), whether it need not be made
    (``_is_cached``), and what is logged and recorded of it.
    """

    _way: GroupRoute
    route: Any
    pipeline: Any
    _context: Any
    values: tuple[str, ...]
    """What ``Route.group_values`` says of every alert here."""
    members: Members
    slot: int
    """Where it is in the list of all groups."""
    due_us: int | None
    """Monotonic time of the next flush, once it is set."""
    flushed_us: int | None
    """Monotonic time at which the last flush began."""
    _beat_us: int
    """A time at which it was or would have been due; neither a start nor what delays a flush changes the beat.

    So the nodes of a cluster stay in step, and their turns apart. Only one whose turn met that of another takes up the
    beat of that turn: nodes that are out of step by the difference of their waits would else meet again each time.
    """
    _flushing: Any
    """The flush under way: :class:`Sent`, or what the subclass waits for."""
    _cache: Any
    """What the last flush went by, if it had nothing to say."""
    _cache_version: int
    """That of the members in that flush."""
    _flushes: int
    _is_late: bool
    """Whether the flush under way was cancelled because it had not ended at its deadline."""
    _has_waited: bool
    """Whether the wait for its first flush was over under an earlier configuration."""
    _tick_missed: bool
    _is_halted: bool
    _is_cut_off: bool
    _has_failed: bool
    """Whether the last flush failed: what is wrong may be what a reload mends."""
    _owed: frozenset[int]
    """The hashes of alerts here that are over, and muted, so that their end is told later."""
    _began_us: int
    """Monotonic time at which the last flush began, or the one that was cut off and that it is made in place of."""

    def __init__(self, way: GroupRoute, values: tuple[str, ...], first_starts_ns: int) -> None: ...
    @property
    def labels(self) -> dict[str, str]:
        """What the group is named by."""

    @property
    def key(self) -> str:
        """What the log calls the group (docs/alertmanager/notify.md, Groups)."""

    @property
    def is_flushing(self) -> bool:
        """Whether a flush is under way."""

    def start(self, now_ns: int, now_us: int) -> None:
        """Set the timer of the first flush, at a wall and a monotonic time. Alerts that join never shorten the wait.

        If the first alert has fired for longer than ``group_wait``, the flush is due at once.
        """

    def tick(self) -> None:
        """Flush, and set the timer of the next flush.

        What has nothing to say, as nearly always, has ended after this; the rest is seen to when an answer comes, or by
        a task.
        """

    def put_off_s(self, has_met: Callable[[str], bool]) -> float:
        """How much later than due it flushes next, out of the way of another node's turn."""

    def due_after(self, began_us: int) -> int:
        """When the flush is due that follows one which begins then."""

    def _limit_us(self) -> int:
        """How long a flush may take."""

    def _flush_at(self, now_ns: int, deadline_us: int) -> Flush: ...
    def _go_on(self, outcome: object) -> None:
        """What was sent has been answered, or is to be waited for."""

    def _keep_cache(self, flush: Flush, snapshot: Snapshot) -> None:
        """Know what the flush went by, if it had nothing to say, and all alerts fired."""

    def _forget_ended(self, snapshot: Snapshot, owed: frozenset[int], is_recorded: bool) -> None:
        """What is over goes, unless it was updated meanwhile, or its end is owed to somebody."""

    def _end_flush(self) -> None: ...
