"""What people rely on of a release stays: its flags, fields and metrics, and its examples.

``python -m tests.e2e.test_released`` records the names of this version, which every later one then has to have.
"""

import json
import re
import subprocess
import sys
import tarfile
from contextlib import closing
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from amfast.cli.flags import FLAGS
from amfast.programs.tool.__main__ import main
from tests.support.manual import ROOT
from tests.support.programs import AMFAST, Programs, environment
from tests.support.sink import Sink
from tests.support.waiting import stays_quiet

from .api import alert, call, matcher, silence
from .cluster import ProcessCluster
from .settings import config_text, quiet_s

NAMES = ROOT / "tests" / "vectors" / "public_names.json"
COMMANDS = {"amfast": AMFAST, "amfast-load": (sys.executable, "-m", "amfast.programs.load")}
REVISIONS = {"0.3.0": "948426e2", "0.4.0": "5dbea762", "0.7.0": "c960063b"}
"""The examples of 0.5.0, 0.6.0 and 0.8.0 have the configurations and tests of 0.7.0."""


def help_of(command, folder):
    return subprocess.check_output([*command, "--help"], cwd=folder, env=environment(folder), text=True)


def paths_in(document, path=""):
    """The paths of all fields of some JSON."""
    if isinstance(document, dict):
        return {path}.union(*(paths_in(value, f"{path}.{name}") for name, value in document.items()))
    if isinstance(document, list):
        return {path}.union(*(paths_in(value, path) for value in document))
    return {path}


def public_names(programs, sink):
    """The flags of the programs, and the metrics and the fields of a node that has a peer and has notified."""
    names = {
        name: set(re.findall(r"--(?:\[no-\])?([\w.-]*\w)", help_of(command, programs.folder)))
        for name, command in COMMANDS.items()
    }
    # The help leaves out the flags without effect, which have to stay accepted all the same.
    names["amfast"] |= {name[2:] for flag in FLAGS.values() for name in (*flag.opts, *flag.secondary_opts)}
    cluster = ProcessCluster(programs, ["amfast", "amfast"], config_text(sink.url()))
    cluster.start()
    cluster.post_alert(alert("fields"))
    node, peer = cluster.by_position()
    node.wait_silence(peer.api.add_silence(silence(matcher("job", "other"))), "active")
    sink.wait_for("fields")
    stays_quiet(quiet_s(2))
    for path in ("alerts", "alerts/groups", "silences", "status", "receivers", "cluster", "history"):
        names[path] = paths_in(json.loads(call("GET", f"{node.api.base_url}/api/v2/{path}")[1]))
    names["metrics"] = set(re.findall("# TYPE (.*)", call("GET", f"{node.api.base_url}/metrics")[1]))
    return names


def test_the_flags_fields_and_metrics_of_the_last_release_are_all_still_there(programs, sink):
    names = public_names(programs, sink)
    released = json.loads(NAMES.read_text())
    assert all(released.values())
    assert {where: set(released[where]) - names[where] for where in released} == {
        where: set() for where in names
    }


@pytest.fixture(scope="module")
def examples(tmp_path_factory):
    """A folder with the examples of each release, from the history of this repository."""
    folder = tmp_path_factory.mktemp("examples")
    for version, revision in REVISIONS.items():
        archive = subprocess.check_output(["git", "archive", f"{revision}:examples"], cwd=ROOT)
        with tarfile.open(fileobj=BytesIO(archive)) as files:
            files.extractall(folder / version, filter="data")
    return folder


@pytest.fixture
def tool(examples, monkeypatch, capsysbinary):
    """Runs ``amfast-tool`` in the directory of an example, and returns its output."""
    monkeypatch.setenv("HOME", str(examples))

    def run(example, words, status=0):
        monkeypatch.chdir(examples / example)
        ended_with = main(words.split())
        output, errors = capsysbinary.readouterr()
        assert ended_with == status, output + errors
        return output.decode()

    return run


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
        ("0.7.0/cluster", "check-config alertmanager.yml", "SUCCESS"),
        ("0.7.0/cluster/demo", "check-config alertmanager.yml", "SUCCESS"),
        ("0.7.0/compose", "check-config alertmanager.yml", "SUCCESS"),
        ("0.7.0/tests", "test routing.test.yml", "6 passed"),
        ("0.7.0/tests", "test on-call.test.yml", "7 passed"),
        ("0.7.0/tests", "test incidents.test.yml", "6 passed"),
    ],
)
def test_the_examples_of_releases_pass_with_this_version(tool, example, words, verdict):
    assert verdict in tool(example, words)


def test_the_incidents_example_of_0_4_0_differs_only_as_the_upgrade_notes_say(tool):
    """A short alert now reaches the fallback as firing before it does as resolved."""
    shown = tool("0.4.0/tests", "test incidents.test.yml", status=1)
    assert "5 passed, 1 failed" in shown
    assert "a notification to sms came at 2m30s, and must not come before 3m20s" in shown


def record():
    with TemporaryDirectory() as folder, closing(Sink()) as sink:
        programs = Programs(Path(folder))
        try:
            names = public_names(programs, sink)
        finally:
            programs.stop()
    NAMES.write_text(json.dumps(names, indent=0, default=sorted) + "\n")


if __name__ == "__main__":
    record()
