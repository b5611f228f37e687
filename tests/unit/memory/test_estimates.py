"""Each estimate of the guard covers what the kernel measures of a real node, and is not far above it.

Two nodes that differ in one thing get the same alerts, and the difference of their peaks is the price of that thing.
"""

import json
import re
import socket
import ssl
import tracemalloc
from contextlib import ExitStack, closing
from pathlib import Path
from urllib.request import urlopen

import pytest

from amfast.memory import estimates
from tests.support.certificates import Authority
from tests.support.node_process import NodeProcess
from tests.support.nodes import Nodes
from tests.support.runaway_rule import post
from tests.support.sink import Sink
from tests.support.waiting import wait_until

DOWN = "http://127.0.0.1:1/"
ATTEMPTS = "alertmanager_notification_requests_total"
FAILED_FLUSHES = "alertmanager_notifications_failed_total"


class Measured(NodeProcess):
    def __init__(self, folder, group_by, url=DOWN, wait="1h", interval="1h", hooks=1, **http_config):
        route = {"receiver": "chat", "group_by": [group_by], "group_wait": wait, "group_interval": interval}
        receiver = {
            "name": "chat",
            "webhook_configs": [{"url": f"{url}{hook}", "http_config": http_config} for hook in range(hooks)],
        }
        config = json.dumps({"route": route, "receivers": [receiver]})
        super().__init__(folder, "--memory.limit=0", "--history.size=0", config=config)

    def post(self, numbers, repeats=1, **times):
        for first in range(0, len(numbers), 250):
            paths = (f"/{number:05}" * repeats for number in numbers[first : first + 250])
            post(self, [{"labels": {"alertname": "Slow", "path": path}, **times} for path in paths])

    def metric(self, name):
        with urlopen(f"{self.url}/metrics") as answer:
            return sum(map(float, re.findall(rf"(?m)^{name}\b\S* (\S+)$", answer.read().decode())))

    def peak_bytes(self):
        self.metric(ATTEMPTS)  # The first scrape takes memory too.
        kib = dict(re.findall(r"(\w+):\s*(\d+) kB", Path(f"/proc/{self.pid}/status").read_text()))
        # The guard does not count the pages of files either, which a node reads as it first runs their code.
        return (int(kib["VmHWM"]) - int(kib["RssFile"])) << 10


@pytest.fixture
def unflushed_bytes(tmp_path_factory):
    def measure(group_by, count, repeats=1):
        with Measured(tmp_path_factory.mktemp("unflushed"), group_by) as node:
            node.post(range(count), repeats)
            return node.peak_bytes()

    return measure


def assert_covers(estimate, measured):
    assert measured <= estimate < 2.5 * measured


def test_a_new_group(unflushed_bytes):
    added = unflushed_bytes("path", 30_000) - unflushed_bytes("alertname", 30_000)
    assert_covers(estimates.GROUP_BYTES, added / 30_000)


@pytest.mark.parametrize("repeats", [1, 150])
def test_what_a_first_flush_leaves_behind(tmp_path, unflushed_bytes, repeats):
    with closing(Sink()) as sink, Measured(tmp_path, "path", sink.url(), wait="0s") as node:
        for first in range(0, 5000, 50):
            node.post(range(first, first + 50), repeats)
            sink.posts(at_least=first + 50)
        added = node.peak_bytes() - unflushed_bytes("path", 5000, repeats)
    each = estimates.ENTRY_BYTES + estimates.LABEL_COPIES * len("/00000") * repeats
    assert_covers(2 * each, added / 5000)


def test_a_flush_that_waits_through_several_intervals(tmp_path, unflushed_bytes):
    with Measured(tmp_path, "path", wait="0s", interval="1s") as node:
        node.post(range(3000))
        wait_until(lambda: node.metric(FAILED_FLUSHES) >= 2 * 3000)
        peak_bytes = node.peak_bytes()
    assert_covers(
        estimates.WAITING_BYTES + estimates.ENTRY_BYTES, (peak_bytes - unflushed_bytes("path", 3000)) / 3000
    )


def test_an_alert_with_its_group_and_a_flush_costs_no_more_than_admission_assumes_unasked():
    with Nodes("{route: {receiver: nobody}, receivers: [{name: nobody}]}") as nodes:
        table = nodes.nodes[0].app.store.table
        before = table.parsed_bytes
        nodes.post({"alertname": "Slow", "path": "/00000"})
        alone = table.parsed_bytes - before
    parts = 2 * estimates.GROUP_BYTES + 2 * estimates.ENTRY_BYTES + estimates.WAITING_BYTES / 2
    assert_covers(estimates.COST_FACTOR, (alone + parts) / alone)


def test_the_objects_of_groups_are_no_smaller_than_the_count_of_reusable_memory_assumes():
    with Nodes("{route: {receiver: nobody, group_by: [path]}, receivers: [{name: nobody}]}") as nodes:
        tracemalloc.start()
        try:
            nodes.post(*({"alertname": "Slow", "path": f"/{number}"} for number in range(2000)))
            sizes = [trace.size for trace in tracemalloc.take_snapshot().traces if trace.size <= 512]
        finally:
            tracemalloc.stop()
    assert_covers(sum(sizes) / len(sizes), estimates.OBJECT_BYTES)


def test_an_alerts_part_of_a_flush_that_succeeds(tmp_path, unflushed_bytes):
    with closing(Sink()) as sink, Measured(tmp_path, "alertname", sink.url(), "0s", "1s") as node:
        # It takes most if the log's entry has nearly all alerts already.
        for numbers in (range(59_000), range(59_000, 60_000)):
            node.post(numbers)
            wait_until(lambda last=b"/%d" % numbers[-1]: any(last in body for _, body in sink.posts()))
        node.post(range(1), endsAt="2001-01-01T00:00:00Z")
        wait_until(lambda: b'"resolved"' in sink.posts()[-1][1])
        added = node.peak_bytes() - unflushed_bytes("alertname", 60_000)
    assert_covers(estimates.ALERT_BYTES / 2, added / 60_000)


@pytest.mark.parametrize("hooks", [1, 4])
def test_an_alerts_part_of_a_flush_that_retries_while_its_group_changes(tmp_path, unflushed_bytes, hooks):
    with Measured(tmp_path, "alertname", wait="1h", interval="3s", hooks=hooks) as node:
        node.post(range(60_000))
        # The flushes begin only now, or the speed of the machine would decide how many changes they meet.
        node.config_file.write_text(node.config_file.read_text().replace('"1h"', '"0s"'))
        urlopen(f"{node.url}/-/reload", b"").close()
        for first in range(0, 3 * hooks, hooks):
            failed = node.metric(FAILED_FLUSHES)
            # Integrations that find the same alerts share one copy, so there is a change for each.
            for number in range(first, first + hooks):
                attempts = node.metric(ATTEMPTS)
                node.post([number], endsAt="2001-01-01T00:00:00Z")
                wait_until(lambda before=attempts: node.metric(ATTEMPTS) > before)
            wait_until(lambda before=failed: node.metric(FAILED_FLUSHES) > before)
        added = node.peak_bytes() - unflushed_bytes("alertname", 60_000)
    assert_covers(estimates.ALERT_BYTES * (1 + hooks) / 2, added / 60_000)


def test_a_connection_with_tls(tmp_path):
    authority = Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("chat"))
    with ExitStack() as stack:
        server = stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=1000))
        url = f"https://127.0.0.1:{server.getsockname()[1]}/"
        node = stack.enter_context(
            Measured(tmp_path, "path", url, "0s", tls_config={"ca_file": str(authority.file)})
        )
        server.settimeout(60)
        peaks = []
        for numbers in (range(100), range(100, 600)):
            node.post(numbers)
            for _ in numbers:
                stack.enter_context(context.wrap_socket(server.accept()[0], server_side=True)).recv(1)
            peaks.append(node.peak_bytes())
    assert_covers(estimates.ATTEMPT_BYTES + estimates.WAITING_BYTES, (peaks[1] - peaks[0]) / 500)
