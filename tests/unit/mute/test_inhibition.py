"""Inhibition on a clock set by hand: who holds back whom, until when, and what others may remember of it."""

import gc
import random
from collections.abc import Collection
from copy import replace
from itertools import pairwise

import pytest

from amfast.config.types import InhibitRule
from amfast.matching.matcher import MatcherMode, parse_matchers
from amfast.matching.matcher_index import MatcherIndex
from amfast.model.alert import Alert
from amfast.model.timestamp import NS
from amfast.mute.inhibition import COMPARED_MAX, Inhibitor
from amfast.mute.inhibition_buckets import InhibitionSource, InhibitionSources, Targets
from amfast.mute.source_ends import EXPIRED_MAX, NEVER
from amfast.runtime.slices import exhaust
from tests.models.inhibition import inhibitors
from tests.support.alerts import at
from tests.support.alerts import source as alert
from tests.support.random_matchers import NAMES, any_labels, any_matchers
from tests.support.virtual import START_NS


class Clock:
    """Wall time that stands still until it is moved; nobody here may wait."""

    def __init__(self) -> None:
        self.seconds = 0.0

    def now_ns(self) -> int:
        return START_NS + round(self.seconds * NS)

    def monotonic_us(self) -> int:
        raise NotImplementedError

    call_later = sleep = monotonic_us  # type: ignore[assignment]


def rule(source: str, target: str, *equal: str) -> InhibitRule:
    sides = [parse_matchers(text, MatcherMode.FALLBACK) for text in (source, target)]
    return InhibitRule(sides[0], sides[1], equal)


def some_rules(rng: random.Random, most: int) -> list[InhibitRule]:
    """In half of the cases many have the same sources, targets or equal labels."""
    sides = [any_matchers(rng) for _ in range(rng.choice((2, 100)))]
    equals = [tuple(rng.sample(NAMES, rng.randint(0, 2))) for _ in range(rng.choice((1, 100)))]
    return [
        InhibitRule(rng.choice(sides), rng.choice(sides), rng.choice(equals))
        for _ in range(rng.randint(1, most))
    ]


def build(*rules: InhibitRule) -> tuple[Inhibitor, Clock]:
    clock = Clock()
    return Inhibitor(rules, clock), clock  # type: ignore[arg-type]


def who(inhibitor: Inhibitor, target: Alert) -> tuple[str, ...]:
    """What inhibits the alert; asked in both ways, the answer must be the same."""
    answer = inhibitor.inhibiting(target.labels)
    assert inhibitor.inhibiting(target.labels, target.key) == answer
    return answer


def named(*alerts: Alert) -> tuple[str, ...]:
    return tuple(f"{one.fingerprint:016x}" for one in alerts)


CRITICAL = alert(ends=60, s="critical", a="x", i="1")
WARNING = alert(ends=600, s="warning", a="x", i="1")
OVER_WARNINGS = rule("s=critical", "s=warning", "a", "i")


def test_a_firing_source_inhibits_the_targets_that_agree_with_it() -> None:
    inhibitor, _ = build(OVER_WARNINGS)
    inhibitor.observe(CRITICAL)
    assert who(inhibitor, WARNING) == named(CRITICAL)
    assert who(inhibitor, alert(s="warning", a="x", i="2")) == ()
    assert who(inhibitor, alert(s="info", a="x", i="1")) == ()
    assert who(inhibitor, CRITICAL) == ()


def test_a_source_stops_inhibiting_when_its_end_comes_and_nobody_says_so() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    inhibitor.observe(CRITICAL)
    clock.seconds = 59.999
    assert who(inhibitor, WARNING) == named(CRITICAL)
    clock.seconds = 60
    assert who(inhibitor, WARNING) == ()


def test_a_resolved_alert_that_was_no_source_is_not_matched_against_the_rules() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    clock.seconds = 60
    inhibitor.observe(CRITICAL)
    assert inhibitor.sources.tried == 0
    assert who(inhibitor, WARNING) == ()


def test_a_source_that_is_said_again_inhibits_until_its_new_end() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    inhibitor.observe(CRITICAL)
    inhibitor.observe(replace(CRITICAL, ends_at=at(90)))
    clock.seconds = 80
    assert who(inhibitor, WARNING) == named(CRITICAL)
    inhibitor.observe(replace(CRITICAL, ends_at=at(80)))
    assert who(inhibitor, WARNING) == ()
    inhibitor.observe(replace(CRITICAL, ends_at=at(100)))
    assert who(inhibitor, WARNING) == named(CRITICAL)
    clock.seconds = 100
    assert who(inhibitor, WARNING) == ()


def test_an_alert_that_has_ended_already_is_no_source() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    clock.seconds = 60
    inhibitor.observe(CRITICAL)
    assert who(inhibitor, WARNING) == ()
    assert inhibitor.version == 0


def test_labels_that_both_lack_are_equal_and_equal_to_empty_ones() -> None:
    inhibitor, _ = build(rule("s=critical", "s=warning", "none"))
    inhibitor.observe(CRITICAL)
    assert who(inhibitor, WARNING) == named(CRITICAL)
    assert who(inhibitor, alert(s="warning", none="")) == named(CRITICAL)
    assert who(inhibitor, alert(s="warning", none="x")) == ()


def test_without_equal_labels_one_source_inhibits_every_target() -> None:
    inhibitor, _ = build(rule("s=critical", ""))
    inhibitor.observe(CRITICAL)
    assert who(inhibitor, alert(a="anything")) == named(CRITICAL)
    assert who(inhibitor, alert(s="critical", a="y")) == (), "it is a source, and so is what would inhibit it"


def test_an_alert_on_both_sides_is_not_inhibited_by_its_like_but_by_others() -> None:
    inhibitor, _ = build(rule('s=~"a|b"', 's=~"b|c"', "x"))
    both, other_both = alert(ends=60, s="b", x="1", i="1"), alert(ends=60, s="b", x="1", i="2")
    target = alert(s="c", x="1")
    inhibitor.observe(both)
    inhibitor.observe(other_both)
    assert who(inhibitor, both) == ()
    assert who(inhibitor, target) == named(other_both)
    source = alert(ends=60, s="a", x="1")
    inhibitor.observe(source)
    assert who(inhibitor, both) == named(source)
    assert who(inhibitor, source) == ()


def test_of_several_sources_the_one_that_ends_last_is_named_and_when_it_is_over_the_next() -> None:
    inhibitor, clock = build(rule("s=critical", "s=warning"))
    sources = {ends: alert(ends=ends, s="critical", i=str(ends)) for ends in (30, 10, 60, 20)}
    for ends, longest in ((30, 30), (10, 30), (60, 60), (20, 60)):
        inhibitor.observe(sources[ends])
        assert who(inhibitor, WARNING) == named(sources[longest])
    clock.seconds = 15
    inhibitor.observe(replace(sources[60], ends_at=at(15)))
    assert who(inhibitor, WARNING) == named(sources[30])
    clock.seconds = 30
    assert who(inhibitor, WARNING) == ()


def test_of_sources_that_end_together_the_one_that_came_last_is_named() -> None:
    inhibitor, _ = build(rule("s=critical", "s=warning"))
    for number in range(3 * COMPARED_MAX):
        source = alert(ends=60, s="critical", i=str(number))
        inhibitor.observe(source)
        assert who(inhibitor, WARNING) == named(source)


def test_a_source_is_found_among_any_number_that_have_ended() -> None:
    inhibitor, clock = build(rule("s=critical", "s=warning"))
    lasting = alert(ends=60, s="critical", i="lasting")
    inhibitor.observe(lasting)
    for number in range(3 * COMPARED_MAX):
        inhibitor.observe(alert(ends=10, s="critical", i=str(number)))
    clock.seconds = 10
    assert who(inhibitor, WARNING) == named(lasting)


def test_a_source_that_is_a_target_too_is_named_if_it_ends_last() -> None:
    inhibitor, _ = build(rule('s=~"a|b"', 's=~"b|c"'))
    one_sided, two_sided = alert(ends=60, s="a"), alert(ends=90, s="b")
    inhibitor.observe(one_sided)
    inhibitor.observe(two_sided)
    assert who(inhibitor, alert(s="c")) == named(two_sided)
    assert who(inhibitor, alert(s="b", x="1")) == named(one_sided)


def test_the_first_rule_that_has_a_source_decides() -> None:
    inhibitor, _ = build(rule("s=a", "s=z", "x"), rule("s=b", "s=z"), rule("s=c", "s=z"))
    last, second = alert(ends=60, s="c"), alert(ends=60, s="b")
    target = alert(s="z", x="1")
    inhibitor.observe(last)
    assert who(inhibitor, target) == named(last)
    inhibitor.observe(second)
    assert who(inhibitor, target) == named(second)


def test_the_version_grows_with_what_may_change_an_answer_and_with_nothing_else() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    versions = [inhibitor.version]

    def grew() -> bool:
        versions.append(inhibitor.version)
        return versions[-1] > versions[-2]

    inhibitor.observe(WARNING)
    assert not grew()
    inhibitor.observe(CRITICAL)
    assert grew()
    clock.seconds = 90
    assert not grew()
    inhibitor.observe(replace(CRITICAL, ends_at=at(120)))
    assert grew()
    inhibitor.observe(replace(CRITICAL, ends_at=at(90)))
    assert grew()
    inhibitor.observe(replace(CRITICAL, ends_at=at(95)))
    assert grew()
    clock.seconds = 95
    inhibitor.observe(replace(CRITICAL, ends_at=at(120)))
    assert grew(), "nobody saw that it had ended, and yet it had"


def test_what_has_ended_is_forgotten_in_slices() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    count = EXPIRED_MAX + 10
    for number in range(count):
        inhibitor.observe(alert(ends=60 if number else None, s="critical", i=str(number)))
    who(inhibitor, WARNING)
    clock.seconds = 60
    left = [len(inhibitor._sources) for _ in inhibitor.collect_garbage()]
    assert len(left) > 1
    assert max(before - after for before, after in pairwise([count, *left])) <= EXPIRED_MAX
    assert len(inhibitor._sources) == 1, "one has no end"
    (equal,) = inhibitor._equals
    (sources,) = equal.sources.parts
    assert [len(some) for shelf in sources.values() for some in shelf.by_side.values()] == [1]
    assert len(inhibitor._known) == len(equal.targets) == 0


def test_an_inhibitor_that_is_let_go_leaves_nothing_to_the_cycle_collector_and_may_be_used_again() -> None:
    inhibitor, _ = build(OVER_WARNINGS, rule("s=critical", "s=info"))
    for _ in range(2):
        inhibitor.observe(CRITICAL)
        assert who(inhibitor, WARNING) == named(CRITICAL)
        kinds = InhibitionSource, InhibitionSources, Targets
        gc.collect()
        gc.disable()
        try:
            before = sum(isinstance(one, kinds) for one in gc.get_objects())
            exhaust(inhibitor.let_go())
            assert before - sum(isinstance(one, kinds) for one in gc.get_objects()) >= len(kinds)
        finally:
            gc.enable()
        assert who(inhibitor, WARNING) == ()


def test_ends_that_moved_do_not_pile_up() -> None:
    inhibitor, _ = build(OVER_WARNINGS)
    inhibitor.observe(alert(ends=2e6, s="critical", i="another"))
    for number in range(3 * EXPIRED_MAX):
        inhibitor.observe(replace(CRITICAL, ends_at=at(1e6 - number)))
    exhaust(inhibitor.collect_garbage())
    assert len(inhibitor._ends) == 2
    assert inhibitor.steady_until_ns() == at(1e6 - 3 * EXPIRED_MAX + 1).ns


def test_an_end_that_came_nearer_and_went_away_again_is_waited_for_once() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    for ends in (90, 60, 30, 600):
        inhibitor.observe(replace(CRITICAL, ends_at=at(ends)))
    clock.seconds = 90
    assert inhibitor.steady_until_ns() == at(600).ns
    assert len(inhibitor._ends) == 1


def test_it_is_known_until_when_no_answer_changes_by_itself() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    assert inhibitor.steady_until_ns() == NEVER
    inhibitor.observe(CRITICAL)
    inhibitor.observe(replace(CRITICAL, ends_at=at(90)))
    assert inhibitor.steady_until_ns() <= at(90).ns
    clock.seconds = 60
    assert inhibitor.steady_until_ns() == at(90).ns
    clock.seconds = 90
    assert inhibitor.steady_until_ns() == NEVER


def test_a_source_that_is_said_again_and_again_is_waited_for_each_time_and_then_forgotten() -> None:
    inhibitor, clock = build(OVER_WARNINGS)
    for ends in range(60, 600, 30):
        inhibitor.observe(replace(CRITICAL, ends_at=at(ends)))
        clock.seconds = ends - 30
        assert inhibitor.steady_until_ns() == at(ends).ns
    clock.seconds = ends
    assert inhibitor.steady_until_ns() == NEVER
    assert not inhibitor._sources


def test_however_many_are_asked_about_so_many_are_remembered(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.mute.inhibition.REMEMBERED_MAX", 10)
    inhibitor, _ = build(rule("s=critical", "s=warning", "a"))
    inhibitor.observe(CRITICAL)
    for number in range(100):
        expected = named(CRITICAL) if number % 2 else ()
        assert who(inhibitor, alert(s="warning", a="x" if number % 2 else "y", i=str(number))) == expected
        assert 0 < len(inhibitor._known) <= 10
        assert len(inhibitor._leaving) <= 1


def file_by_rules(rng: random.Random, monkeypatch: pytest.MonkeyPatch) -> None:
    """In half of the cases treat a few alerts and rules as is done with very many."""
    if rng.random() < 0.5:
        monkeypatch.setattr("amfast.mute.inhibition_buckets.SCANNED_MAX", rng.randrange(4))


@pytest.mark.parametrize("seed", range(3))
def test_every_answer_is_that_of_a_look_at_all_rules_and_alerts(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    rng = random.Random(seed)
    file_by_rules(rng, monkeypatch)
    rules = some_rules(rng, 12)
    inhibitor, clock = build(*rules)
    alerts: dict[int, Alert] = {}
    remembered: dict[int, tuple[int, int, tuple[str, ...]]] = {}
    for _ in range(120):
        clock.seconds += rng.choice((0, 0, 1, 10))
        if rng.random() < 0.05:
            exhaust(inhibitor.collect_garbage())
        ends = rng.choice((None, *[clock.seconds + more for more in (-5, 0, 1, 5, 30, 60)]))
        said = alert(ends=ends, **any_labels(rng))
        alerts[said.fingerprint] = said
        inhibitor.observe(said)
        some = rng.sample(list(alerts.values()), min(len(alerts), 6))
        for one in some:
            verdict, is_known = inhibitor.known(one.key, clock.now_ns())
            if not is_known:
                verdict = inhibitor.verdict(one.labels, one.key)
            expected = inhibitors(rules, alerts.values(), one.labels, clock.now_ns())
            assert (verdict is not None) is bool(expected)
            assert verdict is None or f"{verdict[1].fingerprint:016x}" in expected
        for asked in rng.sample(list(alerts.values()), min(len(alerts), 5)):
            expected = inhibitors(rules, alerts.values(), asked.labels, clock.now_ns())
            answer = who(inhibitor, asked)
            assert set(answer) <= expected
            assert bool(answer) is bool(expected)
            version, steady_until_ns, before = remembered.get(asked.fingerprint, (-1, 0, ()))
            if version == inhibitor.version and clock.now_ns() < steady_until_ns:
                assert before == answer, "nothing was said to have changed"
            remembered[asked.fingerprint] = inhibitor.version, inhibitor.steady_until_ns(), answer


@pytest.mark.parametrize("seed", range(4))
def test_an_answer_holds_until_a_change_names_who_asked_or_it_has_another_version(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    rng = random.Random(seed)
    file_by_rules(rng, monkeypatch)
    rules = some_rules(rng, 8)
    inhibitor, clock = build(*rules)
    alerts: dict[int, Alert] = {}
    by_row: dict[int, tuple[str, ...]] = {}
    forgotten = held = 0

    def forget(rows: Collection[int]) -> None:
        for row in rows:
            by_row.pop(row, None)

    inhibitor.on_changed = forget
    for _ in range(150):
        clock.seconds += rng.choice((0, 0, 1, 10))
        if rng.random() < 0.05:
            exhaust(inhibitor.collect_garbage())
        ends = rng.choice((None, *[clock.seconds + more for more in (-5, 0, 1, 5, 30, 60)]))
        said = alert(ends=ends, **any_labels(rng))
        alerts[said.key] = said
        inhibitor.observe(said)
        assert inhibitor.expire()
        if forgotten != inhibitor.forgotten:
            forgotten = inhibitor.forgotten
            by_row.clear()
        for asked in rng.sample(list(alerts.values()), min(len(alerts), 8)):
            expected = inhibitors(rules, alerts.values(), asked.labels, clock.now_ns())
            if asked.key in by_row:
                assert bool(by_row[asked.key]) is bool(expected)
                assert set(by_row[asked.key]) <= expected
                held += 1
            found = inhibitor.verdict(asked.labels, asked.key, row=asked.key)
            answer = () if found is None else (f"{found[1].fingerprint:016x}",)
            by_row[asked.key] = answer
    assert held > 100


def test_a_source_concerns_only_the_targets_that_agree_with_it() -> None:
    inhibitor, clock = build(OVER_WARNINGS, rule("s=critical", "s=info", "a"))
    changed: list[int] = []
    inhibitor.on_changed = changed.extend
    targets = [alert(s=severity, a=a, i=i) for severity in ("warning", "info") for a in "xy" for i in "12"]
    for row, target in enumerate(targets):
        assert inhibitor.verdict(target.labels, row=row) is None

    def concerned() -> list[tuple[str, str, str]]:
        found = [targets[row] for row in sorted(changed)]
        for row, target in enumerate(targets):
            inhibitor.verdict(target.labels, row=row)
        changed.clear()
        return [(one.labels["s"], one.labels["a"], one.labels["i"]) for one in found]

    agreeing = [("warning", "x", "1"), ("info", "x", "1"), ("info", "x", "2")]
    inhibitor.observe(CRITICAL)
    assert concerned() == agreeing
    inhibitor.observe(alert(ends=30, s="critical", a="x", i="1", more="which ends before"))
    assert concerned() == []
    clock.seconds = 60
    assert inhibitor.expire()
    assert concerned() == agreeing


@pytest.mark.parametrize("seed", range(15))
def test_who_has_none_of_the_labels_of_interest_plays_no_part(seed: int) -> None:
    rng = random.Random(seed)
    rules = [InhibitRule(any_matchers(rng), any_matchers(rng)) for _ in range(3)]
    inhibitor, _ = build(*rules)
    sources, targets = inhibitor.sources, inhibitor.targets
    alerts = [alert(ends=60, **any_labels(rng)) for _ in range(60)]

    def concerns(index: MatcherIndex[int], one: Alert) -> bool:
        pairs = index.needed_pairs()
        return index.tries_always or any(it in pairs or index.may_match(*it) for it in one.labels.items())

    for one in alerts:
        if concerns(sources, one):
            inhibitor.observe(one)
    for one in alerts:
        expected = inhibitors(rules, alerts, one.labels, START_NS)
        assert bool(expected) is bool(who(inhibitor, one))
        assert concerns(targets, one) or not expected
