"""What a start loads, and what it leaves for those who need it."""

from __future__ import annotations

import json
import signal
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Set as AbstractSet
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest

from amfast.config.receivers import BUILT
from tests.e2e.polling import eventually
from tests.support.aws import environment
from tests.support.certificates import Authority
from tests.support.every_kind import entry, friendly
from tests.support.recording_server import Neighbourhood
from tests.support.sink import PostSink
from tests.support.web import ask

PROGRAM = """
import json, signal, sys
from amfast import lazy_import
from amfast.__main__ import main

def tell(*_):
    ran = sorted(name for name, module in sys.modules.items() if type(module) is not lazy_import.Lazy)
    print(json.dumps(ran), flush=True)

signal.signal(signal.SIGUSR1, tell)
main()
"""

ONE_WEBHOOK = {
    "config.receivers": "common webhook",
    "receivers": "factory file_retry mail_client message notifier payload rendered template_warnings texts webhook",
    "template": "errors globs loading rendering",
}
"""What it needs of the parts for which others need more."""
PACKAGES = {"aiohappyeyeballs", "httptools", "uvloop", "xxhash", "yaml"}
"""What others have written, apart from the standard library and its backport of zstd."""
NOT_NEEDED = {
    "calendar",
    "decimal",
    "fnmatch",
    "ntpath",
    "re2",
    "tempfile",
    "textwrap",
    "tokenize",
    "zoneinfo",
}
"""What other modules import and do not use at a start."""


PACKAGE = Path(__file__).parents[2] / "amfast"


VERSION = "__version__, __revision__, __branch__, __date__ = '{}', '', '', ''\n"


class Started:
    """A node that tells which modules have run; ``close`` ends it."""

    def __init__(self, folder: Path, config: str, package: Path = PACKAGE) -> None:
        self._config = folder / "alertmanager.yml"
        self._config.write_text(config)
        command = [
            sys.executable,
            *("-c", PROGRAM),
            f"--config.file={folder / 'alertmanager.yml'}",
            f"--storage.path={folder / 'data'}",
            "--web.listen-address=127.0.0.1:0",
            "--cluster.listen-address=",
        ]
        self._process = subprocess.Popen(
            command,
            cwd=package.parent,
            env=environment(folder),
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self._end = threading.Timer(60, self._process.kill)
        self._end.start()
        assert self._process.stderr is not None
        line = next(line for line in self._process.stderr if "Listening on" in line)
        self._port = int(line.rpartition(":")[2])
        while ask(self._port, "GET", "/-/ready").status != 200:
            time.sleep(0.02)

    def ran(self) -> set[str]:
        """The modules that have run."""
        assert self._process.stdout is not None
        self._process.send_signal(signal.SIGUSR1)
        return set(json.loads(self._process.stdout.readline()))

    def reload(self, config: str) -> tuple[int, str]:
        """The status and the text of the answer."""
        self._config.write_text(config)
        answer = ask(self._port, "POST", "/-/reload")
        return answer.status, answer.body.decode()

    def tell(self) -> None:
        """Have it notify."""
        assert ask(self._port, "POST", "/api/v2/alerts", '[{"labels": {"alertname": "X"}}]').status == 200

    def close(self) -> None:
        self._process.terminate()
        self._process.communicate(timeout=30)
        self._end.cancel()


def test_a_node_with_one_webhook_loads_nothing_for_others_neither_at_the_start_nor_to_notify(
    tmp_path: Path,
) -> None:
    sink = PostSink()
    node = Started(
        tmp_path,
        "route: {receiver: hook, group_wait: 0s}\n"
        f"receivers: [{{name: hook, webhook_configs: [{{url: '{sink.url}'}}]}}]\n",
    )
    try:
        ready = node.ran()
        node.tell()
        assert sink.wait_for(1)
        notified = node.ran()
    finally:
        node.close()
        sink.close()
    for part, needed in ONE_WEBHOOK.items():
        before = f"amfast.{part}."
        assert {name.removeprefix(before) for name in ready if name.startswith(before)} == set(needed.split())
    installed = packages_distributions().keys() - {"amfast", "_distutils_hack", "backports"}
    assert installed & ready == PACKAGES
    assert NOT_NEEDED & ready == set()
    assert others(notified - ready) == set()


@pytest.mark.parametrize("kind", sorted(BUILT))
def test_what_notifies_is_loaded_before_a_node_is_ready(tmp_path: Path, kind: str) -> None:
    """So an upgrade on disk changes nothing for a node that runs."""
    authority = Authority(tmp_path)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.sign("outside", dns=("api.pushover.net",)))
    place = friendly(kind, tls=tls)
    outside = Neighbourhood([place])
    node = Started(
        tmp_path,
        "route: {receiver: one, group_wait: 0s}\n"
        f"receivers: [{{name: one, {kind}_configs: [{{{entry(kind, place.port, authority.file)}}}]}}]\n",
    )
    try:
        ready = node.ran()
        node.tell()
        eventually(lambda: any("body" in event for event in place.seen), "it is told")
        notified = node.ran()
    finally:
        node.close()
        outside.close()
    assert others(notified - ready) == set()


def test_a_reload_that_needs_parts_of_an_upgraded_package_asks_for_a_restart(tmp_path: Path) -> None:
    package = tmp_path / "installed" / "amfast"
    package.mkdir(parents=True)
    for path in PACKAGE.iterdir():
        (package / path.name).symlink_to(path)
    version = package / "_version.py"
    version.unlink(missing_ok=True)
    version.write_text(VERSION.format("1.0"))
    config = (
        "route: {receiver: one}\nreceivers: [{name: one, webhook_configs: [{url: 'http://127.0.0.1:1'}]}]\n"
    )
    other = config.replace("webhook_configs: [{url", "discord_configs: [{webhook_url")
    node = Started(tmp_path, config, package)
    try:
        version.write_text(VERSION.format("2.0"))
        status, said = node.reload(other)
        assert status == 500
        assert "amfast was upgraded since this node started" in said
        assert node.reload(config + "# the same kind\n")[0] == 200
        version.write_text(VERSION.format("1.0"))
        assert node.reload(other)[0] == 200
    finally:
        node.close()


def others(names: AbstractSet[str]) -> set[str]:
    """Those that do not come with Python."""
    return {name for name in names if name.partition(".")[0] not in sys.stdlib_module_names}
