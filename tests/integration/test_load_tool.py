"""``amfast-load`` as a process, against running servers: its report agrees with what the servers counted."""

import json
import os
import shutil
import signal
import subprocess
import sys

import pytest

from tests.integration.loaded_servers import CONFIG, LOAD, ROOT, counted, load_here, page, server
from tests.support.waiting import wait_until


def load(*flags: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([*LOAD, *flags], cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done.stderr
    return done


@pytest.mark.parametrize("kind", ["amfast", "go"])
def test_the_report_agrees_with_what_the_server_counted(kind, tmp_path):
    with server(kind, tmp_path) as port:
        out = tmp_path / "out"
        done = load(
            f"--target=127.0.0.1:{port}",
            *("--alerts=100", "--batch=30", "--senders=2", "--connections=2", "--churn=20", "--interval=2s"),
            *("--pollers=2", "--poll-rate=2", "--duration=5s", f"--report={out}"),
        )
        data = json.loads((out / "report.json").read_text())
        assert done.stderr == ""
        assert data["problems"] == 0
        kinds = data["kinds"]
        assert counted(port) == data["alerts"] == sum(one["alerts"] for one in kinds.values())
        assert kinds["new"]["alerts"] == 200
        churned = kinds["churn"]["alerts"] // 2
        assert churned >= 2 * 20
        resolved_again = kinds.get("resolved again", {"alerts": 0})["alerts"]
        assert counted(port, status="resolved") == churned + resolved_again
        listed = json.loads(page(port, "/api/v2/alerts"))
        assert len(listed) == 100
        assert {item["status"]["state"] for item in listed} == {"active"}
        assert 8 <= kinds["GET /api/v2/alerts/groups"]["requests"] <= 20 + 2, (
            "two pollers, and one more of each at the end"
        )
        assert data["server"]["cpu_us_per_alert"] > 1
        assert (out / "report.md").read_text().startswith("# Load test\n")


def test_every_sender_sends_to_every_target(tmp_path):
    first, second = tmp_path / "1", tmp_path / "2"
    first.mkdir()
    second.mkdir()
    with server("go", first) as one, server("go", second) as other:
        done = load_here(
            f"--target=127.0.0.1:{one}",
            f"--target=127.0.0.1:{other}",
            "--alerts=70",
            "--senders=3",
            "--rounds=2",
        )
        assert done.returncode == 0, done.stderr
        assert counted(one) == counted(other) == 70 * 3 * 2


def test_open_pages_ask_when_an_event_comes_and_silences_mute_some_alerts(tmp_path):
    with server("amfast", tmp_path) as port:
        out = tmp_path / "out"
        load(
            f"--target=127.0.0.1:{port}",
            *("--alerts=300", "--interval=1s", "--silences=30", "--pages=2", "--churn=3"),
            *("--duration=3500ms", f"--report={out}"),
        )
        kinds = json.loads((out / "report.json").read_text())["kinds"]
        assert kinds["GET /api/v2/events"]["statuses"] == {"200": 2}
        asked = kinds["GET /api/v2/alerts/groups/summary?incidents=true&limit=50&fold=true&live=true"][
            "requests"
        ]
        assert 2 * 2 <= asked <= 2 * 6, "at once, and once a second as long as alerts come and go"
        assert len(json.loads(page(port, "/api/v2/silences"))) == 30
        listed = json.loads(page(port, "/api/v2/alerts"))
        silenced = [item for item in listed if item["status"]["state"] == "suppressed"]
        assert 30 <= len(silenced) <= 150


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_a_signal_ends_it_with_the_report_of_what_was_done(tmp_path, number):
    command = [*LOAD, "--duration=1h", f"--report={tmp_path / 'out'}"]
    with (
        server("go", tmp_path) as port,
        subprocess.Popen(
            ["env", "--default-signal=HUP", *command, f"--target=127.0.0.1:{port}"],  # nohup has it ignored
            cwd=ROOT,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        ) as process,
    ):
        try:
            wait_until(lambda: counted(port) >= 2000, "the alerts do not arrive")
            process.send_signal(number)
            out, err = process.communicate(timeout=60)
        finally:
            process.kill()
        assert (process.returncode, err) == (0, "")
        assert "stopped before its end" in out
        assert json.loads((tmp_path / "out" / "report.json").read_text())["alerts"] == counted(port)


def test_a_server_that_goes_away_is_counted_and_the_exit_status_says_so(tmp_path):
    with server("go", tmp_path) as port:
        process = subprocess.Popen(
            [*LOAD, f"--target=127.0.0.1:{port}", "--duration=8s", "--alerts=200"],
            cwd=ROOT,
            stdout=subprocess.PIPE,
            text=True,
        )
        wait_until(lambda: counted(port) >= 200, "the alerts do not arrive")
    out, _ = process.communicate(timeout=60)
    assert process.returncode == 1
    assert "connection lost" in out


def test_two_servers_in_turns(tmp_path):
    if shutil.which("prometheus-alertmanager") is None:
        pytest.skip("needs prometheus-alertmanager")
    (tmp_path / "am.yml").write_text(CONFIG)
    flags = f"--config.file={tmp_path}/am.yml --storage.path={{folder}} --cluster.listen-address="
    flags += " --web.listen-address=127.0.0.1:{port}"
    out = tmp_path / "out"
    cores = sorted(os.sched_getaffinity(0))
    load(
        f"--server={sys.executable} -m amfast {flags}",
        f"--against=env GOMAXPROCS=1 prometheus-alertmanager {flags}",
        *("--pairs=2", "--rounds=3", "--alerts=300", "--settle=100ms", f"--report={out}"),
        f"--cores={cores[0]},{cores[-1]}",
    )
    data = json.loads((out / "report.json").read_text())
    assert [pair["first"]["alerts"] for pair in data["pairs"]] == [900, 900]
    ratio = data["measures"]["CPU time of the server, µs an alert"]["ratio"]
    assert 0.01 < ratio["min"] <= ratio["median"] <= ratio["max"] < 1000
    assert "| POST p99, ms |" in (out / "report.md").read_text()
    for name in ("report.md", "ratios.svg"):
        text = (out / name).read_text()
        assert all(words in text for words in ("alerts a second", "amfast 0.", "Alertmanager 0."))
