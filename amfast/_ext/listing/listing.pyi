from collections.abc import Callable, Collection
from typing import Protocol, Self, final

from amfast._ext.alerts.grouping import Members, Places
from amfast._ext.alerts.table import Table
from amfast._ext.listing.text_search import TextSearch
from amfast._ext.matching.pair_cache import CandidatePairs, Condition

class _Mutes(Protocol):
    """What a listing asks about muting. Answers may depend on the labels and on the versions, not on time."""

    @property
    def silences_version(self) -> int: ...
    @property
    def silences_everywhere(self) -> bool | CandidatePairs:
        """Whether alerts without a marked pair have to be asked about, too: all, or those with a wanted one."""

    @property
    def rules_version(self) -> int: ...
    @property
    def rules_everywhere(self) -> bool | CandidatePairs: ...
    def matching(self, labels: dict[str, str], key: int, /) -> tuple[str, ...] | None:
        """The silences that match, active or not; None if it has to be asked again, after others have had a turn.

        ``key`` is the ``StoredAlert.key`` of the labels.
        """

    @property
    def silences_in_force(self) -> dict[str, bool]:
        """What is known of :meth:`active` by id. Summaries read it and add to it."""

    def active(self, silence_ids: tuple[str, ...], /) -> tuple[str, ...]:
        """Those that are active now."""

    def is_target(self, labels: dict[str, str], /) -> bool:
        """Whether the rules may mute such an alert at all. The answer is kept until the table's marks change."""

    def inhibiting(self, labels: dict[str, str], key: int, row: int, /) -> tuple[str, ...] | None:
        """What inhibits an alert; None as for :meth:`matching`.

        Whoever answers calls :func:`ask_rules_again` with the row when it may be another.
        """
    def status_json(
        self, silenced_by: tuple[str, ...], inhibited_by: tuple[str, ...], muted_by: tuple[str, ...], /
    ) -> bytes: ...
    def receivers_json(self, names: tuple[str, ...], /) -> bytes: ...

def ask_rules_again(table: Table, rows: Collection[int]) -> None:
    """Have listings ask anew what inhibits these alerts. Rows that have come to hold others do no harm."""

@final
class Listing:
    """One listing under way (docs/alertmanager/api.md, Listing alerts)."""

    is_done: bool
    is_tagging: bool
    """Nothing is written then: portions are empty, and ``tag`` is made of what would be in them."""
    is_looking: bool
    """Conditions are being asked about all alerts, before anything is written. They may raise something; go on then."""
    tag: int
    """Another one when the list says something else. Another process has others for the same."""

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
    ) -> Self:
        """All ``words`` have to occur in the labels or annotations of an alert."""

    def alerts(self) -> bytes:
        """The next portion of the list of alerts; it may be empty before the end."""

    def set_groups(self, groups: list[Members]) -> None:
        """The groups to list, in this order."""

    def in_groups(self) -> bytes:
        """The next portion of the list of groups; it may be empty before the end."""

    def count(self) -> tuple[int, int] | None:
        """Count the firing alerts in groups that are not muted, and those that are.

        Returns None after a step that has not finished; the caller then calls again.
        """

    def count_in(self, group: Members) -> tuple[int, int] | None:
        """Count as :meth:`count` does, in one group. The listing must not be used for anything else."""
