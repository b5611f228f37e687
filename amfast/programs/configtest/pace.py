"""Gives the integrations of a test the destinations and the rates that they have on a running node.

A test is played as the node would send to services that refuse nothing. Two more plays may follow. One without any rate
shows what the rates have held back. One that also keeps the rates which a node takes up only after a refusal shows
whether the test relies on the patience of a service.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from copy import replace
from math import ceil

from amfast.config.types import IntegrationConfig, Receiver
from amfast.model.duration import format_duration
from amfast.model.pace import UNPACED, Destination, DestinationOf, Pace, Rate
from amfast.model.timestamp import NS
from amfast.notify.queue.rate_period import RESERVED_PART
from amfast.programs.configtest.verdict import SentNotification
from amfast.receivers.destinations import destination_of
from amfast.template.rendering import Renderer

Pacing = Callable[[Destination], Destination]


def as_on_a_node(destination: Destination) -> Destination:
    """Leave a destination as it is."""
    return destination


def without_rates(destination: Destination) -> Destination:
    """Let a destination take any number of messages."""
    return replace(destination, pace=UNPACED, shared=())


def after_a_refusal(destination: Destination) -> Destination:
    """Keep the rate in advance that a node keeps once the service has refused a message."""
    pace = destination.pace
    if pace.after_throttling is None:
        return destination
    return replace(destination, pace=pace._replace(rates=(*pace.rates, pace.after_throttling)))


class Paces:
    """Finds the destinations for one play, and remembers the pace of each integration."""

    def __init__(self, templates: Renderer, pacing: Pacing) -> None:
        self._templates = templates
        self._pacing = pacing
        self._by_integration: dict[str, Pace] = {}
        self._with_notices: set[str] = set()

    def find_destination(self, whom: str, config: IntegrationConfig, receiver: Receiver) -> DestinationOf:
        """See :data:`amfast.programs.replay.node.FindDestination`."""

        def paced(destination: Destination) -> Destination:
            self._by_integration[whom] = destination.pace
            return self._pacing(destination)

        if config.takes_notices() and receiver.extra.storm_notices:
            self._with_notices.add(whom)
        source = destination_of(config, self._templates, receiver)
        if isinstance(source, Destination):
            return paced(source)
        return lambda notification: paced(source(notification))

    def kept(self) -> dict[str, tuple[Rate, ...]]:
        """By integration, the rates that a node keeps in advance."""
        paces = self._by_integration.items()
        return {
            whom: rates
            for whom, pace in paces
            if (rates := tuple(dict.fromkeys(pace.rates + pace.of_service)))
        }

    def exceeded(self, sent: Sequence[SentNotification]) -> dict[str, Rate]:
        """By integration, the rate for after a refusal, if the messages of all that have this rate exceed it."""
        paces = self._by_integration.items()
        rates = {whom: pace.after_throttling for whom, pace in paces if pace.after_throttling}
        exceeded: dict[str, Rate] = {}
        for rate in dict.fromkeys(rates.values()):
            messages = [message for message in sent if rates.get(message.whom) == rate]
            for earlier, later in zip(messages, messages[rate.messages :], strict=False):
                if later.at_ns - earlier.at_ns < rate.per_s * NS:
                    exceeded[later.whom] = rate
        return exceeded

    def backlog_ns(self, sent: Sequence[SentNotification], unpaced: Sequence[SentNotification]) -> int:
        """How long it takes at most to send the messages that only a play without rates has sent."""
        missing = Counter(message.whom for message in unpaced) - Counter(message.whom for message in sent)
        missing.update(self._with_notices.intersection(missing))  # The notice of a storm takes a turn too.
        return sum(
            max(_sending_ns(missing[whom], rate) for rate in rates) for whom, rates in self.kept().items()
        )


def _sending_ns(count: int, rate: Rate) -> int:
    """Only critical alerts may use the reserve of a rate, and one that is sent again has to leave two."""
    capacity = max(rate.messages - 2 * max(rate.messages // RESERVED_PART, 1), 1)
    return ceil(count / capacity) * round(rate.per_s * NS)


def in_words(rates: Sequence[Rate]) -> str:
    """Such as ``30 in 1m and 1000 in 1h``."""
    return " and ".join(f"{rate.messages} in {format_duration(round(rate.per_s * NS))}" for rate in rates)
