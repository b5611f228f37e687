"""Three nodes behind a real Prometheus have their routes and receivers edited during an outage.

    python -m tests.e2e.edit_trial amfast go

The edit rolls through the cluster by two reloads and a restart. Then the node that notifies first is killed, and the
outage ends. The table says what PagerDuty and Slack got from each program. A trial takes about two minutes.
``go`` is the Alertmanager that AMFAST_ALERTMANAGER names.
"""

import argparse
import json
import re
import sys
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from tests.support.programs import Programs
from tests.support.sink import Answer, Notification, Sink
from tests.support.waiting import eventually, stays_quiet

from .api import matcher, silence
from .cluster import ProcessCluster
from .prometheus import Target, start_prometheus
from .settings import GROUP_INTERVAL_WITH_RESOLVE_S, quiet_s

NODES: Final = 3
_SETTLED_S: Final = quiet_s(NODES, GROUP_INTERVAL_WITH_RESOLVE_S)
_TEXT: Final = "{{ range .Alerts }}{{ .Status }}.{{ .Labels.case }} {{ end }}"
_OUTAGE: Final = ("cache1", "db1", "disk1", "queue1", "queue2", "web1")
_OWED: Final = {
    "cache": ("cache1",),
    "#cache": ("cache1",),
    "db": ("db1",),
    "dba": ("db1",),
    "disk": ("disk1", "disk2"),
    "queue": ("queue1", "queue2"),
    "web": ("web1",),
}
"""Each routing key and channel has to wake somebody for these hosts."""


def _config(sink: Sink, *, is_edited: bool) -> str:
    """Return the file. The edit renames a receiver, puts a pager above another, and changes two groups' keys."""
    cache = "caches" if is_edited else "cache"
    routes = [
        {"receiver": cache, "matchers": ['case=~"cache.*"']},
        {"receiver": "db", "matchers": ['case=~"db.*"']},
        {"receiver": "disk", "matchers": ['case=~"disk.*"']},
        {
            "receiver": "queue",
            "matchers": ['case=~"queue.*"'],
            "group_by": ["case" if is_edited else "alertname"],
        },
        {"receiver": "web", "matchers": ['case=~"web.*|cdn.*"' if is_edited else 'case=~"web.*"']},
    ]

    def paging(*keys: str) -> dict[str, Any]:
        return {
            "pagerduty_configs": [
                {"url": sink.url(), "routing_key": key, "description": _TEXT} for key in keys
            ]
        }

    chat = {"api_url": sink.url(), "channel": "#cache", "text": _TEXT, "send_resolved": True}
    receivers = [
        {"name": "nobody"},
        {"name": cache, **paging("cache"), "slack_configs": [chat]},
        {"name": "db", **(paging("dba", "db") if is_edited else paging("db"))},
        *({"name": name, **paging(name)} for name in ("disk", "queue", "web")),
    ]
    times = {
        "group_wait": "2s",
        "group_interval": f"{GROUP_INTERVAL_WITH_RESOLVE_S}s",
        "repeat_interval": "4h",
    }
    route = {"receiver": "nobody", "group_by": ["alertname"], **times, "routes": routes}
    return json.dumps({"route": route, "receivers": receivers})


@dataclass
class Outcome:
    """What people have seen. PagerDuty merges an event into the open incident with its key, and wakes nobody."""

    pages: int = 0
    duplicates: list[str] = field(default_factory=list)
    closed_early: list[str] = field(default_factory=list)
    _woken: set[tuple[str, str]] = field(default_factory=set)
    _last_words: dict[tuple[str, str], tuple[set[str], set[str]]] = field(default_factory=dict)

    def read(self, messages: Sequence[Notification], still_down: Sequence[str] = ()) -> None:
        """Take in messages that came while the hosts ``still_down`` were down."""
        for message in messages:
            destination = message.body.get("routing_key") or message.body["channel"]
            incident = destination, message.body.get("dedup_key", "")
            firing, resolved = (
                set(re.findall(rf"{status}\.([a-z]+\d)", message.raw.decode()))
                for status in ("firing", "resolved")
            )
            before = self._last_words.get(incident, (set(), set()))
            self._last_words[incident] = firing, resolved
            if before == (firing, resolved):
                self.duplicates.append(destination)
            elif firing and not (incident[1] and before[0]):
                self.pages += 1
                self._woken |= {(destination, case) for case in firing}
            elif not firing and before[0] & set(still_down):
                self.closed_early.append(destination)

    @property
    def faults(self) -> Mapping[str, list[str]]:
        """The destinations that have suffered each kind of fault."""
        return {
            "missed pages": [
                name for name, cases in _OWED.items() for case in cases if (name, case) not in self._woken
            ],
            "duplicates": self.duplicates,
            "open incidents": [
                name for (name, key), (firing, _) in self._last_words.items() if key and firing
            ],
            "closed too early": self.closed_early,
        }


def trial(kind: str, programs: Programs, sink: Sink, target: Target) -> Outcome:
    """Play the outage on three nodes of a kind."""
    cluster = ProcessCluster(programs, [kind] * NODES, _config(sink, is_edited=False))
    cluster.start()
    start_prometheus(programs, target, [node.address for node in cluster])
    for case in _OUTAGE:
        target.break_down(case)
    eventually(lambda: len(sink.all()) >= len(_OWED) - 1, "the outage is notified")
    # One host is silenced for a week and recovers. Another of its group will fail.
    cluster[0].api.add_silence(silence(matcher("case", "disk1"), ends_in_s=7 * 86_400))
    stays_quiet(_SETTLED_S)
    target.repair("disk1")
    _roll(cluster, _config(sink, is_edited=True))
    cluster.by_position()[0].kill()
    target.break_down("disk2")
    stays_quiet(2 * _SETTLED_S)
    outcome, during = Outcome(), sink.all()
    outcome.read(during, still_down=[case for case in (*_OUTAGE, "disk2") if case != "disk1"])
    for case in (*_OUTAGE, "disk2"):
        target.repair(case)
    stays_quiet(3 * _SETTLED_S)
    outcome.read(sink.all()[len(during) :])
    return outcome


def _roll(cluster: ProcessCluster, config: str) -> None:
    first, second, third = cluster.by_position()
    for node in (second, third, first):
        node.config_file.write_text(config)
        if node is third:
            node.terminate()
            node.start()
            node.wait_ready(NODES)
        else:
            status, text = node.api.reload()
            assert status == 200, text
        stays_quiet(_SETTLED_S)


def main() -> int:
    """Run it; the status is 1 if amfast has missed a page, or has not closed each incident in its time."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kinds", nargs="+", choices=("amfast", "go"), metavar="PROGRAM")
    outcomes = {}
    for kind in parser.parse_args().kinds:
        with (
            tempfile.TemporaryDirectory(prefix="edit-trial-") as folder,
            closing(Sink(answer=lambda *_: Answer(body=b"ok"))) as sink,
            closing(Target()) as target,
        ):
            programs = Programs(Path(folder))
            try:
                outcomes[kind] = trial(kind, programs, sink, target)
            finally:
                programs.stop()
    print("| program | pages |", " | ".join(Outcome().faults), "|")
    print("|---" * (2 + len(Outcome().faults)) + "|")
    for kind, outcome in outcomes.items():
        cells = (
            f"{len(names)} ({', '.join(sorted(names))})" if names else "0"
            for names in outcome.faults.values()
        )
        print(f"| {kind} | {outcome.pages} |", " | ".join(cells), "|")
    faults = outcomes["amfast"].faults if "amfast" in outcomes else {}
    return int(any(names for fault, names in faults.items() if fault != "duplicates"))


if __name__ == "__main__":
    sys.exit(main())
