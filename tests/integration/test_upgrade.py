"""A node takes over the folder that a release has written.

``python -m tests.integration.test_upgrade VERSION`` keeps the folders that this version writes.
"""

import json
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from amfast.cli.flags import Options
from tests.e2e.api import in_seconds
from tests.e2e.settings import config_text
from tests.support.node_process import NodeProcess
from tests.support.running_node import RunningNode
from tests.support.sink import Sink
from tests.support.waiting import stays_quiet, wait_until
from tests.support.web import ask

RELEASED = Path(__file__).parents[1] / "vectors" / "released"
CONFIG = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
RETENTION_S = 120 * 3600
SILENCE = {
    "matchers": [{"name": "stadt", "value": "Zürich|東京", "isRegex": True, "isEqual": False}],
    "startsAt": "2026-01-01T00:00:00Z",
    "endsAt": "2099-01-01T00:00:00Z",
    "createdBy": "ops",
    "comment": "kept",
}
ALERT = {"labels": {"alertname": "Once", "stadt": "Zürich"}, "endsAt": "2099-01-01T00:00:00Z"}
HISTORY = "history?limit=1000"


def contents(silences: list[Any], alerts: list[Any]) -> dict[str, Any]:
    """What must last of the silences and alerts that a node lists."""
    return {
        "silences": {
            one["id"]: {key: value for key, value in one.items() if key != "status"} for one in silences
        },
        "alerts": {
            one["fingerprint"]: [one["labels"], one["annotations"], one["startsAt"], one["endsAt"]]
            for one in alerts
        },
    }


def history(page: dict[str, Any]) -> list[list[Any]]:
    """The time, the kind and the alerts of each entry, the newest first."""
    return [
        [one["at"], one["event"], sorted(it["fingerprint"] for it in one.get("alerts", ()))]
        for one in page["entries"]
    ]


@pytest.mark.parametrize("end", ["clean", "killed"])
@pytest.mark.parametrize("release", sorted(path.name for path in RELEASED.iterdir()))
def test_what_a_release_has_written_is_all_there(
    release: str, end: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    shutil.copytree(RELEASED / release / end, tmp_path / "data")
    expected = json.loads((RELEASED / release / f"{end}.json").read_text())
    entries = expected.pop("history", [])
    # The files were written on real time, so the node's clock must not be earlier.
    monkeypatch.setattr("tests.support.virtual.START_NS", time.time_ns())
    node = RunningNode(tmp_path, monkeypatch, caplog)

    async def get(path: str) -> Any:
        return json.loads((await node.ask("GET", f"/api/v2/{path}")).body)

    @node.run
    async def _() -> None:
        await node.start(CONFIG, history_size=Options().history_size, history_retention_s=876_000 * 3600)
        kept = contents(await get("silences"), await get("alerts"))
        assert kept["alerts"] == expected["alerts"]
        # The day comes when a silence of a release has ended so long ago that every node removes it.
        assert kept["silences"] == {
            silence_id: silence
            for silence_id, silence in expected["silences"].items()
            if silence_id in kept["silences"] or silence["endsAt"] > in_seconds(-RETENTION_S)
        }
        if entries:
            await node.fire({"alertname": "Later"})
            found = history(await get(HISTORY))
            assert found[-len(entries) :] == entries
            assert "fired" in [event for _, event, _ in found[: -len(entries)]]


def keep_folder(target: Path, end: signal.Signals) -> None:
    """Write a data folder with something of every kind, and beside it what the node has answered."""
    recurring = SILENCE | {
        "startsAt": "2098-01-07T01:00:00Z",
        "endsAt": "2098-01-07T03:00:00Z",
        "annotations": {"amfast_repeat": "tue 02:00-04:00 Europe/Berlin", "amfast_until": "2099-01-01"},
    }

    def get(path: str) -> Any:
        return json.loads(ask(port, "GET", f"/api/v2/{path}").body)

    with tempfile.TemporaryDirectory() as folder, closing(Sink()) as sink:
        with NodeProcess(Path(folder), config=config_text(sink.url())) as node:
            port = node.port
            alerts = [ALERT | {"startsAt": in_seconds(0)}, ALERT | {"labels": {"alertname": "Muted"}}]
            for path, body in (("silences", SILENCE), ("silences", recurring), ("alerts", alerts)):
                assert ask(port, "POST", f"/api/v2/{path}", json.dumps(body).encode()).status == 200
            wait_until(
                lambda: any(event == "notified" for _, event, _ in history(get(HISTORY))), "no notification"
            )
            tool = [
                sys.executable,
                "-m",
                "amfast.programs.tool",
                f"--alertmanager.url=http://127.0.0.1:{port}",
            ]
            subprocess.run([*tool, "ack", "Once", "--author=ops", "--at-most=365d"], check=True)
            stays_quiet(15)  # The next flush records the mute, and all of it is written.
            answers = contents(get("silences"), get("alerts")) | {"history": history(get(HISTORY))}
            node.signal(end)
            node.wait()
        shutil.copytree(Path(folder, "data"), target)
    target.with_suffix(".json").write_text(json.dumps(answers, ensure_ascii=False) + "\n")


if __name__ == "__main__":
    keep_folder(RELEASED / sys.argv[1] / "clean", signal.SIGTERM)
    keep_folder(RELEASED / sys.argv[1] / "killed", signal.SIGKILL)
