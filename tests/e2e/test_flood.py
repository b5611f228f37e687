"""A real node stays within its memory. The test watches it as the kernel would."""

import threading
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from tests.support.node_process import NodeProcess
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


@pytest.mark.parametrize("group_by", ["alertname", "path"])
def test_a_flood_and_the_start_after_it_stay_within_the_limit_and_other_alerts_are_paged(tmp_path, group_by):
    pager = Sink()
    config = CONFIG % (group_by, pager.url("/"))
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
