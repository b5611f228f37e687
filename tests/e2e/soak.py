"""Three nodes that live for as long as one likes, with all that happens to nodes: ``make soak``.

Alerts come and go, one is silenced for good and one inhibited, and dashboards ask for everything. A third of the alerts
is sent to all nodes, a third through an nginx that takes the nodes in turn, and a third through one that keeps to one
node. Nodes are killed, stopped, paused and reloaded, and their clocks are set wrong and put right. In the end it says
what was missed, untrue or notified twice, and how much memory the node took that was never restarted.
"""

import argparse
import random
import sys
import tempfile
import threading
import time
from functools import partial
from pathlib import Path
from typing import Final

from tests.support.ports import free_port
from tests.support.programs import Programs
from tests.support.waiting import eventually

from .api import call, in_seconds
from .balancer import Balancer
from .chaos import (
    GROUP_INTERVAL_S,
    Chaos,
    Listener,
    Prometheus,
    Rule,
    copies,
    is_right,
    missed,
    promises,
    untrue,
)
from .cluster import ProcessCluster
from .node import Place, RestartableNode
from .settings import config_text
from .wall_clock import WallClock

NODES: Final = 3
SKEW_S: Final = 15
"""Clocks are wrong by at most this much, which is less than the alerts tolerate."""
REPORT_S: Final = 60.0
WARM_SHARE: Final = 0.25
"""After this share of the time, memory should not grow any more."""
INHIBITION: Final = (
    'inhibit_rules: [{source_matchers: [case="source"], target_matchers: [case="inhibited"]}]\n'
)


class Dashboards:
    """Ask every node for everything again and again."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._ask, args=(cluster,))
        self._thread.start()

    def _ask(self, cluster: ProcessCluster) -> None:
        while not self._stopping.wait(0.5):
            for node in cluster:
                for path in ("alerts", "alerts/groups", "silences", "receivers", "status"):
                    try:
                        call("GET", f"{node.api.base_url}/api/v2/{path}")
                    except OSError:
                        break  # it is down, or stands still

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()


class Life:
    """A cluster, and what happens to it."""

    def __init__(self, folder: Path, seed: int) -> None:
        self.draw = random.Random(seed)
        self.listener = Listener()
        self.programs = Programs(folder)
        config = config_text(self.listener.url(), group_interval_s=GROUP_INTERVAL_S) + INHIBITION
        self._configs = [config, f"{config}# another\n"]
        self.cluster = ProcessCluster(self.programs, (), "")
        self._clocks = [WallClock(folder, f"node-{number}") for number in range(NODES)]
        self.cluster.nodes = [
            RestartableNode(
                self.programs,
                f"node-{number}",
                "amfast",
                config,
                place=Place("127.0.0.1", free_port(), free_port(), clock.prefix),
            )
            for number, clock in enumerate(self._clocks)
        ]
        self.rules = [Rule(f"case{number}") for number in range(21)]
        self.silenced, self.source, self.inhibited = Rule("silenced"), Rule("source"), Rule("inhibited")
        self.memory_kib: list[int] = []
        """The memory of the node that is spared."""
        self.reloads = self.steps = 0

    def run(self, seconds: float) -> list[str]:
        """What went wrong, a line each."""
        self.cluster.start()
        self._silence()
        chaos = Chaos(self.cluster, self.draw)
        senders = self._start_senders(chaos)
        dashboards = Dashboards(self.cluster)
        try:
            self.silenced.toggle()
            self.source.toggle()
            for node in self.cluster:
                node.wait_alert(self.source.case)
            self.inhibited.toggle()
            self._live(chaos, time.monotonic() + seconds)
            return [*self._wrong(chaos), *self._never_right()]
        finally:
            chaos.mend(everything=True)
            dashboards.stop()
            for sender in senders:
                sender.stop()

    def _start_senders(self, chaos: Chaos) -> list[Prometheus]:
        """The sticky balancer keeps to a node that is disturbed, so that the others have to take over from it."""
        nodes = [*self.cluster.others(chaos.spared), chaos.spared]
        in_turn, sticky = Balancer(self.programs, nodes), Balancer(self.programs, nodes, is_sticky=True)
        return [
            Prometheus([*self.rules[0::3], self.silenced], [node.api for node in nodes]),
            Prometheus([*self.rules[1::3], self.inhibited], [in_turn.api]),
            Prometheus([*self.rules[2::3], self.source], [sticky.api]),
        ]

    def close(self) -> None:
        self.programs.stop()
        self.listener.close()

    def _silence(self) -> None:
        silence = {
            "matchers": [{"name": "case", "value": "silenced", "isRegex": False}],
            "startsAt": in_seconds(0),
            "endsAt": in_seconds(10**6),
            "createdBy": "soak",
            "comment": "for good",
        }
        call("POST", f"{self.cluster[0].api.base_url}/api/v2/silences", silence)
        time.sleep(2)  # until the silence has reached all nodes

    def _live(self, chaos: Chaos, end_s: float) -> None:
        next_deed_s = next_change_s = next_report_s = 0.0
        while (now_s := time.monotonic()) < end_s:
            if now_s >= next_deed_s:
                self.draw.choice((chaos.act, self._reload, self._set_clock))()
                next_deed_s = now_s + self.draw.uniform(1, 10)
            if now_s >= next_change_s:
                self.draw.choice(self.rules).toggle()
                next_change_s = now_s + self.draw.uniform(0.5, 3)
            if now_s >= next_report_s:
                self.memory_kib.append(chaos.spared.resident_kib())
                self._report(chaos, end_s - now_s)
                next_report_s = now_s + REPORT_S
            chaos.mend()
            time.sleep(0.1)
        chaos.mend(everything=True)
        for clock in self._clocks:
            clock.set_wrong(0)

    def _reload(self) -> None:
        node = self.draw.choice(self.cluster.nodes)
        node.config_file.write_text(self.draw.choice(self._configs))
        if node.program.is_running:
            node.hang_up()
            self.reloads += 1

    def _set_clock(self) -> None:
        self.draw.choice(self._clocks).set_wrong(self.draw.choice((0, 0, SKEW_S, -SKEW_S)))
        self.steps += 1

    def _report(self, chaos: Chaos, left_s: float) -> None:
        notified = sum(map(len, self.listener.notified.values()))
        print(
            f"{left_s / 60:.0f} minutes left: {notified} notifications, {self.memory_kib[-1] / 1024:.1f} MiB, "
            f"{chaos.deeds}, {self.reloads} reloads, {self.steps} clock steps",
            flush=True,
        )

    def _never_right(self) -> list[str]:
        wrong = []
        for rule in self.rules:
            try:
                eventually(
                    partial(is_right, self.listener, rule), rule.case, within_s=promises(NODES).corrected_s
                )
            except AssertionError:
                wrong.append(f"{rule.case} was not notified as {'firing' if rule.fires else 'resolved'}")
        return wrong

    def _wrong(self, chaos: Chaos) -> list[str]:
        promised = promises(NODES)
        wrong = [
            text
            for rule in (*self.rules, self.source)
            for check in (missed, untrue)
            for text in check(rule, self.listener, promised)
        ]
        again = 0
        for case, notified in self.listener.notified.items():
            try:
                again += copies(notified, chaos.starts, promised)
            except AssertionError as error:
                wrong.append(f"{case}: {str(error)[:300]}")
        muted = (self.silenced.case, self.inhibited.case)
        wrong += [f"the {case} alert was notified" for case in muted if case in self.listener.notified]
        warm = int(len(self.memory_kib) * WARM_SHARE)
        grown = (self.memory_kib[-1] - self.memory_kib[warm]) / 1024
        print(f"Notified again: {again}. Memory since a quarter of the time: {grown:+.1f} MiB.", flush=True)
        return wrong


def main() -> int:
    """Run it; the status is 1 when something went wrong."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--minutes", type=float, default=120.0)
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="soak-") as folder:
        life = Life(Path(folder), arguments.seed)
        try:
            wrong = life.run(arguments.minutes * 60)
        finally:
            life.close()
    print("\n".join(wrong) or "Nothing was missed or untrue, and nothing notified more often than promised.")
    return bool(wrong)


if __name__ == "__main__":
    sys.exit(main())
