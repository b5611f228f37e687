"""Silences that are made after their alerts, at Alertmanager and at our node: who is listed as silenced, who pages."""

import json
from contextlib import closing
from pathlib import Path

import pytest

from tests.e2e.api import matcher, silence
from tests.support.reference import PARTNERS, OurAlertmanager
from tests.support.sink import Sink

CONFIG = """
route: {receiver: r, group_by: [alertname], group_wait: 0s, group_interval: 200ms}
receivers: [{name: r, webhook_configs: [{url: 'URL'}]}]
"""
SILENCED = {"DB-Prod-1": "(?i)db-prod-.*", "disk is\nfull": "(?s)disk.*full", "no\nroute": r"no\sroute"}
PAGING = {"DB-Test-1", "two\nlines"}


def alerts(*hosts: str) -> list[dict[str, object]]:
    return [{"labels": {"alertname": "A", "host": host}} for host in hosts]


def wait_notified(sink: Sink, *hosts: str) -> set[str]:
    """Wait for a notification that has these hosts, and give all of its hosts."""
    count = 1
    while True:
        found = {one["labels"]["host"] for one in json.loads(sink.posts(count)[count - 1][1])["alerts"]}
        if found.issuperset(hosts):
            return found
        count += 1


@pytest.mark.parametrize("kind", [*PARTNERS, OurAlertmanager])
def test_a_later_silence_mutes_values_in_another_case_and_with_line_breaks(
    kind: type, tmp_path: Path
) -> None:
    with closing(Sink()) as sink, closing(kind(tmp_path, CONFIG.replace("URL", sink.url("/hook")))) as node:
        node.post_silence(silence(matcher("job", "other-.*", is_regex=True)))
        node.post_alerts(alerts(*SILENCED, *PAGING))
        wait_notified(sink, *SILENCED, *PAGING)
        for expression in (*SILENCED.values(), "two.lines"):
            node.post_silence(silence(matcher("host", expression, is_regex=True)))
        assert {one["labels"]["host"] for one in node.alerts() if one["status"]["silencedBy"]} == set(
            SILENCED
        )
        node.post_alerts(alerts("new"))
        assert wait_notified(sink, "new") == {*PAGING, "new"}
