"""What is remembered of the silences that match each alert takes little memory, however often it is forgotten."""

import tracemalloc

from amfast.matching.matcher import Matcher, MatchType
from amfast.mute.match_cache import MatchCache
from tests.support.virtual import VirtualClock, run_virtual

ALERTS = 2000


def bytes_per_alert(rounds: int) -> float:
    """What a cache holds after its verdicts were forgotten and made anew, as at each release of an acknowledgement."""
    keys = list(range(ALERTS))

    async def main(clock: VirtualClock) -> float:
        cache = MatchCache(clock, lambda _: (), lambda ids: tuple(sorted(set(ids))), lambda _, ids: ids)
        cache.add("it", [[Matcher(MatchType.EQUAL, "job", "a")]])
        tracemalloc.start()
        for _ in range(rounds):
            cache.forget_verdicts()
            assert cache.known(0) is None
            assert {cache.matching({"job": "a"}, key, None) for key in keys} == {("it",)}
        used_bytes, _ = tracemalloc.get_traced_memory()
        tracemalloc.stop()
        return used_bytes / ALERTS

    return run_virtual(main)


def test_forgotten_verdicts_do_not_pile_up() -> None:
    assert bytes_per_alert(rounds=5) < 1.5 * bytes_per_alert(rounds=1)


def test_alerts_with_the_same_verdict_share_it() -> None:
    assert bytes_per_alert(rounds=1) < 56, "a tuple for each would take that alone"
