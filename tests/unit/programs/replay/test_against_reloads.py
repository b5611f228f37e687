"""The replay of a random change, against simulated clusters that really reload it.

``AMFAST_SEEDS="$(seq 1000)"`` runs more seeds. The replay knows only what the API of a node gives.
"""

import copy
import json
import os
from collections.abc import Callable, Iterator
from copy import replace
from functools import partial
from itertools import cycle
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import pytest

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.config.load import loads
from amfast.config.types import Config, named
from amfast.model.labels import Labels
from amfast.model.timestamp import NS
from amfast.programs.replay.compare import compare
from amfast.programs.replay.node import DryNode, longest_wait_ns
from amfast.programs.replay.past import Past, with_repeats
from amfast.programs.replay.sources import of_node
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes

SEEDS = [int(seed) for seed in os.environ.get("AMFAST_SEEDS", "1 2 3").split()]
RECEIVERS = ("page", "chat", "lead")
NEW_HOST = "other"
MATCHERS = ("team=db", "team=web", "severity=critical", "severity=warning", "alertname=Disk")
RELOAD_S = 13 * 60 + 56
PEER_TIMEOUT_S = 0.8
"""The flush of the third node ends before the next step of a story, which is 2 s away.

An alert that arrives during a peer wait keeps its group alive on that node alone, which no replay of one node knows.
"""
APART_S = 0.5
"""A real notification comes within this time of the replayed one, so one that a second node sends is a fault."""

Files = dict[str, Any]
"""The content of both configuration files, as ``first`` and ``extra``."""


class Notified(NamedTuple):
    receiver: str
    group: str
    firing: list[str]
    resolved: list[str]
    at_s: float


# Configurations


def route(draw: Random, **more: object) -> dict[str, Any]:
    """All waits are whole minutes. Each step of a story has its own second, so that no flush races with one."""
    choices = {
        "receiver": RECEIVERS,
        "group_by": ([], ["alertname"], ["alertname", "team"], ["..."]),
        "group_wait": ("0s", "1m", "3m"),
        "group_interval": ("1m", "2m", "3m"),
        "repeat_interval": ("4m", "9m", "4h"),
    }
    return {key: draw.choice(values) for key, values in choices.items()} | more


def child(draw: Random) -> dict[str, Any]:
    own = {key: value for key, value in route(draw).items() if draw.random() < 0.4}
    muted = {"mute_time_intervals": ["break"]} if draw.random() < 0.2 else {}
    return own | muted | {"matchers": [draw.choice(MATCHERS)], "continue": draw.random() < 0.3}


def files(draw: Random) -> Files:
    rule = {
        "source_matchers": ["severity=critical"],
        "target_matchers": ["severity=warning"],
        "equal": ["team"],
    }
    first = {
        "route": route(draw, routes=[child(draw) for _ in range(draw.randrange(3))]),
        "receivers": [
            {
                "name": name,
                "webhook_configs": [{"url": f"http://{name}/", "send_resolved": draw.random() < 0.8}],
            }
            for name in RECEIVERS
        ],
        "inhibit_rules": [rule] if draw.random() < 0.5 else [],
        "time_intervals": [
            {"name": "break", "time_intervals": [{"times": [{"start_time": "08:09", "end_time": "08:16"}]}]}
        ],
    }
    ages = {name: {"min_age": draw.choice(("2m", "4m"))} for name in RECEIVERS if draw.random() < 0.25}
    return {"first": first, "extra": {"receivers": ages}}


def changed(old: Files, draw: Random) -> Files:
    new, other = copy.deepcopy(old), files(draw)
    root = new["first"]["route"]
    key = draw.choice(list(route(draw)))
    draw.choice(
        [
            lambda: None,
            lambda: root["routes"].append({"matchers": [draw.choice(MATCHERS)]}),
            lambda: root["routes"].insert(0, child(draw)),
            root["routes"].clear,
            root["routes"].reverse,
            lambda: draw.choice([root, *root["routes"]]).update({key: route(draw)[key]}),
            lambda: root.update({key: route(draw)[key]}),
            lambda: new["first"].update(inhibit_rules=other["first"]["inhibit_rules"]),
            lambda: new["first"].update(receivers=other["first"]["receivers"]),
            lambda: new.update(extra=other["extra"]),
        ]
    )()
    return new


def with_other_integrations(old: Files, draw: Random) -> Files:
    """The receiver of the root gets a webhook above its own, another address, or another name."""
    new, name = copy.deepcopy(old), old["first"]["route"]["receiver"]
    webhooks = new["first"]["receivers"][RECEIVERS.index(name)]["webhook_configs"]
    other = {"url": f"http://{NEW_HOST}/"}
    renamed = json.loads(json.dumps(old).replace(f'"{name}"', '"renamed"'))
    draw.choice(
        [lambda: webhooks.insert(0, other), lambda: webhooks[0].update(other), lambda: new.update(renamed)]
    )()
    return new


def hosts_of(config: Config) -> dict[str, str]:
    return {
        whom: webhook.url.reveal().split("/")[2]
        for each in config.receivers
        for whom, _, webhook in named(each)
    }


def config_of(its: Files) -> Config:
    return loads(json.dumps(its["first"]), "alertmanager.yml", extra=json.dumps(its["extra"]))


# What happens


def story(draw: Random, nodes: Nodes) -> Iterator[tuple[int, Callable[[], object]]]:
    """Alerts fire, end and fire again as from Prometheus, and people silence and acknowledge them at any node."""
    seconds = draw.sample(range(2, 50, 2), 24)

    def times(count: int, last_minute: int = 13) -> list[int]:
        return sorted(60 * draw.randint(3, last_minute) + seconds.pop() for _ in range(count))

    for number in range(5):
        labels = {
            "alertname": draw.choice(("Disk", "Down")),
            "team": draw.choice(("db", "web")),
            "severity": draw.choice(("critical", "warning")),
            "instance": str(number),
        }
        changes_s = times(draw.choice((1, 1, 2, 2, 3)))
        for at_s in changes_s[::2]:
            yield at_s, partial(nodes.post, labels)
        for ends_s in changes_s[1:2]:
            for at_s in range(ends_s, min([ends_s + 900, *changes_s[2:]]), 60):
                yield at_s, partial(nodes.post, labels, ends_in_s=ends_s - at_s, began_s=at_s - changes_s[0])
    for _ in range(draw.randrange(3)):
        (from_s,), (to_s,), matcher = times(1), times(1, 18), draw.choice(MATCHERS)
        node = draw.randrange(len(nodes.nodes))
        if to_s > from_s and draw.random() < 0.5:
            yield from_s, partial(nodes.silence, matcher, for_s=to_s - from_s, node=node)
        elif to_s > from_s:
            wish = {"createdBy": "ann", "atMost": f"{to_s - from_s}s"}
            yield from_s, partial(nodes.request, "POST", f"/acknowledgements?filter={matcher}", wish, node)


def lived(
    seed: int, old: Files, new: Files | None, end_s: float, folder: Path
) -> tuple[Past, list[Notified]]:
    """The past at the time of the reload, and all that a cluster has notified."""
    draw = Random(f"story {seed}")
    folder.mkdir()
    first, extra = json.dumps(old["first"]), json.dumps(old["extra"])
    cluster = Nodes(
        first, draw.choice((1, 2, 3)), " ".join((*RECEIVERS, NEW_HOST)), extra, peer_timeout_s=PEER_TIMEOUT_S
    )
    with cluster.with_histories(folder) as nodes:
        steps = sorted(story(draw, nodes), key=lambda one: one[0])

        def play(since_s: float, until_s: float) -> None:
            for at_s, step in steps:
                if since_s <= at_s < until_s:
                    nodes.until(at_s)
                    step()
            nodes.until(until_s)

        play(0, RELOAD_S - 1)
        asked = draw.randrange(len(nodes.nodes))
        entries = nodes.get("history?limit=1000&alerts=100&event=fired&event=ended&event=silence", asked)
        alerts, silences = nodes.get("alerts", asked), nodes.get("silences", asked)
        assert entries["next"] is None
        nodes.until(RELOAD_S)
        if new is not None:
            nodes.config, nodes.extra = json.dumps(new["first"]), json.dumps(new["extra"])
            nodes.reload()
        play(RELOAD_S, end_s)
    past = of_node(entries["entries"], alerts, silences, START_NS, START_NS + RELOAD_S * NS)
    return past, [
        Notified(one.receiver, one.group, sorted(one.firing), sorted(one.resolved), one.time_us / 1e6)
        for one in nodes.notified
    ]


def fingerprints(alerts: list[Labels]) -> list[str]:
    return sorted(f"{label_fingerprint(labels):016x}" for labels in alerts)


def replayed(old: Config, new: Config, past: Past, end_s: float) -> list[Notified]:
    with DryNode(old, past.begin_ns) as node:
        node.play(replace(past, changes=with_repeats(past.changes)))
        node.run_until(past.end_ns)
        earlier = len(node.record.notifications)
        node.reload(new)
        node.run_until(START_NS + round(end_s * NS))
    return [
        Notified(
            hosts_of(old if number < earlier else new)[one.whom],
            one.group,
            fingerprints([node.record.labels[it] for it in one.firing]),
            fingerprints([node.record.labels[it] for it in one.resolved]),
            (one.at_ns - START_NS) / NS,
        )
        for number, one in enumerate(node.record.notifications)
    ]


def only_in(some: list[Notified], others: list[Notified]) -> list[Notified]:
    return [
        one
        for one in some
        if not any(one[:4] == it[:4] and abs(one.at_s - it.at_s) < APART_S for it in others)
    ]


@pytest.mark.parametrize(("seed", "edit"), list(zip(SEEDS, cycle([changed, with_other_integrations]))))
def test_a_replay_says_what_a_cluster_sends_when_it_reloads(
    seed: int, edit: Callable[[Files, Random], Files], tmp_path: Path
) -> None:
    draw = Random(seed)
    old = files(draw)
    new = edit(old, draw)
    configs = config_of(old), config_of(new)
    end_s = RELOAD_S + max(map(longest_wait_ns, configs)) / NS + 1
    past, real = lived(seed, old, new, end_s, tmp_path / "reloaded")

    foreseen = replayed(*configs, past, end_s)
    assert (only_in(real, foreseen), only_in(foreseen, real)) == ([], [])

    differences = compare(*configs, past)
    for one in differences:
        for caused in one.caused:
            said = [
                fingerprints([case.labels for case in cases]) for cases in (caused.firing, caused.resolved)
            ]
            at_s = (caused.at_ns - START_NS) / NS
            near = [
                it
                for it in real
                if it.receiver == hosts_of(configs[1])[one.whom] and abs(it.at_s - at_s) < APART_S
            ]
            assert said in [[it.firing, it.resolved] for it in near]
        if one.stranded:
            left = hosts_of(configs[0])[one.whom]
            assert [it for it in real if it.receiver == left and it.at_s > RELOAD_S] == []
    if not any(one.has_changes for one in differences):
        _, usual = lived(seed, old, None, RELOAD_S + 59, tmp_path / "left alone")
        soon = [one for one in real if one.at_s < RELOAD_S + 59]
        # Every reload has a message that is due anyway list old resolutions again, which is no difference.
        due = {alert for one in usual if one.at_s >= RELOAD_S for alert in one.resolved}
        soon = [
            one._replace(resolved=[alert for alert in one.resolved if alert in due or one.at_s < RELOAD_S])
            for one in soon
        ]
        assert (only_in(soon, usual), only_in(usual, soon)) == ([], [])
