"""Plays the alerts of a run on a node that sends nothing, and keeps what that would have told whom."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from copy import replace
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Final, NamedTuple

from amfast.config.types import Config, IntegrationConfig
from amfast.model.alert import LEASE_NS
from amfast.model.errors import AmfastError
from amfast.model.labels import Labels
from amfast.model.notification import Notification, NotifyError
from amfast.model.own_alerts import is_own_alert
from amfast.model.timestamp import NS
from amfast.programs.configtest import pace
from amfast.programs.configtest.messages import Messages
from amfast.programs.replay.node import DryNode
from amfast.programs.replay.past import AlertChange, Past
from amfast.programs.shadow.observed import NEVER_NS, Observed, TimesTold, Told, WatchedFiring
from amfast.receivers.fallback_texts import FAILED

_FLAWS_MAX: Final = 10
"""An integration is reported with at most this many different flaws, as an error may quote each alert."""


class Probe(NamedTuple):
    """Asks what mutes an alert for a receiver at a time."""

    at_ns: int
    firing: WatchedFiring
    receiver: str


@dataclass(slots=True)
class MessageFlaw:
    """Something that is wrong with messages, with the first of them as an example."""

    whom: str
    text: str
    is_failure: bool
    at_ns: int
    labels: Labels
    count: int = 0


@dataclass(slots=True)
class Rehearsed:
    """The outcome of one play."""

    told: dict[WatchedFiring, TimesTold] = field(default_factory=lambda: defaultdict(dict))
    named_ns: dict[tuple[WatchedFiring, str], int] = field(default_factory=dict)
    """When a notice has named a firing as over to an integration, in place of its own messages."""
    mentions: Counter[tuple[WatchedFiring, str]] = field(default_factory=Counter)
    """For each firing that the cluster has repeated to an integration, how many messages had it as firing."""
    messages: int = 0
    flaws: dict[str, dict[str, MessageFlaw]] = field(default_factory=lambda: defaultdict(dict))
    """Each integration whose messages were rendered is here, also if they have no flaw."""
    mutes: dict[Probe, str] = field(default_factory=dict)
    """The answers to the probes that have found a mute."""


class Rehearsal:
    """Plays a run with one configuration. ``on_progress`` gets the part of a play that is done."""

    def __init__(
        self, observed: Observed, config: Config, messages: Messages, on_progress: Callable[[float], object]
    ) -> None:
        self._observed = observed
        self._config = config
        self._messages = messages
        self._on_progress = on_progress
        changes = sorted(_changes(observed, config.global_.resolve_timeout_ns), key=attrgetter("at_ns"))
        self._past = Past(observed.begin_ns, observed.end_ns, changes, tuple(observed.silences.values()))
        self.rates: dict[str, str] = {}
        """After a play, the rates that a node keeps for each integration, in words."""

    def without_rates(self) -> Rehearsed:
        """Play as if services took any number of messages, as Alertmanager assumes, and render each message."""
        return self._play(pace.without_rates, (), renders=True)

    def with_rates(self, probes: Iterable[Probe]) -> Rehearsed:
        """Play as a node would send. The probes are in the order of their times."""
        return self._play(pace.as_on_a_node, probes, renders=False)

    def _play(self, pacing: pace.Pacing, probes: Iterable[Probe], *, renders: bool) -> Rehearsed:
        past = self._past
        rehearsed = Rehearsed()
        paces = pace.Paces(self._messages.templates, pacing)

        def deliver(whom: str, integration: IntegrationConfig, notification: Notification) -> str:
            node.record.notifications.clear()  # A week of them would take more memory than all else.
            if notification.notice is not None:
                return ""
            self._note_told(rehearsed, whom, notification, node.now_ns)
            if renders:
                self._render(rehearsed, whom, integration, notification)
            return ""

        def show(now_ns: int) -> None:
            self._on_progress((now_ns - past.begin_ns) / max(past.end_ns - past.begin_ns, 1))

        templates = self._messages.templates
        node = DryNode(
            self._config,
            past.begin_ns,
            deliver=deliver,
            find_destination=paces.find_destination,
            templates=templates,
        )
        with node:
            node.take_log(self._observed.first_log)
            node.play(past)
            for probe in probes:
                if probe.at_ns > node.now_ns:
                    node.run_until(probe.at_ns, show)
                if mute := node.mute_of(probe.firing.labels, probe.receiver):
                    rehearsed.mutes[probe] = mute
            node.run_until(max(past.end_ns, node.now_ns), show)
        for at_ns, whom, hashed in node.record.named:
            if (firing := self._observed.firing_at(hashed, Told.RESOLVED, at_ns)) is not None:
                rehearsed.named_ns[firing, whom] = at_ns
        self.rates = {whom: pace.in_words(rates) for whom, rates in paces.kept().items()}
        return rehearsed

    def _note_told(self, rehearsed: Rehearsed, whom: str, notification: Notification, at_ns: int) -> None:
        rehearsed.messages += 1
        alerts = notification.alerts
        for what, hashes in (Told.FIRING, alerts.firing), (Told.RESOLVED, alerts.resolved):
            key = whom, what
            for hashed in hashes:
                if (firing := self._observed.firing_at(hashed, what, at_ns)) is not None:
                    rehearsed.told[firing].setdefault(key, at_ns)
                    if what is Told.FIRING and (firing, whom) in self._observed.repeats:
                        rehearsed.mentions[firing, whom] += 1

    def _render(
        self, rehearsed: Rehearsed, whom: str, integration: IntegrationConfig, notification: Notification
    ) -> None:
        is_failure_by_text = {}
        try:
            message = self._messages.render(whom, integration, notification)
        except NotifyError as error:
            is_failure_by_text[f"cannot be sent: {error}"] = True
        except AmfastError as error:
            is_failure_by_text[f"could not be rendered here: {error}"] = False
        else:
            if trouble := notification.trouble or ("a template has failed" if FAILED in message else ""):
                is_failure_by_text[f"would be sent, but not all of it works: {trouble}"] = True
            if notification.is_cut:
                is_failure_by_text["would be cut to the service's limit, and only count some alerts"] = False
        flaws = rehearsed.flaws[whom]
        for text, is_failure in is_failure_by_text.items():
            if text not in flaws and len(flaws) < _FLAWS_MAX:
                labels = notification.alerts.labels_at(0)
                flaws[text] = MessageFlaw(whom, text, is_failure, notification.now_ns, labels)
            if text in flaws:
                flaws[text].count += 1


def _changes(observed: Observed, resolve_timeout_ns: int) -> Iterator[AlertChange]:
    """An end is played as late as it may have been, so that amfast sees each alert for as long as the cluster has."""
    for firing in observed.firings:
        if is_own_alert(firing.labels):
            continue  # The node raises its own.
        since_ns, until_ns = firing.arrived
        at_ns = since_ns if since_ns == firing.starts_ns or since_ns < observed.begin_ns else until_ns
        at_ns = max(at_ns, observed.begin_ns)
        begun = AlertChange(
            at_ns,
            firing.labels,
            firing.starts_ns,
            None,
            firing.annotations,
            generator_url=firing.generator_url,
        )
        yield begun
        if (ended_ns := firing.ended.until_ns) != NEVER_NS:
            # A poll does not show how an alert has ended, but one that was posted without an end has likely expired.
            had_no_end = abs(firing.life_ns - min(resolve_timeout_ns, LEASE_NS)) < NS // 100
            yield replace(begun, at_ns=max(ended_ns, at_ns), ends_ns=ended_ns, is_resolution=not had_no_end)
