"""Alerts that begin and end, nodes that crash and return, and an account of what receivers have missed."""

import random
import signal
import threading
import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from tests.sim.contract.promises import Promises
from tests.support.sink import Answer, Sink

from .api import call, in_seconds
from .settings import CLUSTER_FLAGS, GROUP_WAIT_S, PEER_TIMEOUT_S

if TYPE_CHECKING:
    from collections.abc import Iterable

    from .api import Api
    from .cluster import ProcessCluster
    from .node import RestartableNode

GROUP_INTERVAL_S = 10
RESEND_S = 1.0
VALID_S = 40
assert f"--cluster.peer-timeout={PEER_TIMEOUT_S}s" in CLUSTER_FLAGS


def promises(nodes: int) -> Promises:
    """What these nodes promise with these settings."""
    return Promises(
        nodes=nodes,
        group_wait_s=GROUP_WAIT_S,
        group_interval_s=GROUP_INTERVAL_S,
        peer_timeout_s=PEER_TIMEOUT_S,
        answer_s=2.0,
        evaluation_s=RESEND_S,
        resend_s=RESEND_S,
    )


@dataclass
class Notified:
    """One notification of a case, which is a group of one alert."""

    at_s: float
    fires: bool
    reason: str


class Listener(Sink):
    """A sink that keeps the time of every notification."""

    def __init__(self) -> None:
        self.notified: dict[str, list[Notified]] = {}
        super().__init__()

    def take(self, path: str, body: bytes) -> Answer:
        answer = super().take(path, body)
        message = self._all[-1].body
        for one in message["alerts"]:
            notification = Notified(
                time.monotonic(), one["status"] == "firing", message.get("notification_reason", "")
            )
            self.notified.setdefault(one["labels"]["case"], []).append(notification)
        return answer


@dataclass
class Rule:
    """An alert, and when it began and ended in turn."""

    case: str
    changes_s: list[float] = field(default_factory=list)
    starts_at: str = ""
    ends_at: str = ""

    @property
    def fires(self) -> bool:
        return len(self.changes_s) % 2 == 1

    def toggle(self) -> None:
        self.changes_s.append(time.monotonic())
        if self.fires:
            self.starts_at = in_seconds(0)
        else:
            self.ends_at = in_seconds(0)

    def posted(self) -> dict[str, Any]:
        return {
            "labels": {"alertname": "DemoDown", "case": self.case},
            "startsAt": self.starts_at,
            "endsAt": in_seconds(VALID_S) if self.fires else self.ends_at,
        }


class Prometheus:
    """Sends all alerts to each API again and again, from a thread for each, as the real one does."""

    def __init__(self, rules: list[Rule], apis: Iterable[Api]) -> None:
        self._rules = rules
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=self._send, args=(api,)) for api in apis]
        for thread in self._threads:
            thread.start()

    def _send(self, api: Api) -> None:
        while not self._stopping.wait(RESEND_S):
            alerts = [rule.posted() for rule in self._rules if rule.changes_s]
            try:
                call("POST", f"{api.base_url}/api/v2/alerts", alerts)
            except OSError:
                continue  # it is down, or stands still

    def stop(self) -> None:
        self._stopping.set()
        for thread in self._threads:
            thread.join()


class Chaos:
    """Disturbs one node after the other, each until it is mended. One node is spared."""

    def __init__(self, cluster: ProcessCluster, draw: random.Random) -> None:
        self._draw = draw
        self.spared = draw.choice(cluster.nodes)
        self._well = {node.name: node for node in cluster.others(self.spared)}
        self._ends: list[tuple[float, RestartableNode, bool]] = []
        self.starts: list[float] = []
        self.deeds: dict[str, int] = {"kill": 0, "stop": 0, "pause": 0}

    def act(self) -> None:
        """Disturb a node, unless all but the spared one are disturbed already."""
        if not self._well:
            return
        node = self._well.pop(self._draw.choice(sorted(self._well)))
        deed = self._draw.choice(sorted(self.deeds))
        self.deeds[deed] += 1
        if deed == "kill":
            node.kill()
        elif deed == "stop":
            node.program.terminate()  # whatever it ends with: it may just have begun
        else:
            node.program.signal(signal.SIGSTOP)
        end_s = time.monotonic() + self._draw.uniform(1, 8)
        self._ends.append((end_s, node, deed == "pause"))

    def mend(self, *, everything: bool = False) -> None:
        """Bring back the nodes whose trouble has lasted long enough."""
        now_s = time.monotonic()
        for end in list(self._ends):
            end_s, node, paused = end
            if end_s <= now_s or everything:
                self._ends.remove(end)
                if paused:
                    node.program.signal(signal.SIGCONT)
                else:
                    node.start()
                    self.starts.append(now_s)
                self._well[node.name] = node


def is_right(listener: Listener, rule: Rule) -> bool:
    """Whether the last notification of an alert has its true state."""
    notified = listener.notified.get(rule.case)
    return (notified[-1].fires if notified else False) == rule.fires


def missed(rule: Rule, listener: Listener, promised: Promises) -> list[str]:
    """The periods in which an alert fired for longer than promised without being notified as firing."""
    notified = listener.notified.get(rule.case, [])
    texts = []
    for i in range(0, len(rule.changes_s), 2):
        start_s = rule.changes_s[i]
        end_s = rule.changes_s[i + 1] if i + 1 < len(rule.changes_s) else time.monotonic()
        due_s = start_s + promised.notified_s
        before = [one for one in notified if one.at_s <= start_s]
        known = any(
            one.fires for one in [*before[-1:], *(one for one in notified if start_s < one.at_s <= due_s)]
        )
        if end_s > due_s and not known:
            texts.append(f"{rule.case} fired for {end_s - start_s:.1f} s and nobody was notified")
    return texts


def untrue(rule: Rule, listener: Listener, promised: Promises) -> list[str]:
    """The notifications of a state that the alert did not have for longer than a notification can be late."""
    texts = []
    for one in listener.notified.get(rule.case, []):
        earlier = [at_s for at_s in rule.changes_s if at_s <= one.at_s]
        if (len(earlier) % 2 == 1) != one.fires and (
            len(earlier) < 2 or one.at_s - earlier[-1] > promised.corrected_s
        ):
            texts.append(f"{rule.case} was notified as {'firing' if one.fires else 'resolved'}, and was not")
    return texts


def copies(notified: list[Notified], starts: list[float], promised: Promises) -> int:
    """How many notifications were duplicates. Raises AssertionError if there were more than promised."""
    count = of_one = 0
    since_s = 0.0
    before: bool | None = None
    for one in notified:
        if one.fires != before:
            before, since_s, of_one = one.fires, one.at_s, 0
            continue
        count, of_one = count + 1, of_one + 1
        allowed = promised.copies_handover + sum(since_s <= start_s <= one.at_s for start_s in starts)
        assert of_one <= allowed, f"notified {of_one} times too often: {notified}"
    return count
