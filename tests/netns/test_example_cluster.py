"""``make cluster``, on a host of its own because its ports are fixed."""

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.request import urlopen

import pytest

from tests.e2e.api import Api
from tests.support.programs import real_program
from tests.support.waiting import PATIENCE_S, eventually

from .hosts import Host, why_not

if TYPE_CHECKING:
    from collections.abc import Iterator

    from tests.support.programs import Programs


EXAMPLE = Path(__file__).parents[2] / "examples" / "cluster"


@pytest.fixture
def own_host() -> Iterator[None]:
    if (reason := why_not()) is not None:
        pytest.skip(reason)
    host = Host(1)
    try:
        with host.entered():
            yield
    finally:
        host.remove()


@pytest.mark.usefixtures("own_host")
def test_an_alert_that_is_posted_to_one_node_is_on_all_three_and_the_user_reads_so(
    programs: Programs,
) -> None:
    real_program("curl", "curl")  # The printed commands call it.
    copy = shutil.copytree(EXAMPLE, programs.folder / "examples" / "cluster")  # It keeps its data beside it.
    example = programs.start("example", [sys.executable, str(copy / "run.py")])
    try:
        eventually(
            lambda: "Ctrl-C stops everything" in example.log_tail, "the hints are printed", within_s=60
        )
        printed = example.log_tail
        assert "was posted to am1 alone, and all three nodes list it" in printed
        nodes = [Api(url) for url in re.findall(r"am\d  (\S+)  PID", printed)]

        def listed() -> list[list[str]]:
            return [sorted(one["labels"]["alertname"] for one in node.alerts()) for node in nodes]

        assert listed() == [["Hello"]] * 3
        (command,) = re.findall(r"curl .*/api/v2/alerts .*", printed)
        subprocess.run(["sh", "-c", command], check=True, capture_output=True, env={"PATH": "/usr/bin:/bin"})
        eventually(lambda: listed() == [["Demo", "Hello"]] * 3, "all nodes list the alert of the hints")
    finally:
        status = example.terminate()
    assert status == 0


@pytest.mark.usefixtures("own_host")
def test_the_demo_has_its_night_on_all_three_nodes(programs: Programs) -> None:
    command = [sys.executable, str(EXAMPLE / "run.py"), "--demo", "--cluster.gossip-interval=25ms"]
    example = programs.start("demo", command)
    try:
        eventually(
            lambda: "Ctrl-C stops everything" in example.log_tail, "the hints are printed", within_s=60
        )
        assert "incomplete" not in example.log_tail
        nodes = [Api(url) for url in re.findall(r"am\d  (\S+)  PID", example.log_tail)]
        eventually(lambda: [len(node.alerts()) for node in nodes] == [540] * 3, "all nodes list the night")

        def asked(path: str) -> Any:
            with urlopen(f"{nodes[0].base_url}/api/v2/{path}", timeout=PATIENCE_S) as answer:
                return json.load(answer)

        eventually(lambda: sum(asked("history/counts")["fired"]) >= 540, "the history counts their starts")

        # On a busy machine, a response may lack the part of a member that was too slow.
        def explanation() -> str:
            (explained,) = asked("explain?filter=alertname=PaymentsFailing")["alerts"]
            return " ".join(explained["sentences"])

        def notices() -> list[Any]:
            history = asked("history?event=notice")
            return [] if history["cluster"]["unasked"] else history["entries"]

        fallback = "The fallback payments-sms/webhook[0] was notified"
        eventually(lambda: fallback in explanation(), "explain names the fallback")
        first = eventually(notices, "the history has the notices of all members")[-1]
        assert first["receiver"] == {"name": "batch-chat"}
        assert first["notice"]["lines"][0].startswith("warning: BatchJobFailed")
        for line in (first["notice"]["headline"], *first["notice"]["lines"]):
            assert line in example.log_tail
    finally:
        status = example.terminate()
    assert status == 0
