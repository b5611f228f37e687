"""The routing tree as the status API shows it."""

from pathlib import Path

from amfast.model.timestamp import ZERO
from amfast.read_side.answers.status import StatusQueries
from tests.support.alert_restarts import Life, People
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route: {receiver: db, routes: [{receiver: web, matchers: [team="web"], continue: true}, {receiver: all}]}
receivers: [{name: db}, {name: web}, {name: all}]
"""


def test_the_routes_that_take_an_alert_are_marked_and_none_where_nobody_asks(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        life = await Life(tmp_path, People(clock), clock, CONFIG).start()
        status = StatusQueries(life._running, None, ZERO)
        for labels, taking in (({"team": "web"}, ["web", "all"]), ({"team": "x"}, ["all"]), ({}, [])):
            root = status.routes(labels, None)
            assert [one.receiver for one in (root, *root.children) if one.takes] == taking
        await life.stop()

    run_virtual(main)
