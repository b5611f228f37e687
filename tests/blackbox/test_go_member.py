"""People acknowledge at a real amfast node, and then an Alertmanager joins it. The checker judges the record.

Alertmanager mutes all that the matchers of an acknowledgement fit, and sends what it saw before its peer wait. So only
the rule ``heard`` holds here.
"""

import json
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.blackbox import files, people
from tests.blackbox.draws import PAGER
from tests.blackbox.facts import NEWS_S
from tests.blackbox.plan import Acknowledgement, Alert, Receiver, Setup, Undo
from tests.blackbox.record import Post, Record, Request
from tests.blackbox.report import stories
from tests.blackbox.rules import violations
from tests.blackbox.wire import said_by_webhook
from tests.e2e.api import call
from tests.e2e.cluster import ProcessCluster
from tests.e2e.node import RestartableNode
from tests.e2e.settings import PEER_TIMEOUT_S
from tests.support.programs import Programs, alertmanager_command
from tests.support.sink import Answer, Sink
from tests.support.waiting import eventually, stays_quiet

SETUP = Setup(
    2,
    (Receiver("ops", "ops", (PAGER,)),),
    group_wait_s=1,
    group_interval_s=3,
    peer_timeout_s=PEER_TIMEOUT_S,
    has_go_member=True,
)
FIRST, SECOND, CROSSED = (
    Alert(f"g0n{host}{disk}", "g0", "critical", disk=disk) for host, disk in ("11", "22", "12")
)
OTHER = Alert("g0n33", "g0", "critical", disk="3")
ALERTS = {alert.name: alert for alert in (FIRST, SECOND, CROSSED, OTHER)}
VALID_S = 600


class Night(Sink):
    """The pager of a cluster. It also sends what Prometheus and people send, and keeps the record of it all."""

    def __init__(self, programs: Programs) -> None:
        super().__init__()
        self.record = Record(SETUP, 0)
        self._epoch_s = time.time()
        config = files.alertmanager_yml(SETUP).replace(f"http://{PAGER.server.host}:80", self.url(""))
        self.cluster = ProcessCluster(programs, ("amfast", "go"), config)
        self._starts_s: dict[Alert, float] = {}
        self._running: tuple[int, ...] = ()

    def start_amfast(self, name: str) -> None:
        """Members notify in the order of their names, and Alertmanager's is random."""
        self.cluster[0].flags = [f"--cluster.peer-name={name}"]
        self.cluster[0].start([])
        self.cluster[0].wait_ready(1)
        self._running = (0,)

    def alertmanager_joins(self) -> None:
        """Start it, and repeat the alerts as Prometheus does. Nobody can acknowledge from now on."""
        self.cluster[1].start([self.cluster[0].gossip_address])
        for node in self.cluster:
            node.wait_ready(2)
        self._running = (0, 1)
        for post in self.record.posts:
            self.repeats(post)

    def now_s(self) -> float:
        return time.time() - self._epoch_s

    def take(self, _path: str, body: bytes) -> Answer:
        notification, at_s = json.loads(body), self.now_s()
        said = said_by_webhook(notification)
        firing, resolved = (
            tuple(ALERTS[name] for status, name in said if status == wanted_status)
            for wanted_status in ("firing", "resolved")
        )
        sender = [node.api.base_url for node in self.cluster].index(notification["externalURL"])
        self.record.requests.append(Request(at_s, sender, PAGER, firing, resolved, "accepted", at_s))
        return Answer()

    def posts(self, alert: Alert, *, is_firing: bool) -> None:
        """Post a change to all nodes, and wait until the pager has it or the checker has a reason to complain."""
        now_s = self.now_s()
        if is_firing:
            self._starts_s[alert] = now_s
        post = Post(now_s, alert, self._starts_s[alert], now_s + VALID_S * is_firing, self._running)
        self.record.posts.append(post)
        self.repeats(post)
        with suppress(AssertionError):
            eventually(lambda: self._has_arrived(post), "the pager has the change")

    def repeats(self, post: Post) -> None:
        times = {"startsAt": self._text(post.starts_s), "endsAt": self._text(post.ends_s)}
        for node in sorted((self.cluster[index] for index in self._running), key=RestartableNode.position):
            node.api.post_alerts({"labels": post.alert.labels, **times})

    def answers(self, answer: Acknowledgement | Undo) -> None:
        """Send an answer to the amfast member, and leave it the time to spread."""
        method, target, body = people.answering(answer)
        status, text = call(method, self.cluster[0].api.base_url + target, body)
        assert status == 200, text
        self.record.answers.append(answer)
        stays_quiet(2 * NEWS_S)

    def _has_arrived(self, post: Post) -> bool:
        return any(
            request.at_s > post.at_s
            and post.alert in (request.firing if post.is_firing else request.resolved)
            for request in self.record.requests
        )

    def _text(self, at_s: float) -> str:
        return datetime.fromtimestamp(self._epoch_s + at_s, UTC).isoformat()


@pytest.fixture
def night(tmp_path: Path) -> Iterator[Night]:
    alertmanager_command("go")
    programs = Programs(tmp_path)
    with closing(Night(programs)) as pager:
        try:
            yield pager
        finally:
            programs.stop()


@pytest.mark.parametrize("first", ["amfast", "go"])
def test_an_acknowledgement_hides_no_outage_whichever_member_notifies_first(night: Night, first: str) -> None:
    night.start_amfast("0" if first == "amfast" else "z")
    night.posts(FIRST, is_firing=True)
    night.posts(SECOND, is_firing=True)
    night.answers(Acknowledgement("group", "g0", night.now_s()))
    night.alertmanager_joins()
    assert night.cluster.by_position()[0].kind == first
    night.posts(CROSSED, is_firing=True)
    night.posts(FIRST, is_firing=False)
    night.posts(FIRST, is_firing=True)
    night.answers(Undo("instance", SECOND.instance, night.now_s()))
    night.record.end_s = night.now_s()
    if unheard := [violation for violation in violations(night.record) if violation.rule == "heard"]:
        pytest.fail(stories(night.record, unheard), pytrace=False)
    assert {alert for request in night.record.requests for alert in request.firing} == {
        FIRST,
        SECOND,
        CROSSED,
    }


@pytest.mark.parametrize("first", ["amfast", "go"])
def test_a_group_does_not_stay_resolved_while_an_acknowledged_alert_fires(night: Night, first: str) -> None:
    night.start_amfast("0" if first == "amfast" else "z")
    night.posts(FIRST, is_firing=True)
    night.answers(Acknowledgement("group", "g0", night.now_s()))
    night.alertmanager_joins()
    night.posts(SECOND, is_firing=True)
    night.posts(SECOND, is_firing=False)
    requests = night.record.requests
    eventually(lambda: any(not request.firing for request in requests), "Go calls the group resolved")
    eventually(lambda: FIRST in requests[-1].firing, "amfast says that the acknowledged alert fires")
    count = len(requests)
    night.repeats(night.record.posts[-1])
    stays_quiet(2 * SETUP.group_interval_s + PEER_TIMEOUT_S)
    assert len(requests) == count, (
        "the members do not answer each other when Prometheus repeats the resolution"
    )
    night.posts(FIRST, is_firing=False)
    assert FIRST in requests[-1].resolved


def test_the_members_do_not_answer_each_other_while_an_alert_fires_that_only_go_mutes(night: Night) -> None:
    night.start_amfast("z")
    night.posts(FIRST, is_firing=True)
    night.posts(SECOND, is_firing=True)
    night.answers(Acknowledgement("group", "g0", night.now_s()))
    night.alertmanager_joins()
    night.posts(CROSSED, is_firing=True)
    night.posts(OTHER, is_firing=True)
    requests = night.record.requests
    eventually(lambda: {CROSSED, OTHER} <= set(requests[-1].firing), "amfast lists what Go has left out")
    night.posts(OTHER, is_firing=False)
    eventually(lambda: any(not request.firing for request in requests), "Go calls the group resolved")
    eventually(lambda: CROSSED in requests[-1].firing, "amfast says that the others fire")
    count = len(requests)
    night.repeats(night.record.posts[-1])
    stays_quiet(2 * SETUP.group_interval_s + PEER_TIMEOUT_S)
    assert len(requests) == count
    assert CROSSED in requests[-1].firing
