"""Raises ``SilenceEndsSoon`` for each silence that ends soon while it covers firing alerts (docs/monitoring.md)."""

from collections.abc import Awaitable, Callable, Mapping
from typing import Final
from urllib.parse import quote

from amfast.matching.matcher import MatchType, written
from amfast.model.labels import make_labels
from amfast.model.own_alerts import SILENCE_ENDS_SOON, SILENCE_LABEL
from amfast.model.silence import Silence
from amfast.model.timestamp import NS, Time, format_nano
from amfast.mute.silences import Silences
from amfast.oncall.own_alerts import AlertKeeper, OwnAlert, OwnAlerts
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import UNTIL_WOKEN
from amfast.runtime.slices import batches, in_steps

_RECOUNTED_S: Final = 15.0
"""Nothing signals that an alert has run out, so its reminder is resolved up to this much later."""
_CHARS_MAX: Final = 300
"""Longer texts of a silence are cut. The link leads to all of it."""


class Reminders:
    """Does no work while no silence ends soon, or while neither silences nor alerts change.

    ``count`` gives the number of firing alerts by silence. ``alerts_state`` changes when alerts fire or resolve.
    """

    def __init__(
        self,
        store: AlertKeeper,
        silences: Silences,
        count: Callable[[], Awaitable[Mapping[str, int]]],
        alerts_state: Callable[[], object],
        clock: Clock,
        url: str,
    ) -> None:
        self._silences = silences
        self._count = count
        self._alerts_state = alerts_state
        self._clock = clock
        self._url = url
        self._ending: list[str] = []
        """The ids of the silences that end soon."""
        self._searched_for: object = None
        self._valid_between_ns = 0, 0
        self._counted_for: object = None
        self._reminders: dict[str, tuple[Silence, OwnAlert]] = {}
        self.alerts = OwnAlerts(SILENCE_ENDS_SOON, SILENCE_LABEL, store, clock)

    async def check(self, before_ns: int) -> None:
        """Remind of the silences that end within ``before_ns``; of none if that is 0."""
        await self._find_ending(before_ns)
        state: tuple[object, ...] = ()
        if self._ending:
            state = (self._searched_for, self._valid_between_ns, self._alerts_state())
        firing = self.alerts.firing
        if state != self._counted_for:
            firing = await self._due_alerts()
        await self.alerts.set(firing)
        self._counted_for = state

    @property
    def has_ending(self) -> bool:
        """Whether a silence ends soon, so that the next check depends on the alerts too."""
        return bool(self._ending)

    def rest_s(self) -> float:
        """For how long no check is needed, unless a silence or the configuration changes."""
        if self._searched_for is None:
            return UNTIL_WOKEN
        valid_s = (self._valid_between_ns[1] - self._clock.now_ns()) / NS
        return min(valid_s, _RECOUNTED_S) if self._ending else valid_s

    async def _find_ending(self, before_ns: int) -> None:
        silences = self._silences
        now_ns = self._clock.now_ns()
        state = (before_ns, silences.version)
        since_ns, until_ns = self._valid_between_ns
        if not before_ns:
            self._ending = []
            self._searched_for = None
        elif state != self._searched_for or not since_ns <= now_ns < until_ns:
            ending, until_ns = await in_steps(silences.ending_within(before_ns, now_ns), self._clock.pause)
            # An acknowledgement pages again at its deadline, and a window is meant to end.
            kinds = silences.kinds
            self._ending = [
                silence_id
                for silence_id in ending
                if not (silence_id in kinds.acknowledgements or silence_id in kinds.windows)
            ]
            self._searched_for = state
            self._valid_between_ns = (now_ns, until_ns)

    async def _due_alerts(self) -> dict[str, OwnAlert]:
        counts = await self._count() if self._ending else {}
        reminders = {}
        for batch in batches([silence_id for silence_id in self._ending if silence_id in counts]):
            for silence in filter(None, map(self._silences.get, batch)):
                reminder = self._reminders.get(silence.id)
                if reminder is None or reminder[0] is not silence:
                    reminder = silence, self._alert(silence)
                reminders[silence.id] = reminder
            await self._clock.pause()
        self._reminders = reminders
        return {silence_id: alert for silence_id, (_, alert) in reminders.items()}

    def _alert(self, silence: Silence) -> OwnAlert:
        author, comment = _cut(silence.created_by), _cut(silence.comment)
        labels = {"alertname": SILENCE_ENDS_SOON, SILENCE_LABEL: silence.id}
        if author:
            labels["created_by"] = author
        link = f"{self._url}/#/silences/{quote(silence.id, errors='replace')}"
        matchers = " or ".join(
            "{"
            + ",".join(written(MatchType(spec.type), spec.name, _cut(spec.pattern)) for spec in specs)
            + "}"
            for specs in silence.matcher_sets
        )
        ends = format_nano(Time(silence.ends_at_ns // NS * NS))
        with_comment = f" ({comment})" if comment else ""
        by_author = f" by {author}" if author else ""
        annotations = {
            "description": f"The silence of {_cut(matchers)}{with_comment} still covers firing "
            f"alerts, which will be notified when it ends. To extend it: {link}",
            "summary": f"A silence{by_author} ends at {ends}",
        }
        return OwnAlert(make_labels(labels), annotations, link)


def _cut(text: str) -> str:
    """Cut a text, and replace what is no UTF-8, as a peer may have sent anything."""
    if len(text) > _CHARS_MAX:
        text = f"{text[:_CHARS_MAX]}..."
    return text.encode(errors="replace").decode()
