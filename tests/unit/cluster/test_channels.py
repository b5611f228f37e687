"""Which way updates leave, what is merged, what is passed on."""

import logging

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast._ext.codec.pb import decode_full_state, decode_part, encode_full_state, encode_part, whole_records
from amfast.cluster.channels import BACKLOG_BYTES_MAX, OVERSIZE_QUEUE_MAX, STATE_BYTES_MAX, Channels
from amfast.cluster.log_rate_limit import LINES_A_SECOND, LogRateLimit
from amfast.cluster.long_messages import ArrivingState
from amfast.runtime.slices import STEP_BYTES, exhaust
from tests.support.states import full_state

LOG = logging.getLogger("test.cluster")


class Records:
    """A state that takes anything but b"bad"; everything unseen is news."""

    def __init__(self):
        self.seen = []

    def marshalling(self):
        return iter(self.seen)

    def merge(self, data):
        if data == b"bad":
            raise ValueError("cannot decode record 0")
        news = data not in self.seen
        self.seen.append(data)
        return int(news)


class Wires:
    def __init__(self):
        self.gossiped = []
        self.woken = []
        self.may_warn = True
        self.channels = Channels(self.gossiped.append, self.woken.append, LOG, lambda: self.may_warn)
        self.nfl, self.sil = Records(), Records()
        self.nfl_channel = self.channels.add("nfl", self.nfl)
        self.sil_channel = self.channels.add("sil", self.sil)


@pytest.fixture
def wires():
    return Wires()


@pytest.mark.parametrize("size", [0, 1, 127, 128, 691, 692])
def test_a_part_of_at_most_700_bytes_is_gossiped(wires, size):
    wires.sil_channel.broadcast(bytes(size))
    assert [decode_part(part) for part in wires.gossiped] == [("sil", bytes(size))]
    assert len(wires.gossiped[0]) <= 700
    assert not wires.woken


@pytest.mark.parametrize("size", [693, 700, 701, 100_000])
def test_a_larger_part_is_queued_for_tcp(wires, size):
    wires.sil_channel.broadcast(bytes(size))
    assert wires.woken == [wires.sil_channel]
    assert decode_part(wires.sil_channel.oversize[0]) == ("sil", bytes(size))
    assert not wires.gossiped
    assert not wires.nfl_channel.oversize


def test_a_full_oversize_queue_drops_and_counts(wires):
    for _ in range(OVERSIZE_QUEUE_MAX + BACKLOG_BYTES_MAX // 1000 + 3):
        wires.sil_channel.broadcast(bytes(1000))
    assert len(wires.sil_channel.oversize) == OVERSIZE_QUEUE_MAX == 200
    assert wires.sil_channel.oversize_dropped == 3


def test_what_gossip_would_bring_too_late_also_goes_by_tcp_in_batches(wires):
    wires.channels.is_backlogged = lambda: len(wires.gossiped) > 110
    records = [b"%0100d" % number for number in range(1000)]
    for record in records:
        wires.nfl_channel.broadcast(record)
    batches = [decode_part(part)[1] for part in iter(wires.nfl_channel.next_for_tcp, b"")]
    assert (len(wires.gossiped), len(batches), b"".join(batches)) == (1000, 2, b"".join(records[10:]))
    assert wires.nfl_channel.backlog_bytes == 0


def test_news_is_passed_on_once_and_known_things_are_not(wires):
    part = encode_part("sil", b"record")
    wires.channels.receive_update(part)
    wires.channels.receive_update(part)
    assert wires.gossiped == [part]
    assert wires.sil_channel.propagated == 1
    assert wires.nfl.seen == []
    assert (wires.channels.update.received, wires.channels.update.received_bytes) == (2, 2 * len(part))


@pytest.mark.parametrize("size", [693, 700, 701])
def test_news_too_large_for_gossip_is_merged_but_not_passed_on(wires, size):
    wires.channels.receive_update(encode_part("nfl", bytes(size)))
    assert wires.nfl.seen == [bytes(size)]
    assert not wires.gossiped
    assert not wires.woken


@pytest.mark.parametrize(
    ("part", "warning"),
    [
        (b"\xff\xff", "decode broadcast"),
        (encode_part("sil", b"bad"), "merge broadcast"),
        (encode_part("new", b"record"), None),
        (b"", None),
    ],
)
def test_an_unusable_update_changes_nothing(wires, caplog, part, warning):
    wires.channels.receive_update(part)
    assert [record.message for record in caplog.records] == ([warning] if warning else [])
    assert not wires.gossiped
    assert not wires.sil.seen
    assert wires.channels.update.received == 1


def test_the_full_state_holds_every_channel_in_order(wires):
    wires.sil.seen = [b"a", b"b"]
    state = full_state(wires.channels)
    assert decode_full_state(state) == [("nfl", b""), ("sil", b"ab")]
    assert (wires.channels.full_state.sent, wires.channels.full_state.sent_bytes) == (1, len(state))


def test_without_channels_the_full_state_is_empty():
    assert full_state(Channels(lambda _: None, lambda _: None, LOG, lambda: True)) == b""


def test_an_empty_full_state_is_the_reference_bytes(wires):
    assert full_state(wires.channels).hex() == "0a050a036e666c0a050a0373696c"


def test_unknown_parts_of_a_full_state_are_skipped(wires, caplog):
    wires.channels.receive_full_state(encode_full_state([("new", b"x"), ("sil", b"record")]))
    assert [record.message for record in caplog.records] == ["unknown state key"]
    assert wires.sil.seen == [b"record"]


def test_an_undecodable_part_ends_a_full_state(wires, caplog):
    wires.channels.receive_full_state(encode_full_state([("nfl", b"bad"), ("sil", b"record")]))
    assert [record.message for record in caplog.records] == ["merge remote state"]
    assert not wires.sil.seen


def arriving(data, size=1000):
    pieces = (data[at : at + size] for at in range(0, len(data), size))
    return ArrivingState(len(data), lambda: next(pieces))


def delimited(size):
    return encode_part("", bytes(size))[1:]


@pytest.mark.parametrize("size", [3, 1000, STEP_BYTES])
def test_a_long_state_is_merged_in_steps_of_whole_records(wires, caplog, size):
    entries, long = delimited(300) * 500, delimited(3 * STEP_BYTES)
    parts = [("nfl", entries + long + entries), ("new", entries), ("sil", delimited(5))]
    unknown_fields = b"\x10\x85\x01\x1a\x02ab\x25abcd"
    exhaust(wires.channels.receiving_full_state(arriving(unknown_fields + encode_full_state(parts), size)))
    assert (b"".join(wires.nfl.seen), wires.sil.seen) == (parts[0][1], [delimited(5)])
    assert all(data == long or whole_records(data) == len(data) <= STEP_BYTES for data in wires.nfl.seen)
    assert caplog.messages == ["unknown state key"]


@pytest.mark.parametrize("end", [b"\x05a", b"\x80", b"\xff" * 11])
def test_a_long_state_is_merged_up_to_its_fault(wires, caplog, end):
    entries = delimited(300) * 500
    state = encode_full_state([("nfl", entries + end), ("sil", delimited(5))])
    exhaust(wires.channels.receiving_full_state(arriving(state)))
    assert (b"".join(wires.nfl.seen), wires.sil.seen) == (entries, [])
    assert caplog.messages == ["merge remote state"]


@given(st.binary(max_size=40))
def test_any_bytes_of_a_long_message_cost_at_most_a_warning(data):
    channels = Wires().channels
    for head in (b"", b"\x0a\x14", b"\x0a\x03sil\x12\x10"):
        exhaust(channels.receiving_full_state(arriving(head + data)))
        exhaust(channels.receiving_update(arriving(head + data)))


def test_a_broken_full_state_is_refused_whole(wires, caplog):
    wires.channels.receive_full_state(encode_full_state([("sil", b"record")])[:-1])
    assert [record.message for record in caplog.records] == ["merge remote state"]
    assert not wires.sil.seen
    assert wires.channels.full_state.received == 1


def test_a_record_that_no_receiver_takes_is_left_out_and_the_rest_is_sent(wires, caplog):
    wires.nfl.seen, wires.sil.seen = [b"entry"], [bytes(21 << 20), b"silence"]
    first, second = (decode_full_state(full_state(wires.channels)) for _ in range(2))
    assert first == [("nfl", b"entry"), ("sil", b"")]
    assert second == [("nfl", b"entry"), ("sil", b"silence")]
    assert [record.message for record in caplog.records] == [
        "state is too large to be sent to a peer at once"
    ] * 2


@pytest.mark.parametrize("others", [1, 9])
def test_a_state_that_no_receiver_takes_at_once_comes_with_several_exchanges(wires, others):
    records = [bytes((number,)) * (1 << 20) for number in range(50)]
    wires.nfl.seen, wires.sil.seen = [bytes(1 << 20)] * others, records
    came, exchanges = set(), 0
    while len(came) < len(records):
        state = full_state(wires.channels)
        assert len(state) <= STATE_BYTES_MAX
        (_, entries), (_, silences) = decode_full_state(state)
        assert len(entries) == others << 20, "what is short is there whole"
        came.update(silences[at] for at in range(0, len(silences), 1 << 20))
        exchanges += 1
    assert exchanges == {1: 3, 9: 5}[others]


def test_two_states_that_are_too_large_share_the_room(wires):
    wires.nfl.seen, wires.sil.seen = ([bytes(1 << 20)] * 30 for _ in range(2))
    assert [len(data) >> 20 for _, data in decode_full_state(full_state(wires.channels))] == [9, 10]


def test_a_record_that_no_receiver_takes_is_dropped_and_counted(wires):
    wires.sil_channel.broadcast(bytes(21 << 20))
    assert not wires.sil_channel.oversize
    assert wires.sil_channel.oversize_dropped == 1


def test_what_strangers_send_costs_a_line_only_as_far_as_the_ration_goes(wires, caplog):
    wires.channels.receive_update(b"\xff")
    wires.may_warn = False
    for _ in range(100):
        wires.channels.receive_update(b"\xff")
    assert caplog.messages == ["decode broadcast"]


def test_the_ration_is_so_many_lines_a_second():
    class Clock:
        now_us = 10**12

        def monotonic_us(self):
            return self.now_us

    clock = Clock()
    ration = LogRateLimit(clock)
    assert sum(ration.allows() for _ in range(1000)) == LINES_A_SECOND
    clock.now_us += 1_000_000
    assert ration.allows()
