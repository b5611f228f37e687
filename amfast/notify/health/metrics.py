"""What the notification pipeline counts."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import get_args

from msgspec import Struct, field

from amfast.config.receivers import BUILT
from amfast.dispatch.flush import FlushCounts
from amfast.model.metric import Family, Histogram
from amfast.model.notification import FailureCause, FailureReason, NotifyError
from amfast.notify.health.duplicates import Duplicates

LATENCY_BOUNDS_S = (1.0, 5.0, 10.0, 15.0, 20.0)
_REASONS = (*get_args(FailureReason), *get_args(FailureCause))
_COUNTED_CAUSES = {"pagerduty": get_args(FailureCause), "wechat": ("templateError",)}
"""By kind, the causes that Alertmanager counts apart. It counts all others as ``other``, which users' rules select."""


def shown_reason(kind: str, error: NotifyError) -> str:
    """Return the reason that metrics and traces give for the failure of an integration of this kind."""
    return error.cause if error.cause and error.cause in _COUNTED_CAUSES.get(kind, ()) else error.reason


class IntegrationCounts(Struct):
    """The counters of one kind of integration."""

    notifications: int = 0
    requests: int = 0
    failed_requests: int = 0
    failures: dict[str, int] = field(default_factory=lambda: dict.fromkeys(_REASONS, 0))
    """The notifications that were given up, by reason."""
    losses: int = 0
    """The notifications that no later flush retries."""
    latency: Histogram = field(default_factory=lambda: Histogram(LATENCY_BOUNDS_S))


class NotifyCounts:
    """One set of counters for all receivers of the node, or one for each if ``by_receiver``; it outlives reloads."""

    def __init__(self, *, by_receiver: bool = False) -> None:
        self._by_receiver = by_receiver
        self._sent: dict[tuple[str, ...], IntegrationCounts] = {}
        if not by_receiver:
            # The kinds of alertmanager.yml have their series from the start, so that rates work before the first
            # notification. The other kinds have theirs once they are configured.
            self._sent = {(kind,): IntegrationCounts() for kind in BUILT}
        self._shown: Iterable[tuple[str, ...]] = self._sent
        self.suppressed: defaultdict[str, int] = defaultdict(int)
        """The alerts that stages have dropped, by reason."""
        self.notices: defaultdict[tuple[str, str], int] = defaultdict(int)
        """The attempts to send a notice, by the kind of integration and the result."""
        self.flushes = FlushCounts()
        self.decisions = self.decisions_of_rules = 0
        self.duplicates: Duplicates | None = None
        """This is None until the node has started."""

    def of(self, integration: str, receiver: str) -> IntegrationCounts:
        """The counters for the notifications of a receiver through a kind of integration."""
        key: tuple[str, ...] = (integration, receiver) if self._by_receiver else (integration,)
        counts = self._sent.get(key)
        if counts is None:
            counts = self._sent[key] = IntegrationCounts()
        return counts

    def show(self, integrations: Iterable[tuple[str, str]]) -> None:
        """Show only these pairs of a kind and a receiver. The others keep their counts, as they may come back."""
        shown = dict.fromkeys(integrations)
        for integration, receiver in shown:
            self.of(integration, receiver)
        if self._by_receiver:
            self._shown = shown

    def metrics(self) -> Iterator[Family]:
        prefix = "alertmanager_notification"
        labels = ("integration", "receiver_name") if self._by_receiver else ("integration",)
        shown = [(key, self._sent[key]) for key in self._shown]
        for name, help_text, attribute in (
            ("s_total", "Notifications attempted.", "notifications"),
            ("_requests_total", "Sending attempts.", "requests"),
            ("_requests_failed_total", "Sending attempts that failed.", "failed_requests"),
        ):
            samples = [(key, getattr(counts, attribute)) for key, counts in shown]
            yield Family(prefix + name, "counter", help_text, samples, labels)
        yield Family(
            f"{prefix}s_failed_total",
            "counter",
            "Notifications given up, by cause.",
            [((*key, reason), count) for key, counts in shown for reason, count in counts.failures.items()],
            (*labels, "reason"),
        )
        yield Family(
            "amfast_notifications_lost_total",
            "counter",
            "Notifications that never arrived and are not tried again, as their alerts have resolved.",
            [(key, counts.losses) for key, counts in shown],
            labels,
        )
        yield Family(
            f"{prefix}_latency_seconds",
            "histogram",
            "Duration of sending attempts.",
            [(key, counts.latency) for key, counts in shown],
            labels,
        )
        yield Family(
            f"{prefix}s_suppressed_total",
            "counter",
            "Alerts that were not notified, by what held them back.",
            [((reason,), count) for reason, count in self.suppressed.items()],
            ("reason",),
        )
        yield Family(
            "amfast_notices_total",
            "counter",
            "Attempts to send a notice of amfast's own to a channel, as `delivered` or `failed`.",
            list(self.notices.items()),
            ("integration", "result"),
        )
        yield Family(
            "amfast_flushes_total",
            "counter",
            "Flushes of groups. A `short` one has handed over its alerts without waiting for the event loop.",
            [(("short",), self.flushes.short), (("long",), self.flushes.long)],
            ("way",),
        )
        if self.duplicates is not None:
            yield from self.duplicates.metrics()
        predicted = self.decisions - self.decisions_of_rules
        yield Family(
            "amfast_decisions_total",
            "counter",
            "Decisions whether an integration is notified. A `prediction` takes the fast path, which costs less.",
            [(("prediction",), predicted), (("rules",), self.decisions_of_rules)],
            ("by",),
        )
