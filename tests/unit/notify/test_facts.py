"""Replicated facts, and the conversion of the pseudo-entries of release 0.8.0.

That release's own functions wrote ``vectors/nflogs/0.8.0-facts`` at ``NOW_NS``, with an entry of each of its 17 kinds.
"""

from pathlib import Path

import msgpack
import pytest
from msgspec import Struct

from amfast._ext.codec.pb import decode_entries, encode_entry
from amfast.config.extra import Expectation
from amfast.config.receivers.common import block_of
from amfast.model.pace import Destination, Rate, TemplatedAddress
from amfast.model.timestamp import NS
from amfast.notify.escalation.ages import AgeSample, read_samples
from amfast.notify.fallback import failure_log
from amfast.notify.health.failed_addresses import FailedAddress, FailedAddresses
from amfast.notify.health.health import Health
from amfast.notify.health.outage_log import LoggedOutage, SetAside, end_outage, logged_outage
from amfast.notify.log.facts import FACT_MARK, Facts, Unsigned, encode_value
from amfast.notify.log.formats import HAND_OVER, HandOver
from amfast.notify.log.heartbeat_log import HeartbeatEntry
from amfast.notify.log.log_keys import ALL_GROUPS, key_of_ages, log_key
from amfast.notify.log.loss_log import Loss, recent_loss
from amfast.notify.log.lost_post_log import lost_posts
from amfast.notify.log.receiver_data import texts_in, with_texts
from amfast.notify.log.record import Lost, Partial, Record
from amfast.notify.log.rejection_log import rejected_until_ns
from amfast.notify.log.storm_log import last_notice
from amfast.notify.log.writer import Writer
from amfast.notify.queue.rate_log import RATE_USE, RateUse, read_use
from amfast.notify.sending.last_notified_log import notified_before_mute
from tests.support.cases import KEY, SteppedClock, new_log
from tests.support.flushes import HOUR_NS
from tests.support.states import marshalled

OF_RELEASE = (Path(__file__).parents[2] / "vectors" / "nflogs" / "0.8.0-facts").read_bytes()
NOW_NS = 1_800_000_000 * NS
CHAT = log_key("{}:{}", "chat", "slack", 1)


class Count(Struct, frozen=True):
    number: Unsigned


COUNTS = Facts("count", Count)


def encoded(*entries) -> bytes:
    return b"".join(encode_entry(entry, entry.expires_at_ns) for entry in entries)


def test_a_fact_reaches_a_peer_and_its_watcher_but_is_no_notification():
    here, there, seen = new_log("here"), new_log("there"), []
    COUNTS.watch(there, lambda fact: seen.append(fact.value))
    there.peer_watchers.append(seen.append)
    COUNTS.put(there, CHAT, Count(1), HOUR_NS)
    COUNTS.put(here, KEY, Count(2), HOUR_NS)
    there.merge(marshalled(here))
    assert seen == [COUNTS.get(there, KEY).value] == [Count(2)]
    assert (list(there.entries()), there.peek(KEY)) == ([], None)


def test_a_fact_is_decoded_once_until_it_is_replaced_or_withdrawn():
    nflog = new_log()
    COUNTS.put(nflog, KEY, Count(1), HOUR_NS)
    assert COUNTS.get(nflog, KEY) is COUNTS.get(nflog, KEY)
    COUNTS.put(nflog, KEY, Count(2), HOUR_NS)
    assert COUNTS.get(nflog, KEY).value == Count(2)
    COUNTS.put(nflog, KEY, None, HOUR_NS)
    assert COUNTS.get(nflog, KEY) is None


@pytest.mark.parametrize(("outlasts", "hours"), [(False, 120), (True, 200)])
def test_a_fact_expires_with_the_retention_unless_its_kind_outlasts_that(outlasts, hours):
    clock = SteppedClock()
    nflog, counts = new_log(clock=clock), Facts("count", Count, outlasts_retention=outlasts)
    counts.put(nflog, KEY, Count(1), 200 * HOUR_NS)
    assert counts.get(nflog, KEY).entry.expires_at_ns == NOW_NS + hours * HOUR_NS
    for _ in range(2):
        clock.pass_s(201 * 3600)
        nflog.collect_garbage()
    assert (counts.get(nflog, KEY), nflog.decoded_facts, nflog.capacity.sizes) == (None, {}, {})


@pytest.mark.parametrize(
    "packed",
    [b"", b"\xc1", b"\xdd\xff\xff\xff\xff", b"\x91" * 100, b"\x81\x90\x01", b"\x81\xa1\xff\x01"]
    + [msgpack.packb({"number": number}) for number in (-1, "1", 1.5, [1], msgpack.ExtType(1, b""))],
)
def test_a_value_that_a_peer_wrote_wrongly_is_no_fact(packed):
    here, there = new_log("here"), new_log("there")
    COUNTS.put(there, KEY, Count(1), HOUR_NS)
    wrong = COUNTS.get(there, KEY).entry._replace(envelope=b"\xda\x3e%c%b" % (len(packed), packed))
    assert (here.merge(encoded(wrong)), COUNTS.get(here, KEY)) == (1, None)


def test_a_fact_keeps_its_stored_form_and_may_get_fields_in_a_later_release():
    nflog = new_log()
    COUNTS.put(nflog, KEY, Count(1), HOUR_NS)
    (entry,) = decode_entries(marshalled(nflog))
    assert (entry[:4], entry.envelope) == (
        (b"{}:{}", "team", "webhook:count", 0),
        b"\xda\x3e\x09\x81\xa6number\x01",
    )
    assert COUNTS.decode(entry._replace(envelope=encode_value({"number": 2, "new": 3}))).value == Count(2)


# What release 0.8.0 wrote


@pytest.fixture(params=["load", "merge"])
def upgraded(request):
    nflog = new_log("new")
    getattr(nflog, request.param)(OF_RELEASE)
    return nflog


def test_the_notes_of_a_record_of_0_8_0_are_converted(upgraded):
    assert upgraded.record_of(KEY) == Record(
        upgraded.peek(KEY),
        ended_ns={2: NOW_NS - 2 * NS, 2**64 - 1: NOW_NS - NS},
        corrected_ns={3: NOW_NS},
        named_ns={4: NOW_NS},
        lost=Lost(frozenset({5}), NOW_NS, is_refused=True),
        last_partial=Partial(frozenset({"ann", "bob"}), (6,), (7,), NOW_NS, NOW_NS),
    )
    assert HAND_OVER.get(upgraded, (ALL_GROUPS, *KEY[1:])).value == HandOver(frozenset({8}), frozenset({9}))
    assert read_samples(upgraded, key_of_ages("{}:{}", "team")) == {10: AgeSample(NOW_NS, 60 * NS, True)}
    assert notified_before_mute(upgraded, KEY, NOW_NS) == {Writer("old", NOW_NS): {1}}


def test_the_failures_of_0_8_0_are_converted(upgraded):
    began = NOW_NS - 9 * NS, NOW_NS - 8 * NS, True, "broken", "settings", "old", "{}:{}"
    assert logged_outage(upgraded, KEY[1:]) == LoggedOutage(
        *began, SetAside.CUT_OFF, NOW_NS - 10 * NS, "address", True, True, True
    )
    assert logged_outage(upgraded, CHAT[1:]) is None
    chat = Health(upgraded, SteppedClock(), CHAT[1:], block_of(CHAT[2])())
    assert chat.error_before_end(CHAT[0].decode(), NOW_NS - 10 * NS) == "down"
    assert [failure_log.failing_since_ns(upgraded, key) for key in (KEY, CHAT)] == [NOW_NS - 7 * NS, None]
    undelivered = [failure_log.undelivered_alerts(upgraded, key, even_if_over=True) for key in (KEY, CHAT)]
    assert undelivered == [(11, 12), (13,)]
    assert recent_loss(upgraded, KEY[1:], NOW_NS) == Loss('{a="b"}', "gone")
    address = TemplatedAddress("slack", "0c2d15ff", str, frozenset(), False, False)
    assert FailedAddresses(upgraded, SteppedClock(), address, "chat", ["chat"]).listed() == [
        FailedAddress("d1", {"team": "db"}, "{}:{}", "archived", "chat", NOW_NS)
    ]


def test_the_rates_rejections_and_heartbeats_of_0_8_0_are_converted(upgraded):
    clock = SteppedClock()
    now_us, (report,) = clock.monotonic_us(), RATE_USE.all(upgraded)
    arrivals_us = [now_us - 1_999_000, now_us - 999_000]
    assert read_use(report, clock, is_fresh=False) == RateUse(
        arrivals_us, now_us - 3_000_000, now_us - 4_000_000, Rate(5, 60), is_hanging=True
    )
    assert last_notice(upgraded, Destination("slack", b"digest"), b"#ops").value.digests == {14, 15}
    assert rejected_until_ns(upgraded, "{}:{}") == NOW_NS + 300 * NS
    assert lost_posts(upgraded) == (NOW_NS - 5 * NS, NOW_NS, "old")
    assert HeartbeatEntry(upgraded, clock, Expectation(name="watchdog"), "reported").read_ns() == 42


def test_converted_entries_list_no_alerts_and_are_not_news_a_second_time(upgraded):
    assert [entry[:4] for entry in upgraded.entries()] == [KEY]
    facts = [entry for entry in decode_entries(marshalled(upgraded)) if FACT_MARK in entry.integration]
    assert len(facts) == len(decode_entries(OF_RELEASE)) - 1
    assert not any(entry.firing or entry.resolved or entry.receiver_data for entry in facts)
    assert upgraded.merge(OF_RELEASE) == upgraded.merge(marshalled(upgraded)) == 0


def test_of_both_forms_of_a_fact_in_one_file_the_later_one_counts(upgraded):
    end_outage(upgraded, KEY[1:])
    for data in OF_RELEASE + marshalled(upgraded), marshalled(upgraded) + OF_RELEASE:
        nflog = new_log("new")
        nflog.load(data)
        assert logged_outage(nflog, KEY[1:]) is None


@pytest.mark.parametrize(
    "word", ["", "soon", "-1", "9" * 25, "9" * 5000, "[" * 5000], ids=lambda word: word[:4]
)
def test_a_malformed_entry_of_0_8_0_raises_no_error(word):
    for entry in decode_entries(OF_RELEASE):
        for texts in dict.fromkeys(texts_in(entry.receiver_data), word), {word: word}:
            wrong = entry._replace(receiver_data=with_texts(b"", texts), firing=())
            assert new_log("new").merge(encoded(wrong)) == 1
