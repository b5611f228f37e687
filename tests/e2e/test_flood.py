"""A real node stays within its memory. The test watches it as the kernel would."""

import json
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path

import pytest

from amfast.web.route import Slots
from tests.support.node_process import NOBODY, NodeProcess
from tests.support.nodes import Nodes
from tests.support.runaway_rule import flood, post
from tests.support.sink import Sink
from tests.support.waiting import wait_until

LIMIT_MIB = 128
CONFIG = """
route:
  receiver: down
  group_by: [%s]
  group_wait: 1s
  group_interval: 2s
  routes: [{matchers: [team=db], receiver: pager, group_by: [alertname], group_wait: 0s}]
receivers:
- {name: down, webhook_configs: [{url: 'http://127.0.0.1:1/'}]}
- {name: pager, webhook_configs: [{url: '%s'}]}
"""


@contextmanager
def within_the_limit(node):
    peak_kib, is_over = [0], threading.Event()

    def look():
        status = dict(
            line.split(":", 1) for line in Path(f"/proc/{node.pid}/status").read_text().splitlines()
        )
        peak_kib[0] = max(peak_kib[0], int(status["RssAnon"].split()[0]))

    def watch():
        while not is_over.wait(0.01):
            look()

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
        look()
    finally:
        is_over.set()
        watcher.join()
    assert LIMIT_MIB / 2 < peak_kib[0] / 1024 < LIMIT_MIB


def assert_pages(node, pager, name):
    post(node, [{"labels": {"alertname": name, "team": "db"}}])
    wait_until(lambda: any(name.encode() in body for _, body in pager.posts()))


def test_a_flood_and_the_start_after_it_stay_within_the_limit_and_other_alerts_are_paged(tmp_path):
    pager = Sink()
    config = CONFIG % ("alertname", pager.url("/"))
    try:
        with (
            NodeProcess(tmp_path, f"--memory.limit={LIMIT_MIB}MiB", config=config) as node,
            within_the_limit(node),
        ):
            flood(node)
            assert_pages(node, pager, "During")
            node.wait_logged("new alerts of a flood are refused")
        with NodeProcess(tmp_path, "--memory.limit=0", config=config.replace("1s", "1h")) as node:
            flood(node)
        node = NodeProcess(tmp_path, f"--memory.limit={LIMIT_MIB}MiB", config=config)
        with closing(node), within_the_limit(node):
            node.wait_ready()
            assert_pages(node, pager, "Afterwards")
    finally:
        pager.close()


INHIBITION = """
inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [alertname=Slow], equal: [alertname]}]
"""
EVERYTHING = "filter=alertname%3DSlow"
COSTLY_QUERIES = {
    "/api/v2/alerts/groups/summary": (
        "incidents=true&fold=true",
        "incidents=true&id={id}&limit=1&alerts=1000",
    ),
    "/api/v2/alerts/groups/fate": ("id={id}",),
    "/api/v2/alerts/labels": ("name=path",),
    "/api/v2/history": ("limit=1000&alerts=10000", "group={id}"),
    "/api/v2/history/counts": ("group={id}",),
    "/api/v2/explain": ("filter=alertname%3DUnknown",),
}
HISTORY_TIMEOUT = b'503 "the search takes too long, the disk is slow, or others ask for much"'
"""The history gives up a query after ten seconds of real time, which a busy machine can exceed."""


def begin_to_get(node, target):
    connection = HTTPConnection(node.address)
    connection.request("GET", target)
    return connection


def failure_of(node, target):
    """The body of a response with a server error, or None."""
    with closing(begin_to_get(node, target)) as connection:
        answer = connection.getresponse()
        if answer.status >= 500:
            return b"%d %s" % (answer.status, answer.read().strip())
        while answer.read(1 << 20):
            pass
        return None


def targets_of_all_routes(group_id):
    with Nodes(NOBODY) as nodes:
        routes = nodes.nodes[0].app._site.routes
    for route in routes:
        if route.method == "GET" and route.slots is not Slots.STREAM:
            path = re.sub(r"[*:]\w+|\{\w+\}", "unknown", route.path)
            for query in ("", EVERYTHING, *COSTLY_QUERIES.get(path, ())):
                yield f"{path}?{query.format(id=group_id)}"


@pytest.mark.parametrize("group_by", ["alertname", "path"])
def test_people_who_ask_every_route_of_a_full_node_leave_it_within_the_limit(tmp_path, group_by):
    config = CONFIG % (group_by, "http://127.0.0.1:1/") + INHIBITION
    with (
        NodeProcess(tmp_path, f"--memory.limit={LIMIT_MIB}MiB", config=config) as node,
        within_the_limit(node),
        ThreadPoolExecutor(3) as people,
    ):
        flood(node)
        node.wait_logged("new alerts of a flood are refused")
        with closing(begin_to_get(node, "/api/v2/alerts/groups/summary?limit=1")) as connection:
            (group,) = json.load(connection.getresponse())["groups"]
        with closing(begin_to_get(node, "/api/v2/alerts/groups")):  # This client reads nothing.
            targets = list(targets_of_all_routes(group["id"]))
            failures = people.map(lambda target: failure_of(node, target), targets)
            for target, failure in zip(targets, failures, strict=True):
                assert failure in {None, HISTORY_TIMEOUT}, target
            wait_until(lambda: failure_of(node, "/api/v2/history?limit=1") is None, "the history stays busy")
