"""The daemon, explain, replay and the simulator run one list of stages, for one moment."""

import pytest

from amfast.config.load import loads
from amfast.model.timestamp import NS, Time, format_ms
from amfast.notify import pipeline
from amfast.notify.stages.stage import Stage
from amfast.programs.replay.node import replay
from amfast.programs.replay.past import AlertChange, Past
from amfast.programs.virtual.loop import START_NS, VirtualLoop, WallClock
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_wait: 10s, group_interval: 60s, repeat_interval: 4h}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""
OPENS_NS = START_NS + 500 * NS
WARM_S = 200
"""By then the cold start of a node is over."""


class OpeningHours(Stage):
    """A stage that amfast does not know: it drops everything before a certain time."""

    span_name = "notify.OpeningHours.Exec"
    reason = "closed"

    async def run(self, view):
        if view.flush.now_ns < OPENS_NS:
            view.alerts = view.alerts.first(0)


@pytest.fixture
def opening_hours(monkeypatch):
    monkeypatch.setattr(pipeline, "STAGES", [*pipeline.STAGES, OpeningHours])


def notified_s(nodes: Nodes) -> list[int]:
    return [one.time_us // 1_000_000 for one in nodes.notified]


@pytest.mark.usefixtures("opening_hours")
@pytest.mark.parametrize("count", [1, 3])
def test_an_unknown_stage_runs_in_the_simulator(count):
    with Nodes(CONFIG, count) as nodes:
        nodes.until(WARM_S)
        nodes.post({"alertname": "Down"})
        nodes.until(700)
        assert notified_s(nodes) == [510]
        assert nodes.nodes[0].app._counts.suppressed == {"closed": 5}


@pytest.mark.usefixtures("opening_hours")
def test_an_unknown_stage_runs_in_explain():
    with Nodes(CONFIG) as nodes:
        nodes.until(WARM_S)
        nodes.post({"alertname": "Down"})
        _, (explained,) = nodes.explain("alertname=Down")
        coming = explained["groups"][0]["integrations"][0]["nextTold"]
        assert coming["at"] == coming["earliest"] == format_ms(Time(START_NS + 510 * NS))
        assert nodes.nodes[0].app._counts.suppressed == {}, "a dry run counts nothing"


@pytest.mark.usefixtures("opening_hours")
def test_an_unknown_stage_runs_in_explain_for_another_time():
    with Nodes(CONFIG) as nodes:
        at = format_ms(Time(START_NS + WARM_S * NS))
        (explained,) = nodes.get(f"explain?filter=alertname=Down&at={at}")["alerts"]
        assert explained["groups"][0]["wouldNotifyAt"] == format_ms(Time(START_NS + 510 * NS))


@pytest.mark.usefixtures("opening_hours")
def test_an_unknown_stage_runs_in_the_summary():
    with Nodes(CONFIG, extra="receivers: {page: {min_age: 2m}}") as nodes:
        nodes.until(WARM_S)
        nodes.post({"alertname": "Down"})
        (group,) = nodes.get("alerts/groups/summary")["groups"]
        nodes.until(700)
        assert notified_s(nodes) == [510]
        assert group["escalation"]["at"] == format_ms(Time(START_NS + 510 * NS))


@pytest.mark.usefixtures("opening_hours")
def test_an_unknown_stage_runs_in_replay_which_then_skips_no_flush():
    begins_ns = START_NS + WARM_S * NS
    past = Past(START_NS, START_NS + 700 * NS, [AlertChange(begins_ns, {"alertname": "Down"}, begins_ns)])
    assert [(one.at_ns - START_NS) // NS for one in replay(loads(CONFIG, "test"), past)] == [510]


class Stepping(WallClock):
    """A wall clock that goes on by a millisecond with each reading."""

    def __init__(self) -> None:
        super().__init__()
        self.steps = 0
        self.is_stepping = False

    def now_ns(self, loop: VirtualLoop) -> int:
        self.steps += self.is_stepping
        return super().now_ns(loop) + self.steps * 1_000_000


@pytest.mark.parametrize("readings", range(12))
def test_a_silence_that_ends_during_a_flush_mutes_all_its_alerts_or_none_and_none_for_good(readings):
    nodes = Nodes(CONFIG)
    wall = nodes.nodes[0].wall = Stepping()
    with nodes:
        nodes.until(WARM_S)
        nodes.silence("alertname=Down", for_s=10.0005 + readings / 1000)
        nodes.post(*({"alertname": "Down", "host": str(number)} for number in range(5)))
        nodes.until(209.999)
        wall.is_stepping = True
        nodes.until(210.5)
        wall.is_stepping = False
        nodes.until(600)
        assert [len(one.firing) for one in nodes.notified] == [5]


NO_RESOLVED = CONFIG.replace('"http://page/"', '"http://page/", send_resolved: false')
A, B = {"alertname": "Down", "host": "a"}, {"alertname": "Down", "host": "b"}


@pytest.mark.parametrize(
    ("count", "between"), [(1, "nothing"), (3, "a short alert"), (1, "a silenced alert"), (3, "a restart")]
)
def test_without_send_resolved_an_alert_that_ended_under_a_silence_is_notified_when_it_fires_again(
    count, between
):
    with Nodes(NO_RESOLVED, count) as nodes:
        nodes.until(WARM_S)
        nodes.post(A)
        nodes.pass_s(100)
        nodes.silence("host=a", for_s=200)
        if between == "a silenced alert":
            nodes.silence("host=b", for_s=5000)
            nodes.post(B)
        if between == "a restart":
            for index in range(count):
                nodes.restart(index)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(300)
        if between == "a short alert":
            nodes.post(B, ends_in_s=2)
        nodes.pass_s(100)
        nodes.post(A)
        nodes.pass_s(200)
        assert [(len(one.firing), len(one.resolved)) for one in nodes.notified] == [(1, 0), (1, 0)]


def test_without_send_resolved_any_resolution_clears_the_log_while_the_other_alerts_are_muted():
    with Nodes(NO_RESOLVED) as nodes:
        nodes.until(WARM_S)
        nodes.post(A, {"alertname": "Down", "host": "c"})
        nodes.pass_s(100)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(100)
        nodes.silence("host=c", for_s=5000)
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(100)
        nodes.post(A)
        nodes.pass_s(100)
        assert [len(one.firing) for one in nodes.notified] == [2, 1]
