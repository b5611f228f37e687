"""The stored forms of a record, which other releases read."""

from copy import replace

import msgpack
import pytest

from amfast._ext.codec.pb import EntryFields, decode_entries
from amfast.notify.log.record import NO_RECORD, Lost, Partial, Record
from tests.support.cases import KEY, new_log
from tests.support.flushes import HOUR_NS, flush_at
from tests.support.states import marshalled

NOW_NS = 1_800_000_000_000_000_000
DEBTS = Record(undelivered=frozenset({26, 27}), pending=frozenset({28}))
MAIL = Record(last_partial=Partial(frozenset({"ann"}), (26,), (27,), NOW_NS, 0))


@pytest.fixture
def nflog():
    return new_log()


def stored(name: str, data: bytes = b"", *, hours: int = 2, **fields) -> EntryFields:
    entry = EntryFields(b"{}:{}", name, "webhook", 0, NOW_NS, (), (), data, b"", NOW_NS + hours * HOUR_NS)
    return entry._replace(**fields)


def fact(name: str, value: object, *, group: bytes = b"{}:{}", **fields) -> EntryFields:
    packed = msgpack.packb(value)
    field = b"\xda\x3e%c%b" % (len(packed), packed)
    return stored("team", group_key=group, integration=f"webhook:{name}", envelope=field, **fields)


@pytest.mark.parametrize(
    ("record", "entry"),
    [
        (Record(ended_ns={26: NOW_NS, 27: NOW_NS}), fact("ended", {"rows": [[NOW_NS, [26, 27]]]}, hours=48)),
        (Record(corrected_ns={26: NOW_NS}), fact("corrected", {"rows": [[NOW_NS, [26]]]}, hours=48)),
        (Record(named_ns={26: NOW_NS}), fact("named", {"rows": [[NOW_NS, [26]]]}, hours=48)),
        (
            Record(lost=Lost(frozenset({26}), NOW_NS, is_refused=True)),
            fact("lost", {"hashes": [26], "at_ns": NOW_NS, "is_refused": True}),
        ),
        (
            MAIL,
            fact(
                "partial",
                {"recipients": ["ann"], "firing": [26], "resolved": [27], "at_ns": NOW_NS, "follows_ns": 0},
            ),
        ),
    ],
)
def test_the_fact_of_a_note_keeps_its_form(nflog, record, entry):
    nflog.keep(KEY, record, flush_at(NOW_NS))
    assert decode_entries(marshalled(nflog)) == [entry]


def test_a_further_end_with_the_time_of_an_entry_of_yesterday_displaces_no_other(nflog):
    for ended in ((26,), (26, 27)):
        nflog.keep(KEY, Record(ended_ns=dict.fromkeys(ended, NOW_NS - 25 * HOUR_NS)), flush_at(NOW_NS))
    assert nflog.record_of(KEY).ended_ns.keys() == {26, 27}


def test_an_empty_fact_withdraws_a_mail_to_some_recipients(nflog):
    for record in MAIL, NO_RECORD:
        nflog.keep(KEY, record, flush_at(NOW_NS))
    assert decode_entries(marshalled(nflog)) == [fact("partial", None, timestamp_ns=NOW_NS + 1)]


def test_the_entry_of_a_stop_keeps_its_form(nflog):
    nflog.keep(KEY, DEBTS)
    nflog.hand_over()
    value = {"undelivered": [26, 27], "pending": [28]}
    assert decode_entries(marshalled(nflog)) == [fact("hand-over", value, group=b"(all groups)")]


def test_hidden_firing_alerts_keep_their_form(nflog):
    nflog.record(KEY, (26, 27), (), HOUR_NS, hides_firing=True)
    assert decode_entries(marshalled(nflog)) == [stored("team", b"B\x18\n\ramfast.firing\x12\x07\n\x0526 27")]


def test_the_rows_keep_their_form(nflog):
    nflog.keep(KEY, replace(DEBTS, resolved_ns={29: NOW_NS}))
    assert list(nflog.rows()) == [
        ["{}:{}", "team", "webhook", 0, [28]],
        ["{}:{}", "team (unannounced)", "webhook", 0, [26, 27]],
        ["{}:{}", "team (recovered at 1800000000000000000)", "webhook", 0, [29]],
    ]
