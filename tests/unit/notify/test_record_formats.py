"""The stored forms of a record. Commit 2c99d281 has written the expected values, and other releases read them."""

from copy import replace

import pytest

from amfast._ext.codec.pb import EntryFields, decode_entries
from amfast.notify.log.record import NO_RECORD, Lost, Partial, Record
from tests.support.cases import KEY, new_log
from tests.support.flushes import HOUR_NS, flush_at
from tests.support.states import marshalled

NOW_NS = 1_800_000_000_000_000_000
DEBTS = Record(owed=frozenset({26, 27}), pending=frozenset({28}))
MAIL = Record(last_partial=Partial(frozenset({"bob", "ann"}), (26,), (27,), NOW_NS, 0))


@pytest.fixture
def nflog():
    return new_log()


def stored(name: str, data: bytes = b"", *, hours: int = 2, **fields) -> EntryFields:
    entry = EntryFields(b"{}:{}", name, "webhook", 0, NOW_NS, (), (), data, b"", NOW_NS + hours * HOUR_NS)
    return entry._replace(**fields)


@pytest.mark.parametrize(
    ("record", "entry"),
    [
        (
            Record(ended_ns={26: NOW_NS, 27: NOW_NS}),
            stored("team (recovered)", b"B\x1c\n\x111800000000000 0 0\x12\x07\n\x051a 1b", hours=48),
        ),
        (
            Record(corrected_ns={26: NOW_NS}),
            stored("team (corrected)", b"B\x19\n\x111800000000000 0 0\x12\x04\n\x021a", hours=48),
        ),
        (
            Record(named_ns={26: NOW_NS}),
            stored("team (named as over)", b"B\x19\n\x111800000000000 0 0\x12\x04\n\x021a", hours=48),
        ),
        (
            Record(lost=Lost(frozenset({26}), NOW_NS, is_refused=False)),
            stored("team (never arrived)", resolved=(26,)),
        ),
        (
            Record(lost=Lost(frozenset({26}), NOW_NS, is_refused=True)),
            stored("team (never arrived)", b"B\x11\n\x07refused\x12\x06\n\x04true", resolved=(26,)),
        ),
        (
            MAIL,
            stored(
                "team (some recipients)",
                b"B\x17\n\nrecipients\x12\t\n\x07ann\nbobB\x0e\n\x07follows\x12\x03\n\x010",
                firing=(26,),
                resolved=(27,),
            ),
        ),
    ],
)
def test_a_side_entry_keeps_its_form(nflog, record, entry):
    nflog.keep(KEY, record, flush_at(NOW_NS))
    assert decode_entries(marshalled(nflog)) == [entry]


def test_a_further_end_with_the_time_of_an_entry_of_yesterday_displaces_no_other(nflog):
    for ended in ((26,), (26, 27)):
        nflog.keep(KEY, Record(ended_ns=dict.fromkeys(ended, NOW_NS - 25 * HOUR_NS)), flush_at(NOW_NS))
    assert nflog.record_of(KEY).ended_ns.keys() == {26, 27}


def test_an_empty_side_entry_withdraws_a_mail_to_some_recipients(nflog):
    for record in MAIL, NO_RECORD:
        nflog.keep(KEY, record, flush_at(NOW_NS))
    assert decode_entries(marshalled(nflog)) == [stored("team (some recipients)", timestamp_ns=NOW_NS + 1)]


def test_the_entry_of_a_stop_keeps_its_form(nflog):
    nflog.keep(KEY, DEBTS)
    nflog.hand_over()
    data = b"B\x16\n\x0bunannounced\x12\x07\n\x0526 27B\x0f\n\x07pending\x12\x04\n\x0228"
    assert decode_entries(marshalled(nflog)) == [stored("team (owed)", data, group_key=b"(all groups)")]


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
