"""Counts the age of alerts for a receiver with ``min_age`` (docs/on-call.md, Escalate).

The age is that of the alert's episode, without the time in which the alert was muted. Most alerts are never muted, and
need only their episode. For the others, a flush that finds a mute begun or ended takes a *sample* of the age. An alert
that fires from 10:00 and is silenced from 10:05 to 11:00 may have the sample "5 minutes at 10:07, muted" and then
"7 minutes at 11:02". With a ``min_age`` of 15 minutes it is due at 11:10.

The samples of a group are a replicated fact, so they are on disk and with the peers.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from amfast.model.episode import QUIET_S
from amfast.model.span import UNKNOWN_STOP_NS, Span
from amfast.model.timestamp import NS
from amfast.notify.log.facts import ByAlert, Facts, by_alert
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog

SAMPLES_KEPT_NS: Final = 86_400 * NS
_SKEW_NS: Final = 5 * NS
"""Nodes may see a mute begin or end this far apart."""


class AgeSample(NamedTuple):
    """How old an alert was at a time."""

    at_ns: int
    age_ns: int = 0
    is_muted: bool = False

    def advanced(self, now_ns: int, downtimes: Sequence[tuple[int, int]]) -> int:
        """The age at a later time. A long downtime of the node does not count, as nobody could acknowledge then."""
        if self.is_muted:
            return self.age_ns
        down_ns = 0
        for began_ns, ended_ns in downtimes:
            # A node that has lost the time of its crash was still up when it had the alert.
            stopped_ns = self.at_ns if began_ns == UNKNOWN_STOP_NS else began_ns
            if ended_ns - stopped_ns > QUIET_S * NS:
                down_ns += max(min(ended_ns, now_ns) - max(began_ns, self.at_ns), 0)
        return self.age_ns + max(now_ns - self.at_ns, 0) - down_ns

    def is_contradicted(self, mutes: Iterable[Span], known_since_ns: int) -> bool:
        """Whether this sample says "muted" of a time at which nothing muted the alert.

        That happens when somebody ends the silence on the other side of a partition. ``mutes`` are complete only from
        ``known_since_ns`` on, so an older sample is trusted.
        """
        return self.at_ns > known_since_ns and not any(
            mute.since_ns - _SKEW_NS <= self.at_ns < mute.until_ns + _SKEW_NS for mute in mutes
        )

    def after_mutes(
        self, mutes: Iterable[Span], now_ns: int, downtimes: Sequence[tuple[int, int]], *, is_muted: bool
    ) -> AgeSample:
        """The sample at a flush, which finds the alert muted or not; this sample if it still holds.

        The age grows in the gaps between the mutes. A mute that the node has forgotten lasts until the next known one
        begins, or else until now.
        """
        relevant_mutes = sorted(
            mute
            for mute in mutes
            if max(mute.since_ns, self.at_ns) < mute.until_ns
            and mute.since_ns <= now_ns
            # What the flush has found counts, even if a clock or a late change says otherwise.
            and (is_muted or mute.until_ns <= now_ns)
        )
        sample = self
        for since_ns, until_ns in relevant_mutes:
            sample = AgeSample(max(sample.at_ns, until_ns), sample.advanced(since_ns, downtimes))
        age_ns = sample.advanced(now_ns, downtimes)
        still_holds = is_muted == self.is_muted and age_ns == self.advanced(now_ns, downtimes)
        return self if still_holds else AgeSample(now_ns, age_ns, is_muted)


AGES: Final = Facts("ages", ByAlert[AgeSample])


def read_samples(nflog: NotificationLog, key: Key) -> dict[int, AgeSample]:
    """The samples by the hashes of their alerts."""
    fact = AGES.get(nflog, key)
    return {} if fact is None else fact.value.as_dict()


def are_expiring(nflog: NotificationLog, key: Key, now_ns: int) -> bool:
    """Whether samples have to be written again although they have not changed."""
    fact = AGES.get(nflog, key)
    return fact is not None and fact.needs_renewal(now_ns)


def still_needed(
    samples: Mapping[int, AgeSample], in_group: Iterable[int], now_ns: int
) -> dict[int, AgeSample]:
    """The samples of the alerts that are in the group, or that may yet return to it."""
    present = frozenset(in_group)
    return {
        alert_hash: sample
        for alert_hash, sample in samples.items()
        if alert_hash in present or sample.at_ns > now_ns - SAMPLES_KEPT_NS
    }


def write_samples(nflog: NotificationLog, key: Key, samples: Mapping[int, AgeSample]) -> None:
    """Replace the samples of a group."""
    AGES.put(nflog, key, by_alert(samples.items()), 2 * SAMPLES_KEPT_NS)
