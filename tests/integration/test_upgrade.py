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
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.e2e.api import in_seconds
from tests.e2e.settings import config_text
from tests.support.node_process import NodeProcess
from tests.support.programs import AMFAST
from tests.support.sink import Sink
from tests.support.waiting import wait_until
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
LATER = {"labels": {"alertname": "Later"}}


@contextmanager
def node(
    command: Sequence[str], data: Path, end: signal.Signals = signal.SIGTERM, text: str = CONFIG
) -> Iterator[int]:
    """A node on its own that keeps its data there; gives its port."""
    with NodeProcess(data.parent, f"--storage.path={data}", config=text, command=command) as running:
        yield running.port
        running.signal(end)
        running.wait()


def contents(port: int) -> dict[str, Any]:
    """All silences and alerts of a node."""
    silences, alerts = (
        json.loads(ask(port, "GET", f"/api/v2/{kind}").body) for kind in ("silences", "alerts")
    )
    return {
        "silences": {
            one["id"]: {key: value for key, value in one.items() if key != "status"} for one in silences
        },
        "alerts": {
            one["fingerprint"]: [one["labels"], one["annotations"], one["startsAt"], one["endsAt"]]
            for one in alerts
        },
    }


def history(port: int) -> list[list[Any]]:
    """The time, the kind and the alerts of each entry, the newest first."""
    entries = json.loads(ask(port, "GET", "/api/v2/history?limit=1000").body)["entries"]
    return [
        [one["at"], one["event"], sorted(it["fingerprint"] for it in one.get("alerts", ()))]
        for one in entries
    ]


@pytest.mark.parametrize("end", ["clean", "killed"])
@pytest.mark.parametrize("release", sorted(path.name for path in RELEASED.iterdir()))
def test_what_a_release_has_written_is_all_there(release: str, end: str, tmp_path: Path) -> None:
    shutil.copytree(RELEASED / release / end, tmp_path / "data")
    expected = json.loads((RELEASED / release / f"{end}.json").read_text())
    entries = expected.pop("history", [])
    with node([*AMFAST, "--history.retention=876000h"], tmp_path / "data") as port:
        kept = contents(port)
        assert kept["alerts"] == expected["alerts"]
        # The day comes when a silence of a release has ended so long ago that every node removes it.
        assert kept["silences"] == {
            silence_id: silence
            for silence_id, silence in expected["silences"].items()
            if silence_id in kept["silences"] or silence["endsAt"] > in_seconds(-RETENTION_S)
        }
        if entries:
            assert ask(port, "POST", "/api/v2/alerts", json.dumps([LATER]).encode()).status == 200
            found = history(port)
            assert found[-len(entries) :] == entries
            assert "fired" in [event for _, event, _ in found[: -len(entries)]]


def keep_folder(target: Path, end: signal.Signals) -> None:
    """Write a data folder with something of every kind, and beside it what the node has answered."""
    recurring = SILENCE | {
        "startsAt": "2098-01-07T01:00:00Z",
        "endsAt": "2098-01-07T03:00:00Z",
        "annotations": {"amfast_repeat": "tue 02:00-04:00 Europe/Berlin", "amfast_until": "2099-01-01"},
    }
    with tempfile.TemporaryDirectory() as folder, closing(Sink()) as sink:
        with node(AMFAST, Path(folder, "data"), end, config_text(sink.url())) as port:
            alerts = [ALERT | {"startsAt": in_seconds(0)}, ALERT | {"labels": {"alertname": "Muted"}}]
            for path, body in (("silences", SILENCE), ("silences", recurring), ("alerts", alerts)):
                assert ask(port, "POST", f"/api/v2/{path}", json.dumps(body).encode()).status == 200
            wait_until(lambda: any(event == "notified" for _, event, _ in history(port)), "no notification")
            tool = [
                sys.executable,
                "-m",
                "amfast.programs.tool",
                f"--alertmanager.url=http://127.0.0.1:{port}",
            ]
            subprocess.run([*tool, "ack", "Once", "--author=ops", "--at-most=365d"], check=True)
            time.sleep(15)  # The next flush records the mute, and all of it is written.
            answers = contents(port) | {"history": history(port)}
        shutil.copytree(Path(folder, "data"), target)
    target.with_suffix(".json").write_text(json.dumps(answers, ensure_ascii=False) + "\n")


if __name__ == "__main__":
    keep_folder(RELEASED / sys.argv[1] / "clean", signal.SIGTERM)
    keep_folder(RELEASED / sys.argv[1] / "killed", signal.SIGKILL)
