"""What people have of the last release goes on working: its nodes in a cluster with ours, its tool, its examples."""

from __future__ import annotations

import json
import re
import shlex
import subprocess
import sys

import pytest

from tests.support.programs import environment, last_release, released_command
from tests.support.waiting import eventually, stays_quiet

from .api import alert, call, in_seconds, matcher, silence
from .settings import config_text, quiet_s

TOOL = (sys.executable, "-m", "amfast.programs.tool")


def output(command, words, folder, status=0):
    run = subprocess.run(
        [*command, *shlex.split(words)],
        cwd=folder,
        env=environment(folder),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert run.returncode == status, f"{words}: {run.stdout}{run.stderr}"
    return run.stdout


def paths_in(document, path=""):
    """The paths of all fields of some JSON."""
    if isinstance(document, dict):
        return {path}.union(*(paths_in(value, f"{path}.{name}") for name, value in document.items()))
    if isinstance(document, list):
        return {path}.union(*(paths_in(value, path) for value in document))
    return {path}


def test_a_cluster_rolls_to_this_version_and_back_and_notifies_each_alert_once(start_cluster, sink):
    cluster = start_cluster(["old", "old"], config_text(sink.url()))
    cases, silence_ids = [], []
    for step, kind in enumerate(["amfast", "amfast", "old", "old"]):
        replaced = cluster[step % 2]
        replaced.terminate()
        replaced.kind = kind
        replaced.start()
        for node in cluster:
            node.wait_ready(2)
        for node in cluster:
            cases.append(f"step {step} at {node.name}")
            node.api.post_alerts(alert(cases[-1]))
            silence_ids.append(node.api.add_silence(silence(matcher("job", cases[-1]))))
        for node in cluster:
            for case, silence_id in zip(cases, silence_ids, strict=True):
                node.wait_alert(case)
                node.wait_silence(silence_id, "active")
                sink.wait_for(case)
        stays_quiet(quiet_s(2))
        assert {case: sink.statuses(case) for case in cases} == {case: ["firing"] for case in cases}


def test_its_fields_and_metrics_are_all_still_there(start_cluster, sink):
    old, new = cluster = start_cluster(["old", "amfast"], config_text(sink.url()))
    cluster.post_alert(alert("fields"))
    new.wait_silence(old.api.add_silence(silence(matcher("job", "other"))), "active")
    sink.wait_for("fields")
    stays_quiet(quiet_s(2))
    for path in ("alerts", "alerts/groups", "silences", "status", "receivers", "cluster", "history"):
        before, now = (json.loads(call("GET", f"{node.api.base_url}/api/v2/{path}")[1]) for node in cluster)
        assert paths_in(before) - paths_in(now) == set(), path
    before, now = (
        re.findall("# TYPE .*", call("GET", f"{node.api.base_url}/metrics")[1]) for node in cluster
    )
    assert before
    assert set(before) - set(now) == set()


def test_its_tool_works_with_this_node(start_cluster, sink, tmp_path):
    (node,) = start_cluster(["amfast"], config_text(sink.url()))
    command = [*released_command("amfast.programs.tool"), f"--alertmanager.url={node.api.base_url}"]

    def tool(words):
        return output(command, words, tmp_path)

    tool("alert add HostDown case=tool")
    sink.wait_for("tool")
    assert "HostDown" in tool("alert")
    eventually(lambda: "people" in tool("history HostDown"), "the history has the notification")
    for words in ("explain HostDown", "config routes test team=db", "config show"):
        assert "people" in tool(words)
    assert "ready" in tool("cluster show")
    for words, state in (("ack HostDown --author=ops", "suppressed"), ("unack HostDown", "active")):
        tool(words)
        assert node.api.alert_of("tool")["status"]["state"] == state
    silence_id = tool("silence add HostDown --duration=2h --comment=Disks --author=ops").split()[0]
    until = in_seconds(30 * 86_400)[:10]
    tool(f"silence add job=backup --repeat='tue 02:00-04:00 UTC' --until={until} -c Backup --author=ops")
    assert "Disks" in tool("silence")
    tool(f"silence expire {silence_id}")
    node.wait_silence(silence_id, "expired")


@pytest.mark.parametrize(
    ("example", "words", "verdict"),
    [
        ("0.3.0/cluster", "check-config alertmanager.yml", "SUCCESS"),
        ("0.3.0/compose", "check-config alertmanager.yml", "SUCCESS"),
        ("0.3.0/tests", "test routing.test.yml", "6 passed"),
        ("0.3.0/tests", "test on-call.test.yml", "7 passed"),
        ("0.4.0/cluster", "check-config alertmanager.yml", "SUCCESS"),
        ("0.4.0/cluster/demo", "check-config alertmanager.yml", "SUCCESS"),
        ("0.4.0/compose", "check-config alertmanager.yml", "SUCCESS"),
        ("0.4.0/tests", "test routing.test.yml", "6 passed"),
        ("0.4.0/tests", "test on-call.test.yml", "7 passed"),
        ("0.5.0/cluster", "check-config alertmanager.yml", "SUCCESS"),
        ("0.5.0/cluster/demo", "check-config alertmanager.yml", "SUCCESS"),
        ("0.5.0/compose", "check-config alertmanager.yml", "SUCCESS"),
        ("0.5.0/tests", "test routing.test.yml", "6 passed"),
        ("0.5.0/tests", "test on-call.test.yml", "7 passed"),
        ("0.5.0/tests", "test incidents.test.yml", "6 passed"),
        ("0.6.0/cluster", "check-config alertmanager.yml", "SUCCESS"),
        ("0.6.0/cluster/demo", "check-config alertmanager.yml", "SUCCESS"),
        ("0.6.0/compose", "check-config alertmanager.yml", "SUCCESS"),
        ("0.6.0/tests", "test routing.test.yml", "6 passed"),
        ("0.6.0/tests", "test on-call.test.yml", "7 passed"),
        ("0.6.0/tests", "test incidents.test.yml", "6 passed"),
        ("0.7.0/cluster", "check-config alertmanager.yml", "SUCCESS"),
        ("0.7.0/cluster/demo", "check-config alertmanager.yml", "SUCCESS"),
        ("0.7.0/compose", "check-config alertmanager.yml", "SUCCESS"),
        ("0.7.0/tests", "test routing.test.yml", "6 passed"),
        ("0.7.0/tests", "test on-call.test.yml", "7 passed"),
        ("0.7.0/tests", "test incidents.test.yml", "6 passed"),
    ],
)
def test_the_examples_of_releases_pass_with_this_version(example, words, verdict):
    assert verdict in output(TOOL, words, last_release() / "examples" / example)


def test_the_incidents_example_of_0_4_0_differs_only_as_the_upgrade_notes_say():
    """A short alert now reaches the fallback as firing before it does as resolved."""
    shown = output(TOOL, "test incidents.test.yml", last_release() / "examples/0.4.0/tests", status=1)
    assert "5 passed, 1 failed" in shown
    assert "a notification to sms came at 2m30s, and must not come before 3m20s" in shown


@pytest.mark.parametrize("module", ["amfast", "amfast.programs.load"])
def test_its_flags_are_all_still_there(module, tmp_path):
    before, now = (
        set(re.findall(r"--(?:\[no-\])?([\w.-]*\w)", output(command, "--help", tmp_path)))
        for command in (released_command(module), [sys.executable, "-m", module])
    )
    assert before
    assert before - now == set()
