"""Records in the history why alerts have resolved before they were notified as firing.

The first flush that finds an alert resolved determines the cause. It does so before delivery, because its notification
replaces the entry that shows what the receiver knew. It records the cause only after the peer wait, because a peer's
notification may have been in flight.
"""

from collections import defaultdict
from collections.abc import Callable, Generator, Sequence
from itertools import compress

from msgspec import Struct

from amfast.events import Recording, Unannounced
from amfast.model.flush_alerts import Alerts
from amfast.model.unannounced import GroupWaits, Hindrance, WhyUnannounced
from amfast.notify.decision.case import Case, View
from amfast.notify.log.record import united
from amfast.runtime.slices import STEP_ITEMS


class Announced(Struct, frozen=True):
    """What one integration was notified of for a group."""

    hashes: frozenset[int]
    """The alerts that were notified as firing, or are undelivered."""
    logged_ns: int
    """The time of the integration's entry in the notification log; 0 if there is none."""
    logged_firing: Sequence[int]
    send_resolved: bool

    def covers(self, resolved: Sequence[int]) -> bool:
        """Whether a quick check shows that the integration was notified of all these resolved alerts."""
        return self.send_resolved and self.hashes.issuperset(resolved)


class Departures:
    """The resolved alerts of one flush. ``before`` is from before the peer wait, and ``read`` is called after it."""

    def __init__(
        self, waits: GroupWaits, before: Sequence[Announced], read: Callable[[], Sequence[Announced]]
    ) -> None:
        self._waits = waits
        self._read = read
        self._before = before
        self._by_cause: dict[Hindrance, list[int]] = defaultdict(list)

    def find_causes(self, alerts: Alerts, now_ns: int) -> Generator[None]:
        """Find the causes, in steps. ``alerts`` are all alerts of the flush, including the muted ones."""
        resolved = frozenset(alerts.resolved)
        stale = [_of_earlier_firings(alerts, resolved, announced) for announced in self._before]
        deduplicated = frozenset[int]().union(*stale)
        unknown = resolved.difference(
            *[announced.hashes - hashes for announced, hashes in zip(self._before, stale, strict=True)]
        )
        if not (suspects := united(unknown, deduplicated)):
            return
        logged_ns = max(announced.logged_ns for announced in self._before)
        # Without send_resolved, the next entry erases the record of a notified alert.
        forgotten_ns = 0 if any(announced.send_resolved for announced in self._before) else logged_ns
        unknown_to_some = unknown - deduplicated.intersection(*stale)
        all_ends_ns = alerts.ends_ns(0)
        for first in range(0, len(alerts), STEP_ITEMS):
            step = slice(first, first + STEP_ITEMS)
            hashes = alerts.hashes[step]
            times = (
                alerts.episodes_ns(first, STEP_ITEMS),
                alerts.starts_ns(first, STEP_ITEMS),
                all_ends_ns[step],
            )
            for alert_hash, episode_ns, starts_ns, ends_ns in compress(
                zip(hashes, *times, strict=True), map(suspects.__contains__, hashes)
            ):
                # An entry from after the end may have replaced that of a page. Its writer has recorded any cause.
                if not logged_ns < ends_ns <= alerts.now_ns:
                    continue
                cause = self._waits.cause_of(episode_ns, starts_ns, ends_ns, now_ns)
                is_new_episode = episode_ns > logged_ns
                if cause and alert_hash in deduplicated and not is_new_episode:
                    self._by_cause[Hindrance.NO_NEWS].append(alert_hash)
                may_have_passed = (
                    cause in (Hindrance.HELD_BACK, Hindrance.NOT_ESCALATED) and starts_ns < forgotten_ns
                )
                is_unknown = alert_hash in (unknown if is_new_episode else unknown_to_some)
                if cause and is_unknown and not may_have_passed:
                    self._by_cause[cause].append(alert_hash)
            if len(alerts) > STEP_ITEMS:
                yield

    def record(self, view: View, recording: Recording) -> None:
        """Make one entry for each cause, without the alerts that are sent late or that a peer has sent."""
        if (
            not self._by_cause
            or recording.to_history is None
            or view.flush.group_info is None
            or view.is_left_to_sibling
        ):
            return
        since = [now.hashes - before.hashes for before, now in zip(self._before, self._read(), strict=True)]
        for cause, hashes in self._by_cause.items():
            if unannounced := frozenset(hashes).difference(view.timed_out, *since):
                why = self._waits.with_setting(cause)
                recording.to_history(Unannounced(view.flush.group_info, why, tuple(unannounced)))


def record_named(case: Case, recording: Recording) -> None:
    """Record the alerts that a storm notice has named as resolved. Each node does, as the notice's sender may die."""
    if recording.to_history is not None and (group := case.flush.group_info) is not None:
        why = WhyUnannounced(Hindrance.NAMED_AS_OVER, case.flush.interval_us * 1000)
        recording.to_history(Unannounced(group, why, tuple(sorted(case.named)), case.key[2:]))


def _of_earlier_firings(alerts: Alerts, resolved: frozenset[int], announced: Announced) -> frozenset[int]:
    """The resolved alerts that an entry without ``send_resolved`` has had as firing since before they began."""
    if announced.send_resolved or resolved.isdisjoint(announced.logged_firing):
        return frozenset()
    later = alerts.without(alerts.begun_before(announced.logged_ns + 1))
    return resolved.intersection(later.hashes, announced.logged_firing)
