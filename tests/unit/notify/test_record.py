"""What holds for a record whichever entries it meets, and that its notes come back from where they are stored."""

import json
from copy import replace

from hypothesis import given, settings
from hypothesis import strategies as st

from amfast._ext.codec.pb import EntryFields, encode_entry
from amfast.notify.log.formats import HAND_OVER, READING_STEP_NS, HandOver
from amfast.notify.log.log_keys import ALL_GROUPS
from amfast.notify.log.receiver_data import UNANNOUNCED, listed_text, with_texts
from amfast.notify.log.record import NO_RECORD, Lost, Partial, Record
from amfast.notify.log.writer import signature
from tests.support.alerts import at
from tests.support.cases import KEY, hashes, new_log, notified
from tests.support.flushes import HOUR_NS, flush_at
from tests.support.states import marshalled

NOW_NS = at(0).ns
CHEAP = settings(max_examples=50)
HASH = st.sampled_from([0, 1, 26, 2**63, 2**64 - 1])
HASHES = st.frozensets(HASH)
TIME = st.integers(0, 3).map(lambda steps: NOW_NS - steps * READING_STEP_NS)
TIMES = st.dictionaries(HASH, TIME)


def entry_of(firing, resolved, at_ns: int, writer: str = "peer") -> EntryFields:
    lists = tuple(sorted(firing)), tuple(sorted(set(resolved).difference(firing)))
    return EntryFields(*KEY, at_ns, *lists, b"", signature(writer), NOW_NS + HOUR_NS)


ENTRIES = st.builds(entry_of, HASHES, HASHES, TIME, st.sampled_from("ab"))
RECORDS = st.builds(
    Record,
    entry=st.none() | ENTRIES,
    left_out=HASHES,
    pending=HASHES,
    undelivered=HASHES,
    resolved_ns=TIMES,
)


@CHEAP
@given(
    st.lists(ENTRIES, min_size=1, max_size=4, unique_by=lambda entry: (entry.timestamp_ns, entry.unknown)),
    st.data(),
)
def test_the_same_entries_in_any_order_and_repeated_give_the_same_entry(entries, data):
    here, there = new_log("here"), new_log("there")
    for nflog, heard in (here, entries), (there, data.draw(st.permutations(entries * 2))):
        for entry in heard:
            nflog.merge(encode_entry(entry, entry.expires_at_ns))
    assert here.record_of(KEY).entry == there.record_of(KEY).entry == there.peek(KEY)
    assert here.record_of(KEY).at_ns == max(entry.timestamp_ns for entry in entries)


@CHEAP
@given(RECORDS, ENTRIES)
def test_an_entry_that_is_merged_again_changes_no_note(record, entry):
    merged = record.merge(entry, NOW_NS)
    assert merged.merge(entry, NOW_NS) == merged


@CHEAP
@given(RECORDS, ENTRIES, HASHES, st.booleans())
def test_an_alert_is_undelivered_until_an_entry_announces_it(record, entry, unheard, is_of_go_member):
    if unheard:
        entry = entry._replace(receiver_data=with_texts(b"", listed_text(unheard, UNANNOUNCED)))
    announced_before = () if is_of_go_member else set(entry.resolved) - unheard
    merged = record.merge(entry, NOW_NS, is_of_go_member=is_of_go_member)
    assert merged.undelivered == record.undelivered.difference(entry.firing, announced_before)


@CHEAP
@given(RECORDS, ENTRIES)
def test_an_alert_is_pending_until_an_entry_lists_it(record, entry):
    assert record.merge(entry, NOW_NS).pending == record.pending.difference(entry.firing, entry.resolved)


@CHEAP
@given(RECORDS, ENTRIES)
def test_the_last_word_on_an_alert_is_that_of_the_new_entry_or_else_of_the_one_before(record, entry):
    merged = record.merge(entry, NOW_NS)
    assert merged.notified >= {*record.firing, *entry.firing}.difference(entry.resolved)
    assert merged.notified.isdisjoint(entry.resolved)
    resolved = {*record.resolved, *entry.resolved}
    assert merged.recovered_ns(resolved).keys() == resolved - merged.notified


def test_an_unconfirmed_resolution_says_nothing_of_an_entry_that_lacks_the_alert():
    record = notified("a")
    record = record.with_ends(hashes("a"), record.at_ns + READING_STEP_NS)
    assert record.unlogged_ends == hashes("a")
    assert replace(record, entry=record.entry._replace(firing=())).unlogged_ends == hashes("")


@CHEAP
@given(st.integers(1, 3), st.integers(1, 3), st.integers(1, 80))
def test_the_notes_stay_bounded_however_many_new_alerts_the_entries_have(firing, resolved, messages):
    record = NO_RECORD
    for first in range(10, 10 * messages + 1, 10):
        entry = entry_of(range(first - firing, first), range(first, first + resolved), NOW_NS + first)
        record = record.merge(entry, NOW_NS)
    assert len(record.notified_or_due) <= 2 * firing
    assert len(record.resolved_ns) <= 30 * resolved


@CHEAP
@given(HASHES, HASHES, TIMES)
def test_a_restart_gets_the_notes_back_from_the_rows_and_is_unsure_of_the_pending(
    pending, undelivered, resolved_ns
):
    record = Record(pending=pending, undelivered=undelivered, resolved_ns=resolved_ns)
    nflog = new_log("here")
    nflog.keep(KEY, record)
    restarted = new_log()
    restarted.restore_rows(json.loads(json.dumps(list(nflog.rows()))), NOW_NS)
    assert restarted.record_of(KEY) == replace(record, maybe_fired=pending)


@CHEAP
@given(
    TIMES,
    TIMES,
    ENTRIES,
    st.frozensets(st.sampled_from(["ann", "Bö <b@example.org>"])),
    HASHES,
    st.booleans(),
)
def test_a_peer_and_a_restart_get_the_notes_from_the_side_entries(
    ended_ns, corrected_ns, mail, recipients, lost, is_refused
):
    record = Record(
        ended_ns=ended_ns,
        corrected_ns=corrected_ns,
        lost=Lost(lost, NOW_NS, is_refused),
        last_partial=Partial(recipients, mail.firing, mail.resolved, NOW_NS, mail.timestamp_ns),
    )
    nflog = new_log("here")
    nflog.keep(KEY, record, flush_at(NOW_NS))
    peer, restarted = new_log("peer"), new_log("here")
    peer.merge(marshalled(nflog))
    restarted.load(marshalled(nflog))
    assert nflog.record_of(KEY) == peer.record_of(KEY) == restarted.record_of(KEY) == record


@CHEAP
@given(st.frozensets(HASH, min_size=1), HASHES, HASHES)
def test_a_node_that_stops_hands_over_the_undelivered_alerts_of_all_groups_in_one_entry(
    undelivered, also_undelivered, pending
):
    nflog = new_log("here")
    nflog.keep(KEY, Record(undelivered=undelivered))
    nflog.keep((b"other", *KEY[1:]), Record(undelivered=also_undelivered, pending=pending))
    nflog.hand_over()
    assert HAND_OVER.get(nflog, (ALL_GROUPS, *KEY[1:])).value == HandOver(
        undelivered | also_undelivered, pending
    )
