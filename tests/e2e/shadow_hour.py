"""An hour of `amfast-tool shadow` beside three Alertmanagers and a Prometheus: `python -m tests.e2e.shadow_hour`.

A twin cluster gets the same alerts and no shadow. The hour has alerts from before the run, repeats, silences, a
reload, a receiver that fails, a restart of the watched node and one of the shadow. Timers are the defaults, unless
`--minute` makes all of it shorter.
"""

# ruff: noqa: T201
import argparse
import json
import signal
import subprocess
import sys
import time
from collections import Counter
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from random import Random

from tests.support.programs import TOOL, Program, Programs
from tests.support.sink import Answer, Sink

from .api import matcher, silence
from .cluster import ProcessCluster
from .prometheus import Target, start_prometheus

TEAMS = ("db", "web", "shop")
SEVERITIES = {
    "Outage": "critical",
    "Slow": "warning",
    "Disk": "warning",
    "Errors": "critical",
    "Cert": "info",
}
_INHIBITION = "- {source_matchers: [alertname=Outage], target_matchers: [alertname=Slow], equal: [team]}"
CONFIG = f"""\
route:
  receiver: chat
  group_by: [alertname, team]
  group_wait: WAIT
  group_interval: INTERVAL
  repeat_interval: REPEAT
  routes:
  - {{matchers: [severity=critical], receiver: pager, continue: true}}
  - {{matchers: [severity=info], receiver: tickets}}
  - {{receiver: chat}}
inhibit_rules:
{_INHIBITION}
time_intervals:
- {{name: always, time_intervals: [{{}}]}}
receivers:
- {{name: pager, webhook_configs: [{{url: "SINKpager"}}]}}
- {{name: chat, webhook_configs: [{{url: "SINKchat"}}]}}
- {{name: tickets, webhook_configs: [{{url: "SINKtickets", send_resolved: false}}]}}
"""
MISTAKES = {
    "a misspelt matcher": ("[severity=critical]", "[severity=critcal]", "amfast routes it to chat"),
    "a rule that is too broad": ("[alertname=Slow]", "[severity=warning]", "in amfast it is inhibited"),
    "a rule that is missing": (_INHIBITION, "", "the cluster has it as inhibited"),
    "a time interval": (
        "{receiver: chat}",
        "{receiver: chat, mute_time_intervals: [always]}",
        "time interval",
    ),
    "a long group_interval": ("INTERVAL", "REPEAT", "amfast waits longer"),
}
"""What is replaced in the configuration, and the reason that the shadow has to give."""


class Hour:
    def __init__(self, folder: Path, minute_s: float, stack: ExitStack) -> None:
        self.folder, self.minute_s = folder, minute_s
        self.programs = Programs(folder)
        self.target = stack.enter_context(closing(Target()))
        self.is_chat_down = False
        self.sinks = [stack.enter_context(closing(Sink(answer=self._answer))) for _ in range(2)]
        self.clusters = []
        stack.callback(self.programs.stop)
        for name, sink in zip(("watched", "twin"), self.sinks, strict=True):
            (folder / name).mkdir()
            programs = Programs(folder / name)
            stack.callback(programs.stop)
            cluster = ProcessCluster(programs, ["go"] * 3, self.config(sink, repeat_minutes=30))
            for node in cluster:
                node.timers = [f"--cluster.peer-timeout={self.span(0.25)}", "--cluster.settle-timeout=3s"]
            cluster.start()
            self.clusters.append(cluster)
        self.watched = self.clusters[0].by_position()[0]
        self.shadow: Program

    def _answer(self, path: str, _body: bytes) -> Answer:
        return Answer(503 if self.is_chat_down and path == "/chat" else 200)

    def span(self, minutes: float) -> str:
        return f"{round(minutes * self.minute_s * 1000)}ms"

    def config(self, sink: Sink, text: str = CONFIG, repeat_minutes: float = 20) -> str:
        for word, minutes in ("WAIT", 0.5), ("INTERVAL", 5), ("REPEAT", repeat_minutes):
            text = text.replace(word, self.span(minutes))
        return text.replace("SINK", sink.url())

    def start_prometheus(self) -> None:
        rules = [
            {
                "alert": name,
                "expr": f'demo_up{{case=~"{name}-{team}-.*"}} == 0',
                "labels": {"severity": severity, "team": team},
            }
            for name, severity in SEVERITIES.items()
            for team in TEAMS
        ]
        (self.folder / "rules.json").write_text(json.dumps({"groups": [{"name": "all", "rules": rules}]}))
        every = self.span(0.25)
        settings = {
            "global": {"scrape_interval": "1s", "scrape_timeout": "1s", "evaluation_interval": every},
            "rule_files": [str(self.folder / "rules.json")],
        }
        addresses = [node.address for cluster in self.clusters for node in cluster]
        start_prometheus(self.programs, self.target, addresses, round(self.minute_s), settings)

    def steps(self, seed: int):
        """What happens in which minute. The run begins at 0."""
        draw = Random(seed)
        for name in SEVERITIES:
            for team in TEAMS:
                for host in range(1 if name == "Outage" else 8):
                    minute = -1.5 if draw.random() < 0.15 else draw.uniform(0, 45)
                    while minute < 55:
                        yield minute, partial(self.target.break_down, f"{name}-{team}-{host}")
                        minute += draw.choice(
                            (draw.uniform(0.3, 5), draw.uniform(5, 15), draw.uniform(12, 30))
                        )
                        yield minute, partial(self.target.repair, f"{name}-{team}-{host}")
                        minute += draw.uniform(1, 50)
        yield 0, self.start_shadow
        yield 4, self.reload
        yield 12, partial(self.silence, "Disk", 15)
        yield 18, partial(setattr, self, "is_chat_down", True)
        yield 22, partial(setattr, self, "is_chat_down", False)
        yield 33, self.restart_first
        yield 35, self.restart_shadow
        yield 42, partial(self.silence, "Errors", 6)

    def command(self, config_file: Path, *more: str) -> list[str]:
        return [
            *(*TOOL, "shadow", "--json", f"--config.file={config_file}"),
            f"--alertmanager.url=http://{self.watched.address}",
            f"--file={self.folder / 'run.gz'}",
            f"--interval={self.span(0.25)}",
            f"--cluster.peer-timeout={self.span(0.25)}",
            *more,
        ]

    def start_shadow(self) -> None:
        self.shadow = self.programs.start("shadow", self.command(self.watched.config_file, "--duration=2h"))

    def restart_shadow(self) -> None:
        self.shadow.kill()
        self.start_shadow()

    def reload(self) -> None:
        for cluster, sink in zip(self.clusters, self.sinks, strict=True):
            for node in cluster:
                node.config_file.write_text(self.config(sink))
                assert node.api.reload()[0] == 200

    def silence(self, name: str, minutes: float) -> None:
        for cluster in self.clusters:
            matchers = matcher("alertname", name), matcher("team", "db")
            cluster[1].api.add_silence(silence(*matchers, ends_in_s=minutes * self.minute_s))

    def restart_first(self) -> None:
        for node in self.watched, self.clusters[1].by_position()[0]:
            node.terminate()
            node.start()

    def play(self, seed: int) -> None:
        self.start_prometheus()
        zero_s = time.monotonic() + 1.5 * self.minute_s
        for minute, step in sorted([*self.steps(seed), (60, bool)], key=lambda step: step[0]):
            if minute <= 60:
                time.sleep(max(zero_s + minute * self.minute_s - time.monotonic(), 0))
                step()
        self.shadow.signal(signal.SIGINT)
        self.shadow.wait()

    def report(self, text: str) -> dict:
        config_file = self.folder / "tried.yml"
        config_file.write_text(self.config(self.sinks[0], text))
        return json.loads(
            subprocess.run(self.command(config_file, "--duration=0"), capture_output=True, check=False).stdout
        )

    def problems(self):
        report = self.report(CONFIG)
        counts = report["counts"]
        print(counts, report["load"], Counter(news["reason"] for news in report["news"]))
        if counts["different"]:
            yield f"falsely different: {[news for news in report['news'] if news['outcome'] == 'different']}"
        if counts["notKnown"] * 10 >= counts["same"] + counts["onPurpose"] + counts["notKnown"]:
            yield "a tenth or more is not known"
        for mistake, (right, wrong, reason) in MISTAKES.items():
            found = [
                news for news in self.report(CONFIG.replace(right, wrong))["news"] if reason in news["reason"]
            ]
            print(f"{mistake}: {len(found)} different")
            if not any(news["outcome"] == "different" for news in found):
                yield f"{mistake} is not found"
        watched, twin = (
            ([len(node.api.members()) for node in cluster], sorted(node.position() for node in cluster))
            for cluster in self.clusters
        )
        if watched != twin:
            yield f"members and positions are {watched}, and without the shadow {twin}"
        watched, twin = map(_told, self.sinks)
        print(f"told: {len(watched)} and {len(twin)}; requests: {[len(sink.posts()) for sink in self.sinks]}")
        if watched != twin:
            yield f"only one of the clusters has told {sorted(watched ^ twin)}"


def _told(sink: Sink) -> set[tuple[str, ...]]:
    return {
        (path, alert["labels"]["case"], alert["startsAt"], alert["status"])
        for path, body in sink.posts()
        for alert in json.loads(body)["alerts"]
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "folder", type=Path, help="an empty one, which keeps the logs and the file of the run"
    )
    parser.add_argument("--minute", type=float, default=60, metavar="SECONDS")
    parser.add_argument("--seed", type=int, default=1)
    flags = parser.parse_args()
    flags.folder.mkdir(exist_ok=True)
    with ExitStack() as stack:
        hour = Hour(flags.folder.resolve(), flags.minute, stack)
        hour.play(flags.seed)
        problems = list(hour.problems())
    print("\n".join(problems) or "All holds.")
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
