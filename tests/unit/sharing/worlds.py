"""Starts whole nodes on the simulated network and posts alerts to them."""

import json

from amfast.model.timestamp import NS, Time, format_nano
from tests.sim.contract.promises import Promises

PROMISES = Promises(3, group_wait_s=5, group_interval_s=30, peer_timeout_s=3, settle_timeout_s=30)
WEEK_S = 7 * 86_400


def wait(world, seconds):
    world.run_until(world.now_s + seconds)


def start(world, *indexes):
    for index in indexes or range(3):
        world.start(index)
    wait(world, 15)


def post(node, *names, ends_in_s=WEEK_S, **labels):
    ends = format_nano(Time(node.now_ns() + ends_in_s * NS))
    times = {"startsAt": format_nano(Time(node.now_ns() - NS)), "endsAt": ends}
    node.post(json.dumps([{"labels": {"alertname": name, **labels}, **times} for name in names]).encode())


def firing(node):
    return {one.labels["alertname"] for one in node.app.store if one.ends_at_ns > node.now_ns()}
