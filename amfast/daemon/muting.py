"""Connects flushes with what mutes their alerts: inhibition rules, silences and time intervals."""

from collections.abc import Sequence
from functools import partial

from amfast.config.types import Config
from amfast.daemon.environment import Environment
from amfast.events import Recording
from amfast.model.labels import Labels
from amfast.mute.in_force import MutesInForce
from amfast.mute.inhibition import Inhibitor
from amfast.mute.intervals import IntervalsByName
from amfast.mute.recorded import LastMutes, RecordingInhibitor, RecordingSilences
from amfast.notify.stages.stage import Muters
from amfast.notify.trust.cold_start import REPEATED_S, ColdStart
from amfast.read_side.queries.mutes import Mutes
from amfast.runtime.clock import Clock
from amfast.sharing.sharing import Sharing


class Muting:
    """Outlasts reloads. ``clock`` is the one that flushes wait by."""

    def __init__(self, mutes: Mutes, recording: Recording, clock: Clock, environment: Environment) -> None:
        self._mutes = mutes
        self._silences = mutes.silences
        self._recording = recording
        self._clock = clock
        self._environment = environment
        self._last_inhibited, self._last_silenced = LastMutes(), LastMutes()
        """What inhibition and silences have muted, as far as the history knows."""
        self.in_force = MutesInForce()

    def forget_alerts(self, keys: Sequence[int]) -> None:
        """Drop what was cached about alerts that are gone, or it would pile up while alerts come and go."""
        for cache in (self._silences, self._mutes.inhibitor, self._last_inhibited, self._last_silenced):
            cache.forget_alerts(keys)

    def cold_start(self, sharing: Sharing | None, *, has_saved_alerts: bool) -> ColdStart:
        """What holds back alerts whose inhibitions may not have arrived since the start."""
        clock = self._clock
        mutes = self._mutes

        def marks() -> int:
            knows_all_sources = has_saved_alerts and not mutes.inhibitor.has_unconfirmed_sources
            return 0 if knows_all_sources else mutes.inhibition_marks(mutes.inhibitor)

        def can_be_inhibited(labels: Labels) -> bool:
            if has_saved_alerts:
                return mutes.inhibitor.may_still_inhibit(labels)
            return mutes.can_be_inhibited(labels)

        return ColdStart(
            clock,
            clock.now_ns(),
            clock.monotonic_us() + int(REPEATED_S * 1e6),
            marks,
            can_be_inhibited,
            lambda: sharing is not None and sharing.longest_running_s >= REPEATED_S,
        )

    def muters(self, config: Config, inhibitor: Inhibitor) -> Muters:
        """What the stages of every flush ask under a configuration."""
        mutes = self._mutes
        clock = self._clock
        recording = self._recording
        marks = partial(mutes.inhibition_marks, inhibitor)
        in_force = self.in_force.note(config, clock.now_ns())
        return Muters(
            RecordingInhibitor(
                inhibitor,
                marks,
                clock,
                recording,
                self._last_inhibited,
                may_block=self._environment.may_block,
                rules_since_ns=in_force.inhibitions_ns,
            ),
            RecordingSilences(
                self._silences,
                mutes.silence_marks,
                clock,
                recording,
                self._last_silenced,
                may_block=self._environment.may_block,
            ),
            IntervalsByName(config.intervals),
            *in_force,
        )
