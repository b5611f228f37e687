"""What a week of `amfast-tool shadow` takes on disk and in memory, with a run that is made up.

10,000 alerts fire at any time in 600 groups, and each is replaced once a day. A webhook and Slack get them.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from random import Random

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.model.labels import make_labels
from amfast.model.timestamp import NS
from amfast.programs.shadow.journal import ShadowJournal, continued

CONFIG = """
route: {receiver: team, group_by: [alertname, cluster]}
receivers:
- name: team
  webhook_configs: [{url: "http://hook.invalid/"}]
  slack_configs: [{api_url: "http://slack.invalid/", channel: "{{ .GroupLabels.cluster }}"}]
"""
INTEGRATIONS = {"team/webhook[0]": True, "team/slack[0]": False}
POLL_NS = 15 * NS
POLLS_A_DAY = 5760


def labels_of(number: int) -> dict[str, str]:
    named = {"alertname": f"Alert{number % 50}", "cluster": f"eu-{number // 50 % 12}", "severity": "warning"}
    shared = {name: f"{name}-{number % 40}" for name in ("job", "team", "namespace", "service", "zone")}
    pod = f"checkout-{Random(number).getrandbits(60):x}"
    instance = f"10.{number >> 16}.{number >> 8 & 255}.{number & 255}:9100"
    return make_labels(named | shared | {"pod": pod, "instance": instance})


def write(journal: ShadowJournal, alerts: int, days: int) -> None:
    begin_ns = time.time_ns() - days * POLLS_A_DAY * POLL_NS
    journal.add(["watch", "http://am-0:9093", begin_ns])
    journal.add(["config", "digest", {"receiver": "team"}, {"team": INTEGRATIONS}])
    journal.add(["node", begin_ns, "0.33.1", 0, ["am-0"], 0, "digest", 0])
    begun = 0
    for poll in range(days * POLLS_A_DAY):
        at_ns = begin_ns + poll * POLL_NS
        while begun < alerts + poll * alerts // POLLS_A_DAY:
            if begun >= alerts:
                ended = alert_hash(labels_of(begun - alerts))
                journal.add(["ended", ended, at_ns - POLL_NS, at_ns])
                journal.add(["told", "team/webhook[0]", "resolved", at_ns + 150 * NS, [ended]])
            labels = labels_of(begun)
            annotations = {
                "summary": f"{labels['pod']} answers slowly",
                "description": f"The latency of {labels['pod']} on {labels['instance']} is {begun % 977} ms. "
                * 3,
                "runbook_url": f"https://runbooks.example/{labels['alertname']}",
            }
            url = f"http://prometheus.example/graph?g0.expr={labels['alertname']}"
            journal.add(["began", labels, annotations, url, ["team"], at_ns, at_ns, at_ns, 240 * NS])
            for whom in INTEGRATIONS:
                journal.add(["told", whom, "firing", at_ns + 150 * NS, [alert_hash(labels)]])
            begun += 1
        journal.add(["look", at_ns, NS // 2, POLL_NS, True])
        journal.flush()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, default=10_000)
    parser.add_argument("--days", type=int, default=7)
    flags = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        file, config = Path(folder, "run.gz"), Path(folder, "alertmanager.yml")
        config.write_text(CONFIG)
        with continued(file, bool) as journal:
            write(journal, flags.alerts, flags.days)
        size = file.stat().st_size
        command = [sys.executable, "-m", "amfast.programs.tool", "shadow", "--duration=0"]
        with subprocess.Popen(
            [*command, f"--file={file}", f"--config.file={config}"], stdout=sys.stderr
        ) as tool:
            _, _, usage = os.wait4(tool.pid, 0)
    print("| file | memory | CPU time of the report |\n| ---: | ---: | ---: |")
    print(
        f"| {size / 1e6:.0f} MB | {usage.ru_maxrss / 1024:.0f} MiB | {usage.ru_utime + usage.ru_stime:.0f} s |"
    )


if __name__ == "__main__":
    main()
