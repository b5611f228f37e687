"""A plain twin of the alerts of a flush: a tuple of values, whose JSON Python's encoder makes."""

import json
from collections.abc import Container, Iterator, Sequence
from copy import replace
from dataclasses import dataclass
from types import SimpleNamespace

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.model.alert import Alert
from amfast.model.flush_alerts import Make
from amfast.model.labels import Labels
from amfast.model.timestamp import ZERO, format_nano
from amfast.template.gojson import escaped

_encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), check_circular=False).encode


def encode_json(value: object) -> bytes:
    """JSON as Go's encoder writes it: compact, and safe inside HTML."""
    return escaped(_encode(value)).encode()


@dataclass(frozen=True)
class PlainAlerts:
    """Alerts as a flush at ``now_ns`` sees them. All of them count as marked."""

    alerts: tuple[Alert, ...]
    now_ns: int

    def __len__(self) -> int:
        return len(self.alerts)

    def __iter__(self) -> Iterator[Alert]:
        return iter(self.alerts)

    def marked(self, start: int, count: int, _marks: int) -> list[tuple[int, int]]:
        part = list(enumerate(self.alerts))[start : start + count]
        return [(place, one.fingerprint) for place, one in part]

    def cohorts(
        self, start: int, count: int, marks: int, _tested: object
    ) -> list[list[tuple[int, int, int]]]:
        """Each alert stands alone, so that rules decide anew for each."""
        return [[(at, key, self.alerts[at].starts_at.ns)] for at, key in self.marked(start, count, marks)]

    def reads_as(self, other: PlainAlerts) -> bool:
        return self._shown() == other._shown()

    def _shown(self) -> list[tuple[object, ...]]:
        return [self.made_at(position, lambda *fields: fields) for position in range(len(self))]

    def labels_at(self, place: int) -> Labels:
        return self.alerts[place].labels

    def stored_at(self, place: int) -> SimpleNamespace:
        """Each alert has come just now, and none has ended by ``resolve_timeout``."""
        ends_at_ns = self.alerts[place].ends_at_ns
        return SimpleNamespace(ends_at_ns=ends_at_ns, updated_at_ns=self.now_ns, fields=lambda: (False,))

    def without(self, gone: list[int]) -> PlainAlerts:
        return self._those([place not in gone for place in range(len(self))])

    def first(self, count: int) -> PlainAlerts:
        return PlainAlerts(self.alerts[:count], self.now_ns)

    def still_firing(self) -> PlainAlerts:
        return self._those([not one.resolved_at(self.now_ns) for one in self.alerts])

    def as_firing(self, hashes: Container[int]) -> PlainAlerts:
        shown = (
            replace(one, ends_at=ZERO) if alert_hash(one.labels) in hashes else one for one in self.alerts
        )
        return PlainAlerts(tuple(shown), self.now_ns)

    @property
    def digest(self) -> int:
        return hash((self.hashes, *self.starts_ns(0, len(self))))

    def has_ended(self, position: int) -> bool:
        return self.alerts[position].resolved_at(self.now_ns)

    def only_resolved(self) -> PlainAlerts:
        return self._those([one.resolved_at(self.now_ns) for one in self.alerts])

    def begun_before(self, time_ns: int) -> list[int]:
        return [place for place, one in enumerate(self.alerts) if one.starts_at.ns < time_ns]

    has_texts = True

    def starts_ns(self, start: int, count: int) -> list[int]:
        return [one.starts_at.ns for one in self.alerts[start : start + count]]

    episodes_ns = starts_ns

    def ends_ns(self, of_firing_ns: int) -> list[int]:
        return [one.ends_at_ns if one.resolved_at(self.now_ns) else of_firing_ns for one in self.alerts]

    def restored(self, _before_ns: int, _except_for: Container[int]) -> list[tuple[int, int, int, int]]:
        return []  # All were received by this process.

    def _those(self, wanted: list[bool]) -> PlainAlerts:
        kept = (one for one, is_wanted in zip(self.alerts, wanted, strict=True) if is_wanted)
        return PlainAlerts(tuple(kept), self.now_ns)

    @property
    def hashes(self) -> tuple[int, ...]:
        return tuple(alert_hash(one.labels) for one in self.alerts)

    @property
    def firing(self) -> tuple[int, ...]:
        return self.still_firing().hashes

    @property
    def resolved(self) -> tuple[int, ...]:
        return self.only_resolved().hashes

    def json(self, *, by_name: bool = False) -> PlainJson:
        return PlainJson(self, by_name)

    def at(self, positions: Sequence[int]) -> PlainAlerts:
        return PlainAlerts(tuple(self.alerts[position] for position in positions), self.now_ns)

    def text_bytes(self) -> int:
        return sum(len(json.dumps([one.labels, one.annotations, one.generator_url])) for one in self.alerts)

    def made_at[T](self, position: int, make: Make[T]) -> T:
        one = self.alerts[position]
        return make(
            dict(one.labels),
            dict(one.annotations),
            (one.starts_at.ns, one.starts_at.offset_s),
            (one.ends_at.ns, one.ends_at.offset_s) if one.resolved_at(self.now_ns) else None,
            one.generator_url,
            one.fingerprint,
        )

    def values_of(self, name: str) -> Iterator[str]:
        return (one.labels.get(name, "") for one in self.alerts)

    def common(self) -> tuple[Labels, Labels]:
        written = self.json()
        return json.loads(written.common_labels), json.loads(written.common_annotations)


@dataclass(frozen=True)
class PlainJson:
    """The JSON of the alerts in a webhook message."""

    source: PlainAlerts
    by_name: bool

    def advance(self, _step_bytes: int) -> bool:
        return True

    def take(self) -> bytes:
        alerts = [_as_json(one, self.source.now_ns) for one in self.source.alerts]
        return encode_json([dict(sorted(one.items())) if self.by_name else one for one in alerts])[1:-1]

    @property
    def common_labels(self) -> bytes:
        return encode_json(_common([one.labels for one in self.source.alerts]))

    @property
    def common_annotations(self) -> bytes:
        return encode_json(_common([one.annotations for one in self.source.alerts]))


def _as_json(one: Alert, now_ns: int) -> dict[str, object]:
    resolved = one.resolved_at(now_ns)
    return {
        "status": "resolved" if resolved else "firing",
        "labels": one.labels,
        "annotations": one.annotations,
        "startsAt": format_nano(one.starts_at),
        "endsAt": format_nano(one.ends_at if resolved else ZERO),
        "generatorURL": one.generator_url,
        "fingerprint": f"{one.fingerprint:016x}",
    }


def _common(sets: list[Labels]) -> dict[str, str]:
    first = sets[0] if sets else {}
    return {name: value for name, value in first.items() if all(one.get(name, "") == value for one in sets)}
