"""Cases for the rules of delivery, without a log or a clock. Alerts are written as in ``deliveries.py``."""

from collections.abc import Iterable
from copy import replace

from amfast._ext.codec.pb import EntryFields
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Case, IntegrationRole, NodeFacts
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.record import NO_RECORD, Record
from amfast.notify.view.restored_alerts import NOTHING_RESTORED
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert, at
from tests.support.deliveries import KEY, hashes
from tests.support.flushes import flush_at

NOW_NS = at(100_000).ns
NODE = NodeFacts(NOTHING_RESTORED, at(0).ns, *[lambda _: False] * 4)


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
    """``fields`` are those of the flush."""
    role = IntegrationRole("webhook", send_resolved, is_fallback=is_fallback)
    age_ns = 0 if record.entry is None else NOW_NS - record.at_ns
    return Case(KEY, flush_at(NOW_NS, **fields), alerts_of(text), role, record, NODE, NOW_NS, age_ns)


def set_notes(
    nflog: NotificationLog, key: Key, *, next_us: int | None = None, **notes: Iterable[int]
) -> None:
    """Replace some notes of a record whose group is flushed next at a time."""
    record = replace(nflog.record_of(key), **{name: frozenset(noted) for name, noted in notes.items()})
    nflog.keep(key, record, flush_at(0, next_us=next_us))
