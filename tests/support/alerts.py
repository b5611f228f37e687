"""Short ways to make alerts in tests."""

from amfast.model.alert import Alert
from amfast.model.labels import label_key, make_labels
from amfast.model.timestamp import NS, ZERO, Time
from tests.support.virtual import START_NS


def at(seconds: float) -> Time:
    """The time so many seconds after the virtual start."""
    return Time(START_NS + round(seconds * NS))


class Source(Alert):
    """An alert as the inhibitor observes it."""

    __slots__ = ()

    @property
    def key(self) -> int:
        return label_key(self.labels)

    @property
    def starts_at_ns(self) -> int:
        return self.starts_at.ns

    @property
    def episode_began_ns(self) -> int:
        return self.starts_at.ns


def alert(
    *,
    starts: float = 0.0,
    ends: float | None = None,
    updated: float = 0.0,
    timeout: bool = False,
    annotations: dict[str, str] | None = None,
    **labels: str,
) -> Alert:
    """An alert with the given labels; times are seconds after the virtual start, no end means zero."""
    return Alert(
        labels=make_labels(labels),
        annotations=annotations or {},
        starts_at=at(starts),
        ends_at=ZERO if ends is None else at(ends),
        updated_at=at(updated),
        timeout=timeout,
    )


def source(**fields: object) -> Source:
    """An alert that the inhibitor can observe. The arguments are those of :func:`alert`."""
    made = alert(**fields)  # type: ignore[arg-type]
    return Source(made.labels, made.annotations, made.starts_at, made.ends_at, made.updated_at)
