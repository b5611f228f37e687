"""The alerts of a flush, as stages and receivers see them."""

from collections.abc import Callable, Container, Iterator, Sequence
from typing import Any, Protocol

from amfast.model.alert import Alert
from amfast.model.labels import Labels


class AlertsJson(Protocol):
    """The JSON of the alerts in a webhook message, which is written in steps.

    See docs/development/alertmanager/notify.md, Webhook.
    """

    def advance(self, step_bytes: int, /) -> bool:
        """Write about ``step_bytes`` more bytes; True when all is written."""
        ...

    def take(self) -> bytes:
        """Hand over what was written since the last call. Together, that is the alerts with commas in between."""
        ...

    @property
    def common_labels(self) -> bytes:
        """A JSON object of the labels that all alerts have; an absent label equals an empty one."""
        ...

    @property
    def common_annotations(self) -> bytes: ...


Moment = tuple[int, int]
"""Nanoseconds since 1970, and the offset in seconds with which it was written."""
type Make[T] = Callable[[dict[str, str], dict[str, str], Moment, Moment | None, str, int], T]
"""Builds an object from an alert's labels, annotations, start, end (None while it fires), URL and
fingerprint.
"""
Asked = Sequence[tuple[int, int]]
"""The positions of alerts, each with a key for caches that no other label set has."""
TestedLabels = dict[str, set[str] | None]
"""By the name of a label, the values that some rules tell from all others; None if any two values may differ."""
Cohort = list[tuple[int, int, int]]
"""Alerts that some rules cannot tell apart, each as its position, its key and its start."""


class Alerts(Protocol):
    """Alerts in group order, as they were when the flush began. They never change."""

    @property
    def now_ns(self) -> int:
        """The wall time at which the alerts were taken, and which decides whether one is resolved."""
        ...

    def __len__(self) -> int: ...

    def __iter__(self) -> Iterator[Alert]:
        """Make an object of each alert. A firing one has no end."""
        ...

    def marked(self, start: int, count: int, marks: int, /) -> Asked:
        """The alerts that have one of the marks, among ``count`` from ``start``."""
        ...

    def cohorts(self, start: int, count: int, marks: int, tested: TestedLabels, /) -> list[Cohort]:
        """The alerts of :meth:`marked`, with those together that agree in the tested labels."""
        ...

    @property
    def digest(self) -> int:
        """A number that stands for these alerts in their order, with their starts."""
        ...

    def reads_as(self, other: Alerts, /) -> bool:
        """Whether a message shows the same of both. The end of an alert that fires is not shown."""
        ...

    def labels_at(self, position: int, /) -> Labels:
        """The labels of one alert."""
        ...

    def stored_at(self, position: int, /) -> Any:  # noqa: ANN401 - the model does not know the table
        """One alert as the table has it by now."""
        ...

    def has_ended(self, position: int, /) -> bool:
        """Whether one alert is resolved."""
        ...

    def without(self, positions: list[int], /) -> Alerts:
        """All alerts but those at these positions, which must be in order."""
        ...

    def first(self, count: int, /) -> Alerts: ...

    def at(self, positions: Sequence[int], /) -> Alerts:
        """The alerts at these positions, in the order of the positions."""
        ...

    def still_firing(self) -> Alerts: ...

    def as_firing(self, hashes: Container[int], /) -> Alerts:
        """The same alerts, of which those with these hashes count as firing even if they have ended."""
        ...

    def begun_before(self, time_ns: int, /) -> list[int]:
        """The positions of the alerts that start before a time."""
        ...

    @property
    def has_texts(self) -> bool:
        """Whether more than labels and states are known. A group whose receiver has no integrations takes no more."""
        ...

    def starts_ns(self, start: int, count: int, /) -> list[int]:
        """The start times of ``count`` alerts from the position ``start``. Without texts, as they are now."""
        ...

    def ends_ns(self, of_firing_ns: int, /) -> list[int]:
        """When each alert has ended. One that fires gets ``of_firing_ns``."""
        ...

    def episodes_ns(self, start: int, count: int, /) -> list[int]:
        """When the episodes of ``count`` alerts from the position ``start`` began."""
        ...

    def restored(self, before_ns: int, except_for: Container[int], /) -> list[tuple[int, int, int, int]]:
        """Position, hash, last update and end of the alerts from disk that were last received before a time.

        Those whose hash is in ``except_for`` are left out, and so is every alert that was posted to this process.
        """
        ...

    @property
    def hashes(self) -> tuple[int, ...]:
        """The hashes by which the notification log names the alerts."""
        ...

    @property
    def firing(self) -> tuple[int, ...]:
        """The hashes of the firing alerts."""
        ...

    @property
    def resolved(self) -> tuple[int, ...]:
        """The hashes of the resolved alerts."""
        ...

    def json(self, *, by_name: bool = False) -> AlertsJson:
        """The fields of each alert are in the order of Go's struct, or sorted ``by_name`` as those of a map."""
        ...

    def text_bytes(self) -> int:
        """How many bytes the labels, annotations and URLs have as JSON."""
        ...

    def made_at[T](self, position: int, make: Make[T], /) -> T:
        """What ``make`` builds of one alert."""
        ...

    def values_of(self, name: str, /) -> Iterator[str]:
        """The value that each alert has for a label, which is empty where the label is missing."""
        ...

    def common(self) -> tuple[Labels, Labels]:
        """The labels and the annotations that all alerts have; an absent one equals an empty one."""
        ...


def only(alerts: Alerts, hashes: Container[int]) -> Alerts:
    """The alerts that have one of the hashes."""
    dropped = [position for position, alert_hash in enumerate(alerts.hashes) if alert_hash not in hashes]
    return alerts.without(dropped)


def without(alerts: Alerts, hashes: Container[int]) -> Alerts:
    """The alerts that have none of the hashes."""
    return alerts.without(
        [position for position, alert_hash in enumerate(alerts.hashes) if alert_hash in hashes]
    )
