"""Converts the pseudo-entries in which releases up to 0.8.0 kept their facts, as they come from a file or a peer.

Such an entry has its kind at the end of its receiver, as in ``pager (outage)``, and its value in texts and in the lists
of alerts. The converted entry keeps the timestamp, so gossip does not pass on a second copy. The entry gets another
key, so a member with an old release keeps its own entry beside it.

The values are plain dictionaries with the field names of the facts' types, which validate them when they are read.
"""

import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any, Final

from amfast._ext.codec.pb import EntryFields
from amfast.model.members import NONSENSE
from amfast.notify.log.facts import FACT_MARK, encode_value, standalone_key
from amfast.notify.log.log_keys import ALL_GROUPS
from amfast.notify.log.receiver_data import numbers_in, texts_in

type _Texts = Mapping[str, str]
type _Value = dict[str, Any]
type _Kinds = Mapping[str, tuple[str, Callable[[EntryFields, _Texts], object]]]
"""By the old name of a kind, its new name and the function that reads its value."""
_NS_PER_MS: Final = 1_000_000
_COUNT_RANGE: Final = 1 << 9
"""An entry of a rate lists each batch of messages as ``milliseconds * _COUNT_RANGE + count``."""


def converted(entry: EntryFields) -> EntryFields:
    """The entry as a typed fact. A malformed pseudo-entry stays as it is, under a name that no receiver has."""
    if FACT_MARK in entry.integration:
        return entry
    prefix, _, old_name = entry.receiver[:-1].rpartition("(")
    receiver, subject = prefix.removesuffix(" "), entry.group_key.decode(errors="replace")
    if old_name == "rate" and subject.startswith("storm "):
        old_name, subject = "storm", subject.removeprefix("storm ")
    kinds = _OF_ALL_GROUPS if entry.group_key == ALL_GROUPS else _OF_ONE_SUBJECT
    with suppress(*NONSENSE):
        name, value_of = kinds[old_name]
        key = entry.group_key, receiver, entry.integration, entry.idx
        if not receiver or name in ("outage", "addresses"):
            key = standalone_key(name, receiver or subject, entry.integration, entry.idx)
        field = encode_value(value_of(entry, texts_in(entry.receiver_data)))
        emptied = entry._replace(firing=(), resolved=(), receiver_data=b"", envelope=field)
        return emptied._replace(group_key=key[0], receiver=key[1], integration=key[2] + FACT_MARK + name)
    return entry


def _by_alert(texts: _Texts, value_of: Callable[[str], object]) -> _Value:
    """The name of each text encodes a value, and the text lists the alerts with that value in hexadecimal."""
    rows = [(value_of(name), [int(word, 16) for word in text.split()]) for name, text in texts.items()]
    return {"rows": rows}


def _reading(name: str) -> tuple[int, int, bool]:
    at_ms, age_ms, is_muted = map(int, name.split())
    return at_ms * _NS_PER_MS, age_ms * _NS_PER_MS, bool(is_muted)


def _writer(name: str) -> tuple[str, int]:
    at_ns, _, node = name.partition(" ")
    return node, int(at_ns)


def _times(_entry: EntryFields, texts: _Texts) -> _Value:
    return _by_alert(texts, lambda name: _reading(name)[0])


def _lost(entry: EntryFields, texts: _Texts) -> _Value:
    return {"hashes": entry.resolved, "at_ns": 0, "is_refused": "refused" in texts}


def _partial(entry: EntryFields, texts: _Texts) -> _Value | None:
    if not texts:
        return None
    mail = {"recipients": texts["recipients"].splitlines(), "follows_ns": int(texts["follows"])}
    return mail | {"firing": entry.firing, "resolved": entry.resolved, "at_ns": 0}


def _hand_over(_entry: EntryFields, texts: _Texts) -> _Value:
    undelivered, pending = (numbers_in(texts.get(name, "")) for name in ("unannounced", "pending"))
    return {"undelivered": undelivered, "pending": pending}


def _failure(entry: EntryFields, texts: _Texts) -> _Value:
    times = {"since_ns": int(texts["since"]), "after_ns": int(texts["after"] or 0)}
    return times | {"alerts": entry.firing or entry.resolved, "is_over": not entry.firing}


def _addresses(_entry: EntryFields, texts: _Texts) -> _Value:
    names = "labels", "group_key", "error", "receiver", "at_ns"
    rows = [dict(zip(names, json.loads(text), strict=True), digest=digest) for digest, text in texts.items()]
    return {"addresses": rows}


def _outage(_entry: EntryFields, texts: _Texts) -> _Value:
    aside = texts.get("aside")
    return {name: texts.get(name, "") for name in ("error", "settings", "address")} | {
        "since_ns": int(texts.get("failing") or texts.get("began") or 0),
        "down_ns": int(texts.get("since") or 0),
        "overdue_ns": int(texts.get("overdue") or 0),
        "send_resolved": texts.get("send_resolved") == "true",
        "group_key": texts.get("group", ""),
        "set_aside": aside if aside in (None, "removed", "cut off") else "changed",
        "is_unreached": "unreached" in texts,
        "is_throttled": "throttled" in texts,
        "is_over": not texts.get("failing"),
    }


def _rate_use(entry: EntryFields, texts: _Texts) -> _Value:
    at_ms = entry.timestamp_ns // _NS_PER_MS
    return {
        "at_ms": at_ms,
        "batches": [(at_ms - number // _COUNT_RANGE, number % _COUNT_RANGE) for number in entry.resolved],
        "busy_ms": int(texts.get("busy", 0)),
        "urgent_ms": int(texts.get("urgent", 0)),
        "announced": (int(texts.get("messages", 0)), int(texts.get("seconds", 0))),
        "is_hanging": "hanging" in texts,
    }


_OF_ONE_SUBJECT: Final[_Kinds] = {
    "recovered": ("ended", _times),
    "corrected": ("corrected", _times),
    "named as over": ("named", _times),
    "never arrived": ("lost", _lost),
    "some recipients": ("partial", _partial),
    "failing": ("failure", _failure),
    "ages": ("ages", lambda _, texts: _by_alert(texts, _reading)),
    "last told": ("last notified", lambda _, texts: _by_alert(texts, _writer)),
    "rate": ("rate use", _rate_use),
    "storm": ("notice", lambda entry, _: {"digests": entry.resolved}),
    "refused": ("refusal", lambda entry, _: {"until_ns": entry.expires_at_ns}),
    "heartbeats": ("heartbeat", lambda _, texts: {"time_ns": int(texts["at"])}),
}
_OF_ALL_GROUPS: Final[_Kinds] = {
    "owed": ("hand-over", _hand_over),
    "never arrived": ("loss", lambda _, texts: texts),
    "outage": ("outage", _outage),
    "addresses": ("addresses", _addresses),
    "refused": ("lost posts", lambda entry, _: {"first_ns": entry.firing[0]}),
}
