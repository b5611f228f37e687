from collections.abc import Callable, Collection
from typing import Protocol, Self, final

from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.table import Table
from amfast._ext.listing.text_search import TextSearch
from amfast._ext.matching.pair_cache import CandidatePairs, Condition

class _Matcher(Protocol):
    """Finds what mutes an alert, whose ``StoredAlert.key`` is ``key``. None ends the step, and the next asks again."""

    def matching(self, labels: dict[str, str], key: int, /) -> tuple[str, ...] | None:
        """The silences that match, active or not."""

    def inhibiting(
        self, labels: dict[str, str], key: int, row: int, began_ns: int, /
    ) -> tuple[str, ...] | None:
        """What inhibits an alert. :func:`ask_rules_again` is to be called with the row when that may change.

        ``began_ns`` is the later one of the alert's start and that of its episode.
        """

class _Searches(_Matcher, Protocol):
    @property
    def unknown(self) -> set[int]:
        """The answers for these keys are incomplete, and are not cached. It is always the same set."""

class _Mutes(_Matcher, Protocol):
    """What a listing asks about muting. Answers may depend on the labels and on the versions, not on time."""

    def refresh_silences(self) -> int:
        """Catch up with the silences, and return their version."""

    @property
    def silences_everywhere(self) -> bool | CandidatePairs:
        """Whether alerts without a marked pair have to be asked about, too: all, or those with a candidate pair."""

    def refresh_rules(self) -> int:
        """Catch up with the rules, and return their version."""

    @property
    def rules_everywhere(self) -> bool | CandidatePairs: ...
    @property
    def silences_in_force(self) -> dict[str, int]:
        """A cache by silence id, which summaries read and extend."""

    def are_acknowledgements(self, silence_ids: tuple[str, ...], /) -> bool: ...
    def active(self, silence_ids: tuple[str, ...], /) -> tuple[str, ...]:
        """Return those of the silences that are active now."""

    def is_target(self, labels: dict[str, str], /) -> bool:
        """Return whether any rule may mute such an alert. The answer is cached until the table's marks change."""

    def status_json(
        self,
        silenced_by: tuple[str, ...],
        inhibited_by: tuple[str, ...],
        muted_by: tuple[str, ...],
        is_known: bool = True,
        /,
    ) -> bytes: ...
    def receivers_json(self, names: tuple[str, ...], /) -> bytes: ...

def ask_rules_again(table: Table, rows: Collection[int]) -> None:
    """Invalidate the cached inhibitors of these rows. It does no harm if a row has been reused meanwhile."""

@final
class Listing:
    """One listing under way (docs/development/alertmanager/api.md, Listing alerts)."""

    is_done: bool
    is_tagging: bool
    """Whether the listing only computes ``tag`` from what it would write, and returns empty portions."""
    tag: int
    """A hash that changes with the content of the list. It is only comparable within one process."""

    def __new__(
        cls,
        places: Places,
        mutes: _Mutes,
        tests: list[Condition],
        *,
        active: bool,
        silenced: bool,
        inhibited: bool,
        takes_receivers: Callable[[Collection[str]], bool] | None,
        now_ns: int,
        words: list[TextSearch] | None = None,
        searches: _Searches | None = None,
        acknowledged: bool | None = None,
    ) -> Self:
        """All ``words`` have to occur in the labels or annotations of an alert.

        Without ``acknowledged``, alerts that only acknowledgements silence go with the other silenced ones.
        """

    def alerts(self) -> bytes:
        """Return the next portion of the list of alerts. It may be empty before the end."""

    def set_groups(self, groups: list[GroupRows]) -> None:
        """Set the groups to list, in this order."""

    def in_groups(self) -> bytes:
        """Return the next portion of the list of groups. It may be empty before the end."""

    def count(self) -> tuple[int, int, int] | None:
        """Count the firing alerts in groups that are not muted, those that are, and those for which it is unknown.

        Returns None after a step that has not finished; the caller then calls again.
        """

    def count_in(self, group: GroupRows) -> tuple[int, int, int] | None:
        """Count as :meth:`count` does, in one group. The listing must not be used for anything else."""
