"""Stores that exchange records directly, each with its own clocks."""

import json

from amfast._ext.sharing.copies import RECORDS_MAX, Copies
from amfast._ext.sharing.reports import Reports
from amfast._ext.sharing.saved import dump, restore
from amfast.model.timestamp import NS, Time, format_nano
from amfast.sharing.conflicts import judge
from tests.support.alert_side import make_store

START_NS = 1_800_000_000 * NS
TIMEOUT_S = 300
WEEK_S = 7 * 86_400


class Timeline:
    """The true time, in seconds since the start."""

    def __init__(self) -> None:
        self.now_s = 0.0

    def text(self, at_s: float) -> str:
        return format_nano(Time(START_NS + round(at_s * NS)))

    def alert(
        self, name: str = "a", *, starts: float | None = None, ends: float | None = None, **more: object
    ):
        times = {
            key: self.text(at_s) for key, at_s in (("startsAt", starts), ("endsAt", ends)) if at_s is not None
        }
        return {"labels": {"alertname": name}, **times, **more}


class Member:
    """A store with its reports. It is its own clock, whose wall time is wrong by ``wrong_s``."""

    def __init__(self, timeline: Timeline, *, wrong_s: float = 0, boot_s: float = 0, limit: int = 0) -> None:
        self.timeline, self.wrong_s, self._boot_s = timeline, wrong_s, boot_s
        self.store = make_store(self, limit=limit)
        self.reports = Reports(self.store.table)
        self.store.watch(self.reports)
        self.copies = Copies(self.reports, judge, self.store.post_copies)
        self.fetched = 0

    def now_ns(self) -> int:
        return START_NS + round((self.timeline.now_s + self.wrong_s) * NS)

    def monotonic_us(self) -> int:
        return round((self.timeline.now_s + self._boot_s) * 1e6)

    def times(self) -> tuple[int, int]:
        return self.monotonic_us(), self.now_ns()

    def post(self, *alerts: object) -> None:
        self.store.post(json.dumps(alerts).encode(), TIMEOUT_S * NS)

    def records(self) -> bytes:
        return self.reports.scan(0, RECORDS_MAX, *self.times())[1]

    def pull(self, other: Member, *, there_s: float = 0, back_s: float = 0) -> None:
        """Compare all alerts of another member. The request and the answer take the given times."""
        asked_us = self.monotonic_us()
        self.timeline.now_s += there_s
        records = other.records()
        self.timeline.now_s += back_s
        if keys := self.copies.merge(records, asked_us, *self.times()):
            self.fetched += 1
            asked_us = self.monotonic_us()
            self.copies.merge(
                other.copies.texts(keys, 1 << 20, 1 << 20, *other.times())[1], asked_us, *self.times()
            )

    def due(self) -> bytes:
        return self.reports.sweep(0, 1 << 20, *self.times())[1]

    def collect(self) -> None:
        self.reports.now_us = self.monotonic_us()
        self.store.table.collect(self.now_ns(), 0, 1 << 20)
        self.store.table.sweep(0, 1 << 20)

    def save(self) -> tuple[bytes, bytes, int]:
        return self.store.dump(0)[1], dump(self.reports, 0, RECORDS_MAX, *self.times())[1], self.now_ns()

    def restore(self, rows: bytes, resolutions: bytes, saved_at_ns: int) -> None:
        self.store.restore(rows, saved_at_ns)
        restore(self.reports, resolutions, *self.times())

    def firing(self) -> dict[str, float]:
        """Return the true time of the end of each firing alert, by its name."""
        return {
            one.labels["alertname"]: round((one.ends_at_ns - START_NS) / NS, 3)
            for one in self.store
            if one.ends_at_ns > self.now_ns()
        }


def exchange(*members: Member, **way_s: float) -> None:
    """Let each member pull from each other one, twice."""
    for _ in range(2):
        for one in members:
            for other in members:
                if one is not other:
                    one.pull(other, **way_s)
