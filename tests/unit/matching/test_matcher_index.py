"""The index over lists of matchers, alone and inside the routing tree, beside a plain scan."""

import random
import tracemalloc

import pytest

from amfast.config.types import RouteConfig
from amfast.dispatch.route import build_routes
from amfast.dispatch.route_cache import LETTERS_REMEMBERED, REMEMBERED, RouteCache
from amfast.dispatch.value_kinds import KINDS_MAX
from amfast.matching.matcher import Matcher, MatcherMode, MatchType, parse_matchers
from amfast.matching.matcher_index import MatcherIndex, needs_of
from amfast.matching.regex import LITERALS_MAX
from tests.models.matching import fulfils, routes_of
from tests.support.alert_side import make_store, post, route_to
from tests.support.alerts import alert
from tests.support.random_matchers import NAMES, any_labels, any_matchers
from tests.support.virtual import VirtualClock, run_virtual


def interests(index: MatcherIndex[int]) -> tuple[frozenset[tuple[str, str]], bool]:
    """The pairs that an index needs, and whether alerts without any of them may match."""
    return index.needed_pairs(), index.tries_always or bool(index.patterns)


def filed(*texts: str) -> MatcherIndex[int]:
    index: MatcherIndex[int] = MatcherIndex()
    for number, text in enumerate(texts):
        index.add(number, parse_matchers(text, MatcherMode.FALLBACK))
    return index


@pytest.mark.parametrize("asks", [False, True])
@pytest.mark.parametrize("seed", range(2))
def test_whatever_matches_is_among_the_candidates_also_after_removals(seed: int, asks: bool) -> None:
    rng = random.Random(seed)
    lists: dict[int, list[tuple[Matcher, ...]]] = {}

    index: MatcherIndex[int] = MatcherIndex(lists.__getitem__ if asks else None)
    for step in range(300):
        if lists and rng.random() < 0.3:
            index.remove(gone := rng.choice(list(lists)))
            del lists[gone]
        else:
            lists[step] = [any_matchers(rng) for _ in range(rng.randint(1, 3))]
            is_lazy = asks and rng.random() < 0.7
            for some in lists[step]:
                if is_lazy:
                    index.file(step, needs_of(some))
                else:
                    index.add(step, some)
        labels = any_labels(rng)
        matching = {thing for thing, sets in lists.items() if any(fulfils(labels, one) for one in sets)}
        candidates = index.candidates(labels)
        assert matching <= set(candidates) <= set(lists)
        assert set(index.matching(labels)) == matching
        assert set(index.select(list(lists), labels)) == matching
        if not index.tries_always and index.needed_pairs().isdisjoint(labels.items()):
            assert any(index.may_match(*pair) for pair in labels.items()) or candidates == []
    for thing in lists:
        index.remove(thing)
    assert interests(index) == (frozenset(), False)


@pytest.mark.parametrize("seed", range(20))
def test_who_follows_the_changes_knows_what_is_needed(seed: int) -> None:
    rng = random.Random(seed)
    index: MatcherIndex[int] = MatcherIndex()
    things: set[int] = set()
    changes, followed = 0, set[tuple[str, object]]()
    for step in range(300):
        if things and rng.random() < 0.4:
            index.remove(gone := rng.choice(sorted(things)))
            things.remove(gone)
        else:
            index.add(step, any_matchers(rng))
            things.add(step)
        if rng.random() < 0.5:
            came, left = index.changed_since(changes) or ([], set())
            changes, followed = index.changes, followed.union(came) - left
            pairs = index.needed_pairs()
            assert {pair for pair in followed if isinstance(pair[1], str)} == pairs
            assert index.patterns or len(followed) == len(pairs)


def test_changes_are_forgotten_after_thousands() -> None:
    index: MatcherIndex[int] = MatcherIndex()
    for step in range(5000):
        index.add(step, [Matcher(MatchType.EQUAL, "a", str(step))])
    assert index.changed_since(0) is None
    assert index.changed_since(4999) == ([("a", "4999")], set())


def test_nothing_is_left_behind_of_what_was_removed() -> None:
    index = filed('a=~"1|2",b=~"1|2|3"', "a=1", "c=~.+")
    for thing in range(3):
        index.remove(thing)
    assert interests(index) == (frozenset(), False)
    for labels in ({"a": "1"}, {"a": "2", "b": "3"}, {}):
        assert index.candidates(labels) == []
    assert index.select([0], {"a": "1", "b": "1"}) == []


@pytest.mark.parametrize(
    ("text", "pairs"),
    [
        ("a=1", {("a", "1")}),
        ('a=~"1|2"', {("a", "1"), ("a", "2")}),
        ('a=~"^(?:1|2)$"', {("a", "1"), ("a", "2")}),
        ('a=~"1|2",b=3', {("b", "3")}),
        ('a!=1,b!~"2"', None),
        ('a=""', None),
        ('a=~"1|"', None),
        ('a=~"1.*"', None),
        (f'a=~"{"|".join(map(str, range(LITERALS_MAX + 1)))}"', None),
    ],
)
def test_a_list_is_filed_under_the_values_it_cannot_do_without(
    text: str, pairs: set[tuple[str, str]] | None
) -> None:
    assert interests(filed(text)) == (frozenset(pairs or ()), pairs is None)


@pytest.mark.parametrize("text", ["common=1,own={n}", 'common=1,own=~"{n}|other-{n}"'])
def test_what_all_have_in_common_does_not_bring_them_together(text: str) -> None:
    index = filed(*(text.format(n=number) for number in range(1000)))
    assert set(index.candidates({"common": "1", "own": "500"})) == {0, 500}, "the first had no better choice"
    assert index.candidates({"common": "1", "own": "none"}) == [0]


def test_where_many_share_each_of_their_conditions_all_of_them_together_count() -> None:
    index = filed(*(f"all=1,x={x},y={y},z={z}" for x in range(8) for y in range(8) for z in range(8)))
    asked = {"all": "1", "x": "3", "y": "4", "z": "5"}
    (found,) = index.matching(asked)
    assert found in index.candidates(asked)
    assert len(index.candidates(asked)) < 30, "of 512, of which 64 share any one pair"
    for thing in range(512):
        index.remove(thing)
    assert interests(index) == (frozenset(), False)


@pytest.mark.parametrize("count", [450, 1800])
@pytest.mark.parametrize(
    "text",
    [
        'name=A{name},cluster=~"eu-.*|other-{n}"',
        'name=A{name},cluster=~"eu-[0-9]{{1,3}}(x{n})?"',
        'env=prod,name=A{name},cluster=~"(other-{n}|eu)-.*"',
        'name=~"A{name}|B{name}",cluster=~"eu-.*|other-{n}"',
        'cluster=~"^(other-{n}|eu-.*)$",name=~"A{name}(-.*)?"',
        'cluster=~"eu-.*|other-{n}",name=~"A{name}(-{n}.*)?"',
    ],
)
def test_expressions_that_differ_and_match_the_same_alerts_are_not_all_tried(text: str, count: int) -> None:
    names = count // 9
    index = filed(*(text.format(name=number % names, n=number) for number in range(count)))
    matched = index.matching({"env": "prod", "name": "A7", "cluster": "eu-1"})
    assert sorted(matched) == list(range(7, count, names))
    assert index.tried <= 2 * len(matched)


@pytest.mark.parametrize(
    ("count", "shared"),
    [(5, "severity=warning"), (300, 'severity=~"warning|info"'), (1200, "severity=warning,a=1,b=1,c=1,d=1")],
)
def test_what_shares_its_values_and_differs_in_an_expression_is_not_all_tried(
    shared: str, count: int
) -> None:
    index = filed(*(f'{shared},host=~"h{number}-.*"' for number in range(count)))
    assert index.matching({"severity": "warning", "host": "h4-a", **dict.fromkeys("abcd", "1")}) == [4]
    assert index.tried <= shared.count(",") + 2
    for thing in range(count):
        index.remove(thing)
    assert interests(index) == (frozenset(), False)


def test_what_shares_a_value_and_an_expression_is_told_apart_by_its_lists_of_values() -> None:
    index = filed(*(f'severity=warning,job=~"db.*",host=~"a{number}|b{number}"' for number in range(300)))
    assert index.matching({"severity": "warning", "job": "db1", "host": "b7"}) == [7]
    assert index.tried <= 3


def test_long_lists_of_values_do_not_multiply_where_many_have_the_same() -> None:
    lists = ",".join(f'{name}=~"{"|".join(map(str, range(32)))}"' for name in "abcd")
    some = tuple(parse_matchers(f"{lists},e=1", MatcherMode.FALLBACK))
    tracemalloc.start()
    index: MatcherIndex[int] = MatcherIndex()
    for thing in range(100):
        index.add(thing, some)
    used_bytes, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert used_bytes < 4 << 20, "it was 180 MB"
    assert sorted(index.matching({**dict.fromkeys("abcd", "7"), "e": "1"})) == list(range(100))


@pytest.mark.parametrize("seed", range(4))
def test_the_tree_takes_every_alert_where_a_scan_of_all_routes_takes_it(seed: int) -> None:
    rng = random.Random(seed)

    def grow(depth: int) -> RouteConfig:
        children = rng.randint(0, 6) if depth else 0
        return RouteConfig(
            receiver="r",
            matchers=any_matchers(rng),
            continue_=rng.random() < 0.4,
            routes=tuple(grow(depth - 1) for _ in range(children)),
        )

    root = build_routes(RouteConfig(receiver="r", routes=tuple(grow(3) for _ in range(rng.choice((5, 20))))))
    route_cache = RouteCache(root)
    for _ in range(200):
        labels = any_labels(rng)
        taken = [one.id for one in routes_of(root, labels)]
        assert [one.id for one in root.match(labels)] == taken
        assert [one.id for one in route_cache.of(labels).routes] == taken


def test_alerts_between_which_no_matcher_sees_a_difference_share_their_destination() -> None:
    def asking(text: str) -> RouteConfig:
        return RouteConfig(receiver=text, matchers=parse_matchers(text, MatcherMode.FALLBACK))

    route_cache = RouteCache(
        build_routes(
            RouteConfig(receiver="r", routes=(asking('a=~"1|2"'), asking("a=3,b!=1"), asking("c=~x.*")))
        )
    )
    other = route_cache.of({"a": "7"})
    assert other.receivers == ("r",)
    assert all(route_cache.of({"a": value, "d": value}) is other for value in ("0", "8", "11", "x"))
    assert route_cache.of({"a": "2"}).receivers == ('a=~"1|2"',)
    assert route_cache.of({"a": "3"}).receivers == ("a=3,b!=1",)
    assert route_cache.of({"a": "3", "b": "1"}).receivers == ("r",)
    assert route_cache.of({"c": "xy"}).receivers == ("c=~x.*",)
    assert route_cache.of({"c": "yx"}).receivers == ("r",)


def test_destinations_are_remembered_within_bounds() -> None:
    child = RouteConfig(receiver="x", matchers=parse_matchers("a=~x.*", MatcherMode.FALLBACK))
    route_cache = RouteCache(build_routes(RouteConfig(receiver="r", routes=(child,))))
    first, long = route_cache.of({"a": "x0"}), {"a": "x" * LETTERS_REMEMBERED}
    assert route_cache.of(long) is first
    assert [key for key in route_cache._by_cache_key if not isinstance(key, int)] == [("a", "x0")]
    for number in range(REMEMBERED + 1):
        assert route_cache.of({"a": f"x{number}"}) is first
    assert first.receivers == ("x",)
    assert ("a", "x0") not in route_cache._by_cache_key


def test_values_of_more_kinds_than_are_known_go_their_ways_also_after_others_have_gone() -> None:
    matchers = [parse_matchers(f"i=~n{number}-.+", MatcherMode.FALLBACK) for number in range(KINDS_MAX + 50)]
    children = tuple(RouteConfig(receiver=f"n{number}", matchers=one) for number, one in enumerate(matchers))

    async def main(clock: VirtualClock) -> None:
        store = make_store(clock)
        for turn in range(4):
            if turn % 2 == 0:
                dispatcher = route_to(
                    store, build_routes(RouteConfig(receiver="r", routes=children)), {}, clock
                )
                await dispatcher.run()
            names = [f"n{number}-{turn}{more}" for number in range(len(children)) for more in "ab"]
            random.Random(turn).shuffle(names)
            post(store, *[alert(i=name, ends=clock.elapsed_s + 10) for name in names])
            assert sorted(
                (one.labels["i"], group.rows.receiver)
                for group in dispatcher.groups()
                for one in group.rows.stored()
            ) == [(name, name.partition("-")[0]) for name in sorted(names)]
            await clock.sleep(600)
            await store.collect_garbage()
            assert store.table.held == 0

    run_virtual(main)


def test_ways_through_the_tree_are_remembered_within_bounds() -> None:
    names = [f"n{number}" for number in range(11)]
    children = [
        RouteConfig(receiver=name, matchers=parse_matchers(f"{name}=1", MatcherMode.FALLBACK), continue_=True)
        for name in names
    ]
    route_cache = RouteCache(build_routes(RouteConfig(receiver="r", routes=tuple(children))))
    for bits in range(1, 1 << len(names)):
        some = [name for place, name in enumerate(names) if bits >> place & 1]
        assert route_cache.of(dict.fromkeys(some, "1")).receivers == tuple(some)
    assert len(route_cache._by_routes) <= REMEMBERED


@pytest.mark.parametrize("seed", range(15))
def test_alerts_that_share_a_place_are_in_the_groups_to_which_a_scan_of_all_routes_takes_them(
    seed: int,
) -> None:
    rng = random.Random(seed)
    children = [
        RouteConfig(
            receiver=f"r{number}",
            matchers=any_matchers(rng, 2),
            continue_=rng.random() < 0.5,
            group_by=tuple(rng.sample(NAMES, rng.random() < 0.2)),
        )
        for number in range(rng.randint(1, 5))
    ]
    root = build_routes(RouteConfig(receiver="r", routes=tuple(children)))

    async def main(clock: VirtualClock) -> None:
        store, expected = make_store(clock), set()
        dispatcher = route_to(store, root, {}, clock)
        for number in range(30):
            some = [any_labels(rng) | {"i": f"{number}-{more}"} for more in range(5)]
            post(store, *[alert(**labels) for labels in some])
            expected |= {
                (route.options.receiver, route.group_values(labels), labels["i"])
                for labels in some
                for route in routes_of(root, labels)
            }
        assert expected == {
            (group.rows.receiver, group.values, one.labels["i"])
            for group in dispatcher.groups()
            for one in group.rows.stored()
        }

    run_virtual(main)
