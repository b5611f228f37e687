"""Chooses the few alerts of a large group that decide when it escalates, so that its forecast stays cheap.

Alerts with the same mutes age alike. Of 10,000 such alerts only two matter: the oldest, and the last one that follows
closely enough for the escalation to wait for it. The stages then compute the time from these two.
"""

from collections import defaultdict
from collections.abc import Hashable, Mapping
from typing import Final

from msgspec import Struct

from amfast.dispatch.group import Group
from amfast.model.flush_alerts import Alerts
from amfast.mute.inhibition import Inhibitor
from amfast.mute.silences import Silences
from amfast.notify.escalation.ages import AgeSample, read_samples, write_samples
from amfast.notify.escalation.group import spacing_ns
from amfast.notify.log.log_keys import key_of_ages
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS

FEW: Final = 10
"""A group of at most so many alerts is forecast as a whole."""
_STEP: Final = 5 * STEP_ITEMS
"""An alert takes only some look-ups here, so a step can have more than usual."""
_Positions = dict[int, int]
"""The positions of alerts by the time from which their age counts."""


class OldestAlerts(Struct, frozen=True):
    """See :data:`amfast.notify.reading.dry_run.Choose`. An alert that may be muted has one of the marks."""

    silences: Silences
    silence_marks: int
    inhibitor: Inhibitor
    inhibition_marks: int
    min_age_ns: int
    group: Group
    clock: Clock
    kept_hash: int | None = None
    """This alert is chosen in any case."""

    async def __call__(self, alerts: Alerts, dry_log: NotificationLog) -> Alerts:
        if len(alerts) <= FEW:
            return alerts
        firing = alerts.still_firing()
        samples_key = key_of_ages(self.group.key, self.group.rows.receiver)
        samples = read_samples(dry_log, samples_key)
        omitted = list(range(len(firing)))
        positions: list[int] = []
        for alike in await self._by_mutes(firing, samples):
            oldest_ns = min(alike)
            latest_ns = max(filter((oldest_ns + spacing_ns(self.min_age_ns)).__ge__, alike))
            positions += {alike[oldest_ns], alike[latest_ns]}
            await self.clock.pause()
        if self.kept_hash is not None and self.kept_hash in firing.hashes:
            positions.append(firing.hashes.index(self.kept_hash))
        for position in sorted(set(positions), reverse=True):
            del omitted[position]
        chosen = firing.without(omitted)
        if samples:  # Each flush would otherwise read and write those of all alerts.
            chosen_samples = {
                alert_hash: samples[alert_hash] for alert_hash in chosen.hashes if alert_hash in samples
            }
            write_samples(dry_log, samples_key, chosen_samples)
        return chosen

    async def _by_mutes(self, firing: Alerts, samples: Mapping[int, AgeSample]) -> list[_Positions]:
        """Sort the alerts by what mutes them, and by when their last mute began or ended."""
        by_mutes: dict[Hashable, _Positions] = defaultdict(dict)
        for start in range(0, len(firing), _STEP):
            await self.clock.pause()
            mutes = self._mutes(firing, start)
            for position, began_ns in enumerate(firing.episodes_ns(start, _STEP), start):
                sample = samples.get(firing.hashes[position]) if samples else None
                if sample is None or sample.at_ns < began_ns:
                    by_mutes[mutes.get(position)][began_ns] = position
                else:
                    alike = by_mutes[mutes.get(position), sample.at_ns, sample.is_muted]
                    alike[sample.at_ns - sample.age_ns] = position
        return list(by_mutes.values())

    def _mutes(self, firing: Alerts, start: int) -> dict[int, Hashable]:
        """For the positions of one step: a value that alerts with the same mutes share, if they have any.

        Where the mutes are not known yet, the value has the key of the alert or its cohort, so that it is chosen.
        """
        mutes: dict[int, Hashable] = {}
        for position, key in firing.marked(start, _STEP, self.silence_marks):
            if (silence_ids := self.silences.known(key)) != ():
                mutes[position] = key if silence_ids is None else silence_ids
        for key, cohort in self.inhibitor.cohorts(firing, start, _STEP, self.inhibition_marks):
            verdict, is_known = self.inhibitor.known(key, firing.now_ns)
            if verdict is not None or not is_known:
                for position, _, _ in cohort:
                    mutes[position] = "inhibited" if is_known else (mutes.get(position), key)
        return mutes
