"""A scrape is answered soon, whatever else the node has to do, and says how old its counts of alerts are."""

import asyncio

import pytest

from amfast.model.silence import MatcherSpec, Silence
from amfast.web.message import WebRequest, parse_target
from amfast.web.metrics import MetricsPage
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual
from tests.support.web import BUILD

ALERTS = 1000
ACTIVE, SUPPRESSED = 'alertmanager_alerts{state="active"}', 'alertmanager_alerts{state="suppressed"}'
AGE = "amfast_alerts_count_age_seconds"


class Scraped:
    """Alerts that each have to be asked about after every new silence."""

    def __init__(self, clock: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
        self.clock = clock
        self.side = AlertSide(clock)
        self.pause_s = 0.0
        """So long does each pause take, as on a node with much other work."""
        monkeypatch.setattr(clock, "pause", lambda: clock.sleep(self.pause_s))
        post(self.side.store, *(alert(job="a", n=str(number), ends=9000) for number in range(ALERTS)))
        self.silence(MatcherSpec(0, "job", "a"), MatcherSpec(2, "job", "a"))
        self.page = MetricsPage([self.side.queries], BUILD, self.side.queries.count, clock)

    def silence(self, *matchers: MatcherSpec) -> None:
        now_ns = self.clock.now_ns()
        self.side.silences.set(Silence("", (matchers,), now_ns, now_ns + 10**13, now_ns, "me", "", {}))

    async def scrape(self) -> dict[str, float]:
        target = parse_target(b"/metrics")
        assert target is not None
        began_s = self.clock.elapsed_s
        response = await self.page.get(WebRequest("GET", target, []))
        assert self.clock.elapsed_s - began_s < 0.5
        lines = [line.rpartition(" ") for line in response.body.decode().splitlines() if line[0] != "#"]
        return {name: float(value) for name, _, value in lines}


def test_a_node_with_time_to_spare_counts_for_each_scrape(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        node = Scraped(clock, monkeypatch)
        assert (await node.scrape())[ACTIVE] == ALERTS
        node.silence(MatcherSpec(0, "n", "7"))
        samples = await node.scrape()
        assert (samples[ACTIVE], samples[SUPPRESSED]) == (ALERTS - 1, 1)
        assert samples[AGE] < 0.1

    run_virtual(main)


def test_a_busy_node_shows_no_counts_until_it_has_some(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        node = Scraped(clock, monkeypatch)
        node.pause_s = 1
        assert not {ACTIVE, SUPPRESSED, AGE} & (await node.scrape()).keys()
        await clock.sleep(100)
        node.silence(MatcherSpec(0, "n", "7"))
        samples = await node.scrape()
        assert (samples[ACTIVE], samples[SUPPRESSED]) == (ALERTS, 0)
        assert 100 < samples[AGE] < 101
        await node.page.stop()

    run_virtual(main)


def test_the_counts_of_a_busy_node_catch_up_while_silences_keep_coming(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main(clock: VirtualClock) -> None:
        node = Scraped(clock, monkeypatch)
        await node.scrape()
        node.pause_s = 1
        made_s = []
        for number in range(150):
            node.silence(MatcherSpec(0, "n", str(number)))
            made_s.append(clock.elapsed_s)
            samples = await node.scrape()
            assert samples[ACTIVE] + samples[SUPPRESSED] == ALERTS
            assert samples[SUPPRESSED] >= sum(at_s < clock.elapsed_s - samples[AGE] - 0.1 for at_s in made_s)
            await clock.sleep(1)
        assert samples[SUPPRESSED] > 75
        await node.page.stop()

    run_virtual(main)


def test_scrapes_share_one_count_which_outlives_them_but_not_the_node(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main(clock: VirtualClock) -> None:
        node = Scraped(clock, monkeypatch)
        node.pause_s = 1
        before = asyncio.all_tasks()
        await asyncio.gather(*(node.scrape() for _ in range(5)))
        assert len(asyncio.all_tasks() - before) == 1
        await node.page.stop()
        assert asyncio.all_tasks() == before

    run_virtual(main)
