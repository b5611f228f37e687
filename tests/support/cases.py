"""Inputs for the pure rules of delivery, and for the stored forms of the notification log.

Alerts are named by letters. ``"a -b"`` stands for ``a`` firing and ``b`` resolved.
"""

from collections.abc import Iterable
from copy import replace

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import EntryFields
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Case, IntegrationRole, NodeFacts
from amfast.notify.log.log_keys import Key, log_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.record import NO_RECORD, Record
from amfast.notify.trust.restored_alerts import NOTHING_RESTORED
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert, at
from tests.support.flushes import HOUR_NS, flush_at, view_at
from tests.support.states import marshalled

KEY = log_key("{}:{}", "team", "webhook", 0)
NOW_NS = at(100_000).ns
NODE = NodeFacts(NOTHING_RESTORED, at(0).ns, *[lambda _: False] * 4, lambda _key: NO_RECORD)


def hashes(letters: str) -> frozenset[int]:
    return frozenset(alert_hash({"i": letter}) for letter in letters)


def alerts_of(text: str) -> PlainAlerts:
    """They began long ago, and so did the resolved ones end."""
    listed = (alert(i=word[-1], starts=0, ends=1 if "-" in word else None) for word in text.split())
    return PlainAlerts(tuple(listed), NOW_NS)


def told(text: str, age_ns: int = 60 * NS, **notes: str) -> Record:
    """The record after a message. Each note is given by the letters of its alerts."""
    alerts = alerts_of(text)
    entry = EntryFields(*KEY, NOW_NS - age_ns, alerts.firing, alerts.resolved, b"", b"", NOW_NS)
    return Record(entry, **{name: hashes(letters) for name, letters in notes.items()})


def case_of(
    text: str = "",
    record: Record = NO_RECORD,
    *,
    send_resolved: bool = True,
    is_fallback: bool = False,
    **fields,
) -> Case:
    """``fields`` are those of the view or of its flush."""
    role = IntegrationRole("webhook", send_resolved, fallback_for="pager" if is_fallback else "")
    age_ns = 0 if record.entry is None else NOW_NS - record.at_ns
    view = view_at(NOW_NS, alerts_of(text), **fields)
    return Case(KEY, view, view.alerts, role, record, NODE, NOW_NS, age_ns)


class SteppedClock:
    """A clock for code that never waits. Time passes only when the test says so."""

    def __init__(self) -> None:
        self.skew_ns = 0
        self._elapsed_ns = 0

    def now_ns(self) -> int:
        return at(0).ns + self._elapsed_ns + self.skew_ns

    def monotonic_us(self) -> int:
        return 10**12 + self._elapsed_ns // 1000

    def pass_s(self, seconds: float) -> None:
        self._elapsed_ns += round(seconds * NS)


def new_log(writer: str = "", clock: SteppedClock | None = None) -> NotificationLog:
    """An empty log. Without a writer, its entries look like those of Alertmanager."""
    nflog = NotificationLog(clock=clock or SteppedClock(), retention_ns=120 * HOUR_NS)
    if writer:
        nflog.sign_as(writer)
    return nflog


def entry_of_peer(clock: SteppedClock, firing: str, resolved: str) -> bytes:
    """The entry that another member writes and gossips now."""
    peer_log = new_log("peer", clock)
    peer_log.record(KEY, hashes(firing), hashes(resolved), HOUR_NS)
    return marshalled(peer_log)


def set_notes(
    nflog: NotificationLog, key: Key, *, next_us: int | None = None, **notes: Iterable[int]
) -> None:
    """Replace some notes of a record whose group is flushed next at a time."""
    record = replace(nflog.record_of(key), **{name: frozenset(noted) for name, noted in notes.items()})
    nflog.keep(key, record, flush_at(0, next_us=next_us))
