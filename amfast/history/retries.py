"""Finds how long a notification was tried again. The history has only its first failure, and perhaps its outcome."""

import re
from itertools import chain
from typing import Final

from amfast.history.earliest_times import EarliestTimes
from amfast.history.extent import Extent
from amfast.history.query import LAST_NS
from amfast.history.rows import HistoryEntry, group_id_in, receiver_in
from amfast.model.entry_kinds import FLUSH_NS, MUTES, NOTIFICATIONS

_INTEGRATION: Final = re.compile(r'"integration":\{[^}]*\}')
_IS_RETRY: Final = re.compile(r'"attempts":(?![01]\b)\d')
_TRIES_AGAIN: Final = '"triesAgain":true'


class Retries:
    """Is given all entries of a node, the newest first."""

    def __init__(self, extent: Extent) -> None:
        self._extent = extent
        self._stops = EarliestTimes()
        """When each alert was muted or has ended."""
        self._outcomes, self._retries = EarliestTimes(), EarliestTimes()
        """When each integration of a group has its next entry, and its next one of a later attempt than the first."""

    def take(self, entry: HistoryEntry) -> int:
        """Return until when the attempts of an entry went on, which may lie in the future."""
        until_ns = entry.at_ns
        if entry.kind == "ended" or entry.kind in MUTES:
            self._stops.note(entry.alerts, entry.at_ns)
        elif entry.kind in NOTIFICATIONS:
            integration = _INTEGRATION.search(entry.details)
            addressee = hash(
                (group_id_in(entry.group), receiver_in(entry.group), integration and integration[0])
            )
            if _TRIES_AGAIN in entry.details:
                until_ns = max(until_ns, self._end_ns(entry, addressee))
            self._outcomes.note([addressee], entry.at_ns)
            if _IS_RETRY.search(entry.details):
                self._retries.note([addressee], entry.at_ns)
        return until_ns

    def _end_ns(self, failure: HistoryEntry, addressee: int) -> int:
        outcome_ns = self._outcomes.of(addressee)
        if outcome_ns and outcome_ns == self._retries.of(addressee):
            return outcome_ns
        # They still go on, or were dropped without an entry of their own.
        stops_ns = (self._stops.of(alert) or LAST_NS for alert in chain(failure.alerts, failure.others))
        gaps_ns = (gap.since_ns for gap in self._extent.gaps if gap.until_ns > failure.at_ns)
        return min(outcome_ns or LAST_NS, max(stops_ns, default=0), failure.at_ns + FLUSH_NS, *gaps_ns)
