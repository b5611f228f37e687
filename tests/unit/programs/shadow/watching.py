"""A run against simulated nodes, through their real API, and one of made-up events for what only Alertmanager does."""

import re

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.config.load import loads
from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS
from amfast.programs.shadow.compare import compare
from amfast.programs.shadow.files import TriedFile
from amfast.programs.shadow.gossip import PulledState
from amfast.programs.shadow.node_facts import config_in
from amfast.programs.shadow.observed import Observed
from amfast.programs.shadow.report import DIFFERENCES, in_words
from amfast.programs.shadow.run import ShadowRun
from amfast.programs.shadow.verdict import ShadowVerdict
from amfast.programs.virtual.loop import START_NS
from tests.support.manual import ROOT
from tests.support.nodes import Nodes
from tests.support.states import marshalled

RULE = "{source_matchers: [alertname=Outage], target_matchers: [alertname=Slow]}"
CONFIG = f"""
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 30s
  group_interval: 5m
  routes: [{{matchers: [severity=critical], receiver: page}}]
inhibit_rules: [{RULE}]
time_intervals: [{{name: always, time_intervals: [{{}}]}}]
receivers:
- {{name: page, webhook_configs: [{{url: "http://page/"}}]}}
- {{name: chat, webhook_configs: [{{url: "http://chat/"}}]}}
"""
OUTAGE = {"alertname": "Outage", "severity": "critical"}
SLOW = {"alertname": "Slow"}
DISK = {"alertname": "Disk"}
POLL_S = 15
_MARKUP = re.compile(r"^[-|] |\*\*|\[|\]\(.*?\)")


def verdict_of(observed: Observed, config: str = CONFIG, extra: str | None = None) -> ShadowVerdict:
    tried = loads(config, "", extra=extra)
    return compare(observed, tried, TriedFile(observed, tried), 15 * NS, bool)


def advises_the_move(verdict: ShadowVerdict) -> bool:
    return "replace one member" in list(in_words(verdict))[-1]


def reasons(verdict: ShadowVerdict) -> set[tuple[str, str]]:
    return {(finding.judgement.outcome, finding.judgement.reason) for finding in verdict.findings}


def assert_is_on_purpose(verdict, count: int = 1) -> None:
    on_purpose = [
        finding.judgement for finding in verdict.findings if finding.judgement.outcome == "onPurpose"
    ]
    assert len(on_purpose) == len(verdict.findings) == count
    lines = [_MARKUP.sub("", line) for line in (ROOT / DIFFERENCES).read_text().splitlines()]
    for judgement in on_purpose:
        assert sum(line.startswith(judgement.manual) for line in lines) == 1, judgement.manual


class Shadow:
    """Watches the first node. It is the run's API and its gossip port."""

    def __init__(self, nodes: Nodes) -> None:
        self.nodes = nodes
        self.events: list[object] = []
        self.observed = Observed()
        self.metrics_text = ""
        self.has_gossip = True
        self.clock_ahead_ns = 0
        self.run = self.new_run()

    def new_run(self) -> ShadowRun:
        return ShadowRun(self, self, self.observed, self.events.append, POLL_S * NS, self._wall_ns)

    def _wall_ns(self) -> int:
        return START_NS + self.nodes.loop.now_us * 1000

    def restart_timeout(self) -> None:
        """Virtual time has no timeouts."""

    def get(self, path: str) -> object:
        return self.nodes.request("GET", path)[1]

    def read_items(self, path: str, take) -> bool:
        for item in self.get(path):
            take(item)
        return True

    def metrics(self) -> str:
        return self.metrics_text

    def pull(self, _name: str, _address: str) -> PulledState:
        if not self.has_gossip:
            raise AmfastError("connection refused")
        app = self.nodes.nodes[0].app
        members = sorted(name for name, _ in app.peer.members())
        return PulledState(members, list(app.nflog.entries()), marshalled(app.silences))

    def pass_s(self, seconds: int) -> None:
        for _ in range(seconds // POLL_S):
            self.run.poll("http://am-0:9093")
            self.nodes.pass_s(POLL_S)


class Story:
    """Events of a run against one Alertmanager. Times are seconds from its begin."""

    def __init__(self, config: str = CONFIG, version: str = "0.33.1") -> None:
        self.observed = Observed()
        self.observed.take(["watch", "http://am-0:9093", START_NS])
        printed = loads(config, "").original
        self.observed.take(["config", "digest", *config_in(printed)])
        self.observed.take(["printed", "digest", printed])
        self.observed.take(["node", START_NS, version, 0, ["am-0"], 0, "digest", 0])
        self.poll(0)

    def poll(self, at_s: int) -> None:
        self.observed.take(["look", START_NS + at_s * NS, 0, POLL_S * NS, True])

    def fires(self, labels: dict[str, str], at_s: int, **annotations: str) -> None:
        receivers, at_ns = ["page" if "severity" in labels else "chat"], START_NS + at_s * NS
        self.observed.take(["began", labels, annotations, "", receivers, at_ns, at_ns, at_ns, 240 * NS])

    def ends(self, labels: dict[str, str], at_s: int) -> None:
        self.observed.take(
            ["ended", alert_hash(labels), START_NS + (at_s - POLL_S) * NS, START_NS + at_s * NS]
        )

    def is_listed(self, labels: dict[str, str], at_s: int, mute: str) -> None:
        self.poll(at_s - POLL_S)
        self.observed.take(["muted", alert_hash(labels), mute, START_NS + at_s * NS])

    def tells(self, labels: dict[str, str], at_s: int, what: str = "firing") -> None:
        whom = f"{'page' if 'severity' in labels else 'chat'}/webhook[0]"
        self.observed.take(["told", whom, what, START_NS + at_s * NS, [alert_hash(labels)]])

    def verdict(self, config: str = CONFIG, extra: str | None = None, until_s: int = 3600) -> ShadowVerdict:
        self.poll(until_s)
        return verdict_of(self.observed, config, extra)
