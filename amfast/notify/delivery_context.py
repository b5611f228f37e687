"""What all deliveries of a node have in common."""

from __future__ import annotations

import logging
import random
from collections.abc import Callable
from dataclasses import dataclass, field

from amfast.events import Recording
from amfast.notify.circuit_breaker import CircuitBreakers
from amfast.notify.cold_start import ColdStart
from amfast.notify.metrics import Counts
from amfast.notify.nflog import NotificationLog
from amfast.notify.restored_alerts import NOTHING_RESTORED, RestoredAlerts
from amfast.runtime.clock import Clock
from amfast.runtime.tracing import Tracing


@dataclass(frozen=True, slots=True)
class DeliveryContext:
    """What a delivery needs of the node; one value for all deliveries."""

    clock: Clock
    random: random.Random
    log: logging.Logger
    nflog: NotificationLog
    counts: Counts
    cluster_wait_s: Callable[[], float]
    """This node's position among the peers times the peer timeout."""
    external_url: str
    breakers: CircuitBreakers
    tracing: Tracing = field(default_factory=Tracing)
    recording: Recording = field(default_factory=Recording)
    restored: RestoredAlerts = NOTHING_RESTORED
    """What is known of alerts that were read from disk."""
    cold_start: ColdStart | None = None
    """What is not known of alerts, as none were read; None if nothing is missing."""
