"""The compiled comparison of a peer's copy with the local report decides as its plain twin does."""

import json
import random
from typing import get_args

import msgpack

from amfast._ext.sharing.copies import KEEP, LONG_AGO, Copies
from tests.models.copies import Decision, KnownAlert, decide
from tests.support.sharing import START_NS, Member, Timeline

SEED = 20270102
US = 1_000_000
RELATIVE, COLLECTED, PENDING = 1, 2, 4
DOUBT_US = 500
# The times lie on both sides of each bound of the decision.
ENDS_US = (-US, -100_001, -100_000, 0, 1, 100_001, 100_002, 60 * US)
PAST_US = tuple(-5 * US + offset_us for offset_us in (-US, -DOUBT_US - 1, -DOUBT_US, -1, 0, 1, US))


def random_alert(rng: random.Random) -> KnownAlert:
    reported_us = rng.choice(PAST_US)
    return KnownAlert(
        starts_us=rng.choice((-20 * US, -10 * US)),
        ends_us=rng.choice(ENDS_US),
        reported_us=reported_us,
        shortened_us=min(reported_us, rng.choice((LONG_AGO, LONG_AGO, *PAST_US))),
        content=0,
        is_timeout=rng.random() < 0.3,
        is_pending=rng.random() < 0.7,
        is_collected=False,
    )


def record_of(key: int, alert: KnownAlert, doubt_us: int = 0) -> bytes:
    """Return the record that a peer wrote ``doubt_us`` ago."""
    starts = divmod(START_NS + alert.starts_us * 1000, 1000 * US)
    origin_ns = doubt_us * 1000 if alert.is_timeout else START_NS
    ends = divmod(origin_ns + alert.ends_us * 1000, 1000 * US)
    ages = [
        -1 if at_us == LONG_AGO else -at_us - doubt_us for at_us in (alert.reported_us, alert.shortened_us)
    ]
    flags = RELATIVE * alert.is_timeout | PENDING * alert.is_pending
    text = json.dumps({"labels": {"alertname": "a"}})
    return bytes(msgpack.packb([key, flags, *starts, 0, *ends, 0, *ages, 0, 0, alert.content, text]))


def alert_at(member: Member) -> KnownAlert:
    _, flags, starts_s, _, _, ends_s, ends_ns, _, *ages, _, _, content = msgpack.unpackb(member.records())
    origin_us = 0 if flags & (RELATIVE | COLLECTED) else START_NS // 1000
    reported_us, shortened_us = (LONG_AGO if age_us < 0 else -age_us for age_us in ages)
    return KnownAlert(
        starts_us=starts_s * US - START_NS // 1000,
        ends_us=ends_s * US + ends_ns // 1000 - origin_us,
        reported_us=reported_us,
        shortened_us=shortened_us,
        content=content,
        is_timeout=bool(flags & RELATIVE),
        is_pending=bool(flags & PENDING),
        is_collected=bool(flags & COLLECTED),
    )


def random_member(key: int, rng: random.Random) -> Member:
    """Return a member that has a report of the alert, or has it from disk, or only remembers its resolution."""
    member, alert = Member(Timeline()), random_alert(rng)
    if alert.ends_us > 0 and rng.random() < 0.1:
        alert = alert._replace(reported_us=LONG_AGO, shortened_us=LONG_AGO)
    if alert.shortened_us == LONG_AGO:
        alert = alert._replace(is_pending=True)  # Otherwise an expired alert would leave no trace.
    member.copies.merge(record_of(key, alert), 0, *member.times())
    return member


def check_merge(key: int, rng: random.Random) -> Decision:
    member = random_member(key, rng)
    local, logged = alert_at(member), member.reports.logged
    copy = random_alert(rng)._replace(content=rng.choice((local.content, 2)))
    doubt_us = rng.choice((0, DOUBT_US))
    conflicts = []

    def judge(*conflict: object) -> int:
        conflicts.append(conflict)
        return KEEP

    copies = Copies(member.reports, judge, member.store.post_copies)
    copies.merge(record_of(key, copy, doubt_us), -doubt_us, *member.times())
    merged, decision = alert_at(member), decide(local, copy, doubt_us)
    case = SEED, local, copy, doubt_us, decision
    assert bool(conflicts) == (decision == "judge"), case
    assert bool(copies.taken) == (decision in ("take", "continue")), case
    if copies.taken:
        starts_us = min(local.starts_us, copy.starts_us) if decision == "continue" else copy.starts_us
        assert (merged.starts_us, merged.ends_us) == (starts_us, copy.ends_us), case
    elif not conflicts:
        reported_us = max(local.reported_us, copy.reported_us) if decision == "agree" else local.reported_us
        assert merged.reported_us == reported_us, case
        assert merged.shortened_us == max(local.shortened_us, copy.shortened_us), case
        assert (member.reports.logged > logged) == (decision == "announce"), case
    return decision


def test_a_copy_of_a_known_alert_is_taken_refused_or_judged_as_the_model_says():
    rng = random.Random(SEED)
    source = Member(Timeline())
    source.post(source.timeline.alert("a"))
    key = msgpack.unpackb(source.records())[0]
    decisions = {check_merge(key, rng) for _ in range(4000)}
    assert decisions == set(get_args(Decision))
