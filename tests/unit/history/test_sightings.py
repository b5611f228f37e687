"""Which records of several nodes are one event."""

from amfast.history.query import Position
from amfast.history.selection import Selected
from amfast.history.sightings import Sightings, reach_ns, sighting_of, wanted_for
from amfast.model.entry_kinds import TRAITS
from amfast.model.timestamp import NS
from amfast.programs.virtual.loop import START_NS


def ended(at_s: int, ends_s: int) -> Selected:
    return Selected(str(Position(START_NS + at_s * NS, 0)), 0, "ended", {}, [7], [START_NS + ends_s * NS], 1)


def joined(after_ns: int) -> Selected:
    return Selected(str(Position(START_NS + after_ns, 0)), 0, "joined", {"member": "c"}, [], [], 1)


def is_shown(entry: Selected, node: str, **records: list[Selected]) -> bool:
    """Judge an entry that is alone on its page, by the records that such a page asks for."""
    back_ns = reach_ns(entry, ())
    lookup = wanted_for([(entry, back_ns)])
    sightings = Sightings()
    for name, entries in records.items():
        seen = map(sighting_of, entries)
        sightings.add(name, (one for one in seen if lookup.since_ns[0] <= one.at_ns <= lookup.until_ns))
    return sightings.first_seen(node, entry, back_ns) is not None


def test_an_end_that_two_nodes_have_each_seen_twice_is_shown_for_the_first_only() -> None:
    records = {"a": [ended(10, 10), ended(11, 10)], "b": [ended(12, 10), ended(13, 10)]}
    assert [node for node in records for entry in records[node] if is_shown(entry, node, **records)] == [
        "a",
        "a",
    ]


def test_a_second_join_is_shown_although_the_first_lies_beyond_its_page() -> None:
    apart_ns = TRAITS["joined"].apart_ns
    first, of_peer, second = joined(0), joined(apart_ns // 2), joined(apart_ns * 5 // 4)
    assert is_shown(second, "b", a=[of_peer], b=[first, second])
    assert not is_shown(second, "b", a=[of_peer], b=[second])
