"""Inputs for the pure rules of delivery, and for the stored forms of the notification log.

Alerts are named by letters. ``"a -b"`` stands for ``a`` firing and ``b`` resolved.
"""

from collections.abc import Iterable, Mapping
from copy import replace

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import EntryFields
from amfast.model.timestamp import NS
from amfast.model.unconfirmed import Unconfirmed
from amfast.notify.acknowledgements import _Acknowledged
from amfast.notify.decision.case import Case, Extension, IntegrationRole, NodeFacts
from amfast.notify.escalation.stage import _Escalating
from amfast.notify.fallback.rules import FallbackRules, PrimaryRules
from amfast.notify.log.log_keys import Key, log_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.record import NO_RECORD, Record
from amfast.notify.stages.trust import _LeaveOutUnconfirmed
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


def notified(text: str, age_ns: int = 60 * NS, **notes: str) -> Record:
    """The record after a message. Each note is given by the letters of its alerts."""
    alerts = alerts_of(text)
    entry = EntryFields(*KEY, NOW_NS - age_ns, alerts.firing, alerts.resolved, b"", b"", NOW_NS)
    return Record(entry, **{name: hashes(letters) for name, letters in notes.items()})


def case_of(
    text: str = "",
    record: Record = NO_RECORD,
    *,
    send_resolved: bool = True,
    **fields,
) -> Case:
    """``fields`` are those of the view or of its flush."""
    role = IntegrationRole("webhook", send_resolved)
    age_ns = 0 if record.entry is None else NOW_NS - record.at_ns
    view = view_at(NOW_NS, alerts_of(text), **fields)
    return Case(KEY, view, view.alerts, role, record, NODE, NOW_NS, age_ns)


# Each of these gives a case the extension of a feature, as its stage would.


def _extended(case: Case, extension: Extension, **fields) -> Case:
    view = replace(case.view, extensions=(*case.view.extensions, extension), **fields)
    return replace(case, view=view)


def acknowledged(case: Case, among: str, active: str = "", ended: str = "") -> Case:
    """Of the alerts ``among``, some have an ``active`` acknowledgement, and that of others has just ``ended``."""
    extension = _Acknowledged(alerts_of(among), hashes(active), dict.fromkeys(hashes(ended), NOW_NS - NS))
    return _extended(case, extension, acknowledged=hashes(active))


def unconfirmed(case: Case, by_reason: Mapping[Unconfirmed, str] | None = None) -> Case:
    """The alerts from disk need no reason, because the extension finds them itself."""
    hashes_by_reason = {reason: hashes(letters) for reason, letters in (by_reason or {}).items()}
    return _extended(case, _LeaveOutUnconfirmed(hashes_by_reason))


def as_escalation(case: Case) -> Case:
    return _extended(case, _Escalating(young_max_ns=0), is_escalation=True, keeps_ended=False)


def as_fallback(case: Case, *, is_due: bool = True) -> Case:
    case = replace(case, role=replace(case.role, fallback_for="pager"))
    return _extended(case, FallbackRules((), is_due=is_due, is_failing=is_due))


def with_fallback(case: Case, record: Record = NO_RECORD) -> Case:
    """``record`` is that of the fallback, which gets resolutions."""
    role = IntegrationRole("webhook", send_resolved=True, fallback_for="team")
    case = replace(case, node=replace(case.node, record_of=lambda _key: record))
    return _extended(case, PrimaryRules([(("sms", "webhook", 0), role)]))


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
